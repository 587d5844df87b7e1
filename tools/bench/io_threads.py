#!/usr/bin/env python3
"""Measures what the I/O threads take off the event loop, and what they cost a lone client.

    tools/bench/io_threads.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

Two clusters with TLS for clients take turns, one with `io-threads 1` and one with threads. In each
turn many clients write and read, and after each load one client does the same alone. Each figure
is the median over the turns. The shares are of processor time, so they mean something even on a
machine with too few cores for the rates to rise.
"""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import typing

from real_cluster import require, run_checks, say
from tls_cost import TlsCluster

Figures = dict[str, float]


class Times(typing.NamedTuple):
    """The processor time of all nodes so far, in seconds."""

    loops: float
    whole: float


def times_of(cluster: TlsCluster) -> Times:
    # The event loop is the first thread of its process.
    paths = [pathlib.Path(f"/proc/{pid}/task/{pid}/schedstat") for pid in cluster.pids()]
    loops_ns = sum(int(path.read_text().split()[0]) for path in paths)
    return Times(loops_ns / 1e9, cluster.cpu_seconds())


def take_turn(cluster: TlsCluster, options: argparse.Namespace) -> Figures:
    command = [options.bench_http, "--endpoints", cluster.endpoints(), "-o", "json"]
    command += ["--clients", f"{options.clients},1", "--seconds", str(options.seconds)]
    command += ["--warm-up", "0"]
    environment = os.environ | {"SSL_CERT_FILE": cluster.authority}
    output = b""
    times = [times_of(cluster)]
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, bufsize=0) as bench:
        assert bench.stdout is not None
        # The program prints a row as soon as its run has ended, and then begins the next run.
        while piece := bench.stdout.read(1 << 16):
            output += piece
            times += [times_of(cluster)] * (output.count(b'"what"') + 1 - len(times))
    require(bench.returncode == 0, f"bench-http failed: {output.decode()}")
    figures = {}
    for row, before, after in zip(json.loads(output), times, times[1:]):
        require(row["errors"] == 0, f"requests have failed: {row}")
        what = row["what"]
        if row["clients"] == 1:
            figures[f"lone {what}: median latency, µs"] = row["p50_ms"] * 1e3
            continue
        loops, whole = after.loops - before.loops, after.whole - before.whole
        figures[f"{what}s: the loop's share of the processor time"] = loops / whole
        figures[f"{what}s: the loop's time for one, µs"] = loops / row["ok"] * 1e6
        figures[f"{what}s: all threads' time for one, µs"] = whole / row["ok"] * 1e6
        figures[f"{what}s: thousands a second"] = row["per_second"] / 1e3
    return figures


def compare(options: argparse.Namespace) -> None:
    turns: dict[str, list[tuple[float, float]]] = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        alone, threaded = (
            TlsCluster(stack, options.quadraft, True, None, options.nodes, ["--io-threads", count])
            for count in ("1", str(options.io_threads))
        )
        for _ in range(options.turns):
            without, with_them = take_turn(alone, options), take_turn(threaded, options)
            for name, figure in without.items():
                turns[name].append((figure, with_them[name]))
    say(f"{'':48}{'loop alone':>11}{'threads':>9}{'ratio':>7}  ratios of the turns")
    for name, pairs in turns.items():
        before, after = (statistics.median(column) for column in zip(*pairs))
        ratios = [second / first for first, second in pairs]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        say(f"{name:48}{before:11.2f}{after:9.2f}{statistics.median(ratios):7.2f}  {spread}")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", required=True, help="the program //tools/bench:bench-http")
    add("--nodes", type=int, default=1, help="the nodes of each cluster (1)")
    add("--io-threads", type=int, default=3, help="the setting of the cluster with threads (3)")
    add("--clients", type=int, default=64, help="the connections of a load, at least 2 (64)")
    add("--turns", type=int, default=5, help="the turns of each cluster (5)")
    add("--seconds", type=float, default=2, help="the length of each of a turn's four runs (2)")
    options = parser.parse_args()
    if options.clients < 2:
        parser.error("--clients must be at least 2")
    compare(options)


if __name__ == "__main__":
    sys.exit(run_checks(main))
