"""Simple data sets that several scripts load."""

import base64
import pathlib
import random


def write_random_texts(path: pathlib.Path, quads: int, literal_bytes: int) -> None:
    """Writes triples <urn:s:N> <urn:text> "...", whose literals the nodes can hardly compress."""
    generator = random.Random(1)
    with open(path, "wb") as file:
        for number in range(quads):
            literal = base64.b64encode(generator.randbytes(literal_bytes * 3 // 4))
            file.write(b'<urn:s:%d> <urn:text> "%s" .\n' % (number, literal))


def triple(number: int) -> str:
    subject, predicate = f"http://example.org/s{number // 5}", f"http://example.org/p{number % 5}"
    return f'<{subject}> <{predicate}> "{number} some text to be longer" .\n'


def write_triples(path: pathlib.Path, count: int) -> None:
    with open(path, "w", encoding="ascii") as file:
        file.writelines(map(triple, range(count)))


def write_numbers(path: pathlib.Path, subjects: int, predicates: int) -> None:
    with open(path, "w", encoding="utf-8") as file:
        for subject in range(subjects):
            pairs = (f"<urn:p{number}> {subject + number}" for number in range(predicates))
            file.write(f"<urn:s{subject}> {' ; '.join(pairs)} .\n")
