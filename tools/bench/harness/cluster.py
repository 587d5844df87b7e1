"""Clusters of real nodes on loopback."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import resource
import ssl
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator

from .checks import Failure, require
from .client import CONNECTION_ERRORS, WAIT_SECONDS, Answer, Client, Headers, Json, basic_login
from .machine import HOST, Result, cpu_seconds, free_ports, temporary_folder

ZONES = "abc"
NODES_MAX = 8
POLL_SECONDS = 0.1
WATCH_SECONDS = 1
LOG_TAIL_LINES = 15
PASSWORD = "a password that is long enough"


class Cluster:
    """Nodes, numbered from 1. Closing `stack` kills them and removes their folders."""

    def __init__(self, stack: contextlib.ExitStack, program: str, size_max: int = NODES_MAX) -> None:
        self.stack, self.program = stack, program
        self.folder = temporary_folder(stack)
        # NAME:PASSWORD, if the cluster asks for a login.
        self.login: str | None = None
        # The file with the certificate that clients trust, if the nodes serve HTTPS.
        self.authority: str | None = None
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
            lines = log.read_text(errors="replace").splitlines()
            # A sanitizer's report begins with what matters most.
            reports = (number for number, line in enumerate(lines) if re.search(r"(WARNING|ERROR): \w+Sanitizer", line))
            tail = lines[next(reports, -LOG_TAIL_LINES):]
            error.add_note("\n".join([f"== the end of {log.name}", *tail]))

    def nodes(self) -> list[int]:
        """Returns the nodes that were started and not stopped."""
        return sorted(self.processes)

    def host(self, node: int) -> str:
        return HOST

    def http_address(self, node: int) -> str:
        return f"{self.host(node)}:{self.http_ports[node]}"

    def peer_address(self, node: int) -> str:
        return f"{self.host(node)}:{self.peer_ports[node]}"

    def data(self, node: int) -> pathlib.Path:
        return self.folder / f"node{node}"

    def log(self, node: int) -> pathlib.Path:
        return self.folder / f"node{node}.log"

    def endpoints(self) -> str:
        scheme = "https" if self.authority else "http"
        return ",".join(f"{scheme}://{self.http_address(node)}" for node in self.nodes())

    def peer_flags(self, nodes: Iterable[int]) -> list[str]:
        """The addresses are pinned, because a folder from elsewhere remembers other ones."""
        peers = ",".join(f"{node}={self.peer_address(node)}" for node in nodes)
        return ["--peers", peers, "--pin-peers"]

    def spawn(self, node: int, command: list[str]) -> subprocess.Popen[bytes]:
        with open(self.log(node), "ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self, node: int) -> None:
        """Starts the node with `self.flags[node]`."""
        command = [self.program, "start", "--node", str(node), "--data", str(self.data(node))]
        command += ["--http", self.http_address(node), *self.flags[node]]
        self.processes[node] = self.spawn(node, command)

    def kill(self, node: int) -> None:
        process = self.processes.pop(node)
        process.kill()
        process.wait()

    def stop(self, node: int) -> None:
        """Ends the node as its service manager would."""
        process = self.processes.pop(node)
        try:
            process.terminate()
            process.wait(WAIT_SECONDS)
        finally:
            process.kill()

    def restart(self, *nodes: int) -> None:
        """Stops each node if it runs, and starts it with `program`. Then waits until all are ready."""
        for node in nodes:
            if node in self.processes:
                self.stop(node)
            self.start(node)
        self.wait_until_ready()

    def found(self, size: int, *flags: str) -> "Cluster":
        """Starts a new cluster. The nodes of an elastic one are in three zones."""
        founders = range(1, size + 1)
        for node in founders:
            self.flags[node] = [*self.peer_flags(founders), *flags]
            if "--replicas" in flags:
                self.flags[node] += ["--zone", ZONES[(node - 1) % len(ZONES)]]
            self.start(node)
        self.wait_until_ready()
        return self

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
        path = f"/members?add={node}@{self.peer_address(node)}"

        def add() -> bool:
            answers = (self.call(member, "POST", path) for member in members)
            return any(one.status == 200 or "member already" in one.text for one in answers)

        self.wait_for(f"node {node} is added", add)
        self.wait_until_ready()

    def check_alive(self) -> None:
        for node, process in list(self.processes.items()):
            # Another thread that stops or kills a node takes it out of `processes` first.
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

    def await_formats(self) -> None:
        """Waits for the newest formats, which a cluster allows itself only before it has data."""
        self.wait_for("the formats are new", lambda: self.get(1, "/upgrade")["finalized"])

    def finalize(self) -> None:
        self.wait_for("the formats are final", lambda: self.cli("upgrade", "finalize"))

    def client(self, node: int) -> Client:
        """Returns a client that keeps its connection. The methods below open one for each request."""
        login = {"Authorization": basic_login(self.login)} if self.login else {}
        tls = ssl.create_default_context(cafile=self.authority) if self.authority else None
        client = Client(self.http_address(node), login, tls)
        client.name = f"node {node}"
        return client

    @contextlib.contextmanager
    def request(
        self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        with self.client(node) as client, client.request(method, path, body, headers) as response:
            yield response

    def call(self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        with self.client(node) as client:
            return client.call(method, path, body, headers)

    def attempt(self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None) -> Answer:
        with self.client(node) as client:
            return client.attempt(method, path, body, headers)

    def text(self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None) -> str:
        """Returns the body of a successful answer."""
        return self.call(node, method, path, body, headers).must().text

    def get(self, node: int, path: str) -> Json:
        return self.call(node, "GET", path).json()

    def select(self, node: int, query: str) -> list[list[str]]:
        with self.client(node) as client:
            return client.select(query)

    def update(self, node: int, text: str, headers: Headers | None = None) -> Answer:
        with self.client(node) as client:
            return client.update(text, headers)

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

    def cli(self, *words: str) -> str:
        """Runs a command against the running nodes. It must succeed, unlike that of `try_cli`."""
        return self.run(*words, "-e", self.endpoints())

    def try_cli(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.command(*words, "-e", self.endpoints())

    def command_seconds(self, *words: str) -> float:
        """Runs a command, and returns its processor time. A running node's time does not count."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.run(*words)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    def load(self, path: pathlib.Path) -> None:
        self.cli("load", str(path), "--quiet")

    def load_generated(self, generate: list[str], syntax: str = "nt", watch: Callable[[], None] = lambda: None) -> int:
        """Loads the output of the command `generate` through a pipe, and calls `watch` every second.

        Returns the number of triples that the generator reports, which may include repeated ones.
        """
        send = [self.program, "load", "-", "--syntax", syntax, "--quiet", "-e", self.endpoints()]
        with contextlib.ExitStack() as stack:
            source = stack.enter_context(subprocess.Popen(generate, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
            stack.callback(source.kill)
            sender = stack.enter_context(subprocess.Popen(send, stdin=source.stdout, stderr=subprocess.PIPE, text=True))
            stack.callback(sender.kill)
            while True:
                try:
                    errors = sender.communicate(timeout=WATCH_SECONDS)[1]
                    break
                except subprocess.TimeoutExpired:
                    watch()
            require(sender.returncode == 0, f"the load has failed: {errors}")
            report = source.communicate()[1]
        counts = re.findall(r"(\d+) triples", report)
        require(source.returncode == 0 and counts, f"the generator has failed: {report}")
        return int(counts[0])

    def secret_file(self, name: str, text: str) -> pathlib.Path:
        """Writes a file that only its owner can read, as the program demands for keys."""
        (self.folder / name).touch(0o600)
        (self.folder / name).write_text(text)
        return self.folder / name

    def add_users(self, **roles: str) -> None:
        """Adds accounts that log in with PASSWORD."""
        for name, role in roles.items():
            self.cli("user", "add", name, "--role", role, "--password-file", str(self.secret_file("password", PASSWORD)))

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

    def cost(self, work: Callable[[], object], runs: int = 1) -> float:
        """Returns the mean processor time of all nodes for one run of the work, in seconds."""
        before = self.cpu_seconds()
        for _ in range(runs):
            work()
        return (self.cpu_seconds() - before) / runs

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


@contextlib.contextmanager
def running(program: str, size: int, *flags: str) -> Iterator[Cluster]:
    """Yields a new cluster that is ready. Its `stack` can hold whatever must end before it."""
    with contextlib.ExitStack() as stack:
        yield Cluster(stack, program, max(size, NODES_MAX)).found(size, *flags)
