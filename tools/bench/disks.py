#!/usr/bin/python3
"""Measures how nodes use their disks (docs/adr/0048-disks.md).

    tools/bench/disks.py --quadraft bazel-bin/tools/quadraft log background cold

log         Writes to one node, with and without preallocate-log.
background  The p99 of steady writes beside moves, backups and merges, with and without a budget.
cold        Queries that find nothing in the page cache. --baseline names a program to compare with.
            If fio and strace are installed, the same reads are replayed with pread, with the
            node's hints, through mapped files, and with io_uring.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import mmap
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import time
from collections.abc import Callable

from harness import Arguments, Cluster, await_quiet, bench_http, compare_each, require, run_checks, running, say
from harness import write_random_texts

SHARDS = 4
WRITES_PER_SECOND = 200
SETTLE_SECONDS_MAX = 90
TEXT_BYTES = 200
# One subject in so many has the mark for which the scattered query asks.
MARKED_ONE_IN = 2000
COLD_QUERIES = {
    "scattered": "SELECT ?s ?t { ?s <urn:mark> 1 ; <urn:text> ?t }",
    "scan": "SELECT (SUM(STRLEN(?t)) AS ?n) { ?s <urn:text> ?t }",
}
# So many reads are under way at once, with hints and with io_uring.
QUEUE_DEPTH = 32
SUBJECTS = itertools.count()

# A read has a file, an offset and a length.
Reads = list[tuple[str, int, int]]


def measure_log(options: argparse.Namespace) -> None:
    def measure(preallocates: str) -> dict[tuple[int, str], float]:
        with running(options.quadraft, 1, f"--preallocate-log={preallocates}") as cluster:
            rows = bench_http(options.bench_http, cluster, only="write", clients="1,64", seconds=options.seconds / 4, warm_up=0.1)
        return {(row["clients"], figure): row[figure] for row in rows for figure in ("p50_ms", "p99_ms", "per_second")}

    say("clients  figure       appended  preallocated  ratio")
    for (clients, figure), both in compare_each("false", "true", measure, options.rounds).items():
        say(f"{clients:7}  {figure:10} {both.a:10.3f} {both.b:13.3f} {both.ratio_of_medians:6.2f}")


def write_until(cluster: Cluster, ended: Callable[[], bool]) -> list[float]:
    """Returns the milliseconds from when each write was due, so a stall counts for all it delays."""
    latencies = []
    with cluster.client(1) as client:
        due = time.monotonic()
        while not ended():
            due += 1 / WRITES_PER_SECOND
            time.sleep(max(0, due - time.monotonic()))
            client.update(f"INSERT DATA {{ <urn:w:{next(SUBJECTS)}> <urn:p> 1 }}")
            latencies.append(1000 * (time.monotonic() - due))
    return latencies


def move_a_shard(cluster: Cluster, shard: int) -> None:
    """Moves the shard between nodes 3 and 4, which are in one zone."""

    def voters() -> set[int]:
        return set(cluster.get(1, "/shards")[shard - 1]["voters"])

    source, target = (3, 4) if 3 in voters() else (4, 3)
    path = f"/shards/{shard}/move?from={source}&to={target}"
    cluster.wait_for("the move begins", lambda: cluster.text(1, "POST", path) is not None)
    cluster.wait_for("the move ends", lambda: voters() == {1, 2, target})


def write_beside(
    cluster: Cluster, work: Callable[[], object], seconds: float
) -> tuple[list[float], float]:
    """Repeats the work for that long. Returns the writes' latencies and the work's mean time."""

    def repeat() -> float:
        begun, count = time.monotonic(), 0
        while count == 0 or time.monotonic() < begun + seconds:
            work()
            count += 1
        return (time.monotonic() - begun) / count

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        working = pool.submit(repeat)
        return write_until(cluster, working.done), working.result()


def measure_background(options: argparse.Namespace) -> None:
    with running(options.quadraft, 3, "--shards", str(SHARDS), "--replicas", "3") as cluster:
        cluster.text(1, "POST", "/balance/pause?kind=size&kind=load")
        data = cluster.folder / "data.nt"
        with open(data, "w", encoding="ascii") as file:
            for n in range(options.quads):
                file.write(f'<urn:s:{n // 8}> <urn:p:{n % 8}> "text {n * 7919 % 99991}" .\n')
        cluster.load(data)
        cluster.join(4, "--zone", "c")
        # Both receivers of the measured moves also serve another shard.
        move_a_shard(cluster, 2)
        await_quiet(cluster.pids(), options.settle)
        works: dict[str, Callable[[], object]] = {
            "calm": lambda: time.sleep(options.seconds),
            "move": lambda: move_a_shard(cluster, 1),
            "backup": lambda: cluster.cli("backup", "create", f"{data}.backup", "--full"),
            "merge": lambda: cluster.cli("compact"),
        }
        latencies: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
        times: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
        for _, percent in itertools.product(range(options.rounds), options.percents):
            if percent != "-":
                cluster.cli("config", "set", "background-percent", percent)
            for name, work in works.items():
                more, seconds = write_beside(cluster, work, options.seconds)
                latencies[percent, name] += more
                times[percent, name].append(seconds)
    p99 = {key: statistics.quantiles(values, n=100)[-1] for key, values in latencies.items()}
    say("percent  beside  writes  p50 ms  p99 ms  over calm  seconds of the work")
    for (percent, name), values in latencies.items():
        row = f"{percent:>7}  {name:6} {len(values):7} {statistics.median(values):7.2f}"
        row += f" {p99[percent, name]:7.2f} {p99[percent, name] / p99[percent, 'calm']:10.1f}"
        say(f"{row} {statistics.median(times[percent, name]):8.1f}")


def tables_of(cluster: Cluster) -> list[pathlib.Path]:
    return [file for file in (cluster.data(1) / "state").iterdir() if file.suffix in (".ldb", ".run")]


def restart(cluster: Cluster, program: str, cold: bool) -> None:
    """Empties the node's cache, and takes its tables out of the page cache or puts them in."""
    cluster.program = program
    cluster.restart(1)
    for table in tables_of(cluster):
        with contextlib.suppress(FileNotFoundError), open(table, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED) if cold else file.read()


