#!/usr/bin/env python3
"""Cuts each link between five real nodes in turn, and measures how soon all shards serve again.

    tools/bench/broken_links.py --quadraft bazel-bin/tools/quadraft

The nodes run on loopback and reach each other through proxies. A cut link swallows all bytes and
reports no error, as a firewall that drops packets does. For each link the script prints the time
from the cut until every shard has taken a write through every node. The link then stays cut for
--hold seconds, after which all these writes must succeed at the first attempt. The exit code is 1 if
one does not, if a link takes longer than --bound seconds, or if an acknowledged write is missing.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import time

from harness import UPDATE_HEADERS, Arguments, Cluster, found_behind_proxies, require, run_checks, say

NODES = range(1, 6)
SHARDS = 5
# A client that gets no answer within this time sends its write again.
ATTEMPT_MS = 1000
RETRY_SECONDS = 0.02
# The script gives a link up after so long, whatever --bound says.
GIVE_UP_SECONDS = 60
SUBJECTS_TRIED = 200

# A node, and a subject of the shard that is written through it.
WritePath = tuple[int, str]


def subject_of_each_shard(cluster: Cluster) -> list[str]:
    candidates = " ".join(f"<urn:s:{number}>" for number in range(SUBJECTS_TRIED))
    query = f"SELECT (<urn:quadraft:shardOf>(?s) AS ?shard) ?s {{ VALUES ?s {{ {candidates} }} }}"
    subjects = dict(cluster.select(1, query))
    require(len(subjects) == SHARDS, f"found subjects only in the shards {sorted(subjects)}")
    return list(subjects.values())


def write(cluster: Cluster, path: WritePath, value: str) -> bool:
    node, subject = path
    update = f'INSERT DATA {{ <{subject}> <urn:through:{node}> "{value}" }}'
    return cluster.attempt(node, "POST", f"/sparql?timeout={ATTEMPT_MS}", update, UPDATE_HEADERS).status == 200


def seconds_until_served(cluster: Cluster, paths: list[WritePath], value: str) -> float:
    began = time.monotonic()

    def insist(path: WritePath) -> None:
        while not write(cluster, path, value):
            require(time.monotonic() - began < GIVE_UP_SECONDS, f"{path} takes no write")
            time.sleep(RETRY_SECONDS)

    with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:
        list(pool.map(insist, paths))
    return time.monotonic() - began


def check(arguments: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, arguments.quadraft, len(NODES))
        proxies = found_behind_proxies(cluster, NODES, "--shards", str(SHARDS))
        paths = list(itertools.product(NODES, subject_of_each_shard(cluster)))
        say(f"no link is cut: {seconds_until_served(cluster, paths, 'whole'):.2f} s")
        links = list(itertools.combinations(NODES, 2))[: arguments.links]
        times = []
        for a, b in links:
            proxies[a, b].cut = proxies[b, a].cut = True
            times.append(seconds_until_served(cluster, paths, f"{a}-{b} is cut"))
            time.sleep(arguments.hold)
            failed = [path for path in paths if not write(cluster, path, f"{a}-{b} stays cut")]
            detours = cluster.total("quadraft_peer_detours")
            say(f"link {a}-{b} is cut: {times[-1]:.2f} s, with {detours:.0f} detours")
            require(not failed, f"{arguments.hold} s later, these take no write: {failed}")
            proxies[a, b].cut = proxies[b, a].cut = False
            cluster.wait_for("the detours end", lambda: not cluster.total("quadraft_peer_detours"))
        count = cluster.select(1, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")[0][0]
        require(int(count) == len(paths) * (1 + 2 * len(links)), f"the cluster has {count} quads")
        say(f"every shard took writes through every node after at most {max(times):.2f} s")
        require(max(times) <= arguments.bound, f"that is more than {arguments.bound} s")


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--links", type=int, default=10, choices=range(1, 11), help="links to cut")
    parser.add("--hold", type=float, default=7, help="seconds for which a link stays cut")
    parser.add("--bound", type=float, default=5, help="seconds that a link may cost")
    arguments = parser.parse()
    check(arguments)


if __name__ == "__main__":
    run_checks(main)
