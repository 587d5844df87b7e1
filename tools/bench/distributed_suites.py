#!/usr/bin/env python3
"""Runs the queries of benchmarks on one node and on six, and compares answers and costs.

    tools/bench/distributed_suites.py --quadraft Q --generate G lubm sp2bench tpch knowledge

The processor time is that of all nodes together. The six nodes have twelve shards with three
replicas each, and no cache of fragments. They run each query with fragments, and with --gathered
also without. "Busiest" is the share of the processor time that the busiest of the six nodes used,
which is 0.17 if they all work equally.

A query that fails, times out or gets another answer than on one node is reported and left out of
the means. The run goes on, and ends with the exit code 1.
"""

import argparse
import contextlib
import json
import re
import statistics
import time
import typing

from harness import CONNECTION_ERRORS, QUERY_HEADERS, Arguments, Cluster, Failure, Json, await_quiet, require, run_checks, say
from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import QUIET_SECONDS_MAX, Cost, generate, measure, queries_of
from peers.answers import difference
from peers.suites import data_name

# If a query takes less on one node, its ratio mostly shows the fixed cost of asking the shards.
LONG_QUERY_MS = 10
# In this time, the fragments of a failed query end, and so does the process of a crashed node.
AFTER_FAILURE_SECONDS = 1


class Comparison(typing.NamedTuple):
    name: str
    one: Cost
    six: Cost

    def ratio(self) -> float:
        return self.six.milliseconds / self.one.milliseconds


def try_measure(options: argparse.Namespace, cluster: Cluster, query: str) -> Cost | str:
    """Returns the cost, or why the query failed. The cluster is then ready for the next query."""
    try:
        cost = measure(cluster, query, options.seconds, options.timeout)
        cluster.check_alive()
        return cost
    except Failure as failure:
        reason = " ".join(str(failure).split())
    except CONNECTION_ERRORS as error:
        reason = f"the answer broke off: {error!r}"
    time.sleep(AFTER_FAILURE_SECONDS)
    ended = [node for node in cluster.nodes() if cluster.processes[node].poll() is not None]
    for node in ended:
        reason += f"; restarted node {node}, which ended with {cluster.processes[node].returncode}"
        cluster.start(node)
    cluster.wait_until_ready()
    if ended:
        await_quiet(cluster.pids(), options.settle)
    return reason


def summarize(title: str, rows: list[Comparison]) -> None:
    if not rows:
        return
    alone = statistics.geometric_mean(row.one.milliseconds for row in rows)
    mean = statistics.geometric_mean(row.six.milliseconds for row in rows)
    megabytes = sum(row.six.kilobytes for row in rows) / 1000
    say(
        f"{title}: {mean:.2f} ms against {alone:.2f} on one node by geometric mean "
        f"({mean / alone:.1f} times); {megabytes:.1f} MB moved in all"
    )
    first = statistics.geometric_mean(row.six.first_milliseconds / row.one.first_milliseconds for row in rows)
    say(f"  first runs: {first:.1f} times by geometric mean")
    # The second group also has the queries that are slow only on the cluster.
    groups = {
        "one node": [row for row in rows if row.one.milliseconds >= LONG_QUERY_MS],
        "six nodes": [row for row in rows if row.six.milliseconds >= LONG_QUERY_MS],
    }
    for where, group in groups.items():
        line = f"  at least {LONG_QUERY_MS} ms on {where}: {len(group)} of {len(rows)} queries"
        if group:
            worst = max(group, key=Comparison.ratio)
            uneven = max(group, key=lambda row: row.six.busiest_share)
            line += (
                f", {statistics.geometric_mean(row.ratio() for row in group):.1f} times by "
                f"geometric mean, at worst {worst.ratio():.1f} ({worst.name}); the busiest node "
                f"has {statistics.mean(row.six.busiest_share for row in group):.2f} on average, "
                f"at worst {uneven.six.busiest_share:.2f} ({uneven.name})"
            )
        say(line)


def plan_of(six: Cluster, query: str, parameters: str = "") -> Json:
    """Returns the root of the query's plan, or an empty object if the query fails."""
    answer = six.attempt(ASKED_NODE, "POST", f"/sparql?explain=json{parameters}", query, QUERY_HEADERS | {"Accept": "*/*"})
    return json.loads(answer.text) if answer.status == 200 else {}


