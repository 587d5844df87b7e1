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
import pathlib
import urllib.parse
from collections.abc import Callable

from harness import QUERY_HEADERS, Arguments, Cluster, await_quiet, compare, expect, report_goals, require, run_checks
from harness import running, say, temporary_folder, write_numbers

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


def count_lines(cluster: Cluster, path: str) -> int:
    with cluster.request(NODE, "GET", path) as answer:
        require(answer.status == 200, f"GET {path}: {answer.status}")
        pieces = iter(functools.partial(answer.read, READ_BYTES), b"")
        return sum(piece.count(b"\n") for piece in pieces)


def ask(cluster: Cluster, query: str, at: str) -> str:
    path = "/sparql?" + urllib.parse.urlencode({"at": at})
    return cluster.text(NODE, "POST", path, query, QUERY_HEADERS)


def report(title: str, first: Callable[[], float], second: Callable[[], float], rounds: int) -> float:
    """Prints both medians, and returns the ratio of the first to the second."""
    times = compare(second, first, lambda side: side(), rounds, title)
    say(f"  {title:28} {1000 * times.b:10.3f} ms {1000 * times.a:10.3f} ms {times.ratio_of_medians:8.4f}")
    return times.ratio_of_medians


def measure(cluster: Cluster, options: argparse.Namespace) -> list[str]:
    """Returns the goals that were missed."""
    subjects = options.quads // PREDICATES
    before = cluster.update(NODE, "INSERT DATA { <urn:start> <urn:start> 0 }").json()["log_index"]
    old_answers = {name: ask(cluster, query, "now") for name, (query, _) in QUERIES.items()}
    for subject in range(0, subjects, subjects // (CHANGED_QUADS // 2))[: CHANGED_QUADS // 2]:
        start = f"<urn:s{subject}> <urn:p1>"
        cluster.update(NODE, f"DELETE DATA {{ {start} {subject + 1} }}; INSERT DATA {{ {start} -1 }}")
    await_quiet(cluster.pids(), options.settle)

    def lines(path: str, expected: int, runs: int) -> Callable[[], float]:
        return lambda: cluster.cost(lambda: expect(count_lines(cluster, path), expected), runs)

    def answers(query: str, at: str, expected: str, runs: int) -> Callable[[], float]:
        return lambda: cluster.cost(lambda: expect(ask(cluster, query, at), expected), runs)

    missed = []
    # A patch has two headers, TX and TC.
    diff = lines(f"/diff?from={before}", CHANGED_QUADS + 4, 20)
    export = lines("/store?all", subjects * PREDICATES + 1, 1)
    if report("diff against export", diff, export, options.rounds) >= DIFF_SHARE_MAX:
        missed.append("the diff")
    for name, (query, runs) in QUERIES.items():
        past = answers(query, str(before), old_answers[name], runs)
        present = answers(query, "now", ask(cluster, query, "now"), runs)
        if report(f"{name}, past against present", past, present, options.rounds) > PAST_RATIO_MAX:
            missed.append(f"the past {name}")
    return missed


def run(data: pathlib.Path, shards: int, options: argparse.Namespace) -> list[str]:
    with running(options.quadraft, 1, "--shards", str(shards), "--history", "86400") as cluster:
        cluster.await_formats()
        cluster.load(data)
        say(f"With {options.quads:,} quads and --shards {shards}, the processor times and ratios:")
        missed = measure(cluster, options)
    return [f"{goal} with --shards {shards}" for goal in missed]


def main() -> None:
    parser = Arguments(__doc__, "quadraft", quads=1_000_000, shards=[1, 7], rounds=7, settle=60, goals=True)
    options = parser.parse(quads=PREDICATES * CHANGED_QUADS, rounds=1)
    with contextlib.ExitStack() as stack:
        data = temporary_folder(stack) / "data.ttl"
        write_numbers(data, options.quads // PREDICATES, PREDICATES)
        missed = [goal for shards in options.shards for goal in run(data, shards, options)]
    report_goals(missed, options.check)


if __name__ == "__main__":
    run_checks(main)
