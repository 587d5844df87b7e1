#!/usr/bin/env python3
"""Times an operator's large operations on scattered data of several sizes, to find those that do not scale.

    tools/bench/large_data.py --quadraft Q --generate G --triples 10000000 100000000 [--virtuoso]

Each size gets a new node with default settings. The times are single runs by the clock, so the
machine must be idle. The table says if an operation is refused or outlasts --seconds, and the run
goes on. A wrong answer ends it. All files lie below TMPDIR, and take about 200 bytes for each triple.
To cap the memory, run the script in a control group, for example with systemd-run --scope.
"""

import argparse
import contextlib
import functools
import pathlib
import re
import statistics
import subprocess
import threading
import time
from collections.abc import Callable

from harness import MB, Arguments, Client, Cluster, Json, Workers, await_quiet, expect, free_ports, require, run_checks, running, say, temporary_folder
from peers import virtuoso

SCHEMA = "http://localhost/scattered/schema#"
PROLOGUE = f"PREFIX : <{SCHEMA}> PREFIX sh: <http://www.w3.org/ns/shacl#> "
# This finds a 154th of the triples, and nearly every IRI of its answer lies in another block of terms.
SCATTERED_ANSWER = PROLOGUE + "SELECT ?s ?w { ?s :year 1999 ; :cites ?w }"
JOIN = "?s :year ?a ; :cites ?w . ?w :year ?b FILTER(?a < ?b)"
COUNT = "SELECT (COUNT(*) AS ?n) {{ {} }}"
COUNT_BY_KEY = "SELECT ?key (COUNT(*) AS ?n) {{ {} }} GROUP BY ?key ORDER BY DESC(?n) ?key LIMIT 100"
# The pages that manage the cluster and its datasets poll these routes.
CONSOLE_ROUTES = ["/cluster", "/shards", "/tasks", "/forecast", "/doctor", "/indexes", "/repositories/ds/size"]
RENAME = "DELETE { ?s :year ?o } INSERT { ?s :date ?o } WHERE { ?s :year ?o }"
SHAPES_GRAPH = "GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph>"
SHAPES = ":Work sh:targetSubjectsOf :cites ; sh:path :year ; sh:maxCount 1 ; sh:minCount 1"
WRITE_PAUSE_SECONDS = 0.02
SHARDS_POLL_SECONDS = 0.1
CALM_WRITES = 100

# Each row has a number, or the reason why there is none.
Figures = dict[str, float | str]


class Unfinished(Exception):
    """An operation was refused, or has outlasted its time."""


def seconds_of(work: Callable[[], object]) -> float:
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def console_queries(subject: str) -> dict[str, list[str]]:
    """Returns what each page of tools/console/src/pages/explore asks of the union of all graphs."""
    links = [f"{{ {pattern} }} UNION {{ GRAPH ?g {{ {pattern} }} }}" for pattern in (f"{subject} ?key ?o", f"?s ?key {subject}")]
    return {
        "overview": [COUNT.format("?s ?p ?o"), *map(COUNT_BY_KEY.format, ["GRAPH ?key { ?s ?p ?o }", "?s a ?key FILTER(isIRI(?key))", "?s ?key ?o"])],
        "class": [COUNT.format("?s a :Type1"), "SELECT ?s { ?s a :Type1 } LIMIT 50",
                  "SELECT ?p (COUNT(DISTINCT ?s) AS ?n) (MIN(?o) AS ?first) { { SELECT DISTINCT ?s { ?s a :Type1 } LIMIT 1000 } ?s ?p ?o } GROUP BY ?p"],
        "predicate and resource": ["SELECT * { ?s :cites ?o } LIMIT 50", *map(COUNT_BY_KEY.format, links), *(f"SELECT * {{ {link} }} LIMIT 50" for link in links)],
    }


