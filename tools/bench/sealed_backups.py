#!/usr/bin/env python3
"""Compares the processor time of sealed and plain full backups of one real node, in one run.

    tools/bench/sealed_backups.py --quadraft bazel-bin/tools/quadraft

Only the command seals, so the bound applies to its time alone. Sealing comes after compression, and
--data random therefore shows its highest cost. The figures are the medians of all rounds.
"""

import argparse
import secrets
import shutil

from harness import Arguments, Cluster, await_quiet, compare_each, require, run_checks, running, say
from harness import write_random_texts, write_triples

RANDOM_LITERAL_BYTES = 100
CREATE = "create, the command"


def measure_once(cluster: Cluster, flags: list[str]) -> dict[str, float]:
    place = cluster.folder / "place"
    node_before = cluster.cpu_seconds()
    create = cluster.command_seconds("backup", "create", str(place), "-e", cluster.endpoints(), *flags)
    node = cluster.cpu_seconds() - node_before
    require((place / "000001/key").exists() == bool(flags), "the wrong backup is sealed")
    verify = cluster.command_seconds("backup", "verify", str(place), "--scratch", str(cluster.folder), *flags)
    megabytes = sum(path.stat().st_size for path in place.rglob("*") if path.is_file()) / 1e6
    shutil.rmtree(place)
    return {CREATE: create, "create, with the node": create + node, "verify": verify,
            "stored MB": megabytes}


def report(cluster: Cluster, options: argparse.Namespace) -> None:
    data = cluster.folder / "data.nt"
    if options.data == "random":
        write_random_texts(data, options.quads, RANDOM_LITERAL_BYTES)
    else:
        write_triples(data, options.quads)
    cluster.load(data)
    await_quiet(cluster.pids(), options.settle)
    sealed = ["--backup-key", f"file:{cluster.secret_file('backup.key', secrets.token_hex(32))}"]
    figures = compare_each(False, True, lambda seals: measure_once(cluster, sealed if seals else []), options.rounds)
    say(f"{options.quads} quads of {options.data} data, processor seconds, {options.rounds} rounds")
    say(f"{'':24}{'plain':>9}{'sealed':>9}{'ratio':>7}")
    for what, both in figures.items():
        say(f"{what:24}{both.a:9.3f}{both.b:9.3f}{both.ratio_of_medians:7.2f}")
    require(figures[CREATE].ratio_of_medians <= options.bound, f"sealing costs more than {options.bound} times")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", quads=1_000_000, rounds=7, settle=60)
    parser.add("--data", choices=["regular", "random"], default="regular")
    parser.add("--bound", type=float, default=1.1, help="the highest ratio (1.1)")
    options = parser.parse(quads=1, rounds=1)
    with running(options.quadraft, 1) as cluster:
        report(cluster, options)


if __name__ == "__main__":
    run_checks(main)
