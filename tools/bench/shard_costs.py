#!/usr/bin/env python3
"""Compares three real nodes with seven shards against three with one, in alternating turns.

    tools/bench/shard_costs.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

64 clients write one subject, write two, write one in a session, or read one. Then 16 clients
increment the same two subjects. Each figure is the median of the turns. Entries and Raft messages
are counted per write.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import json
import statistics
import subprocess
import sys
import time

from real_cluster import HOST, UPDATE_HEADERS, Cluster, require, run_checks, say

NODES = 3
HOT_CLIENTS = 16
# These two lie in different ones of seven shards.
HOT = "<urn:hot:a> <urn:n> {} . <urn:hot:c> <urn:n> {}"
INCREMENT = (
    f"DELETE {{ {HOT.format('?a', '?b')} }} INSERT {{ {HOT.format('?c', '?d')} }} "
    f"WHERE {{ {HOT.format('?a', '?b')} BIND(?a + 1 AS ?c) BIND(?b + 1 AS ?d) }}"
)
WORKLOADS: dict[str, list[str] | None] = {
    "writes of one subject": ["--only", "write"],
    "writes of two subjects": ["--only", "write", "--subjects", "2"],
    "writes in a session": ["--only", "write", "--sessions"],
    "point reads": [],
    "two hot subjects": None,
}


def rate_of_bench(cluster: Cluster, options: argparse.Namespace, flags: list[str]) -> float:
    command = [options.bench_http, "--endpoints", cluster.endpoints().replace("http://", "")]
    command += ["--clients", "64", "--seconds", str(options.seconds), "--warm-up", "0.3", "-o", "json"]
    report = json.loads(subprocess.run(command + flags, stdout=subprocess.PIPE, check=True).stdout)[-1]
    require(report["errors"] == 0, f"requests failed: {report}")
    return float(report["per_second"])


def rate_of_increments(cluster: Cluster, seconds: float) -> float:
    counters = f"SELECT ?a ?b {{ {HOT.format('?a', '?b')} }}"
    before = int(cluster.select(1, counters)[0][0])
    begun = time.monotonic()

    def increment(client: int) -> int:
        connection = http.client.HTTPConnection(HOST, cluster.http_ports[client % NODES + 1])
        done = 0
        with contextlib.closing(connection):
            while time.monotonic() < begun + seconds:
                connection.request("POST", "/sparql", INCREMENT.encode(), UPDATE_HEADERS)
                answer = connection.getresponse()
                require(answer.status // 100 == 2, f"an increment failed: {answer.read()!r}")
                done += 1
        return done

    with concurrent.futures.ThreadPoolExecutor(HOT_CLIENTS) as pool:
        commits = sum(pool.map(increment, range(HOT_CLIENTS)))
    rate = commits / (time.monotonic() - begun)
    require(cluster.select(1, counters) == [[str(before + commits)] * 2], "a counter is wrong")
    return rate


def run_turn(cluster: Cluster, options: argparse.Namespace, flags: list[str] | None) -> list[float]:
    """Returns the rate, and the entries and the Raft messages for each write."""
    names = ("updates", "raft_appended_entries", "peer_messages_received")
    before = {name: cluster.total(f"quadraft_{name}_total") for name in names}
    if flags is None:
        rate = rate_of_increments(cluster, options.seconds)
    else:
        rate = rate_of_bench(cluster, options, flags)
    writes, entries, messages = (cluster.total(f"quadraft_{name}_total") - before[name] for name in names)
    return [rate, entries / NODES / writes, messages / writes]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", required=True, help="the program //tools/bench:bench-http")
    add("--turns", type=int, default=3, help="the turns of each workload on each cluster (3)")
    add("--seconds", type=float, default=2, help="the length of a turn (2)")
    options = parser.parse_args()
    for workload, flags in WORKLOADS.items():
        turns = collections.defaultdict(list)
        for shards in (1, 7) * options.turns:
            with contextlib.ExitStack() as stack:
                cluster = Cluster(stack, options.quadraft)
                cluster.found(NODES, "--shards", str(shards))
                cluster.text(1, "POST", "/sparql", f"INSERT DATA {{ {HOT.format(0, 0)} }}", UPDATE_HEADERS)
                homes = {cluster.get(1, f"/shards?subject=urn:hot:{name}")["shard"] for name in "ac"}
                require(len(homes) == min(shards, 2), "the hot subjects lie in one shard")
                turns[shards].append(run_turn(cluster, options, flags))
        alone = statistics.median(turn[0] for turn in turns[1])
        rate, entries, messages = (statistics.median(column) for column in zip(*turns[7]))
        counts = "" if flags == [] else f"; {entries:.1f} entries and {messages:.1f} messages"
        say(f"{workload}: {rate:,.0f} a second against {alone:,.0f} ({rate / alone:.2f}){counts}")


if __name__ == "__main__":
    sys.exit(run_checks(main))
