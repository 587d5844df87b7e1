#!/usr/bin/env python3
"""Runs transfers as sagas on real nodes, against an unreliable service, while nodes are killed.

    saga_checks.py QUADRAFT [TRANSFERS]

Every saga must end all done or all undone, in the dataset and in the service, and money must be
conserved. The test's variant (node/testing/node_tests.bzl) chooses the kind of cluster.
"""

import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import random
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "bench"))

from harness import HOST, NO_ANSWER, Cluster, Json, require, run_checks, say  # noqa: E402

ACCOUNTS = 4
OPENING_BALANCE = 1000
KILLS = 3


class Service(http.server.ThreadingHTTPServer):
    """Keeps the money that it has charged. It loses and delays some calls and some answers."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((HOST, 0), Handler)
        self.lock = threading.Lock()
        self.random = random.Random(1)
        self.statuses: dict[str, int] = {}
        # The transfer's number and its amount, by the key of each charge that is in effect.
        self.charges: dict[str, tuple[int, int]] = {}
        self.calls = 0

    def handle_error(self, request: object, client_address: object) -> None:
        """A node that is killed breaks its connections, which is no error of the service."""
        if not isinstance(sys.exc_info()[1], OSError):
            raise

    def apply(self, key: str, undoes: str | None, parameters: Json) -> int:
        with self.lock:
            if undoes is not None:
                self.statuses.setdefault(undoes, 410)
                self.charges.pop(undoes, None)
                return 200
            if key not in self.statuses:
                self.statuses[key] = 402 if parameters["number"] % 7 == 6 else 200
                if self.statuses[key] == 200:
                    self.charges[key] = (parameters["number"], parameters["amount"])
            return self.statuses[key]


class Handler(http.server.BaseHTTPRequestHandler):
    server: Service

    def do_POST(self) -> None:
        parameters = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with self.server.lock:
            self.server.calls += 1
            trouble = self.server.random.choice(["lost", "answer lost", "late", *[""] * 6])
        if trouble == "lost":
            return
        if trouble == "late":
            time.sleep(1)
        key, undoes = self.headers["Idempotency-Key"], self.headers["Quadraft-Undoes"]
        status = self.server.apply(key, undoes, parameters)
        if trouble == "answer lost":
            return
        body = json.dumps({"receipt": key}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        """Keeps the test's output short."""


def definition(url: str) -> str:
    def add(sign: str) -> dict[str, str]:
        return {
            "update": "DELETE { $account <urn:money> ?old } INSERT { $account <urn:money> ?new } "
            f"WHERE {{ $account <urn:money> ?old BIND(?old {sign} $amount AS ?new) }}"
        }

    charge = {"do": {"post": f"{url}charge"}, "undo": {"post": f"{url}refund"}}
    close = {"do": {"update": "INSERT { [] <urn:closed> $number ; <urn:receipt> $receipt } WHERE {}"}}
    steps = [
        {"name": "debit", "do": add("-"), "undo": add("+")},
        {"name": "charge", "after": ["debit"], **charge},
        {"name": "close", "after": ["charge"], "require": "ASK { FILTER($allowed) }", **close},
    ]
    return json.dumps({"steps": steps})


def parameters_of(number: int) -> str:
    account = f"<urn:account:{number % ACCOUNTS}>"
    return json.dumps(
        {"number": number, "account": account, "amount": 1 + number % 9, "allowed": number % 5 != 4}
    )


def set_up(cluster: Cluster, url: str) -> None:
    flags = ["--saga-allow", url, "--shards", os.environ.get("QUADRAFT_TEST_SHARDS", "1")]
    elastic = os.environ.get("QUADRAFT_TEST_PLACEMENT") == "elastic"
    cluster.found(4 if elastic else 3, *flags, *(["--replicas", "3"] if elastic else []))
    os.environ["QUADRAFT_ENDPOINT"] = cluster.endpoints()
    money = "".join(f"<urn:account:{i}> <urn:money> {OPENING_BALANCE} . " for i in range(ACCOUNTS))
    cluster.update(1, f"INSERT DATA {{ {money} }}")
    mark = {"name": "mark", "do": {"update": "INSERT { [] <urn:audited> $object } WHERE {}"}}
    for name, text in (("transfer", definition(url)), ("audit", json.dumps({"steps": [mark]}))):
        path = cluster.folder / f"{name}.json"
        path.write_text(text)
        cluster.wait_for(f"{name} is defined", lambda: cluster.run("saga", "define", name, str(path)))
    cluster.run("trigger", "create", "audit", "--saga", "audit", "--predicate", "urn:closed")


