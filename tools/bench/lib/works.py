"""Checks queries against a sample of the bibliography that `generate scattered` writes."""

import collections
import itertools
import random
import subprocess

from harness import Cluster, expect, require

from .everything_clients import Login

SCHEMA = "http://localhost/scattered/schema#"
KEY_INDEX = "titles"
TRIPLES_OF_WORK, CITATIONS = 10, 5
SAMPLE_WORKS_MAX = 20_000


class Works:
    """Knows the triples of the first works. Their IRIs are hashes, so they lie in all shards."""

    def __init__(self, reader: Login, generate: str, triples: int) -> None:
        self.reader = reader
        self.properties: dict[str, list[tuple[str, str]]] = collections.defaultdict(list)
        with subprocess.Popen([generate, "scattered", "--triples", str(triples)], stdout=subprocess.PIPE, text=True) as source:
            for line in itertools.islice(source.stdout or (), SAMPLE_WORKS_MAX * TRIPLES_OF_WORK):
                work, predicate, value = line.removesuffix(" .\n").split(" ", 2)
                self.properties[work].append((predicate, value))
            source.kill()
        self.works = list(self.properties)

    def check_key_index(self, cluster: Cluster) -> None:
        """The index must become complete, have exactly the entries of the data, and serve look-ups."""
        title = next(value for predicate, value in self.properties[self.works[0]] if predicate.endswith("title>"))
        query = f"SELECT ?s {{ ?s <{SCHEMA}title> {title} }}"
        cluster.wait_for("a look-up uses the key index", lambda: "key index" in self.reader.select(query, "explain=text").text)
        cluster.cli("index", "verify", KEY_INDEX)

    def read(self, draw: random.Random) -> str:
        work, kind = draw.choice(self.works), draw.choice(("by subject", "by object", "two hops"))
        properties = self.properties[work]
        if kind == "by subject":
            known = sorted([predicate[1:-1], plain(value)] for predicate, value in properties)
            expect(sorted(self.reader.select(f"SELECT ?p ?o {{ {work} ?p ?o }}").rows()), known)
        elif kind == "by object":
            predicate, value = draw.choice([pair for pair in properties if pair[0].endswith(("title>", "cites>"))])
            found = self.reader.select(f"SELECT ?s {{ ?s {predicate} {value} }}").rows()
            require([work[1:-1]] in found, f"{work} is not among the subjects of {predicate} {value}: {found}")
        else:
            titles = self.reader.select(f"SELECT ?title {{ {work} <{SCHEMA}cites>/<{SCHEMA}title> ?title }}").rows()
            expect(len(titles), CITATIONS)
        return kind


def plain(term: str) -> str:
    """Returns a term of N-Triples without escapes as it stands in CSV."""
    return term.split('"')[1] if term.startswith('"') else term[1:-1]
