#!/usr/bin/python3
"""Shapes and indexes of the newest release keep their meaning until they are stored again.

    QUADRAFT_RELEASED_NEWEST=PROGRAM knowledge_upgrade_test.py QUADRAFT

It runs on one node, and on an elastic cluster that is upgraded node by node.
"""

import os
import pathlib
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import UPDATE_HEADERS, expect, require, run_checks, running, say  # noqa: E402

ROOT = "http://rdf4j.org/schema/rdf4j#SHACLShapeGraph"
STORE = "/store?graph=" + urllib.parse.quote(ROOT)
TURTLE = {"Content-Type": "text/turtle"}
PREFIXES = """PREFIX : <urn:e:> PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX owl: <http://www.w3.org/2002/07/owl#>
PREFIX text: <http://jena.apache.org/text#> PREFIX geo: <http://www.opengis.net/ont/geosparql#>
PREFIX geof: <http://www.opengis.net/def/function/geosparql/> PREFIX dash: <http://datashapes.org/dash#>
"""
SHAPES = PREFIXES + ":C a owl:Class, sh:NodeShape ; sh:property :P . :P sh:path :p ; sh:minCount 1 ."
# There are enough places for a filter to use the index.
PLACES = 300
DATA = ' :ci :label "Côte d\'Ivoire"@fr ; :note "Côte d\'Ivoire"@fr . :a a :C . ' + " ".join(
    f':g{n} geo:asWKT "<http://www.opengis.net/def/crs/EPSG/0/28992> POINT({155000 + 100 * n} 463000)"^^geo:wktLiteral .'
    for n in range(PLACES)
)


def insert(cluster, triples, dataset="ds"):
    body = f"{PREFIXES} INSERT DATA {{ {triples} }}"
    return cluster.call(1, "POST", "/sparql", body, UPDATE_HEADERS | {"Quadraft-Dataset": dataset}).status


def expect_found(cluster, predicate, word, is_found):
    for node in cluster.nodes():
        query = f'{PREFIXES} SELECT ?s {{ ?s text:query ({predicate} "{word}") }}'
        cluster.wait_for(f"{query} at node {node}", lambda: cluster.select(node, query) == [["urn:e:ci"]] * is_found)


def expect_first_analyzer(cluster):
    for predicate in (":label", ":note"):
        expect_found(cluster, predicate, "d'ivoire", True)
        expect_found(cluster, predicate, "ivoire", False)


def create_text_index(cluster):
    cluster.cli("index", "create", "labels", "--text", "--predicate", "<urn:e:label>")


def check_text(cluster):
    expect_found(cluster, ":note", "ivoire", True)
    expect_found(cluster, ":label", "ivoire", False)
    create_text_index(cluster)
    require("earlier release" in cluster.cli("index", "list"), "the list does not point the index out")
    cluster.cli("index", "drop", "labels")
    create_text_index(cluster)
    expect_found(cluster, ":label", "ivoire", True)
    require("earlier release" not in cluster.cli("index", "list"), "the new index has the older analyzer")


def count_measured(cluster):
    return len(cluster.select(1, f"{PREFIXES} SELECT ?g {{ ?g geo:asWKT ?w FILTER(geof:metricLength(?w) = 0) }}"))


def check_places(cluster):
    expect(count_measured(cluster), PLACES)
    # This is the first place, in CRS84.
    near = 'geof:metricDistance(?w, "POINT(5.3872 52.15517)"^^geo:wktLiteral) < 250'
    for node in cluster.nodes():
        rows = cluster.select(node, f"{PREFIXES} SELECT ?g {{ ?g geo:asWKT ?w FILTER({near}) }} ORDER BY ?g")
        expect(rows, [[f"urn:e:g{n}"] for n in range(3)])

    def warns(node, condition):
        query = urllib.parse.quote(f"{PREFIXES} SELECT ?g {{ ?g geo:asWKT ?w FILTER({condition}) }}")
        return "malformed" in cluster.call(node, "GET", f"/sparql?query={query}").must().headers.get("quadraft-warning", "")

    # The index serves only the first condition.
    conditions = (near, "geof:metricLength(?w) > 0")
    for is_malformed in (False, True):
        for node in cluster.nodes():
            expect([warns(node, condition) for condition in conditions], [is_malformed] * 2)
        expect(insert(cluster, ':bad geo:asWKT "POINT(5"^^geo:wktLiteral'), 200)


