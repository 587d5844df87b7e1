"""Gives real nodes the cluster and the loads of sim/scale, and measures their processor time."""

import argparse
import collections
import contextlib
import itertools
import random
import re
import select
import socket
import statistics
import time

from harness import HOST, Cluster, bench_http, cpu_seconds, limit_processor, require

REPLICAS = 3
SUBJECTS_PER_SHARD = 60
LONG_LITERAL_BYTES = 8192
WARM_UP_SECONDS = 0.5
MEASURED_SECONDS = 1
# The loads take turns, and the median of each counts, because the speed of a machine drifts.
ROUNDS = 3
ANSWER_SECONDS = 30
# A node under a quota runs in bursts, so it needs many waiting requests to use all of it.
CLIENTS_PER_NODE = 64
# A node samples its requests once a minute, and a rate needs two samples.
FORECAST_RATE, FORECAST_SECONDS = 50, 130


def found(cluster: Cluster, size: int, replicas: int = REPLICAS) -> None:
    """Starts `size` data nodes, and a further one that only leads the system group."""
    nodes = range(1, size + 2)
    for node in nodes:
        own = ["--weight", "0", "--priority", "1000"] if node > size else []
        cluster.flags[node] = [*cluster.peer_flags(nodes), f"--shards={size}", f"--replicas={replicas}", *own]
        cluster.start(node)
    cluster.wait_until_ready()

    def settled() -> bool:
        leaders = {shard.get("leader") for shard in cluster.get(1, "/shards")}
        return leaders == set(nodes[:-1]) and cluster.get(1, "/cluster").get("leader") == size + 1

    cluster.wait_for("each node leads one group", settled, pause=1)
    cluster.text(1, "POST", "/balance/pause")


def populate(cluster: Cluster, size: int) -> list[list[int]]:
    """Returns the numbers of each shard's subjects."""
    shards = collections.defaultdict(list)
    for number in range(size * SUBJECTS_PER_SHARD):
        shards[cluster.get(1, f"/shards?subject=urn:s:{number}")["shard"]].append(number)
    for numbers in shards.values():
        quads = "".join(f"<urn:s:{number}> <urn:number> {number} . " for number in numbers)
        cluster.update(1, f"INSERT DATA {{ {quads}}}")
    return list(shards.values())


