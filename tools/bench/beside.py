#!/usr/bin/python3
"""Compares the rates of writes and point reads of two programs, which take turns.

    tools/bench/beside.py "$(tools/released cc73618 opt)" bazel-bin/tools/quadraft

Each turn is one run of tools/bench/run on a new cluster. The order of the two programs alternates
from round to round, so that a machine that gets slower or faster favours neither. The table has
the median rates, and the median and range of the ratios of the rounds.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys

from harness import Arguments, compare_each, run_checks, say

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
    parser = Arguments(__doc__, rounds=5, seconds=3)
    parser.add("programs", nargs=2, metavar="PROGRAM", help="the baseline, then the program to judge")
    parser.add("--clients", default="64,1000", help="numbers of clients (64,1000)")
    parser.add("--warm-up", type=float, default=0.5, help="seconds before each case is measured (0.5)")
    parser.add("--bench", default=str(ROOT / "bazel-bin/tools/bench/bench-http"), help="the load generator")
    options = parser.parse()
    for program in [*options.programs, options.bench]:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is no program; run: bazel build //tools:quadraft //tools/bench:bench-http")
    return options


def main() -> None:
    options = parse_options()
    baseline, judged = options.programs
    cases = compare_each(baseline, judged, lambda program: run_turn(program, options), options.rounds)
    say("what   clients  baseline/s   program/s   ratio  lowest  highest")
    for (what, clients), rates in cases.items():
        ratios = f"{rates.median_ratio:7.2f} {min(rates.ratios):7.2f} {max(rates.ratios):8.2f}"
        say(f"{what:6} {clients:7} {rates.a:11.0f} {rates.b:11.0f} {ratios}")


if __name__ == "__main__":
    run_checks(main)
