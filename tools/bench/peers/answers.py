"""Compares two stores' answers to a SELECT query, which are files of CSV or TSV.

Rows are compared as multisets, numbers by value, and blank nodes only as being blank. Where SPARQL
leaves a choice, every choice is accepted: the rows of a LIMIT without ORDER BY, the rows that tie
at the ends of a sorted slice, and the value of SAMPLE. CSV and Virtuoso's TSV have no datatypes or
language tags, so those are not compared.
"""

import collections
import csv
import dataclasses
import decimal
import math
import pathlib
import re
from collections.abc import Iterable, Iterator

TOLERANCE = 1e-9
# Virtuoso prints only six digits of a double.
SHORT_DIGITS = 6
SHORT_TOLERANCE = 5.1e-6
# If sorting leaves at most this many rows unpaired, each is tried against all the others.
UNPAIRED_ROWS_MAX = 1000
SHOWN_CHARACTERS_MAX = 160
BLANK = "_:"
BLANK_PREFIXES = (BLANK, "nodeID://")
# Virtuoso prints booleans as numbers.
BOOLEANS = {"true": "1", "false": "0"}
INTEGER = re.compile(r"[+-]?\d+")
NUMBER = re.compile(r"[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?")
DIRECTED_VARIABLE = re.compile(r"\b(?:ASC|DESC)\s*\(\s*([?$]\w+)\s*\)", re.I)
STRINGS_IRIS_AND_COMMENTS = re.compile(
    r'''"""[\s\S]*?"""|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|<[^<>\s"{}]*>|#.*'''
)
ESCAPE = re.compile(r"\\(u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|.)")
CONTROL_CHARACTERS = {"t": "\t", "n": "\n", "r": "\r", "b": "\b", "f": "\f"}

Row = tuple[str, ...]

csv.field_size_limit(1 << 30)


def keywords_of(query: str) -> str:
    """Returns the query without the parts in which a keyword would have no meaning."""
    return STRINGS_IRIS_AND_COMMENTS.sub(" ", query)


def form_of(query: str) -> str:
    """Returns SELECT, ASK, CONSTRUCT or DESCRIBE."""
    form = re.search(r"\b(SELECT|ASK|CONSTRUCT|DESCRIBE)\b(?!:)", keywords_of(query), re.I)
    return form[1].upper() if form else "SELECT"


@dataclasses.dataclass
class Choices:
    """The parts of a query that leave a choice to the store."""

    limit: int | None
    offset: int
    # The variables of ORDER BY. A key that is no plain variable is an empty string.
    order: list[str]
    samples: list[str]

    @staticmethod
    def of(query: str) -> "Choices":
        text = keywords_of(query)
        projection, modifiers = text.partition("{")[0], text.rpartition("}")[2]
        limit = re.search(r"(?<![?$])\bLIMIT\s+(\d+)", modifiers, re.I)
        offset = re.search(r"(?<![?$])\bOFFSET\s+(\d+)", modifiers, re.I)
        order = re.search(r"\bORDER\s+BY(.*?)(\s(LIMIT|OFFSET)\s|$)", modifiers, re.I | re.S)
        keys = DIRECTED_VARIABLE.sub(r" \1 ", order[1] if order else "")
        plain = re.fullmatch(r"(\s*[?$]\w+)*\s*", keys)
        return Choices(
            limit=int(limit[1]) if limit else None,
            offset=int(offset[1]) if offset else 0,
            order=re.findall(r"\w+", keys) if plain else [""],
            samples=re.findall(r"\(\s*SAMPLE\s*\([^()]*\)\s*AS\s+[?$](\w+)", projection, re.I),
        )


def same_value(a: str, b: str) -> bool:
    a, b = BOOLEANS.get(a, a), BOOLEANS.get(b, b)
    if a == b or not (NUMBER.fullmatch(a) and NUMBER.fullmatch(b)):
        return a == b
    if INTEGER.fullmatch(a) and INTEGER.fullmatch(b):
        return decimal.Decimal(a) == decimal.Decimal(b)
    x, y = float(a), float(b)
    short = any(float(f"{number:.{SHORT_DIGITS}g}") == number for number in (x, y))
    return math.isclose(x, y, rel_tol=SHORT_TOLERANCE if short else TOLERANCE)


def same_row(a: Iterable[str], b: Iterable[str]) -> bool:
    return all(map(same_value, a, b))


def sort_key(row: Row) -> tuple[list[str], list[float]]:
    """Sorts by the texts first, because numbers that are alike may still be unequal."""
    cells = [BOOLEANS.get(cell, cell) for cell in row]
    texts = ["" if NUMBER.fullmatch(cell) else cell for cell in cells]
    return texts, [float(cell) for cell, text in zip(cells, texts) if cell != text]


