#!/usr/bin/env python3
"""Measures what a ledger costs small writes and a load, on real nodes, in one run.

    tools/bench/ledger.py --quadraft bazel-bin/tools/quadraft --bench-http bazel-bin/tools/bench/bench-http

Two equal clusters take turns, one of them with a ledger of all graphs. A turn ends when the ledger
has a leaf for every write, so the nodes' processor time includes all of its work. The ratios are
the medians of all turns. Each cluster then loads the same file, and the script verifies a proof.
"""

import argparse
import contextlib
import json
import statistics
import subprocess
import sys
import time

from lib.backups import write_triples
from real_cluster import Cluster, await_quiet, require, run_checks, say

GOAL = 0.8


def ask(cluster: Cluster, *words: str) -> str:
    return cluster.run(*words, "-e", cluster.endpoints())


def await_leaves(cluster: Cluster) -> None:
    """A proof without a moment gets 503 until the ledger has logged every earlier update."""
    def is_current() -> bool:
        return cluster.call(1, "POST", "/ledgers/all/proof", "<urn:no> <urn:such> 1").status == 404

    cluster.wait_for("the ledger has caught up", is_current)


def write(cluster: Cluster, options: argparse.Namespace, has_ledger: bool) -> tuple[float, float]:
    """Returns the writes per second, and the nodes' processor seconds for each."""
    command = [options.bench_http, "--endpoints", cluster.endpoints().replace("http://", "")]
    command += ["--clients", str(options.clients), "--seconds", str(options.seconds)]
    command += ["--warm-up", "0", "--only", "write", "-o", "json"]
    used = cluster.cpu_seconds()
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
    run = json.loads(done.stdout)[0]
    require(run["ok"] and not run["errors"], f"bench-http reports {run}")
    if has_ledger:
        await_leaves(cluster)
    await_quiet(cluster.pids(), options.settle)
    return run["ok"] / run["seconds"], (cluster.cpu_seconds() - used) / run["ok"]


def compare_writes(plain: Cluster, logged: Cluster, options: argparse.Namespace) -> None:
    rates, costs = [], []
    for _ in range(options.turns):
        (rate, cost), (rate_with, cost_with) = write(plain, options, False), write(logged, options, True)
        say(f"writes: {rate:.0f}/s at {1e6 * cost:.1f} us without a ledger, "
            f"{rate_with:.0f}/s at {1e6 * cost_with:.1f} us with one")
        rates.append(rate_with / rate)
        costs.append(cost_with / cost)
    say(f"writes keep {statistics.median(rates):.2f} of their rate (the goal is {GOAL}), "
        f"and take {statistics.median(costs):.2f} times the processor time")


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
        proof = ask(logged, "ledger", "prove", "all", lines.readline())
    (logged.folder / "proof").write_text(proof + "\n", encoding="utf-8")
    key = ask(logged, "ledger", "key", "all").strip()
    logged.run("ledger", "verify", str(logged.folder / "proof"), "--key", key)
    leaves = logged.get(1, "/ledgers/all")["tree"]["size"]
    say(f"a proof of a loaded quad among {leaves} leaves has {len(proof.encode()) + 1} bytes")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--quadraft", required=True, help="the program")
    parser.add_argument("--bench-http", required=True, help="the program that sends the writes")
    parser.add_argument("--nodes", type=int, default=3, help="(3)")
    parser.add_argument("--shards", type=int, default=1, help="(1)")
    parser.add_argument("--clients", type=int, default=32, help="(32)")
    parser.add_argument("--seconds", type=float, default=5, help="of each turn (5)")
    parser.add_argument("--turns", type=int, default=3, help="(3)")
    parser.add_argument("--quads", type=int, default=1_000_000, help="of the load; 0 for none (1000000)")
    parser.add_argument("--settle", type=float, default=10, help="seconds at most after a turn (10)")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        plain, logged = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
        for cluster in (plain, logged):
            cluster.found(options.nodes, "--shards", str(options.shards))
            ask(cluster, "upgrade", "finalize")
        ask(logged, "ledger", "create", "all", "--all-graphs")
        if options.turns > 0:
            compare_writes(plain, logged, options)
        if options.quads > 0:
            compare_loads(plain, logged, options)


if __name__ == "__main__":
    sys.exit(run_checks(main))
