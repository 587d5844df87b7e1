#!/usr/bin/env python3
"""Loads generated data from a pipe into one node, kills and restarts it, and checks its counts.

    tools/bench/pipe_load.py lubm --quadraft Q --generate G --triples 1000000000

The node has default settings, and its folder lies below TMPDIR. The data is never stored as text.
To cap the memory, run the script in a control group, for example with systemd-run --scope.
"""

import argparse
import pathlib
import subprocess
import time

from harness import MB, Arguments, Cluster, await_quiet, expect, run_checks, running, say

RDF_TYPE = "<http://www.w3.org/1999/02/22-rdf-syntax-ns#type>"
# A count over a billion triples outlasts the default timeout of a query.
QUERY_SECONDS = 1800


def usage(cluster: Cluster) -> str:
    io = pathlib.Path(f"/proc/{cluster.pids()[0]}/io").read_text(encoding="ascii").split()
    written = int(io[io.index("wchar:") + 1])
    return (f"peak memory {cluster.peak_memory_bytes(1) / MB:,.0f} MB, "
            f"disk {cluster.disk_bytes(1, 'state') / MB:,.0f} MB, written {written / MB:,.0f} MB")


def load(cluster: Cluster, options: argparse.Namespace, counts: pathlib.Path) -> None:
    """Prints a line for each tenth of the load."""
    begun = last_time = time.monotonic()
    last_quads = peak_disk = 0

    def watch() -> None:
        nonlocal last_time, last_quads, peak_disk
        quads, now = cluster.get(1, "/status")["quads"], time.monotonic()
        peak_disk = max(peak_disk, cluster.disk_bytes(1))
        if quads * 10 // options.triples > last_quads * 10 // options.triples:
            say(f"{quads:,} quads after {now - begun:,.0f} s, at {(quads - last_quads) / (now - last_time):,.0f} a second; {usage(cluster)}")
            last_quads, last_time = quads, now

    cluster.load_generated([options.generate, options.data, "--triples", str(options.triples), "--counts", str(counts)], watch=watch)
    watch()
    say(f"Loaded in {time.monotonic() - begun:,.0f} s, with at most {peak_disk / MB:,.0f} MB in the folder")


def stored_counts(cluster: Cluster) -> dict[str, int]:
    """Returns the counts under the keys of the generator's file."""
    def grouped(pattern: str) -> dict[str, int]:
        query = f"SELECT ?key (COUNT(*) AS ?n) {{ {pattern} }} GROUP BY ?key"
        command = [cluster.program, "query", "-o", "csv", "-e", cluster.endpoints(), "--timeout", str(QUERY_SECONDS), query]
        rows = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.split()[1:]
        return {f"<{key}>": int(count) for key, count in (row.rsplit(",", 1) for row in rows)}

    counts = grouped("?s ?key ?o")
    classes = grouped("?s a ?key")
    expect(counts.pop(RDF_TYPE), sum(classes.values()))
    return counts | {f"{RDF_TYPE} {name}": count for name, count in classes.items()}


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", triples=1_000_000_000, settle=1800)
    parser.add("data", choices=["lubm", "scattered"], help="the generator")
    options = parser.parse(triples=10)
    with running(options.quadraft, 1) as cluster:
        cluster.await_formats()
        file = cluster.folder / "counts"
        load(cluster, options, file)
        begun = time.monotonic()
        await_quiet(cluster.pids(), options.settle)
        say(f"After {time.monotonic() - begun:,.0f} more seconds for merges: {usage(cluster)}")
        cluster.kill(1)
        begun = time.monotonic()
        cluster.restart(1)
        say(f"Restarted after kill -9 in {time.monotonic() - begun:.1f} s")
        lines = file.read_text(encoding="utf-8").splitlines()
        expected = {key: int(count) for count, key in (line.split(" ", 1) for line in lines)}
        begun = time.monotonic()
        expect(stored_counts(cluster), expected)
        say(f"The {len(expected)} counts by predicate and class, {sum(expected.values()):,} triples in all, "
            f"are the generator's; the queries took {time.monotonic() - begun:,.0f} s; {usage(cluster)}")


if __name__ == "__main__":
    run_checks(main)
