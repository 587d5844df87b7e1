#!/usr/bin/python3
"""Sends the same requests to this program and to the newest release, and compares the answers.

    QUADRAFT_RELEASED_NEWEST=PROGRAM released_answers_test.py QUADRAFT

The requests are valid and faulty variants of every operation in the release's /openapi.json.
Statuses, headers and bodies must be equal, apart from ids, the numbers in successful answers, and
the exceptions that the tables below list with their reasons.
"""

import dataclasses
import itertools
import os
import pathlib
import re
import sys
import time
from collections.abc import Iterator

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import HOST, Cluster, Json, require, run_checks, running, say  # noqa: E402

ONLY_IN_DS = "only the dataset ds has|witness, which serves only the dataset ds"
# Each row has patterns for the request, the released answer and the present one.
INTENDED = [
    # The features and a witness now treat every dataset like ds.
    (r" in b$", ONLY_IN_DS, rf"(?s)^[24](?!.*({ONLY_IN_DS}))"),
    (r" in missing$", ONLY_IN_DS, rf"(?s)^40[045](?!.*({ONLY_IN_DS}))"),
    # As in ds, a witness refuses the requests that need its own copy of the data.
    (r" in (b|missing)$", ONLY_IN_DS, rf"(?s)^503(?!.*({ONLY_IN_DS})).* is a witness"),
    # A moment before the creation of a dataset looked empty.
    (r"^GET /diff.* in b", "^200", "the dataset was created after that moment"),
    # These commands now have the verb.
    (r"^RUN (graph|merge) list", r"^002\nverb: list not in", "^000"),
    # An export now takes a dataset.
    (r"^POST /export\?", "takes no parameters in its URL", "from these: dataset\n"),
    # Fuseki's dataset URL now takes patches, and refuses only an empty one.
    (r"^PATCH /ds ", "^405", "(?s)^405.*PATCH without a body"),
    # The refusal of an unknown kind of index now lists key indexes too.
    (r"^PUT /indexes/", '(?s)^400.*"geo" or "vector"\n', '(?s)^400.*"geo", "vector" or "key"\n'),
    # The refusal of an unknown parameter of a validation now lists three more.
    (r"^POST /ds/shacl", "(?s)^400.*-graph and explain\n", "(?s)^400.*, explain, skip-rules, strict and require-targets\n"),
]
# The release ignored the dataset and changed the whole cluster. It is spared such requests, so that
# both clusters keep the same state.
NOW_REFUSED = r"^400 [^$]*(cannot be limited to the dataset|covers all datasets, and Quadraft-Dataset)"
NOW_LIMITED = r"^POST /(erasures|export).* in \w"
DESCRIBED = r"^GET /(sparql|query|update|ds|repositories)\b"
# Each row has a pattern for the request, and one for the text that is cut from both answers.
IGNORED = [
    # An erasure now takes a dataset.
    (r"^POST /erasures", r"(?<=force, dry-run), dataset"),
    # An update now has a strict mode.
    (r"^POST /repositories/", r"(?<=entailment, infer, )strict, "),
    # The feed and the diff now have another form of blank nodes.
    (r"^GET /(changes|diff)", r"blank-nodes, "),
    # A service description now names the vendor's path, with the rules of that path.
    (r"^GET /(ds|repositories)/", r"(?<=#endpoint> <http://localhost)[^>]*|_:service \S+ \S+#UnionDefaultGraph> .\n"),
    # It also has the stored prefixes and the VoID summary.
    (DESCRIBED, r"_:(dataset|v\d+) <http://(rdfs.org/ns/void|ldf.fi/void-ext|www.w3.org/ns/shacl)#.*\n"),
    # With these it can be long, so the node compresses it on request and must tell caches.
    (DESCRIBED, r"(?s), \('vary', 'accept-encoding'\)(?=.*sparql-service-description#)"),
    # The help texts of settings follow the manual.
    (r" /settings", r'(?<="says": ").*(?="\})'),
    # The names of the console's files are hashes of their content.
    (r"^GET /console/", r"-\w{8}(?=\.(css|js))"),
]
# A witness no longer advises sending the request to itself again.
RETRY_ADVICE = r"(Nothing was done\. )?Send the request (again in a moment, here or )?(?=to another node)"
# The bodies of these successful answers depend on timing.
TIMED = r"^GET /((nodes/.*/)?log|events|audit/(report|heads)|(cluster/)?(queries/(shapes|slow)|metrics/history))\b"
# These lists grow. Each released element, which the second pattern finds, must still be there.
GROWING = [
    (r" /settings", r'\{ ?"name":[^{}]*\}'),
    (r"^GET /metrics", r"# TYPE .*"),
    (r"^GET /alerts", r'"name":"\w+"|"\w+":'),
    (r"^GET /openapi.json", r'"[^" ]+":'),
]
IDS = r"(?=[\w+/=-]*\d)[\w+/=-]{16,}|[A-Za-z+/]{32,}=*|\b[0-9a-f]{8,}\b|(?<=127.0.0.1:)\d+|(?<=begins at )\d+"
IDS += r"|(?<='quadraft-timestamp', ')\d+|(?<=\nsalt )\S{22}=="
NUMBERS = r"\d+(\.\d+)?(e[-+]\d+)?"
# A read is repeated after these pauses, because one cluster's background work may be behind.
PAUSES = (0.1, 0.5, 2, 5)

