#!/usr/bin/python3
"""Validation at commit on real nodes.

    shapes_test.py QUADRAFT routes|suite

routes  No way of writing escapes the shapes, and they survive restarts, splits and restores.
suite   RDF4J's sequences of updates in QUADRAFT_SHARED/data/shacl-commits get RDF4J's verdicts.

Both run on one node, and on an elastic cluster in which most shards are remote.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, UPDATE_HEADERS, Cluster, basic_login, expect, require, run_checks, running, say  # noqa: E402

ROOT = "http://rdf4j.org/schema/rdf4j#SHACLShapeGraph"
REPORT_TYPE = "application/shacl-validation-report+n-quads"
PREFIXES = f"""PREFIX : <urn:e:> PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX root: <{ROOT}>
PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
"""
SHAPES = """:S sh:targetClass :Person ; sh:property :Age , :Home .
:Age sh:path :age ; sh:datatype xsd:integer ; sh:maxCount 1 . :Home sh:path :home ; sh:class :City ."""
TURTLE = {"Content-Type": "text/turtle"}
INVALID = ":eve a :Person ; :age 1 , 2 ."


def update(cluster, text, headers=None, node=1, query=""):
    return cluster.call(node, "POST", "/sparql" + query, PREFIXES + text, UPDATE_HEADERS | (headers or {}))


def must(cluster, text, headers=None):
    update(cluster, text, headers).must()


def is_refusal(answer, naming="urn:e:eve"):
    return answer.status == 409 and "#ValidationReport>" in answer.text and naming in answer.text


def refused(answer, naming="urn:e:eve"):
    require(is_refusal(answer, naming), f"expected a report about {naming}: {answer}")


def check_new_shapes(cluster):
    must(cluster, f"INSERT DATA {{ {INVALID} }}")
    store = "/store?graph=" + urllib.parse.quote(ROOT)
    refused(cluster.call(1, "PUT", store, PREFIXES + SHAPES, TURTLE))
    for shapes, status in ((":T sh:targetNode :a ; sh:minCount 1", 400), (":T sh:targetNode :a ; sh:node :T", 501)):
        expect(update(cluster, f"INSERT DATA {{ GRAPH root: {{ {shapes} }} }}").status, status)
    must(cluster, f"DELETE DATA {{ {INVALID} }} ; INSERT DATA {{ GRAPH root: {{ {SHAPES} }} }}")
    must(cluster, "INSERT DATA { :ada a :Person ; :age 36 ; :home :rome . GRAPH :cities { :rome a :City } }")


def check_updates(cluster):
    with cluster.request(1, "POST", "/sparql", f"{PREFIXES} INSERT DATA {{ {INVALID} }}", UPDATE_HEADERS) as answer:
        expect((answer.status, answer.getheader("Content-Type")), (409, REPORT_TYPE))
        expect(answer.getheader("Quadraft-Outcome"), "none")
    for node in cluster.nodes():
        refused(update(cluster, "INSERT { ?s :age 37 } WHERE { ?s :age 36 }", node=node), "urn:e:ada")
        refused(update(cluster, "INSERT DATA { :ada :home :oz }", node=node), "urn:e:oz")
    for text in ("DELETE DATA { GRAPH :cities { :rome a :City } }", "DROP GRAPH :cities", "MOVE DEFAULT TO :cities"):
        refused(update(cluster, text), "urn:e:rome")
    refused(update(cluster, f"INSERT DATA {{ {INVALID} }}", query="?dry-run=true"))
    # Only the final state counts.
    must(cluster, "INSERT DATA { :ada :age 37 } ; DELETE DATA { :ada :age 36 }")
    must(cluster, "INSERT DATA { :kid a :Child ; :age 'three' }")
    refused(update(cluster, "INSERT DATA { :Child rdfs:subClassOf :Person }"), "urn:e:kid")
    must(cluster, "DELETE WHERE { :kid ?p ?o } ; INSERT DATA { :Child rdfs:subClassOf :Person }")
    refused(update(cluster, "INSERT DATA { :kid a :Child ; :age 'three' }"), "urn:e:kid")


def check_other_routes(cluster):
    for method, path in (("POST", "/store?default"), ("PUT", "/ds/data?graph=urn:e:g"), ("POST", "/repositories/ds/statements")):
        refused(cluster.call(1, method, path, PREFIXES + INVALID, TURTLE))
    refused(cluster.call(1, "DELETE", "/store?graph=urn:e:cities"), "urn:e:rome")

    file = cluster.folder / "people.ttl"
    people = "".join(f":p{n} a :Person ; :age {n} .\n" for n in range(3000))
    file.write_text(PREFIXES + people + INVALID)
    done = cluster.try_cli("load", str(file))
    require(done.returncode == 1 and "urn:e:eve" in done.stdout and "each batch" in done.stdout, done.stdout)
    file.write_text(PREFIXES + people)
    cluster.load(file)

    patch = cluster.folder / "change.rdfp"
    patch.write_text('A <urn:e:ada> <urn:e:age> "old" .\n')
    done = cluster.try_cli("patch", str(patch))
    require(done.returncode == 1 and "violate the shapes: <urn:e:ada>" in done.stdout, done.stdout)

    saga = cluster.folder / "saga.json"
    saga.write_text(json.dumps({"steps": [{"name": "add", "do": {"update": f"{PREFIXES} INSERT DATA {{ {INVALID} }}"}}]}))
    expect(cluster.try_cli("saga", "define", "add", str(saga)).returncode, 0)
    done = cluster.try_cli("saga", "start", "add", "1", "{}", "--wait", "30")
    require("undone" in done.stdout and "violate the shapes" in done.stdout, done.stdout)

    done = cluster.try_cli("erase", "--subject", "urn:e:p7", "--dry-run")
    expect(done.returncode, 0)


def check_sessions_and_transactions(cluster):
    session = {"Quadraft-Session": json.loads(cluster.text(1, "POST", "/sessions"))["session"], "Quadraft-Sequence": "1"}
    first = update(cluster, "INSERT DATA { :ada :home :oz }", session)
    refused(first, "#ClassConstraintComponent>")
    must(cluster, "INSERT DATA { :oz a :City }")
    again = update(cluster, "INSERT DATA { :ada :home :oz }", session)
    refused(again, "urn:e:oz")
    expect(again.outcome, "repeated")

    for mends in (False, True):
        name = cluster.run("transaction", "begin", "-e", cluster.endpoints().split(",")[0])
        must(cluster, f"INSERT DATA {{ {INVALID} }}", {"Quadraft-Transaction": name})
        if mends:
            must(cluster, "DELETE WHERE { :eve :age 2 }", {"Quadraft-Transaction": name})
        answer = cluster.call(1, "POST", f"/transactions/{name}/commit")
        require(answer.status // 100 == 2 if mends else is_refusal(answer), str(answer))
    must(cluster, "DELETE WHERE { :eve ?p ?o }")


def check_races(cluster):
    """Of the writers that give one person an age, exactly one succeeds."""
    must(cluster, "INSERT DATA { %s }" % " ".join(f":r{n} a :Person ." for n in range(20)))
    nodes = cluster.nodes()

    def write(n):
        return update(cluster, f"INSERT DATA {{ :r{n // 8} :age {n} }}", node=nodes[n % len(nodes)])

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        answers = list(pool.map(write, range(160)))
    expect(sum(answer.status // 100 == 2 for answer in answers), 20)
    expect(sum(is_refusal(answer, "#MaxCountConstraintComponent>") for answer in answers), 140)


def check_still_enforced(cluster):
    for node in cluster.nodes():
        cluster.wait_for("a refusal", lambda: update(cluster, "INSERT DATA { :ada :age 1 }", node=node).status != 503)
        refused(update(cluster, "INSERT DATA { :ada :age 1 }", node=node), "urn:e:ada")
    must(cluster, "DELETE WHERE { :bob ?p ?o } ; INSERT DATA { :bob a :Person ; :home :rome }")


def check_operations(stack, cluster):
    cluster.restart(*cluster.nodes())
    check_still_enforced(cluster)
    is_elastic = len(cluster.nodes()) > 1
    if is_elastic:
        shard = str(cluster.get(1, "/shards")[0]["shard"])
        cluster.wait_for("a split", lambda: cluster.cli("shard", "split", shard))
        check_still_enforced(cluster)
    backups = str(cluster.folder / "backups")
    cluster.cli("backup", "create", backups)
    restored = Cluster(stack, cluster.program, 1).found(1, "--shards", "2", "--replicas", "1")
    restored.run("backup", "restore", backups, "--into", restored.endpoints())
    check_still_enforced(restored)


def check_rights(cluster):
    cluster.add_users(root="admin", writer="writer")
    cluster.cli("grant", "writer", "manage", "--graph", "urn:e:own")
    cluster.cli("config", "set", "auth", "required")
    cluster.wait_for("logins are required", lambda: update(cluster, "DROP GRAPH :none").status == 401)
    cluster.login = f"writer:{PASSWORD}"
    for text in ("DROP GRAPH root:", "DROP ALL", "DELETE DATA { GRAPH root: { :Age sh:maxCount 1 } }"):
        expect(update(cluster, text).status, 403)
    must(cluster, "INSERT DATA { :Pupil rdfs:subClassOf :Child }")

    as_root = {"Authorization": basic_login(f"root:{PASSWORD}")}
    must(cluster, "DROP GRAPH root:", as_root)
    must(cluster, f"INSERT DATA {{ {INVALID} GRAPH :shapes {{ {SHAPES} }} }}")
    expect(update(cluster, "INSERT DATA { GRAPH root: { :own sh:shapesGraph :shapes } }").status, 403)
    cluster.text(1, "POST", "/users/writer/grants", "allow manage graph urn:e:shapes", as_root)
    expect(update(cluster, "INSERT DATA { GRAPH root: { :other sh:shapesGraph :shapes } }").status, 403)
    must(cluster, "INSERT DATA { GRAPH root: { :own sh:shapesGraph :shapes } }")
    refused(update(cluster, f"INSERT DATA {{ GRAPH :own {{ {INVALID} }} }}"))


def check_routes(stack, cluster):
    for check in (check_new_shapes, check_updates, check_other_routes, check_sessions_and_transactions, check_races):
        check(cluster)
    check_operations(stack, cluster)
    check_rights(cluster)


def shapes_as_quads(cluster, trig):
    """Returns the shapes as N-Quads. Those that name their data graph get a graph of their own."""
    cluster.text(1, "POST", "/store", trig.replace("SHACLShapeGraph", "scratch"), {"Content-Type": "application/trig"})
    rows = cluster.text(1, "GET", "/store", headers={"Accept": "application/n-quads"}).splitlines()
    triples = [re.sub(r" <[^ ]*(scratch|shapesGraph1)> \.$", " .", row).removesuffix(".") for row in rows]
    links = [triple for triple in triples if "#shapesGraph>" in triple]
    graph = "urn:e:shapes" if links else ROOT
    quads = [f"{triple} <{graph}> ." for triple in triples if triple not in links]
    return "\n".join(quads + [" ".join([*link.split()[:2], f"<{graph}> <{ROOT}> ."]) for link in links])


def check_suite(_stack, cluster):
    lines = (pathlib.Path(os.environ["QUADRAFT_SHARED"]) / "data/shacl-commits/cases.jsonl").read_text().splitlines()
    cases, wrong = 0, []
    for group in map(json.loads, lines):
        must(cluster, "DROP ALL")
        shapes = shapes_as_quads(cluster, group["shapes"])
        for case in group["cases"]:
            must(cluster, "DROP ALL")
            if case.get("initial"):
                cluster.text(1, "POST", "/store", case["initial"], {"Content-Type": "application/trig"})
            stored = cluster.call(1, "POST", "/store", shapes, {"Content-Type": "application/n-quads"})
            nodes = cluster.nodes()
            answers = [
                cluster.call(nodes[(cases + n) % len(nodes)], "POST", "/sparql", text, UPDATE_HEADERS)
                for n, text in enumerate(case["updates"])
            ]
            commits = [stored, *(answers if case["valid"] else answers[:-1])]
            if any(one.status // 100 != 2 for one in commits) or not (case["valid"] or is_refusal(answers[-1], "#focusNode>")):
                wrong.append(f"{group['name']} {case['name']}: {[stored, *answers]}")
            cases += 1
    say(f"{cases - len(wrong)} of {cases} cases pass on {len(cluster.nodes())} node(s)")
    require(cases > 0 and not wrong, "\n".join(wrong))


def main():
    program, part = sys.argv[1:]
    if part == "suite" and not os.path.isdir(os.environ.get("QUADRAFT_SHARED", "") + "/data/shacl-commits"):
        say("UNAVAILABLE: QUADRAFT_SHARED has no data/shacl-commits")
        return
    for size, flags in ((1, ()), (3, ("--shards", "4", "--replicas", "1"))):
        with running(program, size, *flags) as cluster:
            cluster.finalize()
            {"routes": check_routes, "suite": check_suite}[part](cluster.stack, cluster)


if __name__ == "__main__":
    run_checks(main)
