#!/usr/bin/env python3
"""Mirrors six real nodes through the change feed, while they are killed, cut off, split and merged.

    tools/bench/feed_faults.py --quadraft bazel-bin/tools/quadraft [--rounds 3]

Two clients follow the feed from its initial quads: Debian's node-eventsource, and `quadraft watch`
with a named feed. Each round kills the node that serves the first, cuts all links of the next one,
and splits, merges and moves a shard, while two clients write. In the end both copies must have the
digest of the cluster's export, without a reset and without a row that changed nothing.
"""

import argparse
import contextlib
import functools
import json
import os
import pathlib
import random
import shutil
import subprocess
import threading
import time

from harness import UPDATE_HEADERS, Arguments, Cluster, Json, Proxy, Workers, found_behind_proxies, require, run_checks
from harness import say, skip, write_random_texts
from lib.digests import digest_of, exported_digest

NODES = range(1, 7)
SUBJECTS = 300
WRITERS = 2
WRITER_PAUSE_SECONDS = 0.02
# The initial quads take 2.4 MB, so they come in parts.
INITIAL_QUADS, INITIAL_LITERAL_BYTES = 600, 4000
FAULT_SECONDS = 2

Links = dict[tuple[int, int], Proxy]


def find_eventsource() -> pathlib.Path | None:
    """tools/test_services unpacks the package beside the servers."""
    roots = [pathlib.Path(os.environ.get("QUADRAFT_SERVERS", "/usr/bin")), pathlib.Path("/usr/bin")]
    folders = (root.parent / "share/nodejs/eventsource" for root in roots)
    return next((folder for folder in folders if folder.is_dir()), None)


class EventSourceMirror:
    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster, module: pathlib.Path) -> None:
        self.file = cluster.folder / "mirror.nq"
        self.nodes = {cluster.http_ports[node]: node for node in NODES}
        script = pathlib.Path(__file__).parent / "lib/feed_mirror.js"
        command = ["node", str(script), str(module), str(self.file), *map(str, self.nodes)]
        pipe = subprocess.PIPE
        self.process = stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe))
        stack.callback(self.process.kill)

    def counts(self) -> Json:
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(b"\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        require(line, "the mirror has ended")
        return json.loads(line)

    def serving_node(self) -> int:
        return self.nodes[self.counts()["port"]]

    def digest(self) -> str:
        self.counts()
        return digest_of(self.file.read_bytes().splitlines(keepends=True))


class Watcher:
    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster) -> None:
        self.file = cluster.folder / "watch.rdfp"
        cluster.cli("feed", "create", "copy")
        command = [cluster.program, "watch", "--feed", "copy", "--initial", "--ack"]
        command += ["-e", cluster.endpoints(), "--timeout", "180"]
        with open(self.file, "wb") as output:
            self.process = stack.enter_context(subprocess.Popen(command, stdout=output))
        stack.callback(self.process.kill)

    def digest(self) -> str:
        require(self.process.poll() is None, "quadraft watch has ended")
        quads: set[bytes] = set()
        rows: list[bytes] = []
        for row in self.file.read_bytes().splitlines(keepends=True):
            if row.startswith((b"A ", b"D ")):
                rows.append(row)
            elif row == b"TA .\n":
                rows = []
            elif row == b"TC .\n":
                for change in rows:
                    require(change.startswith(b"A") != (change[2:] in quads), f"twice: {change!r}")
                    quads ^= {change[2:]}
                rows = []
        return digest_of(quads)


def write(cluster: Cluster, seed: int, stopping: threading.Event) -> int:
    """Replaces the values of two subjects at a time. Returns the acknowledged updates."""
    generator, acknowledged = random.Random(seed), 0
    while not stopping.wait(WRITER_PAUSE_SECONDS):
        first, second = (f"<urn:item:{n}>" for n in generator.sample(range(SUBJECTS), 2))
        value = f'"v{generator.randrange(10**6)}"'
        update = f"DELETE WHERE {{ {first} ?p ?o }} ; INSERT DATA {{ {first} <urn:is> {value} . "
        update += f"GRAPH <urn:links> {{ {second} <urn:after> {first} }} }}"
        answer = cluster.attempt(generator.choice(NODES), "POST", "/sparql?timeout=2000", update, UPDATE_HEADERS)
        acknowledged += answer.status == 200
    return acknowledged


