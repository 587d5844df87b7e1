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
import pathlib
import random
import statistics
import subprocess
import sys
import time
import urllib.parse

from real_cluster import (
    UPDATE_HEADERS,
    Cluster,
    await_quiet,
    require,
    run_checks,
    say,
    temporary_folder,
)

NODE = 1
PREDICATES = 10
DIFFERENCES = 100
READ_BYTES = 1 << 20
ORDINARY = "http://bench.example/g"
MERGEABLE = "urn:quadraft:merge:bench"


@dataclasses.dataclass
class Comparison:
    """The figures of the same turn stand at the same index."""

    title: str
    unit: str
    figures: list[float]
    baselines: list[float]
    least: float | None = None
    most: float | None = None

    def report(self) -> bool:
        """Prints the medians and the range of the ratios, and returns whether the goal is met."""
        ratios = [one / other for one, other in zip(self.figures, self.baselines, strict=True)]
        ratio = statistics.median(ratios)
        goal = f"at least {self.least}" if self.least else f"at most {self.most}"
        say(
            f"{self.title:34} {statistics.median(self.figures):12,.1f}"
            f" {statistics.median(self.baselines):12,.1f} {self.unit:9} {ratio:8.4f}"
            f"  {min(ratios):.4f}-{max(ratios):.4f}  {goal if self.least or self.most else ''}"
        )
        return (self.least or ratio) <= ratio <= (self.most or ratio)


def found_site(stack: contextlib.ExitStack, options: argparse.Namespace, nodes: int) -> Cluster:
    site = Cluster(stack, options.quadraft)
    site.found(nodes, "--shards", str(options.shards), "--history", "86400")
    site.wait_for("the formats are new", lambda: site.get(NODE, "/upgrade")["finalized"])
    return site


def write_singly(options: argparse.Namespace, graph: str) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        site = found_site(stack, options, options.nodes)
        if graph == MERGEABLE:
            site.run("merge", "create", graph, "-e", site.endpoints())
        command = [options.bench_http, "--endpoints", site.endpoints().replace("http://", "")]
        command += ["--clients", str(options.clients), "--seconds", str(options.seconds)]
        command += ["--graph", graph, "--warm-up", "0", "--only", "write", "-o", "json"]
        before = site.cpu_seconds()
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        used = site.cpu_seconds() - before
        require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
        run = json.loads(done.stdout)[0]
        require(run["ok"] and not run["errors"], f"bench-http reports {run}")
        site.run("compact", "-e", site.endpoints())
        await_quiet(site.pids(), options.settle)
        count = f"SELECT (COUNT(*) AS ?n) {{ GRAPH <{graph}> {{ ?s ?p ?o }} }}"
        quads = int(site.select(NODE, count)[0][0])
        require(quads >= run["ok"], f"{run['ok']} writes have left {quads} quads")
        disk = site.disk_bytes(NODE, "state") / quads
    return {"clock": run["ok"] / run["seconds"], "processor": quads / used, "disk": disk}


def compare_writes(options: argparse.Namespace) -> list[Comparison]:
    turns: dict[str, list[dict[str, float]]] = {ORDINARY: [], MERGEABLE: []}
    for turn in range(options.turns):
        for graph in sorted(turns, reverse=turn % 2 == 1):
            turns[graph].append(write_singly(options, graph))

    def columns(name: str) -> tuple[list[float], list[float]]:
        return [one[name] for one in turns[MERGEABLE]], [one[name] for one in turns[ORDINARY]]

    return [
        Comparison("writes by the clock", "1/s", *columns("clock"), least=0.6),
        Comparison("writes by processor time", "1/s", *columns("processor"), least=0.6),
        Comparison("disk of a write", "bytes", *columns("disk"), most=3),
    ]


def write_data(path: pathlib.Path, subjects: int) -> None:
    with open(path, "w", encoding="utf-8") as file:
        for subject in range(subjects):
            pairs = (f"<urn:p{number}> {subject + number}" for number in range(PREDICATES))
            file.write(f"<urn:s{subject}> {' ; '.join(pairs)} .\n")


@dataclasses.dataclass
class Cost:
    kilobytes: float
    processor_ms: float


