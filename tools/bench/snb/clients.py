"""Sends the workload's queries and updates to QuadRaft and to PostgreSQL."""

import csv
import http.client
import io
import pathlib
import re
import time
import typing
from collections.abc import Mapping

from lib.postgres import Postgres
from lib.six_nodes import ASKED_NODE
from real_cluster import (
    HOST,
    QUERY_HEADERS,
    REQUEST_SECONDS,
    UPDATE_HEADERS,
    Cluster,
    Headers,
    require,
)
from snb import schema

# The client replaces a connection that was idle for this long, before the node would close it.
IDLE_SECONDS_MAX = 5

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


class Client(typing.Protocol):
    name: str

    def select(self, query: str, parameters: Parameters) -> Rows:
        """Runs the query of that name."""

    def insert(self, rows: list[schema.Row]) -> None:
        """Adds the rows atomically and durably."""

    def pids(self) -> list[int]:
        """Returns the processes whose processor time counts."""


class SparqlClient:
    """Each request is a transaction of its own, so a read of several requests has no snapshot."""

    def __init__(self, name: str, cluster: Cluster) -> None:
        self.name, self.cluster = name, cluster
        self.queries = Queries("reads.rq", "person:", " ")
        port = cluster.http_ports[ASKED_NODE]
        self.connection = http.client.HTTPConnection(HOST, port, timeout=REQUEST_SECONDS)
        self.last_use = time.monotonic()

    def post(self, body: str, headers: Headers) -> str:
        if time.monotonic() > self.last_use + IDLE_SECONDS_MAX:
            self.connection.close()
        self.connection.request("POST", "/sparql", body.encode(), headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        self.last_use = time.monotonic()
        require(response.status // 100 == 2, f"{self.name}: {response.status} {text}\n{body}")
        return text

    def select(self, query: str, parameters: Parameters) -> Rows:
        text = self.post(self.queries.text(query, parameters), QUERY_HEADERS)
        return list(csv.reader(io.StringIO(text)))[1:]

    def insert(self, rows: list[schema.Row]) -> None:
        self.post(schema.sparql_update(rows), UPDATE_HEADERS)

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
        self.server.execute(*schema.sql_inserts(rows))

    def pids(self) -> list[int]:
        return self.server.pids()
