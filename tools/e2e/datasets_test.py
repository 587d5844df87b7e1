#!/usr/bin/python3
"""Several datasets on real nodes, together with the other features.

    datasets_test.py QUADRAFT

It runs on one node, and on an elastic cluster in which most shards are remote.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, QUERY_HEADERS, UPDATE_HEADERS, Cluster, basic_login, expect, require, run_checks, running  # noqa: E402
from harness import say  # noqa: E402

PREFIXES = """PREFIX : <urn:e:> PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX text: <http://jena.apache.org/text#>
PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> PREFIX root: <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph>
"""
EVERYTHING = "SELECT ?g ?s ?o { { ?s :title ?o } UNION { GRAPH ?g { ?s :title ?o } } } ORDER BY ?g ?s ?o"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def update(cluster, dataset, text, headers=None, node=1):
    return cluster.call(node, "POST", f"/{dataset}/update", PREFIXES + text, UPDATE_HEADERS | (headers or {}))


def must(cluster, dataset, text, headers=None):
    return update(cluster, dataset, text, headers).must()


def rows(cluster, dataset, text=EVERYTHING, query=""):
    answer = cluster.text(cluster.nodes()[-1], "POST", f"/{dataset}/sparql{query}", PREFIXES + text, QUERY_HEADERS)
    return answer.splitlines()[1:]


def titles(name):
    return [f",urn:e:a,{name} one", f"urn:e:g,urn:e:b,{name} two"]


def check_creation(cluster):
    expect(cluster.call(1, "GET", "/books/sparql?query=ASK%7B%7D").status, 404)
    cluster.cli("dataset", "create", "books")
    configuration = '[] <http://www.openrdf.org/config/repository#repositoryID> "films" .'
    put = (1, "PUT", "/repositories/films", configuration, {"Content-Type": "text/turtle"})
    expect(cluster.call(*put).status, 204)
    again = cluster.call(*put)
    require(again.status == 409 and "REPOSITORY EXISTS" in again.text, str(again))
    for name, status in (("books", 409), ("ds", 409), ("status", 400), ("a/b", 400), ("", 400)):
        expect(cluster.call(1, "POST", "/$/datasets", f"dbType=mem&dbName={name}", FORM).status, status)
    for path, status in (("/$/datasets/ds", 400), ("/$/datasets/none", 404), ("/repositories/films?dry-run=true", 400)):
        expect(cluster.call(1, "DELETE", path).status, status)
    for node in cluster.nodes():
        expect([one["ds.name"] for one in cluster.get(node, "/$/datasets")["datasets"]], ["/ds", "/books", "/films"])
    require("films" in cluster.text(1, "GET", "/repositories", headers={"Accept": "text/csv"}), "films is not listed")
    expect(cluster.call(1, "GET", "/books/data", headers={"Quadraft-Dataset": "films"}).status, 400)
    expect(cluster.call(1, "GET", "/sagas", headers={"Quadraft-Dataset": "films"}).status, 200)
    expect(cluster.call(1, "POST", "/sagas/resume", headers={"Quadraft-Dataset": "films"}).status, 400)


def check_endpoint_paths(cluster):
    """The path of --endpoint selects the dataset, or the command does nothing."""
    def command(path, *words):
        return subprocess.run([sys.argv[1], *words, "-e", cluster.endpoints().split(",")[0] + path], capture_output=True, text=True)

    before = rows(cluster, "ds")
    expect(command("/films/update", "update", "INSERT DATA { <urn:by> <urn:the> <urn:path> }").returncode, 0)
    for path, answer in (("/repositories/films", "true"), ("/sparql", "false")):
        require(answer in command(path, "query", "-o", "csv", "ASK { <urn:by> ?p ?o }").stdout, f"{path} does not answer {answer}")
    expect(command("/films", "update", "DELETE WHERE { <urn:by> ?p ?o }").returncode, 0)
    expect(command("/nosuch/update", "update", "DROP ALL").returncode, 1)
    expect(command("/a/b/c", "update", "DROP ALL").returncode, 2)
    expect(command("/films/update", "update", "--dataset", "ds", "DROP ALL").returncode, 2)
    expect(command("/films", "erase", "--graph", "urn:e:g", "--dataset", "ds").returncode, 2)
    expect(command("", "erase", "--dataset", "", "--graph", "urn:e:g").returncode, 2)
    expect(cluster.call(1, "POST", "/compact?erase=true", headers={"Quadraft-Dataset": "films"}).status, 400)
    for dataset in ("ds", "films"):
        preview = command(f"/{dataset}/sparql", "erase", "--graph", "urn:e:g", "--dry-run")
        require(f"Only in the dataset {dataset}:" in preview.stdout, preview.stdout + preview.stderr)
    expect(command("/films/sparql", "status").returncode, 0)
    expect(command("", "group", "add", "critics").returncode, 0)
    granted = command("/films/sparql", "grant", "critics", "read", "--all", "--to", "group")
    require("read in films" in granted.stdout, f"the grant is not in films: {granted.stdout} {granted.stderr}")
    expect(command("", "group", "remove", "critics").returncode, 0)
    expect(rows(cluster, "ds"), before)


def check_joint_dry_run(cluster):
    """Either buyer satisfies the shape, so only the erasure of both violates it."""
    must(cluster, "films", "INSERT DATA { :order :for :ann, :bob GRAPH root: { :S sh:targetNode :order ; sh:path :for ; sh:minCount 1 } }")
    for other, needs_force in (("bob", True), ("cem", False)):
        said = cluster.cli("erase", "--dry-run", "--subject", "urn:e:ann", "--subject", f"urn:e:{other}")
        expect(said.count("needs --force in the dataset films"), int(needs_force))
    expect(cluster.call(1, "POST", "/erasures", "subject=urn:e:ann&with=urn:e:bob", FORM).status, 400)
    must(cluster, "films", "DROP GRAPH root:")
    must(cluster, "films", "DELETE WHERE { :order :for ?buyer }")


def check_counts_of_graph_erasure(cluster):
    must(cluster, "films", "INSERT DATA { GRAPH :visits { :a :p 1, 2 } :visits :p 3 }")
    dry_run = ("erase", "--dry-run", "--graph", "urn:e:visits")
    said = cluster.cli(*dry_run)
    require("3 quads (2 in the graph in other datasets, 1 outside it)" in said, said)
    said = cluster.cli(*dry_run, "--dataset", "films")
    require("the graph, and outside it 1 quad " in said, said)
    must(cluster, "films", "DELETE DATA { GRAPH :visits { :a :p 1, 2 } :visits :p 3 }")


def check_isolation(cluster):
    for name in ("ds", "books", "films"):
        must(cluster, name, f"INSERT DATA {{ :a :title '{name} one' GRAPH :g {{ :b :title '{name} two' }} }}")
    for name in ("ds", "books", "films"):
        expect(rows(cluster, name), titles(name))
        expect(cluster.text(1, "GET", f"/repositories/{name}/size"), "2")
        expect(len(cluster.text(1, "GET", f"/{name}/get", headers={"Accept": "application/n-quads"}).splitlines()), 2)
    for name in ("ds", "films"):
        expect(json.loads(must(cluster, name, "DROP ALL").text)["deleted"], 2)
        expect(rows(cluster, "books"), titles("books"))
        must(cluster, name, f"INSERT {{ :a :title '{name} one' GRAPH :g {{ :b :title '{name} two' }} }} WHERE {{}}")
    must(cluster, "films", "COPY :g TO :h ; INSERT { :h :about ?g } WHERE { GRAPH ?g { :b ?p ?o } }")
    expect(rows(cluster, "films", "SELECT ?g { ?s :about ?g GRAPH ?g { ?x ?p ?o } } ORDER BY ?g"), ["urn:e:g", "urn:e:h"])
    must(cluster, "films", "DROP GRAPH :h")
    expect(rows(cluster, "films"), titles("films"))
    expect(update(cluster, "ds", "INSERT DATA { GRAPH <urn:quadraft:dataset:x> { :a :p 1 } }").status, 400)
    with cluster.request(1, "POST", "/films/store", "<urn:e:a> <urn:e:p> 1 .", {"Content-Type": "text/turtle"}) as created:
        location = urllib.parse.urlsplit(created.getheader("Location")).path
    require("urn:e:p" in cluster.text(1, "GET", location), f"{location} lacks its triple")
    require("/films/sparql" in cluster.text(1, "GET", "/films/sparql"), "the description names another endpoint")
    file = cluster.folder / "many.nq"
    file.write_text("".join(f'<urn:e:s{n}> <urn:e:n> "{n}" <urn:e:many> .\n' for n in range(12_000)))
    cluster.cli("load", str(file), "--dataset", "films", "--quiet")
    count = "SELECT (COUNT(*) AS ?n) { GRAPH :many { ?s ?p ?o } }"
    expect([rows(cluster, name, count) for name in ("ds", "films")], [["0"], ["12000"]])


def check_history_and_feeds(cluster):
    cluster.text(1, "PUT", "/books/feeds/mirror")
    expect(cluster.call(1, "GET", "/feeds/mirror").status, 404)
    before = json.loads(must(cluster, "ds", "INSERT DATA { :x :note 'in ds' }").text)["log_index"]
    must(cluster, "books", "INSERT DATA { GRAPH :g { :x :note 'in books' } }")
    must(cluster, "films", "INSERT DATA { GRAPH :g { :x :note 'in films' } }")
    for path in ("/books/changes?feed=mirror", f"/books/diff?from={before}&graph=urn:e:g"):
        changes = [line for line in cluster.text(1, "GET", path).splitlines() if line.startswith(("A ", "D "))]
        expect(changes, ['A <urn:e:x> <urn:e:note> "in books" <urn:e:g> .'])
    require("urn:e:x" not in cluster.text(1, "GET", f"/diff?from={before}"), "ds shows the changes of others")
    expect(rows(cluster, "books", "SELECT ?o { GRAPH :g { :x ?p ?o } }", f"?at={before}"), [])
    cluster.text(1, "DELETE", "/books/feeds/mirror")


def check_sessions_and_transactions(cluster):
    session = {"Quadraft-Session": json.loads(cluster.text(1, "POST", "/sessions"))["session"], "Quadraft-Sequence": "1"}
    text = "INSERT DATA { :once :p 1 }"
    expect([update(cluster, "books", text, session).outcome for _ in range(2)], ["done", "repeated"])
    require(update(cluster, "films", text, session).status // 100 == 4, "a sequence counts for two datasets")
    for writer, status in (("films", 200), ("books", 409)):
        name = json.loads(cluster.text(1, "POST", "/books/transactions"))["transaction"]
        inside = {"Quadraft-Transaction": name}
        cluster.text(cluster.nodes()[-1], "POST", "/books/sparql", PREFIXES + "ASK { :t :p ?o }", QUERY_HEADERS | inside)
        expect(cluster.call(1, "POST", "/sparql", "ASK {}", QUERY_HEADERS | inside).status, 400)
        must(cluster, "books", "INSERT DATA { :u :p 1 }", inside)
        must(cluster, writer, "INSERT DATA { :t :p 1 }")
        expect(cluster.call(1, "POST", f"/books/transactions/{name}/commit").status, status)


def check_own_schemas(cluster):
    cluster.text(1, "PUT", "/repositories/books/namespaces/e", "urn:e:")
    expect(cluster.call(1, "GET", "/repositories/ds/namespaces/e").status, 404)
    must(cluster, "books", "INSERT DATA { GRAPH root: { :S sh:targetSubjectsOf :title ; sh:path :title ; sh:maxCount 1 } }")
    second = "INSERT DATA { :a :title 'more' }"
    for node in cluster.nodes():
        expect(update(cluster, "books", second, node=node).status, 409)
    must(cluster, "ds", second + " ; DELETE DATA { :b :title 'absent' }")
    must(cluster, "ds", second.replace("INSERT", "DELETE"))

    cluster.cli("dataset", "set", "books", "--entailment", "rdfs")
    must(cluster, "films", "INSERT DATA { :Novel rdfs:subClassOf :Film . :a a :Novel }")
    must(cluster, "books", "INSERT DATA { :Novel rdfs:subClassOf :Book . :a a :Novel }")
    kinds = "SELECT ?c { :a a ?c VALUES ?c { :Book :Film } }"
    expect([rows(cluster, name, kinds) for name in ("books", "films")], [["urn:e:Book"], []])
    expect(rows(cluster, "films", kinds, "?entailment=rdfs"), ["urn:e:Film"])

    cluster.text(1, "PUT", "/books/indexes/titles", '{"kind": "text", "analyzer": "keyword"}')
    cluster.text(1, "PUT", "/films/indexes/titles", '{"kind": "text"}')
    expect([len(cluster.get(1, f"/{name}/indexes")) for name in ("ds", "books", "films")], [0, 1, 1])
    search = "SELECT ?s { ?s text:query 'one' }"
    expect([rows(cluster, name, search) for name in ("ds", "books", "films")], [["urn:e:a"], [], ["urn:e:a"]])
    require(json.loads(cluster.text(1, "POST", "/films/indexes/titles/verify"))["sound"], "the index is not sound")


def check_erasure_and_backups(stack, cluster):
    for dataset in ("books", "ds"):
        must(cluster, dataset, "INSERT DATA { GRAPH :visits { :mallory :p :q } }")
    expect(cluster.cli("export", "--subject", "urn:e:mallory", "--dataset", "books").strip(), "<urn:e:mallory> <urn:e:p> <urn:e:q> <urn:e:visits> .")
    for dataset in ("ds", "books"):
        visits = "SELECT ?o { GRAPH :visits { :mallory :p ?o } }"
        expect(len(rows(cluster, dataset, visits)), 1)
        cluster.cli("erase", "--subject", "urn:e:mallory", "--dataset", dataset, "--no-compact")
        expect(rows(cluster, dataset, visits), [])
    must(cluster, "books", "INSERT DATA { :eve :p 1 GRAPH :eve { :x :p 2 } }")
    backups = str(cluster.folder / "backups")
    cluster.cli("graph", "expire", "urn:e:loans", "--after", "30d", "--dataset", "books")
    cluster.cli("backup", "create", backups)
    cluster.cli("erase", "--subject", "urn:e:eve")
    gone = "SELECT * { { :eve ?p ?o } UNION { GRAPH :eve { ?s ?p ?o } } }"
    expect(rows(cluster, "books", gone), [])
    # Only the cluster knows of the erasure so far, and the next backup tells the place.
    cluster.run("backup", "restore", backups, "--number", "1", "--dataset", "books", "--as", "copy", "--into", cluster.endpoints())
    cluster.cli("backup", "create", backups)

    whole = Cluster(stack, cluster.program, 1).found(1, "--shards", "2", "--replicas", "1")
    whole.run("backup", "restore", backups, "--number", "1", "--into", whole.endpoints())
    for there, name in ((cluster, "copy"), (whole, "books")):
        expect((rows(there, name), rows(there, name, gone)), (titles("books"), []))
        expect(there.text(1, "GET", f"/repositories/{name}/namespaces/e"), "urn:e:")
        expect(len(there.get(1, f"/{name}/indexes")), 1)
        expect([rule["graph"] for rule in there.get(1, f"/{name}/expiry")["rules"]], ["urn:e:loans"])
        expect(update(there, name, "INSERT DATA { :a :title 'more' }").status, 409)
    expect(rows(whole, "ds"), titles("ds"))


def check_restore_to_a_moment(stack, program):
    """Neither of two backups has the records of the moment between them."""
    cluster, restored = Cluster(stack, program, 1), Cluster(stack, program, 1)
    for one in (cluster, restored):
        one.found(1, "--shards", "2", "--replicas", "1")
    backups = str(cluster.folder / "backups")
    for name in ("again", "gone"):
        cluster.cli("dataset", "create", name)
    cluster.cli("backup", "create", backups)
    cluster.cli("dataset", "drop", "again", "--yes")
    for name in ("again", "hr", "brief"):
        cluster.cli("dataset", "create", name)
        must(cluster, name, f"INSERT DATA {{ :a :title '{name} one' GRAPH :g {{ :b :title '{name} two' }} }}")
    cluster.cli("ledger", "create", "books", "--all-graphs")
    cluster.text(1, "GET", "/ledgers/books/checkpoint")
    cluster.cli("ledger", "create", "books", "--all-graphs", "--dataset", "brief")
    cluster.cli("merge", "create", "urn:quadraft:merge:notes")
    cluster.cli("merge", "create", "urn:quadraft:merge:notes", "--dataset", "hr")
    cluster.cli("dataset", "create", "empty")
    cluster.cli("dataset", "drop", "gone", "--yes")
    shapes = "INSERT DATA { GRAPH root: { :S sh:targetNode :a ; sh:path :title ; sh:maxCount 1 } }"
    moment = json.loads(must(cluster, "hr", shapes).text)["log_index"]
    cluster.cli("dataset", "create", "late")
    cluster.text(1, "DELETE", "/ledgers/books")
    must(cluster, "hr", "DROP ALL")
    cluster.cli("dataset", "drop", "brief", "--yes")
    cluster.cli("backup", "create", backups)

    said = restored.run("backup", "restore", backups, "--to-index", str(moment), "--into", restored.endpoints())
    require("warning" not in said, said)
    listed = json.loads(restored.text(1, "GET", "/$/datasets"))["datasets"]
    expect(sorted(one["ds.name"] for one in listed), ["/again", "/brief", "/ds", "/empty", "/hr"])
    for name in ("again", "hr", "brief"):
        expect(rows(restored, name), titles(name))
    expect(rows(restored, "ds"), [])
    expect(update(restored, "hr", "INSERT DATA { :a :title 'more' }").status, 409)
    restored.text(1, "GET", "/ledgers/books/checkpoint")
    restored.text(1, "POST", "/brief/ledgers/books/proof", '<urn:e:a> <urn:e:title> "brief one" .')
    for name in ("ds", "hr"):
        must(restored, name, "INSERT DATA { GRAPH <urn:quadraft:merge:notes> { :a :p 1 } }")


def check_ledgers(stack, program):
    cluster, restored = Cluster(stack, program, 1).found(1), Cluster(stack, program, 1)
    quad, proof = "<urn:e:a> <urn:e:p> 1 <urn:e:g>", cluster.folder / "proof"

    def ledger(one, *words):
        return one.cli("ledger", *words, "--dataset", "shop")

    cluster.cli("dataset", "create", "shop")
    cluster.cli("ledger", "create", "books", "--all-graphs")
    ledger(cluster, "create", "books", "--all-graphs")
    key = ledger(cluster, "key", "books")
    written = json.loads(must(cluster, "shop", "INSERT DATA { GRAPH :g { :a :p 1 } }").text)["log_index"]
    expect(cluster.try_cli("ledger", "prove", "books", quad).returncode, 1)
    ledger(cluster, "prove", quad)
    backups = str(cluster.folder / "backups")
    cluster.cli("backup", "create", backups)
    restored.run("backup", "restore", backups, "--data", str(restored.data(1)))
    restored.found(1)
    ledger(cluster, "cosign", "books", "--peer", restored.endpoints(), "--introduce")
    for one, flags in ((cluster, ("--cosigner", "any")), (restored, ())):
        proof.write_text(ledger(one, "prove", "books", quad, *flags) + "\n")
        one.run("ledger", "verify", str(proof), quad, "--key", key)

    cluster.cli("dataset", "drop", "shop", "--yes")
    cluster.run("backup", "restore", backups, "--dataset", "shop", "--into", cluster.endpoints())
    expect(cluster.get(1, "/shop/ledgers"), {"ledgers": []})
    for path in ("sparql?query=ASK%7B%7D&at=", "store?all&at=", "diff?from=", "changes?since="):
        expect(cluster.call(1, "GET", f"/shop/{path}{written}").status, 410)

    restored.add_users(root="admin", reader="reader", auditor="none", clerk="none")
    restored.cli("grant", "auditor", "read", "--all", "--dataset", "shop")
    restored.cli("grant", "clerk", "read", "--graph", "urn:e:other", "--dataset", "shop")
    restored.cli("config", "set", "auth", "required")
    for user, statuses in (("auditor", [200, 200, 200]), ("clerk", [200, 403, 403]), ("reader", [404, 404, 404])):
        restored.login = f"{user}:{PASSWORD}"
        asked = (("GET", "checkpoint", ""), ("GET", "leaves", ""), ("POST", "proof", quad + " ."))
        expect([restored.call(1, method, f"/shop/ledgers/books/{page}", body).status for method, page, body in asked], statuses)


def check_sagas(stack, program):
    def await_shipped(one, dataset, *subjects):
        query = "SELECT ?s { ?s :shipped ?o } ORDER BY ?s"
        one.wait_for(f"{subjects} are shipped", lambda: rows(one, dataset, query) == [f"urn:e:{s}" for s in subjects])

    cluster, restored = Cluster(stack, program, 1).found(1, "--audit", "changes"), Cluster(stack, program, 1)
    cluster.finalize()
    cluster.cli("dataset", "create", "shop")
    steps = cluster.folder / "ship.json"
    steps.write_text(json.dumps({"steps": [{"name": "a", "do": {"update": "INSERT { $subject <urn:e:shipped> [] } WHERE {}"}}]}))
    for name in ("ds", "shop"):
        cluster.cli("saga", "define", "ship", str(steps), "--dataset", name)
        cluster.cli("saga", "start", "ship", "1", json.dumps({"subject": f"<urn:e:{name}>"}), "--wait", "30", "--dataset", name)
        cluster.cli("trigger", "create", "orders", "--saga", "ship", "--predicate", "urn:e:ordered", "--dataset", name)
    must(cluster, "shop", "INSERT DATA { :a :ordered 1 }")
    await_shipped(cluster, "shop", "a", "shop")
    await_shipped(cluster, "ds", "ds")
    logged = [json.loads(line) for file in (cluster.data(1) / "audit").glob("*.jsonl") for line in file.read_text().splitlines()]
    expect([one.get("dataset") for one in logged if one.get("path") == "/sagas/ship/1/a"], [None, "shop"])
    backups = str(cluster.folder / "backups")
    cluster.cli("backup", "create", backups)
    cluster.cli("erase", "--subject", "urn:e:shop", "--dataset", "shop", "--no-compact")
    cluster.cli("backup", "create", backups)

    # A copy in the same cluster would not be paused, so it gets no sagas and no triggers.
    cluster.run("backup", "restore", backups, "--dataset", "shop", "--as", "copy", "--into", cluster.endpoints())
    expect((cluster.get(1, "/copy/sagas")["sagas"], cluster.get(1, "/copy/triggers")["triggers"]), ([], []))

    restored.run("backup", "restore", backups, "--number", "1", "--data", str(restored.data(1)))
    restored.found(1).finalize()
    expect([restored.call(1, "GET", f"/{name}/sagas/ship/1").status for name in ("ds", "shop")], [200, 404])
    must(restored, "shop", "INSERT DATA { :b :ordered 1 }")
    require("lost" in restored.cli("trigger", "list", "--dataset", "shop"), "a restored trigger runs")
    require('--dataset "shop"' in restored.cli("saga", "list"), "the list hides what a resume would start")
    expect(restored.try_cli("saga", "resume", "--dataset", "shop").returncode, 2)
    found = restored.try_cli("doctor").stdout
    require("Sagas are paused" in found and "triggers can start no saga" in found, found)
    restored.cli("saga", "resume", "--scan")
    await_shipped(restored, "shop", "a", "b")


def check_restore_of_first_dataset(cluster):
    cluster.cli("merge", "create", "urn:quadraft:merge:stock")
    must(cluster, "ds", "INSERT DATA { GRAPH <urn:quadraft:merge:stock> { :nail :stock 7 } }")
    backups = str(cluster.folder / "sealed")
    provider = "tr A-Za-z N-ZA-Mn-za-m #"
    cluster.cli("backup", "create", backups, "--backup-key", f"command:{provider}")
    restore = ("backup", "restore", backups, "--dataset", "ds", "--into", cluster.endpoints(), "--backup-key")
    said = cluster.run(*restore, f"command:{provider}", "--as", "first")
    require("urn:quadraft:restored:" in said, said)
    expect(rows(cluster, "first", "SELECT ?g { GRAPH ?g { :nail :stock 7 } }"), ["urn:quadraft:restored:urn:quadraft:merge:stock"])

    cluster.cli("erase", "--subject", "urn:e:nail", "--dataset", "first", "--no-compact")
    cluster.cli("dataset", "drop", "first", "--yes")
    cluster.run(*restore, f"command:{provider}", "--as", "first")
    expect(rows(cluster, "first", "SELECT ?g { GRAPH ?g { :nail :stock 7 } }"), [])

    # Another cluster learns of that erasure only from the backup location.
    cluster.cli("backup", "create", backups, "--backup-key", f"command:{provider}")
    other = Cluster(cluster.stack, cluster.program, 1).found(1)
    other.finalize()
    said = other.run("backup", "restore", backups, "--number", "1", "--dataset", "ds", "--as", "first", "--into", other.endpoints(), "--backup-key", f"command:{provider}")
    require("has 1 erasure after that moment, so" in said, said)
    expect(rows(other, "first", "SELECT ?g { GRAPH ?g { :nail :stock 7 } }"), [])

    # The key's provider runs after the restore has read the cluster's erasure list.
    erase = f"{cluster.program} erase --subject urn:e:nail --no-compact -e {cluster.endpoints()} >/dev/null"
    raced = cluster.command(*restore, f"command:{erase}; {provider}", "--as", "raced")
    require(raced.returncode == 1 and "an erasure during the restore" in raced.stdout, raced.stdout)


def check_descriptions(cluster):
    for asked, named in (("/repositories/ds", ""), ("/repositories/books", ""), ("/ds/query", "/ds/sparql"), ("/books/sparql", ""), ("/sparql", "")):
        description = cluster.text(1, "GET", asked, "", {"Accept": "application/n-triples"})
        require(f"#endpoint> <http://127.0.0.1:{cluster.http_ports[1]}{named or asked}>" in description, f"{asked}: {description}")
        expect("#UnionDefaultGraph" in description, asked.startswith("/repositories/"))


def check_reserved_names(cluster):
    refused = cluster.try_cli("grant", "critics", "read", "--all", "--to", "group", "--dataset", "console")
    require(refused.returncode == 2 and "own paths" in refused.stdout, refused.stdout)


def check_drop(cluster):
    """This must be the cluster's first drop, because one counter serves all dropped datasets."""
    def removed():
        return cluster.total("quadraft_dropped_dataset_quads_total")

    expect(removed(), 0)
    quads = int(cluster.text(1, "GET", "/repositories/films/size"))
    cluster.cli("dataset", "drop", "films", "--yes")
    for node in cluster.nodes():
        expect(update(cluster, "films", "INSERT DATA { :a :p 1 }", node=node).status, 404)
    cluster.cli("dataset", "create", "films")
    expect((rows(cluster, "films"), cluster.get(1, "/films/indexes")), ([], []))
    cluster.wait_for("the dropped quads are gone", lambda: removed() >= quads)
    expect(removed(), quads)
    if len(cluster.nodes()) > 1:
        shard = str(cluster.get(1, "/shards")[0]["shard"])
        cluster.wait_for("a split", lambda: cluster.cli("shard", "split", shard))
    cluster.restart(*cluster.nodes())
    expect([cluster.wait_for("an answer", lambda: rows(cluster, name)) for name in ("ds", "books")], [titles("ds"), titles("books")])


