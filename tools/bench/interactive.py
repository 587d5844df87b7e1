#!/usr/bin/env python3
"""Measures what a transaction over several requests costs, against the equal single update.

    tools/bench/interactive.py --quadraft bazel-bin/tools/quadraft

A client moves money between two accounts, with one update or with four requests: begin, read,
write and commit. It keeps its connection and asks one node, for each number of shards. The script
reports the processor time of all nodes for one transfer, and checks the balances. The goal is that
the four requests take at most three times as much. With --check, the exit code is 1 if they do not.
"""

import argparse
import contextlib
import http.client
import json
import random
import statistics
import sys
from collections.abc import Callable

from real_cluster import (
    HOST,
    QUERY_HEADERS,
    REQUEST_SECONDS,
    UPDATE_HEADERS,
    Cluster,
    await_quiet,
    require,
    run_checks,
    say,
)

NODE = 1
RATIO_MAX = 3.0
OPENING_BALANCE = 100


def balance(account: int, amount: object) -> str:
    return f"<urn:account:{account}> <urn:balance> {amount} . "


class Teller:
    """Makes transfers over one connection, and knows what the balances must be."""

    def __init__(self, port: int, accounts: int) -> None:
        self.connection = http.client.HTTPConnection(HOST, port, timeout=REQUEST_SECONDS)
        self.balances = [OPENING_BALANCE] * accounts
        self.random = random.Random(1)

    def post(self, path: str, body: str = "", headers: dict[str, str] | None = None) -> str:
        self.connection.request("POST", path, body.encode(), headers or {})
        answer = self.connection.getresponse()
        text = answer.read().decode()
        require(answer.status // 100 == 2, f"POST {path}: {answer.status} {text}")
        return text

    def open_accounts(self) -> None:
        triples = "".join(balance(*pair) for pair in enumerate(self.balances))
        self.post("/sparql", f"INSERT DATA {{ {triples} }}", UPDATE_HEADERS)

    def draw(self) -> tuple[int, int]:
        source, target = self.random.sample(range(len(self.balances)), 2)
        self.balances[source] -= 1
        self.balances[target] += 1
        return source, target

    def transfer_at_once(self) -> None:
        source, target = self.draw()
        before = balance(source, "?a") + balance(target, "?b")
        after = balance(source, "?x") + balance(target, "?y")
        where = f"{before} BIND(?a - 1 AS ?x) BIND(?b + 1 AS ?y)"
        update = f"DELETE {{ {before} }} INSERT {{ {after} }} WHERE {{ {where} }}"
        self.post("/sparql", update, UPDATE_HEADERS)

    def transfer_in_transaction(self) -> None:
        source, target = self.draw()
        transaction = json.loads(self.post("/transactions"))["transaction"]
        inside = {"Quadraft-Transaction": transaction}
        query = f"SELECT ?a ?b {{ {balance(source, '?a')}{balance(target, '?b')}}}"
        row = self.post("/sparql", query, QUERY_HEADERS | inside).splitlines()[1]
        first, second = map(int, row.split(","))
        before = balance(source, first) + balance(target, second)
        after = balance(source, first - 1) + balance(target, second + 1)
        update = f"DELETE DATA {{ {before} }} ; INSERT DATA {{ {after} }}"
        self.post("/sparql", update, UPDATE_HEADERS | inside)
        self.post(f"/transactions/{transaction}/commit")

    def check(self) -> None:
        query = "SELECT ?account ?amount { ?account <urn:balance> ?amount }"
        rows = sorted(self.post("/sparql", query, QUERY_HEADERS).splitlines()[1:])
        wanted = sorted(f"urn:account:{i},{amount}" for i, amount in enumerate(self.balances))
        require(rows == wanted, "the balances are not those that the transfers lead to")


def cost(cluster: Cluster, transfer: Callable[[], None], count: int) -> float:
    """Returns the mean processor time of all nodes for one transfer, in seconds."""
    before = cluster.cpu_seconds()
    for _ in range(count):
        transfer()
    return (cluster.cpu_seconds() - before) / count


def measure(shards: int, options: argparse.Namespace) -> float:
    """Prints the medians of the rounds, in which both kinds take turns, and returns their ratio."""
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        cluster.found(options.nodes, "--shards", str(shards))
        cluster.wait_for("the formats are new", lambda: cluster.get(NODE, "/upgrade")["finalized"])
        teller = Teller(cluster.http_ports[NODE], options.accounts)
        stack.callback(teller.connection.close)
        teller.open_accounts()
        await_quiet(cluster.pids(), options.settle)
        kinds = (teller.transfer_at_once, teller.transfer_in_transaction)
        rounds = [
            [cost(cluster, kind, options.transfers) for kind in kinds]
            for _ in range(options.rounds)
        ]
        teller.check()
    single, several = (statistics.median(column) for column in zip(*rounds))
    require(single > 0, "the nodes used too little time to measure; raise --transfers")
    say(f"{shards:6} {1000 * single:11.3f} ms {1000 * several:11.3f} ms {several / single:7.2f}")
    return several / single


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--nodes", type=int, default=3, help="the number of nodes (3)")
    add("--shards", type=int, nargs="+", default=[1, 7], help="the numbers of shards (1 7)")
    add("--accounts", type=int, default=10_000, help="the number of accounts (10,000)")
    add("--transfers", type=int, default=1000, help="the transfers of each kind in a round (1,000)")
    add("--rounds", type=int, default=5, help="the number of rounds (5)")
    add("--settle", type=float, default=20, help="seconds to await idle nodes (20)")
    add("--check", action="store_true", help="fails if the goal is missed")
    options = parser.parse_args()
    if options.accounts < 2 or min(options.transfers, options.rounds, options.nodes) < 1:
        parser.error("--accounts must be at least 2, and the other numbers at least 1")
    say(f"{'shards':>6} {'one update':>14} {'four requests':>14} {'ratio':>7}")
    met = max(measure(shards, options) for shards in options.shards) <= RATIO_MAX
    say(f"The goal of {RATIO_MAX} is {'met' if met else 'missed'}.")
    require(met or not options.check, "the goal is missed")


if __name__ == "__main__":
    sys.exit(run_checks(main))