JSON, FORM, TRIPLE = "application/json", "application/x-www-form-urlencoded", '<urn:s> <urn:p> "fox" .'
MERGEABLE = "urn:quadraft:merge:m"
INSERT = 'INSERT DATA { <urn:s> <urn:p> "fox" GRAPH <urn:g> { <urn:s> <urn:p> 1 } }'
BODIES = {
    "SagaSteps": '{"steps":[{"name":"a","do":{"update":"INSERT DATA {<urn:s> <urn:p> \'fox\'}"}}]}',
    "NewTrigger": '{"saga":"n","predicate":"<urn:t>"}', "NewIndex": '{"kind":"text"}',
    "LedgerScope": '{"all_graphs":true}', "NewSilence": r'{"match":"{alertname=\"A\"}","for":"1h"}',
    "ErasedIri": "subject=urn:e", "ExportedIri": "subject=urn:s", "SettingValue": "600", "Namespace": "urn:n:",
    "Grant": "allow read default", "Sparql": "ASK {}", "SparqlOrRdf": "ASK {}", "UpdateOrRdf": INSERT,
    "DatasetConfiguration": "dbName=n", "Plan": '{"by":"hash"}', "RdfPatch": f"A {TRIPLE}\n",
} | dict.fromkeys("NewMergeableGraph MergeChoice MergeLeave MergeRejoin MergePeer".split(), f'{{"graph":"{MERGEABLE}"}}')
# The keys are names or keys of parameters. With 99 replicas, the cluster never becomes elastic.
VALUES = {
    "query": "ASK%7B%7D", "text": "ASK%7B%7D", "graph": "urn:g", "graph.merge": MERGEABLE, "since": "2020-01-01",
    "names": "quadraft_queries_total", "grant": "allow+read+default", "wait": "0", "timeout": "9000",
    "after.expiry": "90000", "replicas": "99",
}
COMMANDS = [f"{noun} list" for noun in "feed saga trigger dataset index merge ledger graph erase member".split()]
COMMANDS += [f"{noun} list" for noun in "queries user group token role shard transaction".split()]
COMMANDS += [f"{noun} status" for noun in "merge keys partition balance upgrade".split()]
COMMANDS += ["status", "saga show n 1", "ledger show n", "tasks", "whoami"]
ROLES = ("reader", "operator", "admin")


@dataclasses.dataclass
class Request:
    method: str
    target: str
    body: str = ""
    kind: str = JSON
    role: str = "admin"
    dataset: str = ""

    def __str__(self) -> str:
        return f"{self.method} {self.target} {self.body!r:.30} as {self.role} in {self.dataset or '-'}"


# Each object is created again before an operation whose path fits the pattern.
OBJECTS = [
    ("", Request("POST", "/update", INSERT, "application/sparql-update")),
    ("saga|trigger", Request("PUT", "/sagas/n", BODIES["SagaSteps"])),
    ("saga", Request("PUT", "/sagas/n/1?wait=60", "{}")),
    ("trigger", Request("PUT", "/triggers/n", BODIES["NewTrigger"])),
    ("index", Request("PUT", "/indexes/n", BODIES["NewIndex"])),
    ("ledger", Request("PUT", "/ledgers/n", BODIES["LedgerScope"])),
    ("ledger", Request("GET", "/ledgers/n/checkpoint")),
    ("feed|changes", Request("PUT", "/feeds/n")),
    ("merge", Request("POST", "/merges/create", BODIES["NewMergeableGraph"])),
    ("expiry", Request("PUT", "/expiry?graph=urn:g&after=90000")),
    *[(kind, Request("PUT", f"/{kind}/n", "{}")) for kind in ("users", "groups", "tokens")],
    ("datasets|rest/", Request("POST", "/$/datasets", "dbName=n", FORM)),
]