def check_merging(cluster):
    """Two datasets of one cluster are two sites."""
    graph = "urn:quadraft:merge:parts"
    total = f"SELECT ?n {{ GRAPH <{graph}> {{ :nail :stock ?n }} }}"
    for name in ("hub", "ship"):
        cluster.cli("dataset", "create", name)
        cluster.cli("merge", "create", graph, "--sum", "urn:e:stock", "--dataset", name)
        must(cluster, name, f"INSERT DATA {{ GRAPH <{graph}> {{ :nail :stock 2 }} }}")
    cluster.cli("merge", "join", graph, "--peer", cluster.endpoints().split(",")[0] + "/hub", "--dataset", "ship")
    expect([rows(cluster, name, total) for name in ("hub", "ship", "ds")], [["4"], ["4"], []])
    cluster.cli("merge", "rejoin", graph, "--discard", "--dataset", "ship")
    expect(rows(cluster, "ship", total), ["4"])
    cluster.cli("merge", "leave", graph, "--dataset", "ship")
    expect([rows(cluster, name, total) for name in ("hub", "ship")], [["4"], []])
    for name in ("hub", "ship"):
        cluster.cli("dataset", "drop", name, "--yes")


def check_large_drop(cluster):
    """DROP ALL and DROP NAMED read no quad, so they need no memory."""
    quads, mergeable = 60_000, "urn:quadraft:merge:kept"
    data = cluster.folder / "large.nq"
    data.write_text("".join(f"<x:{n}> <x:p> <x:o> {('', '<x:g>', '<x:h>')[n % 3]} .\n" for n in range(quads)))
    cluster.cli("dataset", "create", "large")
    cluster.cli("merge", "create", mergeable, "--dataset", "large")
    must(cluster, "large", f"INSERT DATA {{ GRAPH <{mergeable}> {{ :a :title 1 }} }}")
    cluster.cli("load", str(data), "--dataset", "large")
    others = [rows(cluster, name) for name in ("ds", "books")]
    cluster.cli("config", "set", "query-memory-mb", "1")
    for text, deleted in (("DROP NAMED", quads * 2 // 3), ("DROP ALL", quads // 3)):
        tried = cluster.call(1, "POST", "/large/update?dry-run=true", text, UPDATE_HEADERS).must()
        expect(json.loads(tried.text)["deleted"], deleted)
        expect(json.loads(must(cluster, "large", text).text)["deleted"], deleted)
    cluster.cli("config", "unset", "query-memory-mb")
    expect(rows(cluster, "large", "SELECT ?g ?s { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }"), [f"{mergeable},urn:e:a"])
    expect([rows(cluster, name) for name in ("ds", "books")], others)
    cluster.cli("dataset", "drop", "large", "--yes")


def check_graphdb_client(cluster):
    modules = pathlib.Path(os.environ.get("QUADRAFT_SERVERS", "")) / "../share/npm-clients/node_modules"
    if not (modules / "graphdb").is_dir():
        say("UNAVAILABLE: npm's graphdb is not installed")
        return
    script = pathlib.Path(__file__).parent / "lib/clients/graphdb_repositories.js"
    variables = os.environ | {"NODE_PATH": str(modules), "NO_PROXY": "127.0.0.1", "no_proxy": "127.0.0.1"}
    command = ["node", str(script), f"http://127.0.0.1:{cluster.http_ports[1]}"]
    done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"npm's graphdb: {done.stderr}")
    say("graphdb has created, filled and dropped a repository")


def check_rights(cluster):
    cluster.add_users(root="admin", reader="reader", tenant="none")
    cluster.cli("grant", "tenant", "read,insert", "--graph", "urn:e:g", "--dataset", "books")
    cluster.cli("config", "set", "auth", "required")
    cluster.wait_for("logins are required", lambda: update(cluster, "books", "DROP GRAPH :none").status == 401)
    cluster.login = f"tenant:{PASSWORD}"
    expect(rows(cluster, "books"), titles("books")[1:])
    must(cluster, "books", "INSERT DATA { GRAPH :g { :c :p 1 } }")
    with cluster.request(1, "GET", "/books/changes", headers={"Accept": "text/event-stream"}) as stream:
        as_root = {"Authorization": basic_login(f"root:{PASSWORD}")}
        cluster.text(1, "PUT", "/users/late", '{"role": "none"}', as_root)
        must(cluster, "books", "INSERT DATA { GRAPH :g { :c :p 2 } }")
        events = (line for line in stream if line.strip() in (b"event: change", b"event: end"))
        expect(next(events).strip(), b"event: change")
    for name, status in (("books", 403), ("ds", 403), ("copy", 404), ("nowhere", 404)):
        expect(update(cluster, name, "INSERT DATA { :c :p 1 }").status, status)
    expect([one["id"] for one in cluster.get(1, "/rest/repositories")], ["books"])
    expect(cluster.call(1, "DELETE", "/repositories/books").status, 403)
    cluster.login = f"reader:{PASSWORD}"
    expect((rows(cluster, "ds"), cluster.call(1, "GET", "/books/data").status), (titles("ds"), 404))
    expect(cluster.call(1, "GET", "/copy/data", headers=as_root).status, 200)


def main():
    with contextlib.ExitStack() as stack:
        check_restore_to_a_moment(stack, sys.argv[1])
    with contextlib.ExitStack() as stack:
        check_ledgers(stack, sys.argv[1])
    with contextlib.ExitStack() as stack:
        check_sagas(stack, sys.argv[1])
    for size, flags in ((1, ()), (3, ("--shards", "4", "--replicas", "1"))):
        with running(sys.argv[1], size, *flags) as cluster:
            cluster.finalize()
            for check in (check_creation, check_isolation, check_endpoint_paths, check_history_and_feeds, check_sessions_and_transactions, check_own_schemas):
                check(cluster)
            check_joint_dry_run(cluster)
            check_counts_of_graph_erasure(cluster)
            check_erasure_and_backups(cluster.stack, cluster)
            for check in (check_drop, check_merging, check_large_drop, check_graphdb_client, check_restore_of_first_dataset, check_descriptions, check_reserved_names, check_rights):
                check(cluster)
            say(f"datasets on {size} node(s): ok")


if __name__ == "__main__":
    run_checks(main)
