#!/usr/bin/env python3
"""Measures text search on WordNet beside its peers, as ratios of processor time in one run.

    tools/bench/search_text.py --quadraft bazel-bin/tools/quadraft

It needs a JDK, and: apt-get install wordnet-base liblucene8-java virtuoso-opensource-7-bin

QuadRaft and Virtuoso answer over HTTP on loopback, and their times include that. SQLite's FTS5 runs
inside this process. Each system answers all queries of a kind once to warm up, and the best of the
following rounds counts. Without --quadraft, only the peers run. With --check, the exit code is 1 if
a goal is missed.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import random
import sqlite3
import statistics
import time
from collections.abc import Callable

from harness import Arguments, Client, Cluster, Failure, await_quiet, cpu_seconds, free_ports, require, run_checks, say
from harness import temporary_folder
from lib import lucene, wordnet
from peers import virtuoso

GLOSS = "http://www.w3.org/2004/02/skos/core#definition"
LABEL = "http://www.w3.org/2004/02/skos/core#prefLabel"
TEXT_QUERY = "<http://jena.apache.org/text#query>"
BEST = 10
# Each kind of query has so many words, and an operator between them. A phrase has none.
KINDS: dict[str, tuple[int, str | None]] = {
    "one word": (1, "OR"),
    "either of two words": (2, "OR"),
    "any of four words": (4, "OR"),
    "both of two words": (2, "AND"),
    "a phrase of two words": (2, None),
}
PREFIX_LETTERS = (1, 2, 3, 5)
PREFIXES = 10
# The goal of each ratio is an upper bound, except that of the writes.
GOALS = {"FTS5": 0.5, "Virtuoso": 0.5, "prefix": 0.02, "building": 1, "bytes": 1, "writes": 0.9}


@dataclasses.dataclass
class System:
    pid: int | None
    # This returns the rows of a query.
    ask: Callable[[str], list[list[str]]]

    def used(self) -> float:
        return time.process_time() if self.pid is None else cpu_seconds([self.pid])[self.pid]

    def seconds_each(self, queries: list[str], rounds: int) -> float:
        for query in queries:
            require(self.ask(query), f"nothing was found by {query}")
        times = []
        for _ in range(rounds):
            before = self.used()
            for query in queries:
                self.ask(query)
            times.append(self.used() - before)
        return min(times) / len(queries)


class Node:
    """One node with the data."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace, data: pathlib.Path):
        self.settle_seconds: float = options.settle
        self.cluster = Cluster(stack, options.quadraft).found(1)
        self.cluster.load(data)
        self.client = stack.enter_context(self.cluster.client(1))
        self.system = System(self.cluster.pids()[0], self.client.select)

    def settled_seconds(self) -> float:
        """Returns the processor time so far, once the background work is done."""
        await_quiet(self.cluster.pids(), self.settle_seconds)
        return self.cluster.cpu_seconds()

    def index(self, *words: str) -> str:
        return self.cluster.cli("index", *words)

    def create_index(self, name: str, analyzer: str, predicate: str) -> float:
        before = self.settled_seconds()
        self.index("create", name, "--text", "--analyzer", analyzer, "--predicate", predicate)
        return self.cluster.cpu_seconds() - before

    def index_bytes(self, name: str) -> int:
        sizes = {index["name"]: index["bytes"] for index in json.loads(self.index("list", "-o", "json"))}
        return int(sizes[name])


def triple(subject: str, predicate: str, text: str) -> str:
    return f"<urn:wordnet:{subject}> <{predicate}> {json.dumps(text)}@en ."


def start_fts5(stack: contextlib.ExitStack, glosses: list[str]) -> tuple[System, float]:
    """Also returns the time for building the index over a table that exists."""
    database = sqlite3.connect(temporary_folder(stack) / "fts5.db")
    stack.callback(database.close)
    database.execute("PRAGMA cache_size = -262144")
    database.execute("CREATE TABLE glosses (gloss)")
    database.executemany("INSERT INTO glosses VALUES (?)", ((gloss,) for gloss in glosses))
    database.commit()
    before = time.process_time()
    database.execute("CREATE VIRTUAL TABLE words USING fts5(gloss, content = glosses)")
    database.execute("INSERT INTO words (words) VALUES ('rebuild')")
    database.commit()
    building = time.process_time() - before
    database.execute("INSERT INTO words (words) VALUES ('optimize')")
    database.commit()
    select = f"SELECT rowid, rank FROM words WHERE words MATCH ? ORDER BY rank LIMIT {BEST}"
    return System(None, lambda query: database.execute(select, [query]).fetchall()), building


