#!/usr/bin/env python3
"""Shows that a large join gains from more nodes, in time and in room.

quota   times a join on three and on twelve nodes, each of which may use the same share of a core
budget  runs a join on six nodes whose inputs exceed the memory and the spill space of one
large   compares the processor time of a join over scattered links on three nodes with that on one
"""

import argparse
import contextlib
import pathlib
import statistics
import time

from harness import QUERY_HEADERS, Arguments, Cluster, await_quiet, limit_processor, require, run_checks, say
from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import generate

KINDS = 50
QUIET_SECONDS_MAX, LARGE_QUIET_SECONDS_MAX = 30, 120
BY_SUBJECT = "SELECT ?k (COUNT(*) AS ?n) { ?x <urn:next> ?y . ?y <urn:kind> ?k } GROUP BY ?k"
BY_OBJECT = "SELECT (COUNT(*) AS ?n) { ?x <urn:tag> ?t . ?y <urn:tag> ?t FILTER(?x != ?y) }"
CITATIONS = """PREFIX : <http://localhost/scattered/schema#>
SELECT (COUNT(*) AS ?n) { ?s :year ?a ; :cites ?w . ?w :year ?b FILTER(?a < ?b) }"""
JOINS = {"on a subject": BY_SUBJECT, "on an object": BY_OBJECT}


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, rounds=3)
    parser.add("checks", nargs="+", choices=["quota", "budget", "large"])
    parser.add("--quadraft", default="bazel-bin/tools/quadraft")
    parser.add("--generate", default="bazel-bin/tools/bench/generate")
    parser.add("--triples", type=int, default=16_000_000, help="for `large`")
    parser.add("--pairs", type=int, default=500_000, help="each has six triples")
    parser.add("--budget-mb", type=int, default=32, help="of memory, and of spill space")
    parser.add("--cores", type=float, default=0.125, help="the quota of each node")
    parser.add("--replicas", type=int, default=1, help="for `quota`")
    parser.add(
        "--cgroup", type=pathlib.Path, help="a control group whose children get the CPU controller"
    )
    options = parser.parse()
    if "quota" in options.checks and options.cgroup is None:
        parser.error("`quota` needs --cgroup")
    return options


def load_pairs(cluster: Cluster, pairs: int) -> None:
    """Each item has a successor, a kind, and a tag that it shares with one other item."""
    path = cluster.folder / "items.nt"
    with open(path, "w", encoding="ascii") as file:
        for item in range(2 * pairs):
            file.write(f"<urn:item:{item}> <urn:next> <urn:item:{item * 7919 % (2 * pairs)}> .\n")
            file.write(f"<urn:item:{item}> <urn:kind> <urn:kind:{item % KINDS}> .\n")
            file.write(f"<urn:item:{item}> <urn:tag> <urn:tag:{item // 2}> .\n")
    cluster.load(path)


def time_join(cluster: Cluster, query: str, pairs: int) -> float:
    began = time.monotonic()
    count = sum(int(row[-1]) for row in cluster.select(ASKED_NODE, query))
    require(count == 2 * pairs, f"the join has {count} rows instead of {2 * pairs}: {query}")
    return time.monotonic() - began


def times_under_quota(options: argparse.Namespace, nodes: int) -> dict[str, float]:
    # A group can be removed only after its process has ended.
    with contextlib.ExitStack() as groups, contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft, nodes)
        flags = ["--shards", "12", "--replicas", str(options.replicas), "--fragment-cache-mb", "0"]
        cluster.found(nodes, *flags)
        cluster.text(ASKED_NODE, "POST", "/balance/pause")
        load_pairs(cluster, options.pairs)
        await_quiet(cluster.pids(), QUIET_SECONDS_MAX)
        for query in JOINS.values():
            time_join(cluster, query, options.pairs)
        for pid in cluster.pids():
            limit_processor(groups, options.cgroup, options.cores, pid)
        runs = range(options.rounds)
        times = {
            name: statistics.median(time_join(cluster, query, options.pairs) for _ in runs)
            for name, query in JOINS.items()
        }
    return times


def compare_sizes(options: argparse.Namespace) -> None:
    few, many = times_under_quota(options, 3), times_under_quota(options, 12)
    for name in JOINS:
        times = f"{few[name]:.2f} s on 3 nodes, {many[name]:.2f} s on 12"
        say(f"quota: a join {name} takes {times}: {few[name] / many[name]:.1f} times as fast")


def exceed_budget(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        cluster, budget = Cluster(stack, options.quadraft), str(options.budget_mb)
        found_without_moves(cluster, "--query-memory-mb", budget, "--query-spill-mb", budget)
        load_pairs(cluster, options.pairs)
        times = {name: time_join(cluster, query, options.pairs) for name, query in JOINS.items()}
        cluster.text(ASKED_NODE, "PUT", "/settings/query-joins", "central")
        for name, query in JOINS.items():
            answer = cluster.call(ASKED_NODE, "POST", "/sparql", query, QUERY_HEADERS)
            require(answer.status == 422, f"the central join {name} got {answer.status}")
            say(f"budget: a join {name} takes {times[name]:.2f} s, and as a central join gets 422")


def join_large_data(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        one, three = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
        data = one.folder / "scattered.nt"
        generate(options, "scattered", "--out", str(data))
        one.found(1)
        three.found(3, "--shards", "3", "--replicas", "1", "--fragment-cache-mb", "0")
        three.text(ASKED_NODE, "POST", "/balance/pause")
        for cluster in one, three:
            cluster.load(data)
        await_quiet(one.pids() + three.pids(), LARGE_QUIET_SECONDS_MAX)
        answers = []
        for run in range(options.rounds + 1):
            alone, together = (it.cost(lambda: answers.append(it.select(ASKED_NODE, CITATIONS))) for it in (one, three))
            say(f"large, run {run + 1}: {together:.2f} s on three nodes against {alone:.2f} ({together / alone:.1f})")
        require(all(answer == answers[0] for answer in answers), f"the answers differ: {answers}")


def main() -> None:
    options = parse_options()
    for check in options.checks:
        {"quota": compare_sizes, "budget": exceed_budget, "large": join_large_data}[check](options)


if __name__ == "__main__":
    run_checks(main)
