"""The checks of disks_test.sh."""

import base64
import contextlib
import os
import pathlib
import random
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "bench"))
from harness import Cluster, require, run_checks, running, say  # noqa: E402

# These updates are small enough to be padded, and together fill more than one segment.
UPDATES = 420
LITERAL_BYTES = 21_000
COUNT = "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"
CACHED_QUADS = 200_000
ZEROS = bytes(64)


def insert(cluster: Cluster, number: int) -> None:
    literal = base64.b64encode(random.Random(number).randbytes(LITERAL_BYTES * 3 // 4)).decode()
    update = f'INSERT DATA {{ <urn:s:{number}> <urn:p> "{literal}" }}'
    cluster.update(1, update)


def padded_segments(cluster: Cluster) -> list[bool]:
    segments = sorted((cluster.data(1) / "log").glob("*.log"))
    return [segment.read_bytes().endswith(ZEROS) for segment in segments]


def crash_and_start(cluster: Cluster, program: str, quads: int) -> None:
    """Inserts until the log ends with zeros, since an update may just have used them up."""
    for _ in range(3):
        if not padded_segments(cluster)[-1]:
            insert(cluster, 0)
    cluster.kill(1)
    *older, newest = padded_segments(cluster)
    kind = subprocess.check_output(["stat", "-f", "-c", "%T", cluster.folder], text=True).strip()
    require(newest == (kind in ("ext2/ext3", "xfs")), f"on {kind}, the log has zeros: {newest}")
    require(not any(older), "an older segment has zeros")
    cluster.program = program
    cluster.restart(1)
    require(cluster.select(1, COUNT) == [[str(quads)]], "the crash has lost an update")


def check_crashes(program: str, encrypted: bool) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, program, 1)
        key = cluster.secret_file("key", cluster.run("keys", "generate"))
        cluster.found(1, *(["--master-key", f"file:{key}", "--encryption", "on"] * encrypted))
        for number in range(UPDATES):
            insert(cluster, number)
        require(not (cluster.data(1) / "log/00000001.log").exists()
                or len(padded_segments(cluster)) > 1, "the log has not begun a second segment")
        crash_and_start(cluster, program, UPDATES)
        insert(cluster, UPDATES)
        crash_and_start(cluster, program, UPDATES + 1)
        require("never synced" not in cluster.log(1).read_text(), "zeros passed for a torn tail")
        cluster.stop(1)
        require(not any(padded_segments(cluster)), "a stopped node has left zeros")


def check_return_to_release(program: str, released: str) -> None:
    with running(released, 1) as cluster:
        insert(cluster, 0)
        cluster.program = program
        cluster.restart(1)
        insert(cluster, 1)
        crash_and_start(cluster, released, 2)


def misses_of_a_repeated_scan(cluster: Cluster) -> float:
    query = "SELECT (SUM(?o) AS ?n) { ?s ?p ?o FILTER(?s != <urn:none>) }"
    misses = []
    for _ in range(3):
        total = CACHED_QUADS * (CACHED_QUADS - 1) // 2
        require(cluster.select(1, query) == [[str(total)]], "the sum is wrong")
        page = cluster.text(1, "GET", "/metrics")
        misses.append(float(page.partition('quadraft_cache_misses_total{cache="quads"}')[2].split()[0]))
    return misses[-1] - misses[-2]


def check_budgets(program: str) -> None:
    with running(program, 1) as cluster:
        data = cluster.folder / "data.ttl"
        data.write_text("".join(f"<urn:s:{n}> <urn:p> {n} .\n" for n in range(CACHED_QUADS)))
        cluster.load(data)
        cluster.cli("config", "set", "shard-background-percent", "1=50")
        cluster.cli("compact")
        require(cluster.metric(1, "quadraft_background_work_seconds_total") > 0, "nothing is charged")
        require(misses_of_a_repeated_scan(cluster) == 0, "the rows do not stay in the cache")
        cluster.cli("config", "set", "shard-cache-mb", "1=1")
        require(misses_of_a_repeated_scan(cluster) > 0, "the shard exceeds its part of the cache")
        cluster.cli("config", "set", "shard-cache-mb", "1=64", "9=1")
        require(misses_of_a_repeated_scan(cluster) == 0, "the shard's part has not grown")
        refused = cluster.try_cli("config", "set", "shard-cache-mb", "1:64")
        require(refused.returncode != 0 and "such as 3=10" in refused.stdout, refused.stdout)


def main() -> None:
    program = sys.argv[1]
    check_crashes(program, encrypted=False)
    check_crashes(program, encrypted=True)
    check_budgets(program)
    released = os.environ.get("QUADRAFT_RELEASED_ELASTIC", "")
    if os.access(released, os.X_OK):
        check_return_to_release(program, released)
    else:
        say("UNAVAILABLE: QUADRAFT_RELEASED_ELASTIC names no program")


if __name__ == "__main__":
    run_checks(main)