class Side:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.client = cluster, cluster.client(1)
        self.logins: dict[str, dict[str, str]] = {}
        cluster.await_formats()
        self.client.call("POST", "/$/datasets", "dbName=b", {"Content-Type": FORM}).must()
        for _, request in OBJECTS:
            require(self.send(request).startswith("20"), f"{request} has failed")

    def send(self, request: Request) -> str:
        if request.method == "RUN":
            done = self.cluster.try_cli(*request.target.split())
            return f"{done.returncode:03}\n" + re.sub("  +", "  ", done.stdout)
        headers = {"Host": "localhost", "Content-Type": request.body and request.kind, "Quadraft-Dataset": request.dataset}
        headers = {name: value for name, value in headers.items() if value} | self.logins.get(request.role, {})
        with self.client.request(request.method, request.target, request.body, headers) as answer:
            head = [one for one in answer.getheaders() if one[0].lower() not in ("date", "content-length", "etag")]
            # The stream of a backup may never end.
            body = "" if "backup" in answer.getheader("content-type", "") else answer.read().decode("latin1")
            return f"{answer.status} {head}\n{body}".replace(str(self.cluster.folder), "")

    def require_logins(self) -> None:
        self.cluster.add_users(root="admin")
        for role in ROLES:
            token = self.client.call("PUT", f"/tokens/t{role}", f'{{"role":"{role}"}}').json()["token"]
            self.logins[role] = {"Authorization": f"Bearer {token}"}
        self.client.call("PUT", "/settings/auth", "required", self.logins["admin"]).must()

    def turn_to_witness(self) -> None:
        cluster = self.cluster
        cluster.join(2)
        cluster.wait_for("node 2 votes", lambda: cluster.text(1, "POST", "/members?promote=2"))
        cluster.flags[3] = [*cluster.peer_flags((1, 2, 3)), "--join", "--witness"]
        cluster.start(3)
        cluster.cli("member", "add", "3", f"{HOST}:{cluster.peer_ports[3]}", "--witness")
        cluster.wait_for("the witness forwards", lambda: cluster.update(3, INSERT))
        self.client = cluster.client(3)


def comparable(request: str, answer: str) -> str:
    for pattern, ignored in IGNORED:
        if re.search(pattern, request):
            answer = re.sub(ignored, "", answer)
    if answer.startswith("503") and " is a witness" in answer:
        answer = re.sub(RETRY_ADVICE, "", answer)
    if answer < "400" and re.search(TIMED, request):
        answer = answer.partition("\n")[0]
    return answer[:3] + re.sub(f"{IDS}|{NUMBERS}" if answer < "400" else IDS, "#", answer[3:])


def difference(request: Request, released: Side, present: Side) -> str | None:
    """Says how the answers differ. Returns None if the release must be spared the request."""
    what = str(request)
    if re.search(NOW_LIMITED, what):
        return None
    new = present.send(request)
    if request.dataset and re.search(NOW_REFUSED, new):
        return None
    old = released.send(request)
    if old == new or any(all(map(re.search, row, (what, old, new))) for row in INTENDED):
        return ""
    old, new = comparable(what, old), comparable(what, new)
    for pattern, element in GROWING:
        if re.search(pattern, what) and new.startswith("200") and (elements := set(re.findall(element, old))):
            return ", ".join(f"lacks {one}" for one in sorted(elements - set(re.findall(element, new))))
    start = max(0, len(os.path.commonprefix([old, new])) - 40)
    return "" if old == new else f"{old[start:]!r:.300} became {new[start:]!r:.300}"