def p99(samples: list[float]) -> float:
    return sorted(samples)[len(samples) * 99 // 100]


class Trial:
    """The operations on one cluster with one file."""

    def __init__(self, cluster: Cluster, data: pathlib.Path, triples: int, options: argparse.Namespace) -> None:
        self.cluster, self.data, self.triples, self.options = cluster, data, triples, options
        self.figures: Figures = {}
        with open(data, encoding="ascii") as file:
            self.subject = file.readline().split()[0]

    def run(self, *words: str, output: int = subprocess.PIPE) -> str:
        try:
            done = subprocess.run([self.cluster.program, *words], stdout=output, stderr=subprocess.PIPE, text=True,
                                  timeout=self.options.seconds, check=False)
        except subprocess.TimeoutExpired as error:
            raise Unfinished(f"over {self.options.seconds:.0f}") from error
        if done.returncode != 0:
            say(done.stderr.strip())
            raise Unfinished("failed")
        return done.stdout

    def cli(self, *words: str, output: int = subprocess.PIPE) -> str:
        return self.run(*words, "-e", self.cluster.endpoints(), "--timeout", str(int(self.options.seconds) + 1), output=output)

    def count(self, pattern: str, *flags: str) -> int:
        return int(self.cli("query", "-o", "csv", *flags, PROLOGUE + COUNT.format(pattern)).split()[1])

    def measure(self, name: str, work: Callable[[], object]) -> bool:
        """Returns whether the operation has succeeded."""
        if not re.search(self.options.only, name):
            return False
        await_quiet(self.cluster.pids(), self.options.settle)
        try:
            self.figures[f"{name}, s"] = seconds_of(work)
            return True
        except Unfinished as why:
            self.figures[f"{name}, s"] = str(why)
            # The abandoned work would slow the next operation down.
            if self.cluster.nodes():
                self.crash()
            return False
        finally:
            say(f"{self.triples} triples, {name}: {cell(self.figures.get(f'{name}, s', 'wrong'))}")

    def crash(self) -> None:
        self.cluster.kill(1)
        self.cluster.restart(1)

    def small_write(self) -> float:
        return seconds_of(lambda: self.cluster.update(1, f"INSERT DATA {{ GRAPH <urn:small> {{ <urn:s> <urn:p> {time.monotonic_ns()} }} }}"))

    def load(self) -> None:
        calm = [self.small_write() for _ in range(CALM_WRITES)]
        busy: list[float] = []
        progress: list[tuple[float, float]] = []

        def watch(_: int, stopping: threading.Event) -> None:
            while not busy or not stopping.wait(WRITE_PAUSE_SECONDS):
                busy.append(self.small_write())
                progress.append((time.monotonic(), self.cluster.get(1, "/status")["quads"] - len(calm) - len(busy)))

        watcher = Workers(self.cluster.stack, watch, [1])
        begun = time.monotonic()
        self.cluster.load(self.data)
        ended = time.monotonic()
        watcher.stop()
        # The client hashes the whole file first, which would make the first tenth look slow.
        sending = max((at for at, quads in progress if quads == 0), default=begun)
        first = min((at for at, quads in progress if quads >= self.triples / 10), default=ended) - sending
        last = ended - max((at for at, quads in progress if quads <= self.triples * 0.9 and at < ended), default=begun)
        self.figures |= {"Load, s": ended - begun, "Rate of its last tenth over its first": first / last,
                         "p99 of small writes during it over the calm one": p99(busy) / p99(calm),
                         "Peak memory of the load, MB": self.cluster.peak_memory_bytes(1) / MB}
        say(f"{self.triples} triples: {self.figures}, with a p99 of {p99(busy):.3f} s")

    def fetch(self, *paths: str) -> None:
        for path in paths:
            answer = self.cluster.attempt(1, "GET", path)
            if answer.status != 200:
                say(answer.text)
                raise Unfinished("failed")

    def explore(self, queries: list[str]) -> None:
        for query in queries:
            self.cli("query", "--union-default-graph", PROLOGUE + query)

    def read(self) -> None:
        self.measure("COUNT(*)", lambda: expect(self.count("?s ?p ?o"), self.triples))
        self.figures["Disk, MB"] = self.cluster.disk_bytes(1) / MB
        self.figures["Written so far, MB"] = self.cluster.metric(1, "quadraft_disk_written_bytes_total") / MB
        self.figures |= scattered_answer(self.cluster.http_ports[1], SCATTERED_ANSWER, "application/sparql-query")
        self.measure("Join over all citations", lambda: self.count(JOIN))
        for page, queries in console_queries(self.subject).items():
            self.measure(f"Console: {page}", functools.partial(self.explore, queries))
        self.measure("Console: cluster and datasets", lambda: self.fetch(*CONSOLE_ROUTES))
        self.measure("VoID summary", lambda: self.fetch(f"/.well-known/void?timeout={int(self.options.seconds * 1000)}"))
        self.measure("Export", lambda: self.cli("export", output=subprocess.DEVNULL))

    def copy(self) -> None:
        place = str(self.cluster.folder / "backup")
        if self.measure("Backup", lambda: self.cli("backup", "create", place)):
            self.measure("Restore", lambda: self.run("backup", "restore", place, "--data", str(self.cluster.folder / "restored")))
        self.measure("Restart after kill -9", self.crash)
        self.cluster.stop(1)
        self.measure("fsck", lambda: self.run("fsck", str(self.cluster.data(1))))
        self.cluster.restart(1)

    def change(self) -> None:
        def update(text: str, *flags: str) -> None:
            self.cli("update", *flags, PROLOGUE + text)

        self.measure("Text index", lambda: self.cli("index", "create", "titles", "--text", "--predicate", SCHEMA + "title"))
        self.cluster.try_cli("index", "drop", "titles")
        self.measure("Storing shapes", lambda: update(f"INSERT DATA {{ {SHAPES_GRAPH} {{ {SHAPES} }} }}"))
        update(f"DROP SILENT {SHAPES_GRAPH}")
        if self.measure("Erasing a subject", lambda: self.cli("erase", "--subject", self.subject[1:-1], "--no-compact")):
            expect(self.count(f"{{ {self.subject} ?p ?o }} UNION {{ ?s ?p {self.subject} }}"), 0)
        if self.measure("Renaming a predicate", lambda: update(RENAME, "--in-batches")):
            expect(self.count("?s :year ?o"), 0)
        if self.measure("CLEAR DEFAULT", lambda: update("CLEAR DEFAULT")):
            expect(self.count("?s ?p ?o"), 0)

    def shards(self) -> list[Json]:
        return self.cluster.get(1, "/shards")

    def replicate(self) -> None:
        self.cli("config", "set", "replicas", "2")
        deadline = time.monotonic() + self.options.seconds
        while any(len(shard["voters"]) < 2 for shard in self.shards()):
            if time.monotonic() > deadline:
                raise Unfinished(f"over {self.options.seconds:.0f}")
            time.sleep(SHARDS_POLL_SECONDS)

    def rearrange(self) -> None:
        """Needs an elastic cluster of two nodes, with a master key and one replica of one shard."""
        def move() -> None:
            shard = self.shards()[0]
            holder = shard["voters"][0]
            self.cli("shard", "move", str(shard["shard"]), "--from", str(holder), "--to", str(3 - holder))

        self.cli("balance", "pause", "size", "load", "merge")
        self.cli("config", "set", "encryption", "on")
        self.cli("keys", "status", "--wait")
        self.cli("dataset", "create", "works")
        self.cluster.cli("load", str(self.data), "--quiet", "--dataset", "works")
        steps: dict[str, Callable[[], object]] = {
            "Key rotation": lambda: self.cli("keys", "rotate", "--wait"),
            "Split": lambda: self.cli("shard", "split", str(self.shards()[0]["shard"])),
            "Move of half of the data": move,
            "Repartitioning": lambda: self.cli("partition", "apply", "predicate:4"),
            "New replicas": self.replicate,
        }
        for name, step in steps.items():
            # The cluster resumes an unfinished step even after a crash, which would distort the others.
            if not self.measure(name, step):
                return
        expect(self.count("?s ?p ?o", "--dataset", "works"), self.triples)
        self.measure("Dropping a dataset", lambda: self.cli("dataset", "drop", "works", "--yes"))


def scattered_answer(port: int, body: str, kind: str) -> Figures:
    with Client(port) as client:
        def ask() -> str:
            return client.call("POST", "/sparql", body, {"Content-Type": kind, "Accept": "text/csv"}).must().text

        return {"Rows of the scattered answer": len(ask().splitlines()) - 1,
                "Scattered answer, warm, s": statistics.median(seconds_of(ask) for _ in range(3))}


def over_virtuoso(data: pathlib.Path, ours: Figures) -> Figures:
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(virtuoso.Virtuoso(temporary_folder(stack), data.parent, *free_ports(2)))
        load = server.load(virtuoso.parts_for_loaders(data))
        theirs = scattered_answer(server.http_port, virtuoso.query_body(SCATTERED_ANSWER), virtuoso.FORM)
    expect(theirs["Rows of the scattered answer"], ours["Rows of the scattered answer"])
    ratios = {f"{name} over Virtuoso's load": ratio(ours.get(f"{name}, s", ""), load) for name in ("Load", "Backup", "Restore")}
    return ratios | {"Scattered answer over Virtuoso's": ratio(*(side["Scattered answer, warm, s"] for side in (ours, theirs)))}


def busiest_share(program: str, data: pathlib.Path) -> float:
    with running(program, 3, "--replicas", "1") as cluster:
        cluster.load(data)
        logged = [cluster.metric(node, "quadraft_raft_appended_bytes_total") for node in cluster.nodes()]
        return max(logged) / sum(logged)


def on_two_nodes(data: pathlib.Path, triples: int, options: argparse.Namespace) -> Figures:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        key = cluster.secret_file("key", cluster.run("keys", "generate"))
        cluster.found(2, "--replicas", "1", "--master-key", f"file:{key}").await_formats()
        trial = Trial(cluster, data, triples, options)
        trial.rearrange()
    return trial.figures


def measure_size(triples: int, options: argparse.Namespace) -> Figures:
    with contextlib.ExitStack() as stack:
        data = temporary_folder(stack) / "data.nt"
        subprocess.run([options.generate, options.data, "--triples", str(triples), "--out", data], check=True)
        with running(options.quadraft, 1, *(["--cache-mb", options.cache_mb] if options.cache_mb else [])) as cluster:
            cluster.await_formats()
            trial = Trial(cluster, data, triples, options)
            for part in (trial.load, trial.read, trial.copy, trial.change):
                part()
        if options.elastic:
            trial.figures |= on_two_nodes(data, triples, options)
        if options.three_nodes:
            trial.figures["Busiest node's share of a first load"] = busiest_share(options.quadraft, data)
        if options.virtuoso:
            trial.figures |= over_virtuoso(data, trial.figures)
    return trial.figures


def ratio(a: float | str, b: float | str) -> float | str:
    return "" if isinstance(a, str) or isinstance(b, str) or b == 0 else a / b


def cell(figure: float | str) -> str:
    return figure if isinstance(figure, str) else f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", goals=True, triples=[10_000_000, 100_000_000], seconds=600, settle=120)
    parser.add("--data", default="scattered", choices=["scattered", "scattered-skewed", "scattered-by-predicate"], help="the generator")
    parser.add("--only", default="", help="after the load, time only the operations whose names match this regular expression")
    parser.add("--cache-mb", default="", help="the cache of the single node; 768 is its default with 4 GB")
    parser.add("--virtuoso", action="store_true", help="also load the data into Virtuoso, and give ratios to its times")
    parser.add("--elastic", action="store_true", help="also rotate keys, split, move, repartition and replicate on two nodes")
    parser.add("--three-nodes", action="store_true", help="also load the data into three nodes with one replica")
    options = parser.parse(seconds=1)
    if any(triples < 100 or triples % 10 for triples in options.triples):
        parser.error("--triples takes multiples of ten from 100 on")
    if options.virtuoso:
        virtuoso.check_installed()
    columns = [measure_size(triples, options) for triples in options.triples]
    say(f"\n| triples | {' | '.join(map(cell, options.triples))} | last over first |\n|{' --- |' * (len(columns) + 2)}")
    for name in {name: None for column in columns for name in column}:
        row = [column.get(name, "") for column in columns]
        say(f"| {name} | {' | '.join(map(cell, [*row, ratio(row[-1], row[0])]))} |")
    unfinished = {name for column in columns for name, figure in column.items() if isinstance(figure, str)}
    require(not options.check or not unfinished, f"these did not finish: {sorted(unfinished)}")


if __name__ == "__main__":
    run_checks(main)
