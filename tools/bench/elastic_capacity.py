#!/usr/bin/env python3
"""Checks on real nodes that an elastic cluster holds more than one node can.

    tools/bench/elastic_capacity.py --quadraft bazel-bin/tools/quadraft [CHECK...]

disks   Each node gets a small file system. One node refuses the data set. Six nodes load it, answer
        queries, and give a backup, which six other nodes restore with the same digest.
shares  Each of six nodes holds at most 0.6 of the quads. A two-hop query gathers as many quads
        from other nodes when the data is four times as large.
moves   The setting move-mb limits a move, and can be changed while the move runs.
space   A node gets the space of a shard's rows back when the shard leaves it, and when the node is
        decommissioned. The node's dictionary keeps the shard's terms.

The file systems are tmpfs in a mount namespace of the script's own, which needs `unshare`.
"""

import argparse
import contextlib
import math
import pathlib
import random
import time
from collections.abc import Iterable

from harness import MB, Arguments, Cluster, Json, require, run_checks, running, say, temporary_folder
from harness import write_random_texts
from lib.digests import digest_of, exported_digest
from lib.small_disks import enter_mount_namespace, found_on_small_disks

SIX_NODES = (6, "--shards", "12", "--replicas", "3")
LITERAL_BYTES = 1000
SHARE_MAX = 0.6
FRIENDS = 3
TWO_HOPS = "SELECT ?name { <urn:person:7> <urn:knows>/<urn:knows> ?far . ?far <urn:name> ?name }"
LINKED_TERMS = 5000
# On a large disk, a node does not bother to reclaim as little as this check deletes.
SPACE_DISK_MB = 200
MOVED_MB = 40
RATES_MB = (1, 3)
RATE_SECONDS = 4
# The progress of a move is reported once a second, so a measured rate is only this accurate.
RATE_TOLERANCE = 1.5


def megabytes(sizes: Iterable[int]) -> str:
    return " ".join(f"{size / MB:.0f}" for size in sizes) + " MB"


