"""Describes the social network's tables, and maps their rows to SQL and to RDF.

An entity is a subject such as <http://localhost/snb/person/7>. An edge with an attribute is a
subject too, such as <http://localhost/snb/likes/7-120>. Any other edge is a single triple.
"""

import datetime
import enum
import json
import typing
from collections.abc import Iterator

BASE = "http://localhost/snb/"
XSD = "http://www.w3.org/2001/XMLSchema#"
RDF_TYPE = "<http://www.w3.org/1999/02/22-rdf-syntax-ns#type>"
# A column of any other type refers to the table of that name.
SQL_TYPES = {
    "class": "text",
    "string": "text",
    "integer": "integer",
    "date": "date",
    "dateTime": "timestamptz",
}

# A dateTime is given in milliseconds since 1970.
Value = int | str | None


class Shape(enum.Enum):
    ENTITY = enum.auto()
    EDGE_WITH_ATTRIBUTE = enum.auto()
    EDGE = enum.auto()


class Column(typing.NamedTuple):
    name: str
    type: str
    # With a leading ^, the column's value is the subject of the triple.
    predicate: str = ""


class Table:
    def __init__(self, shape: Shape, columns: str) -> None:
        """`columns` has the fields of each Column, with commas between the columns."""
        if shape is Shape.ENTITY:
            columns = f"id integer id, kind class a, {columns}"
        self.shape = shape
        self.columns = [Column(*column.split()) for column in columns.split(",")]
        self.key = self.columns[: 1 if shape is Shape.ENTITY else 2]


class Row(typing.NamedTuple):
    table: str
    values: tuple[Value, ...]


CREATED = "created dateTime creationDate"
ORIGIN = "ip string locationIP, browser string browserUsed"
TABLES = {
    "place": Table(Shape.ENTITY, "name string name, parent place isPartOf"),
    "organisation": Table(Shape.ENTITY, "name string name, place place isLocatedIn"),
    "tagclass": Table(Shape.ENTITY, "name string name, parent tagclass isSubclassOf"),
    "tag": Table(Shape.ENTITY, "name string name, class tagclass hasType"),
    "person": Table(
        Shape.ENTITY,
        "first_name string firstName, last_name string lastName, gender string gender, "
        f"birthday date birthday, {CREATED}, {ORIGIN}, city place isLocatedIn",
    ),
    "forum": Table(Shape.ENTITY, f"title string title, {CREATED}, moderator person hasModerator"),
    "message": Table(
        Shape.ENTITY,
        f"{CREATED}, {ORIGIN}, creator person hasCreator, country place isLocatedIn, "
        "content string content, image string imageFile, length integer length, "
        "language string language, forum forum ^containerOf, parent message replyOf",
    ),
    "email": Table(Shape.EDGE, "person person, address string email"),
    "speaks": Table(Shape.EDGE, "person person, language string speaks"),
    "interest": Table(Shape.EDGE, "person person, tag tag hasInterest"),
    "forum_tag": Table(Shape.EDGE, "forum forum, tag tag hasTag"),
    "message_tag": Table(Shape.EDGE, "message message, tag tag hasTag"),
    # A friendship has a row in each direction.
    "knows": Table(
        Shape.EDGE_WITH_ATTRIBUTE, f"person person ^friendship, friend person hasPerson, {CREATED}"
    ),
    "likes": Table(
        Shape.EDGE_WITH_ATTRIBUTE, f"person person ^likes, message message hasMessage, {CREATED}"
    ),
    "membership": Table(
        Shape.EDGE_WITH_ATTRIBUTE,
        "forum forum ^hasMember, person person hasPerson, joined dateTime joinDate",
    ),
    "study": Table(
        Shape.EDGE_WITH_ATTRIBUTE,
        "person person ^studyAt, university organisation hasOrganisation, year integer classYear",
    ),
    "job": Table(
        Shape.EDGE_WITH_ATTRIBUTE,
        "person person ^workAt, company organisation hasOrganisation, year integer workFrom",
    ),
}


def timestamp(milliseconds: int) -> str:
    moment = datetime.datetime(1970, 1, 1) + datetime.timedelta(milliseconds=milliseconds)
    return moment.isoformat(timespec="milliseconds") + "Z"


def lexical_form(column: Column, value: int | str) -> str:
    return timestamp(int(value)) if column.type == "dateTime" else str(value)


