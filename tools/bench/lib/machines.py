"""Gives each node its own network namespace, disk and certificate, as if it had a machine.

The script must run as root, in mount and network namespaces of its own (`enter_mount_namespace`).
Nothing is left on the host when it ends.
"""

import contextlib
import os
import pathlib
import shutil
import subprocess
from collections.abc import Iterable, Iterator

from harness import MB, Cluster, require

NETWORK = "10.99.0"
BRIDGE = "nodes"
# No interface has this address, so the frames sent to it vanish without an error.
NOWHERE = "02:00:00:00:00:00"
# A node may give up its reserve of 256 MB at once, so only more free space shows that filling has failed.
FULL_DISK_FREE_BYTES_MAX = 300 * MB


def system(*words: object) -> None:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"{' '.join(done.args)}: {done.stderr.strip()}")


class Machines(Cluster):
    """The nodes use TLS with their clients and with each other. Each disk is a sparse ext4 image."""

    def __init__(self, stack: contextlib.ExitStack, program: str, size_max: int, disk_bytes: int) -> None:
        super().__init__(stack, program, size_max)
        self.disk_size = disk_bytes
        self.authority = os.environ["QUADRAFT_TLS_CA"] = f"{self.folder}/certificates/ca.crt"
        # `ip netns` keeps its names below /run.
        system("mount", "-t", "tmpfs", "tmpfs", "/run")
        system("ip", "link", "set", "lo", "up")
        system("ip", "link", "add", BRIDGE, "up", "type", "bridge")
        system("ip", "address", "add", f"{NETWORK}.254/24", "dev", BRIDGE)

    def host(self, node: int) -> str:
        return f"{NETWORK}.{node}"

    def disk(self, node: int) -> pathlib.Path:
        return self.folder / f"disk{node}"

    def data(self, node: int) -> pathlib.Path:
        return self.disk(node) / "data"

    def provide(self, node: int) -> None:
        name, image = f"node{node}", self.folder / "image"
        system("ip", "netns", "add", name)
        system("ip", "link", "add", name, "master", BRIDGE, "up", "type", "veth", "peer", "eth0", "netns", name)
        system("ip", "-n", name, "address", "add", f"{self.host(node)}/24", "dev", "eth0")
        for interface in ("lo", "eth0"):
            system("ip", "-n", name, "link", "set", interface, "up")
        system("truncate", "--size", self.disk_size, image)
        system("mkfs.ext4", "-q", "-m", 0, "-E", "lazy_journal_init=1", image)
        self.disk(node).mkdir()
        system("mount", "-o", "loop,discard,noinit_itable", image, self.disk(node))
        image.unlink()
        self.stack.callback(system, "umount", "--lazy", self.disk(node))
        self.run("cert", f"{self.folder}/certificates", name, self.host(node), f"node:{node}")

    def spawn(self, node: int, command: list[str]) -> subprocess.Popen[bytes]:
        if not self.disk(node).exists():
            self.provide(node)
        own = f"{self.folder}/certificates/node{node}"
        tls = ["--tls-cert", f"{own}.crt", "--tls-key", f"{own}.key", "--peer-ca", str(self.authority)]
        return super().spawn(node, ["nsenter", f"--net=/run/netns/node{node}", *command, *tls])

    @contextlib.contextmanager
    def links_cut(self, node: int, peers: Iterable[int]) -> Iterator[None]:
        """Drops all packets between the node and these peers. Clients still reach all of them."""
        with contextlib.ExitStack() as healing:
            for source, target in (ends for peer in peers for ends in ((node, peer), (peer, node))):
                neighbour, entry = ("ip", "-n", f"node{source}", "neighbour"), (self.host(target), "dev", "eth0")
                system(*neighbour, "replace", *entry, "lladdr", NOWHERE, "nud", "permanent")
                healing.callback(system, *neighbour, "delete", *entry)
            yield

    @contextlib.contextmanager
    def disk_filled(self, node: int) -> Iterator[None]:
        """Takes all free space of the node's disk, as another program on its machine might."""
        filler = self.disk(node) / "filler"
        with open(filler, "wb") as file, contextlib.suppress(OSError):
            # The file keeps the blocks that it got before the call failed.
            os.posix_fallocate(file.fileno(), 0, self.disk_size)
        try:
            free = shutil.disk_usage(self.disk(node)).free
            require(free < FULL_DISK_FREE_BYTES_MAX, f"the disk of node {node} still has {free:,} bytes free")
            yield
        finally:
            filler.unlink()
