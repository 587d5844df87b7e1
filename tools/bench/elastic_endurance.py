#!/usr/bin/env python3
"""Checks an elastic cluster of real nodes at a large size, and over a long time.

    tools/bench/elastic_endurance.py --quadraft bazel-bin/tools/quadraft CHECK... [OPTIONS]

many  Fifty nodes take a load, lose five nodes one after another, and heal. The check compares the
      processor time and the traffic of an idle node with those in a cluster of six.
soak  Six nodes serve transfers and sums for an hour, with crashes, moves, splits, merges and
      backups. Their memory stays flat, and a restore of the last backup equals the data.
"""

import argparse
import collections
import contextlib
import functools
import itertools
import random
import statistics
import threading
import time

from harness import MB, QUERY_HEADERS, UPDATE_HEADERS, ZONES, Arguments, Cluster, Workers, require, run_checks, say
from lib.digests import exported_digest
from lib.six_nodes import STAR, load_items

FEW_NODES = 6
SHARDS_PER_NODE = 2
LOST_NODES = 5
IDLE_SECONDS = 10
TOTAL = f"SELECT (SUM(?price) AS ?total) {{ {STAR} }}"
# These nodes never crash, so their memory shows a leak.
WATCHED_NODES = (1, 2, 3)
MEMORY_GROWTH_MAX = 1.25
TRANSFER_PAUSE_SECONDS = 0.1
TRANSFERS_PER_SUM = 20


def found_and_load(cluster: Cluster, size: int, items: int, *flags: str) -> None:
    cluster.found(FEW_NODES, "--shards", str(SHARDS_PER_NODE * size), "--replicas", "3", *flags)
    for node in range(FEW_NODES + 1, size + 1):
        cluster.join(node, "--zone", ZONES[(node - 1) % len(ZONES)])
    load_items(cluster, range(items))
    cluster.wait_until_balanced(size)


def idle_costs(cluster: Cluster) -> tuple[float, float]:
    """Returns the milliseconds of processor time and the bytes sent, per node and second."""
    time.sleep(IDLE_SECONDS)
    begun, sent = time.monotonic(), cluster.total("quadraft_peer_sent_bytes_total")
    used = cluster.cpu_seconds()
    time.sleep(IDLE_SECONDS)
    used, seconds = cluster.cpu_seconds() - used, time.monotonic() - begun
    sent = cluster.total("quadraft_peer_sent_bytes_total") - sent
    size = len(cluster.nodes())
    return 1000 * used / IDLE_SECONDS / size, sent / seconds / size


def lose_and_heal(cluster: Cluster, lost: int) -> None:
    cluster.kill(lost)
    begun, asked = time.monotonic(), cluster.nodes()[-1]

    def healed() -> bool:
        shards = cluster.get(asked, "/shards")
        return all(len(one["members"]) == 3 and lost not in one["members"] for one in shards)

    cluster.wait_for(f"the replicas of node {lost} are rebuilt", healed, pause=2)
    say(f"many: the replicas of node {lost} are rebuilt after {time.monotonic() - begun:.0f} s")


