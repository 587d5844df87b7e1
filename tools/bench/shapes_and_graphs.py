#!/usr/bin/python3
"""Compares validations with Jena's SHACL, and graph algorithms with igraph.

    tools/bench/shapes_and_graphs.py --quadraft Q --generate-shapes G reports shacl graphs

reports  The reports on generated shapes must equal Jena's.
shacl    The processor time of validating a million triples that both systems have loaded.
graphs   The processor time of each algorithm on a million edges. igraph's includes reading a list
         of numbered edges, and QuadRaft's reading the edges from the store.
commits  The rate of one-subject writes under shapes over that without, in an empty and a full store.

The first three need the packages libapache-jena-java, default-jdk-headless and python3-igraph.
"""

import argparse
import collections
import contextlib
import pathlib
import random
import statistics
import subprocess
import time
from collections.abc import Callable

from harness import Arguments, Cluster, Failure, await_quiet, bench_http, compare_each, cpu_seconds, require
from harness import run_checks, running, say
from peers import jena

PREFIXES = """PREFIX : <urn:q:> PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX qr: <urn:quadraft:>
PREFIX rdf: <http://www.w3.org/1999/02/22-rdf-syntax-ns#> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#>
PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
"""
PEOPLE_SHAPES = """:PersonShape sh:targetClass :Person ; sh:nodeKind sh:IRI ; sh:property
  [ sh:path :name ; sh:minCount 1 ; sh:maxCount 1 ; sh:datatype xsd:string ; sh:minLength 2 ] ,
  [ sh:path :mail ; sh:maxCount 2 ; sh:pattern "^[a-z0-9]+@[a-z.]+$" ] ,
  [ sh:path :age ; sh:maxCount 1 ; sh:datatype xsd:integer ; sh:minInclusive 0 ; sh:maxInclusive 130 ] ,
  [ sh:path :status ; sh:in ( :active :retired ) ] ,
  [ sh:path :knows ; sh:class :Person ] ,
  [ sh:path :employer ; sh:minCount 1 ; sh:node :CompanyShape ] .
:CompanyShape sh:class :Company ; sh:property [ sh:path :name ; sh:minCount 1 ] ."""
# These concern the quads that bench-http writes.
WRITTEN_SHAPES = """:Written sh:targetSubjectsOf <http://bench.example/p> ; sh:nodeKind sh:IRI ; sh:property
  [ sh:path <http://bench.example/p> ; sh:maxCount 1 ; sh:datatype xsd:string ; sh:minLength 1 ] ."""
TRIPLES_OF_A_PERSON = 8
COMPANIES = 1000
INVALID_ONE_IN = 1000
EDGES_OF_A_VERTEX = 10
TURTLE = {"Content-Type": "text/turtle", "Accept": "application/n-triples"}
COMPARED = ("focusNode", "resultPath", "value", "sourceConstraintComponent", "resultSeverity")
TYPE = "<http://www.w3.org/1999/02/22-rdf-syntax-ns#type>"
INTEGER = "^^<http://www.w3.org/2001/XMLSchema#integer>"
SETTLE_SECONDS_MAX = 30

Results = collections.Counter[tuple[str, ...]]


