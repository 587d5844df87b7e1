#!/usr/bin/env python3
"""Measures what a ledger costs small writes and a load, on real nodes, in one run.

    tools/bench/ledger.py --quadraft bazel-bin/tools/quadraft --bench-http bazel-bin/tools/bench/bench-http

Two equal clusters take turns, one of them with a ledger of all graphs. A turn ends when the ledger
has a leaf for every write, so the nodes' processor time includes all of its work. The ratios are
the medians of all turns. Each cluster then loads the same file, and the script verifies a proof.
"""

import argparse
import contextlib
import time

from harness import Arguments, Cluster, Comparison, await_quiet, bench_writes, run_checks, say, take_turns
from harness import write_triples

GOAL = 0.8


def await_leaves(cluster: Cluster) -> None:
    """A proof without a moment gets 503 until the ledger has logged every earlier update."""
    def is_current() -> bool:
        return cluster.call(1, "POST", "/ledgers/all/proof", "<urn:no> <urn:such> 1").status == 404

    cluster.wait_for("the ledger has caught up", is_current)


def write(cluster: Cluster, options: argparse.Namespace, has_ledger: bool) -> tuple[float, float]:
    """Returns the writes per second, and the nodes' processor seconds for each."""
    used = cluster.cpu_seconds()
    run = bench_writes(options, cluster, warm_up=0)
    if has_ledger:
        await_leaves(cluster)
    await_quiet(cluster.pids(), options.settle)
    return run["per_second"], (cluster.cpu_seconds() - used) / run["ok"]


def compare_writes(plain: Cluster, logged: Cluster, options: argparse.Namespace) -> None:
    turns = take_turns((plain, logged), lambda cluster: write(cluster, options, cluster is logged), options.rounds)
    for (rate, cost), (rate_with, cost_with) in zip(*turns):
        say(f"writes: {rate:.0f}/s at {1e6 * cost:.1f} us without a ledger, "
            f"{rate_with:.0f}/s at {1e6 * cost_with:.1f} us with one")
    rates = Comparison("rate", *([rate for rate, _ in side] for side in turns))
    costs = Comparison("processor time", *([cost for _, cost in side] for side in turns))
    say(f"writes keep {rates.median_ratio:.2f} of their rate (the goal is {GOAL}), "
        f"and take {costs.median_ratio:.2f} times the processor time")


def compare_loads(plain: Cluster, logged: Cluster, options: argparse.Namespace) -> None:
    data = plain.folder / "data.nt"
    write_triples(data, options.quads)
    for cluster, name in ((plain, "without a ledger"), (logged, "with one")):
        began, used, size = time.monotonic(), cluster.cpu_seconds(), cluster.disk_bytes(1, "state")
        cluster.load(data)
        loaded = time.monotonic() - began
        if cluster is logged:
            await_leaves(cluster)
        ended = time.monotonic() - began
        await_quiet(cluster.pids(), options.settle)
        say(f"load of {options.quads} quads {name}: {loaded:.1f} s, all done after {ended:.1f} s, "
            f"{cluster.cpu_seconds() - used:.1f} processor seconds, "
            f"{(cluster.disk_bytes(1, 'state') - size) / options.quads:.0f} bytes of state a quad, "
            f"{cluster.peak_memory_bytes(1) >> 20} MiB of memory at most")
    with data.open(encoding="utf-8") as lines:
        proof = logged.cli("ledger", "prove", "all", lines.readline())
    (logged.folder / "proof").write_text(proof + "\n", encoding="utf-8")
    key = logged.cli("ledger", "key", "all").strip()
    logged.run("ledger", "verify", str(logged.folder / "proof"), "--key", key)
    leaves = logged.get(1, "/ledgers/all")["tree"]["size"]
    say(f"a proof of a loaded quad among {leaves} leaves has {len(proof.encode()) + 1} bytes")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "bench-http", nodes=3, shards=1, clients=32, seconds=5, rounds=3, settle=10)
    parser.add("--quads", type=int, default=1_000_000, help="of the load; 0 for none (1000000)")
    options = parser.parse()
    with contextlib.ExitStack() as stack:
        plain, logged = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
        for cluster in (plain, logged):
            cluster.found(options.nodes, "--shards", str(options.shards))
            cluster.cli("upgrade", "finalize")
        logged.cli("ledger", "create", "all", "--all-graphs")
        if options.rounds > 0:
            compare_writes(plain, logged, options)
        if options.quads > 0:
            compare_loads(plain, logged, options)


if __name__ == "__main__":
    run_checks(main)
