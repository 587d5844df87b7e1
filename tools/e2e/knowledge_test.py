#!/usr/bin/python3
"""Validations and graph services on real nodes.

    knowledge_test.py QUADRAFT

One node and an elastic cluster give the same answers, also while shards are split. Both features
obey rights, transactions and the past.
"""

import concurrent.futures
import contextlib
import pathlib
import random
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, UPDATE_HEADERS, Cluster, basic_login, expect, require, run_checks  # noqa: E402

PEOPLE = 3000
PREFIXES = """PREFIX : <urn:e:> PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX qr: <urn:quadraft:>
PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> PREFIX path: <http://www.ontotext.com/path#>
"""
SHAPES = f"""{PREFIXES} :S sh:targetClass :Person ; sh:property :Age , :Knows .
:Age sh:path :age ; sh:datatype xsd:integer ; sh:minCount 1 . :Knows sh:path :knows ; sh:class :Person ."""
TURTLE = {"Content-Type": "text/turtle", "Accept": "application/n-triples"}
ALGORITHM = "SERVICE qr:%s { [] qr:source ?a ; qr:target ?b ; qr:node ?n ; qr:value ?x . GRAPH ?g { ?a :knows ?b } }"
DISTANCE = """SERVICE path:search { [] path:findPath path:distance ; path:sourceNode %s ; path:destinationNode %s ;
  path:maxPathLength -1 ; path:distanceBinding ?d ; path:startNode ?a ; path:endNode ?b .
  SERVICE <urn:path> { GRAPH ?g { ?a :knows ?b } } }"""


def write_people(path):
    draw = random.Random(1)
    lines = [PREFIXES, ":secret { :spy a :Person ; :knows :p0 }", ":open {", ":p1 :knows :dog ."]
    for n in range(PEOPLE):
        age = '"old"' if n == 7 else n % 90
        lines.append(f":p{n} a :Person ; :age {age} ; :knows :p{(n + 1) % PEOPLE} , :p{draw.randrange(PEOPLE)} .")
    path.write_text("\n".join([*lines, "}"]))


def validate(cluster, parameters="graph=union", shapes=SHAPES, headers=None):
    return cluster.call(1, "POST", f"/ds/shacl?{parameters}", shapes, TURTLE | (headers or {}))


def offenders(cluster, parameters="graph=union", headers=None):
    answer = validate(cluster, parameters, headers=headers)
    require(answer.status == 200, answer.text)
    return sorted(line.split()[2][7:-1] for line in answer.text.splitlines() if "#focusNode>" in line)


def select(cluster, pattern, order=""):
    return cluster.select(1, f"{PREFIXES} SELECT * {{ {pattern} }} {order}")


def update(cluster, text, headers=None):
    return cluster.text(1, "POST", "/sparql", PREFIXES + text, UPDATE_HEADERS | (headers or {}))


def answers(cluster):
    found = [validate(cluster).text, select(cluster, DISTANCE % (":p3", ":p2999"))]
    return found + [select(cluster, ALGORITHM % name, "ORDER BY ?n") for name in ("pageRank", "communities")]


def check_refusals(cluster):
    for parameters, shapes, status, named in (
        ("graph=urn:e:missing", SHAPES, 404, "urn:e:missing"),
        ("grpah=union", SHAPES, 400, "grpah"),
        ("graph=not-an-iri", SHAPES, 400, "not-an-iri"),
        ("", "this is not Turtle", 400, "line 1"),
        ("", f"{PREFIXES} :T sh:targetNode :a ; sh:minCount 1 .", 400, "urn:e:T"),
        ("", f"{PREFIXES} :T sh:targetNode :a ; sh:rule [] .", 501, "sh:rule"),
        ("skip-rules=yes", SHAPES, 400, "true or false"),
    ):
        answer = validate(cluster, parameters, shapes)
        require(answer.status == status and named in answer.text, f"{parameters} {shapes}: {answer}")
    expect(validate(cluster, headers={"Content-Type": "image/png"}).status, 415)


