#!/usr/bin/env python3
"""Compares the processor time of small requests on six real nodes with that on one.

    tools/bench/small_requests.py --quadraft Q

The six nodes have twelve shards with three replicas, and one client asks each node in turn. Their
time includes what they spend while idle. node/request_costs_test counts the messages of the same
requests.
"""

import contextlib
import itertools

from harness import Arguments, Client, Cluster, await_quiet, compare, in_session, run_checks, say
from lib.linked_graph import LINKS, PREFIX, Request, cost_of, load_graph, query
from lib.six_nodes import found_without_moves

NUMBERS = itertools.count(1)


def insertion() -> str:
    return f"{PREFIX}INSERT DATA {{ :n{next(NUMBERS)} :written true }}"


def requests_for(cluster: Cluster, subjects: int) -> dict[str, Request]:
    session, sequence = cluster.call(1, "POST", "/sessions?enrolled=true").json()["session"], itertools.count(1)

    def increment(client: Client) -> None:
        value = f":n{next(NUMBERS) % subjects + 1} :v"
        client.update(f"{PREFIX}DELETE {{ {value} ?v }} INSERT {{ {value} ?w }} WHERE {{ {value} ?v BIND(?v + 1 AS ?w) }}")

    def transact(client: Client) -> None:
        with client.transaction():
            client.update(insertion())
            client.update(insertion())

    return {
        "point read": query("SELECT ?t { :n9 :text ?t }", 1),
        "look-up by object": query('SELECT ?s { ?s :key "key of 9" }', 1),
        "two hops": query("SELECT ?t { :n9 :e ?x . ?x :text ?t }", LINKS),
        "write of one subject": lambda client: client.update(insertion()),
        "write in a session": lambda client: client.update(insertion(), in_session(session, next(sequence))),
        "DELETE and INSERT by subject": increment,
        "transaction over two subjects": transact,
    }


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=20)
    parser.add("--subjects", type=int, default=30_000, help="each has ten triples (%(default)s)")
    parser.add("--requests", type=int, default=600, help="of each kind in each turn (%(default)s)")
    options = parser.parse(subjects=300, requests=4)
    with contextlib.ExitStack() as stack:
        one, six = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
        one.found(1, "--fragment-cache-mb", "0")
        found_without_moves(six)
        for cluster in one, six:
            load_graph(cluster, options.subjects)
        await_quiet(one.pids() + six.pids(), options.settle)
        requests = {cluster: requests_for(cluster, options.subjects) for cluster in (one, six)}
        for name in requests[one]:
            times = compare(one, six, lambda it: cost_of(it, requests[it][name], options), options.rounds, name)
            both = f"{1000 * times.b:.2f} ms on six nodes against {1000 * times.a:.2f}"
            say(f"{name}: {both} ({times.median_ratio:.1f})")


if __name__ == "__main__":
    run_checks(main)
