#!/usr/bin/env python3
"""Measures what the I/O threads take off the event loop, and what they cost a lone client.

    tools/bench/io_threads.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

Two clusters with TLS for clients take turns, one with `io-threads 1` and one with threads. In each
turn many clients write and read, and after each load one client does the same alone. Each figure
is the median over the turns. The shares are of processor time, so they mean something even on a
machine with too few cores for the rates to rise.
"""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import typing

from harness import Arguments, compare_each, require, run_checks, say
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
    environment = os.environ | {"SSL_CERT_FILE": str(cluster.authority)}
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


def report(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        alone, threaded = (
            TlsCluster(stack, options.quadraft, True, None, options.nodes, ["--io-threads", count])
            for count in ("1", str(options.io_threads))
        )
        figures = compare_each(alone, threaded, lambda cluster: take_turn(cluster, options), options.rounds)
    say(f"{'':48}{'loop alone':>11}{'threads':>9}{'ratio':>7}  ratios of the turns")
    for name, both in figures.items():
        say(f"{name:48}{both.a:11.2f}{both.b:9.2f}{both.median_ratio:7.2f}  {both.spread()}")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "bench-http", nodes=1, clients=64, rounds=5, seconds=2)
    parser.add("--io-threads", type=int, default=3, help="the setting of the cluster with threads (3)")
    options = parser.parse(clients=2)
    report(options)


if __name__ == "__main__":
    run_checks(main)