def check_command(cluster):
    shapes = cluster.folder / "shapes.ttl"
    shapes.write_text(SHAPES + " :S <http://www.w3.org/2002/07/owl#imports> :more .")
    for flags, code, text in (
        (["--graph", "urn:e:open"], 1, "does not conform: 2 results"),
        (["--graph", "urn:e:open", "--target", "urn:e:p2"], 0, "The import <urn:e:more> is missing"),
        (["--graph", "urn:e:open", "-o", "jsonld"], 1, "urn:e:dog"),
        (["absent.ttl"], 2, "absent.ttl"),
        ([], 0, "The default graph is empty"),
    ):
        done = cluster.try_cli("validate", str(shapes), *flags)
        require(done.returncode == code and text in done.stdout, f"{flags}: {done}")
    shapes.write_text(SHAPES + " :S sh:rule [ a sh:TripleRule ; sh:subject sh:this ; sh:predicate :age ; sh:object 1 ] .")
    for flags, text in (([], "skip-rules"), (["--skip-rules"], "does not conform: 2 results")):
        done = cluster.try_cli("validate", str(shapes), "--graph", "urn:e:open", *flags)
        require(done.returncode == 1 and text in done.stdout, f"{flags}: {done}")


def timestamp(cluster):
    with cluster.request(1, "GET", "/sparql?query=" + urllib.parse.quote("ASK { ?s ?p ?o }")) as answer:
        return answer.getheader("Quadraft-Timestamp")


def check_transactions(cluster):
    def begin():
        return cluster.run("transaction", "begin", "-e", cluster.endpoints().split(",")[0])

    def commit(name):
        return cluster.try_cli("transaction", "commit", name).returncode

    before, writer = timestamp(cluster), begin()
    inside = {"Quadraft-Transaction": writer}
    update(cluster, "INSERT DATA { GRAPH :open { :dog a :Person } }", inside)
    expect(offenders(cluster, headers=inside), ["dog", "p7", "spy"])
    expect(offenders(cluster), ["p1", "p7", "spy"])
    expect(commit(writer), 0)
    expect(offenders(cluster, f"graph=union&at={before}"), ["p1", "p7", "spy"])

    # A transaction conflicts with a write that would have changed its report.
    reader = begin()
    inside = {"Quadraft-Transaction": reader}
    expect(offenders(cluster, headers=inside), ["dog", "p7", "spy"])
    update(cluster, "INSERT DATA { GRAPH :open { :p9 :age 'nine' } }")
    update(cluster, "INSERT DATA { :report :checked true }", inside)
    require(commit(reader) != 0, "a transaction has committed after its validation was outdated")

    update(cluster, f"INSERT {{ ?n :component ?x }} WHERE {{ {ALGORITHM % 'components'} }}")
    expect(select(cluster, ":spy :component ?x"), [["urn:e:dog"]])


def check_rights(cluster):
    cluster.add_users(root="admin", reader="reader")
    cluster.cli("grant", "reader", "read", "--graph", "urn:e:secret", "--deny")
    require(select(cluster, DISTANCE % (":spy", ":p1")), "there is no path from the hidden graph")
    cluster.cli("config", "set", "auth", "required")
    cluster.wait_for("logins are required", lambda: validate(cluster).status == 401)
    cluster.login = f"reader:{PASSWORD}"
    expect(offenders(cluster), ["dog", "p7", "p9"])
    expect(validate(cluster, "graph=urn:e:secret").status, 404)
    expect(select(cluster, DISTANCE % (":spy", ":p1")), [])
    as_root = {"Authorization": basic_login(f"root:{PASSWORD}")}
    expect(offenders(cluster, headers=as_root), ["dog", "p7", "p9", "spy"])


def main():
    with contextlib.ExitStack() as stack:
        alone, elastic = Cluster(stack, sys.argv[1], 1), Cluster(stack, sys.argv[1], 4)
        alone.found(1)
        elastic.found(4, "--shards", "6", "--replicas", "1")
        write_people(alone.folder / "people.trig")
        for cluster in (alone, elastic):
            cluster.load(alone.folder / "people.trig")
            expect(offenders(cluster), ["p1", "p7", "spy"])

        def split(number):
            shard = str(elastic.get(1, "/shards")[number]["shard"])
            return elastic.cli("shard", "split", shard)

        expected = answers(alone)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            splits = pool.submit(lambda: [elastic.wait_for("a split", lambda: split(n)) for n in (0, 3)])
            while not splits.done():
                expect(answers(elastic), expected)
            splits.result()
        expect(answers(elastic), expected)
        for cluster in (alone, elastic):
            for check in (check_refusals, check_command, check_transactions, check_rights):
                check(cluster)


if __name__ == "__main__":
    run_checks(main)