def start_virtuoso(stack: contextlib.ExitStack, data: pathlib.Path) -> System:
    folder = temporary_folder(stack) / "virtuoso"
    server = stack.enter_context(virtuoso.Virtuoso(folder, data.parent, *free_ports(2)))
    server.load([data])
    server.sql(
        f"DB.DBA.RDF_OBJ_FT_RULE_ADD(null, '{GLOSS}', 'bench');"
        "DB.DBA.VT_INC_INDEX_DB_DBA_RDF_OBJ(); checkpoint;"
    )
    client = stack.enter_context(Client(server.http_port))
    headers = {"Content-Type": virtuoso.FORM, "Accept": "text/csv"}
    return System(server.process.pid, lambda query: client.call("POST", "/sparql", virtuoso.query_body(query), headers).rows())


def draw_words(draw: random.Random, glosses: list[str], count: int, adjacent: bool) -> list[str]:
    """Returns words of one gloss, as a reader might remember them. Only a phrase has short ones."""
    while True:
        pieces = draw.choice(glosses).split()
        if not adjacent:
            pieces = list(dict.fromkeys(piece for piece in pieces if len(piece) > 3))
        start = draw.randrange(len(pieces) + 1)
        words = pieces[start : start + count]
        if len(words) == count and all(word.isalpha() and word.islower() for word in words):
            return words


def spelled(system: str, words: list[str], operator: str | None) -> str:
    query = f" {operator} ".join(f'"{word}"' for word in (words if operator else [" ".join(words)]))
    if system == "FTS5":
        return query
    pattern = f"(?s ?rank) {TEXT_QUERY} (<{GLOSS}> '{query}' {BEST})"
    if system == "Virtuoso":
        pattern = f"?s <{GLOSS}> ?o . ?o bif:contains '{query}' OPTION (score ?rank)"
    return f"SELECT ?s ?rank {{ {pattern} }} ORDER BY DESC(?rank) LIMIT {BEST}"


def measure_best(
    systems: dict[str, System], glosses: list[str], options: argparse.Namespace
) -> dict[str, float]:
    """Returns the geometric mean of each system's times."""
    say(f"\n| the best ten for | {' | '.join(systems)} |\n" + "| --- " * (len(systems) + 1) + "|")
    draw = random.Random(1)
    times: dict[str, list[float]] = {name: [] for name in systems}
    for kind, (count, operator) in KINDS.items():
        drawn = [draw_words(draw, glosses, count, operator is None) for _ in range(options.queries)]
        for name, system in systems.items():
            queries = [spelled(name, words, operator) for words in drawn]
            times[name].append(system.seconds_each(queries, options.rounds))
        say(f"| {kind} | " + " | ".join(f"{row[-1] * 1e3:.3f} ms" for row in times.values()) + " |")
    return {name: statistics.geometric_mean(row) for name, row in times.items()}


def measure_prefixes(system: System, labels: list[str], rounds: int) -> float:
    """Returns the ratio of the search that Skosmos sends to the FILTER that it sends otherwise."""
    say("\n| letters of the prefix | search | scan |\n| --- | --- | --- |")
    draw = random.Random(1)
    ratios = []
    for letters in PREFIX_LETTERS:
        starts = [label[:letters].lower() for label in labels if label[:letters].isalpha()]
        prefixes = draw.sample([start for start in starts if len(start) == letters], PREFIXES)
        searches = [
            f"SELECT ?s ?label {{ (?s ?rank ?label) {TEXT_QUERY} (<{LABEL}> '{prefix}*' 100000 'lang:en*') }}"
            for prefix in prefixes
        ]
        scans = [
            f"SELECT ?s ?label {{ ?s <{LABEL}> ?label "
            f"FILTER (STRSTARTS(LCASE(STR(?label)), '{prefix}') && langMatches(LANG(?label), 'en')) }}"
            for prefix in prefixes
        ]
        for search, scan in zip(searches, scans):
            require(sorted(system.ask(search)) == sorted(system.ask(scan)), f"{search} differs from a scan")
        searching, scanning = (system.seconds_each(queries, rounds) for queries in (searches, scans))
        say(f"| {letters} | {searching * 1e3:.3f} ms | {scanning * 1e3:.3f} ms |")
        ratios.append(searching / scanning)
    return statistics.geometric_mean(ratios)