def doubts_shapes(cluster):
    findings = cluster.get(1, "/doctor")["findings"]
    return any(finding["cause"] == "unenforced-shapes" and "In the dataset " in str(finding) for finding in findings)


def restore_as(cluster, name):
    backups = str(cluster.folder / f"backup-{name}")
    cluster.cli("backup", "create", backups)
    cluster.run("backup", "restore", backups, "--dataset", "ds", "--as", name, "--into", cluster.endpoints())


def check_shapes(cluster):
    expect(insert(cluster, ":b a :C"), 200)
    cluster.wait_for("the doctor points the shapes out", lambda: doubts_shapes(cluster))
    restore_as(cluster, "before")
    expect(insert(cluster, ":c a :C", "before"), 200)

    shapes = cluster.folder / "shapes.ttl"
    shapes.write_text(SHAPES)
    for flags, code, text in (
        ([], 1, "2 results"),
        (["--strict"], 0, "only if it is also an rdfs:Class"),
        (["--strict", "--require-targets"], 1, "nothing was checked"),
    ):
        done = cluster.try_cli("validate", str(shapes), *flags)
        require(done.returncode == code and text in done.stdout, f"{flags}: {done}")

    require("rdfs:Class.\nquadraft: " in cluster.try_cli("validate", str(shapes), "--strict").stdout, "joined warnings")
    expect(cluster.call(1, "PUT", STORE, SHAPES, TURTLE).status, 409)
    expect(insert(cluster, ":a :p 1 . :b :p 1"), 200)
    for node in (1, cluster.nodes()[-1]):
        stored = cluster.call(node, "PUT", STORE, SHAPES, TURTLE).must()
        require("owl:Class rdfs:subClassOf" in stored.headers["quadraft-warning"], str(stored.headers))
        expect(insert(cluster, ":d a :C"), 409)
    restore_as(cluster, "after")
    expect(insert(cluster, ":d a :C", "after"), 409)

    expect(insert(cluster, f"GRAPH <{ROOT}> {{ :P dash:singleLine true }}"), 501)
    expect(insert(cluster, ":c :p 1", "before"), 200)
    expect(insert(cluster, f":a :p 1 . :b :p 1 . GRAPH <{ROOT}> {{ :P sh:maxCount 1 }}", "before"), 200)
    expect(insert(cluster, ":d a :C", "before"), 409)
    cluster.wait_for("the doctor finds all shapes enforced", lambda: not doubts_shapes(cluster))
    cluster.call(1, "PUT", STORE + "&strict=true", SHAPES, TURTLE).must()
    expect(insert(cluster, ":d a :C"), 200)


def main():
    release = os.environ.get("QUADRAFT_RELEASED_NEWEST")
    if not release:
        say("UNAVAILABLE: QUADRAFT_RELEASED_NEWEST names no program")
        return
    for size, flags in ((1, ()), (3, ("--shards", "4", "--replicas", "1"))):
        with running(release, size, *flags) as cluster:
            cluster.finalize()
            expect(insert(cluster, DATA), 200)
            cluster.call(1, "PUT", STORE, SHAPES, TURTLE).must()
            create_text_index(cluster)
            cluster.cli("index", "create", "places", "--geo")
            cluster.program = sys.argv[1]
            for node in cluster.nodes():
                cluster.restart(node)
                expect_first_analyzer(cluster)
                # Node 1 caches the rows of the older nodes, which cannot measure these places.
                count_measured(cluster)
            cluster.finalize()
            for check in (check_text, check_places, check_shapes):
                check(cluster)


if __name__ == "__main__":
    run_checks(main)
