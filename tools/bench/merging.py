#!/usr/bin/env python3
"""Measures what mergeable graphs cost, as ratios within one run.

    tools/bench/merging.py --quadraft bazel-bin/tools/quadraft \\
        --bench-http bazel-bin/tools/bench/bench-http

`writes`: new clusters take turns with single writes to an ordinary and to a mergeable graph. The
script compares their rates, by the clock and by the nodes' processor time, and the bytes that a
write takes in the store after a compaction.

`rounds`: one site loads a million quads, and a second one joins it. Each then replaces 50 values,
and one sync, which is a pull and a push, merges them. The script compares its traffic, and the
processor time of both sites together, with those of an export of the graph as N-Triples. A restart
of the joining site forces a sync by the tree. After each sync the digests must be equal.

With --check, the exit code is 1 if a goal is missed.
"""

import argparse
import contextlib
import dataclasses
import functools
import json
import random
import time
import urllib.parse

from harness import Arguments, Cluster, Comparison, await_quiet, bench_writes, compare_each, report_goals, require
from harness import run_checks, say, temporary_folder, write_numbers

NODE = 1
PREDICATES = 10
DIFFERENCES = 100
READ_BYTES = 1 << 20
ORDINARY = "http://bench.example/g"
MERGEABLE = "urn:quadraft:merge:bench"


@dataclasses.dataclass
class Row:
    title: str
    unit: str
    both: Comparison
    least: float | None = None
    most: float | None = None

    def report(self) -> bool:
        """Prints the medians and the range of the ratios, and returns whether the goal is met."""
        ratio = self.both.median_ratio
        goal = f"at least {self.least}" if self.least else f"at most {self.most}"
        say(
            f"{self.title:34} {self.both.b:12,.1f} {self.both.a:12,.1f} {self.unit:9} {ratio:8.4f}"
            f"  {self.both.spread(4, '-')}  {goal if self.least or self.most else ''}"
        )
        return (self.least or ratio) <= ratio <= (self.most or ratio)


def found_site(stack: contextlib.ExitStack, options: argparse.Namespace, nodes: int) -> Cluster:
    site = Cluster(stack, options.quadraft).found(nodes, "--shards", str(options.shards), "--history", "86400")
    site.await_formats()
    return site


def write_singly(options: argparse.Namespace, graph: str) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        site = found_site(stack, options, options.nodes)
        if graph == MERGEABLE:
            site.cli("merge", "create", graph)
        before = site.cpu_seconds()
        run = bench_writes(options, site, 0, "--graph", graph)
        used = site.cpu_seconds() - before
        site.cli("compact")
        await_quiet(site.pids(), options.settle)
        count = f"SELECT (COUNT(*) AS ?n) {{ GRAPH <{graph}> {{ ?s ?p ?o }} }}"
        quads = int(site.select(NODE, count)[0][0])
        require(quads >= run["ok"], f"{run['ok']} writes have left {quads} quads")
        disk = site.disk_bytes(NODE, "state") / quads
    return {"clock": run["per_second"], "processor": quads / used, "disk": disk}


def compare_writes(options: argparse.Namespace) -> list[Row]:
    figures = compare_each(ORDINARY, MERGEABLE, lambda graph: write_singly(options, graph), options.rounds)
    return [
        Row("writes by the clock", "1/s", figures["clock"], least=0.6),
        Row("writes by processor time", "1/s", figures["processor"], least=0.6),
        Row("disk of a write", "bytes", figures["disk"], most=3),
    ]


