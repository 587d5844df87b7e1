#!/usr/bin/env python3
"""Runs a workload derived from LDBC SNB Interactive v1 on QuadRaft and on PostgreSQL.

    tools/bench/snb_interactive.py --quadraft bazel-bin/tools/quadraft [--six-nodes]

The 14 complex and 7 short reads run before, among and after the 8 kinds of update. Every answer
must equal PostgreSQL's, including the order of its rows, or the exit code is 1. The table shows
the servers' mean processor time for each operation of the mix, and its ratio to PostgreSQL's.

Each update is a transaction of several requests, and so are the searches of complex reads 13 and
14. After the mix, several clients send further updates at once, which gives the share of commits
that conflict.

The results are not audited, and are not LDBC Benchmark results.
"""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import typing
from collections.abc import Sequence

from harness import Arguments, Cluster, await_quiet, cpu_seconds, require, run_checks, say, temporary_folder
from lib.postgres import Postgres, find_programs
from lib.six_nodes import ASKED_NODE, found_without_moves
from lib.suites import QUIET_SECONDS_MAX
from snb.clients import System, Rows, SparqlClient, SqlClient
from snb.concurrent_updates import insert_concurrently
from snb.generator import UPDATES, Event, generate
from snb.reads import COMPLEX_READS, SHORT_READS, Read, answer
from snb.schema import Row, triples
from snb.workload import Operation, ReadChooser, first_updates

PERSONS_MIN = 50
# The goals for the mix and for the concurrent updates.
MIX_RATIO_MAX = 2
CONFLICT_SHARE_MAX = 0.01


class Run(typing.NamedTuple):
    system: str
    answers: list[Rows]
    # This is the total processor time for each name of an operation.
    seconds: dict[str, float]


def run_on(client: System, operations: Sequence[Operation]) -> Run:
    """Background work counts for the operation during which it happens."""
    run = Run(client.name, [], collections.defaultdict(float))
    pids = client.pids()
    before = sum(cpu_seconds(pids).values())
    for operation in operations:
        if isinstance(operation, Event):
            client.insert(operation.rows)
        else:
            run.answers.append(answer(client, operation))
        after = sum(cpu_seconds(pids).values())
        run.seconds[operation.name] += after - before
        before = after
    return run


def compare(phase: str, clients: list[System], operations: Sequence[Operation]) -> list[Run]:
    """Runs the operations on each system in turn. The first system is the reference."""
    reference, *others = runs = [run_on(client, operations) for client in clients]
    reads = [operation for operation in operations if isinstance(operation, Read)]
    wrong = 0
    for run in others:
        for read, actual, expected in zip(reads, run.answers, reference.answers, strict=True):
            for number, (row, wanted) in enumerate(itertools.zip_longest(actual, expected), 1):
                if row != wanted:
                    say(f"{read} on {run.system}: row {number} is {row} instead of {wanted}")
                    wrong += 1
                    break
    require(not wrong, f"{phase}, {wrong} answers differ from PostgreSQL's")
    rows = sum(map(len, reference.answers))
    say(f"{phase}, {len(reads):,} answers with {rows:,} rows equal PostgreSQL's.")
    return runs


def report(operations: Sequence[Operation], runs: list[Run]) -> None:
    counts = collections.Counter(operation.name for operation in operations)
    groups = {"complex": COMPLEX_READS, "short": SHORT_READS, "updates": UPDATES}
    names = tuple(itertools.chain(*groups.values()))
    headings = "".join(f" {run.system:>12} {'ratio':>7}" for run in runs[1:])
    say(f"{'':8} {'count':>6} {runs[0].system:>12}{headings}")
    for title, group in [*((name, (name,)) for name in names), *groups.items(), ("mix", names)]:
        if count := sum(counts[name] for name in group):
            base, *means = (1000 * sum(run.seconds[name] for name in group) / count for run in runs)
            columns = "".join(f" {mean:9.2f} ms {mean / base:7.2f}" for mean in means)
            say(f"{title:8} {count:6} {base:9.2f} ms{columns}")
    for run in runs[1:]:
        ratio = sum(run.seconds.values()) / sum(runs[0].seconds.values())
        goal = f"the goal is at most {MIX_RATIO_MAX}"
        say(f"On {run.system}, the mix takes {ratio:.2f} times PostgreSQL's processor time; {goal}.")


