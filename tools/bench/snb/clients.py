"""Sends the workload's queries and updates to QuadRaft and to PostgreSQL."""

import contextlib
import pathlib
import re
import typing
from collections.abc import Iterator, Mapping

from harness import Cluster, Conflict, Failure, require
from lib.postgres import Postgres
from lib.six_nodes import ASKED_NODE
from snb import schema

# The client gives up on an update after this many conflicts.
CONFLICTS_MAX = 20

Rows = list[list[str]]
# A list holds tuples of persons.
Parameters = Mapping[str, int | str | list[tuple[int, ...]]]


class Queries:
    """Holds the sections of a file of queries, and fills in their %Parameters%."""

    def __init__(self, file: str, person_prefix: str, separator: str) -> None:
        text = pathlib.Path(__file__).with_name(file).read_text(encoding="utf-8")
        parts = re.split(r"(?m)^(?:-- )?## ", text)
        self.prologue, *sections = (re.sub(r"(?m)^(#|--) .*\n", "", part) for part in parts)
        self.sections = dict(section.strip().split("\n", 1) for section in sections)
        self.person_prefix, self.separator = person_prefix, separator

    def text(self, name: str, parameters: Parameters) -> str:
        def fill(template: str) -> str:
            return re.sub(r"%(\w+)%", lambda match: replacement(match[1]), template)

        def replacement(key: str) -> str:
            value = fill(self.sections[key]) if key in self.sections else parameters[key]
            if not isinstance(value, list):
                return str(value)
            tuples = ([f"{self.person_prefix}{person}" for person in one] for one in value)
            return self.separator.join(f"({self.separator.join(one)})" for one in tuples)

        return self.prologue + fill(self.sections[name])


class System(typing.Protocol):
    name: str

    def select(self, query: str, parameters: Parameters) -> Rows:
        """Runs the query of that name."""

    def insert(self, rows: list[schema.Row]) -> None:
        """Adds the rows in a transaction of several requests, which checks their keys."""

    def snapshot(self) -> typing.ContextManager[None]:
        """Runs the queries inside it in one read-only transaction."""

    def pids(self) -> list[int]:
        """Returns the processes whose processor time counts."""


class SparqlClient:
    """Has one connection, and counts the commits of its updates."""

    def __init__(self, name: str, cluster: Cluster) -> None:
        self.name, self.cluster = name, cluster
        self.queries = Queries("reads.rq", "person:", " ")
        self.client = cluster.client(ASKED_NODE)
        self.commits = self.conflicts = 0

    def snapshot(self) -> typing.ContextManager[None]:
        return self.client.transaction("?read-only=true")

    def select(self, query: str, parameters: Parameters) -> Rows:
        return self.client.select(self.queries.text(query, parameters))

    def insert(self, rows: list[schema.Row]) -> None:
        for _ in range(CONFLICTS_MAX):
            self.commits += 1
            with contextlib.suppress(Conflict):
                with self.client.transaction():
                    wrong = self.client.select(schema.sparql_check(rows))
                    require(not wrong, f"{self.name}: {wrong} violates a key of {rows}")
                    self.client.update(schema.sparql_insert(rows))
                return
            self.conflicts += 1
        raise Failure(f"{self.name}: {CONFLICTS_MAX} commits of {rows} have conflicted")

    def pids(self) -> list[int]:
        return self.cluster.pids()


class SqlClient:
    name = "PostgreSQL"

    def __init__(self, server: Postgres) -> None:
        self.server = server
        self.queries = Queries("reads.sql", "", ", ")

    def load(self, rows: list[schema.Row]) -> None:
        self.server.execute(*schema.sql_tables())
        for table in schema.TABLES:
            self.server.copy(table, (schema.sql_fields(row) for row in rows if row.table == table))
        self.server.execute(*schema.sql_keys_and_indexes())
        self.server.execute("VACUUM ANALYZE")
        self.server.execute("CHECKPOINT")

    def select(self, query: str, parameters: Parameters) -> Rows:
        return self.server.execute(self.queries.text(query, parameters))

    def insert(self, rows: list[schema.Row]) -> None:
        for request in (["BEGIN"], schema.sql_inserts(rows), ["COMMIT"]):
            self.server.execute(*request)

    @contextlib.contextmanager
    def snapshot(self) -> Iterator[None]:
        self.server.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        yield
        self.server.execute("COMMIT")

    def pids(self) -> list[int]:
        return self.server.pids()
