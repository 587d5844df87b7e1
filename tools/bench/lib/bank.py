"""Clients that transfer money between accounts on all nodes, and must see no error.

    bank = Bank(stack, cluster)
    ...
    bank.stop()  # Checks that each acknowledged transfer has taken effect exactly once.
"""

import collections
import contextlib
import random
import threading
import time

from harness import Cluster, Workers, require

ACCOUNTS = 60
OPENING_BALANCE = 1000
PAUSE_SECONDS = 0.02
AUDIT_ONE_IN = 4
BALANCES = "GRAPH <urn:bank> { ?account <urn:balance> ?balance }"


def transfer_of(source: int, target: int, amount: int) -> str:
    old, new = (
        f"GRAPH <urn:bank> {{ <urn:account:{source}> <urn:balance> {first} . "
        f"<urn:account:{target}> <urn:balance> {second} }}"
        for first, second in (("?a", "?b"), ("?c", "?d"))
    )
    return (
        f"DELETE {{ {old} }} INSERT {{ {new} }} "
        f"WHERE {{ {old} BIND(?a - {amount} AS ?c) BIND(?b + {amount} AS ?d) }}"
    )


class Bank:
    """Each node has one client, which never retries."""

    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster) -> None:
        self.cluster = cluster
        # The seconds that each request took.
        self.times: list[float] = []
        rows = (f"<urn:account:{one}> <urn:balance> {OPENING_BALANCE} ." for one in range(ACCOUNTS))
        opening = f"INSERT DATA {{ GRAPH <urn:bank> {{ {' '.join(rows)} }} }}"
        cluster.update(cluster.nodes()[0], opening)
        self.clients = Workers(stack, self.serve, cluster.nodes())

    def serve(self, node: int, stopping: threading.Event) -> collections.Counter[int]:
        """Returns what the client's transfers have added to each account."""
        draw, changes = random.Random(node), collections.Counter[int]()
        while not stopping.wait(PAUSE_SECONDS):
            begun = time.monotonic()
            if draw.randrange(AUDIT_ONE_IN) == 0:
                total = self.cluster.select(node, f"SELECT (SUM(?balance) AS ?n) {{ {BALANCES} }}")
                require(total == [[str(ACCOUNTS * OPENING_BALANCE)]], f"node {node} sums {total}")
            else:
                (source, target), amount = draw.sample(range(ACCOUNTS), 2), draw.randrange(1, 50)
                update = transfer_of(source, target, amount)
                self.cluster.update(node, update)
                changes.update({source: -amount, target: amount})
            self.times.append(time.monotonic() - begun)
        return changes

    def stop(self) -> None:
        changes = self.clients.stop()
        expected = [
            [f"urn:account:{one}", str(OPENING_BALANCE + sum(change[one] for change in changes))]
            for one in range(ACCOUNTS)
        ]
        for node in self.cluster.nodes():
            rows = self.cluster.select(node, f"SELECT ?account ?balance {{ {BALANCES} }}")
            require(sorted(rows) == sorted(expected), f"node {node} has other balances")
