#!/usr/bin/env python3
"""Grows the folders of released programs into elastic clusters, under load and with crashes.

    tools/bench/elastic_growth.py --quadraft bazel-bin/tools/quadraft [--archives FOLDER]

Each run begins with the folders of three nodes. They come from the archives of the releases, or
without --archives from the last release itself. While clients write in sessions, the run

1. upgrades the nodes, sees that the cluster refuses to grow, and goes back to the release;
2. upgrades them again, finalizes the upgrade, and grows the cluster;
3. adds a fourth node and decommissions the first, so that every shard moves.

At each step of the growth it kills the node that takes the step, or all nodes. In the end the
cluster must have its old digest, accounts and sessions, and each acknowledged write exactly once.

QUADRAFT_RELEASED and QUADRAFT_RELEASED_WITH_SHARDS name the programs of cc73618 and eacbf9c, which
tools/released builds.
"""

import argparse
import contextlib
import fcntl
import itertools
import json
import os
import pathlib
import random
import re
import select
import signal
import subprocess
import threading
import time
from typing import BinaryIO

from harness import NO_ANSWER, QUERY_HEADERS, UPDATE_HEADERS, WAIT_SECONDS, Answer, Arguments, Cluster, Failure
from harness import Workers, basic_login, in_session, require, run_checks, say
from lib.releases import FOUNDERS, GROW_PATH, LOAD_GRAPH, PROGRAM_VARIABLES, RecordCheck
from lib.releases import digest, repeat_in_session, unpack_archive

ARCHIVES = ["cc73618/killed", "eacbf9c/accounts", "eacbf9c/shards-clean", "eacbf9c/shards-killed"]
# The line that a node logs at each step. HEIR stands for the group that inherits the first shard.
STEPS = {
    "intent": r"placement: the cluster begins to grow",
    "seal": r"placement: the meta group is sealed",
    "grow": r"placement: the cluster is elastic",
    "hand-over": r"group HEIR: node \d+ leads term",
    "move": r"placement: move \d+ of shard \d+ .*begins",
    "removal": r"shard \d+ has left this node",
}
JSON_HEADERS = {"Content-Type": "application/json"}
WRITERS = 3
RUNS_MAX = 4
WRITER_PAUSE_SECONDS = 0.02
LOG_POLL_SECONDS = 0.02
LOG_READ_BYTES = 1 << 16


