#!/usr/bin/python3
"""Runs the work from which the compiler takes the profile for the package.

    tools/bench/training.py --quadraft Q --generate G --bench-http B

One node and a cluster of three load the data of several benchmarks, answer their queries, and serve
small writes and reads. The output has the number of rows of each answer, and is the same for every
correct program. The suites `knowledge` and `sparqloscope` are left out, so they can judge the gain.
"""

import argparse
import contextlib
import json
import subprocess
import sys

from lib.suites import generate, queries_in
from peers.suites import SUITES
from real_cluster import Cluster, require, run_checks, say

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
        command = [options.bench_http, "--endpoints", cluster.endpoints(), *flags]
        command += ["--seconds", str(options.seconds), "--warm-up", "0", "-o", "json"]
        for row in json.loads(subprocess.check_output(command)):
            require(row["errors"] == 0, f"requests failed: {row['error_kinds']}")


def train(options: argparse.Namespace, size: int, flags: list[str], suite: str | None) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft, size)
        cluster.found(size, *flags)
        if suite is None:
            run_load(options, cluster)
        else:
            run_suite(options, cluster, suite)
        # A node writes its counters only when it ends in order.
        for node in cluster.nodes():
            cluster.stop(node)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--quadraft", required=True, help="the program")
    parser.add_argument("--generate", required=True, help="the generator of data")
    parser.add_argument("--bench-http", required=True, help="the load generator")
    parser.add_argument("--triples", type=int, default=100_000, help="of each suite (100000)")
    parser.add_argument("--seconds", type=float, default=1.5, help="of each kind of load (1.5)")
    options = parser.parse_args()
    for suite in SUITES_OF_ONE_NODE:
        train(options, 1, [], suite)
    train(options, 3, [], None)
    train(options, 3, ["--shards", "6", "--replicas", "3"], None)
    for suite in SUITES_OF_THE_CLUSTER:
        train(options, 3, ["--shards", "6", "--replicas", "1"], suite)


if __name__ == "__main__":
    sys.exit(run_checks(main))
