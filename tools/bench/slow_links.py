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
import random
import re
import sys
import time

from harness import HOST, Arguments, Cluster, Failure, Proxy, require, run_checks

NODES = (1, 2, 3)
MIB = 1 << 20
# Nodes move leaders that have led for ten seconds, and they check that every five.
SETTLE_SECONDS = 17
TRIPLE_HEADERS = {"Content-Type": "application/n-triples"}


class SlowCluster(Cluster):
    """Three nodes behind proxies."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace, shards: int) -> None:
        super().__init__(stack, options.quadraft[0], len(NODES))
        self.proxies = {
            node: Proxy(stack, port, options.mbit * 1e6 / 8, options.buffer_kib << 10)
            for node, port in self.peer_ports.items()
        }
        peers = ",".join(f"{node}={HOST}:{proxy.port}" for node, proxy in self.proxies.items())
        for node, proxy in self.proxies.items():
            self.program = options.quadraft[(node - 1) % len(options.quadraft)]
            self.flags[node] = ["--shards", str(shards), "--peers", peers]
            self.flags[node] += ["--bind", f"{HOST}:{proxy.target_port}"]
            self.start(node)

    def terms(self) -> dict[tuple[int, int], int]:
        """Returns the leader of each pair of group and term that has had one."""
        logs = "".join(self.log(node).read_text() for node in NODES)
        found = re.findall(r"group (\d+): node (\d+) leads term (\d+)", logs)
        return {(int(group), int(term)): int(node) for group, node, term in found}

    def follower(self) -> int:
        leader = self.get(NODES[0], "/shards")[0].get("leader")
        return next(node for node in NODES if node != leader)

    def forwarded_bytes(self) -> int:
        return sum(proxy.forwarded_bytes for proxy in self.proxies.values())

    def count(self, node: int) -> int | None:
        with contextlib.suppress(Failure):
            return int(self.select(node, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")[0][0])
        return None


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
        cluster = SlowCluster(stack, options, shards)
        cluster.wait_until_ready()
        time.sleep(SETTLE_SECONDS)
        node, body = cluster.follower(), b"".join(lines).decode()
        terms, forwarded, begun = len(cluster.terms()), cluster.forwarded_bytes(), time.monotonic()
        path = f"/store?default&timeout={options.timeout_ms}"
        answer = cluster.call(node, "POST", path, body, TRIPLE_HEADERS)
        seconds = time.monotonic() - begun
        if answer.status != 204:
            print(answer.text, file=sys.stderr)
        # A query waits until its node has the update, so all bytes have crossed after these.
        counts = [cluster.count(node) for node in NODES]
        result = Result(
            status=answer.status,
            seconds=seconds,
            elections=len(cluster.terms()) - terms,
            forwarded_bytes=cluster.forwarded_bytes() - forwarded,
            complete=all(count == len(lines) for count in counts),
        )
    return result


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, shards=[1, 7])
    parser.add("--quadraft", nargs="+", required=True, help="the program, or one for each node")
    parser.add("--mib", type=int, default=56, help="size of the update (56)")
    parser.add("--literal-bytes", type=int, default=4096, help="length of each literal (4096)")
    parser.add("--mbit", type=float, default=100, help="bandwidth of each link in Mbit/s (100)")
    parser.add("--buffer-kib", type=int, default=0, help="receive buffer of a proxy (the kernel's choice)")
    parser.add("--timeout-ms", type=int, default=30000, help="timeout of the update (30000)")
    return parser.parse()


def main() -> None:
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
    require(succeeded, "an update has failed, or a node lacks its quads")


if __name__ == "__main__":
    run_checks(main)
