#!/usr/bin/env python3
"""Checks on real nodes that a query which must gather too much is refused and harms no node.

    tools/bench/elastic_budget.py --quadraft bazel-bin/tools/quadraft

Three nodes hold the data, and a fourth that holds no shard gets the queries. One that needs all
quads must get an error that names its pattern, alone and several at once. Afterwards the node must
have freed the memory and the spill files, and every node must answer a small query.
"""

import concurrent.futures

from harness import MB, QUERY_HEADERS, UPDATE_HEADERS, Arguments, Cluster, require, run_checks, running, say
from harness import write_random_texts

LITERAL_BYTES = 400
ASKED_NODE = 4
PREDICATE = "<urn:text>"
GREEDY_PATTERN = f"?s {PREDICATE} ?text . ?other {PREDICATE} ?text FILTER(?s != ?other)"
GREEDY_QUERY = f"SELECT (COUNT(*) AS ?n) {{ {GREEDY_PATTERN} }}"
GREEDY_UPDATE = f"INSERT {{ ?s <urn:same> ?other }} WHERE {{ {GREEDY_PATTERN} }}"
SMALL_QUERY = f"SELECT ?s {{ ?s {PREDICATE} ?text }} LIMIT 10"


def expect_refusal(cluster: Cluster, text: str, headers: dict[str, str]) -> str:
    answer = cluster.call(ASKED_NODE, "POST", "/sparql", text, headers)
    refusal = f"{answer.status} {answer.text.strip()}"
    require(answer.status >= 400 and PREDICATE in answer.text, f"{text} got {refusal:.300}")
    return refusal


def peak_memory(cluster: Cluster) -> str:
    return " ".join(f"{cluster.peak_memory_bytes(node) / MB:.0f}" for node in cluster.nodes())


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--data-mb", type=int, default=100, help="size of the data set (100)")
    parser.add("--budget-mb", type=int, default=16, help="memory of a query, and as much spill space (16)")
    parser.add("--at-once", type=int, default=8, help="concurrent queries (8)")
    options = parser.parse()
    budget = str(options.budget_mb)
    limits = ["--query-memory-mb", budget, "--query-spill-mb", budget, "--query-relay=false"]
    with running(options.quadraft, 3, "--shards", "6", "--replicas", "3", *limits) as cluster:
        data, quads = cluster.folder / "texts.nt", options.data_mb * MB // LITERAL_BYTES
        write_random_texts(data, quads, LITERAL_BYTES)
        cluster.load(data)
        cluster.join(ASKED_NODE, "--weight", "0", *limits)
        idle_bytes = cluster.peak_memory_bytes(ASKED_NODE)
        say(f"{quads} quads; peak RSS of the nodes before the queries: {peak_memory(cluster)} MB")

        say(f"a query: {expect_refusal(cluster, GREEDY_QUERY, QUERY_HEADERS)}")
        expect_refusal(cluster, GREEDY_UPDATE, UPDATE_HEADERS)
        say(f"an update with that pattern is refused alike; peak RSS: {peak_memory(cluster)} MB")
        with concurrent.futures.ThreadPoolExecutor(options.at_once) as pool:
            queries = [
                pool.submit(expect_refusal, cluster, GREEDY_QUERY, QUERY_HEADERS)
                for _ in range(options.at_once)
            ]
        refusals = [query.result() for query in queries]
        say(f"{len(refusals)} at once are refused alike; peak RSS: {peak_memory(cluster)} MB")
        grown = cluster.peak_memory_bytes(ASKED_NODE) - idle_bytes
        # Buffers for the answers of other nodes, and the allocator's slack, come on top.
        allowed = (2 * options.at_once * options.budget_mb + 64) * MB
        require(grown <= allowed, f"node {ASKED_NODE} grew by more than {allowed // MB} MB")

        spill = cluster.data(ASKED_NODE) / "spill"
        cluster.wait_for("the spill files are gone", lambda: not list(spill.glob("*")))
        for node in cluster.nodes():
            require(len(cluster.select(node, SMALL_QUERY)) == 10, f"node {node} lacks rows")
        say("no node has died, no spill file is left, and every node answers")


if __name__ == "__main__":
    run_checks(main)