class TwoSites:
    """The edge has joined the hub, and both have the whole graph."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
        self.options = options
        self.subjects = options.quads // PREDICATES
        self.random = random.Random(1)
        self.hub, self.edge = found_site(stack, options, 1), found_site(stack, options, 1)
        data = temporary_folder(stack) / "data.ttl"
        write_data(data, self.subjects)
        self.hub.run("merge", "create", MERGEABLE, "-e", self.hub.endpoints())
        self.hub.run("load", str(data), "--graph", MERGEABLE, "--quiet", "-e", self.hub.endpoints())
        began, before = time.monotonic(), self.cpu_seconds()
        peer = self.hub.endpoints()
        say(self.edge.run("merge", "join", MERGEABLE, "--peer", peer, "-e", self.edge.endpoints()))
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

    def export(self) -> Cost:
        path = "/store?" + urllib.parse.urlencode({"graph": MERGEABLE})
        size, lines, before = 0, 0, self.hub.cpu_seconds()
        with self.hub.request(NODE, "GET", path, "", {"Accept": "application/n-triples"}) as answer:
            for piece in iter(functools.partial(answer.read, READ_BYTES), b""):
                size, lines = size + len(piece), lines + piece.count(b"\n")
        used = self.hub.cpu_seconds() - before
        require(lines == self.subjects * PREDICATES, f"the export has {lines} lines")
        return Cost(size / 1000, used * 1000)

    def diverge(self) -> None:
        for number, subject in enumerate(self.random.sample(range(self.subjects), DIFFERENCES)):
            start = f"GRAPH <{MERGEABLE}> {{ <urn:s{subject}> <urn:p1>"
            value = -1 - self.random.randrange(10**9)
            update = f"DELETE WHERE {{ {start} ?o }} }}; INSERT DATA {{ {start} {value} }} }}"
            site = self.hub if number % 2 == 0 else self.edge
            site.text(NODE, "POST", "/sparql", update, UPDATE_HEADERS)

    def sync(self, method: str) -> Cost:
        if method == "tree":
            self.edge.stop(NODE)
            self.edge.start(NODE)
            self.edge.wait_until_ready()
            self.settle()
        self.diverge()
        before = self.cpu_seconds()
        headers = {"Content-Type": "application/json"}
        page = json.loads(self.edge.text(NODE, "POST", "/merges/sync", "{}", headers))
        used = self.cpu_seconds() - before
        rounds = page["rounds"]
        require(page["ok"] and rounds[0]["method"] == method, f"by {method}, got {page}")
        require(sum(one["inserted"] for one in rounds) == DIFFERENCES, f"the sync did {page}")
        return Cost(sum(one["bytes"] for one in rounds) / 1000, used * 1000)

    def require_equal(self) -> None:
        digests = [one.get(NODE, "/merges?digest=true")[0] for one in (self.hub, self.edge)]
        require(digests[0]["digest"] == digests[1]["digest"], f"the sites differ: {digests}")


def compare_rounds(options: argparse.Namespace) -> list[Comparison]:
    comparisons = []
    with contextlib.ExitStack() as stack:
        sites = TwoSites(stack, options)
        sites.settle()
        for method in ("history", "tree"):
            syncs, exports = [], []
            for _ in range(options.turns):
                syncs.append(sites.sync(method))
                exports.append(sites.export())
                sites.require_equal()
            traffic = [[one.kilobytes for one in costs] for costs in (syncs, exports)]
            times = [[one.processor_ms for one in costs] for costs in (syncs, exports)]
            goal = 0.02 if method == "history" else None
            comparisons += [
                Comparison(f"traffic by {method}", "kB", traffic[0], traffic[1], most=0.01),
                Comparison(f"processor time by {method}", "ms", times[0], times[1], most=goal),
            ]
    return comparisons


def main() -> None:
    parts = {"writes": compare_writes, "rounds": compare_rounds}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", help="the load generator, which the writes need")
    add("--only", choices=parts, help="runs only this part")
    add("--quads", type=int, default=1_000_000, help="the size of the merged graph (1,000,000)")
    add("--shards", type=int, default=1, help="the shards of each site (1)")
    add("--nodes", type=int, default=3, help="the nodes of a cluster that takes writes (3)")
    add("--clients", type=int, default=64, help="the clients that write (64)")
    add("--seconds", type=float, default=5, help="the length of each run of writes (5)")
    add("--turns", type=int, default=3, help="the turns of each measurement (3)")
    add("--settle", type=float, default=30, help="seconds to await idle nodes (30)")
    add("--check", action="store_true", help="fails if a goal is missed")
    options = parser.parse_args()
    if options.quads < PREDICATES * DIFFERENCES or min(options.turns, options.nodes) < 1:
        parser.error(f"--quads must be at least {PREDICATES * DIFFERENCES}, other counts at least 1")
    if options.only != "rounds" and not options.bench_http:
        parser.error("the writes need --bench-http")
    chosen = [part for name, part in parts.items() if options.only in (None, name)]
    comparisons = [one for part in chosen for one in part(options)]
    say(f"{'':34} {'mergeable':>12} {'baseline':>12} {'':9} {'ratio':>8}  range          goal")
    missed = [one.title for one in comparisons if not one.report()]
    say(f"These goals are missed: {', '.join(missed)}." if missed else "All goals are met.")
    require(not (missed and options.check), "a goal is missed")


if __name__ == "__main__":
    sys.exit(run_checks(main))