def unescaped(escape: re.Match[str]) -> str:
    code = escape[1]
    return chr(int(code[1:], 16)) if len(code) > 1 else CONTROL_CHARACTERS.get(code, code)


def text_of(term: str) -> str:
    """Returns a term in Turtle's syntax without its brackets, quotes, datatype and language."""
    if term.startswith("<"):
        term = term[1:-1]
    elif term.startswith('"'):
        term = term[1 : term.rfind('"')]
    return ESCAPE.sub(unescaped, term) if "\\" in term else term


class Table:
    """An answer in a file. It is read again for each pass, because it may not fit in memory."""

    def __init__(self, path: pathlib.Path, choices: Choices) -> None:
        self.path, self.choices = path, choices
        self.header: list[str] = next(self.records(), [])
        self.columns = sorted(set(self.header) - set(choices.samples))
        self.count, self.digest = 0, 0
        self.first: Row = ()
        self.last: Row = ()
        for row in self.rows():
            self.first, self.last = self.first or row, row
            self.count += 1
            self.digest += hash(row)

    def records(self) -> Iterator[list[str]]:
        """Yields the names of the variables and then each row, with the cells that CSV has."""
        with open(self.path, newline="", encoding="utf-8", errors="backslashreplace") as file:
            header = file.readline()
            if header.startswith("?"):
                yield [name[1:] for name in header.split()]
                for line in file:
                    yield [text_of(term) for term in line.rstrip("\r\n").split("\t")]
            else:  # Virtuoso's TSV is CSV with tabs in place of commas.
                file.seek(0)
                yield from csv.reader(file, delimiter="\t" if "\t" in header else ",")

    def rows(self) -> Iterator[Row]:
        """Yields the rows with the cells in the order of `self.columns`."""
        places = [self.header.index(column) for column in self.columns]
        records = self.records()
        next(records, None)
        for record in records:
            record += [""] * (len(self.header) - len(record))  # An empty line is one unbound cell.
            cells = map(record.__getitem__, places)
            yield tuple([BLANK if cell.startswith(BLANK_PREFIXES) else cell for cell in cells])

    def is_sliced(self) -> bool:
        return self.count == self.choices.limit or self.choices.offset > 0

    def determined_rows(self) -> Iterator[Row]:
        """Yields the rows, but only the sort keys of those that tie with an end of a slice."""
        order = self.choices.order
        if not self.is_sliced() or not set(order) <= set(self.columns):
            yield from self.rows()
            return

        def keys(row: Row) -> Row:
            return tuple(cell if name in order else "" for name, cell in zip(self.columns, row))

        ends = [keys(self.last)] if self.count == self.choices.limit else []
        ends += [keys(self.first)] if self.choices.offset > 0 else []
        for row in self.rows():
            yield keys(row) if any(same_row(keys(row), end) for end in ends) else row


def unpaired(ours: Iterable[Row], theirs: Iterable[Row]) -> tuple[Row, Row] | None:
    """Returns a row of each side that has no partner, if any. The sides have equally many rows."""
    surplus = collections.Counter(ours)
    surplus.subtract(theirs)
    left, right = (sorted(side.elements(), key=sort_key) for side in (+surplus, -surplus))
    pairs = [(a, b) for a, b in zip(left, right) if not same_row(a, b)]
    if len(pairs) > UNPAIRED_ROWS_MAX:
        return pairs[0]
    lonely, candidates = [], [b for _, b in pairs]
    for row, _ in pairs:
        partner = next((other for other in candidates if same_row(row, other)), None)
        if partner is None:
            lonely.append(row)
        else:
            candidates.remove(partner)
    return (lonely[0], candidates[0]) if lonely else None


def shown(columns: list[str], row: Row) -> str:
    text = ", ".join(f"?{column} = {cell or 'unbound'}" for column, cell in zip(columns, row))
    return text if len(text) <= SHOWN_CHARACTERS_MAX else text[:SHOWN_CHARACTERS_MAX] + "..."


def difference(query: str, our_file: pathlib.Path, their_file: pathlib.Path) -> str | None:
    """Returns how the answers differ, with ours first, or None if they are alike."""
    choices = Choices.of(query)
    ours, theirs = Table(our_file, choices), Table(their_file, choices)
    if sorted(ours.header) != sorted(theirs.header):
        return f"the columns {', '.join(ours.header)} against {', '.join(theirs.header)}"
    if ours.count != theirs.count:
        return f"{ours.count:,} rows against {theirs.count:,}"
    if ours.digest == theirs.digest or (ours.is_sliced() and not choices.order):
        return None
    rows = unpaired(ours.determined_rows(), theirs.determined_rows())
    if rows is None:
        return None
    places = [i for i in range(len(ours.columns)) if not same_value(rows[0][i], rows[1][i])]
    columns = [ours.columns[i] for i in places]
    return " against ".join(shown(columns, tuple(row[i] for i in places)) for row in rows)
