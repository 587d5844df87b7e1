"""Gives each node a small disk, which is a tmpfs in a mount namespace of the script's own."""

import contextlib
import os
import subprocess
import sys

from harness import Cluster

NAMESPACE_VARIABLE = "IN_MOUNT_NAMESPACE"


def enter_mount_namespace(*more_flags: str) -> None:
    """Runs the script again in a mount namespace of its own, unless it is in one already.

    `more_flags` are the flags of unshare for further namespaces.
    """
    if NAMESPACE_VARIABLE not in os.environ:
        unshare = ["unshare", "--mount", *more_flags, *(["--map-root-user"] if os.geteuid() != 0 else [])]
        environment = os.environ | {NAMESPACE_VARIABLE: "1"}
        os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], environment)


def found_on_small_disks(
    stack: contextlib.ExitStack, program: str, disk_mb: int, size: int, *flags: str
) -> Cluster:
    """Founds a cluster of `size` nodes. Call enter_mount_namespace first."""
    cluster = Cluster(stack, program)
    for node in range(1, size + 1):
        folder = cluster.data(node)
        folder.mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", f"size={disk_mb}m", "tmpfs", str(folder)]
        subprocess.run(mount, check=True)
        stack.callback(subprocess.check_call, ["umount", "--lazy", str(folder)])
    cluster.found(size, *flags)
    return cluster
