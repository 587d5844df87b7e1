"""An HTTP client that keeps its connection, and repeats a request only if the caller insists."""

import base64
import contextlib
import csv
import dataclasses
import http.client
import io
import json
import ssl
import time
import typing
from collections.abc import Callable, Container, Iterator

from .checks import Failure, require
from .machine import HOST

WAIT_SECONDS = 180
REQUEST_SECONDS = 300
RETRY_SECONDS = 0.02
# The client replaces a connection that was idle for this long, before the server would close it.
IDLE_SECONDS_MAX = 2
# `Client.attempt` gives this status to a request that got no answer.
NO_ANSWER = 0
QUERY_HEADERS = {"Content-Type": "application/sparql-query", "Accept": "text/csv"}
UPDATE_HEADERS = {"Content-Type": "application/sparql-update"}
# A request fails with one of these if its node is down or dies.
CONNECTION_ERRORS = (OSError, http.client.HTTPException)

Headers = dict[str, str]
Json = typing.Any


def basic_login(login: str) -> str:
    return "Basic " + base64.b64encode(login.encode()).decode()


def in_session(session: str, sequence: int) -> Headers:
    return {"Quadraft-Session": session, "Quadraft-Sequence": str(sequence)}


class Conflict(Failure):
    """The node has refused a request with 409."""


@dataclasses.dataclass
class Answer:
    status: int
    text: str
    outcome: str | None = None
    # The names are in lower case.
    headers: Headers = dataclasses.field(default_factory=dict, repr=False)
    request: str = ""

    def must(self, *statuses: int) -> "Answer":
        """Fails unless the status is one of these, or by default any success."""
        if self.status not in (statuses or range(200, 300)):
            kind = Conflict if self.status == http.HTTPStatus.CONFLICT else Failure
            raise kind(f"{self.request}: {self.status} {self.text.strip()}")
        return self

    def json(self) -> Json:
        return json.loads(self.must().text)

    def rows(self) -> list[list[str]]:
        """Returns the rows of an answer in CSV, without its header."""
        return list(csv.reader(io.StringIO(self.must(200).text)))[1:]


class Client(contextlib.AbstractContextManager["Client"]):
    """Serves one thread. `server` is HOST:PORT or a port of loopback, and each request gets `headers`."""

    def __init__(
        self, server: str | int, headers: Headers | None = None, tls: ssl.SSLContext | None = None,
        timeout: float = REQUEST_SECONDS,
    ) -> None:
        self.name = f"{HOST}:{server}" if isinstance(server, int) else server.removeprefix("http://")
        self.headers, self.last_use = headers or {}, time.monotonic()
        self.connection = http.client.HTTPConnection(self.name, timeout=timeout)
        if tls:
            self.connection = http.client.HTTPSConnection(self.name, timeout=timeout, context=tls)

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    @contextlib.contextmanager
    def request(
        self, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        """Yields the unread answer. The connection is kept only if the caller reads all of it."""
        if time.monotonic() > self.last_use + IDLE_SECONDS_MAX:
            self.connection.close()
        reusable = False
        try:
            self.connection.request(method, path, body.encode() or None, self.headers | (headers or {}))
            response = self.connection.getresponse()
            yield response
            reusable, self.last_use = response.isclosed(), time.monotonic()
        finally:
            if not reusable:
                self.connection.close()

    def call(self, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        with self.request(method, path, body, headers) as response:
            received = {name.lower(): value for name, value in response.getheaders()}
            request = f"{method} {path} {body:.200} at {self.name}"
            return Answer(response.status, response.read().decode(), received.get("quadraft-outcome"), received, request)

    def attempt(self, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        """Is like `call`, but a broken connection gives NO_ANSWER instead of an exception."""
        try:
            return self.call(method, path, body, headers)
        except CONNECTION_ERRORS as error:
            return Answer(NO_ANSWER, repr(error), request=f"{method} {path} at {self.name}")

    def select(self, query: str) -> list[list[str]]:
        return self.call("POST", "/sparql", query, QUERY_HEADERS).rows()

    def update(self, text: str, headers: Headers | None = None) -> Answer:
        return self.call("POST", "/sparql", text, UPDATE_HEADERS | (headers or {})).must()

    @contextlib.contextmanager
    def transaction(self, parameters: str = "") -> Iterator[None]:
        """Runs the requests inside it in one transaction, and commits that unless one of them fails."""
        name, outside = self.call("POST", "/transactions" + parameters).json()["transaction"], self.headers
        self.headers = outside | {"Quadraft-Transaction": name}
        try:
            yield
        finally:
            self.headers = outside
        self.call("POST", f"/transactions/{name}/commit").must()


def insist(
    send: Callable[[], Answer], transient: Container[int], seconds: float = WAIT_SECONDS, pause: float = RETRY_SECONDS
) -> Answer:
    """Repeats a request while its status is transient, and fails if that lasts for `seconds`."""
    deadline = time.monotonic() + seconds
    while (answer := send()).status in transient:
        require(time.monotonic() < deadline, f"after {seconds} s, a request still gets {answer}")
        time.sleep(pause)
    return answer
