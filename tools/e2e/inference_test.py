#!/usr/bin/python3
"""Inference on demand on real nodes.

    inference_test.py QUADRAFT

It runs on one node, and on an elastic cluster in which most shards are remote.
"""

import json
import os
import pathlib
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, QUERY_HEADERS, UPDATE_HEADERS, expect, require, run_checks, running, say  # noqa: E402

PREFIXES = """PREFIX : <urn:e:> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
PREFIX owl: <http://www.w3.org/2002/07/owl#> PREFIX onto: <http://www.ontotext.com/>
"""
AXIOM = "GRAPH :ontology { :Cat rdfs:subClassOf :Pet }"
DATA = f"""{AXIOM} GRAPH :ontology {{ :owns rdfs:range :Pet }}
:tom a :Cat ; owl:sameAs :thomas . GRAPH :people {{ :ann :owns :rex }}"""
PETS = "SELECT ?x { ?x a :Pet }"
RDFS = "/sparql?entailment=rdfs"
RDF4J = "/repositories/ds"
RDF_XML = {"Content-Type": "application/rdf+xml"}
OWL_DIRECT = "ENTAILMENT <http://www.w3.org/ns/entailment/OWL-Direct> "


def names(cluster, path, query=PETS, node=1):
    lines = cluster.text(node, "POST", path, PREFIXES + query, QUERY_HEADERS).split()
    return sorted(line.removeprefix("urn:e:") for line in lines[1:])


def update(cluster, text, path="/sparql", node=1):
    cluster.text(node, "POST", path, PREFIXES + text, UPDATE_HEADERS)


def configure(cluster, regime, pets):
    cluster.cli("config", "set", "entailment", regime)
    cluster.wait_for(f"all nodes use {regime}", lambda: all(names(cluster, "/sparql", node=n) == pets for n in cluster.nodes()))


def check_parameters(cluster):
    expect(names(cluster, "/sparql"), [])
    for node in cluster.nodes():
        expect(names(cluster, RDFS, node=node), ["tom"])
        expect(names(cluster, "/ds/query?entailment=owl2-rl", node=node), ["thomas", "tom"])
        expect(names(cluster, f"{RDF4J}?entailment=rdfs&infer=true", node=node), ["rex", "tom"])
    expect(names(cluster, RDFS, "SELECT ?x { GRAPH ?g { ?x a :Pet } }"), ["rex"])
    expect(names(cluster, RDF4J, f"ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> {PETS}"), ["rex", "tom"])
    for parameter, advice in (("entailment=owl", "none, rdfs or owl2-rl"), ("infer=perhaps", "true or false")):
        answer = cluster.call(1, "POST", f"/sparql?{parameter}", PREFIXES + PETS, QUERY_HEADERS)
        require(answer.status == 400 and advice in answer.text, f"{parameter}: {answer}")


def check_changed_ontology(cluster):
    for operation, pets in (("DELETE", []), ("INSERT", ["tom"])):
        update(cluster, f"{operation} DATA {{ {AXIOM} }}")
        for node in cluster.nodes():
            expect(names(cluster, RDFS, node=node), pets)


def check_updates(cluster):
    for node in cluster.nodes():
        update(cluster, "INSERT { :vet :sees :tom } WHERE { :tom a :Pet }", node=node)
        expect(names(cluster, "/sparql", "SELECT ?x { :vet :sees ?x }"), [])
        update(cluster, "INSERT { :vet :sees :tom } WHERE { :tom a :Pet }", RDFS, node)
        expect(names(cluster, "/sparql", "SELECT ?x { :vet :sees ?x }"), ["tom"])
        update(cluster, "DELETE { :vet :sees ?x } WHERE { ?x a :Pet }", f"{RDF4J}/statements?entailment=rdfs", node)


def check_setting(cluster):
    expect(cluster.call(1, "PUT", "/settings/entailment", "owl").status, 400)
    configure(cluster, "rdfs", ["tom"])
    expect(names(cluster, RDF4J), ["rex", "tom"])
    for path in ("/sparql?infer=false", "/sparql?entailment=none", f"{RDF4J}?infer=false"):
        expect(names(cluster, path), [])
    for path in ("/sparql", RDF4J):
        expect(names(cluster, path, "SELECT ?c FROM onto:explicit { :tom a ?c }"), ["Cat"])
    statements = f"{RDF4J}/statements?subj=" + urllib.parse.quote("<urn:e:tom>")
    for path in ("/store?default", statements):
        stored = cluster.text(1, "GET", path, headers={"Accept": "application/n-triples"})
        require("urn:e:Cat" in stored and "urn:e:Pet" not in stored, f"{path}: {stored}")
    configure(cluster, "none", [])