def trace_reads(cluster: Cluster, query: str) -> Reads:
    """Returns the reads of the query. They go to links, which a compaction does not remove."""
    links = cluster.folder / "links"
    shutil.rmtree(links, ignore_errors=True)
    links.mkdir()
    trace = cluster.folder / "trace"
    command = ["strace", "-qq", "-f", "-y", "-s0", "-e", "pread64", "-o", str(trace)]
    with subprocess.Popen([*command, "-p", str(cluster.pids()[0])]) as tracer:
        time.sleep(0.5)
        for table in tables_of(cluster):
            with contextlib.suppress(FileNotFoundError):
                os.link(table, links / table.name)
        cluster.select(1, query)
        tracer.terminate()
    found = re.findall(r'/([^/]+\.(?:ldb|run))>, "".*, (\d+), (\d+)\)', trace.read_text())
    reads = [(str(links / name), int(offset), int(length)) for name, length, offset in found]
    return [read for read in reads if os.path.exists(read[0])]


def replay_here(reads: Reads, method: str, cold: bool) -> float:
    """Returns the milliseconds of the reads by pread, by hints and pread, or by mmap."""
    with contextlib.ExitStack() as stack:
        files = {path: stack.enter_context(open(path, "rb")) for path in {read[0] for read in reads}}
        for file in files.values():
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED) if cold else file.read()
        numbers = {path: file.fileno() for path, file in files.items()}
        maps = {path: stack.enter_context(mmap.mmap(n, 0, prot=mmap.PROT_READ)) for path, n in numbers.items()}
        begun = time.monotonic()
        for first in range(0, len(reads), QUEUE_DEPTH):
            batch = reads[first:first + QUEUE_DEPTH]
            # The node gives hints only after it has had to wait for the disk.
            for path, offset, length in batch if method == "hints" and cold else ():
                os.posix_fadvise(numbers[path], offset, length, os.POSIX_FADV_WILLNEED)
            for path, offset, length in batch:
                _ = maps[path][offset:offset + length] if method == "mmap" else os.pread(numbers[path], length, offset)
        seconds = time.monotonic() - begun
    return 1000 * seconds


