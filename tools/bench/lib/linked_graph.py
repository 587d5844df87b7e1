"""A graph with scattered links, and the processor time of requests to it."""

import argparse
import contextlib
import itertools
from collections.abc import Callable

from harness import Client, Cluster, require

PREFIX = "PREFIX : <http://example.org/> "
LINKS = 5
Request = Callable[[Client], object]


def load_graph(cluster: Cluster, subjects: int) -> None:
    """Each subject has a text, a key, a value, one of 300 kinds, a parent and scattered links."""
    path = cluster.folder / "graph.ttl"
    with open(path, "w", encoding="ascii") as file:
        print(PREFIX, file=file)
        for i in range(1, subjects + 1):
            links = ", ".join(f":n{(i * 7919 + j * j * 4001) % subjects + 1}" for j in range(1, LINKS + 1))
            values = f':text "entry {i}" ; :key "key of {i}" ; :v {i % 90} ; :k :n{i % 300 + 1}'
            print(f":n{i} {values} ; :up :n{i // 3} ; :e {links} .", file=file)
    cluster.load(path)


def query(text: str, rows: int) -> Request:
    return lambda client: require(len(client.select(PREFIX + text)) == rows, f"{text} has not {rows} rows")


def cost_of(cluster: Cluster, request: Request, options: argparse.Namespace) -> float:
    with contextlib.ExitStack() as stack:
        clients = itertools.cycle([stack.enter_context(cluster.client(node)) for node in cluster.nodes()])
        # The first requests of a kind teach the nodes who leads, and which shards are quiet.
        cluster.cost(lambda: request(next(clients)), options.requests // 4)
        seconds = cluster.cost(lambda: request(next(clients)), options.requests)
    return seconds