def check_command(cluster):
    expect(cluster.try_cli("infer").returncode, 2)
    expect(cluster.try_cli("infer", "--into", "no iri").returncode, 2)
    expect(cluster.try_cli("infer", "--check").returncode, 0)
    contradiction = "GRAPH :ontology { :Pet owl:disjointWith :Tool } :rex a :Tool"
    update(cluster, f"INSERT DATA {{ {contradiction} }}")
    done = cluster.try_cli("infer", "--check")
    require(done.returncode == 1 and "inconsistent" in done.stdout and "urn:e:rex" in done.stdout, done.stdout)
    update(cluster, f"DELETE DATA {{ {contradiction} }}")

    cluster.cli("infer", "--into", "urn:e:inferred")
    expect(names(cluster, "/sparql", "SELECT ?x { GRAPH :inferred { ?x a :Pet } }"), ["rex", "thomas", "tom"])
    expect(names(cluster, "/sparql", "SELECT ?x { GRAPH :inferred { ?x a :Cat } }"), ["thomas"])
    update(cluster, "DROP GRAPH :inferred")


def check_rights(cluster):
    cluster.add_users(root="admin", guest="reader")
    cluster.cli("grant", "guest", "read", "--graph", "urn:e:ontology", "--deny")
    cluster.cli("config", "set", "auth", "required")
    cluster.wait_for("logins are required", lambda: cluster.call(1, "POST", RDFS, "ASK {}", QUERY_HEADERS).status == 401)
    for user, pets in (("root", ["tom"]), ("guest", []), ("root", ["tom"])):
        cluster.login = f"{user}:{PASSWORD}"
        expect(names(cluster, RDFS), pets)
        expect(names(cluster, RDFS, "SELECT ?x { ?x a :Cat }"), ["tom"])


def follows(cluster, document, with_header=False):
    """Returns whether the keyword and the parameter each find the RDF/XML document among the consequences."""
    cluster.text(1, "PUT", "/store?graph=urn:e:asked", document, RDF_XML)
    triples = cluster.text(1, "GET", "/store?graph=urn:e:asked", headers={"Accept": "application/n-triples"})
    cluster.text(1, "DELETE", "/store?graph=urn:e:asked")
    pattern = "\n".join(line for line in triples.splitlines() if with_header or not line.endswith("owl#Ontology> ."))
    query = f"ASK {{ {pattern} }}"
    asked = (("/sparql", OWL_DIRECT + query), ("/sparql?entailment=owl2-rl", query))
    return ["true" in cluster.text(1, "POST", path, text, QUERY_HEADERS) for path, text in asked]


def check_owl_suite(cluster):
    path = pathlib.Path(os.environ.get("QUADRAFT_SHARED", "")) / "data/owl2-rl/cases.jsonl"
    if not path.exists():
        say("UNAVAILABLE: QUADRAFT_SHARED has no data/owl2-rl")
        return
    drawn = [[], []]
    for case in map(json.loads, path.read_text().splitlines()):
        cluster.text(1, "PUT", "/store?default", case["premise"], RDF_XML)
        judged = cluster.call(1, "POST", "/sparql", OWL_DIRECT + "ASK {}", QUERY_HEADERS)
        require((judged.status == 200) == case["consistent"], f"{case['name']}: {judged}")
        if case.get("non_conclusion"):
            require(not any(follows(cluster, case["non_conclusion"], with_header=True)), f"{case['name']} has a false conclusion")
        if case.get("conclusion"):
            for names_of_way, found in zip(drawn, follows(cluster, case["conclusion"])):
                names_of_way += [case["name"]] * found
    update(cluster, "DROP ALL")
    say(f"owl2-rl: the keyword draws {len(drawn[0])} conclusions, and the parameter {len(drawn[1])}; they differ in {set(drawn[0]) ^ set(drawn[1])}")
    require(len(drawn[0]) >= 13 and len(drawn[1]) >= 11, "fewer conclusions are drawn")


def main():
    for size, flags in ((1, ()), (3, ("--shards", "4", "--replicas", "1"))):
        with running(sys.argv[1], size, *flags) as cluster:
            cluster.finalize()
            check_owl_suite(cluster)
            update(cluster, f"INSERT DATA {{ {DATA} }}")
            for check in (check_parameters, check_changed_ontology, check_updates, check_setting, check_command, check_rights):
                check(cluster)


if __name__ == "__main__":
    run_checks(main)
