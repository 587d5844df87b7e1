#!/usr/bin/env python3
"""Measures one large update in clusters of three real nodes whose links are slow.

    tools/bench/slow_links.py --quadraft bazel-bin/tools/quadraft

For each number of shards, the script starts a cluster on loopback with a rate-limiting TCP proxy in
front of each node, waits until the leaders have spread, and sends one POST /store to a follower of
the first shard. It prints the time until the answer, the elections in all groups, and the bytes
that crossed the proxies. The exit code is 1 if an update fails or a node lacks its quads.
"""

import argparse
import base64
import contextlib
import dataclasses
import http.client
import json
import pathlib
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

HOST = "127.0.0.1"
NODES = (1, 2, 3)
MIB = 1 << 20
READ_BYTES = 64 << 10
# A link may make up for this much time that the proxy lost waiting for the processor.
CATCH_UP_SECONDS = 0.01
READY_SECONDS = 60
# Nodes move leaders that have led for ten seconds, and they check that every five.
SETTLE_SECONDS = 17
REQUEST_SECONDS = 300


class Proxy:
    """Forwards each connection to `target_port` at no more than `bytes_per_second`.

    A node opens one connection to each peer and only sends on it, so a connection is a link.
    """

    def __init__(self, target_port: int, bytes_per_second: float, buffer_bytes: int) -> None:
        self.target_port = target_port
        self.bytes_per_second = bytes_per_second
        self.forwarded_bytes = 0
        self.lock = threading.Lock()
        self.listener = socket.socket()
        if buffer_bytes > 0:
            self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
        self.listener.bind((HOST, 0))
        self.listener.listen()
        self.port: int = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                source, _ = self.listener.accept()
                threading.Thread(target=self.forward, args=(source,), daemon=True).start()

    def forward(self, source: socket.socket) -> None:
        address = (HOST, self.target_port)
        with source, contextlib.suppress(OSError), socket.create_connection(address) as target:
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            free_at = 0.0
            while data := source.recv(READ_BYTES):
                free_at = max(free_at, time.monotonic() - CATCH_UP_SECONDS)
                free_at += len(data) / self.bytes_per_second
                time.sleep(max(0.0, free_at - time.monotonic()))
                target.sendall(data)
                with self.lock:
                    self.forwarded_bytes += len(data)


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server((HOST, 0))) for _ in range(count)]
        return [server.getsockname()[1] for server in servers]


