#!/usr/bin/python3
"""Compares queries under the OBO Relation Ontology with the property paths that they equal.

    tools/bench/inference_chains.py --quadraft Q --ontology ro.owl

The facts are a tree of parts, and a process that occurs in each part. The ontology makes "part of"
transitive, gives it an inverse, and has a chain by which a process occurs in all wholes of its place.
The answers must be equal.
"""

import functools
import pathlib
import statistics

from harness import QUERY_HEADERS, Arguments, Cluster, require, run_checks, running, say, take_turns

PREFIXES = "PREFIX obo: <http://purl.obolibrary.org/obo/> PREFIX : <urn:q:> "
PART_OF, OCCURS_IN = "obo:BFO_0000050", "obo:BFO_0000066"
CHILDREN = 8


def patterns(parts: int) -> dict[str, tuple[str, str]]:
    """Returns the pattern under inference and the path, for each question."""
    questions = {
        "the ancestors of a part": (f":part{parts - 1} # ?y", PART_OF, f"{PART_OF}+"),
        "the places of a process": (f":process{parts - 1} # ?y", OCCURS_IN, f"{OCCURS_IN}/{PART_OF}*"),
        "the processes in a whole": ("?x # :part1", OCCURS_IN, f"{OCCURS_IN}/{PART_OF}*"),
        "all processes and places": ("?x # ?y", OCCURS_IN, f"{OCCURS_IN}/{PART_OF}*"),
    }
    return {name: (form.replace("#", link), form.replace("#", path)) for name, (form, link, path) in questions.items()}


def answer(cluster: Cluster, side: tuple[str, str]) -> list[str]:
    regime, pattern = side
    query = f"{PREFIXES} SELECT * {{ {pattern} }}"
    return sorted(cluster.text(1, "POST", f"/sparql?entailment={regime}", query, QUERY_HEADERS).splitlines())


def seconds_of(cluster: Cluster, runs: int, side: tuple[str, str]) -> float:
    before = cluster.cpu_seconds()
    for _ in range(runs):
        answer(cluster, side)
    return (cluster.cpu_seconds() - before) / runs


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3)
    parser.add("--ontology", type=pathlib.Path, required=True, help="the file ro.owl")
    parser.add("--parts", type=int, default=1000, help="the size of the tree (1000)")
    parser.add("--queries", type=int, default=30, help="the queries in each turn (30)")
    options = parser.parse()
    with running(options.quadraft, 1) as cluster:
        cluster.cli("load", str(options.ontology), "--graph", "urn:q:ontology", "--quiet")
        facts = (
            f":part{n} {PART_OF} :part{(n - 1) // CHILDREN} . :process{n} {OCCURS_IN} :part{n} ."
            for n in range(1, options.parts)
        )
        cluster.update(1, f"{PREFIXES} INSERT DATA {{ {' '.join(facts)} }}")
        say(f"{'question':26} {'rows':>6} {'path us':>8} {'ratio':>6}")
        for name, (pattern, path) in patterns(options.parts).items():
            sides = (("none", path), ("owl2-rl", pattern))
            expected, derived = (answer(cluster, side) for side in sides)
            require(derived == expected, f"{name}: {len(derived) - 1} rows instead of {len(expected) - 1}")
            turns = take_turns(sides, functools.partial(seconds_of, cluster, options.queries), options.rounds)
            plain, inferring = (statistics.median(times) for times in turns)
            say(f"{name:26} {len(expected) - 1:6} {plain * 1e6:8.0f} {inferring / plain:6.1f}")


if __name__ == "__main__":
    run_checks(main)
