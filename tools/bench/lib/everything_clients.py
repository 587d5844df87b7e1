"""The clients of everything_workload.py. Each dataset has a bank, whose tenant has its own token.

A transfer moves money and leaves a receipt. Shapes forbid a negative balance, so the cluster
refuses some transfers. Every write is sent in a session until its outcome is known.
"""

import collections
import dataclasses
import itertools
import json
import logging
import random
import ssl
import threading
import time
from collections.abc import Callable

from harness import CONNECTION_ERRORS, NO_ANSWER, QUERY_HEADERS, UPDATE_HEADERS, WAIT_SECONDS, Answer, Client
from harness import Headers, in_session, insist, require

ACCOUNTS, OPENING_BALANCE = 8, 100
ATTEMPT_SECONDS, RETRY_SECONDS = 4, 0.1
# A node waits so long for the node that began a transaction, before it answers in its place.
RELAY_SECONDS = 6
AVOID_SECONDS = 10
TRANSIENT = (NO_ANSWER, 429, 502, 503, 504)
# A read of the past goes back by at most this many transfers.
PAST_TRANSFERS = 20
SESSION_WRITES_MAX = 300
PROLOGUE = """PREFIX : <urn:e:> PREFIX sh: <http://www.w3.org/ns/shacl#>
PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> PREFIX text: <http://jena.apache.org/text#>
PREFIX geo: <http://www.opengis.net/ont/geosparql#> PREFIX qr: <urn:quadraft:>
PREFIX geof: <http://www.opengis.net/def/function/geosparql/>
"""
# No tenant may read this text, and no file may have it.
SECRET = "Zq7xW9kPv3Lm"
OPENING = f"""INSERT DATA {{
  GRAPH :bank {{ :Payment rdfs:subClassOf :Entry .
    {" ".join(f":a{number} :balance {OPENING_BALANCE} ." for number in range(ACCOUNTS))} }}
  GRAPH :hidden {{ :vault :balance 1 ; :label "paid {SECRET}" }}
  GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> {{
    :Balance sh:targetSubjectsOf :balance ; sh:path :balance ; sh:maxCount 1 ; sh:minInclusive 0 }} }}"""
INDEXES = {
    "labels": {"kind": "text", "predicates": ["urn:e:label"]},
    "places": {"kind": "geo", "predicates": ["urn:e:place"]},
    "vectors": {"kind": "vector", "predicates": ["urn:e:vector"], "dimensions": 2},
}
# Each kind of read must find the same receipts.
RECEIPT_PATTERNS = {
    "queries": "?s :amount []",
    "past": "?s :amount []",
    "stale": "?s :amount []",
    "inference": "?s a :Entry",
    "search": "?s text:query (:label 'paid' 1000000)",
    "places": "?s :place ?at FILTER geof:sfWithin(?at, 'POLYGON((0 0, 101 0, 101 2, 0 2, 0 0))'^^geo:wktLiteral)",
    "vectors": "?s qr:nearest (:vector '[1, 1]'^^qr:vector 1000000)",
}


def log_retry(failure: Answer) -> None:
    logging.info("%s: %d %s", failure.request, failure.status, " ".join(failure.text.split()))


class Servers:
    """Hands out the servers in turn, but avoids one for a while after it has failed a request.

    Clients retry only the statuses in `transient`, so any other error fails the run.
    """

    def __init__(
        self, addresses: Callable[[], list[str]], tls: ssl.SSLContext, transient: tuple[int, ...] = TRANSIENT
    ) -> None:
        self.addresses, self.tls, self.transient = addresses, tls, transient
        self.turns = itertools.count()
        self.avoided_until: dict[str, float] = {}

    def choose(self) -> str:
        addresses, now = self.addresses(), time.monotonic()
        healthy = [one for one in addresses if self.avoided_until.get(one, 0) <= now] or addresses
        return healthy[next(self.turns) % len(healthy)]

    def avoid(self, address: str, failure: Answer) -> None:
        log_retry(failure)
        self.avoided_until[address] = time.monotonic() + AVOID_SECONDS


