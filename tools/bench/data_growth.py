#!/usr/bin/env python3
"""Measures how the processor time of each query grows with the data, on one node.

    tools/bench/data_growth.py --quadraft Q --generate G --keep /var/tmp/bench-data

Two nodes load a suite from a pipe, by default Sparqloscope with 5 and with 50 million triples.
They answer each query in turn. A time is the best of several runs, so it is that of a warm cache,
and the first run on the larger data is shown beside it. The summary covers the queries that take
long enough on the larger data for the fixed cost of a request not to matter.
"""

import argparse
import contextlib
import pathlib
import shutil
import statistics

from harness import QUERY_HEADERS, Arguments, Cluster, Failure, await_quiet, run_checks, say
from lib.suites import QUIET_SECONDS_MAX, queries_in
from peers import suites

LONG_QUERY_MS = 10
# The cache may admit the blocks of a long scan only on their second miss.
WARMING_RUNS = 2
WORST_QUERIES = 5
PIECE_BYTES = 1 << 20


class LoadedNode(Cluster):
    """One node with the data of a suite. It keeps its store where peers/run does."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace, suite: str) -> None:
        super().__init__(stack, options.quadraft, 1)
        self.store = pathlib.Path(options.keep or self.folder, f"{suite}-{options.triples}", "ours")
        self.store.parent.mkdir(parents=True, exist_ok=True)
        loaded = self.store.with_suffix(".done")
        if not loaded.exists():
            shutil.rmtree(self.store, ignore_errors=True)
        self.found(1)
        if not loaded.exists():
            syntax = suites.data_name(suite).rpartition(".")[2]
            self.load_generated([options.generate, suite, "--triples", str(options.triples)], syntax)
            loaded.touch()

    def data(self, node: int) -> pathlib.Path:
        return self.store

    def milliseconds(self, query: str, options: argparse.Namespace) -> list[float]:
        """Returns the processor time of each run."""
        times: list[float] = []
        while len(times) <= WARMING_RUNS or (
            len(times) < options.runs and sum(times[WARMING_RUNS:]) < options.repeat_ms
        ):
            before = self.cpu_seconds()
            with self.request(1, "POST", "/sparql", query, QUERY_HEADERS) as answer:
                if answer.status != 200:
                    raise Failure(f"{answer.read().decode().strip()}\n{query}")
                while answer.read(PIECE_BYTES):
                    pass
            times.append(1000 * (self.cpu_seconds() - before))
        return times


def compare(options: argparse.Namespace, suite: str, chosen: suites.Chosen) -> None:
    larger = argparse.Namespace(**vars(options) | {"triples": options.triples * options.factor})
    ratios = {}
    with contextlib.ExitStack() as stack:
        small, large = LoadedNode(stack, options, suite), LoadedNode(stack, larger, suite)
        await_quiet(small.pids() + large.pids(), options.settle)
        say(f"| {suite} | {options.triples:,}, ms | {larger.triples:,}, ms | first run | ratio |")
        say("| --- | --- | --- | --- | --- |")
        for path, names in chosen.items():
            for_small, for_large = queries_in(options, suite, path), queries_in(larger, suite, path)
            for name in names:
                base = min(small.milliseconds(for_small[name], options))
                times = large.milliseconds(for_large[name], options)
                best = min(times)
                say(f"| {name} | {base:,.1f} | {best:,.1f} | {times[0]:,.0f} | {best / base:.1f} |")
                if best >= LONG_QUERY_MS:
                    ratios[f"{suites.title(suite, path)}/{name}"] = best / base
    if ratios:
        mean = statistics.geometric_mean(ratios.values())
        say(f"\n{len(ratios)} queries of at least {LONG_QUERY_MS} ms: {mean:.1f} by geometric mean")
        for name, ratio in sorted(ratios.items(), key=lambda one: -one[1])[:WORST_QUERIES]:
            say(f"- {name}: {ratio:.1f}")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", settle=QUIET_SECONDS_MAX)
    parser.add("--only", default="sparqloscope", help="SUITE or SUITE/REGEX (sparqloscope)")
    parser.add("--file", help="a file with other queries for the suite")
    parser.add("--triples", type=int, default=5_000_000, help="the size of the smaller data (5,000,000)")
    parser.add("--factor", type=int, default=10, help="the larger data is so many times as large (10)")
    parser.add("--keep", metavar="DIR", help="keeps the loaded stores there for the next time")
    parser.add("--runs", type=int, default=6, help="the most runs of a query; it has at least 3 (6)")
    parser.add("--repeat-ms", type=float, default=200, help="how long warm runs are repeated (200)")
    options = parser.parse()
    try:
        selection = suites.choose(
            options.only, options.file, [], lambda suite, path: queries_in(options, suite, path)
        )
    except suites.SelectionError as error:
        parser.error(str(error))
    for suite, chosen in selection.items():
        compare(options, suite, chosen)


if __name__ == "__main__":
    run_checks(main)
