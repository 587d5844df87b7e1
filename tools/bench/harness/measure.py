"""Measures two things in turns, so that a machine that gets slower or faster favours neither.

If QUADRAFT_BENCH_JSON names a file, each comparison appends a line of JSON with its samples.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence

from .checks import require
from .client import Json
from .cluster import Cluster
from .machine import Item, Result


class Comparison:
    """`a` and `b` are the medians of two series, and `ratios` has b over a for each round."""

    def __init__(self, name: object, a: list[float], b: list[float]) -> None:
        require(a and all(a), f"{name}: too little was measured for a ratio; use more rounds or more work")
        self.a, self.b = statistics.median(a), statistics.median(b)
        self.ratios = [new / old for old, new in zip(a, b, strict=True)]
        self.ratio_of_medians, self.median_ratio = self.b / self.a, statistics.median(self.ratios)
        if path := os.environ.get("QUADRAFT_BENCH_JSON"):
            with open(path, "a", encoding="utf-8") as file:
                print(json.dumps({"command": sys.argv, "name": name, "samples": [a, b]} | vars(self)), file=file)

    def spread(self, digits: int = 2, between: str = " to ") -> str:
        return f"{min(self.ratios):.{digits}f}{between}{max(self.ratios):.{digits}f}"


def take_turns(sides: Sequence[Item], measure: Callable[[Item], Result], rounds: int) -> list[list[Result]]:
    """Returns the results of each side. Every other round takes the sides in reverse order."""
    results: list[list[Result]] = [[] for _ in sides]
    for number in range(rounds):
        for place in sorted(range(len(sides)), reverse=number % 2 == 1):
            results[place].append(measure(sides[place]))
    return results


def compare(a: Item, b: Item, measure: Callable[[Item], float], rounds: int, name: str) -> Comparison:
    return Comparison(name, *take_turns((a, b), measure, rounds))


def compare_each(
    a: Item, b: Item, measure: Callable[[Item], Mapping[Result, float]], rounds: int
) -> dict[Result, Comparison]:
    """Compares each figure of a measurement that gives several."""
    require(rounds > 0, "a comparison needs at least one round")
    sides = take_turns((a, b), measure, rounds)
    return {name: Comparison(name, *([turn[name] for turn in side] for side in sides)) for name in sides[0][0]}


def bench_http(program: str, cluster: Cluster, *flags: str, strict: bool = True, **values: object) -> list[Json]:
    """Returns the rows of bench-http. `warm_up=1` means --warm-up 1. If `strict`, no request may fail."""
    values.setdefault("endpoints", cluster.endpoints())
    command = [program, "-o", "json", *flags]
    command += [f"--{name.replace('_', '-')}={value}" for name, value in values.items()]
    trust = {"SSL_CERT_FILE": cluster.authority} if cluster.authority else {}
    done = subprocess.run(command, env=os.environ | trust, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
    rows = json.loads(done.stdout)
    require(not strict or all(row["ok"] and not row["errors"] for row in rows), f"bench-http reports {rows}")
    return rows


def bench_writes(options: argparse.Namespace, cluster: Cluster, warm_up: float, *flags: str) -> Json:
    """Returns the row of one run of writes, as the options --clients and --seconds describe it."""
    load = {"clients": options.clients, "seconds": options.seconds, "warm_up": warm_up}
    return bench_http(options.bench_http, cluster, "--only", "write", *flags, **load)[0]