def request_of(load: str, shards: list[list[int]]) -> bytes:
    subjects = [random.choice(one) for one in random.sample(shards, 2 if load == "two-shards" else 1)]
    if load == "read":
        kind, text = "query", f"SELECT ?n {{ <urn:s:{subjects[0]}> <urn:number> ?n }}"
    else:
        note = random.randbytes(LONG_LITERAL_BYTES // 2 if load == "long-write" else 5).hex()
        quads = "".join(f'<urn:s:{subject}> <urn:note> "{note}" . ' for subject in subjects)
        kind, text = "update", f"INSERT DATA {{ {quads}}}"
    head = f"POST /sparql HTTP/1.1\r\nHost: {HOST}\r\nAccept: text/csv, */*;q=0.1\r\n"
    head += f"Content-Type: application/sparql-{kind}\r\nContent-Length: {len(text)}\r\n"
    return f"{head}\r\n{text}".encode()


def is_complete(answer: bytes) -> bool:
    head, _, body = answer.partition(b"\r\n\r\n")
    length = re.search(rb"(?i)content-length: (\d+)", head)
    return len(body) >= int(length[1]) if length else body.endswith(b"\r\n0\r\n\r\n")


class Clients:
    """Sends requests without waiting for answers, on one thread, so that the nodes keep the cores."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.free: dict[int, list[socket.socket]] = collections.defaultdict(list)
        self.answers: dict[socket.socket, bytes] = {}

    def send(self, port: int, request: bytes) -> None:
        if not self.free[port]:
            self.free[port].append(self.stack.enter_context(socket.create_connection((HOST, port))))
        connection = self.free[port].pop()
        connection.sendall(request)
        self.answers[connection] = b""

    def receive(self, seconds: float) -> bool:
        """Returns false if nothing came within `seconds`."""
        readable = select.select(list(self.answers), [], [], max(seconds, 0))[0]
        for connection in readable:
            piece = connection.recv(1 << 16)
            require(piece, "a node has closed a connection")
            self.answers[connection] += piece
            if is_complete(self.answers[connection]):
                answer = self.answers.pop(connection)
                require(answer.startswith(b"HTTP/1.1 200"), answer.decode())
                self.free[connection.getpeername()[1]].append(connection)
        return bool(readable)

    def run(self, schedule: list[tuple[float, int, bytes]], seconds: float) -> None:
        """Sends each request to its port at its moment, and returns after `seconds` at least."""
        begun = time.monotonic()
        for moment, port, request in schedule:
            time.sleep(max(begun + moment - time.monotonic(), 0))
            self.receive(0)
            self.send(port, request)
        while self.answers:
            require(self.receive(ANSWER_SECONDS), "a request got no answer")
        time.sleep(max(begun + seconds - time.monotonic(), 0))


def measure_real(program: str, size: int, loads: list[tuple[str, int]]) -> list[dict[str, float]]:
    """Returns, for each load and its rate per node, the share of a core that the nodes use."""
    with contextlib.ExitStack() as stack:
        cluster, clients = Cluster(stack, program, size + 1), Clients(stack)
        found(cluster, size)
        shards = populate(cluster, size)

        def measure(load: str, rate: int, seconds: float) -> dict[str, float]:
            schedule = sorted(
                ((slot + random.random()) / rate, cluster.http_ports[node], request_of(load, shards))
                for slot, node in itertools.product(range(int(rate * seconds)), range(1, size + 1))
            )
            before = cpu_seconds(cluster.pids())
            clients.run(schedule, seconds)
            *data, leader = (now - before[pid] for pid, now in cpu_seconds(cluster.pids()).items())
            return {"use": sum(data) / size / seconds, "leader_use": leader / seconds}

        runs = collections.defaultdict(list)
        for load, rate in loads * ROUNDS:
            measure(load, rate, WARM_UP_SECONDS)
            runs[load, rate].append(measure(load, rate, MEASURED_SECONDS))
    return [
        {name: statistics.median(one[name] for one in rounds) for name in rounds[0]}
        for rounds in runs.values()
    ]


def cluster_under_quota(stack: contextlib.ExitStack, options: argparse.Namespace, size: int, replicas: int) -> Cluster:
    """Founds a cluster whose nodes each have a processor quota."""
    # A control group can be removed only after its process has ended.
    groups = stack.enter_context(contextlib.ExitStack())
    cluster = Cluster(stack, options.quadraft, size + 1)
    found(cluster, size, replicas)
    for pid in cluster.pids():
        limit_processor(groups, options.cgroup, options.cores, pid)
    return cluster


def measure_under_quota(options: argparse.Namespace, size: int, replicas: int = REPLICAS) -> dict[str, float]:
    """Returns the writes and the point reads a second that saturate the nodes."""
    with contextlib.ExitStack() as stack:
        cluster = cluster_under_quota(stack, options, size, replicas)
        data_nodes = cluster.endpoints().rpartition(",")[0]
        load = {"clients": CLIENTS_PER_NODE * size, "seconds": options.seconds, "value_bytes": 10}
        rows = bench_http(options.bench_http, cluster, endpoints=data_nodes, **load)
    return {row["what"]: row["per_second"] for row in rows}


def forecast_growth(options: argparse.Namespace, size: int, load: str, larger: list[int]) -> list[float]:
    """Returns how many times its rate a cluster under this load expects of each larger size."""
    with contextlib.ExitStack() as stack:
        cluster, clients = cluster_under_quota(stack, options, size, min(size, REPLICAS)), Clients(stack)
        shards = populate(cluster, size)
        schedule = [
            (slot / FORECAST_RATE, cluster.http_ports[1 + slot % size], request_of(load, shards))
            for slot in range(FORECAST_RATE * FORECAST_SECONDS)
        ]
        clients.run(schedule, FORECAST_SECONDS)
        pages = [cluster.get(1, f"/forecast?add={nodes - size}")["sizes"] for nodes in larger]
    rooms = ([row["nodes"] / row["processor"]["peak"] for row in page] for page in pages)
    return [later / now for now, later in rooms]
