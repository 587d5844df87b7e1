"""Exchanges RDF Patches between rdflib and the server sys.argv[1], in both directions."""

import random
import sys
import urllib.request

from rdflib import BNode, Dataset, Literal, URIRef
from rdflib.graph import DATASET_DEFAULT_GRAPH_ID

SERVER = sys.argv[1]
ROUNDS = 12
OBJECTS = [
    '"plain"',
    r'"a \"quoted\"\nline\\"',
    '"é ü 日本"@fr',
    "7",
    '"2027-01-05"^^<http://www.w3.org/2001/XMLSchema#date>',
    "<urn:object>",
    "[ <urn:inner> [] ]",
]


def request(method: str, path: str, body: str = "", kind: str = "") -> tuple[str, int]:
    """Returns the body and the timestamp of the answer."""
    headers = {"Content-Type": kind} if kind else {}
    sent = urllib.request.Request(SERVER + path, body.encode() or None, headers, method=method)
    with urllib.request.urlopen(sent, timeout=60) as answer:
        return answer.read().decode(), int(answer.headers.get("Quadraft-Timestamp", 0))


def export(at: int) -> set[tuple[object, ...]]:
    """Reads the N-Quads as additions, because rdflib's parser of N-Quads renames blank nodes."""
    lines = request("GET", f"/store?all&at={at}")[0].split("\n")
    dataset = Dataset()
    dataset.parse(data="".join(f"A {line}\n" for line in lines if line), format="patch")
    return quads(dataset)


def quads(dataset: Dataset) -> set[tuple[object, ...]]:
    return {(s, p, o, g or DATASET_DEFAULT_GRAPH_ID) for s, p, o, g in dataset.quads()}


def change(draw: random.Random) -> int:
    def triples(text: str) -> str:
        return draw.choice([text, f"GRAPH <urn:g{draw.randrange(2)}> {{ {text} }}"])

    deletion = draw.choice(["CLEAR SILENT GRAPH <urn:g0>", "DELETE WHERE { <urn:s1> ?p ?o }"])
    rows = (f"<urn:s{draw.randrange(4)}> <urn:p> {draw.choice(OBJECTS)} ." for _ in range(4))
    update = f"{deletion}; INSERT DATA {{ {' '.join(map(triples, rows))} <urn:s1> a [] }}"
    return request("POST", "/sparql", update, "application/sparql-update")[1]


def follow(mirror: Dataset, start: int, end: int) -> None:
    mirror.parse(data=request("GET", f"/diff?from={start}&to={end}")[0], format="patch")
    if quads(mirror) != export(end):
        sys.exit(f"from {start} to {end}, rdflib differs in {quads(mirror) ^ export(end)}")


def main() -> None:
    draw = random.Random(1)
    moments = [change(draw) for _ in range(ROUNDS)]
    # The mirror goes forwards in steps, and then jumps back and forth.
    mirror, position = Dataset(), 0
    for moment in moments + draw.sample(moments, ROUNDS) + moments[-1:]:
        follow(mirror, position, moment)
        position = moment
    if not any(isinstance(quad[2], BNode) for quad in quads(mirror)):
        sys.exit("the data has no blank nodes, so their labels were not tested")

    target = Dataset()
    for subject, predicate, value, graph in sorted(quads(mirror), key=str)[::2]:
        target.add((subject, predicate, value, target.graph(graph)))
    target.graph(URIRef("urn:new")).add((BNode("mine"), URIRef("urn:p"), Literal("from rdflib")))
    patch = mirror.serialize(format="patch", target=target, header_id="urn:2", header_prev="urn:1")
    patched = request("PATCH", "/store", patch, "application/rdf-patch")[1]
    if export(patched) != quads(target):
        sys.exit(f"after rdflib's patch, the server differs in {export(patched) ^ quads(target)}")


if __name__ == "__main__":
    main()
