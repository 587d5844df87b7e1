"""A workload that uses the features together, and the checks of what it leaves behind.

The nodes are encrypted, require logins and keep an audit log. In each of two datasets a tenant
moves money in sessions and transactions under shapes, and checks it by queries, inference, searches,
the past, the feed and a live query. A trigger and a ledger follow the first dataset. The admin erases
persons in one dataset and lets graphs expire.
"""

import collections
import contextlib
import dataclasses
import functools
import json
import mmap
import os
import random
from collections.abc import Callable

from harness import PASSWORD, WAIT_SECONDS, Cluster, require

from .digests import exported_digest
from .everything_clients import INDEXES, OPENING, PROLOGUE, RECEIPT_PATTERNS, SECRET, Bank, Login, Session

DATASETS = ("ds", "books")
WRITERS = 2
BOOKING = PROLOGUE + "INSERT { GRAPH :booked { $subject :booked [] } } WHERE {}"
# The operations of the tenants return these names when they succeed, and otherwise an empty text.
FEATURES = {"sessions", "transactions", "shapes", "feed", "live", *RECEIPT_PATTERNS}
Operation = Callable[[], str]


def master_key(cluster: Cluster) -> str:
    return f"file:{cluster.folder}/key"


def protection_flags(cluster: Cluster) -> list[str]:
    """Creates the master key, and returns the flags that every node needs."""
    cluster.secret_file("key", cluster.run("keys", "generate"))
    return ["--master-key", master_key(cluster), "--encryption", "on", "--audit", "changes", "--audit-must"]


