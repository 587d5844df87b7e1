#!/usr/bin/env python3
"""Compares three real nodes with seven shards against three with one, in alternating turns.

    tools/bench/shard_costs.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

64 clients write one subject, write two, write one in a session, or read one. Then 16 clients
increment the same two subjects. Each figure is the median of the turns. Entries and Raft messages
are counted per write. Only an elastic cluster enrols sessions, so that load has one for its seven
shards.
"""

import argparse
import concurrent.futures
import time

from harness import Arguments, Cluster, bench_http, compare_each, require, run_checks, running, say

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


def rate_of_increments(cluster: Cluster, seconds: float) -> float:
    counters = f"SELECT ?a ?b {{ {HOT.format('?a', '?b')} }}"
    before = int(cluster.select(1, counters)[0][0])
    begun = time.monotonic()

    def increment(client: int) -> int:
        done = 0
        with cluster.client(client % NODES + 1) as link:
            while time.monotonic() < begun + seconds:
                link.update(INCREMENT)
                done += 1
        return done

    with concurrent.futures.ThreadPoolExecutor(HOT_CLIENTS) as pool:
        commits = sum(pool.map(increment, range(HOT_CLIENTS)))
    rate = commits / (time.monotonic() - begun)
    require(cluster.select(1, counters) == [[str(before + commits)] * 2], "a counter is wrong")
    return rate


def run_turn(cluster: Cluster, options: argparse.Namespace, flags: list[str] | None) -> dict[str, float]:
    """Returns the rate, and the entries and the Raft messages for each write."""
    names = ("updates", "raft_appended_entries", "peer_messages_received")
    before = {name: cluster.total(f"quadraft_{name}_total") for name in names}
    if flags is None:
        rate = rate_of_increments(cluster, options.seconds)
    else:
        rate = bench_http(options.bench_http, cluster, *flags, clients=64, seconds=options.seconds, warm_up=0.3)[-1]["per_second"]
    writes, entries, messages = (cluster.total(f"quadraft_{name}_total") - before[name] for name in names)
    return {"rate": rate, "entries": entries / NODES / writes, "messages": messages / writes}


def measure(options: argparse.Namespace, shards: int, flags: list[str] | None) -> dict[str, float]:
    elastic = ["--replicas", str(NODES)] if shards > 1 and "--sessions" in (flags or []) else []
    with running(options.quadraft, NODES, "--shards", str(shards), *elastic) as cluster:
        cluster.update(1, f"INSERT DATA {{ {HOT.format(0, 0)} }}")
        homes = {cluster.get(1, f"/shards?subject=urn:hot:{name}")["shard"] for name in "ac"}
        require(len(homes) == min(shards, 2), "the hot subjects lie in one shard")
        return run_turn(cluster, options, flags)


def main() -> None:
    options = Arguments(__doc__, "quadraft", "bench-http", rounds=3, seconds=2).parse()
    for workload, flags in WORKLOADS.items():
        rate, entries, messages = compare_each(1, 7, lambda shards: measure(options, shards, flags), options.rounds).values()
        counts = "" if flags == [] else f"; {entries.b:.1f} entries and {messages.b:.1f} messages"
        say(f"{workload}: {rate.b:,.0f} a second against {rate.a:,.0f} ({rate.ratio_of_medians:.2f}){counts}")


if __name__ == "__main__":
    run_checks(main)
