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
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

from real_cluster import HOST, UPDATE_HEADERS, Cluster, require, run_checks, say

NODES = 3
FILTERED_CONSUMERS = 100
READ_BYTES = 1 << 20
DELAY_PAUSE_SECONDS = 0.03
EVENTS = {"Accept": "text/event-stream"}


class Consumers:
    """Event streams that one thread reads, spread over all nodes."""

    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster, queries: list[str]) -> None:
        self.ended = 0
        self.selector = stack.enter_context(selectors.DefaultSelector())
        for number, query in enumerate(queries):
            port = cluster.http_ports[number % NODES + 1]
            connection = stack.enter_context(socket.create_connection((HOST, port)))
            head = f"GET /changes?{query} HTTP/1.0\r\nAccept: text/event-stream\r\n\r\n"
            connection.sendall(head.encode())
            self.selector.register(connection, selectors.EVENT_READ, connection)
        self.stopping = threading.Event()
        thread = threading.Thread(target=self.read)
        thread.start()
        stack.callback(thread.join)
        stack.callback(self.stopping.set)
        cluster.wait_for(
            "all consumers are served",
            lambda: cluster.total("quadraft_feed_consumers") == len(queries),
        )

    def read(self) -> None:
        while not self.stopping.is_set():
            for key, _ in self.selector.select(0.1):
                if not key.data.recv(READ_BYTES):
                    self.ended += 1
                    self.selector.unregister(key.data)


@contextlib.contextmanager
def new_cluster(options: argparse.Namespace, shards: int) -> Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(NODES, "--shards", str(shards), *(["--replicas", "3"] * options.elastic))
        cluster.wait_for("the feed is offered", lambda: cluster.text(1, "GET", "/changes"))
        yield cluster


def write_rate(options: argparse.Namespace, cluster: Cluster, warm_up: float) -> tuple[float, int]:
    """Returns the writes in a second, and all that were measured."""
    command = [options.bench_http, "--endpoints", cluster.endpoints().replace("http://", "")]
    command += ["--clients", str(options.clients), "--seconds", str(options.seconds)]
    command += ["--warm-up", str(warm_up), "--only", "write", "-o", "json"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
    run = json.loads(done.stdout)[0]
    require(run["ok"] and not run["errors"], f"bench-http reports {run}")
    return run["ok"] / run["seconds"], run["ok"]


def rate_beside(options: argparse.Namespace, shards: int, queries: list[str]) -> float:
    with new_cluster(options, shards) as cluster, contextlib.ExitStack() as stack:
        consumers = Consumers(stack, cluster, queries)
        rate, writes = write_rate(options, cluster, warm_up=1)
        cluster.text(1, "POST", "/sparql", "INSERT DATA { <urn:watched:0> a 1 }", UPDATE_HEADERS)
        wanted = writes + 1 if queries == [""] else min(len(queries), 1)
        cluster.wait_for(
            f"the consumers have {wanted} quads",
            lambda: cluster.total("quadraft_feed_quads_total") >= wanted,
        )
        require(not consumers.ended, f"{consumers.ended} streams have ended")
    return rate


def median_delay_ms(options: argparse.Namespace, shards: int) -> float:
    delays = []
    with new_cluster(options, shards) as cluster:
        with cluster.request(2, "GET", "/changes", headers=EVENTS) as stream:
            require(stream.status == 200, f"the stream has the status {stream.status}")
            for number in range(options.samples):
                time.sleep(DELAY_PAUSE_SECONDS)
                subject, sent = f"<urn:delay:{number}>", time.monotonic()
                update = f"INSERT DATA {{ {subject} <urn:is> 1 }}"
                cluster.text(1, "POST", "/sparql", update, UPDATE_HEADERS)
                require(any(subject.encode() in line for line in stream), "the stream has ended")
                delays.append(1000 * (time.monotonic() - sent))
    return statistics.median(delays)


def catch_up_factor(options: argparse.Namespace, shards: int) -> float:
    with new_cluster(options, shards) as cluster:
        cursor = json.loads(cluster.text(1, "PUT", "/feeds/bench"))["cursor"]
        rate, writes = write_rate(options, cluster, warm_up=0)
        began, quads, more = time.monotonic(), 0, True
        while more:
            with cluster.request(2, "GET", f"/changes?since={cursor}") as page:
                require(page.status == 200, f"a page has the status {page.status}")
                quads += page.read().count(b"\nA ")
                cursor = page.headers["Quadraft-Cursor"]
                more = page.headers["Quadraft-More"] == "true"
        require(quads >= writes, f"the pages have {quads} quads of {writes} writes")
        return quads / (time.monotonic() - began) / rate


def measure(options: argparse.Namespace) -> None:
    filters = [f"subj=urn:watched:{number}" for number in range(FILTERED_CONSUMERS)]
    loads: dict[str, list[str]] = {"none": [], "one": [""], "many": filters}
    say("shards  writes/s  one (0.9)  many (0.8)  delay ms (50)  catch-up (5)")
    for shards in options.shards:
        runs = [
            {name: rate_beside(options, shards, queries) for name, queries in loads.items()}
            for _ in range(options.runs)
        ]
        none, one, many = (statistics.median(run[name] for run in runs) for name in loads)
        delay, factor = median_delay_ms(options, shards), catch_up_factor(options, shards)
        rates = f"{none:8.0f}  {one / none:9.2f}  {many / none:10.2f}"
        say(f"{shards:6}  {rates}  {delay:13.1f}  {factor:12.1f}")


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", required=True, help="the program //tools/bench:bench-http")
    add("--shards", type=int, nargs="+", default=[1, 7], help="the numbers of shards to measure")
    add("--elastic", action="store_true", help="found the clusters with --replicas 3")
    add("--seconds", type=float, default=10, help="the length of each run of writes")
    add("--clients", type=int, default=64, help="connections that write")
    add("--runs", type=int, default=3, help="runs of which the median rate counts")
    add("--samples", type=int, default=200, help="updates whose delay is measured")
    options = parser.parse_args()
    return run_checks(lambda: measure(options))


if __name__ == "__main__":
    sys.exit(main())
