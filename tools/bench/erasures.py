#!/usr/bin/env python3
"""Measures an erasure on one real node, and what the erasure list adds to a restore, in one run.

    tools/bench/erasures.py --quadraft bazel-bin/tools/quadraft

The same backup is restored before and after its place has got the list. The restores' figures are
the command's processor time, as medians of all rounds.
"""

import argparse
import shutil
import statistics
import time

from harness import Arguments, Cluster, await_quiet, require, run_checks, running, say, write_triples

PERSON = "urn:bench:person"


def wall_seconds(cluster: Cluster, *words: str) -> float:
    begun = time.monotonic()
    cluster.cli(*words)
    return time.monotonic() - begun


def restore_seconds(cluster: Cluster, place: str, rounds: int) -> float:
    samples = []
    for _ in range(rounds):
        samples.append(cluster.command_seconds("backup", "restore", place, "--data", str(cluster.folder / "restored")))
        shutil.rmtree(cluster.folder / "restored")
    return statistics.median(samples)


def measure(cluster: Cluster, options: argparse.Namespace) -> None:
    data, place = cluster.folder / "data.nt", cluster.folder / "place"
    wall_seconds(cluster, "upgrade", "finalize")
    write_triples(data, options.quads)
    cluster.load(data)
    wall_seconds(cluster, "update", f"INSERT DATA {{ <{PERSON}> <urn:home> [ <urn:city> 'Ghent' ] }}")
    await_quiet(cluster.pids(), options.settle)
    wall_seconds(cluster, "backup", "create", str(place))
    plain = restore_seconds(cluster, str(place), options.rounds)
    deletion = wall_seconds(cluster, "erase", "--subject", PERSON, "--no-compact")
    compaction = wall_seconds(cluster, "compact", "--erase")
    wall_seconds(cluster, "backup", "confirm", str(place))
    require(any(place.glob("erasures-*.list")), "the place has no erasure list")
    listed = restore_seconds(cluster, str(place), options.rounds)
    say(f"{options.quads} quads")
    say(f"erasure: {deletion:.2f} s to find and delete, {compaction:.2f} s to compact")
    say(f"restore: {plain:.2f} processor seconds without a list, {listed:.2f} with one, "
        f"ratio {listed / plain:.2f}")


def main() -> None:
    options = Arguments(__doc__, "quadraft", quads=1_000_000, rounds=3, settle=60).parse(quads=1, rounds=1)
    with running(options.quadraft, 1) as cluster:
        measure(cluster, options)


if __name__ == "__main__":
    run_checks(main)
