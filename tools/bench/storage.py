#!/usr/bin/python3
"""Measures disk space, loads, memory, start-up and small requests, and prints a table for the docs.

    tools/bench/storage.py --data DIR                    everything, on an idle machine
    tools/bench/storage.py --data DIR --prepare          only generates the data, which stays in DIR
    tools/bench/storage.py --data DIR --rows size,load   some of the rows
    tools/bench/storage.py --data DIR --scale 0.01 --idle-seconds 20     a trial

The rows are:
  size     bytes a quad on disk, a minute after loading 5 million triples of LUBM and SP2Bench
  spread   the same with seven shards, and with the lines shuffled
  load     the rate of those loads, against Virtuoso's
  large    100 million triples: the load rate, the peak memory, and the time to the first answer
  answers  the time per row of LUBM's Q6 and Q14, against the baseline
  small    small writes and point reads of three nodes against the baseline, also with a small cache

A node's idle minute runs while the next one loads. Before each timed step the script waits until
the earlier nodes have stopped working. All systems must agree on counts and answers, or the exit
code is 1. A missed goal is only marked in the table. Nodes keep their data below TMPDIR.
"""

import argparse
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterable

import storage_data
from harness import CONNECTION_ERRORS, MB, WAIT_SECONDS, Arguments, Client, Cluster, Failure, await_quiet, bench_http
from harness import compare_each, free_ports, require, run_checks, say, temporary_folder
from peers import virtuoso

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROWS = ("size", "spread", "load", "large", "answers", "small")
BENCHMARKS = {"lubm": "LUBM", "sp2bench": "SP2Bench"}
BASELINE_COMMIT = "eacbf9c"
SIZE_GOALS = {"lubm": 15, "sp2bench": 25}
SPREAD_GOALS = {"lubm": 22, "sp2bench": 32}
SPREAD_SHARDS = 7
COUNT_QUERY = "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"
# The generators repeat a few triples, which a store holds once.
DISTINCT_SHARE_MIN = 0.99
# These queries of LUBM ask about its first university alone, which is the same at every size.
LOCAL_QUERIES = ("Q1", "Q3", "Q4", "Q5", "Q7", "Q10")
QUIET_WAIT_SECONDS_MAX = 30
LARGE_QUIET_WAIT_SECONDS_MAX = 120
WARM_UP_RUNS, TIMED_RUNS, STARTS = 2, 7, 3
START_POLL_SECONDS = 0.002
DATA_PER_CACHE = 10


def ask(port: int, query: str, as_form: bool = False) -> tuple[bytes, float]:
    """Returns the rows of the answer in TSV, without the header, and the seconds until its end."""
    body = virtuoso.query_body(query) if as_form else query
    kind = virtuoso.FORM if as_form else "application/sparql-query"
    headers = {"Content-Type": kind, "Accept": "text/tab-separated-values"}
    start = time.monotonic()
    with Client(port) as client, client.request("POST", "/sparql", body, headers) as response:
        text = response.read()
    seconds = time.monotonic() - start
    require(response.status == 200, f"{query[-200:]}: {response.status} {text[:300]!r}")
    return text.partition(b"\n")[2], seconds


def count_quads(port: int, as_form: bool = False) -> int:
    number = re.search(rb"\d+", ask(port, COUNT_QUERY, as_form)[0])
    require(number, "the count of the quads is no number")
    return int(number[0]) if number else 0


def check_count(what: str, quads: int, lines: int) -> None:
    require(lines * DISTINCT_SHARE_MIN <= quads <= lines, f"{what}: {quads} quads of {lines} lines")


class Table:
    """Collects the figures. The columns are the baseline, the program and Virtuoso."""

    def __init__(self) -> None:
        self.lines: list[tuple[int, str]] = []

    def add(self, row: str, what: str, cells: Iterable[str], goal: str = "", met: bool = True) -> None:
        columns = [*cells, "", ""][:3]
        line = f"| {what} | {' | '.join(columns)} | {goal}{'' if met else ' (missed)'} |"
        self.lines.append((ROWS.index(row), re.sub(" +", " ", line)))
        say(self.lines[-1][1])

    def show(self) -> None:
        say(f"\n| | {BASELINE_COMMIT} | QuadRaft | Virtuoso | goal |\n|{' --- |' * 5}")
        for _, line in sorted(self.lines, key=lambda entry: entry[0]):
            say(line)


