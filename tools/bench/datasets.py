#!/usr/bin/python3
"""Compares the processor time of a small dataset's queries among many datasets and alone.

    tools/bench/datasets.py --quadraft Q

Both nodes run at once and take turns. All datasets have the same subjects, predicates and graphs.
"""

import argparse
import contextlib
import statistics
import sys

from real_cluster import QUERY_HEADERS, Cluster, await_quiet, require, run_checks, say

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
    cluster.text(1, "POST", f"/$/datasets?dbName={name}")
    cluster.text(1, "POST", f"/{name}/data", "PREFIX : <urn:q:>\n" + people, {"Content-Type": "application/trig"})


def answers_and_seconds(cluster: Cluster, query: str, count: int) -> tuple[list[list[str]], float]:
    before = cluster.cpu_seconds()
    texts = [f"PREFIX : <urn:q:> {query % (n % PEOPLE)}" for n in range(count)]
    answers = [cluster.text(1, "POST", "/d0/sparql", text, QUERY_HEADERS) for text in texts]
    return [sorted(answer.splitlines()) for answer in answers], (cluster.cpu_seconds() - before) / count


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quadraft", required=True, help="the program")
    parser.add_argument("--datasets", type=int, default=1000, help="datasets of the crowded node (1000)")
    parser.add_argument("--queries", type=int, default=1000, help="queries in each turn (1000)")
    parser.add_argument("--turns", type=int, default=3, help="measured turns of each case (3)")
    parser.add_argument("--settle", type=float, default=30, help="longest wait for an idle node (30)")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        alone, crowded = (Cluster(stack, options.quadraft, 1) for _ in range(2))
        for cluster, datasets in ((alone, 1), (crowded, options.datasets)):
            cluster.found(1)
            cluster.wait_for("the formats are final", lambda: cluster.run("upgrade", "finalize", "-e", cluster.endpoints()))
            for number in range(datasets):
                fill(cluster, f"d{number}")
        await_quiet(crowded.pids(), options.settle)
        say(f"{'query':12} {'alone us':>8} {'ratio':>6}")
        for name, query in QUERIES.items():
            turns = []
            for _ in range(options.turns):
                (expected, own), (answers, among) = (answers_and_seconds(one, query, options.queries) for one in (alone, crowded))
                require(answers == expected and len(answers[0]) > 1, f"{name}: {answers[0]} is not {expected[0]}")
                turns.append((own, among))
            own, among = (statistics.median([turn[side] for turn in turns]) for side in (0, 1))
            say(f"{name:12} {own * 1e6:8.0f} {among / own:6.2f}")


if __name__ == "__main__":
    sys.exit(run_checks(main))