class Jena:
    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path) -> None:
        source = pathlib.Path(__file__).parent / "peers/JenaShacl.java"
        command = ["java", "-Xmx3g", "-cp", jena.class_path(str(folder)), str(source)]
        pipe = subprocess.PIPE
        self.process = stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True))
        self.folder = folder

    def do(self, *words: object) -> None:
        assert self.process.stdin and self.process.stdout
        print(*words, sep="\t", file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline().strip()
        require(answer == "done", f"Jena: {answer}")

    def validate(self, shapes: str) -> str:
        (self.folder / "shapes.ttl").write_text(PREFIXES + shapes)
        self.do("validate", self.folder / "shapes.ttl", self.folder / "report.nt")
        return (self.folder / "report.nt").read_text()


def results_of(report: str) -> Results:
    """A complex path counts only as being one."""
    nodes: dict[str, dict[str, str]] = collections.defaultdict(dict)
    for line in report.splitlines():
        subject, predicate, value = line.removesuffix(" .").split(" ", 2)
        nodes[subject][predicate[:-1].partition("#")[2]] = "[]" if value[0] == "_" else value
    results = (node for node in nodes.values() if "focusNode" in node)
    return collections.Counter(tuple(one.get(name, "") for name in COMPARED) for one in results)


def validate(cluster: Cluster, shapes: str) -> str:
    return cluster.text(1, "POST", "/ds/shacl?graph=default", PREFIXES + shapes, TURTLE)


def compare_reports(options: argparse.Namespace, stack: contextlib.ExitStack, cluster: Cluster) -> None:
    peer = Jena(stack, cluster.folder)
    lines = subprocess.check_output([options.generate_shapes], text=True).splitlines()
    cases = list(zip(lines[::2], lines[1::2]))[: options.cases]
    different = results = 0
    unjudged: collections.Counter[str] = collections.Counter()
    for data, shapes in cases:
        (cluster.folder / "data.ttl").write_text(PREFIXES + data)
        peer.do("load", cluster.folder / "data.ttl")
        cluster.text(1, "PUT", "/store?default", PREFIXES + data, TURTLE)
        ours = results_of(validate(cluster, shapes))
        try:
            theirs = results_of(peer.validate(shapes))
        except Failure as failure:
            unjudged[str(failure)] += 1
            continue
        results += ours.total()
        if ours != theirs:
            different += 1
            say(f"{shapes}\n  only ours: {list(ours - theirs)[:2]}\n  only Jena's: {list(theirs - ours)[:2]}")
    for reason, count in unjudged.items():
        say(f"{count} cases do not count. {reason}")
    judged = len(cases) - unjudged.total()
    say(f"{judged - different} of {judged} reports equal Jena's, with {results} results")
    require(different == 0 and 2 * judged > len(cases), "reports differ, or Jena fails too often")


def median_seconds(work: Callable[[], object], clock: Callable[[], float], turns: int) -> float:
    """The first run warms up and does not count."""
    times = []
    for _ in range(turns + 1):
        before = clock()
        work()
        times.append(clock() - before)
    return statistics.median(times[1:])


def write_people(path: pathlib.Path, triples: int) -> None:
    draw, people = random.Random(1), triples // TRIPLES_OF_A_PERSON
    with open(path, "w", encoding="ascii") as file:
        for n in range(COMPANIES):
            file.write(f'<urn:q:c{n}> {TYPE} <urn:q:Company> .\n<urn:q:c{n}> <urn:q:name> "Firm {n}" .\n')
        for n in range(people):
            values = [
                ("name", f'"Person {n}"'),
                ("mail", f'"p{n}@example.org"'),
                ("age", f'"{n % 90}"{INTEGER}'),
                ("status", "<urn:q:active>"),
                ("employer", f"<urn:q:c{draw.randrange(COMPANIES)}>"),
                *(("knows", f"<urn:q:p{draw.randrange(people)}>") for _ in range(2)),
            ]
            if n % INVALID_ONE_IN == 0:
                values.append((draw.choice(values)[0], '"?"'))
            file.write(f"<urn:q:p{n}> {TYPE} <urn:q:Person> .\n")
            file.writelines(f"<urn:q:p{n}> <urn:q:{name}> {value} .\n" for name, value in values)


def time_validation(options: argparse.Namespace, stack: contextlib.ExitStack, cluster: Cluster) -> None:
    data, peer = cluster.folder / "people.nt", Jena(stack, cluster.folder)
    write_people(data, options.size)
    cluster.load(data)
    peer.do("load", data)
    await_quiet(cluster.pids(), options.settle)
    results = results_of(validate(cluster, PEOPLE_SHAPES))
    require(results and results == results_of(peer.validate(PEOPLE_SHAPES)), "the reports differ")
    ours = median_seconds(lambda: validate(cluster, PEOPLE_SHAPES), cluster.cpu_seconds, options.rounds)
    pid = peer.process.pid
    theirs = median_seconds(lambda: peer.validate(PEOPLE_SHAPES), lambda: cpu_seconds([pid])[pid], options.rounds)
    say(f"{results.total()} results: QuadRaft {ours:.3f} s, Jena {theirs:.3f} s, ratio {ours / theirs:.2f}")


def write_edges(folder: pathlib.Path, count: int) -> None:
    """Few vertices have many incoming edges. The weight of an edge depends on its target."""
    draw, vertices = random.Random(1), count // EDGES_OF_A_VERTEX
    pairs = {(n % vertices, int(vertices * draw.random() ** 2)) for n in range(count)}
    edges = sorted((source, target) for source, target in pairs if source != target)
    (folder / "edges.txt").write_text("".join(f"{a} {b}\n" for a, b in edges))
    with open(folder / "edges.nt", "w", encoding="ascii") as file:
        file.writelines(f"<urn:q:v{a}> <urn:q:to> <urn:q:v{b}> .\n" for a, b in edges)
        file.writelines(f'<urn:q:v{n}> <urn:q:toll> "{1 + n % 9}"{INTEGER} .\n' for n in range(vertices))


def time_algorithms(options: argparse.Namespace, _: contextlib.ExitStack, cluster: Cluster) -> None:
    import igraph  # type: ignore[import]

    def reached(distances: list[list[float]]) -> float:
        return sum(one for one in distances[0] if one < 1e18)

    def weighted(graph: igraph.Graph) -> float:
        return reached(graph.distances(1, weights=[1 + b % 9 for _, b in graph.get_edgelist()]))

    # Each row has the options, an aggregate, and the same in igraph. Its label propagation is
    # asynchronous and random, so those two results are not compared.
    reachable = "SUM(IF(?x < 1e18, ?x, 0))"
    algorithms: dict[str, tuple[str, str, Callable[[igraph.Graph], float]]] = {
        "pageRank": ("", "MAX(?x)", lambda graph: max(graph.pagerank())),
        "components": ("", "COUNT(DISTINCT ?x)", lambda graph: len(graph.components("weak"))),
        "communities": ("", "COUNT(DISTINCT ?x)", lambda graph: len(graph.as_undirected().community_label_propagation())),
        "clustering": ("; qr:undirected true", "SUM(?x)", lambda graph: sum(graph.as_undirected().transitivity_local_undirected(mode="zero"))),
        "hops": ("; qr:from :v1", reachable, lambda graph: reached(graph.distances(1))),
        "distances": ("; qr:from :v1 ; qr:weight ?w . ?b :toll ?w", reachable, weighted),
    }
    write_edges(cluster.folder, options.size)
    cluster.load(cluster.folder / "edges.nt")
    await_quiet(cluster.pids(), options.settle)
    say("algorithm    QuadRaft s  igraph s  ratio")
    for name, (more, aggregate, compute) in algorithms.items():
        call = f"[] qr:source ?a ; qr:target ?b ; qr:node ?n ; qr:value ?x {more} . ?a :to ?b"
        query = f"{PREFIXES} SELECT ({aggregate} AS ?y) {{ SERVICE qr:{name} {{ {call} }} }}"
        values: list[float] = []

        def in_quadraft() -> None:
            values.append(float(cluster.select(1, query)[0][0]))

        def in_igraph() -> None:
            values.append(compute(igraph.Graph.Read_Edgelist(str(cluster.folder / "edges.txt"))))

        ours = median_seconds(in_quadraft, cluster.cpu_seconds, options.rounds)
        theirs = median_seconds(in_igraph, time.process_time, options.rounds)
        agree = name == "communities" or abs(values[0] - values[-1]) <= 1e-4 * values[-1]
        require(agree, f"{name}: QuadRaft has {values[0]}, and igraph {values[-1]}")
        say(f"{name:12} {ours:10.3f} {theirs:9.3f} {ours / theirs:6.2f}")


def time_commits(options: argparse.Namespace, stack: contextlib.ExitStack, _: Cluster) -> None:
    """Two clusters take turns, because one that has had shapes keeps a part of their cost."""
    plain, shaped = (Cluster(stack, options.quadraft, options.nodes) for _ in range(2))
    for cluster in (plain, shaped):
        cluster.found(options.nodes, *options.flags.split())
        cluster.finalize()
    shapes = f"GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> {{ {PEOPLE_SHAPES} {WRITTEN_SHAPES} }}"
    shaped.update(1, f"{PREFIXES} INSERT DATA {{ {shapes} }}")
    data = plain.folder / "data.nt"
    data.write_text("".join(f'<urn:s:{n}> <http://bench.example/p> "{n}" .\n' for n in range(options.size)))
    say("triples  clients  plain/s  shapes/s  ratio  ratio by processor time")
    for size in (0, options.size):
        for cluster in (plain, shaped) if size > 0 else ():
            cluster.load(data)
            await_quiet(cluster.pids(), options.settle)
        for clients in (1, 64):
            rates, by_cpu = compare_each(plain, shaped, lambda one: write_rates(options, one, clients), options.rounds).values()
            say(f"{size:7} {clients:8} {rates.a:8.0f} {rates.b:9.0f} {rates.ratio_of_medians:6.2f} {by_cpu.ratio_of_medians:6.2f}")


def write_rates(options: argparse.Namespace, cluster: Cluster, clients: int) -> dict[str, float]:
    """Returns the writes for each second, and for each second of the nodes' processor time."""
    before = cluster.cpu_seconds()
    (row,) = bench_http(options.bench_http, cluster, only="write", clients=clients, seconds=options.seconds, warm_up=0)
    return {"clock": row["per_second"], "processor": row["per_second"] * options.seconds / (cluster.cpu_seconds() - before)}


ROWS = {"reports": compare_reports, "shacl": time_validation, "graphs": time_algorithms, "commits": time_commits}


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=3, settle=SETTLE_SECONDS_MAX)
    parser.add("rows", nargs="+", choices=ROWS)
    parser.add("--generate-shapes", help="//sim/oracle/knowledge:generate-shapes, for the row reports")
    parser.add("--bench-http", help="//tools/bench:bench-http, for the row commits")
    parser.add("--nodes", type=int, default=1, help="nodes of each cluster in the row commits (1)")
    parser.add("--flags", default="", help="further flags of those nodes")
    parser.add("--seconds", type=float, default=2, help="the time of each run in that row (2)")
    parser.add("--cases", type=int, default=1000, help="generated cases, at most 1000 (1000)")
    parser.add("--size", type=int, default=1_000_000, help="triples or edges (1000000)")
    options = parser.parse()
    if "reports" in options.rows and not options.generate_shapes:
        parser.error("the row reports needs --generate-shapes")
    if "commits" in options.rows and not options.bench_http:
        parser.error("the row commits needs --bench-http")
    for row in options.rows:
        with running(options.quadraft, 1) as cluster:
            ROWS[row](options, cluster.stack, cluster)


if __name__ == "__main__":
    run_checks(main)
