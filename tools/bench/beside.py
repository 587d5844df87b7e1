#!/usr/bin/python3
"""Compares the rates of writes and point reads of two programs, which take turns.

    tools/bench/beside.py "$(tools/released cc73618 opt)" bazel-bin/tools/quadraft

Each turn is one run of tools/bench/run on a new cluster. The order of the two programs alternates
from round to round, so that a machine that gets slower or faster favours neither. The table has
the median rates, and the median and range of the ratios of the rounds.
"""

import argparse
import collections
import json
import os
import pathlib
import statistics
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
Case = tuple[str, int]


def run_turn(program: str, options: argparse.Namespace) -> dict[Case, float]:
    """Returns the operations a second for each kind of operation and number of clients."""
    programs = {"QUADRAFT_BIN": os.path.abspath(program), "QUADRAFT_BENCH_BIN": options.bench}
    command = [str(ROOT / "tools/bench/run"), "--output", "json", "--clients", options.clients]
    command += ["--seconds", str(options.seconds), "--warm-up", str(options.warm_up)]
    output = subprocess.run(command, env=os.environ | programs, stdout=subprocess.PIPE, check=True)
    rows = json.loads(output.stdout)
    for row in rows:
        if row["errors"] > 0:
            print(f"{program}: {row['what']}s failed: {row['error_kinds']}", file=sys.stderr)
    return {(row["what"], row["clients"]): row["per_second"] for row in rows}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("programs", nargs=2, metavar="PROGRAM", help="the baseline, then the program to judge")
    add("--rounds", type=int, default=5, help="turns of each program (5)")
    add("--clients", default="64,1000", help="numbers of clients (64,1000)")
    add("--seconds", type=float, default=3, help="measured time of each case (3)")
    add("--warm-up", type=float, default=0.5, help="seconds before each case is measured (0.5)")
    add("--bench", default=str(ROOT / "bazel-bin/tools/bench/bench-http"), help="the load generator")
    options = parser.parse_args()
    for program in [*options.programs, options.bench]:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is no program; run: bazel build //tools:quadraft //tools/bench:bench-http")
    return options


def main() -> int:
    options = parse_options()
    rates: list[dict[Case, list[float]]] = [collections.defaultdict(list) for _ in options.programs]
    for number in range(options.rounds):
        for side in (0, 1) if number % 2 == 0 else (1, 0):
            for case, rate in run_turn(options.programs[side], options).items():
                rates[side][case].append(rate)
    print("what   clients  baseline/s   program/s   ratio  lowest  highest")
    for (what, clients), baseline in rates[0].items():
        judged = rates[1][what, clients]
        ratios = [new / old for new, old in zip(judged, baseline)]
        print(
            f"{what:6} {clients:7} {statistics.median(baseline):11.0f} "
            f"{statistics.median(judged):11.0f} {statistics.median(ratios):7.2f} "
            f"{min(ratios):7.2f} {max(ratios):8.2f}"
        )
    return 0


if __name__ == "__main__":
    sys.exit(main())