class Loaded:
    """One node that has loaded a file. It notes its size once it has been idle for a while."""

    def __init__(self, cluster: Cluster, path: pathlib.Path, idle_seconds: float) -> None:
        self.cluster, self.port, self.bytes = cluster, cluster.http_ports[1], 0
        start = time.monotonic()
        cluster.load(path)
        self.seconds = time.monotonic() - start
        self.timer = threading.Timer(idle_seconds, self.note_size)
        self.timer.daemon = True
        self.timer.start()
        self.quads = count_quads(self.port)

    def note_size(self) -> None:
        self.bytes = self.cluster.disk_bytes(1)

    def bytes_per_quad(self) -> float:
        self.timer.join()
        self.cluster.check_alive()
        return self.bytes / self.quads


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.rows: set[str] = set(options.rows)
        self.data = storage_data.DataFolder(options.data, options.generate)
        self.queries = storage_data.lubm_queries()
        self.table = Table()
        self.clusters: list[Cluster] = []
        self.triples = self.scaled(5_000_000)
        self.counts: dict[str, int] = {}

    def scaled(self, size: int) -> int:
        return round(size * self.options.scale)

    def prepare(self) -> None:
        for name in BENCHMARKS:
            if self.rows - {"large", "small"}:
                self.data.lines(name, self.triples)
            if "spread" in self.rows:
                self.data.shuffled(name, self.triples)
            if "load" in self.rows:
                virtuoso.parts_for_loaders(self.data.plain(name, self.triples))
        if "small" in self.rows:
            self.data.preloaded(self.scaled(500_000))

    def found(self, stack: contextlib.ExitStack, program: str, size: int, *flags: str) -> Cluster:
        cluster = Cluster(stack, program)
        self.clusters.append(cluster)
        cluster.found(size, *flags)
        return cluster

    def await_quiet(self, seconds_max: float = QUIET_WAIT_SECONDS_MAX) -> None:
        pids = [process.pid for one in self.clusters for process in one.processes.values()]
        await_quiet(pids, seconds_max)

    def agree(self, system: str, name: str, quads: int) -> None:
        check_count(f"{system}, {name}", quads, self.data.lines(name, self.triples))
        first = self.counts.setdefault(name, quads)
        require(quads == first, f"{system} has {quads} quads of {name}, and another has {first}")

    def load(self, stack: contextlib.ExitStack, side: str, name: str) -> Loaded:
        """`side` is "baseline", "program", "shards" or "shuffled"."""
        program = self.options.baseline if side == "baseline" else self.options.quadraft
        flags = ["--shards", str(SPREAD_SHARDS)] if side == "shards" else []
        make = self.data.shuffled if side == "shuffled" else self.data.plain
        if side in ("baseline", "program") and "load" in self.rows:
            self.await_quiet()
        cluster = self.found(stack, program, 1, *flags)
        loaded = Loaded(cluster, make(name, self.triples), self.options.idle_seconds)
        say(f"{side}, {name}: {loaded.quads:,} quads in {loaded.seconds:.1f} s")
        self.agree(side, name, loaded.quads)
        return loaded

    def load_virtuoso(self, name: str) -> tuple[float, int, dict[str, int]]:
        """Returns the seconds of the load, the bytes on disk, and the rows of Q6 and Q14."""
        parts = virtuoso.parts_for_loaders(self.data.plain(name, self.triples))
        with contextlib.ExitStack() as stack:
            server = virtuoso.Virtuoso(temporary_folder(stack), self.data.folder, *free_ports(2))
            stack.enter_context(server)
            self.await_quiet()
            seconds = server.load(parts)
            say(f"Virtuoso, {name}: {seconds:.1f} s, loaders: {len(parts)}")
            self.agree("Virtuoso", name, count_quads(server.http_port, as_form=True))
            rows = {
                query: ask(server.http_port, self.queries[query], as_form=True)[0].count(b"\n")
                for query in (("Q6", "Q14") if name == "lubm" else ())
            }
            disk_bytes = server.disk_bytes()
        return seconds, disk_bytes, rows

    def measure_loads(self, stack: contextlib.ExitStack) -> None:
        """Measures the rows "size", "spread", "load" and "answers"."""
        both = bool(self.rows & {"size", "load"})
        names = list(BENCHMARKS) if both else ["lubm"] if "answers" in self.rows else []
        plan = [(side, name) for name in names for side in ("program", "baseline")]
        if "spread" in self.rows:
            plan += [(side, name) for side in ("shards", "shuffled") for name in BENCHMARKS]
        nodes = {key: self.load(stack, *key) for key in plan}
        peers = {name: self.load_virtuoso(name) for name in BENCHMARKS if "load" in self.rows}
        for name, title in BENCHMARKS.items():
            if "size" in self.rows:
                sizes = [nodes[side, name].bytes_per_quad() for side in ("baseline", "program")]
                sizes += [peers[name][1] / self.counts[name]] if peers else []
                goal = SIZE_GOALS[name]
                cells = (f"{size:.1f}" for size in sizes)
                self.table.add("size", f"bytes a quad, {title}", cells, str(goal), sizes[1] <= goal)
            for side, how in (("shards", "seven shards"), ("shuffled", "shuffled input")):
                if "spread" in self.rows:
                    size, goal = nodes[side, name].bytes_per_quad(), SPREAD_GOALS[name]
                    what = f"bytes a quad, {title} with {how}"
                    self.table.add("spread", what, ["", f"{size:.1f}"], str(goal), size <= goal)
            if peers:
                times = [nodes["baseline", name].seconds, nodes["program", name].seconds]
                times.append(peers[name][0])
                cells = (f"{self.counts[name] / one:,.0f} ({times[2] / one:.2f})" for one in times)
                what = f"quads loaded a second, {title} (against Virtuoso)"
                self.table.add("load", what, cells, "at least 2.5", times[2] / times[1] >= 2.5)
        if "answers" in self.rows:
            self.measure_answers(nodes, peers["lubm"][2] if peers else {})

    def measure_answers(self, nodes: dict[tuple[str, str], Loaded], peer: dict[str, int]) -> None:
        ports = [nodes[side, "lubm"].port for side in ("baseline", "program")]
        others = [node.port for (_, name), node in nodes.items() if name == "lubm"]
        self.await_quiet()
        for name in ("Q6", "Q14"):
            query = self.queries[name]
            answers = [sorted(ask(port, query)[0].splitlines()) for port in others]
            require(answers[0], f"{name} has no rows")
            require(all(one == answers[0] for one in answers), f"the answers to {name} differ")
            rows = len(answers[0])
            expected = min(rows, virtuoso.ROWS_MAX)
            require(peer.get(name, expected) == expected, f"{name}: Virtuoso has {peer}, not {rows}")
            runs = [[ask(port, query)[1] for port in ports] for _ in range(WARM_UP_RUNS + TIMED_RUNS)]
            old, new = (statistics.median(side[WARM_UP_RUNS:]) / rows * 1e9 for side in zip(*runs))
            cells = [f"{old:.0f}", f"{new:.0f} ({new / old:.2f})"]
            what = f"ns a row of LUBM's {name}, with {rows:,} rows"
            self.table.add("answers", what, cells, "at most 0.4", new / old <= 0.4)

    def load_piped(self, stack: contextlib.ExitStack, triples: int) -> tuple[Cluster, float]:
        """Returns the node, and the quads that it took a second."""
        cluster = self.found(stack, self.options.quadraft, 1)
        start = time.monotonic()
        lines = cluster.load_generated(self.data.generator("lubm", triples))
        seconds = time.monotonic() - start
        quads = count_quads(cluster.http_ports[1])
        check_count("the piped load", quads, lines)
        say(f"program, piped: {quads:,} quads in {seconds:.1f} s")
        return cluster, quads / seconds

    def first_answer_seconds(self, cluster: Cluster) -> float:
        """Returns the median time from a start of the process to its answer to LUBM's Q1."""
        port = cluster.http_ports[1]
        times: list[float] = []
        expected = sorted(ask(port, self.queries["Q1"])[0].splitlines())
        for _ in range(STARTS):
            cluster.stop(1)
            start, rows = time.monotonic(), None
            cluster.start(1)
            while rows is None:
                cluster.check_alive()
                require(time.monotonic() - start < WAIT_SECONDS, "the node does not answer")
                try:
                    rows = ask(port, self.queries["Q1"])[0]
                except (Failure, *CONNECTION_ERRORS):
                    time.sleep(START_POLL_SECONDS)
            times.append(time.monotonic() - start)
            require(sorted(rows.splitlines()) == expected, "Q1 has another answer after a start")
        return statistics.median(times)

    def measure_large(self, stack: contextlib.ExitStack) -> None:
        sizes = [self.scaled(size) for size in (1_000_000, 5_000_000, 100_000_000)]
        small, _ = self.load_piped(stack, sizes[0])
        self.await_quiet()
        middle, middle_rate = self.load_piped(stack, sizes[1])
        port = middle.http_ports[1]
        local = {one: sorted(ask(port, self.queries[one])[0].splitlines()) for one in LOCAL_QUERIES}
        middle.kill(1)
        large, rate = self.load_piped(stack, sizes[2])
        what = f"quads loaded a second, {sizes[2]:,} of LUBM (against {sizes[1]:,})"
        cells = ["", f"{rate:,.0f} ({rate / middle_rate:.2f})"]
        self.table.add("large", what, cells, "at least 0.7", rate / middle_rate >= 0.7)
        for name, query in self.queries.items():
            rows, seconds = ask(large.http_ports[1], query)
            count = rows.count(b"\n")
            say(f"{name}: {count:,} rows in {seconds:.2f} s")
            if name in local:
                require(sorted(rows.splitlines()) == local[name], f"{name} has another answer")
        self.await_quiet(LARGE_QUIET_WAIT_SECONDS_MAX)
        peak = large.peak_memory_bytes(1)
        what = f"peak memory while {sizes[2]:,} are loaded and queried"
        self.table.add("large", what, ["", f"{peak / 1e9:.2f} GB"], "below 2 GB", peak < 2e9)
        say(f"the large node takes {large.disk_bytes(1) / sizes[2]:.1f} bytes a triple")
        few, many = (self.first_answer_seconds(cluster) for cluster in (small, large))
        what = f"ms from the start to the first answer, with {sizes[2]:,} (against {sizes[0]:,})"
        cells = ["", f"{many * 1000:.0f} ({many / few:.2f})"]
        self.table.add("large", what, cells, "at most 3", many / few <= 3)

    def take_turns(self, clusters: list[Cluster], what: str, *flags: str) -> None:
        def rates_of(cluster: Cluster) -> dict[str, float]:
            rows = bench_http(self.options.bench, cluster, *flags, strict=False, clients=64, seconds=self.options.seconds, warm_up=0.5)
            for row in rows:
                require("wrong answer" not in row["error_kinds"], f"a wrong answer: {row}")
                if row["errors"] > 0:
                    say(f"{cluster.program}: some requests failed: {row['error_kinds']}")
            return {title: row["per_second"] for title, row in zip(("small writes", "point reads"), rows, strict=True)}

        for title, rates in compare_each(clusters[0], clusters[1], rates_of, self.options.rounds).items():
            ratio = rates.median_ratio
            say(f"{title}, the ratios of the rounds: {', '.join(f'{one:.2f}' for one in rates.ratios)}")
            cells = [f"{rates.a:,.0f}", f"{rates.b:,.0f} ({ratio:.2f})"]
            self.table.add("small", f"{title} a second{what}", cells, "at least 0.95", ratio >= 0.95)

    def measure_small(self, stack: contextlib.ExitStack) -> None:
        programs = (self.options.baseline, self.options.quadraft)
        with contextlib.ExitStack() as empty:
            self.take_turns([self.found(empty, program, 3) for program in programs], "")
        quads = self.scaled(500_000)
        clusters = [self.found(stack, program, 3) for program in programs]
        for cluster in reversed(clusters):
            cluster.load(self.data.preloaded(quads))
        self.await_quiet()
        stored = min(cluster.disk_bytes(1, "state") for cluster in clusters)
        cache_mb = max(1, stored // DATA_PER_CACHE // MB)
        for cluster in clusters:
            for node in cluster.nodes():
                cluster.kill(node)
            cluster.found(3, "--cache-mb", str(cache_mb))
        self.await_quiet()
        what = f", with {stored // MB} MB of data and a cache of {cache_mb} MB"
        self.take_turns(clusters, what, "--preloaded", str(quads))

    def run(self) -> None:
        """A step that fails does not keep the others from running."""
        steps: list[tuple[set[str], Callable[[contextlib.ExitStack], None]]] = [
            ({"size", "spread", "load", "answers"}, self.measure_loads),
            ({"small"}, self.measure_small),
            ({"large"}, self.measure_large),
        ]
        failures = []
        for rows, step in steps:
            try:
                with contextlib.ExitStack() as stack:
                    if rows & self.rows:
                        step(stack)
            except (Failure, virtuoso.VirtuosoError, *CONNECTION_ERRORS) as error:
                say("\n".join([f"FAILED: {error!r}", *getattr(error, "__notes__", [])]))
                failures.append(str(error))
        self.table.show()
        require(not failures, "; ".join(failures))


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, rounds=4, seconds=1.5)
    built = ROOT / "bazel-bin" / "tools"
    parser.add("--data", type=pathlib.Path, required=True, help="the folder for generated data (5 GB)")
    parser.add("--prepare", action="store_true", help="only generate the data")
    parser.add("--rows", type=lambda text: text.split(","), default=ROWS, help="comma-separated (all)")
    parser.add("--scale", type=float, default=1, help="a factor for all numbers of triples (1)")
    parser.add("--idle-seconds", type=float, default=60, help="from a load to its size on disk (60)")
    parser.add("--quadraft", default=str(built / "quadraft"), help="the program to judge")
    parser.add("--baseline", help=f"an optimised build (that of `tools/released {BASELINE_COMMIT} opt`)")
    parser.add("--generate", default=str(built / "bench/generate"), help="the generator of the data")
    parser.add("--bench", default=str(built / "bench/bench-http"), help="the generator of small requests")
    options = parser.parse()
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"--rows: there is no {', '.join(sorted(unknown))}; choose from {ROWS}")
    if options.scale < 0.01 or options.rounds < 1:
        parser.error("--scale must be at least 0.01, and --rounds at least 1")
    programs = [options.generate]
    if not options.prepare:
        programs += [options.quadraft, *([options.bench] if "small" in options.rows else [])]
    for program in programs + ([options.baseline] if options.baseline else []):
        if not os.access(program, os.X_OK):
            targets = "//tools:quadraft //tools/bench:generate //tools/bench:bench-http"
            parser.error(f"{program} is no program; run: bazel build {targets}")
    return options


def main() -> None:
    options = parse_options()
    if not options.prepare and "load" in options.rows:
        try:
            virtuoso.check_installed()
        except virtuoso.VirtuosoError as error:
            raise Failure(error) from None
    if not options.prepare and not options.baseline and set(options.rows) - {"spread", "large"}:
        build = [str(ROOT / "tools/released"), BASELINE_COMMIT, "opt"]
        options.baseline = subprocess.check_output(build, text=True).strip()
    benchmark = Benchmark(options)
    benchmark.prepare()
    if not options.prepare:
        benchmark.run()


if __name__ == "__main__":
    run_checks(main)
