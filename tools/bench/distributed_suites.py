#!/usr/bin/env python3
"""Runs the queries of benchmarks on one node and on six, and compares answers and costs.

    tools/bench/distributed_suites.py --quadraft Q --generate G lubm sp2bench tpch

The processor time is that of all nodes together. The six nodes have twelve shards with three
replicas each, and no cache of fragments. They run each query with fragments, and with --gathered
also without.
"""

import argparse
import contextlib
import statistics
import sys

from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import QUIET_SECONDS_MAX, generate, measure, queries_of
from peers.answers import difference
from real_cluster import Cluster, await_quiet, require, run_checks, say


def run_suite(options: argparse.Namespace, suite: str, one: Cluster, six: Cluster) -> None:
    data = one.folder / "data.nt"
    generate(options, suite, "--out", str(data))
    one.found(1)
    found_without_moves(six)
    for cluster in (one, six):
        cluster.load(data)
    await_quiet(one.pids() + six.pids(), QUIET_SECONDS_MAX)
    ways = {"fragments": "true"} | ({"gathered": "false"} if options.gathered else {})
    say(f"{suite:8} {'one node':>12}" + "".join(f" {way:>26}" for way in ways))
    rows = []
    for name, query in queries_of(options, suite).items():
        costs = [measure(one, query, options.seconds)]
        for way, pushdown in ways.items():
            six.text(ASKED_NODE, "PUT", "/settings/query-pushdown", pushdown)
            costs.append(measure(six, query, options.seconds))
            wrong = difference(query, six.folder / "answer.csv", one.folder / "answer.csv")
            require(wrong is None, f"{suite} {name}, {way}: {wrong}")
        cells = "".join(f" {ms:9.2f} ms {kilobytes:10,.1f} kB" for ms, kilobytes in costs[1:])
        say(f"{name:8} {costs[0].milliseconds:9.2f} ms{cells}")
        rows.append(costs)
    alone = statistics.geometric_mean(row[0].milliseconds for row in rows)
    for column, way in enumerate(ways, 1):
        mean = statistics.geometric_mean(row[column].milliseconds for row in rows)
        megabytes = sum(row[column].kilobytes for row in rows) / 1000
        say(
            f"{suite}, {way}: {mean:.2f} ms against {alone:.2f} on one node by geometric mean "
            f"({mean / alone:.1f} times); {megabytes:.1f} MB moved in all"
        )


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("suites", nargs="+", choices=["lubm", "sp2bench", "tpch"])
    add("--quadraft", required=True, help="the program")
    add("--generate", required=True, help="the program //tools/bench:generate")
    add("--triples", type=int, default=1_000_000, help="the size of the data (1,000,000)")
    add("--seconds", type=float, default=0.3, help="how long each query is repeated (0.3)")
    add("--gathered", action="store_true", help="also runs each query without fragments")
    options = parser.parse_args()
    for suite in options.suites:
        with contextlib.ExitStack() as stack:
            one, six = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
            run_suite(options, suite, one, six)


if __name__ == "__main__":
    sys.exit(run_checks(main))
