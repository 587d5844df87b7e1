#!/usr/bin/env python3
"""Measures an erasure on one real node, and what the erasure list adds to a restore, in one run.

    tools/bench/erasures.py --quadraft bazel-bin/tools/quadraft

The same backup is restored before and after its place has got the list. The restores' figures are
the command's processor time, as medians of all rounds.
"""

import argparse
import contextlib
import resource
import shutil
import statistics
import sys
import time

from lib.backups import write_triples
from real_cluster import Cluster, await_quiet, require, run_checks, say

PERSON = "urn:bench:person"


def wall_seconds(cluster: Cluster, *words: str) -> float:
    begun = time.monotonic()
    cluster.run(*words, "-e", cluster.endpoints())
    return time.monotonic() - begun


def restore_seconds(cluster: Cluster, place: str, rounds: int) -> float:
    samples = []
    for _ in range(rounds):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        cluster.run("backup", "restore", place, "--data", str(cluster.folder / "restored"))
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        samples.append(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)
        shutil.rmtree(cluster.folder / "restored")
    return statistics.median(samples)


def measure(cluster: Cluster, options: argparse.Namespace) -> None:
    data, place = cluster.folder / "data.nt", cluster.folder / "place"
    wall_seconds(cluster, "upgrade", "finalize")
    write_triples(data, options.quads)
    cluster.load(data)
    wall_seconds(cluster, "update", f"INSERT DATA {{ <{PERSON}> <urn:home> [ <urn:city> 'Ghent' ] }}")
    await_quiet([process.pid for process in cluster.processes.values()], options.settle)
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
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--quadraft", required=True, help="the program")
    parser.add_argument("--quads", type=int, default=1_000_000, help="(1000000)")
    parser.add_argument("--rounds", type=int, default=3, help="(3)")
    parser.add_argument("--settle", type=float, default=60, help="seconds at most after the load")
    options = parser.parse_args()
    if options.quads < 1 or options.rounds < 1:
        parser.error("--quads and --rounds must be at least 1")
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(1)
        measure(cluster, options)


if __name__ == "__main__":
    sys.exit(run_checks(main))