@dataclasses.dataclass
class Login:
    """Sends the requests of one login in one dataset. Each attempt may take `timeout` seconds."""

    servers: Servers
    token: str = ""
    dataset: str = ""
    timeout: float = ATTEMPT_SECONDS

    def connect(self) -> Client:
        return Client(self.servers.choose(), {"Authorization": f"Bearer {self.token}"}, self.servers.tls, self.timeout)

    def send(self, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        with self.connect() as client:
            answer = client.attempt(method, f"/{self.dataset}{path}" if self.dataset else path, body, headers)
        if answer.status in self.servers.transient:
            answer.request = f"{method} {self.dataset}{path} at {client.name}"
            self.servers.avoid(client.name, answer)
            time.sleep(int(answer.headers.get("retry-after", 0)))
        return answer

    def insist(self, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        """Later attempts wait longer, because a commit whose node is gone would otherwise never get its answer."""
        logins = itertools.chain([self], itertools.repeat(dataclasses.replace(self, timeout=self.timeout + RELAY_SECONDS)))
        return insist(lambda: next(logins).send(method, path, body, headers), self.servers.transient, pause=RETRY_SECONDS)

    def must(self, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        return self.insist(method, path, body, headers).must()

    def select(self, query: str, parameters: str = "") -> Answer:
        return self.must("POST", f"/sparql?{parameters}", PROLOGUE + query, QUERY_HEADERS)

    def export(self) -> set[str]:
        quads = self.must("GET", "/store?all", "", {"Accept": "application/n-quads"})
        return set(quads.text.splitlines())


class Session:
    def __init__(self, client: Login) -> None:
        self.client = client
        self.register()

    def register(self) -> None:
        self.name = self.client.must("POST", "/sessions?enrolled=true").json()["session"]
        self.sequence = 0

    def close(self) -> None:
        path = f"/sessions/{self.name}"
        if (first := self.client.send("DELETE", path)).status in self.client.servers.transient:
            # Only a repeated request may find the session closed.
            self.client.insist("DELETE", path).must(204, 410)
        else:
            first.must(204)

    def write(self, path: str, body: str = "") -> Answer:
        """Returns the outcome that the session keeps."""
        if self.sequence == SESSION_WRITES_MAX:
            self.close()
            self.register()
        self.sequence += 1
        headers = in_session(self.name, self.sequence)
        deadline = time.monotonic() + WAIT_SECONDS
        while True:
            reply = self.client.insist("POST", path, body, headers | (UPDATE_HEADERS if body else {}))
            # An update that has lost a conflict is sent again, and a transaction is not.
            if not body or reply.status != 409 or reply.headers["quadraft-outcome"] != "none":
                return reply
            require(time.monotonic() < deadline, f"{body} keeps getting {reply}")

    def update(self, text: str) -> int:
        """Returns the timestamp of the commit."""
        return int(self.write("/update", PROLOGUE + text).must(200).json()["log_index"])


class Bank:
    """The model of one dataset. Each method does one operation, and returns what has succeeded."""

    def __init__(self, tenant: Login) -> None:
        self.tenant = tenant
        self.numbers = itertools.count()
        # The payer, the payee and the amount of each receipt that was ever sent.
        self.sent: dict[str, tuple[str, str, int]] = {}
        # The timestamps of the acknowledged receipts that are not closed.
        self.committed: dict[str, int] = {}
        # These receipts may be deleted, because `opening` includes their amounts.
        self.closed: set[str] = set()
        # The timestamps of the acknowledged deletions of closed receipts.
        self.deleted: dict[str, int] = {}
        self.opening = collections.Counter({f"urn:e:a{n}": OPENING_BALANCE for n in range(ACCOUNTS)})
        self.reading = threading.Lock()
        self.refused: set[str] = set()
        self.mirror: set[str] = set()
        self.cursor = ""

    def transfer(self, session: Session, draw: random.Random) -> str:
        payer, payee = (f"urn:e:a{number}" for number in draw.sample(range(ACCOUNTS), 2))
        receipt, amount = f"urn:e:t{next(self.numbers)}", draw.randint(1, OPENING_BALANCE)
        self.sent[receipt] = (payer, payee, amount)
        balances = f"<{payer}> :balance ?a . <{payee}> :balance ?b"
        change = f"""{PROLOGUE} WITH :bank DELETE {{ {balances} }}
            INSERT {{ <{payer}> :balance ?c . <{payee}> :balance ?d .
              <{receipt}> a :Payment ; :amount {amount} ; :label "paid" ;
                :place "POINT({amount} 1)"^^geo:wktLiteral ; :vector "[{amount}, 1]"^^qr:vector }}
            WHERE {{ READ BIND(?a - {amount} AS ?c) BIND(?b + {amount} AS ?d) }}"""
        kind = draw.choice(("sessions", "transactions"))
        if kind == "sessions":
            reply = session.write("/update", change.replace("READ", balances))
        else:
            reply = self.transact(session, balances, change)
        if reply.status == 200:
            self.committed[receipt] = json.loads(reply.text)["log_index"]
            return kind
        reply.must(409, 410, *self.tenant.servers.transient)
        self.refused.add(receipt)
        return "shapes" if "violate the shapes" in reply.text else ""

    def transact(self, session: Session, balances: str, change: str) -> Answer:
        """The client itself carries the balances from its read to its write."""
        name = json.loads(self.tenant.must("POST", "/transactions").text)["transaction"]
        inside = {"Quadraft-Transaction": name}
        query = f"{PROLOGUE} SELECT ?a ?b {{ GRAPH :bank {{ {balances} }} }}"
        reply = self.tenant.send("POST", "/sparql", query, QUERY_HEADERS | inside)
        if reply.status == 200:
            text = change.replace("READ", f"VALUES (?a ?b) {{ ({' '.join(reply.rows()[0])}) }}")
            reply = self.tenant.send("POST", "/update", text, UPDATE_HEADERS | inside)
        if reply.status // 100 == 2:
            return session.write(f"/transactions/{name}/commit")
        self.tenant.send("DELETE", f"/transactions/{name}")
        return reply

    def close_receipts(self, kept: int) -> list[str]:
        """Closes all but the newest receipts, and returns them for the caller to delete."""
        assert kept >= PAST_TRANSFERS
        with self.reading:
            committed = dict(self.committed)
            receipts = sorted(committed, key=committed.__getitem__)[:-kept]
            for receipt in receipts:
                payer, payee, amount = self.sent.pop(receipt)
                self.opening.update({payer: -amount, payee: amount})
                del self.committed[receipt]
            self.closed.update(receipts)
        return receipts

    def check_state(self, rows: list[list[str]], certain: set[str]) -> set[str]:
        """The balances must follow from the receipts, which are returned."""
        receipts = {subject for subject, balance in rows if not balance} - self.closed
        require(certain <= receipts, f"acknowledged receipts are missing: {certain - receipts}")
        wrong = (receipts - set(self.sent)) | (receipts & self.refused)
        require(not wrong, f"these were refused or never sent: {wrong}")
        expected = self.opening.copy()
        for payer, payee, amount in map(self.sent.__getitem__, receipts):
            expected.update({payer: -amount, payee: amount})
        found = sorted((subject, int(balance)) for subject, balance in rows if balance)
        require(found == sorted(expected.items()), f"the balances are {found}, not {expected}")
        require(min(expected.values()) >= 0, f"the shapes have allowed {expected}")
        return receipts

    def read(self, draw: random.Random) -> str:
        kind = draw.choice(list(RECEIPT_PATTERNS))
        with self.reading:
            self.check_read(kind, draw)
        return kind

    def check_read(self, kind: str, draw: random.Random) -> None:
        committed, deleted, pattern = dict(self.committed), dict(self.deleted), RECEIPT_PATTERNS[kind]
        at = max(committed.values(), default=0)
        parameters = ""
        if kind == "past" and committed:
            at = draw.choice(sorted(committed.values())[-PAST_TRANSFERS:])
            parameters = f"at={at}"
        if kind == "stale" and committed:
            parameters = f"max-staleness=2000&after={at}"
        regime = "ENTAILMENT <http://www.w3.org/ns/entailment/RDFS>" if kind == "inference" else ""
        query = f"{regime} SELECT ?s ?b {{ GRAPH ?g {{ {{ ?s :balance ?b }} UNION {{ {pattern} }} }} }}"
        earlier = {receipt for receipt, timestamp in committed.items() if timestamp <= at}
        rows = self.tenant.select(query, parameters).rows()
        receipts = self.check_state(rows, earlier)
        require(receipts & set(committed) == earlier, f"a read at {at} has later receipts")
        revived = {subject for subject, _ in rows if subject in deleted and (not parameters or deleted[subject] <= at)}
        require(not revived, f"a read of the kind '{kind}' has deleted receipts: {revived}")

    def follow_feed(self) -> str:
        start = f"since={self.cursor}" if self.cursor else "initial=true"
        page = self.tenant.must("GET", f"/changes?{start}")
        for line in page.text.splitlines():
            if line.startswith(("A ", "D ")):
                require((line[2:] in self.mirror) == (line[0] == "D"), f"this changes nothing: {line}")
                self.mirror ^= {line[2:]}
            if line.startswith("TC"):
                total = sum(int(quad.split('"')[1]) for quad in self.mirror if ":balance>" in quad)
                require(total == ACCOUNTS * OPENING_BALANCE, f"the feed leads to the total {total}")
        self.cursor = page.headers["quadraft-cursor"]
        return "feed"

    def open_live_query(self) -> str:
        return "live" if self.check_live_answers(1) else ""

    def follow_live_query(self) -> str:
        """Waits for a change of the answer, which comes only after another client's transfer."""
        return "live changes" if self.check_live_answers(2) else ""

    def check_live_answers(self, wanted: int) -> bool:
        query = PROLOGUE + "SELECT (SUM(?b) AS ?sum) (SUM(?b * ?b) AS ?x) { GRAPH ?g { ?s :balance ?b } }"
        headers = QUERY_HEADERS | {"Accept": "text/event-stream"}
        client, path, answers = self.tenant.connect(), f"/{self.tenant.dataset}/sparql", 0
        failure = Answer(NO_ANSWER, "", request=f"a live query at {client.name}")
        try:
            with client, client.request("POST", path, query, headers) as stream:
                failure.status = NO_ANSWER if stream.status == 200 else stream.status
                for line in stream:
                    event = json.loads(line[5:]) if line.startswith(b"data:") else {}
                    if "added" in event or "results" in event:
                        rows = event["added"] if "added" in event else event["results"]["bindings"]
                        totals = [int(row["sum"]["value"]) for row in rows]
                        require(totals == [ACCOUNTS * OPENING_BALANCE], f"a live query has the totals {totals}")
                        if (answers := answers + 1) == wanted:
                            return True
                    # Only the event `end` has a status.
                    failure.status = event.get("status", failure.status)
                    failure.text += line.decode()
        except CONNECTION_ERRORS as error:
            failure.text += repr(error)
        failure.must(*self.tenant.servers.transient)
        # A stream that waits for a change may simply time out, which is no reason to avoid its node.
        if answers == 0:
            self.tenant.servers.avoid(client.name, failure)
        else:
            log_retry(failure)
        return False
