#!/usr/bin/env python3
"""Checks on real nodes that a shard with a very large literal moves without an election.

    tools/bench/large_literal.py --quadraft bazel-bin/tools/quadraft

Three of four nodes hold the only shard. The replica of a follower moves to the fourth node, and
then each further follower's moves to the node that has become free.
"""

import base64
import hashlib
import random
import re
import time

from harness import MB, Arguments, Cluster, Json, await_quiet, require, run_checks, running, say

NODES = 4
QUIET_SECONDS_MAX = 30


def shard_of(cluster: Cluster) -> Json:
    return cluster.get(1, "/shards")[0]


def terms_with_leaders(cluster: Cluster) -> set[tuple[str, str]]:
    """Returns each group and term of which a node has logged a leader."""
    logs = "".join(cluster.log(node).read_text(errors="replace") for node in cluster.nodes())
    return set(re.findall(r"group (\d+): node \d+ leads term (\d+)", logs))


def move_follower(cluster: Cluster) -> int:
    """Returns the number of elections, in the shard and in the system group."""
    shard = shard_of(cluster)
    source = next(node for node in shard["voters"] if node != shard["leader"])
    (target,) = set(cluster.nodes()) - set(shard["voters"])
    before, began = terms_with_leaders(cluster), time.monotonic()
    places = ["--from", str(source), "--to", str(target)]
    cluster.cli("shard", "move", str(shard["shard"]), *places)
    took = time.monotonic() - began
    await_quiet(cluster.pids(), QUIET_SECONDS_MAX)
    elections = len(terms_with_leaders(cluster) - before)
    say(f"from node {source} to node {target}: {took:.1f} s, {elections} elections")
    return elections


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--literal-mb", type=int, default=30, help="size of the literal (30)")
    parser.add("--moves", type=int, default=3, help="number of moves (3)")
    options = parser.parse()
    literal = base64.b64encode(random.Random(1).randbytes(options.literal_mb * MB * 3 // 4))
    with running(options.quadraft, NODES, "--shards", "1", "--replicas", "3") as cluster:
        cluster.cli("balance", "pause")
        data = cluster.folder / "literal.nt"
        data.write_bytes(b'<urn:s> <urn:text> "%s" .\n' % literal)
        cluster.load(data)
        await_quiet(cluster.pids(), QUIET_SECONDS_MAX)
        elections = sum(move_follower(cluster) for _ in range(options.moves))
        require(elections == 0, f"the moves caused {elections} elections")
        for node in shard_of(cluster)["voters"]:
            digests = cluster.select(node, "SELECT (MD5(?o) AS ?digest) { ?s ?p ?o }")
            require(digests == [[hashlib.md5(literal).hexdigest()]], "the literal has changed")


if __name__ == "__main__":
    run_checks(main)