class TwoSites:
    """The edge has joined the hub, and both have the whole graph."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
        self.options = options
        self.subjects = options.quads // PREDICATES
        self.random = random.Random(1)
        self.hub, self.edge = found_site(stack, options, 1), found_site(stack, options, 1)
        data = temporary_folder(stack) / "data.ttl"
        write_numbers(data, self.subjects, PREDICATES)
        self.hub.cli("merge", "create", MERGEABLE)
        self.hub.cli("load", str(data), "--graph", MERGEABLE, "--quiet")
        began, before = time.monotonic(), self.cpu_seconds()
        peer = self.hub.endpoints()
        say(self.edge.cli("merge", "join", MERGEABLE, "--peer", peer))
        memory = [site.peak_memory_bytes(NODE) / 1e6 for site in (self.hub, self.edge)]
        say(
            f"The first sync of {options.quads:,} quads took {time.monotonic() - began:.1f} s, and"
            f" {self.cpu_seconds() - before:.1f} s of processor time. The peak memory is"
            f" {memory[0]:,.0f} MB at the hub and {memory[1]:,.0f} MB at the edge."
        )

    def cpu_seconds(self) -> float:
        return self.hub.cpu_seconds() + self.edge.cpu_seconds()

    def settle(self) -> None:
        await_quiet(self.hub.pids() + self.edge.pids(), self.options.settle)

    def export(self) -> dict[str, float]:
        path = "/store?" + urllib.parse.urlencode({"graph": MERGEABLE})
        size, lines, before = 0, 0, self.hub.cpu_seconds()
        with self.hub.request(NODE, "GET", path, "", {"Accept": "application/n-triples"}) as answer:
            for piece in iter(functools.partial(answer.read, READ_BYTES), b""):
                size, lines = size + len(piece), lines + piece.count(b"\n")
        used = self.hub.cpu_seconds() - before
        require(lines == self.subjects * PREDICATES, f"the export has {lines} lines")
        return {"kB": size / 1000, "ms": used * 1000}

    def diverge(self) -> None:
        for number, subject in enumerate(self.random.sample(range(self.subjects), DIFFERENCES)):
            start = f"GRAPH <{MERGEABLE}> {{ <urn:s{subject}> <urn:p1>"
            value = -1 - self.random.randrange(10**9)
            update = f"DELETE WHERE {{ {start} ?o }} }}; INSERT DATA {{ {start} {value} }} }}"
            site = self.hub if number % 2 == 0 else self.edge
            site.update(NODE, update)

    def sync(self, method: str) -> dict[str, float]:
        if method == "tree":
            self.edge.restart(NODE)
            self.settle()
        self.diverge()
        before = self.cpu_seconds()
        headers = {"Content-Type": "application/json"}
        page = json.loads(self.edge.text(NODE, "POST", "/merges/sync", "{}", headers))
        used = self.cpu_seconds() - before
        rounds = page["rounds"]
        require(page["ok"] and rounds[0]["method"] == method, f"by {method}, got {page}")
        require(sum(one["inserted"] for one in rounds) == DIFFERENCES, f"the sync did {page}")
        self.require_equal()
        return {"kB": sum(one["bytes"] for one in rounds) / 1000, "ms": used * 1000}

    def require_equal(self) -> None:
        digests = [one.get(NODE, "/merges?digest=true")[0] for one in (self.hub, self.edge)]
        require(digests[0]["digest"] == digests[1]["digest"], f"the sites differ: {digests}")


def compare_rounds(options: argparse.Namespace) -> list[Row]:
    comparisons = []
    with contextlib.ExitStack() as stack:
        sites = TwoSites(stack, options)
        sites.settle()
        for method in ("history", "tree"):
            costs = compare_each(sites.export, lambda: sites.sync(method), lambda side: side(), options.rounds)
            goal = 0.02 if method == "history" else None
            comparisons += [
                Row(f"traffic by {method}", "kB", costs["kB"], most=0.01),
                Row(f"processor time by {method}", "ms", costs["ms"], most=goal),
            ]
    return comparisons


def main() -> None:
    parts = {"writes": compare_writes, "rounds": compare_rounds}
    parser = Arguments(__doc__, "quadraft", quads=1_000_000, shards=1, clients=64, seconds=5, rounds=3, settle=30, goals=True)
    parser.add("--bench-http", help="the load generator, which the writes need")
    parser.add("--only", choices=parts, help="runs only this part")
    parser.add("--nodes", type=int, default=3, help="the nodes of a cluster that takes writes (3)")
    options = parser.parse(quads=PREDICATES * DIFFERENCES, rounds=1, nodes=1)
    if options.only != "rounds" and not options.bench_http:
        parser.error("the writes need --bench-http")
    chosen = [part for name, part in parts.items() if options.only in (None, name)]
    comparisons = [one for part in chosen for one in part(options)]
    say(f"{'':34} {'mergeable':>12} {'baseline':>12} {'':9} {'ratio':>8}  range          goal")
    missed = [one.title for one in comparisons if not one.report()]
    report_goals(missed, options.check)


if __name__ == "__main__":
    run_checks(main)
