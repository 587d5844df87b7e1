#!/usr/bin/python3
"""Runs the work from which the compiler takes the profile for the package.

    tools/bench/training.py --quadraft Q --generate G --bench-http B

One node and a cluster of three load the data of several benchmarks, answer their queries, and serve
small writes and reads. The output has the number of rows of each answer, and is the same for every
correct program. The suites `knowledge` and `sparqloscope` are left out, so they can judge the gain.
"""

import argparse

from harness import Arguments, Cluster, bench_http, run_checks, running, say
from lib.suites import generate, queries_in
from peers.suites import SUITES

SUITES_OF_ONE_NODE = ("lubm", "sp2bench", "bsbm", "watdiv", "tpch")
SUITES_OF_THE_CLUSTER = ("lubm", "watdiv")
# Each of these is one run of bench-http.
LOADS = (
    ("--clients", "1,64"),
    ("--clients", "64", "--only", "write", "--subjects", "2"),
    ("--clients", "16", "--only", "write", "--sessions"),
)
RESULT_TYPES = ("application/sparql-results+json", "text/tab-separated-values")


def run_suite(options: argparse.Namespace, cluster: Cluster, suite: str) -> None:
    data = cluster.folder / "data.nt"
    generate(options, suite, "--out", str(data))
    cluster.load(data)
    for path in SUITES[suite]:
        for name, query in queries_in(options, suite, path).items():
            for accept in RESULT_TYPES:
                headers = {"Content-Type": "application/sparql-query"}
                headers["Accept"] = f"{accept}, application/n-triples"
                answer = cluster.text(1, "POST", "/sparql", query, headers)
            say(f"{len(cluster.nodes())} nodes, {path.stem} {name}: {len(answer.splitlines())}")


def run_load(options: argparse.Namespace, cluster: Cluster) -> None:
    for flags in LOADS:
        bench_http(options.bench_http, cluster, *flags, seconds=options.seconds, warm_up=0)


def train(options: argparse.Namespace, size: int, flags: list[str], suite: str | None) -> None:
    with running(options.quadraft, size, *flags) as cluster:
        if suite is None:
            run_load(options, cluster)
        else:
            run_suite(options, cluster, suite)
        # A node writes its counters only when it ends in order.
        for node in cluster.nodes():
            cluster.stop(node)


def main() -> None:
    options = Arguments(__doc__, "quadraft", "generate", "bench-http", triples=100_000, seconds=1.5).parse()
    for suite in SUITES_OF_ONE_NODE:
        train(options, 1, [], suite)
    train(options, 3, [], None)
    train(options, 3, ["--shards", "6", "--replicas", "3"], None)
    for suite in SUITES_OF_THE_CLUSTER:
        train(options, 3, ["--shards", "6", "--replicas", "1"], suite)


if __name__ == "__main__":
    run_checks(main)
