"""Starts clusters of real nodes on loopback, for the scripts of this folder.

    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, "bazel-bin/tools/quadraft")
        cluster.found(6, "--shards", "12", "--replicas", "3")
        print(cluster.select(4, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"))

A check that fails raises Failure, and `run_checks` turns that into a message and the exit code 1.
"""

import base64
import contextlib
import csv
import dataclasses
import http.client
import io
import itertools
import json
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import tempfile
import time
import typing
from collections.abc import Callable, Iterable, Iterator

HOST = "127.0.0.1"
ZONES = "abc"
NODES_MAX = 8
PORTS_SKIPPED_MAX = 1000
RESERVATIONS_MAX = 256
MB = 1 << 20
POLL_SECONDS = 0.1
WAIT_SECONDS = 180
REQUEST_SECONDS = 300
LOG_TAIL_LINES = 15
# Processes are quiet if they use less than this share of a core in each of so many seconds. A node
# begins its idle work about five seconds after a load.
QUIET_SHARE = 0.08
QUIET_SECONDS = 6
QUERY_HEADERS = {"Content-Type": "application/sparql-query", "Accept": "text/csv"}
UPDATE_HEADERS = {"Content-Type": "application/sparql-update"}
# A request fails with one of these if its node is down or dies.
CONNECTION_ERRORS = (OSError, http.client.HTTPException)

Headers = dict[str, str]
Json = typing.Any
Result = typing.TypeVar("Result")


