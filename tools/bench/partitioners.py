#!/usr/bin/env python3
"""Compares what the joins of LUBM move between six nodes under several partitioners.

    tools/bench/partitioners.py --quadraft Q --generate G hash locality

Each cluster is founded with the plan that `quadraft partition plan` makes from the data and the
queries. All answers must equal those under the first partitioner.
"""

import argparse
import contextlib
import hashlib
import re

from harness import Arguments, Cluster, await_quiet, require, run_checks, say, temporary_folder
from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import QUIET_SECONDS_MAX, generate, measure, queries_of
from peers.answers import difference

# These queries have more than one subject.
JOINS = ("Q2", "Q7", "Q8", "Q9", "Q12", "Q13")
SECONDS_PER_QUERY = 0.3


def with_random_iris(text: str) -> str:
    """Replaces the IRIs of LUBM's universities, and of all within them, by their digests."""
    return re.sub(
        r"<http://www\.(?:Department|University)[^>]*>",
        lambda iri: f"<urn:id:{hashlib.md5(iri[0].encode()).hexdigest()}>",
        text,
    )


def compare(options: argparse.Namespace, outer: contextlib.ExitStack) -> None:
    folder = temporary_folder(outer)
    data, plan = folder / "data.nt", folder / "plan.json"
    generate(options, "lubm", "--out", str(data))
    queries = queries_of(options, "lubm")
    if options.random_iris:
        data.write_text(with_random_iris(data.read_text(encoding="utf-8")), encoding="utf-8")
        queries = {name: with_random_iris(query) for name, query in queries.items()}
    for name, query in queries.items():
        (folder / f"{name}.rq").write_text(query, encoding="utf-8")
    log = [str(folder / f"{name}.rq") for name in queries]
    say(f"{'kB moved':12}" + "".join(f"{name:>9}" for name in (*JOINS, "all", "ms", "balance")))
    for kind in options.partitioners:
        with contextlib.ExitStack() as stack:
            cluster = Cluster(stack, options.quadraft)
            cluster.run("partition", "plan", str(data), "--by", kind, "-o", str(plan), "--queries", *log)
            found_without_moves(cluster, "--partitioner", str(plan))
            cluster.load(data)
            await_quiet(cluster.pids(), QUIET_SECONDS_MAX)
            costs = []
            for name in JOINS:
                costs.append(measure(cluster, queries[name], SECONDS_PER_QUERY))
                answer, first = cluster.folder / "answer.csv", folder / f"{name}.csv"
                if not first.exists():
                    first.write_bytes(answer.read_bytes())
                wrong = difference(queries[name], answer, first)
                require(wrong is None, f"{name} under {kind}: {wrong}")
            sizes = [shard["quads"] for shard in cluster.get(ASKED_NODE, "/shards")]
            moved = [cost.kilobytes for cost in costs]
            cells = (*moved, sum(moved), sum(cost.milliseconds for cost in costs))
            balance = max(sizes) * len(sizes) / sum(sizes)
            say(f"{kind:12}" + "".join(f"{cell:9.1f}" for cell in cells) + f"{balance:9.2f}")


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", triples=1_000_000)
    parser.add("partitioners", nargs="+", help="values of `partition plan --by`")
    parser.add("--random-iris", action="store_true", help="hide what the subjects' IRIs have in common")
    with contextlib.ExitStack() as stack:
        compare(parser.parse(), stack)


if __name__ == "__main__":
    run_checks(main)