def check_commands(cluster: Cluster) -> None:
    """Runs the transfers 0 and 4 by commands. The requirement of the second one is false."""

    def expect(code: int, part: str, *words: str) -> None:
        done = cluster.command(*words)
        require(done.returncode == code and part in done.stdout, f"{words}: {done.stdout}")

    expect(0, ": done", "saga", "start", "transfer", "0", parameters_of(0), "--wait", "60")
    expect(1, "not met", "saga", "start", "transfer", "4", parameters_of(4), "--wait", "60")
    expect(0, ": undone", "saga", "cancel", "transfer", "4")
    expect(1, "which is final", "saga", "cancel", "transfer", "0")
    expect(1, "not stuck", "saga", "retry", "transfer", "0")
    expect(1, "not stuck", "saga", "skip", "transfer", "0", "--step", "charge")
    expect(1, "$account", "saga", "start", "transfer", "x", "{}")
    expect(2, "NAME ID", "saga", "start", "transfer")
    expect(0, '"version": 1', "saga", "show", "transfer")
    expect(0, "undone", "saga", "list", "transfer", "--state", "undone")
    expect(0, "active", "trigger", "list")
    expect(0, "running", "saga", "resume", "--scan")
    expect(1, "drop it first", "saga", "undefine", "audit")


def start_transfers(cluster: Cluster, nodes: list[int], numbers: range) -> None:
    for number in numbers:

        def start() -> bool:
            answer = cluster.attempt(random.choice(nodes), "PUT", f"/sagas/transfer/{number}", parameters_of(number))
            return answer.must(NO_ANSWER, 200, 201, 503, 504).status in (200, 201)

        cluster.wait_for(f"transfer {number} has started", start)


def check_end(cluster: Cluster, service: Service, transfers: int) -> None:
    def numbers(predicate: str) -> list[int]:
        return sorted(int(row[0]) for row in cluster.select(1, f"SELECT ?n {{ [] {predicate} ?n }}"))

    def at_rest() -> bool:
        unfinished = cluster.get(1, "/sagas?state=unfinished")["sagas"]
        return not unfinished and set(numbers("<urn:audited>")) >= set(numbers("<urn:closed>"))

    cluster.wait_for("all sagas have ended", at_rest)
    sagas = json.loads(cluster.run("saga", "list", "transfer", "-o", "json"))["sagas"]
    require(len(sagas) == transfers, f"{len(sagas)} of {transfers} sagas exist")
    done = sorted(int(saga["id"]) for saga in sagas if saga["state"] == "done")
    require(all(n % 5 != 4 and n % 7 != 6 for n in done), f"these must not all be done: {done}")
    require(len(done) >= transfers // 2, f"only these are done: {done}")
    with service.lock:
        charges = list(service.charges.values())
    require(sorted(number for number, _ in charges) == done, f"{charges} are charged for {done}")
    for predicate in ("<urn:closed>", "<urn:audited>"):
        require(numbers(predicate) == done, f"{numbers(predicate)} have {predicate}, of {done}")
    total = sum(numbers("<urn:money>")) + sum(amount for _, amount in charges)
    require(total == ACCOUNTS * OPENING_BALANCE, f"the total is {total}")
    say(f"{len(done)} of {transfers} transfers are done, after {service.calls} calls")


def check(program: str, transfers: int) -> None:
    with contextlib.ExitStack() as stack:
        service = stack.enter_context(Service())
        threading.Thread(target=service.serve_forever, daemon=True).start()
        stack.callback(service.shutdown)
        cluster = Cluster(stack, program)
        set_up(cluster, f"http://{HOST}:{service.server_port}/")
        check_commands(cluster)
        nodes = cluster.nodes()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            for kill in range(KILLS):
                calls = service.calls
                starts = pool.submit(start_transfers, cluster, nodes, range(kill, transfers, KILLS))
                cluster.wait_for("a call has come", lambda: service.calls > calls, pause=0.005)
                cluster.kill(nodes[kill])
                starts.result()
                cluster.restart(nodes[kill])
        check_end(cluster, service, transfers)
        cluster.run("trigger", "drop", "audit")
        cluster.run("saga", "undefine", "audit")


if __name__ == "__main__":
    run_checks(lambda: check(sys.argv[1], int(sys.argv[2]) if sys.argv[2:] else 90))
