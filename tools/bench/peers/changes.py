"""Brings a node to the content of a file by a load and then many small updates.

    changes = Changes(data, outdated)    # Writes the file `outdated`.
    ...                                  # The caller loads that file.
    changes.apply(port)

In the outdated file, a random tenth of the triples has a placeholder IRI in place of one term. The
updates replace those triples by the true ones, in random order. The node then has the same triples
as a store that loaded `data`, so their answers and times can be compared. An update cannot name a
blank node, but it can find the triple by its placeholder. Named graphs are not changed.
"""

import array
import pathlib
import random
from collections.abc import Iterator

from harness import UPDATE_HEADERS, Client, require

CHANGED_SHARE = 0.1
TRIPLES_PER_UPDATE = 20


def terms_of(line: bytes) -> list[bytes]:
    """Splits a line of N-Triples as the generators write it."""
    return line.removesuffix(b" .\n").split(b" ", 2)


def names_graph(line: bytes) -> bool:
    return b" <" in terms_of(line)[2].rpartition(b'"')[2]


def placeholder(offset: int) -> bytes:
    return b"<urn:outdated:%d>" % offset


def triple_pattern(place: int, variable: bytes) -> bytes:
    terms = [b"?s", b"?p", b"?o"]
    terms[place] = variable
    return b" ".join(terms)


class Changes:
    def __init__(self, data: pathlib.Path, outdated: pathlib.Path) -> None:
        self.data = data
        self.random = random.Random(1)
        # The offsets of the lines in `data` whose subject, predicate or object is replaced.
        self.offsets = [array.array("Q") for _ in range(3)]
        offset = 0
        with open(data, "rb") as source, open(outdated, "wb") as target:
            for line in source:
                if self.random.random() < CHANGED_SHARE and not names_graph(line):
                    terms = terms_of(line)
                    place = next(i for i in (2, 0, 1) if not terms[i].startswith(b"_:"))
                    terms[place] = placeholder(offset)
                    self.offsets[place].append(offset)
                    target.write(b" ".join(terms) + b" .\n")
                else:
                    target.write(line)
                offset += len(line)

    def updates(self) -> Iterator[tuple[bytes, int]]:
        """Yields each update with the number of triples that it replaces."""
        batches = []
        for place, offsets in enumerate(self.offsets):
            self.random.shuffle(offsets)
            batches += [(place, start) for start in range(0, len(offsets), TRIPLES_PER_UPDATE)]
        self.random.shuffle(batches)
        with open(self.data, "rb") as file:
            for place, start in batches:
                rows = []
                for offset in self.offsets[place][start : start + TRIPLES_PER_UPDATE]:
                    file.seek(offset)
                    term = terms_of(file.readline())[place]
                    rows.append(b"(%s %s)" % (placeholder(offset), term))
                old, new = triple_pattern(place, b"?old"), triple_pattern(place, b"?new")
                where = b"VALUES (?old ?new) { %s } %s" % (b" ".join(rows), old)
                yield b"DELETE { %s } INSERT { %s } WHERE { %s }" % (old, new, where), len(rows)

    def apply(self, port: int) -> int:
        """Sends the updates one after the other, and returns the number of replaced triples."""
        with Client(port) as client:
            for update, triples in self.updates():
                answer = client.attempt("POST", "/sparql", update.decode(), UPDATE_HEADERS).must(200)
                require(answer.json()["deleted"] == triples, f"an update of {triples} triples got {answer.text}")
        return sum(map(len, self.offsets))
