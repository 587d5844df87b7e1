#!/usr/bin/env python3
"""Measures what encryption at rest costs, as ratios of encrypted to plain clusters in one run.

    tools/bench/sealing.py --quadraft bazel-bin/tools/quadraft \\
        --bench-http bazel-bin/tools/bench/bench-http

In each round a plain and an encrypted cluster take turns. Each loads the data, is compacted and
measured on the disk, answers queries right after restarts, and takes small writes. The encrypted one
then takes the same writes during rotations. A query is cold in that the node's caches are empty;
the system's page cache stays warm, which leaves decryption the largest share that it can have.
With --check, the exit code is 1 if a goal is missed.
"""

import argparse
import contextlib
import itertools
import pathlib
import random
import statistics
import subprocess
import threading
import time

from harness import Arguments, Cluster, Comparison, Workers, await_quiet, bench_writes, compare_each, report_goals
from harness import require, run_checks, running, say, temporary_folder

PREDICATES = 10
LOOKUPS = 300
SWEEP_POLL_SECONDS = 0.2
# Each figure has its unit, and the bounds of its ratio.
GOALS = {
    "load": ("quads/s", 0.95, None),
    "disk": ("MB", None, 1.02),
    "cold queries": ("sets/s", 0.9, None),
    "writes": ("writes/s", 0.95, None),
    "writes in a sweep": ("writes/s", 0.8, None),
}

Figures = dict[str, float]


def write_data(path: pathlib.Path, subjects: int) -> None:
    generator = random.Random(1)
    with open(path, "w", encoding="utf-8") as file:
        for subject in range(subjects):
            pairs = [f"<urn:p{n}> <urn:s{generator.randrange(subjects)}>" for n in range(2)]
            pairs += [f"<urn:p{n}> {generator.randrange(10**6)}" for n in range(2, PREDICATES - 2)]
            pairs += [f'<urn:text{n}> "{generator.randbytes(20).hex()}"' for n in range(2)]
            file.write(f"<urn:s{subject}> {' ; '.join(pairs)} .\n")


def cold_queries(subjects: int) -> list[str]:
    generator = random.Random(2)
    lookups = (generator.randrange(subjects) for _ in range(LOOKUPS))
    return [f"SELECT ?p ?o {{ <urn:s{subject}> ?p ?o }} ORDER BY ?p" for subject in lookups] + [
        "SELECT (SUM(?o) AS ?n) { ?s <urn:p2> ?o }",
        "SELECT (SUM(?b) AS ?n) { ?s <urn:p0> ?t . ?t <urn:p3> ?b }",
        'SELECT (COUNT(*) AS ?n) { ?s <urn:text0> ?o FILTER CONTAINS(?o, "abc") }',
    ]


def write_rate(options: argparse.Namespace, cluster: Cluster) -> float:
    return bench_writes(options, cluster, warm_up=0.5)["per_second"]


def rate_in_sweeps(options: argparse.Namespace, cluster: Cluster) -> float:
    """A new rotation begins as soon as any node has finished the one before."""

    def keep_rotating(node: int, stop: threading.Event) -> None:
        while not stop.wait(SWEEP_POLL_SECONDS):
            if any(one["state"] == "encrypted" for one in cluster.get(node, "/keys")["nodes"]):
                cluster.text(node, "POST", "/keys/rotate")

    before, began = cluster.total("quadraft_key_sweep_bytes_total"), time.monotonic()
    cluster.text(1, "POST", "/keys/rotate")
    operator = Workers(cluster.stack, keep_rotating, [1])
    rate = write_rate(options, cluster)
    operator.stop()
    copied = cluster.total("quadraft_key_sweep_bytes_total") - before
    require(copied > 0, "no sweep has run")
    speed = copied / len(cluster.nodes()) / (time.monotonic() - began) / 1e6
    say(f"  each node's sweep copied {speed:.1f} MB/s")
    cluster.cli("keys", "status", "--wait")
    return rate


def cold_rate(options: argparse.Namespace, cluster: Cluster, answers: list[object]) -> float:
    """The first cluster fills `answers`, and all later ones must give the same."""
    times = []
    for _ in range(options.restarts):
        cluster.restart(1)
        began = time.monotonic()
        found: list[object] = [
            cluster.select(1, query) for query in cold_queries(options.quads // PREDICATES)
        ]
        times.append(time.monotonic() - began)
        answers[:] = answers or found
        require(found == answers, "the answers differ between the clusters")
    return 1 / statistics.median(times)


def measure(
    options: argparse.Namespace, data: pathlib.Path, flags: list[str], answers: list[object]
) -> Figures:
    with running(options.quadraft, options.nodes, *flags) as cluster:
        cluster.await_formats()
        require(cluster.metric(1, "quadraft_encrypted") == bool(flags), "the encryption differs")
        began = time.monotonic()
        cluster.load(data)
        figures = {"load": options.quads / (time.monotonic() - began)}
        cluster.cli("compact")
        await_quiet(cluster.pids(), options.settle)
        figures["disk"] = cluster.disk_bytes(1) / 1e6
        figures["cold queries"] = cold_rate(options, cluster, answers)
        figures["writes"] = write_rate(options, cluster)
        # Both clusters write a second time, because the first writes leave work behind.
        second = rate_in_sweeps if flags else write_rate
        figures["writes in a sweep"] = second(options, cluster)
    return figures


def report(figures: dict[str, Comparison]) -> list[str]:
    """Prints the medians and the range of the rounds' ratios, and returns the missed goals."""
    missed = []
    say(f"{'':18} {'plain':>12} {'encrypted':>12} {'':9} {'ratio':>6}  range        goal")
    for name, (unit, least, most) in GOALS.items():
        both, ratio = figures[name], figures[name].median_ratio
        goal = f"at least {least}" if least else f"at most {most}"
        say(f"{name:18} {both.a:12,.2f} {both.b:12,.2f} {unit:9} {ratio:6.3f}  {both.spread(3, '-')}  {goal}")
        if (least and ratio < least) or (most and ratio > most):
            missed.append(name)
    return missed


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "bench-http", quads=1_000_000, nodes=3, clients=64, seconds=5, rounds=3, settle=30, goals=True)
    parser.add("--restarts", type=int, default=3, help="the runs of the cold queries in a round (3)")
    options = parser.parse(quads=PREDICATES, rounds=1, restarts=1, nodes=1)
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(stack)
        data, key = folder / "data.ttl", folder / "master.key"
        write_data(data, options.quads // PREDICATES)
        key.touch(mode=0o600)
        key.write_bytes(subprocess.check_output([options.quadraft, "keys", "generate"]))
        flags = ["--master-key", f"file:{key}", "--encryption", "on"]
        answers: list[object] = []
        turns = itertools.count()

        def take_turn(kind: str) -> Figures:
            say(f"Round {next(turns) // 2 + 1}, {kind}")
            return measure(options, data, flags if kind == "encrypted" else [], answers)

        missed = report(compare_each("plain", "encrypted", take_turn, options.rounds))
    report_goals(missed, options.check)


if __name__ == "__main__":
    run_checks(main)
