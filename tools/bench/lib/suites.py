"""Generates the data and the queries of a published benchmark, and measures what a query costs."""

import argparse
import pathlib
import shutil
import subprocess
import time
import typing

from lib.six_nodes import ASKED_NODE, moved_bytes
from real_cluster import QUERY_HEADERS, Cluster, require

QUIET_SECONDS_MAX = 60


class Cost(typing.NamedTuple):
    milliseconds: float
    kilobytes: float


def generate(options: argparse.Namespace, suite: str, *flags: str) -> str:
    command = [options.generate, suite, "--triples", str(options.triples), *flags]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def queries_of(options: argparse.Namespace, suite: str) -> dict[str, str]:
    path = pathlib.Path(__file__).parents[1] / "peers" / f"{suite}.txt"
    prefixes, *parts = generate(options, suite, "--queries", str(path)).split("\n## ")
    return {name: f"{prefixes}\n{body}" for name, body in (part.split("\n", 1) for part in parts)}


def measure(cluster: Cluster, query: str, seconds: float) -> Cost:
    """Leaves the answer in the cluster's folder. A first run warms up, unless it takes long."""
    for warming in (True, False):
        moved, runs = moved_bytes(cluster, ASKED_NODE), 0
        begun, used = time.monotonic(), cluster.cpu_seconds()
        while runs == 0 or (not warming and time.monotonic() < begun + seconds):
            with cluster.request(ASKED_NODE, "POST", "/sparql", query, QUERY_HEADERS) as answer:
                require(answer.status == 200, f"{answer.status} for {query}")
                with open(cluster.folder / "answer.csv", "wb") as file:
                    shutil.copyfileobj(answer, file)
            runs += 1
        used = cluster.cpu_seconds() - used
        if time.monotonic() > begun + 1:
            break
    return Cost(1000 * used / runs, (moved_bytes(cluster, ASKED_NODE) - moved) / runs / 1000)