class CrashingCluster(Cluster):
    """A cluster whose nodes can be killed exactly at a line of their logs.

    A node logs into a pipe, and the kernel stops the node whenever it writes there (F_SETSIG in
    fcntl(2)). The thread that reads the pipe then lets the node continue, or kills it.
    """

    def __init__(self, stack: contextlib.ExitStack, program: str) -> None:
        super().__init__(stack, program)
        # It is held during a crash, until the nodes run again.
        self.lock = threading.RLock()
        # The patterns of the steps that are still to come.
        self.traps: dict[str, str] = {}
        self.kills_all = False
        self.crashes: list[str] = []

    def spawn(self, node: int, command: list[str]) -> subprocess.Popen[bytes]:
        reader, writer = os.pipe()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
        os.close(writer)
        fcntl.fcntl(reader, fcntl.F_SETOWN, process.pid)
        fcntl.fcntl(reader, fcntl.F_SETSIG, signal.SIGSTOP)
        fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
        log = open(self.log(node), "ab", buffering=0)
        threading.Thread(target=self.watch, args=(node, process, reader, log), daemon=True).start()
        return process

    def watch(
        self, node: int, process: subprocess.Popen[bytes], reader: int, log: BinaryIO
    ) -> None:
        with log, open(reader, "rb", buffering=0) as pipe:
            while True:
                if select.select([pipe], [], [], LOG_POLL_SECONDS)[0]:
                    lines = pipe.read(LOG_READ_BYTES)
                    log.write(lines)
                    if not lines or self.crash_at(node, process, lines.decode(errors="replace")):
                        return
                # The signal may arrive after the line, so this is repeated without a new line.
                process.send_signal(signal.SIGCONT)

    def crash_at(self, node: int, process: subprocess.Popen[bytes], lines: str) -> bool:
        """Kills and restarts the node, or all nodes, if it has logged a step."""
        with self.lock:
            steps = [step for step, pattern in self.traps.items() if re.search(pattern, lines)]
            if not steps or self.processes.get(node) is not process:
                return False
            del self.traps[steps[0]]
            self.crashes.append(steps[0])
            self.crash(self.nodes() if self.kills_all else [node])
            return True

    def disarm(self) -> list[str]:
        """Returns the steps that no node has logged."""
        with self.lock:
            missed, self.traps = list(self.traps), {}
            return missed

    def nodes(self) -> list[int]:
        with self.lock:
            return super().nodes()

    def start(self, node: int) -> None:
        with self.lock:
            super().start(node)

    def kill(self, node: int) -> None:
        with self.lock:
            super().kill(node)

    def close(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with self.lock:
            self.disarm()
            super().close(kind, error, traceback)

    def crash(self, nodes: list[int]) -> None:
        with self.lock:
            for node in nodes:
                self.kill(node)
            for node in nodes:
                self.start(node)

    def restart_with(self, program: str) -> None:
        self.program = program
        self.crash(self.nodes())
        self.wait_until_ready()


class Writers:
    """Clients that count their own updates in the store, each in a session and at any node."""

    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster) -> None:
        self.cluster = cluster
        self.done = [0] * WRITERS
        # A release that has just restarted may ignore a login, and its leader then answers 403.
        self.repeated_refusals = {403, 409, 429}
        self.abandoned = threading.Event()
        self.workers = Workers(stack, self.write, range(WRITERS))
        stack.callback(self.abandoned.set)

    def send_until_known(self, path: str, body: str, headers: dict[str, str]) -> Answer:
        deadline = time.monotonic() + WAIT_SECONDS
        last: object = None
        while time.monotonic() < deadline and not self.abandoned.is_set():
            node, repeated = random.choice(self.cluster.nodes()), self.repeated_refusals
            last = answer = self.cluster.attempt(node, "POST", path, body, headers)
            if answer.status not in (NO_ANSWER, *repeated) and answer.status < 500:
                return answer.must(200, 201)
            time.sleep(WRITER_PAUSE_SECONDS)
        raise Failure(f"a write has no outcome after {WAIT_SECONDS} s: {last}")

    def write(self, number: int, stopping: threading.Event) -> None:
        session = json.loads(self.send_until_known("/sessions?enrolled=true", "", {}).text)["session"]
        counter = f"<urn:writer:{number}> <urn:count>"
        while not stopping.wait(WRITER_PAUSE_SECONDS):
            sequence = self.done[number] + 1
            # An update that is done twice adds a second mark, and counts twice.
            update = f"""WITH {LOAD_GRAPH} DELETE {{ {counter} ?old }}
                INSERT {{ {counter} ?new . <urn:mark:{number}:{sequence}> <urn:saw> ?new }}
                WHERE {{ OPTIONAL {{ {counter} ?old }} BIND(COALESCE(?old, 0) + 1 AS ?new) }}"""
            self.send_until_known("/sparql", update, UPDATE_HEADERS | in_session(session, sequence))
            self.done[number] = sequence

    def wait_for_progress(self) -> None:
        before = list(self.done)
        self.cluster.wait_for(
            "every client has written again",
            lambda: any(c.done() for c in self.workers.futures) or all(map(int.__gt__, self.done, before)),
        )
        self.workers.check()

    def stop_and_check(self) -> None:
        self.workers.stop()
        wanted = [[f"urn:writer:{number}", str(done)] for number, done in enumerate(self.done)]
        counters = f"SELECT ?w ?n FROM {LOAD_GRAPH} {{ ?w <urn:count> ?n }} ORDER BY ?w"
        marks = f"SELECT (COUNT(*) AS ?n) FROM {LOAD_GRAPH} {{ ?mark <urn:saw> ?count }}"
        for node in self.cluster.nodes():
            found = self.cluster.select(node, counters), self.cluster.select(node, marks)
            acknowledged = wanted, [[str(sum(self.done))]]
            require(found == acknowledged, f"node {node} has {found}, not {acknowledged}")


def fill_with_release(cluster: Cluster, shards: int) -> RecordCheck:
    cluster.found(len(FOUNDERS), "--shards", str(shards))
    triples = " ".join(f"<urn:s:{number}> <urn:p> {number}, [] ." for number in range(200))
    session = json.loads(cluster.text(1, "POST", "/sessions"))["session"]
    update = f"INSERT DATA {{ {triples} }}"
    cluster.update(1, update, in_session(session, 1))
    for user, role in (("root", "admin"), ("guest", "reader")):
        account = json.dumps({"password": f"test-only-{user}", "role": role})
        cluster.wait_for(
            f"the account {user} exists",
            lambda: cluster.text(1, "PUT", f"/users/{user}", account, JSON_HEADERS) is not None,
        )
    cluster.cli("config", "set", "auth", "required")
    cluster.login = "root:test-only-root"

    def check(node: int) -> None:
        repeat_in_session(cluster, node, session, 1, update)
        for login, text, kind, status in (
            ("guest:test-only-guest", "ASK {}", QUERY_HEADERS, 200),
            ("guest:test-only-guest", "CLEAR ALL", UPDATE_HEADERS, 403),
            ("guest:wrong", "ASK {}", QUERY_HEADERS, 401),
        ):
            sent = kind | {"Authorization": basic_login(login)}
            answer = cluster.call(node, "POST", "/sparql", text, sent)
            require(answer.status == status, f"{text} by {login} at node {node}: {answer}")

    return check


