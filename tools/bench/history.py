#!/usr/bin/env python3
"""Measures what the past costs: a small diff against an export, and past against present queries.

    tools/bench/history.py --quadraft bazel-bin/tools/quadraft

One node with each number of shards loads a million quads, and then changes 100 of them. The script
reports the node's processor time, and checks every answer. The goals are that the diff of those
changes costs under 1 % of an export, and that a query before them takes at most 1.2 times as long
as one of the present. With --check, the exit code is 1 if a goal is missed.
"""

import argparse
import contextlib
import functools
import json
import pathlib
import statistics
import sys
import urllib.parse
from collections.abc import Callable

from real_cluster import (
    QUERY_HEADERS,
    UPDATE_HEADERS,
    Cluster,
    await_quiet,
    require,
    run_checks,
    say,
    temporary_folder,
)

NODE = 1
PREDICATES = 10
CHANGED_QUADS = 100
DIFF_SHARE_MAX = 0.01
PAST_RATIO_MAX = 1.2
READ_BYTES = 1 << 20
# Each query has the number of its runs in one round.
QUERIES = {
    "lookup": ("SELECT ?p ?o { <urn:s0> ?p ?o } ORDER BY ?p ?o", 200),
    "count": ("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }", 20),
    "scan": ("SELECT (SUM(?o) AS ?n) { ?s <urn:p1> ?o }", 20),
    "join": ("SELECT (SUM(?b) AS ?n) { ?s <urn:p0> ?a ; <urn:p1> ?b FILTER(?a < ?b) }", 5),
}


def write_data(path: pathlib.Path, subjects: int) -> None:
    with open(path, "w", encoding="utf-8") as file:
        for subject in range(subjects):
            pairs = (f"<urn:p{number}> {subject + number}" for number in range(PREDICATES))
            file.write(f"<urn:s{subject}> {' ; '.join(pairs)} .\n")


def update(cluster: Cluster, text: str) -> int:
    """Returns the timestamp of the update."""
    answer = cluster.text(NODE, "POST", "/sparql", text, UPDATE_HEADERS)
    return int(json.loads(answer)["log_index"])


def count_lines(cluster: Cluster, path: str) -> int:
    with cluster.request(NODE, "GET", path) as answer:
        require(answer.status == 200, f"GET {path}: {answer.status}")
        pieces = iter(functools.partial(answer.read, READ_BYTES), b"")
        return sum(piece.count(b"\n") for piece in pieces)


def ask(cluster: Cluster, query: str, at: str) -> str:
    path = "/sparql?" + urllib.parse.urlencode({"at": at})
    return cluster.text(NODE, "POST", path, query, QUERY_HEADERS)


def cost(cluster: Cluster, work: Callable[[], object], expected: object, runs: int) -> float:
    """Returns the node's mean processor time for one run, in seconds."""
    before = cluster.cpu_seconds()
    for _ in range(runs):
        require((result := work()) == expected, f"got {result} instead of {expected}")
    return (cluster.cpu_seconds() - before) / runs


def compare(
    title: str, first: Callable[[], float], second: Callable[[], float], rounds: int
) -> float:
    """The two take turns. Prints their medians, and returns the ratio of the first to the other."""
    times = [(first(), second()) for _ in range(rounds)]
    one, other = (statistics.median(column) for column in zip(*times))
    say(f"  {title:28} {1000 * one:10.3f} ms {1000 * other:10.3f} ms {one / other:8.4f}")
    return one / other


def measure(cluster: Cluster, options: argparse.Namespace) -> list[str]:
    """Returns the goals that were missed."""
    subjects = options.quads // PREDICATES
    before = update(cluster, "INSERT DATA { <urn:start> <urn:start> 0 }")
    old_answers = {name: ask(cluster, query, "now") for name, (query, _) in QUERIES.items()}
    for subject in range(0, subjects, subjects // (CHANGED_QUADS // 2))[: CHANGED_QUADS // 2]:
        start = f"<urn:s{subject}> <urn:p1>"
        update(cluster, f"DELETE DATA {{ {start} {subject + 1} }}; INSERT DATA {{ {start} -1 }}")
    await_quiet(cluster.pids(), options.settle)

    def lines(path: str, expected: int, runs: int) -> Callable[[], float]:
        return lambda: cost(cluster, lambda: count_lines(cluster, path), expected, runs)

    def answers(query: str, at: str, expected: str, runs: int) -> Callable[[], float]:
        return lambda: cost(cluster, lambda: ask(cluster, query, at), expected, runs)

    missed = []
    # A patch has two headers, TX and TC.
    diff = lines(f"/diff?from={before}", CHANGED_QUADS + 4, 20)
    export = lines("/store?all", subjects * PREDICATES + 1, 1)
    if compare("diff against export", diff, export, options.rounds) >= DIFF_SHARE_MAX:
        missed.append("the diff")
    for name, (query, runs) in QUERIES.items():
        past = answers(query, str(before), old_answers[name], runs)
        present = answers(query, "now", ask(cluster, query, "now"), runs)
        if compare(f"{name}, past against present", past, present, options.rounds) > PAST_RATIO_MAX:
            missed.append(f"the past {name}")
    return missed


def run(data: pathlib.Path, shards: int, options: argparse.Namespace) -> list[str]:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(1, "--shards", str(shards), "--history", "86400")
        cluster.wait_for("the formats are new", lambda: cluster.get(NODE, "/upgrade")["finalized"])
        cluster.load(data)
        say(f"With {options.quads:,} quads and --shards {shards}, the processor times and ratios:")
        missed = measure(cluster, options)
    return [f"{goal} with --shards {shards}" for goal in missed]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--quads", type=int, default=1_000_000, help="the size of the dataset (1,000,000)")
    add("--shards", type=int, nargs="+", default=[1, 7], help="the numbers of shards (1 7)")
    add("--rounds", type=int, default=7, help="the rounds of each measurement (7)")
    add("--settle", type=float, default=60, help="seconds to await an idle node (60)")
    add("--check", action="store_true", help="fails if a goal is missed")
    options = parser.parse_args()
    if options.quads < PREDICATES * CHANGED_QUADS or options.rounds < 1:
        parser.error(f"--quads must be at least {PREDICATES * CHANGED_QUADS}, --rounds at least 1")
    with contextlib.ExitStack() as stack:
        data = temporary_folder(stack) / "data.ttl"
        write_data(data, options.quads // PREDICATES)
        missed = [goal for shards in options.shards for goal in run(data, shards, options)]
    say(f"These goals are missed: {', '.join(missed)}." if missed else "All goals are met.")
    require(not (missed and options.check), "a goal is missed")


if __name__ == "__main__":
    sys.exit(run_checks(main))
