#!/usr/bin/env python3
"""Compares the rate of three-step sagas with that of updates of two subjects, on three real nodes.

    tools/bench/sagas.py --quadraft bazel-bin/tools/quadraft

For each number of shards, clients first send updates that move a unit between two accounts. They
then start sagas that debit one account, credit another and note the transfer. A saga counts once it
has ended, so its time includes the backlog that remains when the clients stop. The script prints
both rates, and the nodes' processor time for each operation. The exit code is 1 if a saga is not
done or money is lost.
"""

import argparse
import concurrent.futures
import dataclasses
import json
import random
import time
from collections.abc import Callable

from harness import UPDATE_HEADERS, Arguments, Client, Cluster, require, run_checks, running, say

NODES = 3
GOAL = 0.15
# The method, the path and the body of a request, from its id and two accounts.
Request = Callable[[str, str, str], tuple[str, str, str]]


@dataclasses.dataclass
class Rate:
    operations: int
    seconds: float
    cpu_seconds: float

    def per_second(self) -> float:
        return self.operations / self.seconds

    def text(self) -> str:
        return f"{self.per_second():.0f}/s at {1e6 * self.cpu_seconds / self.operations:.0f} us"


def adding(account: str, amount: int) -> str:
    return (
        f"DELETE {{ {account} <urn:money> ?old }} INSERT {{ {account} <urn:money> ?new }} "
        f"WHERE {{ {account} <urn:money> ?old BIND(?old + {amount} AS ?new) }}"
    )


def definition() -> str:
    def step(name: str, account: str, amount: int) -> dict[str, object]:
        do, undo = {"update": adding(account, amount)}, {"update": adding(account, -amount)}
        return {"name": name, "do": do, "undo": undo}

    note = {"name": "note", "do": {"update": "INSERT { $transfer <urn:done> true } WHERE {}"}}
    debit, credit = step("debit", "$from", -1), step("credit", "$to", 1)
    return json.dumps({"steps": [debit, credit | {"after": ["debit"]}, note | {"after": ["credit"]}]})


def update_request(_: str, source: str, target: str) -> tuple[str, str, str]:
    return "POST", "/sparql", f"{adding(source, -1)} ; {adding(target, 1)}"


def saga_request(name: str, source: str, target: str) -> tuple[str, str, str]:
    parameters = {"from": source, "to": target, "transfer": f"<urn:transfer:{name}>"}
    return "PUT", f"/sagas/transfer/{name}", json.dumps(parameters)


def run_client(port: int, client: int, request: Request, options: argparse.Namespace) -> int:
    generator, count = random.Random(client), 0
    end = time.monotonic() + options.seconds
    with Client(port) as link:
        while time.monotonic() < end:
            source, target = (f"<urn:a:{i}>" for i in generator.sample(range(options.accounts), 2))
            method, path, body = request(f"{client}-{count}", source, target)
            link.call(method, path, body, UPDATE_HEADERS if method == "POST" else {}).must()
            count += 1
    return count


def measure(cluster: Cluster, request: Request, options: argparse.Namespace) -> Rate:
    used, began = cluster.cpu_seconds(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(options.clients) as pool:
        ports = [cluster.http_ports[1 + client % NODES] for client in range(options.clients)]
        runs = [pool.submit(run_client, port, i, request, options) for i, port in enumerate(ports)]
        operations = sum(run.result() for run in runs)

    def at_rest() -> bool:
        # The gauges are cheap to read, and the list has the last word.
        busy = any(cluster.get(node, "/status")["sagas"]["unfinished"] for node in cluster.nodes())
        return not busy and not cluster.get(1, "/sagas?state=unfinished&limit=1")["sagas"]

    cluster.wait_for("all sagas have ended", at_rest, pause=0.02)
    return Rate(operations, time.monotonic() - began, cluster.cpu_seconds() - used)


def compare(options: argparse.Namespace, shards: int) -> None:
    with running(options.quadraft, NODES, "--shards", str(shards)) as cluster:
        money = "".join(f"<urn:a:{i}> <urn:money> 0 . " for i in range(options.accounts))
        cluster.update(1, f"INSERT DATA {{ {money} }}")
        cluster.wait_for(
            "the saga is defined", lambda: cluster.text(1, "PUT", "/sagas/transfer", definition())
        )
        updates = measure(cluster, update_request, options)
        sagas = measure(cluster, saga_request, options)
        done = cluster.select(1, "SELECT (COUNT(*) AS ?n) { ?s <urn:done> true }")
        require(done == [[str(sagas.operations)]], f"{done} of {sagas.operations} sagas are done")
        total = cluster.select(1, "SELECT (SUM(?n) AS ?total) { ?s <urn:money> ?n }")
        require(total == [["0"]], f"the total has changed to {total}")
        ratio = sagas.per_second() / updates.per_second()
        say(
            f"shards {shards}: updates {updates.text()}, sagas {sagas.text()}, "
            f"ratio {ratio:.3f} (the goal is {GOAL})"
        )


def main() -> None:
    parser = Arguments(__doc__, "quadraft", shards=[1, 7], seconds=10, clients=32)
    parser.add("--accounts", type=int, default=10_000)
    options = parser.parse()
    for shards in options.shards:
        compare(options, shards)


if __name__ == "__main__":
    run_checks(main)