def upgrade(cluster: CrashingCluster, writers: Writers, program: str, before: str) -> None:
    released = cluster.program
    cluster.restart_with(program)
    writers.wait_for_progress()
    refusal = cluster.call(1, "POST", GROW_PATH)
    require(refusal.status == 412 and "upgrade finalize" in refusal.text, f"grow got {refusal}")
    cluster.restart_with(released)
    writers.wait_for_progress()
    require(digest(cluster, 2) == before, "the release finds another dataset after the rollback")
    cluster.restart_with(program)
    writers.repeated_refusals = writers.repeated_refusals - {403}
    cluster.wait_for("the upgrade is finalized", lambda: cluster.text(1, "POST", "/upgrade"))


def grow(cluster: CrashingCluster, writers: Writers, steps: list[str]) -> tuple[int, list[str]]:
    """Returns the number of shards, and the steps at which no node was killed."""
    shards = len(cluster.get(1, "/shards"))
    patterns = {step: STEPS[step].replace("HEIR", str(shards + 2)) for step in steps}
    # A cluster with one shard has no meta group.
    cluster.traps = {step: line for step, line in patterns.items() if step != "seal" or shards > 1}
    cluster.wait_for("the cluster is elastic", lambda: cluster.text(2, "POST", GROW_PATH))
    writers.wait_for_progress()
    cluster.join(4)
    cluster.wait_for("node 1 is to leave", lambda: cluster.text(2, "POST", "/nodes/1/decommission"))
    cluster.wait_until_balanced(3)
    missed = cluster.disarm()
    cluster.kill(1)
    cluster.wait_until_ready()
    writers.wait_for_progress()
    return shards, missed


def run_once(
    options: argparse.Namespace, folders: str, victims: str, steps: list[str]
) -> list[str]:
    """Returns the steps at which no node was killed."""
    commit, _, name = folders.partition("/")
    variable = PROGRAM_VARIABLES[commit]
    released = os.environ.get(variable, "")
    if not released and "TEST_TMPDIR" in os.environ and os.environ.get("CI") != "true":
        say("SKIPPED: the released program is missing; tools/test --all builds it with tools/released")
        return []
    require(os.access(released, os.X_OK), f"set {variable}=$(tools/released {commit})")
    begun = time.monotonic()
    with contextlib.ExitStack() as stack:
        cluster = CrashingCluster(stack, released)
        cluster.kills_all = victims == "all"
        if options.archives:
            check_records = unpack_archive(cluster, options.archives, folders)
        else:
            check_records = fill_with_release(cluster, int(name))
        before = digest(cluster, 1)
        writers = Writers(stack, cluster)
        upgrade(cluster, writers, options.quadraft, before)
        shards, missed = grow(cluster, writers, steps)
        writers.stop_and_check()
        cluster.update(4, f"DROP GRAPH {LOAD_GRAPH}")
        for node in cluster.nodes():
            require(digest(cluster, node) == before, f"node {node} has another digest")
            check_records(node)
        say(
            f"{folders}, {shards} shard{'s' * (shards > 1)}: killed {victims} at "
            f"{', '.join(cluster.crashes) or 'no step'}; kept digest {before}, accounts, "
            f"sessions and {sum(writers.done)} writes ({time.monotonic() - begun:.0f} s)"
        )
    return missed


def run_until_all_are_hit(
    options: argparse.Namespace, folders: str, victims: str, steps: list[str]
) -> None:
    """Repeats the run for steps whose lines were lost.

    Only the leader logs a step, after it has seen the commit. An election or the crash at another
    step can come in between.
    """
    for _ in range(RUNS_MAX):
        steps = run_once(options, folders, victims, steps)
        if not steps:
            return
    raise Failure(f"no node has logged the steps {', '.join(steps)} in {RUNS_MAX} runs")


def parse_options() -> argparse.Namespace:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--archives", type=pathlib.Path, help="the folder with the archives of the releases")
    parser.add("--only", nargs="+", choices=ARCHIVES, default=ARCHIVES, help="which archives (all)")
    parser.add("--shards", nargs="+", type=int, default=[1, 7], help="without archives: shards (1 7)")
    parser.add("--kill", nargs="+", choices=["one", "all"], default=["one", "all"], help="nodes (both)")
    parser.add("--steps", nargs="+", choices=STEPS, default=list(STEPS), help="where to kill (all)")
    parser.add("--separately", action="store_true", help="give each step a run of its own")
    return parser.parse()


def main() -> None:
    options = parse_options()
    folders = options.only if options.archives else [f"eacbf9c/{n}" for n in options.shards]
    step_lists = [[step] for step in options.steps] if options.separately else [options.steps]
    for run in itertools.product(folders, options.kill, step_lists):
        run_until_all_are_hit(options, *run)


if __name__ == "__main__":
    run_checks(main)