class Failure(Exception):
    """The cluster did not do what it promises."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def run_checks(checks: Callable[[], None]) -> int:
    # Ending by an exception stops the nodes.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        checks()
    except Failure as failure:
        print(f"FAILED: {failure}", *getattr(failure, "__notes__", []), sep="\n")
        return 1
    return 0


def say(line: str) -> None:
    print(line, flush=True)


def ports_to_try() -> Iterator[int]:
    """QUADRAFT_BENCH_PORTS=FIRST-LAST confines the servers to a range. Port 0 is any free one."""
    first, _, last = os.environ.get("QUADRAFT_BENCH_PORTS", "0-0").partition("-")
    return itertools.cycle(range(int(first), int(last) + 1))


PORTS = ports_to_try()
RESERVATIONS: list[socket.socket] = []


def reserve_port(port: int) -> int:
    """Keeps the kernel from assigning a port to others. A server with SO_REUSEADDR can use it."""
    if len(RESERVATIONS) == RESERVATIONS_MAX:
        RESERVATIONS.pop(0).close()
    held = socket.socket()
    RESERVATIONS.append(held)
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind((HOST, port))
    return int(held.getsockname()[1])


def free_ports(count: int) -> list[int]:
    ports: list[int] = []
    for port in itertools.islice(PORTS, count + PORTS_SKIPPED_MAX):
        if port not in ports:
            with contextlib.suppress(OSError):
                ports.append(reserve_port(port))
        if len(ports) == count:
            return ports
    raise Failure(f"found only {len(ports)} of {count} free ports; see QUADRAFT_BENCH_PORTS")


def temporary_folder(stack: contextlib.ExitStack) -> pathlib.Path:
    parent = os.environ.get("TEST_TMPDIR") or os.environ.get("QUADRAFT_BENCH_DIR")
    return pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))


def cpu_seconds(pids: Iterable[int]) -> dict[int, float]:
    seconds = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            # This is the clock that clock_getcpuclockid(3) returns on Linux.
            seconds[pid] = time.clock_gettime(~pid << 3 | 2)
    return seconds


def await_quiet(pids: list[int], seconds_max: float) -> bool:
    """Waits until the processes have stopped working. Returns false if the time ran out first."""
    deadline, quiet = time.monotonic() + seconds_max, 0
    while pids and quiet < QUIET_SECONDS:
        if time.monotonic() >= deadline:
            return False
        before = cpu_seconds(pids)
        time.sleep(1)
        used = [seconds - before.get(pid, 0) for pid, seconds in cpu_seconds(pids).items()]
        quiet = quiet + 1 if max(used, default=0) < QUIET_SHARE else 0
    return True


def write_random_texts(path: pathlib.Path, quads: int, literal_bytes: int) -> None:
    """Writes triples <urn:s:N> <urn:text> "...", whose literals the nodes can hardly compress."""
    generator = random.Random(1)
    with open(path, "wb") as file:
        for number in range(quads):
            literal = base64.b64encode(generator.randbytes(literal_bytes * 3 // 4))
            file.write(b'<urn:s:%d> <urn:text> "%s" .\n' % (number, literal))


@dataclasses.dataclass
class Answer:
    status: int
    text: str
    outcome: str | None


class Cluster:
    """Nodes, numbered from 1. Closing `stack` kills them and removes their folders."""

    def __init__(self, stack: contextlib.ExitStack, program: str, size_max: int = NODES_MAX) -> None:
        self.program = program
        self.folder = temporary_folder(stack)
        # NAME:PASSWORD, if the cluster asks for a login.
        self.login: str | None = None
        self.flags: dict[int, list[str]] = {}
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        ports = free_ports(2 * size_max)
        self.http_ports = dict(enumerate(ports[:size_max], 1))
        self.peer_ports = dict(enumerate(ports[size_max:], 1))
        stack.push(self.close)

    def close(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        for node in self.nodes():
            self.kill(node)
        if error is None:
            return
        for log in sorted(self.folder.glob("node*.log")):
            tail = log.read_text(errors="replace").splitlines()[-LOG_TAIL_LINES:]
            error.add_note("\n".join([f"== the end of {log.name}", *tail]))

    def nodes(self) -> list[int]:
        """Returns the nodes that were started and not stopped."""
        return sorted(self.processes)

    def data(self, node: int) -> pathlib.Path:
        return self.folder / f"node{node}"

    def log(self, node: int) -> pathlib.Path:
        return self.folder / f"node{node}.log"

    def endpoints(self) -> str:
        return ",".join(f"http://{HOST}:{self.http_ports[node]}" for node in self.nodes())

    def peer_flags(self, nodes: Iterable[int]) -> list[str]:
        """The addresses are pinned, because a folder from elsewhere remembers other ones."""
        peers = ",".join(f"{node}={HOST}:{self.peer_ports[node]}" for node in nodes)
        return ["--peers", peers, "--pin-peers"]

    def spawn(self, node: int, command: list[str]) -> subprocess.Popen[bytes]:
        with open(self.log(node), "ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self, node: int) -> None:
        """Starts the node with `self.flags[node]`."""
        command = [self.program, "start", "--node", str(node), "--data", str(self.data(node))]
        command += ["--http", f"{HOST}:{self.http_ports[node]}", *self.flags[node]]
        self.processes[node] = self.spawn(node, command)

    def kill(self, node: int) -> None:
        process = self.processes.pop(node)
        process.kill()
        process.wait()

    def stop(self, node: int) -> None:
        """Ends the node as its service manager would."""
        self.processes[node].terminate()
        self.processes[node].wait(WAIT_SECONDS)
        del self.processes[node]

    def found(self, size: int, *flags: str) -> None:
        """Starts a new cluster. The nodes of an elastic one are in three zones."""
        founders = range(1, size + 1)
        for node in founders:
            self.flags[node] = [*self.peer_flags(founders), *flags]
            if "--replicas" in flags:
                self.flags[node] += ["--zone", ZONES[(node - 1) % len(ZONES)]]
            self.start(node)
        self.wait_until_ready()

    def found_variant(self, shards: str) -> None:
        """Starts the smallest cluster of the test's variant (node/testing/node_tests.bzl).

        That is one node, or an elastic cluster in which node 1 holds no shard and node 2 holds all.
        """
        if os.environ.get("QUADRAFT_TEST_PLACEMENT") != "elastic":
            self.found(1, "--shards", shards)
            return
        for node, weight in ((1, "0"), (2, "100")):
            self.flags[node] = [*self.peer_flags((1, 2)), "--shards", shards]
            self.flags[node] += ["--replicas", "1", "--weight", weight]
            self.start(node)
        self.wait_until_ready()

    def join(self, node: int, *flags: str) -> None:
        """Starts a new node and adds it to the cluster."""
        members = self.nodes()
        self.flags[node] = [*self.peer_flags([*members, node]), "--join", *flags]
        self.start(node)
        path = f"/members?add={node}@{HOST}:{self.peer_ports[node]}"

        def add() -> bool:
            answers = (self.call(member, "POST", path) for member in members)
            return any(one.status == 200 or "member already" in one.text for one in answers)

        self.wait_for(f"node {node} is added", add)
        self.wait_until_ready()

    def check_alive(self) -> None:
        for node, process in list(self.processes.items()):
            # A crash on purpose takes the node out of `processes` first.
            if process.poll() is not None and self.processes.get(node) is process:
                raise Failure(f"node {node} ended by itself with {process.returncode}")

    def wait_for(
        self, what: str, probe: Callable[[], Result | None], pause: float = POLL_SECONDS
    ) -> Result:
        """Returns the first true result of `probe`. It repeats a probe that fails."""
        deadline = time.monotonic() + WAIT_SECONDS
        last = ""
        while time.monotonic() < deadline:
            self.check_alive()
            try:
                if result := probe():
                    return result
            except (Failure, *CONNECTION_ERRORS) as error:
                last = f"; the last error was: {error}"
            time.sleep(pause)
        raise Failure(f"waited {WAIT_SECONDS} s until {what}{last}")

    def wait_until_ready(self) -> None:
        self.wait_for(
            "all nodes are ready", lambda: all(self.text(n, "GET", "/readyz") for n in self.nodes())
        )

    def wait_until_balanced(self, size: int) -> None:
        def balanced() -> bool:
            page = self.get(self.nodes()[-1], "/balance")
            require(page["balanced"] and page["nodes"] == size, json.dumps(page))
            return True

        self.wait_for(f"{size} nodes are balanced", balanced)

    @contextlib.contextmanager
    def request(
        self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        sent = {"Authorization": basic_login(self.login)} if self.login else {}
        port = self.http_ports[node]
        connection = http.client.HTTPConnection(HOST, port, timeout=REQUEST_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, path, body.encode() or None, sent | (headers or {}))
            yield connection.getresponse()

    def call(
        self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> Answer:
        with self.request(node, method, path, body, headers) as response:
            text = response.read().decode()
            return Answer(response.status, text, response.getheader("Quadraft-Outcome"))

    def text(
        self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> str:
        """Returns the body of a successful answer."""
        answer = self.call(node, method, path, body, headers)
        where = f"{method} {path} {body:.200} at node {node}"
        require(answer.status // 100 == 2, f"{where}: {answer.status} {answer.text.strip()}")
        return answer.text

    def get(self, node: int, path: str) -> Json:
        return json.loads(self.text(node, "GET", path))

    def select(self, node: int, query: str) -> list[list[str]]:
        """Returns the rows of the answer, without its header."""
        text = self.text(node, "POST", "/sparql", query, QUERY_HEADERS)
        return list(csv.reader(io.StringIO(text)))[1:]

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of the program. Its output and its errors are in `stdout`."""
        return subprocess.run(
            [self.program, *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )

    def run(self, *words: str) -> str:
        done = self.command(*words)
        require(done.returncode == 0, f"quadraft {' '.join(words)}: {done.stdout.strip()}")
        return done.stdout.strip()

    def load(self, path: pathlib.Path) -> None:
        self.run("load", str(path), "--quiet", "-e", self.endpoints())

    def metric(self, node: int, name: str) -> float:
        """Returns the sum of the metric over all its labels."""
        page = self.text(node, "GET", "/metrics")
        values = re.findall(rf"^{name}(?:{{.*}})? (\S+)$", page, re.MULTILINE)
        require(values, f"node {node} has no metric {name}")
        return sum(map(float, values))

    def total(self, name: str) -> float:
        """Returns the sum of the metric over all nodes."""
        return sum(self.metric(node, name) for node in self.nodes())

    def pids(self) -> list[int]:
        return [process.pid for process in self.processes.values()]

    def cpu_seconds(self) -> float:
        """Returns the processor time that the running nodes have used together."""
        return sum(cpu_seconds(self.pids()).values())

    def disk_bytes(self, node: int, subfolder: str = ".") -> int:
        """Returns the size of the node's files, without the space that it holds in reserve."""
        total = 0
        for path in (self.data(node) / subfolder).rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_blocks * 512 if path.name != "reserve" else 0
        return total

    def peak_memory_bytes(self, node: int) -> int:
        status = pathlib.Path(f"/proc/{self.processes[node].pid}/status").read_text()
        return int(status.partition("VmHWM:")[2].split()[0]) << 10


def basic_login(login: str) -> str:
    return "Basic " + base64.b64encode(login.encode()).decode()
