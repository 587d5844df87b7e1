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
import json
import pathlib
import random
import statistics
import subprocess
import sys
import threading
import time

from real_cluster import Cluster, await_quiet, require, run_checks, say, temporary_folder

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
    command = [options.bench_http, "--endpoints", cluster.endpoints().replace("http://", "")]
    command += ["--clients", str(options.clients), "--seconds", str(options.seconds)]
    command += ["--warm-up", "0.5", "--only", "write", "-o", "json"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
    run = json.loads(done.stdout)[0]
    require(run["ok"] and not run["errors"], f"bench-http reports {run}")
    return float(run["ok"] / run["seconds"])


def rate_in_sweeps(options: argparse.Namespace, cluster: Cluster) -> float:
    """A new rotation begins as soon as any node has finished the one before."""
    stop = threading.Event()

    def keep_rotating() -> None:
        while not stop.wait(SWEEP_POLL_SECONDS):
            if any(node["state"] == "encrypted" for node in cluster.get(1, "/keys")["nodes"]):
                cluster.text(1, "POST", "/keys/rotate")

    before, began = cluster.total("quadraft_key_sweep_bytes_total"), time.monotonic()
    cluster.text(1, "POST", "/keys/rotate")
    operator = threading.Thread(target=keep_rotating)
    operator.start()
    try:
        rate = write_rate(options, cluster)
    finally:
        stop.set()
        operator.join()
    copied = cluster.total("quadraft_key_sweep_bytes_total") - before
    require(copied > 0, "no sweep has run")
    speed = copied / len(cluster.nodes()) / (time.monotonic() - began) / 1e6
    say(f"  each node's sweep copied {speed:.1f} MB/s")
    cluster.run("keys", "status", "--wait", "-e", cluster.endpoints())
    return rate


def cold_rate(options: argparse.Namespace, cluster: Cluster, answers: list[object]) -> float:
    """The first cluster fills `answers`, and all later ones must give the same."""
    times = []
    for _ in range(options.restarts):
        cluster.stop(1)
        cluster.start(1)
        cluster.wait_until_ready()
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
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(options.nodes, *flags)
        cluster.wait_for("the formats are new", lambda: cluster.get(1, "/upgrade")["finalized"])
        require(cluster.metric(1, "quadraft_encrypted") == bool(flags), "the encryption differs")
        began = time.monotonic()
        cluster.load(data)
        figures = {"load": options.quads / (time.monotonic() - began)}
        cluster.run("compact", "-e", cluster.endpoints())
        await_quiet(cluster.pids(), options.settle)
        figures["disk"] = cluster.disk_bytes(1) / 1e6
        figures["cold queries"] = cold_rate(options, cluster, answers)
        figures["writes"] = write_rate(options, cluster)
        # Both clusters write a second time, because the first writes leave work behind.
        second = rate_in_sweeps if flags else write_rate
        figures["writes in a sweep"] = second(options, cluster)
    return figures


def report(plain: list[Figures], sealed: list[Figures]) -> list[str]:
    """Prints the medians and the range of the rounds' ratios, and returns the missed goals."""
    missed = []
    say(f"{'':18} {'plain':>12} {'encrypted':>12} {'':9} {'ratio':>6}  range        goal")
    for name, (unit, least, most) in GOALS.items():
        ratios = [one[name] / other[name] for one, other in zip(sealed, plain)]
        ratio = statistics.median(ratios)
        medians = [statistics.median(one[name] for one in rounds) for rounds in (plain, sealed)]
        goal = f"at least {least}" if least else f"at most {most}"
        say(
            f"{name:18} {medians[0]:12,.2f} {medians[1]:12,.2f} {unit:9} {ratio:6.3f}"
            f"  {min(ratios):.3f}-{max(ratios):.3f}  {goal}"
        )
        if (least and ratio < least) or (most and ratio > most):
            missed.append(name)
    return missed


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", required=True, help="the load generator")
    add("--quads", type=int, default=1_000_000, help="the size of the dataset (1,000,000)")
    add("--nodes", type=int, default=3, help="the size of each cluster (3)")
    add("--clients", type=int, default=64, help="the clients that write (64)")
    add("--seconds", type=float, default=5, help="the length of each run of writes (5)")
    add("--restarts", type=int, default=3, help="the runs of the cold queries in a round (3)")
    add("--rounds", type=int, default=3, help="the rounds (3)")
    add("--settle", type=float, default=30, help="seconds to await an idle node (30)")
    add("--check", action="store_true", help="fails if a goal is missed")
    options = parser.parse_args()
    if options.quads < PREDICATES or min(options.rounds, options.restarts, options.nodes) < 1:
        parser.error(f"--quads must be at least {PREDICATES}, and the other counts at least 1")
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(stack)
        data, key = folder / "data.ttl", folder / "master.key"
        write_data(data, options.quads // PREDICATES)
        key.touch(mode=0o600)
        key.write_bytes(subprocess.check_output([options.quadraft, "keys", "generate"]))
        flags = ["--master-key", f"file:{key}", "--encryption", "on"]
        kinds: dict[str, list[str]] = {"plain": [], "encrypted": flags}
        figures: dict[str, list[Figures]] = {kind: [] for kind in kinds}
        answers: list[object] = []
        for number in range(options.rounds):
            for kind in sorted(kinds, reverse=number % 2 == 0):
                say(f"Round {number + 1}, {kind}")
                figures[kind].append(measure(options, data, kinds[kind], answers))
    missed = report(figures["plain"], figures["encrypted"])
    say(f"These goals are missed: {', '.join(missed)}." if missed else "All goals are met.")
    require(not (missed and options.check), "a goal is missed")


if __name__ == "__main__":
    sys.exit(run_checks(main))
