#!/usr/bin/env python3
"""Shows what a key index saves on look-ups and costs on writes, in clusters of several sizes.

    tools/bench/key_lookups.py --quadraft Q

Each cluster has two shards for each node, with three replicas. The predicates :key and :text both
have one object for each subject, and only the first has an index. It is built after the load. One
client asks the nodes in turn, and the processor time is that of all nodes.
"""

import argparse
import itertools
import time

from harness import Arguments, Cluster, await_quiet, compare, expect, run_checks, running, say
from lib.linked_graph import PREFIX, Request, cost_of, load_graph

KEY = "http://example.org/key"
# Each predicate has the objects that begin with these words.
WORDS = {":text": "entry", ":key": "key of"}
numbers = itertools.count()


def requests_by(predicate: str, subjects: int) -> dict[str, Request]:
    def look_up(more: str) -> Request:
        def triple() -> str:
            return f'?s {predicate} "{WORDS[predicate]} {next(numbers) * 7919 % subjects + 1}"'

        return lambda client: expect(len(client.select(f"{PREFIX} SELECT * {{ {triple()} {more} }}")), 1)

    def insertion() -> str:
        number = next(numbers)
        return f'{PREFIX} INSERT DATA {{ :new{number} {predicate} "new {number}" }}'

    return {"look-up": look_up(""), "star": look_up("; :v ?v ; :k ?k"), "write": lambda client: client.update(insertion())}


def measure(cluster: Cluster, options: argparse.Namespace) -> None:
    cluster.text(1, "POST", "/balance/pause")
    load_graph(cluster, options.subjects)
    cluster.await_formats()
    begun = time.monotonic()
    cluster.cli("index", "create", "keys", "--key", "--predicate", KEY)
    say(f"{len(cluster.nodes())} nodes: the index of {options.subjects} keys took {time.monotonic() - begun:.1f} s")
    await_quiet(cluster.pids(), options.settle)
    plain, indexed = (requests_by(predicate, options.subjects) for predicate in WORDS)
    for name in plain:
        times = compare(plain[name], indexed[name], lambda request: cost_of(cluster, request, options), options.rounds, name)
        say(f"  {name}: {1000 * times.b:.2f} ms with the index against {1000 * times.a:.2f} ({times.median_ratio:.2f})")
    cluster.cli("index", "verify", "keys")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=20)
    parser.add("--nodes", type=int, nargs="+", default=[6, 24], help="the sizes of the clusters (%(default)s)")
    parser.add("--subjects", type=int, default=30_000, help="each has ten triples (%(default)s)")
    parser.add("--requests", type=int, default=480, help="of each kind in each turn (%(default)s)")
    options = parser.parse(subjects=300, requests=4)
    for nodes in options.nodes:
        with running(options.quadraft, nodes, "--shards", str(2 * nodes), "--replicas", "3", "--fragment-cache-mb", "0") as cluster:
            measure(cluster, options)


if __name__ == "__main__":
    run_checks(main)