def variants(document: Json, path: str, method: str, logins: bool) -> Iterator[Request]:
    def piece(reference: Json) -> Json:
        kind, key = reference["$ref"].split("/")[2:]
        return document["components"][kind][key] | {"key": key}

    name = "history" if "settings" in path else "reader" if "roles" in path else "n"
    plain = re.sub(r"\{(name|prefix)\}|(?<=rest/repositories/)\{id\}", name, path).replace("repositories/{id}", "repositories/ds")
    # There is no shard 9, so no shard moves.
    plain = re.sub(r"\{\w+\}", "9" if method != "GET" and path.startswith("/shards") else "1", plain)
    operation = document["paths"][path].get(method.lower())
    if operation is None:
        yield Request(method, plain)
        return
    body, kind = "", JSON
    if "requestBody" in operation:
        kind = next(iter(piece(operation["requestBody"])["content"]))
        body = BODIES.get(piece(operation["requestBody"])["key"], "{}" if kind == JSON else TRIPLE)
    values, needed = {}, []
    for one in map(piece, operation.get("parameters", [])):
        if one["in"] == "query":
            usual = one["schema"].get("enum", ["true" if one["schema"].get("type") == "boolean" else "1"])[0]
            values[one["name"]] = VALUES.get(one["key"], VALUES.get(one["name"], usual))
            needed += [one["name"]] if one["required"] or (one["name"] in ("query", "graph") and path != "/ds") else []

    def asking(*fields: str, without: str = "", at: str = plain) -> Request:
        query = "&".join([*(f"{key}={values[key]}" for key in needed if key != without), *fields])
        return Request(method, f"{at}?{query}" if query else at, body, kind)

    if logins:
        for role, dataset in itertools.product(("nobody", *ROLES), ("", "b")):
            yield dataclasses.replace(asking(), role=role, dataset=dataset)
        return
    yield asking()
    yield from map(asking, ("zz=1", "z%20z", "zz=%zz", "zz=%ff", "dry-run=false", "dry-run=true"))
    # The many parameters of the SPARQL Protocol recur at many paths.
    for key, good in list(values.items())[:3 if len(values) > 8 else None]:
        for value in (good, "", "x", "0", "-1", f"%2B{good}", "9" * 21, f"{good}&{key}={good}"):
            yield asking(f"{key}={value}", without=key)
    yield from (asking(without=key) for key in needed)
    if "{" in path:
        yield from (asking(at=re.sub(r"\{\w+\}", bad, path)) for bad in ("nope", "a.b", "%6e", "%zz", "0", "a%20b"))
    if body:
        yield from (dataclasses.replace(asking(), body=bad) for bad in ("", "{", "[]", '{"zz":1}', '{"graph":1,"kind":1,"key":1}'))
    yield from (dataclasses.replace(asking(), dataset=dataset) for dataset in ("ds", "b", "missing"))


def walk(sides: list[Side], document: Json, only: str) -> Iterator[Request]:
    for path, method in itertools.product(document["paths"], ("GET", "PUT", "POST", "PATCH", "DELETE")):
        if not re.search(only, path):
            continue
        for side, (pattern, request) in itertools.product(sides, OBJECTS):
            if method.lower() in document["paths"][path] and re.search(pattern, path):
                side.send(request)
        yield from variants(document, path, method, bool(sides[0].logins))


def requests(sides: list[Side], kind: str) -> Iterator[Request]:
    document = sides[0].cluster.get(1, "/openapi.json")
    if kind == "witness":
        for side in sides:
            side.turn_to_witness()
        yield from walk(sides, document, "^/(sagas|triggers|ledgers|merges|expiry|feeds|indexes|events|queries|transactions|sessions)")
        return
    yield from (Request("RUN", command) for command in COMMANDS)
    yield from walk(sides, document, "^/(nodes|shards|balance|(partitioner|status|cluster)$)" if kind == "elastic" else "")
    if kind == "classic":
        for side in sides:
            side.require_logins()
        yield from walk(sides, document, "")


def main() -> None:
    release = os.environ.get("QUADRAFT_RELEASED_NEWEST")
    if not release:
        return say("UNAVAILABLE: the newest release is missing; tools/test unpacks it from the shared data")
    count, faults = 0, 0
    for kind, flags in {"witness": "", "classic": "--audit changes", "elastic": "--replicas 1 --shards 2"}.items():
        with running(release, 1, *flags.split()) as old, running(sys.argv[1], 1, *flags.split()) as new:
            sides = [Side(old), Side(new)]
            for request in requests(sides, kind):
                found = difference(request, *sides)
                # A test that has failed already need not wait.
                for pause in PAUSES[:1 if faults else None]:
                    if found and request.method in ("GET", "RUN"):
                        time.sleep(pause)
                        found = difference(request, *sides)
                count, faults = count + (found is not None), faults + bool(found)
                if found:
                    say(f"{kind}: {request}: {found}")
    require(faults == 0, f"{faults} of {count} answers differ")
    say(f"{count} requests: ok")


if __name__ == "__main__":
    run_checks(main)
