#!/usr/bin/env python3
"""Measures what a transaction over several requests costs, against the equal single update.

    tools/bench/interactive.py --quadraft bazel-bin/tools/quadraft

A client moves money between two accounts, with one update or with four requests: begin, read,
write and commit. It keeps its connection and asks one node, for each number of shards. The script
reports the processor time of all nodes for one transfer, and checks the balances. The goal is that
the four requests take at most three times as much. With --check, the exit code is 1 if they do not.
"""

import argparse
import random

from harness import Arguments, Client, await_quiet, compare, require, run_checks, running, say

NODE = 1
RATIO_MAX = 3.0
OPENING_BALANCE = 100


def balance(account: int, amount: object) -> str:
    return f"<urn:account:{account}> <urn:balance> {amount} . "


class Teller:
    """Makes transfers over one connection, and knows what the balances must be."""

    def __init__(self, client: Client, accounts: int) -> None:
        self.client = client
        self.balances = [OPENING_BALANCE] * accounts
        self.random = random.Random(1)

    def open_accounts(self) -> None:
        triples = "".join(balance(*pair) for pair in enumerate(self.balances))
        self.client.update(f"INSERT DATA {{ {triples} }}")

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
        self.client.update(update)

    def transfer_in_transaction(self) -> None:
        source, target = self.draw()
        with self.client.transaction():
            row = self.client.select(f"SELECT ?a ?b {{ {balance(source, '?a')}{balance(target, '?b')}}}")[0]
            first, second = map(int, row)
            before = balance(source, first) + balance(target, second)
            after = balance(source, first - 1) + balance(target, second + 1)
            self.client.update(f"DELETE DATA {{ {before} }} ; INSERT DATA {{ {after} }}")

    def check(self) -> None:
        rows = sorted(self.client.select("SELECT ?account ?amount { ?account <urn:balance> ?amount }"))
        wanted = sorted([f"urn:account:{i}", str(amount)] for i, amount in enumerate(self.balances))
        require(rows == wanted, "the balances are not those that the transfers lead to")


def measure(shards: int, options: argparse.Namespace) -> float:
    """Prints the medians of the rounds, in which both kinds take turns, and returns their ratio."""
    with running(options.quadraft, options.nodes, "--shards", str(shards)) as cluster:
        cluster.await_formats()
        teller = Teller(cluster.stack.enter_context(cluster.client(NODE)), options.accounts)
        teller.open_accounts()
        await_quiet(cluster.pids(), options.settle)
        kinds = (teller.transfer_at_once, teller.transfer_in_transaction)
        times = compare(*kinds, lambda kind: cluster.cost(kind, options.transfers), options.rounds, f"{shards} shards")
        teller.check()
    say(f"{shards:6} {1000 * times.a:11.3f} ms {1000 * times.b:11.3f} ms {times.ratio_of_medians:7.2f}")
    return times.ratio_of_medians


def main() -> None:
    parser = Arguments(__doc__, "quadraft", nodes=3, shards=[1, 7], rounds=5, settle=20, goals=True)
    parser.add("--accounts", type=int, default=10_000, help="the number of accounts (10,000)")
    parser.add("--transfers", type=int, default=1000, help="the transfers of each kind in a round (1,000)")
    options = parser.parse(accounts=2, transfers=1, rounds=1, nodes=1)
    say(f"{'shards':>6} {'one update':>14} {'four requests':>14} {'ratio':>7}")
    met = max(measure(shards, options) for shards in options.shards) <= RATIO_MAX
    say(f"The goal of {RATIO_MAX} is {'met' if met else 'missed'}.")
    require(met or not options.check, "the goal is missed")


if __name__ == "__main__":
    run_checks(main)
