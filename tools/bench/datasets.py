#!/usr/bin/python3
"""Compares the processor time of a small dataset's queries among many datasets and alone.

    tools/bench/datasets.py --quadraft Q

The nodes run at once and take turns. All datasets have the same subjects, predicates and graphs.
The last rows compare `ds` among those datasets with `ds` on a node that has no other.
"""

import contextlib
import functools

from harness import QUERY_HEADERS, Arguments, Cluster, await_quiet, compare, require, run_checks, say

PEOPLE = 100
QUERIES = {
    "look-up": "SELECT ?o { :p%d :name ?o }",
    "join": "SELECT ?name { :p%d :knows ?a . ?a :knows ?b . ?b :name ?name }",
    "aggregate": "SELECT (AVG(?age) AS ?mean) { ?s a :Person ; :age ?age FILTER(?s != :p%d) }",
    "named graph": "SELECT ?s ?o { GRAPH :notes { ?s :note ?o FILTER(?s != :p%d) } }",
    "any graph": "SELECT ?g ?o { GRAPH ?g { :p%d :note ?o } }",
}


def fill(cluster: Cluster, name: str) -> None:
    people = "".join(
        f':p{n} a :Person ; :name "Person {n}" ; :age {n} ; :knows :p{n * 7 % PEOPLE} , :p{(n + 1) % PEOPLE} .'
        f' :notes {{ :p{n} :note "a note in {name}" }}\n'
        for n in range(PEOPLE)
    )
    if name != "ds":
        cluster.text(1, "POST", f"/$/datasets?dbName={name}")
    cluster.text(1, "POST", f"/{name}/data", "PREFIX : <urn:q:>\n" + people, {"Content-Type": "application/trig"})


def seconds_of(cluster: Cluster, dataset: str, query: str, count: int, first: list[list[str]]) -> float:
    """The first turn fills `first` with its answers, and all later ones must give the same."""
    before = cluster.cpu_seconds()
    texts = [f"PREFIX : <urn:q:> {query % (n % PEOPLE)}" for n in range(count)]
    answers = [cluster.text(1, "POST", f"/{dataset}/sparql", text, QUERY_HEADERS) for text in texts]
    seconds, rows = cluster.cpu_seconds() - before, [sorted(answer.splitlines()) for answer in answers]
    first[:] = first or rows
    require(rows == first and len(rows[0]) > 1, f"{query}: {rows[0]} is not {first[0]}")
    return seconds / count


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=30)
    parser.add("--datasets", type=int, default=1000, help="datasets of the crowded node (1000)")
    parser.add("--queries", type=int, default=1000, help="queries in each turn (1000)")
    options = parser.parse()
    with contextlib.ExitStack() as stack:
        alone, only_ds, crowded = (Cluster(stack, options.quadraft, 1) for _ in range(3))
        for cluster, names in ((alone, ["d0"]), (only_ds, ["ds"]), (crowded, ["ds", *(f"d{n}" for n in range(options.datasets))])):
            cluster.found(1)
            cluster.finalize()
            for name in names:
                fill(cluster, name)
        await_quiet(crowded.pids(), options.settle)
        say(f"{'query':18} {'alone us':>8} {'ratio':>6}")
        for lone, dataset, suffix in ((alone, "d0", ""), (only_ds, "ds", " in ds")):
            for name, query in QUERIES.items():
                measure = functools.partial(seconds_of, dataset=dataset, query=query, count=options.queries, first=[])
                times = compare(lone, crowded, measure, options.rounds, name + suffix)
                say(f"{name + suffix:18} {times.a * 1e6:8.0f} {times.ratio_of_medians:6.2f}")


if __name__ == "__main__":
    run_checks(main)