def vocabulary(name: str) -> str:
    return RDF_TYPE if name == "a" else f"<{BASE}schema#{name}>"


def term(column: Column, value: int | str) -> str:
    if column.type in TABLES:
        return f"<{BASE}{column.type}/{value}>"
    if column.type == "class":
        return vocabulary(str(value))
    if column.type == "string":
        # JSON's escapes are valid in N-Triples.
        return json.dumps(value, ensure_ascii=False)
    return f'"{lexical_form(column, value)}"^^<{XSD}{column.type}>'


def terms(row: Row) -> list[tuple[Column, str]]:
    cells = zip(TABLES[row.table].columns, row.values, strict=True)
    return [(column, term(column, value)) for column, value in cells if value is not None]


def row_iri(row: Row) -> str:
    key = row.values[: len(TABLES[row.table].key)]
    return f"<{BASE}{row.table}/{'-'.join(map(str, key))}>"


def triples(row: Row) -> Iterator[str]:
    """Yields the row as lines of N-Triples."""
    cells = terms(row)
    subject = cells.pop(0)[1] if TABLES[row.table].shape is Shape.EDGE else row_iri(row)
    for column, value in cells:
        if column.predicate.startswith("^"):
            yield f"{value} {vocabulary(column.predicate[1:])} {subject} .\n"
        else:
            yield f"{subject} {vocabulary(column.predicate)} {value} .\n"
    if row.table == "knows":
        yield f"{cells[0][1]} {vocabulary('knows')} {cells[1][1]} .\n"


def created_subjects(rows: list[Row]) -> set[str]:
    return {row_iri(row) for row in rows if TABLES[row.table].shape is not Shape.EDGE}


def referenced_entities(rows: list[Row]) -> set[str]:
    """Returns the entities that must exist before the rows are inserted."""
    targets = {value for row in rows for column, value in terms(row) if column.type in TABLES}
    return targets - created_subjects(rows)


def sparql_check(rows: list[Row]) -> str:
    """Returns a query for the subjects that would violate SQL's foreign or primary keys."""
    needed, new = (" ".join(sorted(find(rows))) for find in (referenced_entities, created_subjects))
    missing = f"VALUES ?x {{ {needed} }} FILTER NOT EXISTS {{ ?x a [] }}"
    return f"SELECT ?x {{ {{ {missing} }} UNION {{ VALUES ?x {{ {new} }} ?x ?p [] }} }} LIMIT 1"


def sparql_insert(rows: list[Row]) -> str:
    return "INSERT DATA {\n" + "".join(line for row in rows for line in triples(row)) + "}"


def sql_fields(row: Row) -> list[str | None]:
    cells = zip(TABLES[row.table].columns, row.values, strict=True)
    return [None if value is None else lexical_form(column, value) for column, value in cells]


def sql_inserts(rows: list[Row]) -> list[str]:
    """Returns one statement for each table, in the order of the rows."""
    tuples: dict[str, list[str]] = {}
    for row in rows:
        fields = (
            "NULL" if field is None else "'" + field.replace("'", "''") + "'"
            for field in sql_fields(row)
        )
        tuples.setdefault(row.table, []).append(f"({', '.join(fields)})")
    return [f"INSERT INTO {table} VALUES {', '.join(values)}" for table, values in tuples.items()]


def sql_tables() -> Iterator[str]:
    for name, table in TABLES.items():
        columns = (f"{one.name} {SQL_TYPES.get(one.type, 'integer')}" for one in table.columns)
        yield f"CREATE TABLE {name} ({', '.join(columns)})"


def sql_keys_and_indexes() -> Iterator[str]:
    """Indexes every key, every foreign key, and the columns by which the reads search."""
    for name, table in TABLES.items():
        yield f"ALTER TABLE {name} ADD PRIMARY KEY ({', '.join(one.name for one in table.key)})"
        for column in table.columns:
            if column.type in TABLES:
                yield f"ALTER TABLE {name} ADD FOREIGN KEY ({column.name}) REFERENCES {column.type}"
        for column in table.columns[1:]:
            if column.type in TABLES or column.name in ("name", "first_name", "joined"):
                yield f"CREATE INDEX ON {name} ({column.name})"
    yield "CREATE INDEX ON message (created)"
    yield "CREATE INDEX ON message (creator, created)"