def count_conflicts(name: str, cluster: Cluster, updates: list[Event], client_count: int) -> str:
    """Runs the updates concurrently, and returns a line for the report."""
    clients = [SparqlClient(name, cluster) for _ in range(client_count)]
    insert_concurrently(clients, updates)
    commits = sum(client.commits for client in clients)
    conflicts = sum(client.conflicts for client in clients)
    return (
        f"On {name}, {conflicts:,} of {commits:,} commits by {client_count} clients conflict, "
        f"or {conflicts / commits:.2%}; the goal is under {CONFLICT_SHARE_MAX:.0%}."
    )


def write_triples(path: pathlib.Path, rows: list[Row]) -> int:
    count = 0
    with open(path, "w", encoding="utf-8") as file:
        for row in rows:
            lines = list(triples(row))
            file.writelines(lines)
            count += len(lines)
    return count


def start_clusters(stack: contextlib.ExitStack, options: argparse.Namespace) -> dict[str, Cluster]:
    clusters = {"one node": Cluster(stack, options.quadraft)}
    clusters["one node"].found(1)
    if options.six_nodes:
        clusters["six nodes"] = Cluster(stack, options.quadraft)
        found_without_moves(clusters["six nodes"])
    for cluster in clusters.values():
        cluster.await_formats()
    return clusters


def benchmark(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    network = generate(options.persons, options.seed)
    rows, updates = network.loaded_rows(), first_updates(network, options.updates)
    later = network.updates[len(updates):][: options.concurrent_updates]
    require(later, "the data has no updates left for the concurrent clients; raise --persons")
    data = options.keep_data or temporary_folder(stack) / "snb.nt"
    quads = write_triples(data, rows)
    say(f"The data has {quads:,} quads, or {len(rows):,} rows in SQL.")
    reference = SqlClient(Postgres(stack, options.postgres.resolve()))
    reference.load(rows)
    chooser = ReadChooser(reference, network.loaded, options.seed)
    reads, mix = chooser.all_reads(options.draws), chooser.mix(updates)

    clusters = start_clusters(stack, options)
    clients: list[System] = [reference]
    for name, cluster in clusters.items():
        cluster.load(data)
        clients.append(SparqlClient(name, cluster))
    await_quiet([pid for client in clients for pid in client.pids()], options.settle)
    compare("Before the updates", clients, reads)
    runs = compare(f"Among {len(updates):,} updates", clients, mix)
    for update in later:
        reference.insert(update.rows)
    conflicts = [count_conflicts(*each, later, options.clients) for each in clusters.items()]
    updates = updates + later
    # These reads ask about the persons and messages that the updates have touched.
    reads = ReadChooser(reference, updates, options.seed).all_reads(options.draws)
    compare("After the updates", clients, reads)

    quads += sum(len(list(triples(row))) for update in updates for row in update.rows)
    for name, cluster in clusters.items():
        ((count,),) = cluster.select(ASKED_NODE, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")
        require(int(count) == quads, f"the updates left {count} quads on {name}, not {quads}")
    report(mix, runs)
    for line in conflicts:
        say(line)
    say("These results are not audited, and are not LDBC Benchmark results.")


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, "quadraft", seed=1, settle=QUIET_SECONDS_MAX)
    parser.add("--postgres", type=pathlib.Path, default=find_programs(), help="the folder with initdb")
    parser.add("--six-nodes", action="store_true", help="also runs on an elastic cluster of six nodes")
    parser.add("--persons", type=int, default=1425, help="the size (1,425, for over a million quads)")
    parser.add("--updates", type=int, default=1000, help="the least number of updates in the mix (1,000)")
    parser.add("--concurrent-updates", type=int, default=1000, help="the most after the mix (1,000)")
    parser.add("--clients", type=int, default=8, help="the clients that send those at once (8)")
    parser.add("--draws", type=int, default=5, help="runs of each read before and after the mix (5)")
    parser.add("--keep-data", type=pathlib.Path, metavar="FILE.nt", help="keeps the loaded triples")
    return parser.parse(persons=PERSONS_MIN, draws=1, clients=1)


def main() -> None:
    options = parse_options()
    if not options.postgres and "TEST_TMPDIR" in os.environ:
        say("SKIPPED: PostgreSQL is not installed")
        return
    found = options.postgres and (options.postgres / "initdb").exists()
    require(found, "PostgreSQL is missing; install Debian's postgresql, or check --postgres")
    with contextlib.ExitStack() as stack:
        benchmark(stack, options)


if __name__ == "__main__":
    run_checks(main)
