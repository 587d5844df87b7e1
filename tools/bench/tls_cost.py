#!/usr/bin/env python3
"""Measures the cost of TLS on three real nodes, as ratios within one run.

    tools/bench/tls_cost.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

Clusters without TLS, with TLS for clients, with TLS between nodes and with both take turns under
small writes and point reads. The clients keep their connections, and share the machine with the
nodes, so their own encryption counts too. Each ratio is the median over the turns.

Then two clusters take turns at handshakes between nodes, one with CECPQ2 and one with X25519. A
change of the peer secret makes the nodes reconnect. The figure is the time that the event loops of
both ends spend on one handshake.
"""

import argparse
import collections
import contextlib
import http.client
import json
import os
import secrets
import ssl
import statistics
import subprocess
import sys
from collections.abc import Iterable, Iterator

from real_cluster import (
    HOST,
    REQUEST_SECONDS,
    UPDATE_HEADERS,
    Cluster,
    Headers,
    require,
    run_checks,
    say,
)

NODES = 3
# Each variant says whether the clients use TLS, and whether the nodes do.
VARIANTS = {
    "no TLS": (False, False),
    "TLS for clients": (True, False),
    "TLS between nodes": (False, True),
    "TLS for both": (True, True),
}
HANDSHAKES = "quadraft_tls_handshakes_total"
POST_QUANTUM = "quadraft_tls_handshakes_post_quantum_total"
BUSY_SECONDS = "quadraft_tls_handshake_busy_seconds_total"


class TlsCluster(Cluster):
    """A running cluster. `group` is the key exchange between its nodes, or None for no TLS."""

    def __init__(
        self,
        stack: contextlib.ExitStack,
        program: str,
        https: bool,
        group: str | None,
        size: int = NODES,
        more_flags: Iterable[str] = (),
    ) -> None:
        super().__init__(stack, program, size)
        self.https = https
        self.authority = str(self.folder / "ca.crt")
        self.secrets = [secrets.token_hex(32), secrets.token_hex(32)]
        flags = list(more_flags)
        if https:
            self.run("cert", str(self.folder), "server", HOST)
            flags += ["--tls-cert", str(self.folder / "server.crt")]
            flags += ["--tls-key", str(self.folder / "server.key")]
        if group:
            self.swap_secrets()
            flags += ["--peer-secret", str(self.folder / "secret"), "--peer-groups", group]
        self.found(size, *flags)

    def swap_secrets(self) -> None:
        self.secrets.reverse()
        fresh = self.folder / "secret.new"
        fresh.touch(0o600)
        fresh.write_text("\n".join(self.secrets))
        fresh.rename(self.folder / "secret")

    def endpoints(self) -> str:
        return super().endpoints().replace("http:", "https:" if self.https else "http:")

    @contextlib.contextmanager
    def request(
        self, node: int, method: str, path: str, body: str = "", headers: Headers | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        if not self.https:
            with super().request(node, method, path, body, headers) as response:
                yield response
            return
        context = ssl.create_default_context(cafile=self.authority)
        connection = http.client.HTTPSConnection(
            HOST, self.http_ports[node], timeout=REQUEST_SECONDS, context=context
        )
        with contextlib.closing(connection):
            connection.request(method, path, body.encode() or None, headers or {})
            yield connection.getresponse()


def rates_of(cluster: TlsCluster, options: argparse.Namespace) -> dict[str, float]:
    """Returns the writes and the reads per second."""
    command = [options.bench_http, "--endpoints", cluster.endpoints(), "-o", "json"]
    command += ["--clients", str(options.clients), "--seconds", str(options.seconds)]
    command += ["--warm-up", str(options.seconds / 4)]
    environment = os.environ | {"SSL_CERT_FILE": cluster.authority}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"bench-http failed: {done.stdout}{done.stderr}")
    return {row["what"]: row["per_second"] for row in json.loads(done.stdout)}


def compare_rates(options: argparse.Namespace) -> None:
    turns = collections.defaultdict(list)
    for _ in range(options.turns):
        for variant, (https, between_nodes) in VARIANTS.items():
            with contextlib.ExitStack() as stack:
                group = "CECPQ2" if between_nodes else None
                cluster = TlsCluster(stack, options.quadraft, https, group)
                turns[variant].append(rates_of(cluster, options))
                require(
                    (cluster.total(POST_QUANTUM) > 0) == between_nodes,
                    f"the nodes of '{variant}' do not talk as that name says",
                )
    for what in ("write", "read"):
        plain = [turn[what] for turn in turns["no TLS"]]
        say(f"{what}s without TLS: {statistics.median(plain):,.0f} a second")
        for variant in list(VARIANTS)[1:]:
            ratios = [turn[what] / base for turn, base in zip(turns[variant], plain)]
            spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
            say(f"  with {variant}: {statistics.median(ratios):.2f} of that (turns: {spread})")


def seconds_of_a_handshake(cluster: TlsCluster) -> float:
    """Makes the nodes reconnect, and returns the time of both ends for one handshake."""
    ends_before, seconds_before = cluster.total(HANDSHAKES), cluster.total(BUSY_SECONDS)
    cluster.swap_secrets()
    for node in cluster.nodes():
        cluster.text(node, "POST", "/settings/reload")

    def count_new_ends() -> float | None:
        for node in cluster.nodes():
            cluster.text(node, "POST", "/sparql", "INSERT DATA { <urn:s> <urn:p> 1 }", UPDATE_HEADERS)
        ends = cluster.total(HANDSHAKES) - ends_before
        # The leader has a connection to each follower and one from it, each with two ends.
        return ends if ends >= 4 * (NODES - 1) and ends % 2 == 0 else None

    ends = cluster.wait_for("the nodes have reconnected", count_new_ends)
    return (cluster.total(BUSY_SECONDS) - seconds_before) / (ends / 2)


def compare_handshakes(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        classical = TlsCluster(stack, options.quadraft, False, "X25519")
        hybrid = TlsCluster(stack, options.quadraft, False, "CECPQ2")
        turns = [
            (seconds_of_a_handshake(classical), seconds_of_a_handshake(hybrid))
            for _ in range(options.reconnects)
        ]
        require(classical.total(POST_QUANTUM) == 0, "the cluster with X25519 has used CECPQ2")
        require(hybrid.total(POST_QUANTUM) > 0, "the cluster with CECPQ2 has not used it")
    without, with_it = (statistics.median(column) for column in zip(*turns))
    say(f"a handshake between nodes with X25519: {without * 1e6:,.0f} µs at both ends together")
    say(f"  with CECPQ2: {with_it / without:.2f} times that ({with_it * 1e6:,.0f} µs)")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quadraft", required=True, help="the program")
    add("--bench-http", required=True, help="the program //tools/bench:bench-http")
    add("--clients", type=int, default=64, help="the number of connections (64)")
    add("--turns", type=int, default=5, help="the turns of each variant (5)")
    add("--seconds", type=float, default=2, help="the length of a turn's writes and reads (2)")
    add("--reconnects", type=int, default=40, help="the turns of handshakes (40)")
    options = parser.parse_args()
    compare_rates(options)
    compare_handshakes(options)


if __name__ == "__main__":
    sys.exit(run_checks(main))