def query_every_node(cluster: Cluster, quads: int) -> None:
    subjects = " ".join(f"<urn:s:{number}>" for number in range(0, quads, quads // 50))
    lengths = f"SELECT (STRLEN(?o) AS ?n) {{ VALUES ?s {{ {subjects} }} ?s <urn:text> ?o }}"
    for node in cluster.nodes():
        count = cluster.select(node, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")
        require(count == [[str(quads)]], f"node {node} counts {count}, not {quads}")
        rows = cluster.select(node, lengths)
        wanted = [[str(LITERAL_BYTES)]] * len(subjects.split())
        require(rows == wanted, f"node {node} finds texts of the lengths {rows}")


def check_disks(options: argparse.Namespace, folder: pathlib.Path) -> None:
    data, backups = folder / "texts.nt", str(folder / "backups")
    quads = options.data_mb * MB // LITERAL_BYTES
    write_random_texts(data, quads, LITERAL_BYTES)
    with open(data, "rb") as lines:
        digest = digest_of(lines)
    say(f"disks: {quads} quads in {megabytes([data.stat().st_size])}, with the digest {digest}")
    with contextlib.ExitStack() as stack:
        alone = found_on_small_disks(stack, options.quadraft, options.disk_mb, 1)
        refusal = alone.try_cli("load", str(data), "--quiet")
        require(refusal.returncode != 0, "one node takes the whole data set: raise --data-mb")
        require("nearly full" in refusal.stdout, f"one node fails otherwise: {refusal.stdout}")
        taken = alone.select(1, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")[0][0]
        say(f"disks: one node with {options.disk_mb} MB takes {taken}, and then its disk is full")
    with contextlib.ExitStack() as stack:
        cluster = found_on_small_disks(stack, options.quadraft, options.disk_mb, *SIX_NODES)
        cluster.load(data)
        query_every_node(cluster, quads)
        require(exported_digest(cluster, 1) == digest, "the export has another digest")
        used = megabytes(map(cluster.disk_bytes, cluster.nodes()))
        say(f"disks: six nodes take all in {used}; each answers, and the export has the digest")
        say(f"disks: {cluster.run('backup', 'create', backups, '-e', cluster.endpoints())}")
    with contextlib.ExitStack() as stack:
        cluster = found_on_small_disks(stack, options.quadraft, options.disk_mb, *SIX_NODES)
        say(f"disks: {cluster.run('backup', 'restore', backups, '--into', cluster.endpoints())}")
        query_every_node(cluster, quads)
        require(exported_digest(cluster, 6) == digest, "the restored cluster has another digest")
        used = megabytes(map(cluster.disk_bytes, cluster.nodes()))
        say(f"disks: six other nodes restore it in {used}, with the digest {digest}")


def write_people(path: pathlib.Path, people: range) -> None:
    """Each person has a name and knows a few others of the same range."""
    generator = random.Random(people.start)
    with open(path, "w", encoding="ascii") as file:
        for person in people:
            file.write(f'<urn:person:{person}> <urn:name> "person {person}" .\n')
            for friend in generator.sample(people, FRIENDS):
                file.write(f"<urn:person:{person}> <urn:knows> <urn:person:{friend}> .\n")


def gathered_by_two_hops(cluster: Cluster) -> int:
    """Sends the query to every node, so that the sum does not depend on where the shards lie."""
    gathered, moved = 0.0, ("quadraft_gathered_quads_total", "quadraft_fragment_rows_total")
    for node in cluster.nodes():
        gathered -= sum(cluster.metric(node, name) for name in moved)
        rows = cluster.select(node, TWO_HOPS)
        require(len(rows) == FRIENDS**2, f"node {node} answers the two-hop query with {rows}")
        gathered += sum(cluster.metric(node, name) for name in moved)
    return int(gathered)


def check_shares(options: argparse.Namespace, folder: pathlib.Path) -> None:
    people = options.quads // (FRIENDS + 1)
    quads = people * (FRIENDS + 1)
    with running(options.quadraft, *SIX_NODES) as cluster:
        gathered = []
        for part in (range(people // 4), range(people // 4, people)):
            write_people(folder / "people.nt", part)
            cluster.load(folder / "people.nt")
            cluster.wait_until_balanced(6)
            gathered.append(gathered_by_two_hops(cluster))
            size = part.stop * (FRIENDS + 1)
            say(f"shares: at {size} quads, two hops from each node gather {gathered[-1]} in all")
        require(0 < gathered[1] <= gathered[0], "the query gathers more quads from more data")

        def reported_shards() -> list[Json] | None:
            shards = cluster.get(1, "/shards")
            return shards if sum(shard["quads"] for shard in shards) == quads else None

        shards = cluster.wait_for("the shards report all quads", reported_shards)
        held = [sum(s["quads"] for s in shards if node in s["members"]) for node in cluster.nodes()]
        say(f"shares: the nodes hold {' '.join(map(str, held))}, at most {max(held) / quads:.3f}")
        require(max(held) <= SHARE_MAX * quads, f"a node holds more than {SHARE_MAX} of the quads")


def measure_move_rate(cluster: Cluster) -> float:
    """Returns the megabytes a second that the running move receives, between two reports."""

    def next_report() -> tuple[float, int]:
        def received() -> int:
            moves = cluster.get(1, "/balance")["moves"]
            require(moves, "the move has ended too early")
            return moves[0].get("received_bytes", 0)

        before = received()
        now = cluster.wait_for("the move advances", lambda: (n := received()) > before and n)
        return time.monotonic(), now

    begun, first = next_report()
    time.sleep(RATE_SECONDS - 1)
    ended, last = next_report()
    return (last - first) / MB / (ended - begun)


def add_idle_node(cluster: Cluster) -> None:
    """Adds node 4, to which shards move only when that is asked for."""
    cluster.text(1, "POST", "/balance/pause?kind=size&kind=load")
    cluster.join(4, "--zone", "a")
    cluster.wait_for(
        "node 4 reports", lambda: cluster.get(1, "/nodes")["nodes"][3]["state"] == "live"
    )


def check_moves(options: argparse.Namespace, folder: pathlib.Path) -> None:
    write_random_texts(folder / "texts.nt", MOVED_MB * MB // LITERAL_BYTES, LITERAL_BYTES)
    with running(options.quadraft, 3, "--shards", "1", "--replicas", "3") as cluster:
        cluster.load(folder / "texts.nt")
        add_idle_node(cluster)
        for rate in RATES_MB:
            cluster.cli("config", "set", "move-mb", str(rate))
            if rate == RATES_MB[0]:
                cluster.text(1, "POST", "/shards/1/move?from=1&to=4")
            measured = measure_move_rate(cluster)
            say(f"moves: with move-mb {rate}, the same move receives {measured:.2f} MB a second")
            require(1 / RATE_TOLERANCE < measured / rate < RATE_TOLERANCE, "that is not its limit")
        cluster.cli("config", "set", "move-mb", "0")
        cluster.wait_for("the move ends", lambda: 4 in cluster.get(1, "/shards")[0]["voters"])


def write_links(path: pathlib.Path, quads: int) -> None:
    """Writes many triples of few terms, so that the rows take the space and not the dictionary."""
    generator = random.Random(1)
    with open(path, "w", encoding="ascii") as file:
        for _ in range(quads):
            terms = (generator.randrange(LINKED_TERMS) for _ in range(3))
            file.write("<urn:t:{}> <urn:t:{}> <urn:t:{}> .\n".format(*terms))


def wait_for_space(cluster: Cluster, bytes_max: float) -> str:
    """Waits until the store of node 1 has shrunk."""

    def shrunk() -> bool:
        size = cluster.disk_bytes(1, "state")
        require(size <= bytes_max, f"it has {size / MB:.1f} MB")
        return True

    begun = time.monotonic()
    cluster.wait_for(f"the store of node 1 has at most {bytes_max / MB:.1f} MB", shrunk)
    store, log = (cluster.disk_bytes(1, part) / MB for part in ("state", "log"))
    return f"{store:.1f} MB of store and {log:.1f} of log, after {time.monotonic() - begun:.0f} s"


def check_space(options: argparse.Namespace, folder: pathlib.Path) -> None:
    write_links(folder / "links.nt", options.quads // 2)
    with contextlib.ExitStack() as stack:
        shape = (3, "--shards", "2", "--replicas", "3")
        cluster = found_on_small_disks(stack, options.quadraft, SPACE_DISK_MB, *shape)
        cluster.load(folder / "links.nt")
        add_idle_node(cluster)
        full = cluster.disk_bytes(1, "state")
        say(f"space: with two shards, node 1 has {wait_for_space(cluster, math.inf)}")
        cluster.text(1, "POST", "/shards/1/move?from=1&to=4")
        say(f"space: with one, {wait_for_space(cluster, full * 3 / 4)}")
        cluster.text(1, "POST", "/nodes/1/decommission")
        say(f"space: decommissioned, {wait_for_space(cluster, full / 4)}")


CHECKS = {"disks": check_disks, "shares": check_shares, "moves": check_moves, "space": check_space}


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, "quadraft")
    parser.add("checks", nargs="*", metavar="CHECK", help="disks, shares, moves or space (all)")
    parser.add("--disk-mb", type=int, default=100, help="disks: size of each file system (100)")
    parser.add("--data-mb", type=int, default=54, help="disks: size of the data set (54)")
    parser.add("--quads", type=int, default=1_000_000, help="shares: all quads; space: half (1000000)")
    options = parser.parse()
    options.checks = options.checks or list(CHECKS)
    for check in set(options.checks) - set(CHECKS):
        parser.error(f"there is no check {check}; choose from {', '.join(CHECKS)}")
    return options


def main() -> None:
    options = parse_options()
    if {"disks", "space"} & set(options.checks):
        enter_mount_namespace()
    for check in options.checks:
        with contextlib.ExitStack() as stack:
            CHECKS[check](options, temporary_folder(stack))


if __name__ == "__main__":
    run_checks(main)
