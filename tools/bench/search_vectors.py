#!/usr/bin/env python3
"""Compares the processor time of vector search in one node with that of pgvector.

    eval "$(tools/test_services)"
    tools/bench/search_vectors.py --quadraft bazel-bin/tools/quadraft [--vectors 10000]

Both systems get the same clustered vectors, and find the ten nearest by cosine over one open
connection. Three ratios are printed: exact search against pgvector's scan, probing against its HNSW
index, and the building of the two indexes. Each approximate search gets the lowest setting of a
ladder that reaches the recall. Without --quadraft, only pgvector is measured.

The exit code is 1 if the exact answers differ or a system cannot reach the recall.
"""

import argparse
import contextlib
import dataclasses
import functools
import math
import operator
import os
import random
from collections.abc import Callable, Sequence

from harness import Arguments, Client, Failure, await_quiet, cpu_seconds, require, run_checks, running, say
from lib.postgres import Postgres, find_extended_programs

PREDICATE = "http://example.org/embedding"
SUBJECT = "http://example.org/item/"
DATATYPE = "urn:quadraft:vector"
LIMIT = 10
RECALL = 0.95
# pgvector sums floats, so it may swap two neighbours that almost tie.
EXACT_RECALL = 0.99
WARM_UP_QUERIES = 10
VECTORS_PER_CLUSTER = 100
COPY_ROWS = 5000
PROBES = (1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 256)
EF_SEARCH = (10, 15, 20, 30, 40, 60, 80, 120, 160, 240, 320, 480, 1000)

# A search takes the text of a vector, and returns the numbers of the nearest.
Search = Callable[[str], set[int]]


def clustered_vectors(count: int, clusters: int, dimensions: int) -> list[str]:
    """Returns vectors of about the norm 1. Two of one cluster have a cosine of about 0.5."""
    generator = random.Random(1)
    deviation = 1 / math.sqrt(2 * dimensions)

    def draw(length: int) -> list[float]:
        return [generator.gauss(0, deviation) for _ in range(length)]

    centres = [draw(dimensions) for _ in range(clusters)]
    # Distinct stretches of one sequence are uncorrelated, and cost far fewer draws.
    noise = draw(count + dimensions)
    form = "[" + ",".join(["%.8f"] * dimensions) + "]"
    return [
        form % tuple(map(operator.add, generator.choice(centres), noise[at:at + dimensions]))
        for at in generator.sample(range(count), count)
    ]


@dataclasses.dataclass
class Timing:
    seconds: float
    answers: list[set[int]]

    def recall(self, exact: "Timing") -> float:
        found = sum(len(ours & best) for ours, best in zip(self.answers, exact.answers))
        return found / sum(map(len, exact.answers))


@dataclasses.dataclass
class Figures:
    exact: Timing
    approximate: Timing
    build_seconds: float


class Meter:
    """Measures the processor time of one system's processes."""

    def __init__(self, pids: list[int], queries: Sequence[str], settle_seconds: float) -> None:
        self.pids, self.queries, self.settle_seconds = pids, queries, settle_seconds

    def used(self) -> float:
        return sum(cpu_seconds(self.pids).values())

    def settle(self) -> None:
        await_quiet(self.pids, self.settle_seconds)

    def searches(self, search: Search) -> Timing:
        """Returns the time of one search. The warm-up has other vectors, so no cache has an answer."""
        for vector in self.queries[:WARM_UP_QUERIES]:
            search(vector)
        before = self.used()
        answers = [search(vector) for vector in self.queries[WARM_UP_QUERIES:]]
        seconds = self.used() - before
        require(all(len(answer) == LIMIT for answer in answers), f"an answer lacks {LIMIT} rows")
        return Timing(seconds / len(answers), answers)

    def climb(
        self, what: str, ladder: Sequence[int], search_with: Callable[[int], Search], exact: Timing
    ) -> Timing:
        for setting in ladder:
            timing = self.searches(search_with(setting))
            recall = timing.recall(exact)
            say(f"{what} {setting}: recall {recall:.3f}, {1000 * timing.seconds:.3f} ms")
            if recall >= RECALL:
                return timing
        raise Failure(f"{what} {ladder[-1]} does not reach a recall of {RECALL}")


