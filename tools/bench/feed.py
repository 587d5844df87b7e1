#!/usr/bin/env python3
"""Measures what the change feed costs writers, how late it is, and how fast it catches up.

    tools/bench/feed.py --quadraft bazel-bin/tools/quadraft \\
        --bench-http bazel-bin/tools/bench/bench-http [--shards 1 7] [--seconds 10]

Each figure is taken on a new cluster of three nodes on loopback. The consumers run on the same
machine, and discard what they read. The goals are:

one      With one consumer of all changes, the write rate is at least 0.9 of that without any.
many     With 100 consumers, each of one subject that the load does not write, it is at least 0.8.
delay    The median time from sending an update to its event on another node is under 50 ms.
catch-up Reading the changes of a run as pages is at least five times as fast as writing them was.
"""

import argparse
import contextlib
import json
import selectors
import socket
import statistics
import threading
import time
from collections.abc import Iterator

from harness import HOST, Arguments, Cluster, Workers, bench_writes, require, run_checks, running, say, take_turns

NODES = 3
FILTERED_CONSUMERS = 100
READ_BYTES = 1 << 20
DELAY_PAUSE_SECONDS = 0.03
EVENTS = {"Accept": "text/event-stream"}


class Consumers:
    """Event streams that one thread reads, spread over all nodes."""

    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster, queries: list[str]) -> None:
        self.ended = 0
        selector = stack.enter_context(selectors.DefaultSelector())
        for number, query in enumerate(queries):
            port = cluster.http_ports[number % NODES + 1]
            connection = stack.enter_context(socket.create_connection((HOST, port)))
            head = f"GET /changes?{query} HTTP/1.0\r\nAccept: text/event-stream\r\n\r\n"
            connection.sendall(head.encode())
            selector.register(connection, selectors.EVENT_READ, connection)
        self.reader = Workers(stack, self.read, [selector])
        cluster.wait_for(
            "all consumers are served",
            lambda: cluster.total("quadraft_feed_consumers") == len(queries),
        )

    def read(self, selector: selectors.BaseSelector, stopping: threading.Event) -> None:
        while not stopping.is_set():
            for key, _ in selector.select(0.1):
                if not key.data.recv(READ_BYTES):
                    self.ended += 1
                    selector.unregister(key.data)


@contextlib.contextmanager
def new_cluster(options: argparse.Namespace, shards: int) -> Iterator[Cluster]:
    with running(options.quadraft, NODES, "--shards", str(shards), *(["--replicas", "3"] * options.elastic)) as cluster:
        cluster.wait_for("the feed is offered", lambda: cluster.text(1, "GET", "/changes"))
        yield cluster


def rate_beside(options: argparse.Namespace, shards: int, queries: list[str]) -> float:
    with new_cluster(options, shards) as cluster, contextlib.ExitStack() as stack:
        consumers = Consumers(stack, cluster, queries)
        run = bench_writes(options, cluster, warm_up=1)
        cluster.update(1, "INSERT DATA { <urn:watched:0> a 1 }")
        wanted = run["ok"] + 1 if queries == [""] else min(len(queries), 1)
        cluster.wait_for(
            f"the consumers have {wanted} quads",
            lambda: cluster.total("quadraft_feed_quads_total") >= wanted,
        )
        consumers.reader.check()
        require(not consumers.ended, f"{consumers.ended} streams have ended")
    return run["per_second"]


def median_delay_ms(options: argparse.Namespace, shards: int) -> float:
    delays = []
    with new_cluster(options, shards) as cluster:
        with cluster.request(2, "GET", "/changes", headers=EVENTS) as stream:
            require(stream.status == 200, f"the stream has the status {stream.status}")
            for number in range(options.samples):
                time.sleep(DELAY_PAUSE_SECONDS)
                subject, sent = f"<urn:delay:{number}>", time.monotonic()
                update = f"INSERT DATA {{ {subject} <urn:is> 1 }}"
                cluster.update(1, update)
                require(any(subject.encode() in line for line in stream), "the stream has ended")
                delays.append(1000 * (time.monotonic() - sent))
    return statistics.median(delays)


def catch_up_factor(options: argparse.Namespace, shards: int) -> float:
    with new_cluster(options, shards) as cluster:
        cursor = json.loads(cluster.text(1, "PUT", "/feeds/bench"))["cursor"]
        run = bench_writes(options, cluster, warm_up=0)
        began, quads, more = time.monotonic(), 0, True
        while more:
            with cluster.request(2, "GET", f"/changes?since={cursor}") as page:
                require(page.status == 200, f"a page has the status {page.status}")
                quads += page.read().count(b"\nA ")
                cursor = page.headers["Quadraft-Cursor"]
                more = page.headers["Quadraft-More"] == "true"
        require(quads >= run["ok"], f"the pages have {quads} quads of {run['ok']} writes")
        return quads / (time.monotonic() - began) / run["per_second"]


def measure(options: argparse.Namespace) -> None:
    filters = [f"subj=urn:watched:{number}" for number in range(FILTERED_CONSUMERS)]
    loads: list[list[str]] = [[], [""], filters]
    say("shards  writes/s  one (0.9)  many (0.8)  delay ms (50)  catch-up (5)")
    for shards in options.shards:
        runs = take_turns(loads, lambda queries: rate_beside(options, shards, queries), options.rounds)
        none, one, many = (statistics.median(rates) for rates in runs)
        delay, factor = median_delay_ms(options, shards), catch_up_factor(options, shards)
        rates = f"{none:8.0f}  {one / none:9.2f}  {many / none:10.2f}"
        say(f"{shards:6}  {rates}  {delay:13.1f}  {factor:12.1f}")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "bench-http", shards=[1, 7], seconds=10, clients=64, rounds=3)
    parser.add("--elastic", action="store_true", help="found the clusters with --replicas 3")
    parser.add("--samples", type=int, default=200, help="updates whose delay is measured")
    options = parser.parse()
    measure(options)


if __name__ == "__main__":
    run_checks(main)
