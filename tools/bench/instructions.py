#!/usr/bin/python3
"""Counts the instructions of fixed operations with Callgrind.

They are one write, one point read and ten queries with one shard, one transaction over two shards
and four queries on a node that holds no shard, and three small requests on six nodes. These also run
one join with each strategy, and `auto` must stay within 1.3 times the best.

    bazel test //tools/bench:instructions_test                 compares with instructions.txt
    bazel run //tools/bench:instructions_test -- --rewrite     records the present figures
    bazel run //tools/bench:instructions_test -- --keep DIR    keeps the profiles

The exit code is 1 if a count is more than 5 % above or below its recorded figure, because a stale
record would hide the next rise. Each pair of a system and a compiler has its own figures. Read a
kept profile with `callgrind_annotate --inclusive=yes DIR/write`.
"""

import argparse
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

PROGRAM = "tools/bench/measured-operations"
QUERIES = "tools/bench/peers/sp2bench.txt"
RECORDED = "tools/bench/instructions.txt"
CHANGE_MAX = 0.05
AUTO_OVER_BEST_MAX = 1.3
# jemalloc gives pages back as real time passes, which would make the counts depend on the load.
ALLOCATOR_OPTIONS = "dirty_decay_ms:-1,muzzy_decay_ms:-1"
HEADING = """\
# Instructions for each operation, as tools/bench/instructions.py counts them (docs/bench.md).
# bazel run //tools/bench:instructions_test -- --rewrite
"""


def count(keep: pathlib.Path | None) -> dict[str, int]:
    """Returns the instructions for one operation of each kind, in the order in which they ran."""
    counts: dict[str, int] = {}
    with tempfile.TemporaryDirectory() as folder:
        command = ["valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no"]
        command += [f"--callgrind-out-file={folder}/dump", PROGRAM, QUERIES]
        subprocess.run(command, check=True, env=os.environ | {"MALLOC_CONF": ALLOCATOR_OPTIONS})
        dumps = sorted(pathlib.Path(folder).glob("dump.*"), key=lambda path: int(path.suffix[1:]))
        for dump in dumps:
            text = dump.read_text(errors="replace")
            title = re.search(r"^desc: Trigger: Client Request: (\S+) (\d+)$", text, re.MULTILINE)
            total = re.search(r"^totals: (\d+)$", text, re.MULTILINE)
            if title is None or total is None:
                sys.exit(f"Callgrind's dump {dump.name} has no title or no total.")
            counts[title[1]] = int(total[1]) // int(title[2])
            if keep is not None:
                keep.mkdir(parents=True, exist_ok=True)
                shutil.copy(dump, keep / title[1])
    return counts


def toolchain() -> str:
    """Names this system and the program's compiler, such as debian12-clang22."""
    system = platform.freedesktop_os_release()
    clang = re.search(rb"clang version (\d+)", pathlib.Path(PROGRAM).read_bytes())
    return f"{system['ID']}{system.get('VERSION_ID', '')}-" + (f"clang{clang[1].decode()}" if clang else "gcc")


def read_recorded() -> dict[str, dict[str, int]]:
    """Returns the figures of each toolchain."""
    recorded: dict[str, dict[str, int]] = {}
    for line in pathlib.Path(RECORDED).read_text().splitlines():
        if not line.startswith("#"):
            chain, name, figure = line.split()
            recorded.setdefault(chain, {})[name] = int(figure)
    return recorded


def compare(counts: dict[str, int], recorded: dict[str, int]) -> list[str]:
    """Prints both figures of each operation, and returns what is wrong."""
    problems = [f"{name} was not measured" for name in recorded if name not in counts]
    print(f"{'operation':15}{'recorded':>14}{'now':>14}{'change':>9}")
    for name, now in counts.items():
        if name not in recorded:
            problems.append(f"{name} has no recorded figure")
            continue
        change = now / recorded[name] - 1
        print(f"{name:15}{recorded[name]:14,}{now:14,}{change:+9.1%}")
        if abs(change) > CHANGE_MAX:
            problems.append(f"the instructions of {name} differ from their record by {change:+.1%}")
    return problems


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rewrite", action="store_true", help="record the present figures")
    parser.add_argument("--keep", type=pathlib.Path, help="an absolute path for the profiles")
    options = parser.parse_args()
    counts = count(options.keep)
    recorded, own = read_recorded(), toolchain()
    if options.rewrite:
        recorded[own] = counts
        root = pathlib.Path(os.environ.get("BUILD_WORKSPACE_DIRECTORY", "."))
        rows = (f"{chain} {name} {figure}\n" for chain in sorted(recorded) for name, figure in recorded[chain].items())
        (root / RECORDED).write_text(HEADING + "".join(rows))
    if own not in recorded:
        print(f"UNAVAILABLE: {RECORDED} has no figures for {own}")
    problems = compare(counts, recorded.get(own, counts))
    best = min(figure for name, figure in counts.items() if name.startswith("join-"))
    if counts["join-auto"] > AUTO_OVER_BEST_MAX * best:
        problems.append(f"join-auto takes {counts['join-auto'] / best:.2f} times the best strategy")
    for problem in problems:
        print(f"FAILED: {problem}.")
    if problems:
        print("Find the cause with --keep. If the change is intended, record it with --rewrite.")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
