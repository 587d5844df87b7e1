#!/usr/bin/python3
"""Compares LUBM's queries under inference on demand with the same queries on a stored closure.

    tools/bench/inference_lubm.py --quadraft Q --generate G [--six-nodes]

The generator writes the inferred triples. One cluster gets them all. The other gets only the asserted
ones, and the part of LUBM's ontology from which the rest follows. Their answers must be equal.
"""

import contextlib
import pathlib
import statistics
import subprocess
import time

from harness import QUERY_HEADERS, Arguments, Cluster, await_quiet, require, run_checks, say
from lib.six_nodes import found_without_moves

UB = "http://swat.cse.lehigh.edu/onto/univ-bench.owl#"
SUBCLASSES = {
    "Professor": "FullProfessor AssociateProfessor AssistantProfessor Chair",
    "Faculty": "Professor Lecturer",
    "Employee": "Faculty",
    "Person": "Employee Student GraduateStudent",
    "Student": "UndergraduateStudent",
    "Course": "GraduateCourse",
    "Work": "Course",
    "Organization": "University Department ResearchGroup",
}
AXIOMS = """:worksFor rdfs:subPropertyOf :memberOf . :headOf rdfs:subPropertyOf :worksFor .
:undergraduateDegreeFrom rdfs:subPropertyOf :degreeFrom . :mastersDegreeFrom rdfs:subPropertyOf :degreeFrom .
:doctoralDegreeFrom rdfs:subPropertyOf :degreeFrom . :hasAlumnus owl:inverseOf :degreeFrom .
:degreeFrom rdfs:domain :Person ; rdfs:range :University . :teacherOf rdfs:domain :Faculty ; rdfs:range :Course .
:advisor rdfs:domain :Person ; rdfs:range :Professor . :publicationAuthor rdfs:domain :Publication ; rdfs:range :Person .
:subOrganizationOf a owl:TransitiveProperty ; rdfs:domain :Organization ; rdfs:range :Organization .
:Student owl:intersectionOf ( :Person [ a owl:Restriction ; owl:onProperty :takesCourse ; owl:someValuesFrom :Course ] ) .
:Chair owl:intersectionOf ( :Person [ a owl:Restriction ; owl:onProperty :headOf ; owl:someValuesFrom :Department ] ) .
"""
INFERRED_CLASSES = {f"<{UB}{name}>" for name in (*SUBCLASSES, "Chair")} - {f"<{UB}Course>"}


def is_inferred(triple: str) -> bool:
    subject, predicate, value = triple.split(" ", 3)[:3]
    name = predicate.removeprefix(f"<{UB}").removesuffix(">")
    if name == "memberOf":
        return "Student" not in subject
    if name == "subOrganizationOf":
        return "ResearchGroup" in subject and "Department" not in value
    return name in ("degreeFrom", "hasAlumnus") or value in INFERRED_CLASSES or (value == f"<{UB}Course>" and "Graduate" in subject)


def ontology() -> str:
    prefixes = f"PREFIX : <{UB}> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> PREFIX owl: <http://www.w3.org/2002/07/owl#>\n"
    links = (f":{below} rdfs:subClassOf :{above} .\n" for above, names in SUBCLASSES.items() for below in names.split())
    return prefixes + "".join(links) + AXIOMS


def queries() -> dict[str, str]:
    prologue, *parts = (pathlib.Path(__file__).parent / "peers/lubm.txt").read_text().split("## ")
    return {part.split()[0]: prologue + part.partition("\n")[2] for part in parts}


def measure(cluster: Cluster, regime: str, query: str, seconds: float) -> tuple[list[str], float]:
    """Returns the sorted answer, and the processor time of one run."""
    before, begun, runs = cluster.cpu_seconds(), time.monotonic(), 0
    while runs == 0 or time.monotonic() - begun < seconds:
        answer = cluster.text(1, "POST", f"/sparql?entailment={regime}", query, QUERY_HEADERS)
        runs += 1
    return sorted(answer.splitlines()), (cluster.cpu_seconds() - before) / runs


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", triples=200_000, seconds=1, settle=30)
    parser.add("--six-nodes", action="store_true", help="runs on elastic clusters of six nodes")
    options = parser.parse()
    with contextlib.ExitStack() as stack:
        stored, derived = (Cluster(stack, options.quadraft) for _ in range(2))
        closure, asserted = stored.folder / "closure.nt", derived.folder / "asserted.ttl"
        subprocess.run([options.generate, "lubm", "--triples", str(options.triples), "--out", str(closure)], check=True)
        triples = closure.read_text().splitlines(keepends=True)
        asserted.write_text(ontology() + "".join(triple for triple in triples if not is_inferred(triple)))
        for cluster, file in ((stored, closure), (derived, asserted)):
            if options.six_nodes:
                found_without_moves(cluster)
            else:
                cluster.found(1)
            cluster.load(file)
        await_quiet(stored.pids() + derived.pids(), options.settle)
        say(f"{'query':6} {'rows':>6} {'stored us':>10} {'ratio':>7}")
        ratios = []
        for name, query in queries().items():
            expected, plain = measure(stored, "none", query, options.seconds)
            answer, inferring = measure(derived, "owl2-rl", query, options.seconds)
            require(answer == expected, f"{name} has {len(answer) - 1} rows instead of {len(expected) - 1}")
            ratios.append(inferring / plain)
            say(f"{name:6} {len(answer) - 1:6} {plain * 1e6:10.0f} {ratios[-1]:7.1f}")
        say(f"The geometric mean of the ratios is {statistics.geometric_mean(ratios):.1f}, and the worst is {max(ratios):.1f}.")


if __name__ == "__main__":
    run_checks(main)
