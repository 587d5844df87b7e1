"""Clients that move money between accounts until a file appears, while nodes may be killed.

    bank_clients.py HOST:PORT,HOST:PORT STOPFILE

Each transfer runs in an exactly-once session, and is repeated until its outcome is known. Every
read must find the opening total, and in the end each balance must equal the acknowledged transfers.
The program prints a line when it has opened the accounts, and exits with 1 after any error.
On standard error it ends with the longest time that one request took, including its retries.
"""

import concurrent.futures
import json
import os
import pathlib
import random
import sys
import time

sys.path.append(str(pathlib.Path(__file__).parents[2] / "bench"))
from harness import NO_ANSWER, QUERY_HEADERS, UPDATE_HEADERS, Answer, Client, in_session, insist  # noqa: E402

ACCOUNTS = 40
OPENING_BALANCE = 100
CLIENTS = 3
READ_EVERY = 5
PATIENCE_SECONDS = 90
REQUEST_SECONDS = 30
TRANSIENT = (NO_ANSWER, 503, 504)


class Teller:
    longest_seconds = 0.0

    def __init__(self, nodes: list[str], number: int) -> None:
        self.nodes, self.turn, self.sequence = nodes, number, 0
        self.session = json.loads(self.send("/sessions?enrolled=true", "", {}))["session"]

    def send(self, path: str, body: str, headers: dict[str, str]) -> str:
        """Tries the nodes in turn until one gives a definite answer, which must be a success."""

        def attempt() -> Answer:
            with Client(self.nodes[self.turn % len(self.nodes)], timeout=REQUEST_SECONDS) as client:
                answer = client.attempt("POST", path, body, headers)
            self.turn += answer.status in TRANSIENT
            return answer

        began = time.monotonic()
        text = insist(attempt, TRANSIENT, PATIENCE_SECONDS, pause=0.05).must().text
        Teller.longest_seconds = max(Teller.longest_seconds, time.monotonic() - began)
        return text

    def update(self, text: str) -> None:
        self.sequence += 1
        self.send("/sparql", text, UPDATE_HEADERS | in_session(self.session, self.sequence))

    def balances(self) -> list[int]:
        text = self.send("/sparql", "SELECT ?a ?b { ?a <urn:balance> ?b }", QUERY_HEADERS)
        rows = [line.rpartition(":")[2].split(",") for line in text.split()[1:]]
        return [int(balance) for _, balance in sorted(rows, key=lambda row: int(row[0]))]


def transfer_until(nodes: list[str], number: int, stop: str) -> tuple[int, list[int]]:
    """Returns the number of transfers, and their sum for each account."""
    client, generator, moved = Teller(nodes, number), random.Random(number), [0] * ACCOUNTS
    while not os.path.exists(stop):
        source, target = generator.sample(range(ACCOUNTS), 2)
        amount = generator.randint(1, 9)
        pair = "<urn:account:%d> <urn:balance> ?%s . <urn:account:%d> <urn:balance> ?%s"
        old, new = pair % (source, "a", target, "b"), pair % (source, "c", target, "d")
        sums = f"BIND(?a - {amount} AS ?c) BIND(?b + {amount} AS ?d)"
        client.update(f"DELETE {{ {old} }} INSERT {{ {new} }} WHERE {{ {old} {sums} }}")
        moved[source] -= amount
        moved[target] += amount
        if client.sequence % READ_EVERY == 0:
            seen = client.balances()
            if len(seen) != ACCOUNTS or sum(seen) != ACCOUNTS * OPENING_BALANCE:
                raise RuntimeError(f"a read found the balances {seen}")
    return client.sequence, moved


def main() -> None:
    nodes, stop = sys.argv[1].split(","), sys.argv[2]
    banker = Teller(nodes, 0)
    accounts = (f"<urn:account:{n}> <urn:balance> {OPENING_BALANCE} ." for n in range(ACCOUNTS))
    banker.update(f"INSERT DATA {{ {' '.join(accounts)} }}")
    print("opened", flush=True)
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        results = list(pool.map(lambda number: transfer_until(nodes, number, stop), range(CLIENTS)))
    expected = [OPENING_BALANCE + sum(moved[n] for _, moved in results) for n in range(ACCOUNTS)]
    if (found := banker.balances()) != expected:
        sys.exit(f"the balances are {found} instead of {expected}")
    print(f"{sum(count for count, _ in results)} transfers")
    print(f"{Teller.longest_seconds:.2f} s at most", file=sys.stderr)


if __name__ == "__main__":
    main()
