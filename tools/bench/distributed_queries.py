#!/usr/bin/env python3
"""Checks queries over remote shards on six real nodes.

    tools/bench/distributed_queries.py --quadraft bazel-bin/tools/quadraft CHECK... [OPTIONS]

bytes   A GROUP BY and a top-k over a star move as many bytes at four times the data.
stream  An answer far beyond a query's memory has each row once, while a replica is killed.
cancel  A cancel ends the fragments on all nodes.
"""

import argparse
import concurrent.futures
import contextlib
import time

from harness import MB, QUERY_HEADERS, Arguments, Cluster, require, run_checks, say
from lib.six_nodes import ASKED_NODE, STAR, found_without_moves, load_items, moved_bytes

STAR_QUADS = 2
QUERIES = {
    "GROUP BY": f"SELECT ?kind (COUNT(*) AS ?n) (AVG(?price) AS ?mean) {{ {STAR} }} GROUP BY ?kind",
    "top 10": f"SELECT * {{ {STAR} }} ORDER BY DESC(?price) LIMIT 10",
}
# Larger numbers take a few more bytes.
BYTES_GROWTH_MAX = 1.5


def check_bytes(cluster: Cluster, options: argparse.Namespace) -> None:
    found_without_moves(cluster)
    items = options.quads // STAR_QUADS
    first: dict[str, float] = {}
    for part in (range(items), range(items, 4 * items)):
        load_items(cluster, part)
        for name, query in QUERIES.items():
            moved, answers = {}, []
            for pushdown in ("false", "true"):
                cluster.text(ASKED_NODE, "PUT", "/settings/query-pushdown", pushdown)
                before = moved_bytes(cluster)
                answers.append(sorted(cluster.select(ASKED_NODE, query)))
                moved[pushdown] = moved_bytes(cluster) - before
            say(
                f"bytes: {name} over {STAR_QUADS * part.stop:,} quads moves {moved['true']:,.0f} "
                f"bytes, and {moved['false']:,.0f} without fragments"
            )
            require(answers[0] == answers[1], f"{name} has two answers: {answers}")
            allowed = BYTES_GROWTH_MAX * first.setdefault(name, moved["true"])
            require(0 < moved["true"] <= allowed, f"the bytes of {name} grow with the data")


def busy_nodes(cluster: Cluster) -> list[int]:
    return [node for node in cluster.nodes() if cluster.metric(node, "quadraft_fragments_running")]


def check_stream(cluster: Cluster, options: argparse.Namespace) -> None:
    found_without_moves(cluster, "--query-memory-mb", str(options.memory_mb))
    load_items(cluster, range(options.rows))
    # The padding makes the answer outgrow the sockets' buffers before the last shard is read.
    query = f'SELECT ?price ?item ("{"x" * 300}" AS ?padding) {{ {STAR} }}'
    seen, size = bytearray(options.rows), 0
    with cluster.request(ASKED_NODE, "POST", "/sparql?timeout=300000", query, QUERY_HEADERS) as answer:
        require(answer.status == 200, f"the query got {answer.status}")
        answer.readline()
        victim = cluster.wait_for("a fragment waits to send more", lambda: busy_nodes(cluster))[0]
        cluster.kill(victim)
        for line in answer:
            seen[int(line.partition(b",")[0])] += 1
            size += len(line)
    require(seen.count(1) == options.rows, f"only {seen.count(1):,} rows came exactly once")
    restarts = cluster.metric(ASKED_NODE, "quadraft_fragment_restarts_total")
    say(
        f"stream: {options.rows:,} rows ({size // MB} MB) came once each through {options.memory_mb} "
        f"MB; node {victim} was killed, and {restarts:.0f} units began anew"
    )


def check_cancel(cluster: Cluster, _options: argparse.Namespace) -> None:
    found_without_moves(cluster)
    data = " ".join(f"<urn:s:{n % 100}> <urn:p> {n} ." for n in range(10_000))
    cluster.text(ASKED_NODE, "POST", "/store?default", data, {"Content-Type": "text/turtle"})
    endless = "SELECT (SUM(?a + ?b + ?c + ?d + ?e + ?f) AS ?n) { ?s <urn:p> ?a, ?b, ?c, ?d, ?e, ?f }"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        answer = pool.submit(cluster.call, ASKED_NODE, "POST", "/sparql", endless, QUERY_HEADERS)
        cluster.wait_for("fragments run", lambda: busy_nodes(cluster))
        # A long fragment must outlast the timeout of a single request between nodes.
        time.sleep(2)
        running = cluster.total("quadraft_fragments_running")
        (query,) = cluster.get(ASKED_NODE, "/queries")
        begun = time.monotonic()
        cluster.text(ASKED_NODE, "DELETE", f"/queries/{query['id']}")
        cluster.wait_for("all fragments have ended", lambda: not busy_nodes(cluster), pause=0.005)
        took = time.monotonic() - begun
    require("cancelled" in answer.result().text, f"the query ended with {answer.result()}")
    say(f"cancel: {running:.0f} fragments on other nodes had ended after {1000 * took:.0f} ms")


def main() -> None:
    checks = {"bytes": check_bytes, "stream": check_stream, "cancel": check_cancel}
    parser = Arguments(__doc__, "quadraft")
    parser.add("checks", nargs="+", choices=checks)
    parser.add("--quads", type=int, default=1_000_000, help="bytes: the smaller size (1,000,000)")
    parser.add("--rows", type=int, default=2_000_000, help="stream: the rows of the answer (2,000,000)")
    parser.add("--memory-mb", type=int, default=64, help="stream: the memory of a query (64)")
    options = parser.parse()
    for check in options.checks:
        with contextlib.ExitStack() as stack:
            checks[check](Cluster(stack, options.quadraft), options)


if __name__ == "__main__":
    run_checks(main)
