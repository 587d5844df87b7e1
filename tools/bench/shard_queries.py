#!/usr/bin/env python3
"""Compares the processor time of joins and closures over twelve shards with that over one.

    tools/bench/shard_queries.py --quadraft Q

The twelve shards lie on one node, and then with three replicas on six nodes, which one client asks
in turn. The time of the nodes includes what they spend while idle.
"""

import contextlib

from harness import Arguments, Cluster, await_quiet, compare, run_checks, say
from lib.linked_graph import PREFIX, cost_of, load_graph, query
from lib.six_nodes import found_without_moves

QUERIES = {
    "two hops": "SELECT ?t { :n9 :e ?x . ?x :text ?t }",
    "small join": "SELECT ?v (COUNT(*) AS ?n) { ?s :k :n9 ; :e ?x . ?x :v ?v } GROUP BY ?v",
    "large join": "SELECT (COUNT(*) AS ?n) { ?s :v ?a ; :e ?x . ?x :v ?b FILTER(?a < ?b) }",
    "closure": "SELECT ?x { ?x :up+ :n50 }",
    "large closure": "SELECT (COUNT(*) AS ?n) { ?x :up+ :n1 }",
}


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=20)
    parser.add("--subjects", type=int, default=30_000, help="each has ten triples (%(default)s)")
    parser.add("--requests", type=int, default=120, help="of each kind in each turn (%(default)s)")
    options = parser.parse(subjects=300, requests=4)
    with contextlib.ExitStack() as stack:
        one, twelve, six = clusters = [Cluster(stack, options.quadraft) for _ in range(3)]
        one.found(1, "--fragment-cache-mb", "0")
        twelve.found(1, "--fragment-cache-mb", "0", "--replicas", "1", "--shards", "12")
        found_without_moves(six)
        for cluster in clusters:
            load_graph(cluster, options.subjects)
        await_quiet([pid for cluster in clusters for pid in cluster.pids()], options.settle)
        for name, text in QUERIES.items():
            request = query(text, len(one.select(1, PREFIX + text)))
            for place, other in ("twelve local shards", twelve), ("six nodes", six):
                times = compare(one, other, lambda it: cost_of(it, request, options), options.rounds, name)
                both = f"{1000 * times.b:.2f} ms on {place} against {1000 * times.a:.2f}"
                say(f"{name}: {both} ({times.median_ratio:.1f})")


if __name__ == "__main__":
    run_checks(main)
