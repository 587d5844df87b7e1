#!/usr/bin/env python3
"""Compares the processor time of sealed and plain full backups of one real node, in one run.

    tools/bench/sealed_backups.py --quadraft bazel-bin/tools/quadraft

Only the command seals, so the bound applies to its time alone. Sealing comes after compression, and
--data random therefore shows its highest cost. The figures are the medians of all rounds.
"""

import argparse
import collections
import contextlib
import resource
import secrets
import shutil
import statistics
import sys

from lib.backups import write_triples
from real_cluster import (Cluster, await_quiet, cpu_seconds, require, run_checks, say,
                          write_random_texts)

RANDOM_LITERAL_BYTES = 100
CREATE = "create, the command"


def command_seconds(cluster: Cluster, *words: str) -> float:
    """Runs a command, and returns its processor time. A running node's time does not count."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    cluster.run(*words)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def measure_once(cluster: Cluster, pids: list[int], flags: list[str]) -> dict[str, float]:
    place = cluster.folder / "place"
    node_before = sum(cpu_seconds(pids).values())
    create = command_seconds(cluster, "backup", "create", str(place), "-e", cluster.endpoints(),
                             *flags)
    node = sum(cpu_seconds(pids).values()) - node_before
    require((place / "000001/key").exists() == bool(flags), "the wrong backup is sealed")
    verify = command_seconds(cluster, "backup", "verify", str(place), "--scratch",
                             str(cluster.folder), *flags)
    megabytes = sum(path.stat().st_size for path in place.rglob("*") if path.is_file()) / 1e6
    shutil.rmtree(place)
    return {CREATE: create, "create, with the node": create + node, "verify": verify,
            "stored MB": megabytes}


def compare(cluster: Cluster, options: argparse.Namespace) -> None:
    data, key = cluster.folder / "data.nt", cluster.folder / "backup.key"
    if options.data == "random":
        write_random_texts(data, options.quads, RANDOM_LITERAL_BYTES)
    else:
        write_triples(data, options.quads)
    cluster.load(data)
    pids = [process.pid for process in cluster.processes.values()]
    await_quiet(pids, options.settle)
    key.touch(mode=0o600)
    key.write_text(secrets.token_hex(32), encoding="ascii")
    kinds: list[tuple[str, list[str]]] = [("plain", []), ("sealed", ["--backup-key", f"file:{key}"])]
    samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
    for number in range(options.rounds):
        for kind, flags in kinds if number % 2 == 0 else kinds[::-1]:
            for what, value in measure_once(cluster, pids, flags).items():
                samples[what, kind].append(value)
    say(f"{options.quads} quads of {options.data} data, processor seconds, {options.rounds} rounds")
    say(f"{'':24}{'plain':>9}{'sealed':>9}{'ratio':>7}")
    ratios = {}
    for what in dict.fromkeys(what for what, _ in samples):
        plain, sealed = (statistics.median(samples[what, kind]) for kind, _ in kinds)
        ratios[what] = sealed / plain
        say(f"{what:24}{plain:9.3f}{sealed:9.3f}{ratios[what]:7.2f}")
    require(ratios[CREATE] <= options.bound, f"sealing costs more than {options.bound} times")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--quadraft", required=True, help="the program")
    parser.add_argument("--quads", type=int, default=1_000_000, help="(1000000)")
    parser.add_argument("--data", choices=["regular", "random"], default="regular")
    parser.add_argument("--rounds", type=int, default=7, help="(7)")
    parser.add_argument("--settle", type=float, default=60, help="seconds at most after the load")
    parser.add_argument("--bound", type=float, default=1.1, help="the highest ratio (1.1)")
    options = parser.parse_args()
    if options.quads < 1 or options.rounds < 1:
        parser.error("--quads and --rounds must be at least 1")
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(1)
        compare(cluster, options)


if __name__ == "__main__":
    sys.exit(run_checks(main))
