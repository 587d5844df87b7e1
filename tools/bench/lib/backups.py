"""The programs and the stopwatch of the scripts `backup` and `increment`."""

import os
import pathlib
import subprocess
import sys
import time

from harness import Cluster, require

ROOT = pathlib.Path(__file__).resolve().parents[3]


def built_program(variable: str, package: str, name: str) -> str:
    """Returns the program that the variable names, or else builds //PACKAGE:NAME."""
    if program := os.environ.get(variable):
        return program
    label = f"//{package}:{name}"
    build = subprocess.run(["bazel", "build", label], cwd=ROOT, stdout=sys.stderr, check=False)
    require(build.returncode == 0, f"{label} does not build; {variable} can name a built program")
    return str(ROOT / "bazel-bin" / package / name)


def timed(cluster: Cluster, *words: str) -> tuple[float, str]:
    """Runs a command of the program. Returns its seconds and the last line of its output."""
    begun = time.monotonic()
    output = cluster.run(*words)
    return time.monotonic() - begun, output.rpartition("\n")[2]
