#!/usr/bin/python3
"""A large first load uses all nodes of an elastic cluster, unless the balancer is paused.

    load_spread_test.py QUADRAFT
"""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import expect, require, run_checks, running, say  # noqa: E402

TRIPLES = 90_000


def load(cluster, *flags):
    """The comments make the loader expect millions of triples, yet the cluster would split no shard for so few."""
    data = cluster.folder / "data.nt"
    data.write_text("".join(f"<x:{number}> <x:p> <x:o> .\n" for number in range(TRIPLES)) + ("#" * 999 + "\n") * 200_000)
    cluster.wait_for("the shard has reported", lambda: cluster.get(1, "/shards")[0]["reported"])
    cluster.cli("load", str(data), *flags)
    expect(cluster.cli("query", "-o", "csv", *flags, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }").split(), ["n", str(TRIPLES)])
    return len(cluster.get(1, "/shards"))


def main():
    with running(sys.argv[1], 3, "--replicas", "1") as cluster:
        cluster.await_formats()
        cluster.cli("dataset", "create", "books")
        expect(load(cluster, "--dataset", "books"), 18)
        logged = [cluster.metric(node, "quadraft_raft_appended_bytes_total") for node in cluster.nodes()]
        require(max(logged) < sum(logged) / 2, f"one node has logged most of the load: {logged}")
    with running(sys.argv[1], 3, "--replicas", "1") as cluster:
        cluster.cli("balance", "pause", "size")
        expect(load(cluster), 1)
    say("load spread: ok")


if __name__ == "__main__":
    run_checks(main)