def measure_writes(plain: Node, indexed: Node, glosses: list[str], count: int) -> float:
    """Returns the ratio of the writes for each second of processor time, with their background work."""
    nodes = (plain, indexed)
    await_quiet(plain.cluster.pids() + indexed.cluster.pids(), plain.settle_seconds)
    before = [node.cluster.cpu_seconds() for node in nodes]
    draw = random.Random(1)
    for number in range(count):
        update = f"INSERT DATA {{ {triple(f'new{number}', GLOSS, f'{draw.choice(glosses)} {number}')} }}"
        for node in draw.sample(nodes, len(nodes)):
            node.client.update(update)
    await_quiet(plain.cluster.pids() + indexed.cluster.pids(), plain.settle_seconds)
    without, with_index = (node.cluster.cpu_seconds() - start for node, start in zip(nodes, before))
    say(f"\nA write takes {with_index / count * 1e6:.0f} µs, and {without / count * 1e6:.0f} without an index.")
    return without / with_index


def report(ratios: dict[str, float], check: bool) -> None:
    say("\n| ratio | measured | goal | |\n| --- | --- | --- | --- |")
    missed = []
    for name, goal in GOALS.items():
        met = ratios[name] >= goal if name == "writes" else ratios[name] <= goal
        say(f"| {name} | {ratios[name]:.3f} | {goal} | {'met' if met else 'missed'} |")
        missed += [] if met else [name]
    require(not (check and missed), f"goals were missed: {', '.join(missed)}")


def write_data(path: pathlib.Path, synsets: list[wordnet.Synset]) -> None:
    with open(path, "w", encoding="utf-8") as file:
        for number, synset in enumerate(synsets):
            print(triple(str(number), GLOSS, synset.gloss), file=file)
            print(triple(str(number), LABEL, synset.label), file=file)


def measure(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    require(wordnet.installed() and lucene.installed(), "install a JDK, wordnet-base and liblucene8-java")
    synsets = wordnet.synsets(options.synsets)
    glosses = [synset.gloss for synset in synsets]
    folder = temporary_folder(stack)
    data = folder / "wordnet.nt"
    write_data(data, synsets)
    (folder / "glosses.txt").write_text("\n".join(glosses), encoding="utf-8")

    lucene_bytes = int(lucene.run("bytes", "words", str(folder / "glosses.txt")))
    fts5, fts5_building = start_fts5(stack, glosses)
    say(f"For {len(glosses):,} glosses, FTS5 builds in {fts5_building:.3f} s, and Lucene has {lucene_bytes:,} bytes.")
    systems = {"FTS5": fts5, "Virtuoso": start_virtuoso(stack, data)}
    if options.quadraft is None:
        measure_best(systems, glosses, options)
        return

    node = Node(stack, options, data)
    building = node.create_index("glosses", "words", GLOSS)
    index_bytes = node.index_bytes("glosses")
    say(f"QuadRaft builds in {building:.3f} s, and has {index_bytes:,} bytes.")
    node.create_index("labels", "keyword", LABEL)
    times = measure_best({"QuadRaft": node.system} | systems, glosses, options)
    ratios = {peer: times["QuadRaft"] / times[peer] for peer in systems}
    ratios |= {"building": building / fts5_building, "bytes": index_bytes / lucene_bytes}
    ratios["prefix"] = measure_prefixes(node.system, [synset.label for synset in synsets], options.rounds)
    ratios["writes"] = measure_writes(Node(stack, options, data), node, glosses, options.writes)
    report(ratios, options.check)


def main() -> None:
    parser = Arguments(__doc__, rounds=3, settle=120, goals=True)
    parser.add("--quadraft", help="the built program")
    parser.add("--synsets", type=int, help="uses only so many of the 117,659")
    parser.add("--queries", type=int, default=200, help="of each kind")
    parser.add("--writes", type=int, default=20000)
    options = parser.parse()
    try:
        with contextlib.ExitStack() as stack:
            measure(stack, options)
    except virtuoso.VirtuosoError as error:
        raise Failure(str(error)) from error


if __name__ == "__main__":
    run_checks(main)
