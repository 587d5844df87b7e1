"""Generates the data and the queries of a benchmark, and measures what a query costs."""

import argparse
import math
import pathlib
import shutil
import subprocess
import time
import typing

from harness import QUERY_HEADERS, Cluster, Failure, cpu_seconds
from lib.six_nodes import ASKED_NODE, moved_bytes

QUIET_SECONDS_MAX = 60


class Cost(typing.NamedTuple):
    milliseconds: float
    kilobytes: float
    # The share of the processor time that the busiest node used.
    busiest_share: float = 1.0
    # The processor time of the first run, which finds the caches empty of this query.
    first_milliseconds: float = 0.0


def generate(options: argparse.Namespace, suite: str, *flags: str) -> str:
    command = [options.generate, suite, "--triples", str(options.triples), *flags]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def queries_of(options: argparse.Namespace, suite: str) -> dict[str, str]:
    path = pathlib.Path(__file__).parents[1] / "peers" / f"{suite}.txt"
    return queries_in(options, suite, path)


def queries_in(options: argparse.Namespace, suite: str, path: pathlib.Path) -> dict[str, str]:
    prefixes, *parts = generate(options, suite, "--queries", str(path)).split("\n## ")
    return {name: f"{prefixes}\n{body}" for name, body in (part.split("\n", 1) for part in parts)}


def measure(cluster: Cluster, query: str, seconds: float, timeout: float = 0) -> Cost:
    """Leaves the answer in the cluster's folder. A first run warms up, unless it takes long.

    `timeout` limits each run, in seconds. With 0, the node's own limit applies.
    """
    path = f"/sparql?timeout={math.ceil(timeout * 1000)}"
    for warming in (True, False):
        moved, runs = moved_bytes(cluster), 0
        begun, before = time.monotonic(), cpu_seconds(cluster.pids())
        while runs == 0 or (not warming and time.monotonic() < begun + seconds):
            with cluster.request(ASKED_NODE, "POST", path, query, QUERY_HEADERS) as answer:
                if answer.status != 200:
                    failure = Failure(answer.read().decode().strip() or answer.status)
                    failure.add_note(query)
                    raise failure
                with open(cluster.folder / "answer.csv", "wb") as file:
                    shutil.copyfileobj(answer, file)
            runs += 1
        used = [after - before[pid] for pid, after in cpu_seconds(before).items()]
        if warming:
            first = 1000 * sum(used)
        if time.monotonic() > begun + 1:
            break
    moved = moved_bytes(cluster) - moved
    return Cost(1000 * sum(used) / runs, moved / runs / 1000, max(used) / sum(used), first)
