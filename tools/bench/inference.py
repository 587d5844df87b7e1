#!/usr/bin/python3
"""Compares the processor time of look-ups with and without inference, on one node.

    tools/bench/inference.py --quadraft Q [--ontologies FILE...]

In the rows "after a write", an unrelated update precedes each look-up, so that the node reads the
ontology again. The time of the updates is measured apart and subtracted.

With --ontologies, each file in turn replaces the built-in ontology. Its row has the time of the first
query over that of loading the file, and the ratios of the look-ups "types" and "underived".
"""

import argparse
import pathlib
import random
import statistics
from collections.abc import Iterable

from harness import QUERY_HEADERS, UPDATE_HEADERS, Arguments, Cluster, await_quiet, require, run_checks, running, say
from harness import take_turns

PREFIXES = """PREFIX : <urn:q:> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
PREFIX owl: <http://www.w3.org/2002/07/owl#>
"""
ONTOLOGY = """:Student rdfs:subClassOf :Person . :Person rdfs:subClassOf :Agent . :University rdfs:subClassOf :Agent .
:friend rdfs:subPropertyOf :knows . :knows rdfs:domain :Person ; rdfs:range :Person .
:studiesAt rdfs:range :University ; owl:inverseOf :teaches ."""
REGIMES = ("none", "rdfs", "owl2-rl")
# Each look-up has a value that only inference gives, unless no rule concerns it.
LOOKUPS = {"types": ("a", "urn:q:Agent"), "subproperty": (":knows", "urn:q:p"), "underived": (":name", "Person")}
TRIPLES_OF_A_PERSON = 5
UNIVERSITIES = 100
SETTLE_SECONDS_MAX = 30


def write_data(path: pathlib.Path, people: int) -> None:
    draw = random.Random(1)
    with open(path, "w", encoding="ascii") as file:
        file.write(PREFIXES)
        for n in range(people):
            friends = f":p{draw.randrange(people)} , :p{draw.randrange(people)}"
            file.write(f':p{n} a :Student ; :name "Person {n}" ; :studiesAt :u{n % UNIVERSITIES} ; :friend {friends} .\n')


def seconds_of(cluster: Cluster, requests: list[tuple[str, str]]) -> float:
    """A request is a regime and a query, or an empty regime and an update."""
    before = cluster.cpu_seconds()
    for regime, text in requests:
        path, headers = (f"/sparql?entailment={regime}", QUERY_HEADERS) if regime else ("/sparql", UPDATE_HEADERS)
        cluster.text(1, "POST", path, PREFIXES + text, headers)
    return cluster.cpu_seconds() - before


def time_lookups(cluster: Cluster, regime: str, queries: list[str], with_writes: bool) -> float:
    """Returns the seconds for one look-up."""
    if not with_writes:
        return seconds_of(cluster, [(regime, query) for query in queries]) / len(queries)
    writes = [("", "INSERT { :log :saw ?id } WHERE { BIND(STRUUID() AS ?id) }")] * len(queries)
    mixed = [request for write, query in zip(writes, queries) for request in (write, (regime, query))]
    return (seconds_of(cluster, mixed) - seconds_of(cluster, writes)) / len(queries)


def queries_of(name: str, options: argparse.Namespace) -> list[str]:
    people = options.size // TRIPLES_OF_A_PERSON
    return [f"SELECT ?o {{ :p{n * 7919 % people} {LOOKUPS[name][0]} ?o }}" for n in range(options.lookups)]


def medians_of(cluster: Cluster, queries: list[str], with_writes: bool, rounds: int) -> list[float]:
    turns = take_turns(REGIMES, lambda one: time_lookups(cluster, one, queries, with_writes), rounds)
    return [statistics.median(times) for times in turns]


def compare_lookups(cluster: Cluster, options: argparse.Namespace) -> None:
    cluster.update(1, f"{PREFIXES} INSERT DATA {{ GRAPH :ontology {{ {ONTOLOGY} }} }}")
    say(f"{'look-up':20} {'plain us':>8} {'rdfs':>6} {'owl2-rl':>8}")
    for name, with_writes in [*((name, False) for name in LOOKUPS), ("types", True)]:
        queries = queries_of(name, options)
        for regime in REGIMES[1:]:
            answer = cluster.text(1, "POST", f"/sparql?entailment={regime}", PREFIXES + queries[0], QUERY_HEADERS)
            require(LOOKUPS[name][1] in answer, f"{name} under {regime}: {answer}")
        plain, rdfs, owl = medians_of(cluster, queries, with_writes, options.rounds)
        title = f"{name} after a write" if with_writes else name
        say(f"{title:20} {plain * 1e6:8.0f} {rdfs / plain:6.2f} {owl / plain:8.2f}")


def ratios_with(cluster: Cluster, path: pathlib.Path, options: argparse.Namespace) -> list[float]:
    cluster.update(1, "DROP NAMED")
    before = cluster.cpu_seconds()
    client = cluster.command_seconds("load", str(path), "--graph", "urn:q:ontology", "-e", cluster.endpoints())
    loading = client + cluster.cpu_seconds() - before
    first = queries_of("types", options)[0]
    ratios = [seconds_of(cluster, [(regime, first)]) / loading for regime in REGIMES[1:]]
    for name in "types", "underived":
        plain, *inferred = medians_of(cluster, queries_of(name, options), False, options.rounds)
        ratios += [seconds / plain for seconds in inferred]
    return ratios


def compare_ontologies(cluster: Cluster, options: argparse.Namespace) -> None:
    def say_row(title: str, ratios: Iterable[float]) -> None:
        say(f"{title:20}" + "".join(f"{ratio:10.2f}" for ratio in ratios))

    say(" " * 20 + "".join(f"{title:>20}" for title in ("first query", "types", "underived")))
    say(f"{'ontology':20}" + 3 * "".join(f"{regime:>10}" for regime in REGIMES[1:]))
    rows = []
    for path in options.ontologies:
        rows.append(ratios_with(cluster, path, options))
        say_row(path.name, rows[-1])
    say_row("median", map(statistics.median, zip(*rows)))
    say_row("worst", map(max, zip(*rows)))


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=SETTLE_SECONDS_MAX)
    parser.add("--size", type=int, default=266_000, help="triples (266000)")
    parser.add("--lookups", type=int, default=2000, help="look-ups in each turn (2000)")
    parser.add("--ontologies", type=pathlib.Path, nargs="+", metavar="FILE", help="files to compare")
    options = parser.parse()
    with running(options.quadraft, 1) as cluster:
        write_data(cluster.folder / "people.ttl", options.size // TRIPLES_OF_A_PERSON)
        cluster.load(cluster.folder / "people.ttl")
        await_quiet(cluster.pids(), options.settle)
        (compare_ontologies if options.ontologies else compare_lookups)(cluster, options)


if __name__ == "__main__":
    run_checks(main)
