#!/usr/bin/env python3
"""Measures the cost of TLS on three real nodes, as ratios within one run.

    tools/bench/tls_cost.py --quadraft Q --bench-http bazel-bin/tools/bench/bench-http

Clusters without TLS, with TLS for clients, with TLS between nodes and with both take turns under
small writes and point reads. The clients keep their connections, and share the machine with the
nodes, so their own encryption counts too. Each ratio is the median over the turns, for the
rate and for the 99th percentile of the latency.

Then two clusters take turns at handshakes between nodes, one with CECPQ2 and one with X25519. A
change of the peer secret makes the nodes reconnect. The figure is the time that the event loops of
both ends spend on one handshake.
"""

import argparse
import contextlib
import secrets
import statistics
from collections.abc import Iterable

from harness import HOST, Arguments, Cluster, Comparison, Json, bench_http, compare, require, run_checks, say, take_turns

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
        self.secrets = [secrets.token_hex(32), secrets.token_hex(32)]
        flags = list(more_flags)
        if https:
            self.run("cert", str(self.folder), "server", HOST)
            self.authority = str(self.folder / "ca.crt")
            flags += ["--tls-cert", str(self.folder / "server.crt")]
            flags += ["--tls-key", str(self.folder / "server.key")]
        if group:
            self.swap_secrets()
            flags += ["--peer-secret", str(self.folder / "secret"), "--peer-groups", group]
        self.found(size, *flags)

    def swap_secrets(self) -> None:
        self.secrets.reverse()
        self.secret_file("secret.new", "\n".join(self.secrets)).rename(self.folder / "secret")


def measure(variant: str, options: argparse.Namespace) -> dict[str, Json]:
    """Returns the rows of bench-http for the writes and the reads."""
    https, between_nodes = VARIANTS[variant]
    with contextlib.ExitStack() as stack:
        cluster = TlsCluster(stack, options.quadraft, https, "CECPQ2" if between_nodes else None)
        load = {"clients": options.clients, "seconds": options.seconds, "warm_up": options.seconds / 4}
        rows = bench_http(options.bench_http, cluster, strict=False, **load)
        require((cluster.total(POST_QUANTUM) > 0) == between_nodes, f"the nodes of '{variant}' do not talk as that name says")
    return {row["what"]: row for row in rows}


def compare_rates(options: argparse.Namespace) -> None:
    turns = take_turns(list(VARIANTS), lambda variant: measure(variant, options), options.rounds)
    for what in ("write", "read"):
        rates, p99s = ([[turn[what][column] for turn in side] for side in turns] for column in ("per_second", "p99_ms"))
        say(f"{what}s without TLS: {statistics.median(rates[0]):,.0f} a second; p99 {statistics.median(p99s[0]):.2f} ms")
        for number, variant in list(enumerate(VARIANTS))[1:]:
            rate = Comparison(f"{what}s with {variant}", rates[0], rates[number])
            p99 = Comparison(f"p99 of {what}s with {variant}", p99s[0], p99s[number])
            say(f"  with {variant}: {rate.median_ratio:.2f} of that (turns: {rate.spread()}); "
                f"p99 {p99.b:.2f} ms, {p99.median_ratio:.2f} times that (turns: {p99.spread()})")


def seconds_of_a_handshake(cluster: TlsCluster) -> float:
    """Makes the nodes reconnect, and returns the time of both ends for one handshake."""
    ends_before, seconds_before = cluster.total(HANDSHAKES), cluster.total(BUSY_SECONDS)
    cluster.swap_secrets()
    for node in cluster.nodes():
        cluster.text(node, "POST", "/settings/reload")

    def count_new_ends() -> float | None:
        for node in cluster.nodes():
            cluster.update(node, "INSERT DATA { <urn:s> <urn:p> 1 }")
        ends = cluster.total(HANDSHAKES) - ends_before
        # The leader has a connection to each follower and one from it, each with two ends.
        return ends if ends >= 4 * (NODES - 1) and ends % 2 == 0 else None

    ends = cluster.wait_for("the nodes have reconnected", count_new_ends)
    return (cluster.total(BUSY_SECONDS) - seconds_before) / (ends / 2)


def compare_handshakes(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        classical = TlsCluster(stack, options.quadraft, False, "X25519")
        hybrid = TlsCluster(stack, options.quadraft, False, "CECPQ2")
        times = compare(classical, hybrid, seconds_of_a_handshake, options.reconnects, "handshake")
        require(classical.total(POST_QUANTUM) == 0, "the cluster with X25519 has used CECPQ2")
        require(hybrid.total(POST_QUANTUM) > 0, "the cluster with CECPQ2 has not used it")
    say(f"a handshake between nodes with X25519: {times.a * 1e6:,.0f} µs at both ends together")
    say(f"  with CECPQ2: {times.ratio_of_medians:.2f} times that ({times.b * 1e6:,.0f} µs)")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "bench-http", clients=64, rounds=5, seconds=2)
    parser.add("--reconnects", type=int, default=40, help="the turns of handshakes (40)")
    options = parser.parse()
    compare_rates(options)
    compare_handshakes(options)


if __name__ == "__main__":
    run_checks(main)
