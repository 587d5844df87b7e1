#!/usr/bin/python3
"""Compares the processor time of Wikibase's label service with that of standard spellings.

    tools/bench/labels.py --quadraft Q [--items 100000]

Each item has a label and a description in some of twelve languages, and belongs to one of 100
classes. Both sides must give the same rows. The standard side is the faster of its spellings.
"""

import contextlib
import functools

from harness import QUERY_HEADERS, Arguments, Cluster, await_quiet, compare, require, run_checks, say

LANGUAGES = "en de fr es it nl pl ru ja zh ar sv".split()
ITEMS_PER_REQUEST = 20_000
# Each case has its projection, its pattern, its modifiers, the labelled variables and the languages.
CASES = {
    "one class": ("?x", "?x wdt:P31 wd:Q7", "", ["x"], ["en"]),
    "one class, two languages": ("?x", "?x wdt:P31 wd:Q7", "", ["x"], ["fr", "en"]),
    "two variables": ("?x ?y", "?x wdt:P31 wd:Q7 ; wdt:P50 ?y", "", ["x", "y"], ["fr", "en"]),
    "first 100": ("?x", "?x wdt:P1082 ?n", "ORDER BY DESC(?n) LIMIT 100", ["x"], ["fr", "en"]),
    "all items": ("?x", "?x wdt:P31 ?c", "", ["x"], ["en"]),
}


def item(n: int, items: int) -> str:
    texts = "".join(f' ; rdfs:label "item {n} in {tag}"@{tag} ; schema:description "about {n}"@{tag}'
                    for number, tag in enumerate(LANGUAGES) if (n // 100 + number) % 5)
    return f"wd:Q{n} wdt:P31 wd:Q{n % 100} ; wdt:P50 wd:Q{n * 7919 % items} ; wdt:P1082 {n * 31 % items}{texts} .\n"


def spellings(columns: str, pattern: str, modifiers: str, labelled: list[str], languages: list[str]) -> list[str]:
    """Returns the query with the service, and then the standard ones."""
    names = " ".join(f"?{name}Label" for name in labelled)
    service = f'SERVICE wikibase:label {{ bd:serviceParam wikibase:language "{",".join(languages)}" }}'
    optionals = " ".join(f'OPTIONAL {{ ?{name} rdfs:label ?{name}_{tag} FILTER(LANG(?{name}_{tag}) = "{tag}") }}'
                         for name in labelled for tag in languages)
    choices = " ".join(f'(COALESCE({", ".join(f"?{name}_{tag}" for tag in languages)}, STRAFTER(STR(?{name}), STR(wd:))) AS ?{name}Label)'
                       for name in labelled)
    return [f"SELECT {columns} {names} {{ {pattern} {service} }} {modifiers}",
            f"SELECT {columns} {choices} {{ {pattern} {optionals} }} {modifiers}",
            f"SELECT {columns} {choices} {{ {{ SELECT {columns} {{ {pattern} }} {modifiers} }} {optionals} }}"]


def seconds_of(query: str, cluster: Cluster, seconds: float) -> float:
    """Repeats the query until the node has worked for so long, and returns the time of one run."""
    before, runs = cluster.cpu_seconds(), 0
    while (used := cluster.cpu_seconds() - before) < seconds:
        cluster.text(1, "POST", "/sparql", query, QUERY_HEADERS)
        runs += 1
    return used / runs


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=30)
    parser.add("--items", type=int, default=100_000, help="items in the dataset (100000)")
    parser.add("--seconds", type=float, default=0.5, help="processor seconds of each turn (0.5)")
    options = parser.parse()
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft, 1).found(1)
        for first in range(0, options.items, ITEMS_PER_REQUEST):
            data = "".join(item(n, options.items) for n in range(first, min(options.items, first + ITEMS_PER_REQUEST)))
            cluster.text(1, "POST", "/update", f"INSERT DATA {{ {data} }}", {"Content-Type": "application/sparql-update"})
        await_quiet(cluster.pids(), options.settle)
        say(f"{'query':26} {'rows':>7} {'standard ms':>11} {'ratio':>6}")
        for name, case in CASES.items():
            service, *standard = spellings(*case)
            rows = [sorted(cluster.text(1, "POST", "/sparql", text, QUERY_HEADERS).splitlines()) for text in (service, *standard)]
            require(all(one == rows[0] for one in rows) and len(rows[0]) > 1, f"{name}: the spellings have different answers")
            measure = functools.partial(seconds_of, cluster=cluster, seconds=options.seconds)
            times = compare(min(standard, key=measure), service, measure, options.rounds, name)
            say(f"{name:26} {len(rows[0]) - 1:7} {times.a * 1e3:11.2f} {times.ratio_of_medians:6.2f}")


if __name__ == "__main__":
    run_checks(main)
