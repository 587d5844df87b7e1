#!/usr/bin/python3
"""An update that is too large for one transaction is refused, and then runs in batches through a crash.

    batched_test.py QUADRAFT
"""

import http.server
import json
import os
import pathlib
import subprocess
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, UPDATE_HEADERS, basic_login, expect, require, run_checks, running, say  # noqa: E402

TRIPLES = 100_000
RENAME = "DELETE { ?s <x:old> ?o } INSERT { ?s <x:new> ?o } WHERE { ?s <x:old> ?o }"
SHAPES = "GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph>"
ONE_VALUE = "<x:S> sh:targetSubjectsOf <x:new> ; sh:path <x:new> ; sh:maxCount 1"
BOOKS = ("--dataset", "books")


def count(cluster, pattern):
    return int(cluster.cli("query", "-o", "csv", *BOOKS, f"SELECT (COUNT(*) AS ?n) {{ {pattern} }}").split()[1])


def check_refusals(cluster):
    for text in (RENAME, "MOVE DEFAULT TO <x:g>"):
        refused = cluster.try_cli("update", *BOOKS, text)
        require(refused.returncode != 0 and "--in-batches" in refused.stdout, refused.stdout)
    # Many solutions that make few quads still fit.
    cluster.cli("update", *BOOKS, "INSERT { ?o <x:used> true } WHERE { ?s <x:old> ?o }")
    refused = cluster.try_cli("update", "--in-batches", *BOOKS, "COPY <x:missing> TO DEFAULT")
    require(refused.returncode != 0 and "has changed nothing" in refused.stdout, refused.stdout)


def check_crash(cluster):
    cluster.call(1, "POST", "/books/update?in-batches=rename", RENAME, UPDATE_HEADERS).must(202)
    cluster.wait_for("a batch has committed", lambda: cluster.get(1, "/books/update/batched/rename")["deletions"] > 0)
    cluster.kill(1)
    cluster.restart(1)
    expect(cluster.cli("batched", "resume", "rename", *BOOKS).splitlines()[-1], "committed 100,000 deletions and 100,000 insertions")
    expect((count(cluster, "?s <x:old> ?o"), count(cluster, "?s <x:new> ?o")), (0, TRIPLES))
    cluster.cli("batched", "drop", "rename", *BOOKS)
    moved = cluster.try_cli("update", "--in-batches", *BOOKS, "MOVE DEFAULT TO <x:g>")
    require(moved.returncode == 0 and "waits" not in moved.stdout, moved.stdout)
    expect((count(cluster, "?s ?p ?o"), count(cluster, "GRAPH <x:g> { ?s <x:new> ?o }")), (0, TRIPLES))
    expect(cluster.get(1, "/books/update/batched"), {"updates": []})


def check_removal(cluster):
    """Four updates take all of the cluster's turns, and would run for hours without a solution."""
    endless = "INSERT { ?s <x:p> ?t } WHERE { GRAPH <x:g> { ?s ?p ?o . ?t ?q ?u } FILTER(STRLEN(CONCAT(STR(?s), STR(?t))) = 1) }"
    for name in "abcd":
        cluster.call(1, "POST", f"/books/update?in-batches={name}", endless, UPDATE_HEADERS).must(202)
    cluster.stop(1)
    cluster.restart(1)
    for name in "abcd":
        dropped = cluster.try_cli("batched", "drop", name, "--force", *BOOKS)
        require(dropped.returncode == 0 and "stay committed" in dropped.stdout, dropped.stdout)
    cluster.cli("update", "--in-batches", "INSERT { <x:s> <x:old> 1, 2 } WHERE {}")


def check_rights(cluster):
    def call(user, method, path, body=""):
        return cluster.call(1, method, path, body, UPDATE_HEADERS | {"Authorization": basic_login(f"{user}:{PASSWORD}")})

    cluster.add_users(owner="writer", other="writer", reader="reader", root="admin")
    cluster.cli("update", f"PREFIX sh: <http://www.w3.org/ns/shacl#> INSERT DATA {{ {SHAPES} {{ {ONE_VALUE} }} }}")
    cluster.cli("config", "set", "auth", "required")
    cluster.login = f"root:{PASSWORD}"
    os.environ |= {"QUADRAFT_USER": "root", "QUADRAFT_PASSWORD_FILE": str(cluster.secret_file("password", PASSWORD))}
    expect(call("reader", "POST", "/update?in-batches=mine", RENAME).status, 403)
    call("owner", "POST", "/update?in-batches=mine", RENAME).must(202)
    cluster.wait_for("it has stopped", lambda: call("owner", "GET", "/update/batched/mine").json()["state"] == "stopped")
    cluster.wait_for("the tasks show it", lambda: "half done" in call("root", "GET", "/tasks?jobs=all").text)
    place = str(cluster.folder / "backup")
    cluster.cli("backup", "create", place)
    copied = cluster.command("backup", "restore", place, "--into", cluster.endpoints(), "--dataset", "ds", "--as", "copy")
    require(copied.returncode != 0 and "INCOMPLETE" in copied.stdout, copied.stdout)

    cluster.cli("user", "remove", "owner")
    cluster.add_users(owner="writer")
    for user in ("other", "owner"):
        expect([call(user, method, "/update/batched/mine").status for method in ("GET", "POST", "DELETE")], [404] * 3)
        expect(call(user, "GET", "/update/batched").json(), {"updates": []})
    cluster.cli("update", f"DROP {SHAPES}")
    expect(cluster.cli("batched", "resume", "mine").splitlines()[-1], "committed 2 deletions and 2 insertions")


def resume_at_mock(progress):
    """Resumes an update at a node that answers with `progress`, and then no longer has the update."""

    class Node(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = json.dumps({"name": "u", "deletions": 4, "insertions": 2} | progress).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def do_GET(self):
            self.send_error(404)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Node) as node:
        threading.Thread(target=node.serve_forever, daemon=True).start()
        words = [sys.argv[1], "batched", "resume", "u", "-e", f"127.0.0.1:{node.server_port}"]
        resumed = subprocess.run(words, capture_output=True, text=True, check=False)
        node.shutdown()
    return resumed


def check_update_that_vanishes():
    for state in ("committing", "removing"):
        resumed = resume_at_mock({"state": state})
        require(resumed.returncode == 1 and "stay committed (at least 6 changes)" in resumed.stderr, resumed.stderr)


def check_lost_batches():
    """A node answers so after a recovery, which node/batched/batched_updates_test.cc tests."""
    resumed = resume_at_mock({"state": "done", "lost_batches": 2})
    expect((resumed.returncode, resumed.stdout), (1, "committed 4 deletions and 2 insertions\n"))
    require("INCOMPLETE" in resumed.stderr, resumed.stderr)


def main():
    check_lost_batches()
    check_update_that_vanishes()
    with running(sys.argv[1], 1, "--query-memory-mb", "16") as cluster:
        cluster.await_formats()
        cluster.cli("dataset", "create", "books")
        data = cluster.folder / "data.nt"
        data.write_text("".join(f"<x:{number}> <x:old> <x:o{number % 7}> .\n" for number in range(TRIPLES)))
        cluster.cli("load", str(data), *BOOKS)
        for check in (check_refusals, check_crash, check_removal, check_rights):
            check(cluster)
    say("batched updates: ok")


if __name__ == "__main__":
    run_checks(main)