def check_many(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    for size in (FEW_NODES, options.nodes):
        stack.close()
        cluster = Cluster(stack, options.quadraft, size)
        found_and_load(cluster, size, options.items)
        milliseconds, sent = idle_costs(cluster)
        say(f"many: an idle node of {size} takes {milliseconds:.1f} ms and sends {sent:,.0f} B/s")
    digest = exported_digest(cluster, 1)
    cluster.text(1, "PUT", "/settings/dead-after", "10")
    for lost in cluster.nodes()[:LOST_NODES]:
        lose_and_heal(cluster, lost)
    require(exported_digest(cluster, options.nodes) == digest, "the data have changed")
    for node in cluster.nodes():
        total = cluster.select(node, TOTAL)
        require(total == [[str(sum(range(options.items)))]], f"node {node} finds the sum {total}")
    say(f"many: {len(cluster.nodes())} nodes remain, and the digest is still {digest}")


def transfer_between(giver: int, taker: int) -> str:
    both = f"<urn:item:{giver}> <urn:price> %s . <urn:item:{taker}> <urn:price> %s"
    before, after = both % ("?a", "?b"), both % ("?c", "?d")
    change = f"DELETE {{ {before} }} INSERT {{ {after} }}"
    return f"{change} WHERE {{ {before} BIND(?a - 1 AS ?c) BIND(?b + 1 AS ?d) }}"


def run_client(cluster: Cluster, items: int, stop: threading.Event) -> collections.Counter[str]:
    """Transfers keep the sum of all prices, so every query must find the same one."""
    counts: collections.Counter[str] = collections.Counter()
    while not stop.wait(TRANSFER_PAUSE_SECONDS):
        sums = random.randrange(TRANSFERS_PER_SUM) == 0
        text = TOTAL if sums else transfer_between(*random.sample(range(items), 2))
        headers = QUERY_HEADERS if sums else UPDATE_HEADERS
        answer = cluster.attempt(random.choice(WATCHED_NODES), "POST", "/sparql", text, headers)
        outcome = "failed requests" if answer.status // 100 != 2 else "sums" if sums else "transfers"
        if outcome == "sums":
            require(int(answer.text.split()[1]) == sum(range(items)), f"a wrong {answer.text}")
        counts[outcome] += 1
    return counts


def disturb(cluster: Cluster, kind: str) -> bool:
    """Returns false if the cluster refuses, for example because the shard is busy."""
    if kind == "crashes":
        node = random.choice([one for one in cluster.nodes() if one not in WATCHED_NODES])
        cluster.kill(node)
        time.sleep(random.uniform(0, 8))
        cluster.restart(node)
        return True
    lower, upper = random.choice(list(itertools.pairwise(cluster.get(1, "/shards"))))
    target = random.choice([node for node in cluster.nodes() if node not in lower["members"]])
    words = {
        "moves": ["shard", "move", lower["shard"], "--from", lower["members"][0], "--to", target],
        "splits": ["shard", "split", lower["shard"]],
        "merges": ["shard", "merge", lower["shard"], upper["shard"]],
        "backups": ["backup", "create", cluster.folder / "backups"],
    }[kind]
    done = cluster.try_cli(*map(str, words))
    require(done.returncode == 0 or kind != "backups", f"a backup failed: {done.stdout}")
    return done.returncode == 0


def check_soak(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    cluster = Cluster(stack, options.quadraft)
    # Small caches are full early in the run.
    found_and_load(cluster, FEW_NODES, options.items, "--cache-mb", "8", "--fragment-cache-mb", "1")
    end = time.monotonic() + 60 * options.minutes
    client = Workers(stack, functools.partial(run_client, cluster), [options.items])
    counts: collections.Counter[str] = collections.Counter()
    memory: list[float] = []
    kinds = itertools.cycle(("crashes", "moves", "splits", "merges", "backups"))
    while time.monotonic() < end and not client.futures[0].done():
        time.sleep(options.minutes / 2)
        memory += (cluster.metric(node, "process_resident_memory_bytes") for node in WATCHED_NODES)
        kind = next(kinds)
        counts[kind if disturb(cluster, kind) else "refused commands"] += 1
    counts += client.stop()[0]
    say("soak: " + ", ".join(f"{count:,} {what}" for what, count in counts.items()))
    require(counts["transfers"] and counts["sums"], "the cluster served no requests")
    length = len(memory) // 4
    quarters = [statistics.mean(memory[i * length : (i + 1) * length]) / MB for i in range(4)]
    say("soak: a node's MB in the four quarters: " + ", ".join(f"{mb:.0f}" for mb in quarters))

    disturb(cluster, "backups")
    restored = Cluster(stack, options.quadraft).found(3, "--replicas", "3")
    restored.run("backup", "restore", str(cluster.folder / "backups"), "--into", restored.endpoints())
    digest = exported_digest(cluster, 1)
    require(exported_digest(restored, 1) == digest, "the restore differs from the data")
    say(f"soak: the data and their restore have the digest {digest}")
    require(quarters[3] <= MEMORY_GROWTH_MAX * quarters[1], "the memory keeps growing")


CHECKS = {"many": check_many, "soak": check_soak}


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("checks", nargs="+", choices=list(CHECKS))
    parser.add("--items", type=int, default=25_000, help="the subjects, of two quads each (25,000)")
    parser.add("--nodes", type=int, default=50, help="many: the size of the large cluster (50)")
    parser.add("--minutes", type=float, default=60, help="soak: the length of the run (60)")
    options = parser.parse()
    for name in options.checks:
        with contextlib.ExitStack() as stack:
            CHECKS[name](stack, options)


if __name__ == "__main__":
    run_checks(main)