class Workload:
    """Sets up a new cluster. The tenants connect like `anonymous`, but with their own tokens."""

    def __init__(self, cluster: Cluster, anonymous: Login) -> None:
        self.cluster = cluster
        self.backup_words = (f"{cluster.folder}/backups", "--backup-key", master_key(cluster))
        cluster.await_formats()
        cluster.text(1, "PUT", "/users/root", json.dumps({"role": "admin", "password": PASSWORD}))
        self.admin = Login(anonymous.servers, self.create_token("root", "admin"))
        cluster.cli("dataset", "create", DATASETS[1])
        self.admins = {name: dataclasses.replace(self.admin, dataset=name) for name in DATASETS}
        self.banks = {}
        for name in DATASETS:
            self.banks[name] = Bank(dataclasses.replace(anonymous, token=self.create_token(name, "none"), dataset=name))
            cluster.cli("grant", name, "read,insert,delete", "--to", "token", "--dataset", name, "--graph", "urn:e:bank")
        cluster.cli("config", "set", "auth", "required")
        cluster.login, os.environ["QUADRAFT_TOKEN"] = f"root:{PASSWORD}", self.admin.token
        self.persons = 0

    def create_token(self, name: str, role: str) -> str:
        made = self.cluster.text(1, "PUT", f"/tokens/{name}", json.dumps({"role": role}))
        return str(json.loads(made)["token"])

    def open_banks(self) -> None:
        for admin in self.admins.values():
            Session(admin).update(OPENING)
            for name, index in INDEXES.items():
                admin.must("PUT", f"/indexes/{name}", json.dumps(index))
        self.admin.must("PUT", "/sagas/book", json.dumps({"steps": [{"name": "book", "do": {"update": BOOKING}}]}))
        self.admin.must("PUT", "/triggers/book", '{"saga": "book", "predicate": "<urn:e:amount>"}')
        self.cluster.cli("ledger", "create", "bank", "--graph-prefix", "urn:e:bank")

    def operations(self, draw: random.Random) -> list[Operation]:
        """Returns one operation for each client of the tenants. None of them waits for another."""
        operations: list[Operation] = []
        for bank in self.banks.values():
            operations += [functools.partial(bank.transfer, Session(bank.tenant), draw) for _ in range(WRITERS)]
            operations += [functools.partial(bank.read, draw), bank.follow_feed, bank.open_live_query]
        return operations

    def update_as_admin(self, dataset: str, text: str) -> int:
        """Returns the timestamp of the commit."""
        session = Session(self.admins[dataset])
        timestamp = session.update(text)
        session.close()
        return timestamp

    def erase_person(self) -> None:
        """Both datasets get a person, whom one of them loses."""
        self.persons += 1
        person, target = f"urn:e:person{self.persons}", DATASETS[self.persons % 2]
        for name in DATASETS:
            quads = f"<{person}> :home [ :street '{SECRET}' ] GRAPH <{person}-visit> {{ :x :y 1 }}"
            self.update_as_admin(name, f"INSERT DATA {{ {quads} }}")
        self.admin.must("PUT", f"/expiry?graph={person}-visit&after=1")
        eraser = dataclasses.replace(self.admins[target], timeout=WAIT_SECONDS)
        # An erasure in ds is refused while the trigger is far behind.
        self.cluster.wait_for("an erasure succeeds", lambda: eraser.must("POST", "/erasures", f"subject={person}"))
        for name, admin in self.admins.items():
            left = admin.select(f"SELECT * {{ <{person}> :home ?home }}").rows()
            require(len(left) == (name != target), f"after an erasure in {target}, {name} has {left}")

    def await_bookings(self, receipts: list[str], values: str = "") -> None:
        def are_booked_once() -> bool:
            rows = self.admin.select(f"SELECT ?s {{ {values} GRAPH :booked {{ ?s :booked [] }} }}").rows()
            booked, wanted = collections.Counter(row[0] for row in rows), collections.Counter(receipts)
            require(booked == wanted, f"{list(wanted - booked)} are missing, and {list(booked - wanted)} are surplus")
            return True

        self.cluster.wait_for("each receipt is booked once", are_booked_once)

    def delete_old_receipts(self, kept: int) -> None:
        """Keeps the size of the data, and so the work of each read, from growing."""
        for name, bank in self.banks.items():
            if not (receipts := bank.close_receipts(kept)):
                continue
            values = f"VALUES ?s {{ {' '.join(f'<{receipt}>' for receipt in receipts)} }}"
            if name == "ds":
                self.await_bookings(receipts, values)
            quads = "GRAPH ?g { ?s ?p ?o }"
            timestamp = self.update_as_admin(name, f"DELETE {{ {quads} }} WHERE {{ {values} {quads} }}")
            bank.deleted.update(dict.fromkeys(receipts, timestamp))

    def check_banks(self) -> None:
        for name, bank in self.banks.items():
            query = "SELECT ?s ?b { GRAPH :bank { { ?s :balance ?b } UNION { ?s :amount [] } } }"
            rows = bank.tenant.select(query).rows()
            bank.check_state(rows, set(bank.committed))
            require(bank.closed.isdisjoint(row[0] for row in rows), f"{name} has deleted receipts")
            for kind in RECEIPT_PATTERNS:
                bank.check_read(kind, random.Random(0))
            bank.follow_feed()
            require(bank.mirror == bank.tenant.export(), f"the feed of {name} differs from its export")
            stranger = dataclasses.replace(bank.tenant, dataset=DATASETS[name == "ds"])
            require(stranger.insist("GET", "/store?all").status in (403, 404), f"{name} reads the other dataset")

    def check_background_work(self) -> None:
        receipts, folder = list(self.banks["ds"].committed), self.cluster.folder
        self.await_bookings(receipts)
        visits = "SELECT ?g { GRAPH ?g { :x :y 1 } }"
        self.cluster.wait_for("the visits expire", lambda: not self.admin.select(visits).rows())
        require(len(self.admins["books"].select(visits).rows()) == self.persons, "a visit has expired in books")
        (folder / "ledger.key").write_text(self.cluster.cli("ledger", "key", "bank") + "\n")
        for receipt in receipts[:: max(1, len(receipts) // 5)]:
            proof = self.admin.must("POST", "/ledgers/bank/proof", f'<{receipt}> <urn:e:label> "paid" <urn:e:bank> .')
            (folder / "proof").write_text(proof.text)
            self.cluster.run("ledger", "verify", f"{folder}/proof", "--key", f"{folder}/ledger.key")
        self.check_audit(len(receipts))

    def check_audit(self, transfers: int) -> None:
        report = self.cluster.get(1, "/audit/report?graph=urn:e:bank&since=2020-01-01&only=changes")
        recorded = sum(use["requests"] for use in report["uses"] if use["action"] == "changed")
        # The report lacks the nodes that have left, so an operator reads their folders.
        for node in set(self.cluster.flags) - set(self.cluster.nodes()):
            folder = ("--data", str(self.cluster.data(node)), "--master-key", master_key(self.cluster))
            self.cluster.run("audit", "verify", *folder)
            records = map(json.loads, self.cluster.run("audit", "export", "--outcome", "ok", "-o", "json", *folder).splitlines())
            recorded += sum("urn:e:bank" in record.get("written", ()) and record.get("dataset", "ds") == "ds" for record in records)
        require(recorded >= transfers, f"the audit logs have {recorded} of {transfers} transfers; the report is {report}")
        require(all(node["verified"] for node in report["nodes"]), f"an audit log is broken: {report}")

    def check_restore(self, stack: contextlib.ExitStack) -> dict[str, str]:
        """Stops the nodes, restores the last backup into a new cluster, and returns each dataset's digest."""
        def digests(cluster: Cluster) -> dict[str, str]:
            return {name: exported_digest(cluster, 1, f"/{name}/store?all") for name in DATASETS}

        expected = digests(self.cluster)
        self.cluster.cli("compact", "--erase")
        for node in self.cluster.nodes():
            self.cluster.stop(node)
        for path in self.cluster.folder.rglob("*"):
            if path.is_file() and path.name != "reserve" and path.stat().st_size > 0:
                with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
                    require(content.find(SECRET.encode()) < 0, f"{path} has plain text")
        restored = Cluster(stack, self.cluster.program, 1).found(1, "--shards", "2", "--replicas", "1")
        restored.run("backup", "restore", *self.backup_words, "--into", restored.endpoints())
        restored.login = self.cluster.login
        found = digests(restored)
        require(found == expected, f"the restored datasets have the digests {found} instead of {expected}")
        return found