def replay_with_io_uring(reads: Reads, log: pathlib.Path, cold: bool) -> float:
    lines = [f"{path} {action}" for path in sorted({read[0] for read in reads}) for action in ("add", "open")]
    lines += [f"{path} read {offset} {length}" for path, offset, length in reads]
    log.write_text("\n".join(["fio version 2 iolog", *lines, ""]))
    command = ["fio", "--name=replay", f"--read_iolog={log}", "--ioengine=io_uring", f"--iodepth={QUEUE_DEPTH}"]
    command += [f"--invalidate={int(cold)}", "--fadvise_hint=0", "--readonly", "--output-format=json"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"fio has failed: {done.stderr}{done.stdout:.500}")
    return float(json.loads(done.stdout)["jobs"][0]["read"]["runtime"])


def replay_reads(cluster: Cluster, query: str, turns: int) -> None:
    """Repeats the reads of the query with no work in between, which bounds what a method can gain."""
    reads = trace_reads(cluster, query)
    require(reads, "strace has seen no read of a table; raise --quads")
    for cold in (True, False):
        times = collections.defaultdict(list)
        for _ in range(turns):
            for method in ("pread", "hints", "mmap"):
                times[method].append(replay_here(reads, method, cold))
            times["io_uring"].append(replay_with_io_uring(reads, cluster.folder / "iolog", cold))
        medians = " ".join(f"{method} {statistics.median(ms):.1f} ms" for method, ms in times.items())
        say(f"  {len(reads)} reads replayed {'cold' if cold else 'warm'}: {medians}")


def measure_cold(options: argparse.Namespace) -> None:
    programs = [program for program in (options.baseline, options.quadraft) if program]
    with running(programs[0], 1) as cluster:
        data = cluster.folder / "texts.nt"
        write_random_texts(data, options.quads, TEXT_BYTES)
        with open(data, "a", encoding="ascii") as file:
            for n in range(0, options.quads, MARKED_ONE_IN):
                file.write(f'<urn:s:{n}> <urn:mark> "1"^^<http://www.w3.org/2001/XMLSchema#integer> .\n')
        cluster.load(data)
        await_quiet(cluster.pids(), options.settle)
        say(f"the store has {cluster.disk_bytes(1, 'state') >> 20} MB")
        for name, query in COLD_QUERIES.items():
            times, answers = collections.defaultdict(list), []
            for _, cold, program in itertools.product(range(options.rounds), (True, False), programs):
                restart(cluster, program, cold)
                begun = time.monotonic()
                answers.append(sorted(cluster.select(1, query)))
                times[program, cold].append(1000 * (time.monotonic() - begun))
            require(answers[0] and answers.count(answers[0]) == len(answers), "the answers differ")
            for program in programs:
                cold_ms, warm_ms = (statistics.median(times[program, side]) for side in (True, False))
                say(f"{name}: {cold_ms:.1f} ms cold and {warm_ms:.1f} ms warm with {program}")
            if shutil.which("fio") and shutil.which("strace") and not options.no_replay:
                restart(cluster, options.quadraft, cold=False)
                replay_reads(cluster, query, options.rounds)


ROWS = {"log": measure_log, "background": measure_background, "cold": measure_cold}


def main() -> None:
    parser = Arguments(__doc__, quads=1_000_000, rounds=3, seconds=4, settle=SETTLE_SECONDS_MAX)
    built = pathlib.Path(__file__).resolve().parents[2] / "bazel-bin/tools"
    parser.add("rows", nargs="+", choices=ROWS)
    parser.add("--quadraft", default=str(built / "quadraft"), help="the program")
    parser.add("--baseline", help="another program, for the row cold")
    parser.add("--bench-http", default=str(built / "bench/bench-http"), help="the load generator")
    parser.add("--percents", type=lambda text: text.split(","), default="0,25",
        help="values of background-percent (0,25); - suits a program without that setting")
    parser.add("--no-replay", action="store_true", help="use neither strace nor fio")
    options = parser.parse(quads=1, rounds=1, seconds=0.4)
    for row in options.rows:
        ROWS[row](options)


if __name__ == "__main__":
    run_checks(main)
