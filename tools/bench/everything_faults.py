#!/usr/bin/env python3
"""Runs the features together on real nodes under faults, through the generated nginx with TLS.

    tools/bench/everything_faults.py --quadraft bazel-bin/tools/quadraft [--rounds 3] [--seed 1]

Four encrypted nodes require logins and keep an audit log. In each of two datasets a tenant moves
money in sessions and transactions under shapes, and checks it by queries, inference, searches, the
past, the feed and a live query. A trigger and a ledger follow the first dataset. The admin erases
persons in one dataset, lets graphs expire and takes sealed backups. Each round kills one node and
then all, pauses one, cuts one off, splits and merges a shard, and rotates the keys. In the end the
backup is restored into a new cluster. The exit code is 1 if any answer was wrong.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import random
import shutil
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Callable

from harness import HOST, PASSWORD, Arguments, Cluster, Workers, found_behind_proxies, free_ports, require, run_checks
from harness import say, skip
from lib.everything_clients import OPENING, PROLOGUE, SECRET, Bank, Login, Session

NODES = range(1, 5)
DATASETS = ("ds", "books")
WRITERS = 2
FAULT_SECONDS, CALM_SECONDS, THINK_SECONDS = 2.5, 2.5, 0.15
BOOKING = PROLOGUE + "INSERT { GRAPH :booked { $subject :booked [] } } WHERE {}"
# Each of these must succeed while the faults come and go.
FEATURES = set("sessions transactions shapes queries inference search past stale feed live erasure backups".split())


def start_proxy(stack: contextlib.ExitStack, cluster: Cluster, nginx: str) -> tuple[int, ssl.SSLContext]:
    folder, port = cluster.folder, free_ports(1)[0]
    cluster.run("cert", f"{folder}/ca", "proxy", HOST)
    server = cluster.cli("gen", "nginx")
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    (folder / "nginx.conf").write_text(f"""daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
        http {{ access_log off; {" ".join(f"{kind}_temp_path {folder}/nginx.{kind};" for kind in kinds)}
        ssl_certificate {folder}/ca/proxy.crt; ssl_certificate_key {folder}/ca/proxy.key;
        {server.replace("listen 8000;", f"listen {HOST}:{port} ssl;")} }}""")
    command = [nginx, "-e", f"{folder}/nginx.log", "-c", f"{folder}/nginx.conf"]
    stack.callback(stack.enter_context(subprocess.Popen(command)).kill)
    return port, ssl.create_default_context(cafile=folder / "ca/ca.crt")


class Run:
    def __init__(self, stack: contextlib.ExitStack, program: str, nginx: str) -> None:
        self.cluster = cluster = Cluster(stack, program, len(NODES))
        self.key = f"file:{cluster.secret_file('key', cluster.run('keys', 'generate'))}"
        self.backups = f"{cluster.folder}/backups"
        flags = ("--master-key", self.key, "--encryption", "on", "--audit", "changes", "--audit-must")
        self.links = found_behind_proxies(cluster, NODES, "--shards", "3", *flags)
        port, tls = start_proxy(stack, cluster, nginx)
        cluster.await_formats()
        cluster.text(1, "PUT", "/users/root", json.dumps({"role": "admin", "password": PASSWORD}))
        self.admin = Login(port, tls, self.create_token("root", "admin"))
        self.cluster.cli("dataset", "create", DATASETS[1])
        self.admins = {name: dataclasses.replace(self.admin, dataset=name) for name in DATASETS}
        self.banks = {}
        for name in DATASETS:
            self.banks[name] = Bank(Login(port, tls, self.create_token(name, "none"), name))
            self.cluster.cli("grant", name, "read,insert,delete", "--to", "token", "--dataset", name, "--graph", "urn:e:bank")
        self.cluster.cli("config", "set", "auth", "required")
        cluster.login, os.environ["QUADRAFT_TOKEN"] = f"root:{PASSWORD}", self.admin.token
        self.sessions = {name: Session(admin) for name, admin in self.admins.items()}
        self.persons = 0
        self.succeeded: collections.Counter[str] = collections.Counter()

    def create_token(self, name: str, role: str) -> str:
        made = self.cluster.text(1, "PUT", f"/tokens/{name}", json.dumps({"role": role}))
        return str(json.loads(made)["token"])

    def prepare(self) -> None:
        for name, admin in self.admins.items():
            self.sessions[name].update(OPENING)
            admin.must("PUT", "/indexes/labels", '{"kind": "text", "predicates": ["urn:e:label"]}')
        self.admin.must("PUT", "/sagas/book", json.dumps({"steps": [{"name": "book", "do": {"update": BOOKING}}]}))
        self.admin.must("PUT", "/triggers/book", '{"saga": "book", "predicate": "<urn:e:amount>"}')
        self.cluster.cli("ledger", "create", "bank", "--graph-prefix", "urn:e:bank")
        self.cluster.cli("balance", "pause")
        self.cluster.cli("backup", "create", self.backups, "--backup-key", self.key)

    def erase_person(self) -> str:
        """Both datasets get a person, whom one of them loses."""
        self.persons += 1
        person, target = f"urn:e:person{self.persons}", DATASETS[self.persons % 2]
        for session in self.sessions.values():
            session.update(f"INSERT DATA {{ <{person}> :home [ :street '{SECRET}' ] GRAPH <{person}-visit> {{ :x :y 1 }} }}")
        self.admin.must("PUT", f"/expiry?graph={person}-visit&after=1")
        erase = functools.partial(self.admins[target].must, "POST", "/erasures", f"subject={person}")
        # An erasure in ds is refused while the trigger is far behind.
        self.cluster.wait_for("an erasure succeeds", erase)
        for name, admin in self.admins.items():
            left = admin.select(f"SELECT * {{ <{person}> :home ?home }}").rows()
            require(len(left) == (name != target), f"after an erasure in {target}, {name} has {left}")
        time.sleep(1)
        return "erasure"

    def back_up(self) -> str:
        time.sleep(CALM_SECONDS)
        proxy = ("-e", f"https://{HOST}:{self.admin.port}", "--tls-ca", f"{self.cluster.folder}/ca/ca.crt")
        done = self.cluster.command("backup", "create", self.backups, "--backup-key", self.key, *proxy)
        if done.returncode != 0:
            say(f"a backup has failed: {done.stdout.strip()}")
        return "backups" if done.returncode == 0 else ""

    def operations(self, draw: random.Random) -> list[Callable[[], str]]:
        operations: list[Callable[[], str]] = [self.erase_person, self.back_up]
        for bank in self.banks.values():
            operations += [functools.partial(bank.transfer, Session(bank.tenant), draw) for _ in range(WRITERS)]
            operations += [functools.partial(bank.read, draw), bank.follow_feed, bank.follow_live_query]
        return operations

    def repeat(self, operation: Callable[[], str], stopping: threading.Event) -> None:
        while not stopping.wait(THINK_SECONDS):
            self.succeeded[operation()] += 1

    def kill(self, *nodes: int) -> None:
        for node in nodes:
            self.cluster.kill(node)
        time.sleep(FAULT_SECONDS / len(nodes))
        for node in nodes:
            self.cluster.start(node)

    def kill_all(self, _node: int) -> None:
        self.kill(*NODES)

    def pause(self, node: int) -> None:
        self.cluster.processes[node].send_signal(signal.SIGSTOP)
        time.sleep(FAULT_SECONDS)
        self.cluster.processes[node].send_signal(signal.SIGCONT)

    def cut_off(self, node: int) -> None:
        for link, proxy in self.links.items():
            proxy.cut = node in link
        time.sleep(FAULT_SECONDS)
        for proxy in self.links.values():
            proxy.cut = False

    def reshape(self, node: int) -> None:
        def first_shards(count: int) -> list[str]:
            return [str(shard["shard"]) for shard in self.cluster.get(node, "/shards")[:count]]

        self.cluster.wait_for("a shard splits", lambda: self.cluster.cli("shard", "split", *first_shards(1)))
        self.cluster.wait_for("two shards merge", lambda: self.cluster.cli("shard", "merge", *first_shards(2)))

    def rotate_keys(self, _node: int) -> None:
        self.admin.must("POST", "/keys/rotate")

    def check_banks(self) -> None:
        for name, bank in self.banks.items():
            query = "SELECT ?s ?b { GRAPH :bank { { ?s :balance ?b } UNION { ?s :amount [] } } }"
            bank.check_state(bank.tenant.select(query).rows(), set(bank.committed))
            bank.follow_feed()
            require(bank.mirror == bank.tenant.export(), f"the feed of {name} differs from its export")
            stranger = dataclasses.replace(bank.tenant, dataset=DATASETS[name == "ds"])
            require(stranger.insist("GET", "/store?all").status in (403, 404), f"{name} reads the other dataset")

    def check_background_work(self) -> None:
        bank, folder = self.banks["ds"], self.cluster.folder
        receipts = sorted([receipt] for receipt in bank.committed)
        booked = "SELECT ?s { GRAPH :booked { ?s :booked [] } }"
        self.cluster.wait_for("each receipt is booked once", lambda: sorted(self.admin.select(booked).rows()) == receipts)
        visits = "SELECT ?g { GRAPH ?g { :x :y 1 } }"
        self.cluster.wait_for("the visits expire", lambda: not self.admin.select(visits).rows())
        require(len(self.admins["books"].select(visits).rows()) == self.persons, "a visit has expired in books")
        (folder / "ledger.key").write_text(self.cluster.cli("ledger", "key", "bank") + "\n")
        for receipt in list(bank.committed)[:: max(1, len(receipts) // 5)]:
            proof = self.admin.must("POST", "/ledgers/bank/proof", f'<{receipt}> <urn:e:label> "paid" <urn:e:bank> .')
            (folder / "proof").write_text(proof.text)
            self.cluster.run("ledger", "verify", f"{folder}/proof", "--key", f"{folder}/ledger.key")
        report = self.cluster.get(1, "/audit/report?graph=urn:e:bank&since=2020-01-01&only=changes")
        recorded = sum(use["requests"] for use in report["uses"] if use["action"] == "changed")
        require(recorded >= len(receipts), f"{len(receipts)} transfers have the report {report}")
        require(all(node["verified"] for node in report["nodes"]), f"an audit log is broken: {report}")

    def check_restore(self, stack: contextlib.ExitStack) -> None:
        self.cluster.cli("backup", "create", self.backups, "--backup-key", self.key)
        expected = {name: admin.export() for name, admin in self.admins.items()}
        self.cluster.cli("compact", "--erase")
        for node in NODES:
            self.cluster.stop(node)
        for path in self.cluster.folder.rglob("*"):
            if path.is_file() and path.name != "reserve":
                require(SECRET.encode() not in path.read_bytes(), f"{path} has plain text")
        restored = Cluster(stack, self.cluster.program, 1).found(1, "--shards", "2", "--replicas", "1")
        restored.run("backup", "restore", self.backups, "--backup-key", self.key, "--into", restored.endpoints())
        restored.login = self.cluster.login
        for name, quads in expected.items():
            text = restored.text(1, "GET", f"/{name}/store?all", "", {"Accept": "application/n-quads"})
            require(set(text.splitlines()) == quads, f"the restored {name} differs by {set(text.splitlines()) ^ quads}")


def check(arguments: argparse.Namespace, nginx: str) -> None:
    with contextlib.ExitStack() as stack:
        run, draw = Run(stack, arguments.quadraft, nginx), random.Random(arguments.seed)
        run.prepare()
        clients = Workers(stack, run.repeat, run.operations(random.Random(draw.random())))
        faults: list[Callable[[int], None]] = [run.kill, run.kill_all, run.pause, run.cut_off, run.reshape, run.rotate_keys]
        faults *= arguments.rounds
        for fault in draw.sample(faults, len(faults)):
            if concurrent.futures.wait(clients.futures, CALM_SECONDS, concurrent.futures.FIRST_EXCEPTION).done:
                break
            fault(draw.choice(NODES))
            run.cluster.wait_until_ready()
        time.sleep(CALM_SECONDS)
        clients.stop()
        require(FEATURES <= set(run.succeeded), f"these never succeeded: {FEATURES - set(run.succeeded)}")
        run.check_banks()
        run.check_background_work()
        run.check_restore(stack)
        counts = ", ".join(f"{name} {run.succeeded[name]}" for name in sorted(FEATURES))
        say(f"seed {arguments.seed}, {len(faults)} faults: ok; {counts}")


def main() -> None:
    arguments = Arguments(__doc__, "quadraft", rounds=3, seed=1).parse()
    servers = pathlib.Path(os.environ.get("QUADRAFT_SERVERS") or "/usr/bin")
    nginx = shutil.which("nginx", path=f"{servers}:{servers.parent}/sbin:/usr/sbin")
    if nginx is None:
        skip("nginx is missing; tools/test_services fetches it")
    check(arguments, nginx)


if __name__ == "__main__":
    run_checks(main)
