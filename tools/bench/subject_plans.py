#!/usr/bin/env python3
"""Takes six nodes from `hash` to a plan of their own, on data whose IRIs are random.

    tools/bench/subject_plans.py --quadraft Q

`partition apply` plans from the running cluster's counts and quads, and changes the partitioner while
clients transfer money. The script checks that they see no error, that the digests and the answers
are equal, that the joins move at most half the bytes, and that the shards keep the communities
that igraph finds. A backup across the change must restore the same data.
"""

import argparse
import collections
import contextlib
import json
import pathlib
import random
import subprocess
import time
import typing
import uuid

from harness import Arguments, Cluster, require, run_checks, say, temporary_folder
from lib.bank import Bank
from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import measure

SYSTEM_PYTHON = "/usr/bin/python3"
JOINS = {
    "same city": "SELECT ?a ?b { ?a <urn:knows> ?b ; <urn:city> ?c . ?b <urn:city> ?c }",
    "by age": "SELECT ?age (COUNT(*) AS ?n) { ?a <urn:knows> ?b . ?b <urn:age> ?age } GROUP BY ?age",
    "much older": "SELECT ?x ?y { ?a <urn:knows> ?b ; <urn:age> ?i ; <urn:name> ?x . "
    "?b <urn:age> ?j ; <urn:name> ?y FILTER(?j > ?i + 55) }",
}
SECONDS_PER_QUERY = 0.3
SECONDS_AFTER_CHANGE = 1
CITIES = 50
# The shards may cut this many more of all links than igraph's communities do when they are whole.
CUT_ABOVE_IGRAPH_MAX = 0.02
WITH_THEIR_COMMUNITY_MIN = 0.95


class Network(typing.NamedTuple):
    people: list[str]
    edges: list[list[int]]
    communities: list[int]


def write_network(options: argparse.Namespace, path: pathlib.Path) -> Network:
    oracle = pathlib.Path(__file__).parent / "lib" / "igraph_oracle.py"
    command = [SYSTEM_PYTHON, str(oracle), str(options.subjects), str(options.stray)]
    graph = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    draw = random.Random(1)
    people = [uuid.UUID(int=draw.getrandbits(128), version=4).urn for _ in range(options.subjects)]
    lines = [f"<{people[one]}> <urn:knows> <{people[other]}> .\n" for one, other in graph["edges"]]
    for number, person in enumerate(people):
        lines.append(f'<{person}> <urn:name> "Person {number}" .\n')
        lines.append(f"<{person}> <urn:age> {draw.randrange(18, 80)} .\n")
        lines.append(f"<{person}> <urn:city> <urn:city:{draw.randrange(CITIES)}> .\n")
    path.write_text("".join(sorted(lines)), encoding="ascii")
    return Network(people, graph["edges"], graph["communities"])


def measure_joins(cluster: Cluster, label: str) -> tuple[float, list[list[str]]]:
    """Returns the kilobytes of all joins, and their answers."""
    moved, answers = [], []
    for query in JOINS.values():
        moved.append(measure(cluster, query, SECONDS_PER_QUERY).kilobytes)
        answers.append(sorted((cluster.folder / "answer.csv").read_text().splitlines()))
    sizes = [shard["quads"] for shard in cluster.get(ASKED_NODE, "/shards")]
    cells = "".join(f"{cell:12.1f}" for cell in (*moved, sum(moved)))
    say(f"{label:12}{cells}{max(sizes) * len(sizes) / sum(sizes):12.2f}")
    return sum(moved), answers


def back_up(cluster: Cluster, place: pathlib.Path) -> str:
    """Returns the digest of the data."""
    cluster.cli("backup", "create", str(place))
    return str(json.loads(cluster.run("backup", "list", str(place), "-o", "json"))[-1]["digest"])


def compare_with_igraph(cluster: Cluster, network: Network) -> None:
    shards = [cluster.get(ASKED_NODE, f"/shards?subject={one}")["shard"] for one in network.people]
    members: dict[int, list[int]] = collections.defaultdict(list)
    for person, community in enumerate(network.communities):
        members[community].append(person)
    # The yardstick puts igraph's communities whole into the shards, the largest first.
    sizes = dict.fromkeys(shards, 0)
    packed: dict[int, int] = {}
    together = 0
    for group in sorted(members.values(), key=len, reverse=True):
        emptiest = min(sizes, key=sizes.__getitem__)
        sizes[emptiest] += len(group)
        packed |= dict.fromkeys(group, emptiest)
        together += max(collections.Counter(shards[person] for person in group).values())
    ours = sum(shards[one] != shards[other] for one, other in network.edges) / len(network.edges)
    theirs = sum(packed[one] != packed[other] for one, other in network.edges) / len(network.edges)
    share = together / len(shards)
    say(f"The plan cuts {ours:.1%} of the links, and igraph's {len(members)} communities {theirs:.1%}.")
    say(f"{share:.1%} of the subjects share a shard with most of their community.")
    require(ours <= theirs + CUT_ABOVE_IGRAPH_MAX, "the plan cuts too many links")
    require(share >= WITH_THEIR_COMMUNITY_MIN, "the plan tears communities apart")


def apply_under_load(stack: contextlib.ExitStack, cluster: Cluster) -> str:
    """Returns what the command has printed."""
    bank = Bank(stack, cluster)
    report = cluster.cli("partition", "apply")
    require("The best choice is communities" in report, report)
    require("the partitioner subjects" in report, report)
    time.sleep(SECONDS_AFTER_CHANGE)
    bank.stop()
    cluster.update(ASKED_NODE, "DROP GRAPH <urn:bank>")
    longest = 1000 * max(bank.times)
    return f"{report}\nNone of {len(bank.times)} requests failed, and the longest took {longest:.0f} ms."


def compare(options: argparse.Namespace, outer: contextlib.ExitStack) -> None:
    folder = temporary_folder(outer)
    network = write_network(options, folder / "data.ttl")
    say(f"{'kB moved':12}" + "".join(f"{name:>12}" for name in (*JOINS, "all", "balance")))
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        found_without_moves(cluster)
        cluster.load(folder / "data.ttl")
        before, answers = measure_joins(cluster, "hash")
        digest = back_up(cluster, folder / "chain")
        report = apply_under_load(stack, cluster)
        after, new_answers = measure_joins(cluster, "planned")
        say(f"\n{report}\n\nThe joins move {after / before:.2f} of the bytes.")
        require(new_answers == answers, "the answers differ")
        require(back_up(cluster, folder / "chain") == digest, "the digests differ")
        say(f"The digest is {digest} before and after.")
        compare_with_igraph(cluster, network)
        require(after <= before / 2, "the joins move more than half the bytes")
        again = cluster.cli("partition", "apply")
        require("so the cluster keeps it" in again, again)
    restored = Cluster(outer, options.quadraft).found(1, "--shards", "2", "--replicas", "1")
    restored.run("backup", "restore", str(folder / "chain"), "--into", restored.endpoints())
    require(back_up(restored, folder / "restored") == digest, "the restored digest differs")


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--subjects", type=int, default=30_000, help="the number of people (30,000)")
    parser.add("--stray", type=float, default=0.1, help="the share of links that go anywhere (0.1)")
    options = parser.parse()
    probe = [SYSTEM_PYTHON, "-c", "import igraph"]
    if subprocess.run(probe, stderr=subprocess.DEVNULL, check=False).returncode != 0:
        say("SKIPPED: Debian's python3-igraph is missing")
        return
    with contextlib.ExitStack() as stack:
        compare(options, stack)


if __name__ == "__main__":
    run_checks(main)
