#!/usr/bin/env python3
"""Restarts six real nodes one by one, as docs/operations.md says, while clients write in sessions.

    tools/bench/rolling_restart.py --quadraft bazel-bin/tools/quadraft

Each node needs a snapshot when it returns. No client may get an error, and every acknowledged update
must be there once. A client only repeats a request whose connection was refused or broke.

The nodes have small disks, so that they cut their logs early. These are tmpfs in a mount namespace
of the script's own, which needs `unshare`.
"""

import base64
import contextlib
import functools
import itertools
import json
import random
import threading
import time

from harness import CONNECTION_ERRORS, UPDATE_HEADERS, Answer, Arguments, Cluster, Failure, Headers, Json, Workers
from harness import in_session, require, run_checks, say
from lib.small_disks import enter_mount_namespace, found_on_small_disks

NODES = 6
DISK_MB = 96
CLIENTS = 3
CLIENT_PAUSE_SECONDS = 0.2
# A returning node receives this much at 1 MB a second.
BALLAST_LITERALS, BALLAST_LITERAL_BYTES = 30, 100_000
BALLAST_WRITES_MAX = 20
CAN_STOP_SECONDS = "120"
# A peer keeps unsent entries until its next attempt to connect fails, which takes at most 1.5 s.
# A node that returned earlier could catch up from them without a snapshot.
QUEUE_DROP_SECONDS = 2


def send_to_any_node(cluster: Cluster, first: int, path: str, body: str, headers: Headers) -> Answer:
    for step in range(2 * NODES):
        with contextlib.suppress(*CONNECTION_ERRORS):
            return cluster.call((first + step) % NODES + 1, "POST", path, body, headers)
    raise Failure("no node takes a connection")


def run_client(cluster: Cluster, client: int, stop: threading.Event) -> int:
    """Inserts a new blank node with each update, so a repeated update would show in the count."""
    session = json.loads(send_to_any_node(cluster, client, "/sessions?enrolled=true", "", {}).text)["session"]
    done = 0
    while not stop.wait(CLIENT_PAUSE_SECONDS):
        text = f"INSERT DATA {{ [] <urn:client> {client} }}"
        send_to_any_node(cluster, client + done, "/sparql", text, UPDATE_HEADERS | in_session(session, done + 1)).must(200)
        done += 1
    return done


def group_status(cluster: Cluster, node: int, group: int) -> Json:
    return next(row for row in cluster.get(node, "/status")["groups"] if row["group"] == group)


def outdate(cluster: Cluster, stopped: int) -> tuple[int, int]:
    """Writes until a shard of the stopped node has cut its log. Returns another voter and the group."""
    asked = cluster.nodes()[0]
    shard = next(row for row in cluster.get(asked, "/shards") if stopped in row["voters"])
    subject = next(
        iri
        for iri in (f"urn:ballast:{number}" for number in itertools.count())
        if cluster.get(asked, f"/shards?subject={iri}")["shard"] == shard["shard"]
    )
    generator = random.Random(stopped)
    literals = (generator.randbytes(BALLAST_LITERAL_BYTES * 3 // 4) for _ in range(BALLAST_LITERALS))
    objects = ", ".join(f'"{base64.b64encode(literal).decode()}"' for literal in literals)
    others = [node for node in shard["voters"] if node != stopped]
    held = max(group_status(cluster, node, shard["group"])["last_index"] for node in others)
    for _ in range(BALLAST_WRITES_MAX):
        update = f"INSERT DATA {{ <{subject}> <urn:text> {objects} }}"
        cluster.update(others[0], update)
        groups = [group_status(cluster, node, shard["group"]) for node in others]
        if all(group["log_begins_after"] > held for group in groups):
            return others[0], shard["group"]
    raise Failure(f"shard {shard['shard']} does not cut its log")


def restart(cluster: Cluster, node: int) -> bool:
    """Returns true if `can-stop` was seen to protect another voter during the snapshot."""
    cluster.cli("node", "can-stop", str(node), "--wait", CAN_STOP_SECONDS)
    cluster.stop(node)
    other, group = outdate(cluster, node)
    cut = group_status(cluster, other, group)["log_begins_after"]
    time.sleep(QUEUE_DROP_SECONDS)
    cluster.start(node)
    begun, refusals = time.monotonic(), []

    def is_ready() -> bool:
        refusals.append(cluster.call(other, "GET", "/stopz").text)
        return cluster.call(node, "GET", "/readyz").status == 200

    cluster.wait_for(f"node {node} is ready", is_ready, pause=0.3)
    held = group_status(cluster, node, group)["last_index"]
    require(held >= cut, f"node {node} is ready with {held} entries of group {group}, whose log is cut at {cut}")
    installed = cluster.metric(node, "quadraft_raft_snapshots_installed_total")
    require(installed > 0, f"node {node} is ready before it has installed its snapshot")
    say(f"node {node} is ready after {time.monotonic() - begun:.1f} s and {installed:.0f} snapshots")
    return any(f"node {node} has not caught up" in text for text in refusals)


def check_rolling_restart(program: str) -> None:
    with contextlib.ExitStack() as stack:
        flags = ("--shards", "4", "--replicas", "3", "--move-mb", "1")
        cluster = found_on_small_disks(stack, program, DISK_MB, NODES, *flags)
        # A shard that moved away from a stopped node would spare it the snapshot.
        cluster.cli("balance", "pause")
        clients = Workers(stack, functools.partial(run_client, cluster), range(CLIENTS))
        protected = [restart(cluster, node) for node in range(1, NODES + 1)]
        acknowledged = sum(clients.stop())
        require(any(protected), "/stopz never refused while a node received its snapshot")
        stored = cluster.select(1, "SELECT (COUNT(*) AS ?n) { ?s <urn:client> ?o }")
        require(stored == [[str(acknowledged)]], f"{acknowledged} updates left {stored} quads")
        say(f"{NODES} nodes were restarted during {acknowledged} updates, and none had an error")


def main() -> None:
    options = Arguments(__doc__, "quadraft").parse()
    enter_mount_namespace()
    check_rolling_restart(options.quadraft)


if __name__ == "__main__":
    run_checks(main)
