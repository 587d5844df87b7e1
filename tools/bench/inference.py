#!/usr/bin/python3
"""Compares the processor time of look-ups with and without inference, on one node.

    tools/bench/inference.py --quadraft Q

In the rows "after a write", an unrelated update precedes each look-up, so that the node reads the
ontology again. The time of the updates is measured apart and subtracted.
"""

import pathlib
import random
import statistics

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


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=SETTLE_SECONDS_MAX)
    parser.add("--size", type=int, default=266_000, help="triples (266000)")
    parser.add("--lookups", type=int, default=2000, help="look-ups in each turn (2000)")
    options = parser.parse()
    people = options.size // TRIPLES_OF_A_PERSON
    with running(options.quadraft, 1) as cluster:
        write_data(cluster.folder / "people.ttl", people)
        cluster.load(cluster.folder / "people.ttl")
        cluster.update(1, f"{PREFIXES} INSERT DATA {{ GRAPH :ontology {{ {ONTOLOGY} }} }}")
        await_quiet(cluster.pids(), options.settle)
        say(f"{'look-up':20} {'plain us':>8} {'rdfs':>6} {'owl2-rl':>8}")
        for name, with_writes in [*((name, False) for name in LOOKUPS), ("types", True)]:
            predicate, expected = LOOKUPS[name]
            queries = [f"SELECT ?o {{ :p{n * 7919 % people} {predicate} ?o }}" for n in range(options.lookups)]
            for regime in REGIMES[1:]:
                answer = cluster.text(1, "POST", f"/sparql?entailment={regime}", PREFIXES + queries[0], QUERY_HEADERS)
                require(expected in answer, f"{name} under {regime}: {answer}")
            turns = take_turns(REGIMES, lambda one: time_lookups(cluster, one, queries, with_writes), options.rounds)
            plain, rdfs, owl = (statistics.median(times) for times in turns)
            title = f"{name} after a write" if with_writes else name
            say(f"{title:20} {plain * 1e6:8.0f} {rdfs / plain:6.2f} {owl / plain:8.2f}")


if __name__ == "__main__":
    run_checks(main)