class Cluster:
    """Three nodes behind proxies. Closing `stack` stops them and removes their folders."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace, shards: int) -> None:
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        ports = free_ports(2 * len(NODES))
        self.http_ports = dict(zip(NODES, ports))
        self.proxies = {
            node: Proxy(port, options.mbit * 1e6 / 8, options.buffer_kib << 10)
            for node, port in zip(NODES, ports[len(NODES) :])
        }
        peers = ",".join(f"{node}={HOST}:{proxy.port}" for node, proxy in self.proxies.items())
        for node, proxy in self.proxies.items():
            stack.callback(proxy.listener.close)
            program = options.quadraft[(node - 1) % len(options.quadraft)]
            command = [program, "start", "--node", str(node), "--shards", str(shards)]
            command += ["--peers", peers, "--bind", f"{HOST}:{proxy.target_port}"]
            command += ["--http", f"{HOST}:{self.http_ports[node]}"]
            command += ["--data", str(self.folder / str(node))]
            log = stack.enter_context(open(self.folder / f"log{node}", "wb"))
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            stack.callback(process.wait)
            stack.callback(process.kill)

    def call(self, node: int, path: str, triples: bytes | None = None) -> tuple[int, str]:
        connection = http.client.HTTPConnection(HOST, self.http_ports[node], timeout=REQUEST_SECONDS)
        with contextlib.closing(connection):
            if triples is None:
                connection.request("GET", path)
            else:
                connection.request("POST", path, triples, {"Content-Type": "application/n-triples"})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def logs(self) -> str:
        return "".join((self.folder / f"log{node}").read_text() for node in NODES)

    def terms(self) -> dict[tuple[int, int], int]:
        """Returns the leader of each pair of group and term that has had one."""
        found = re.findall(r"group (\d+): node (\d+) leads term (\d+)", self.logs())
        return {(int(group), int(term)): int(node) for group, node, term in found}

    def follower(self) -> int:
        leader = json.loads(self.call(NODES[0], "/shards")[1])[0].get("leader")
        return next(node for node in NODES if node != leader)

    def forwarded_bytes(self) -> int:
        return sum(proxy.forwarded_bytes for proxy in self.proxies.values())

    def count(self, node: int) -> int | None:
        query = urllib.parse.urlencode({"query": "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"})
        status, body = self.call(node, f"/sparql?{query}")
        if status != 200:
            return None
        return int(json.loads(body)["results"]["bindings"][0]["n"]["value"])

    def wait_until_ready(self) -> None:
        deadline = time.monotonic() + READY_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                if all(self.count(node) == 0 for node in NODES):
                    return
            time.sleep(0.2)
        sys.exit(f"The nodes were not ready within {READY_SECONDS} s. Their logs:\n{self.logs()}")


@dataclasses.dataclass
class Result:
    status: int
    seconds: float
    elections: int
    forwarded_bytes: int
    complete: bool


def make_triples(options: argparse.Namespace) -> list[bytes]:
    """Returns lines with random literals, which the nodes cannot compress."""
    generator = random.Random(1)
    lines: list[bytes] = []
    size = 0
    while size < options.mib * MIB:
        literal = base64.b64encode(generator.randbytes(options.literal_bytes * 3 // 4))
        lines.append(b'<urn:s%d> <urn:p> "%s" .\n' % (len(lines), literal))
        size += len(lines[-1])
    return lines


def measure(options: argparse.Namespace, shards: int, lines: list[bytes]) -> Result:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options, shards)
        cluster.wait_until_ready()
        time.sleep(SETTLE_SECONDS)
        node, body = cluster.follower(), b"".join(lines)
        terms, forwarded, begun = len(cluster.terms()), cluster.forwarded_bytes(), time.monotonic()
        status, answer = cluster.call(node, f"/store?default&timeout={options.timeout_ms}", body)
        seconds = time.monotonic() - begun
        if status != 204:
            print(answer, file=sys.stderr)
        # A query waits until its node has the update, so all bytes have crossed after these.
        counts = [cluster.count(node) for node in NODES]
        return Result(
            status=status,
            seconds=seconds,
            elections=len(cluster.terms()) - terms,
            forwarded_bytes=cluster.forwarded_bytes() - forwarded,
            complete=all(count == len(lines) for count in counts),
        )


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", nargs="+", required=True, help="the program, or one for each node")
    add("--shards", nargs="+", type=int, default=[1, 7], help="numbers of shards (1 7)")
    add("--mib", type=int, default=56, help="size of the update (56)")
    add("--literal-bytes", type=int, default=4096, help="length of each literal (4096)")
    add("--mbit", type=float, default=100, help="bandwidth of each link in Mbit/s (100)")
    add("--buffer-kib", type=int, default=0, help="receive buffer of a proxy (the kernel's choice)")
    add("--timeout-ms", type=int, default=30000, help="timeout of the update (30000)")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    lines = make_triples(options)
    print(f"{options.mib} MiB in {len(lines)} triples over links of {options.mbit:g} Mbit/s")
    print("shards  status  seconds  elections  MiB between nodes  all nodes have it")
    succeeded = True
    for shards in options.shards:
        result = measure(options, shards, lines)
        print(
            f"{shards:6}  {result.status:6}  {result.seconds:7.1f}  {result.elections:9}  "
            f"{result.forwarded_bytes / MIB:17.1f}  {'yes' if result.complete else 'no':>17}",
            flush=True,
        )
        succeeded &= result.status == 204 and result.complete
    return 0 if succeeded else 1


if __name__ == "__main__":
    sys.exit(main())