def report_predictions(suite: str, queries: dict[str, str], unseen: dict[str, Json], six: Cluster) -> None:
    """Compares the time of a run with what was expected before the first run, and with what it expects itself."""
    six.text(ASKED_NODE, "PUT", "/settings/query-pushdown", "true")
    runs = {name: plan_of(six, query) for name, query in queries.items()}
    for when, plans in ("before their first run", unseen), ("after earlier runs", runs):
        ratios = [1000 * plan["expected_seconds"] / runs[name]["ms"]
                  for name, plan in plans.items() if plan.get("expected_seconds") and runs[name].get("ms")]
        if factors := [max(ratio, 1 / ratio) for ratio in ratios]:
            say(f"  the predicted times of {len(factors)} queries {when} are off by a factor of "
                f"{statistics.median(factors):.1f} by the median, and at worst {max(factors):.1f}")


def compare(
    options: argparse.Namespace, suite: str, queries: dict[str, str], one: Cluster, six: Cluster
) -> list[str]:
    """Prints the table of a suite, and returns a line for each failure."""
    ways = {"fragments": "true"} | ({"gathered": "false"} if options.gathered else {})
    width = max(8, *map(len, [suite, *queries]))
    headings = "".join(f" {way:>26}" for way in ways) + f" {'ratio':>7} {'busiest':>7}" * len(ways)
    say(f"{suite:{width}} {'one node':>12}{headings}")
    rows: dict[str, list[Comparison]] = {way: [] for way in ways}
    failures = []
    for name, query in queries.items():
        alone = try_measure(options, one, query)
        if isinstance(alone, str):
            failures.append(f"{suite} {name}, one node: {alone}")
            say(f"{name:{width}} {'failed':>12}")
            continue
        costs = ratios = ""
        for way, pushdown in ways.items():
            six.text(ASKED_NODE, "PUT", "/settings/query-pushdown", pushdown)
            cost, verdict = try_measure(options, six, query), "failed"
            if isinstance(cost, Cost):
                if wrong := difference(query, six.folder / "answer.csv", one.folder / "answer.csv"):
                    cost, verdict = f"the answers differ: {wrong}", "WRONG"
            if isinstance(cost, str):
                failures.append(f"{suite} {name}, {way}: {cost}")
                costs += f" {verdict:>26}"
                ratios += f" {'-':>7} {'-':>7}"
                continue
            rows[way].append(Comparison(name, alone, cost))
            costs += f" {cost.milliseconds:9.2f} ms {cost.kilobytes:10,.1f} kB"
            ratios += f" {rows[way][-1].ratio():7.1f} {cost.busiest_share:7.2f}"
        say(f"{name:{width}} {alone.milliseconds:9.2f} ms{costs}{ratios}")
    for way in ways:
        summarize(f"{suite}, {way}", rows[way])
    for failure in failures:
        say(f"not counted: {failure}")
    return failures


def run_suite(options: argparse.Namespace, suite: str, one: Cluster, six: Cluster) -> list[str]:
    queries = queries_of(options, suite)
    queries = {name: query for name, query in queries.items() if options.only.search(name)}
    require(queries, f"--only matches no query of {suite}")
    data = one.folder / data_name(suite)
    generate(options, suite, "--out", str(data))
    one.found(1)
    found_without_moves(six)
    for cluster in (one, six):
        cluster.load(data)
    await_quiet(one.pids() + six.pids(), options.settle)
    unseen = {name: plan_of(six, query, "&estimate=true") for name, query in queries.items()}
    failures = compare(options, suite, queries, one, six)
    report_predictions(suite, queries, unseen, six)
    return failures


def regular_expression(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"not a regular expression: {error}") from None


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", triples=1_000_000, seconds=0.3, settle=QUIET_SECONDS_MAX)
    parser.add("suites", nargs="+", choices=["lubm", "sp2bench", "tpch", "watdiv", "knowledge"])
    parser.add("--gathered", action="store_true", help="also runs each query without fragments")
    parser.add("--only", type=regular_expression, default="", help="a regular expression for query names")
    parser.add("--timeout", type=float, default=0, help="seconds for one answer (the node's limit)")
    options = parser.parse()
    failures = []
    for suite in options.suites:
        with contextlib.ExitStack() as stack:
            one, six = Cluster(stack, options.quadraft), Cluster(stack, options.quadraft)
            failures += run_suite(options, suite, one, six)
    require(not failures, f"{len(failures)} of the answers were missing or wrong; see above")


if __name__ == "__main__":
    run_checks(main)