def measure_pgvector(options: argparse.Namespace, vectors: list[str], queries: list[str]) -> Figures:
    with contextlib.ExitStack() as stack:
        postgres = Postgres(stack, options.postgres)
        postgres.execute("CREATE EXTENSION vector")
        postgres.execute(f"CREATE TABLE items (id int, embedding vector({options.dimensions}))")
        rows = [(str(number), vector) for number, vector in enumerate(vectors)]
        for begin in range(0, len(rows), COPY_ROWS):
            postgres.copy("items", rows[begin:begin + COPY_ROWS])
        postgres.execute("VACUUM ANALYZE items")
        postgres.execute("CHECKPOINT")
        meter = Meter(postgres.pids(), queries, options.settle)

        def select(vector: str) -> str:
            return f"SELECT id FROM items ORDER BY embedding <=> '{vector}' LIMIT {LIMIT}"

        def search(vector: str) -> set[int]:
            return {int(number) for (number,) in postgres.execute(select(vector))}

        def search_with(ef_search: int) -> Search:
            postgres.execute(f"SET hnsw.ef_search = {ef_search}", "SET enable_seqscan = off")
            plan = postgres.execute(f"EXPLAIN {select(queries[0])}")
            require("using hnsw" in str(plan), "PostgreSQL does not use its index")
            return search

        exact = meter.searches(search)
        # The graph fits in memory, and no worker ends before its time has been counted.
        postgres.execute("SET maintenance_work_mem = '1GB'", "SET max_parallel_maintenance_workers = 0")
        before = meter.used()
        postgres.execute("CREATE INDEX hnsw ON items USING hnsw (embedding vector_cosine_ops)")
        build_seconds = meter.used() - before
        say(f"pgvector: scan {1000 * exact.seconds:.3f} ms, HNSW built in {build_seconds:.2f} s")
        approximate = meter.climb("pgvector with ef_search", EF_SEARCH, search_with, exact)
    return Figures(exact, approximate, build_seconds)


def nearest(client: Client, option: str, vector: str) -> set[int]:
    arguments = f'<{PREDICATE}> "{vector}"^^<{DATATYPE}> {LIMIT} {option}'
    query = f"SELECT ?s {{ (?s ?score) <urn:quadraft:nearest> ({arguments}) }}"
    return {int(subject.removeprefix(SUBJECT)) for (subject,) in client.select(query)}


def measure_quadraft(options: argparse.Namespace, vectors: list[str], queries: list[str]) -> Figures:
    with running(options.quadraft, 1, "--shards", "1") as cluster:
        path = cluster.folder / "vectors.nt"
        with open(path, "w", encoding="utf-8") as file:
            for number, vector in enumerate(vectors):
                file.write(f'<{SUBJECT}{number}> <{PREDICATE}> "{vector}"^^<{DATATYPE}> .\n')
        cluster.load(path)
        path.unlink()
        meter = Meter(cluster.pids(), queries, options.settle)
        meter.settle()

        before = meter.used()
        definition = f"--vector --dimensions {options.dimensions} --metric cosine --predicate {PREDICATE}"
        cluster.cli("index", "create", "embeddings", *definition.split())
        build_seconds = meter.used() - before
        meter.settle()

        client = cluster.stack.enter_context(cluster.client(1))

        def search_with(probes: int) -> Search:
            return functools.partial(nearest, client, f'"probes:{probes}"')

        exact = meter.searches(functools.partial(nearest, client, ""))
        say(f"QuadRaft: exact {1000 * exact.seconds:.3f} ms, index built in {build_seconds:.2f} s")
        approximate = meter.climb("QuadRaft with probes", PROBES, search_with, exact)
    return Figures(exact, approximate, build_seconds)


def compare(options: argparse.Namespace) -> None:
    asked = WARM_UP_QUERIES + options.queries
    clusters = max(1, options.vectors // VECTORS_PER_CLUSTER)
    drawn = clustered_vectors(asked + options.vectors, clusters, options.dimensions)
    queries, vectors = drawn[:asked], drawn[asked:]
    say(f"{len(vectors):,} vectors of {options.dimensions} dimensions in {clusters:,} clusters")
    ours = measure_quadraft(options, vectors, queries) if options.quadraft else None
    theirs = measure_pgvector(options, vectors, queries)
    if ours is None:
        return
    shared = ours.exact.recall(theirs.exact)
    require(shared >= EXACT_RECALL, f"the exact answers share only {shared:.3f} of their rows")
    say("\n| processor time | QuadRaft | pgvector | ratio | goal |\n| --- | --- | --- | --- | --- |")
    for what, own, other, goal in (
        ("exact search", ours.exact.seconds, theirs.exact.seconds, 0.33),
        (f"search with a recall of {RECALL}", ours.approximate.seconds, theirs.approximate.seconds, 2),
        ("building the index", ours.build_seconds, theirs.build_seconds, 0.25),
    ):
        say(f"| {what} | {1000 * own:,.2f} ms | {1000 * other:,.2f} ms | {own / other:.2f} | {goal} |")


def main() -> None:
    parser = Arguments(__doc__, settle=120)
    parser.add("--quadraft", help="the program")
    parser.add("--vectors", type=int, default=100_000)
    parser.add("--dimensions", type=int, default=384)
    parser.add("--queries", type=int, default=200, help="how many searches are timed")
    options = parser.parse(vectors=LIMIT, dimensions=2, queries=1)
    options.postgres = find_extended_programs("vector")
    if options.postgres is None and "TEST_TMPDIR" in os.environ:
        say("SKIPPED: pgvector is not installed")
        return
    if options.postgres is None:
        parser.error('pgvector is not installed; run eval "$(tools/test_services)" first')
    compare(options)


if __name__ == "__main__":
    run_checks(main)