def change_shards(cluster: Cluster) -> None:
    def shards() -> Json:
        return cluster.get(1, "/shards")

    def until_done(what: str, *words: str) -> None:
        cluster.wait_for(what, lambda: cluster.cli("shard", *words), 1)

    until_done("a shard is split", "split", str(shards()[0]["shard"]))
    until_done("two shards are merged", "merge", *(str(row["shard"]) for row in shards()[-2:]))
    row = shards()[0]
    target = next(node for node in NODES if node not in row["voters"])
    route = ["--from", str(row["voters"][0]), "--to", str(target)]
    until_done("a replica is moved", "move", str(row["shard"]), *route)


def harm(cluster: Cluster, links: Links, mirror: EventSourceMirror) -> None:
    killed = mirror.serving_node()
    cluster.kill(killed)
    cluster.wait_for("the mirror leaves a dead node", lambda: mirror.serving_node() != killed)
    time.sleep(FAULT_SECONDS)
    cluster.restart(killed)
    isolated = mirror.serving_node()
    for link, proxy in links.items():
        proxy.cut = isolated in link
    cluster.wait_for("the mirror leaves a cut node", lambda: mirror.serving_node() != isolated)
    for proxy in links.values():
        proxy.cut = False
    cluster.wait_until_ready()
    change_shards(cluster)
    say(f"killed node {killed}, cut off node {isolated}, split, merged and moved")


def check_forced_erasure(cluster: Cluster) -> None:
    cluster.cli("feed", "create", "late")
    cluster.update(1, "INSERT DATA { <urn:late> a 1 }")
    said = cluster.cli("compact", "--erase", "--force")
    require("start again:\n  late\n" in said, f"the forced erasure says: {said}")


def check(arguments: argparse.Namespace, module: pathlib.Path) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, arguments.quadraft)
        links = found_behind_proxies(cluster, NODES, "--shards", "3")
        cluster.cli("balance", "pause")
        write_random_texts(cluster.folder / "initial.nt", INITIAL_QUADS, INITIAL_LITERAL_BYTES)
        cluster.load(cluster.folder / "initial.nt")
        mirror, watcher = EventSourceMirror(stack, cluster, module), Watcher(stack, cluster)
        cluster.wait_for("the mirror has the initial quads", lambda: mirror.counts()["changes"])
        writers = Workers(stack, functools.partial(write, cluster), range(WRITERS))
        for _ in range(arguments.rounds):
            harm(cluster, links, mirror)
        updates = sum(writers.stop())

        def agreed() -> str:
            digests = (exported_digest(cluster, 1), mirror.digest(), watcher.digest())
            require(len(set(digests)) == 1, f"the export and the two copies have {digests}")
            return digests[0]

        digest = cluster.wait_for("both copies equal the cluster", agreed, 1)
        counts = mirror.counts()
        require(updates and counts["parts"] and counts["changes"] > 1, f"too little: {counts}")
        require(not counts["resets"] and not counts["surprises"], f"the mirror says {counts}")
        listed = json.loads(cluster.cli("feed", "list", "-o", "json"))
        require([feed["state"] for feed in listed["feeds"]] == ["held"], f"the feeds are {listed}")
        cluster.cli("compact", "--erase")
        require(watcher.digest() == digest, "the erasure has disturbed the named feed")
        check_forced_erasure(cluster)
        say(f"{updates} updates, digest {digest}, mirror {counts}")


def main() -> None:
    arguments = Arguments(__doc__, "quadraft", rounds=3).parse()
    module = find_eventsource()
    if module is None or shutil.which("node") is None:
        skip("node or Debian's node-eventsource is missing")
    check(arguments, module)


if __name__ == "__main__":
    run_checks(main)
