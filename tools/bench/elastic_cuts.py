#!/usr/bin/env python3
"""Checks splits and merges on real nodes, while clients write and must see no error.

    tools/bench/elastic_cuts.py --quadraft bazel-bin/tools/quadraft CHECK [OPTIONS]

commands  `shard split` and `shard merge` do what they say, and refuse what they cannot do.
released  The folders of released programs, with one shard, end as many shards on six nodes with
          the same digest. They come from --archives, or else the released programs write them.
          QUADRAFT_RELEASED and QUADRAFT_RELEASED_WITH_SHARDS name those (tools/released).
pause     A split pauses writes no longer for a large shard than for a small one.
skew      A hot range is split off and spread over six nodes, and then nothing moves.
"""

import argparse
import contextlib
import itertools
import os
import pathlib
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterable, Iterator

from harness import ZONES, Arguments, Cluster, Json, Workers, await_quiet, require, run_checks, running, say
from lib.releases import FOUNDERS, GROW_PATH, LOAD_GRAPH, PROGRAM_VARIABLES, digest, unpack_archive

JOINERS = (4, 5, 6)
ARCHIVES = {"cc73618": "cc73618/clean", "eacbf9c": "eacbf9c/accounts"}
SHARDS_WANTED = 12
WRITER_PAUSE_SECONDS = 0.005
# Writes are watched for this long before each split, and after it.
WATCH_SECONDS = 1.0
PAUSE_MS_MAX = 250
# The pause of the largest shard may be this factor and this margin above that of the smallest.
PAUSE_FACTOR_MAX, PAUSE_MARGIN_MS = 1.5, 30
HOT_BUCKETS = range(5000, 5512)
HOT_SUBJECTS = 64
HOT_SHARE = 0.9
VALUES_PER_SUBJECT = 100
SETTLE_SECONDS_MAX = 600

# Returns the next update of a client, from the client's number and its count of updates.
UpdateMaker = Callable[[int, int], str]


class Clients:
    """Clients that each keep a connection to one node and never retry, so any error is seen."""

    def __init__(
        self, stack: contextlib.ExitStack, cluster: Cluster, nodes: list[int], make: UpdateMaker
    ) -> None:
        self.cluster = cluster
        self.make = make
        # When each update was sent, and when it was acknowledged.
        self.times: list[tuple[float, float]] = []
        self.nodes = nodes
        self.workers = Workers(stack, self.write, range(len(nodes)))

    def write(self, number: int, stopping: threading.Event) -> None:
        with self.cluster.client(self.nodes[number]) as client:
            counts = itertools.count()
            while not stopping.wait(WRITER_PAUSE_SECONDS):
                update, sent = self.make(number, next(counts)), time.monotonic()
                client.update(update).must(200)
                self.times.append((sent, time.monotonic()))

    def stop(self) -> int:
        """Returns the number of acknowledged updates."""
        self.workers.stop()
        return len(self.times)

    def longest_ms(self, begin: float, end: float) -> float:
        """Returns the longest time of an update that was under way between these two times."""
        self.workers.check()
        spans = [done - sent for sent, done in list(self.times) if done >= begin and sent <= end]
        require(spans, "no update was acknowledged")
        return 1000 * max(spans)


def insert_mark(client: int, count: int) -> str:
    return f"INSERT DATA {{ GRAPH {LOAD_GRAPH} {{ <urn:mark:{client}:{count}> <urn:is> 1 }} }}"


def insert_marks(client: int, count: int) -> str:
    """Every other update has a second subject, and so is mostly a transaction over two shards."""
    twin = f"INSERT DATA {{ GRAPH {LOAD_GRAPH} {{ <urn:twin:{client}:{count}> <urn:of> 1 }} }}"
    return insert_mark(client, count) + (f" ; {twin}" if count % 2 else "")


def marks_of_round(number: int) -> UpdateMaker:
    return lambda client, count: insert_mark(number * len(FOUNDERS) + client, count)


def stop_and_count_marks(cluster: Cluster, clients: Clients, earlier: int = 0) -> int:
    written = earlier + clients.stop()
    query = f"SELECT (COUNT(*) AS ?n) FROM {LOAD_GRAPH} {{ ?mark <urn:is> 1 }}"
    for node in cluster.nodes():
        found = cluster.select(node, query)
        require(found == [[str(written)]], f"node {node} has {found} of {written} updates")
    return written


