#!/usr/bin/python3
"""Large runs get files of their own, but only where no released program could open the folder.

    QUADRAFT_RELEASED_NEWEST=PROGRAM run_tables_test.py QUADRAFT

Those files also have to survive crashes, encryption, erasures and restores.
"""

import os
import pathlib
import shutil
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import expect, require, run_checks, running, say  # noqa: E402

# This is one batch of a load, whose fold is large enough for a table.
TRIPLES = 40_000


def run_files(folder):
    return sorted((folder / "state").glob("*.run"))


def load(cluster, name):
    data = cluster.folder / f"{name}.nt"
    data.write_text("".join(f"<x:{name}{number}> <x:p> <x:{name}{number * 7919 % TRIPLES}> .\n" for number in range(TRIPLES)))
    cluster.load(data)


def count(cluster):
    """The join reads two orders of the rows."""
    return int(cluster.select(1, "SELECT (COUNT(*) AS ?n) { ?a <x:p> ?b . ?b <x:p> ?c }")[0][0])


def restore(cluster, name, *flags):
    folder = cluster.folder / name
    cluster.cli("backup", "create", f"{folder}.backup")
    cluster.run("backup", "restore", f"{folder}.backup", "--data", str(folder), *flags)
    return folder


def start_on(cluster, folder):
    cluster.kill(1)
    shutil.rmtree(cluster.data(1))
    folder.rename(cluster.data(1))
    cluster.restart(1)


def check_upgrade(program, release):
    with running(release, 1) as cluster:
        cluster.await_formats()
        cluster.program = program
        cluster.restart(1)
        load(cluster, "a")
        cluster.cli("compact")
        restored = restore(cluster, "early")
        expect(run_files(cluster.data(1)) + run_files(restored), [])
        cluster.program = release
        start_on(cluster, restored)
        expect(count(cluster), TRIPLES)

        cluster.program = program
        cluster.restart(1)
        cluster.finalize()
        load(cluster, "b")
        cluster.wait_for("the load is in a table", lambda: run_files(cluster.data(1)))
        restored = restore(cluster, "late")
        require(run_files(restored), "the restore of a finalized cluster has written no table")
        cluster.program = release
        refusal = cluster.command("fsck", str(restored))
        require(refusal.returncode != 0 and "formats 17" in refusal.stdout, f"the guard has not stopped the release: {refusal.stdout}")
        cluster.program = program
        start_on(cluster, restored)
        expect(count(cluster), 2 * TRIPLES)


def check_features(program):
    with running(program, 1) as cluster:
        cluster.await_formats()
        for name in "ab":
            load(cluster, name)
        cluster.wait_for("both loads are in tables", lambda: len(run_files(cluster.data(1))) >= 2)
        require(run_files(restore(cluster, "sharded", "--shards", "2")), "the restore into shards has written no table")

        key = f"file:{cluster.secret_file('key', cluster.run('keys', 'generate'))}"
        cluster.flags[1] += ["--master-key", key]
        cluster.kill(1)
        cluster.restart(1)
        cluster.cli("config", "set", "encryption", "on")
        cluster.cli("keys", "status", "--wait")
        cluster.cli("keys", "rotate", "--wait")
        expect(count(cluster), 2 * TRIPLES)

        before = run_files(cluster.data(1))
        cluster.cli("erase", "--subject", "x:a0")
        after = run_files(cluster.data(1))
        require(after and not set(before) & set(after), f"the erasure has kept some of {before}: {after}")
        expect({file.read_bytes()[:8] for file in after}, {b"QRSEALED"})
        cluster.kill(1)
        cluster.run("fsck", str(cluster.data(1)), "--master-key", key)
        cluster.restart(1)
        expect(count(cluster), 2 * TRIPLES - 1)

        cluster.kill(1)
        largest = max(run_files(cluster.data(1)), key=lambda file: file.stat().st_size)
        damaged = bytearray(largest.read_bytes())
        damaged[len(damaged) // 4] ^= 1
        largest.write_bytes(damaged)
        require(cluster.command("fsck", str(cluster.data(1)), "--master-key", key).returncode != 0, "fsck has missed the damage")


def main():
    check_features(sys.argv[1])
    if release := os.environ.get("QUADRAFT_RELEASED_NEWEST"):
        check_upgrade(sys.argv[1], release)
    say(f"run tables: ok{'' if release else ', but the upgrade was skipped for lack of the newest release'}")


if __name__ == "__main__":
    run_checks(main)
