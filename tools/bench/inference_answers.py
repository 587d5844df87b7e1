#!/usr/bin/env python3
"""Compares the facts that a node derives under `owl2-rl` with those of the library owlrl.

    tools/bench/inference_answers.py --quadraft bazel-bin/tools/quadraft [--ontologies FILE...]

By default it takes ten vocabularies of the sample data. Each gets random facts that use its classes
and properties, and a few aliases. All derived triples from an individual to an IRI must be equal,
apart from the type owl:Thing and a reflexive owl:sameAs, which owlrl adds for every term.
Exact and minimum cardinalities are left out, because the node has rules for them beyond OWL 2 RL.
"""

import os
import pathlib
import random
import re
import subprocess

from harness import QUERY_HEADERS, Arguments, Cluster, require, run_checks, running, say, skip

VOCABULARIES = ("foaf", "skos", "prov", "org", "sioc", "dcat", "time", "vcard", "doap", "ssn")
SAMPLE = pathlib.Path(".quadraft/sample/node_modules/@zazuko/rdf-vocabularies/ontologies")
OWL, TYPE = "http://www.w3.org/2002/07/owl#", "http://www.w3.org/1999/02/22-rdf-syntax-ns#type"
INDIVIDUAL = "urn:individual:"
INDIVIDUALS, TYPES, LINKS, ALIASES = 60, 40, 60, 4
SHOWN_MAX = 10
Triples = set[tuple[str, ...]]


def facts_for(ontology: str, draw: random.Random) -> str:
    def declared(kind: str) -> list[str]:
        return sorted(set(re.findall(rf"^(<\S+>) <{TYPE}> <{OWL}{kind}>", ontology, re.MULTILINE)))

    def anyone() -> str:
        return f"<{INDIVIDUAL}{draw.randrange(INDIVIDUALS)}>"

    classes, properties = declared("Class"), declared("ObjectProperty")
    facts = [f"{anyone()} <{TYPE}> {draw.choice(classes)}" for _ in range(TYPES if classes else 0)]
    facts += [f"{anyone()} {draw.choice(properties)} {anyone()}" for _ in range(LINKS if properties else 0)]
    facts += [f"{anyone()} <{OWL}sameAs> {anyone()}" for _ in range(ALIASES)]
    return "".join(f"{fact} .\n" for fact in facts)


def compared(triples: Triples) -> Triples:
    trivial = {(TYPE, f"{OWL}Thing")}
    return {(s, p, o) for s, p, o in triples if s.startswith(INDIVIDUAL) and (p, o) not in trivial | {(f"{OWL}sameAs", s)}}


def differences_under(cluster: Cluster, python: pathlib.Path, path: pathlib.Path, draw: random.Random) -> list[str]:
    cluster.update(1, "DROP ALL")
    cluster.load(path)
    everything = "CONSTRUCT { ?s ?p ?o } { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }"
    ontology = cluster.text(1, "POST", "/sparql", everything, QUERY_HEADERS | {"Accept": "application/n-triples"})
    ontology = re.sub(rf".* <{OWL}(c|qualifiedC|minC|minQualifiedC)ardinality> .*\n", "", ontology)
    facts = facts_for(ontology, draw)
    cluster.update(1, "DROP ALL")
    cluster.text(1, "POST", "/store?default", ontology + facts, {"Content-Type": "application/n-triples"})
    command = [str(python), str(pathlib.Path(__file__).parent / "lib/owlrl_closure.py")]
    closure = subprocess.run(command, input=ontology + facts, stdout=subprocess.PIPE, encoding="utf-8", check=True)
    theirs = compared({tuple(line.split(" ")) for line in closure.stdout.splitlines()})
    # A look-up of each individual raises other goals than a scan of all triples.
    individuals = " ".join(f"<{INDIVIDUAL}{n}>" for n in range(INDIVIDUALS))
    differences = []
    for pattern in ("?s ?p ?o", f"VALUES ?s {{ {individuals} }} ?s ?p ?o"):
        query = f"SELECT ?s ?p ?o {{ {pattern} FILTER ISIRI(?o) }}"
        answer = cluster.call(1, "POST", "/sparql?entailment=owl2-rl", query, QUERY_HEADERS | {"Accept": "text/csv"})
        ours = compared({tuple(row) for row in answer.rows()})
        differences += [f"only {'we derive' if one in ours else 'owlrl derives'} {one}" for one in sorted(ours ^ theirs)]
    say(f"| {path.stem} | {len(ontology.splitlines()):,} | {len(theirs):,} | {len(differences)} |")
    return differences[:SHOWN_MAX]


def main() -> None:
    parser = Arguments(__doc__, "quadraft", seed=1)
    samples = [SAMPLE / f"{name}.nq" for name in VOCABULARIES]
    parser.add("--ontologies", type=pathlib.Path, nargs="+", metavar="FILE", default=samples)
    options = parser.parse()
    python = pathlib.Path(os.environ.get("QUADRAFT_SERVERS", "/usr/bin/absent")).parents[1] / "conda/owlrl/bin/python"
    if not python.exists() or not options.ontologies[0].exists():
        skip('it needs owlrl and the sample data; eval "$(tools/test_services)" and run tools/sample/fetch')
    draw = random.Random(options.seed)
    say("| ontology | its triples | facts of individuals | differences |\n| --- | --- | --- | --- |")
    with running(options.quadraft, 1) as cluster:
        differences = [one for path in options.ontologies for one in differences_under(cluster, python, path, draw)]
    require(not differences, "\n".join(differences))


if __name__ == "__main__":
    run_checks(main)