def load_lines(cluster: Cluster, lines: Iterable[str]) -> None:
    path = cluster.folder / "data.nt"
    with open(path, "w", encoding="utf-8") as file:
        file.writelines(lines)
    cluster.load(path)
    path.unlink()


def numbered_triples(quads: int) -> Iterator[str]:
    return (f'<urn:s:{number // 4}> <urn:p:{number % 4}> "{number}" .\n' for number in range(quads))


def shard_command(cluster: Cluster, *words: object) -> str:
    return cluster.cli("shard", *map(str, words))


def check_commands(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    cluster = Cluster(stack, options.quadraft).found(4, "--replicas", "3")
    cluster.text(1, "POST", "/balance/pause")
    load_lines(cluster, numbered_triples(2000))
    before = digest(cluster, 1)
    clients = Clients(stack, cluster, [1, 4], insert_marks)

    def says(code: int, text: str, words: str) -> None:
        done = cluster.try_cli("shard", *words.split())
        require(done.returncode == code and text in done.stdout, f"shard {words}: {done}")

    says(0, "Shard 1 is split at bucket 8192 into shards 1 and 2", "split 1")
    says(0, "Shard 1 is split at bucket 1 into shards 1 and 3", "split 1 --at 1")
    says(1, "a bucket cannot be split", "split 1")
    says(1, "does not divide shard 2", "split 2 --at 5")
    says(1, "are not neighbours", "merge 1 2")
    says(2, "expected shard merge SHARD SHARD", "merge 1")
    listed = [line.split()[:2] for line in shard_command(cluster, "list").splitlines()[1:4]]
    require(listed == [["1", "0-0"], ["3", "1-8191"], ["2", "8192-16383"]], f"listed {listed}")
    # The merge has to move this replica back.
    voters = cluster.get(1, "/shards")[-1]["voters"]
    (other,) = set(cluster.nodes()) - set(voters)
    shard_command(cluster, "move", 2, "--from", voters[0], "--to", other)
    says(0, "Shards 3 and 2 are merged into shard 3", "merge 2 3")
    says(0, "Shards 1 and 3 are merged into shard 1", "merge 1 3")
    written = stop_and_count_marks(cluster, clients)
    require(digest(cluster, 4) == before, "the digest has changed")
    say(f"two splits and two merges kept digest {before} and {written} updates, without an error")


def upgrade_folders(cluster: Cluster, program: str, convert: bool) -> None:
    def restart_all() -> None:
        for node in FOUNDERS:
            cluster.restart(node)

    cluster.program = program
    restart_all()
    cluster.wait_for("the upgrade is finalized", lambda: cluster.text(1, "POST", "/upgrade"))
    if convert:
        restart_all()


def grow_released(options: argparse.Namespace, commit: str) -> None:
    variable = PROGRAM_VARIABLES[commit]
    released = os.environ.get(variable, "")
    require(os.access(released, os.X_OK), f"set {variable}=$(tools/released {commit})")
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, released)
        if options.archives:
            unpack_archive(cluster, options.archives, ARCHIVES[commit])
        else:
            cluster.found(len(FOUNDERS))
            load_lines(cluster, numbered_triples(options.quads))
        before, quads = digest(cluster, 1), cluster.get(1, "/status")["quads"]
        upgrade_folders(cluster, options.quadraft, options.convert)
        require(len(cluster.get(1, "/shards")) == 1, "the folders have several shards")

        clients = Clients(stack, cluster, list(FOUNDERS), insert_marks)
        cluster.wait_for("the cluster is elastic", lambda: cluster.text(1, "POST", GROW_PATH))
        # The folders are small, so they get a limit that they exceed.
        cluster.text(1, "PUT", "/settings/shard-quads", str(quads // SHARDS_WANTED))
        for node in JOINERS:
            cluster.join(node)
        cluster.wait_for("the shards split", lambda: len(cluster.get(1, "/shards")) >= SHARDS_WANTED)
        # Under that limit, the clients' own quads would cause splits without end.
        cluster.text(1, "DELETE", "/settings/shard-quads")
        cluster.wait_until_balanced(len(cluster.nodes()))
        written = stop_and_count_marks(cluster, clients)
        cluster.update(4, f"DROP GRAPH {LOAD_GRAPH}")
        for node in cluster.nodes():
            require(digest(cluster, node) == before, f"node {node} has another digest")
        shards = len(cluster.get(1, "/shards"))
        held = [node["replicas"] for node in cluster.get(1, "/nodes")["nodes"]]
        require(shards >= SHARDS_WANTED and min(held) > 0, f"{shards} shards lie as {held}")
        say(
            f"{commit}: one shard of {quads} quads became {shards} shards, with {held} replicas on "
            f"six nodes; digest {before} is unchanged, and {written} updates had no error"
        )


def check_released(_stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    for commit in options.commits:
        grow_released(options, commit)


def measure_pause(options: argparse.Namespace, quads: int) -> float:
    """Returns the median of the longest write during each split, in milliseconds."""
    with running(options.quadraft, len(FOUNDERS), "--replicas", "3") as cluster:
        cluster.text(1, "POST", "/balance/pause")
        lines: Iterator[str]
        if options.data:
            lines = itertools.islice(cluster.stack.enter_context(open(options.data, encoding="utf-8")), quads)
        else:
            lines = numbered_triples(quads)
        load_lines(cluster, lines)
        held = cluster.get(1, "/shards")[0]["quads"]
        usual, pauses, durations, written = [], [], [], 0
        for number in range(options.rounds):
            # The nodes share the cores, and the load or the last merge has left them runs to merge.
            require(await_quiet(cluster.pids(), SETTLE_SECONDS_MAX), "the nodes do not come to rest")
            clients = Clients(cluster.stack, cluster, list(FOUNDERS), marks_of_round(number))
            time.sleep(2 * WATCH_SECONDS)
            begun = time.monotonic()
            usual.append(clients.longest_ms(begun - WATCH_SECONDS, begun))
            shard_command(cluster, "split", 1)
            durations.append(time.monotonic() - begun)
            time.sleep(WATCH_SECONDS)
            pauses.append(clients.longest_ms(begun, time.monotonic()))
            shard_command(cluster, "merge", 1, cluster.get(1, "/shards")[1]["shard"])
            written = stop_and_count_marks(cluster, clients, written)
    say(
        f"{held} quads: the slowest write during each split took "
        f"{', '.join(f'{pause:.0f}' for pause in pauses)} ms (median "
        f"{statistics.median(pauses):.0f}; {statistics.median(usual):.0f} in the second before); "
        f"a split took {statistics.median(durations):.1f} s; {written} updates had no error"
    )
    return statistics.median(pauses)


def check_pause(_stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    pauses = [measure_pause(options, quads) for quads in sorted(options.sizes)]
    require(max(pauses) < PAUSE_MS_MAX, f"a split pauses writes for over {PAUSE_MS_MAX} ms")
    require(
        pauses[-1] <= PAUSE_FACTOR_MAX * pauses[0] + PAUSE_MARGIN_MS,
        "the pause grows with the size of the shard",
    )


def find_hot_subjects(cluster: Cluster) -> list[str]:
    names = (f"urn:account:{number}" for number in itertools.count())
    hot = (one for one in names if cluster.get(1, f"/shards?subject={one}")["bucket"] in HOT_BUCKETS)
    return list(itertools.islice(hot, HOT_SUBJECTS))


def placement_of(cluster: Cluster) -> Json:
    return [(row["group"], row["voters"], row.get("leader")) for row in cluster.get(1, "/shards")]


def wait_until_steady(cluster: Cluster, clients: Clients, quiet_seconds: float) -> float:
    """Returns the seconds until the last change of a shard, a replica or a leader."""
    begun = changed = time.monotonic()
    last = None
    while time.monotonic() < changed + quiet_seconds:
        require(time.monotonic() < begun + SETTLE_SECONDS_MAX, "the cluster does not come to rest")
        clients.workers.check()
        now = placement_of(cluster)
        if now != last or not cluster.get(1, "/balance")["balanced"]:
            last, changed = now, time.monotonic()
        time.sleep(1)
    return changed - begun


def measure_shares(cluster: Cluster, clients: Clients, when: str, seconds: float) -> float:
    """Returns the busiest node's share of the processor time of all nodes."""

    def used() -> list[float]:
        return [cluster.metric(node, "process_cpu_seconds_total") for node in cluster.nodes()]

    first, updates = used(), len(clients.times)
    time.sleep(seconds)
    spent = [after - before for before, after in zip(first, used())]
    clients.workers.check()
    shares = [one / sum(spent) for one in spent]
    rows = cluster.get(1, "/shards")
    hot = [row for row in rows if row["buckets"][0] <= HOT_BUCKETS[-1]]
    hot = [row for row in hot if row["buckets"][1] >= HOT_BUCKETS[0]]
    say(
        f"{when}: the busiest node has {max(shares):.0%} of the processor time "
        f"({', '.join(f'{share:.0%}' for share in shares)}) at "
        f"{(len(clients.times) - updates) / seconds:.0f} updates a second; {len(hot)} of "
        f"{len(rows)} shards have the hot range:"
    )
    for row in hot:
        say(
            f"  buckets {row['buckets']} on nodes {row['voters']}, led by {row.get('leader')}, "
            f"with {row['writes_per_second']:.0f} writes a second"
        )
    return max(shares)


def check_skew(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    cluster = Cluster(stack, options.quadraft).found(2 * len(ZONES), "--replicas", "3")
    cluster.text(1, "PUT", "/settings/shard-load", str(options.shard_load))
    hot = find_hot_subjects(cluster)
    values = (f'<{one}> <urn:value> "{n}" .\n' for one in hot for n in range(VALUES_PER_SUBJECT))
    load_lines(cluster, itertools.chain(values, numbered_triples(options.quads)))
    # Listing the shards fetches fresh reports, by which the balance is then judged.
    placement_of(cluster)
    cluster.wait_until_balanced(len(cluster.nodes()))
    cluster.text(1, "POST", "/balance/pause?kind=load")

    def update_total(_client: int, count: int) -> str:
        """Reads all values of one subject, and stores a summary of them."""
        cold = f"urn:s:{random.randrange(options.quads // 4)}"
        subject = f"<{random.choice(hot) if random.random() < HOT_SHARE else cold}>"
        return f"""DELETE {{ {subject} <urn:total> ?old }} INSERT {{ {subject} <urn:total> ?new }}
            WHERE {{ {{ SELECT (SUM(STRLEN(?v)) + {count} AS ?new) {{ {subject} <urn:value> ?v }} }}
                     OPTIONAL {{ {subject} <urn:total> ?old }} }}"""

    clients = Clients(stack, cluster, cluster.nodes(), update_total)
    before = measure_shares(cluster, clients, "before", options.seconds)
    cluster.text(1, "POST", "/balance/resume")
    settled = wait_until_steady(cluster, clients, options.seconds)
    steady, work = placement_of(cluster), cluster.get(1, "/balance")
    after = measure_shares(cluster, clients, f"after {settled:.0f} s", options.seconds)
    later = cluster.get(1, "/balance")
    require(
        placement_of(cluster) == steady
        and all(later[key] == work[key] for key in ("moves", "cuts", "ended", "ended_cuts")),
        "something has moved under a steady load",
    )
    splits, moves = ([w for w in work[key] if w["kind"] == "load"] for key in ("ended_cuts", "ended"))
    say(
        f"the load caused {len(splits)} splits and {len(moves)} moves; then no shard, replica or "
        f"leader changed for {2 * options.seconds:.0f} s; {clients.stop()} updates had no error"
    )
    require(splits and moves and after < before, "the busiest node was not relieved")


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, "quadraft")
    checks = parser.add_subparsers(required=True, metavar="CHECK", parser_class=argparse.ArgumentParser)

    def add_check(name: str, check: Callable[..., None]) -> Callable[..., object]:
        command = checks.add_parser(name)
        command.set_defaults(check=check)
        return command.add_argument

    add_check("commands", check_commands)
    add = add_check("released", check_released)
    add("--archives", type=pathlib.Path, help="the folder with the archives of the releases")
    add("--commits", nargs="+", choices=ARCHIVES, default=list(ARCHIVES), help="releases (both)")
    add("--quads", type=int, default=40_000, help="without archives: the size of the data (40000)")
    add("--convert", action="store_true", help="convert the stores to the dense layout first")
    add = add_check("pause", check_pause)
    add("--sizes", nargs="+", type=int, default=[100_000, 5_000_000], help="(100000 5000000)")
    add("--data", type=pathlib.Path, help="N-Triples whose first lines are loaded (generated ones)")
    add("--rounds", type=int, default=5, help="splits for each size, with a merge after each (5)")
    add = add_check("skew", check_skew)
    add("--quads", type=int, default=1_000_000, help="the size of the data (1000000)")
    add("--seconds", type=float, default=30, help="the length of each measurement (30)")
    add("--shard-load", type=int, default=10, help="the setting, low enough for six clients (10)")
    return parser.parse()


def main() -> None:
    options = parse_options()
    with contextlib.ExitStack() as stack:
        options.check(stack, options)


if __name__ == "__main__":
    run_checks(main)
