#!/usr/bin/env python3
"""Runs six nodes for a long time under faults, and measures their uptime and their resources.

    tools/bench/endurance.py --quadraft PACKAGE.deb --released "$(tools/released 0c236bb1)" \\
      --generate bazel-bin/tools/bench/generate --report /var/tmp/endurance --check

Each node has its own network namespace and disk, so the script needs root. The nodes use TLS, hold
scattered triples, and serve the workload of lib/everything_workload.py beside a backup schedule.
They begin with the released program. The first fault is a rolling upgrade, and the others are kills,
pauses, cut links, partitions, full disks, joins and decommissions.

Each client sends requests at a fixed rate, and retries them as the manual says. A latency runs from
the moment at which the request was due, so a stall counts for every request that it delays.

The report's folder gets a page with charts, the nodes' logs and the clients' retries. The exit code
is 1 after a wrong answer.
"""

import argparse
import contextlib
import dataclasses
import functools
import itertools
import logging
import os
import pathlib
import random
import shutil
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Callable

from harness import MB, WAIT_SECONDS, ZONES, Arguments, Failure, Workers, report_goals, require, run_checks, say, skip
from harness import temporary_folder
from lib.endurance_page import FAULT_COLUMNS, fault_rows, page
from lib.endurance_record import RESOURCES, Fault, Record, Request
from lib.everything_clients import RETRY_SECONDS, TRANSIENT, Login, Servers
from lib.everything_workload import FEATURES, Operation, Workload, protection_flags
from lib.machines import Machines, system
from lib.small_disks import enter_mount_namespace
from lib.works import KEY_INDEX, SCHEMA, Works

NODES, SHARDS = 6, 12
# These nodes are neither killed nor decommissioned, so a leak adds up in them.
STEADY_NODES = (1, 2)
NODE_NUMBERS_MAX = 100
DISK_BYTES_MIN, DISK_BYTES_PER_TRIPLE = 2048 * MB, 300
# A client gives up an attempt early enough to succeed at another node within the goal.
ATTEMPT_SECONDS = 2
WORK_READERS = 3
RECEIPTS_KEPT = 100
# A node is absent for at most this long, and so returns before the cluster declares it dead.
FAULT_SECONDS_MAX = 30
# These are the numbers of each in a run, whatever its length is.
SAMPLES, ERASURES, BACKUPS = 600, 200, 20


def program_in(stack: contextlib.ExitStack, path: str) -> str:
    """Unpacks a Debian package. Any other path is the program itself."""
    if not path.endswith(".deb"):
        return path
    folder = temporary_folder(stack)
    system("dpkg-deb", "--extract", path, folder)
    return str(folder / "usr/bin/quadraft")


class Run:
    """Each method that injects a fault returns after it has ended, and names the affected nodes."""

    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
        self.stack, self.options, self.draw = stack, options, random.Random(options.seed)
        self.seconds = 60 * options.minutes
        self.new_program = program_in(stack, options.quadraft)
        disk_bytes = max(DISK_BYTES_MIN, DISK_BYTES_PER_TRIPLE * options.triples)
        self.cluster = cluster = Machines(stack, options.released, NODE_NUMBERS_MAX, disk_bytes)
        stack.callback(self.keep_logs)
        self.flags = [*protection_flags(cluster), "--cache-mb", str(options.cache_mb)]
        cluster.found(NODES, "--shards", str(SHARDS), "--replicas", "3", *self.flags)
        self.members = cluster.nodes()
        tls = ssl.create_default_context(cafile=cluster.authority)
        # A client does not know which nodes are down, so it asks all members. A full disk gives 507.
        servers = Servers(lambda: [cluster.http_address(node) for node in self.members], tls, (*TRANSIENT, 507))
        self.workload = Workload(cluster, Login(servers, timeout=ATTEMPT_SECONDS))
        cluster.load_generated([options.generate, "scattered", "--triples", str(options.triples)])
        self.workload.open_banks()
        self.start_backups()
        self.upgraded = threading.Event()
        self.followed: set[str] = set()
        # The moment at which the clients were stopped, unless an error has stopped them.
        self.end = 0.0
        reader = dataclasses.replace(self.workload.admin, timeout=ATTEMPT_SECONDS)
        self.works = Works(reader, options.generate, options.triples)

    def keep_logs(self) -> None:
        for log in self.cluster.folder.glob("*.log"):
            shutil.copy(log, self.options.report)

    def start_backups(self) -> None:
        cluster = self.cluster
        endpoints = ",".join(f"https://{cluster.http_address(node)}" for node in STEADY_NODES)
        command = [cluster.program, "backup", "schedule", *self.workload.backup_words, "-e", endpoints]
        command += ["--every", str(max(1, round(self.seconds / BACKUPS))), "--keep", "3"]
        with open(cluster.folder / "backups.log", "ab") as log:
            self.backups = self.stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        self.stack.callback(self.backups.kill)

    def stop_backups(self) -> None:
        """The schedule archives all that is committed before it exits."""
        require(self.backups.poll() is None, "the backup schedule has ended by itself; see backups.log")
        self.backups.terminate()
        require(self.backups.wait(WAIT_SECONDS) == 0, "the backup schedule could not finish; see backups.log")

    def send_steadily(self, operation: Operation, stopping: threading.Event) -> None:
        period = 1 / self.options.rate
        due = self.record.now() + self.draw.uniform(0, period)
        # A client that is behind still sends all that was due, so the end of the run hides no stall.
        while not stopping.wait(max(0, due - self.record.now())) or due < self.end:
            begun = self.record.now()
            while not (kind := operation()):
                require(self.record.now() < begun + WAIT_SECONDS, f"a client has failed for {WAIT_SECONDS} s; see retries.log")
                time.sleep(RETRY_SECONDS)
            self.record.requests.append(Request(kind, due, self.record.now() - due))
            due += period

    def administer(self, stopping: threading.Event) -> None:
        while not stopping.wait(self.seconds / ERASURES):
            self.workload.delete_old_receipts(RECEIPTS_KEPT)
            self.followed |= {bank.follow_live_query() for bank in self.workload.banks.values()}
            # The release cannot erase in one of several datasets.
            if self.upgraded.is_set():
                self.workload.erase_person()

    def sample(self, stopping: threading.Event) -> None:
        while not stopping.wait(self.seconds / SAMPLES):
            for node, process in list(self.cluster.processes.items()):
                with contextlib.suppress(OSError):
                    pages = int(pathlib.Path(f"/proc/{process.pid}/statm").read_text().split()[1])
                    descriptors = len(os.listdir(f"/proc/{process.pid}/fd"))
                    values = (pages * os.sysconf("SC_PAGE_SIZE") / MB, descriptors, self.cluster.disk_bytes(node) / MB)
                    for resource, value in zip(RESOURCES, values):
                        self.record.samples[resource][node].append((self.record.now(), value))

    def start_clients(self) -> None:
        operations = self.workload.operations(self.draw) + WORK_READERS * [functools.partial(self.works.read, self.draw)]
        jobs: list[Callable[[threading.Event], None]] = [self.sample, self.administer]
        jobs += [functools.partial(self.send_steadily, operation) for operation in operations]
        self.record = Record()
        self.clients = Workers(self.stack, lambda job, stopping: job(stopping), jobs)

    def serve_until(self, moment: float) -> None:
        while (left := moment - self.record.now()) > 0:
            time.sleep(min(1, left))
            self.clients.check()
            self.cluster.check_alive()

    def hold_fault(self) -> None:
        self.serve_until(self.record.now() + min(FAULT_SECONDS_MAX, self.options.interval / 2))

    def any_node(self) -> int:
        return self.draw.choice(self.members)

    def upgrade(self) -> str:
        self.cluster.program = self.new_program
        for node in self.members:
            self.cluster.cli("node", "can-stop", str(node), "--wait", str(WAIT_SECONDS))
            self.cluster.restart(node)
        self.stop_backups()
        self.start_backups()
        self.cluster.finalize()
        self.cluster.cli("index", "create", KEY_INDEX, "--key", "--predicate", f"{SCHEMA}title")
        self.upgraded.set()
        return "all nodes"

    def kill(self) -> str:
        node = self.draw.choice([node for node in self.members if node not in STEADY_NODES])
        self.cluster.kill(node)
        self.hold_fault()
        self.cluster.start(node)
        return f"node {node}"

    def pause(self) -> str:
        process = self.cluster.processes[node := self.any_node()]
        process.send_signal(signal.SIGSTOP)
        try:
            self.hold_fault()
        finally:
            process.send_signal(signal.SIGCONT)
        return f"node {node}"

    def cut_link(self) -> str:
        node, peer = self.draw.sample(self.members, 2)
        with self.cluster.links_cut(node, [peer]):
            self.hold_fault()
        return f"nodes {node} and {peer}"

    def partition(self) -> str:
        node = self.any_node()
        with self.cluster.links_cut(node, set(self.members) - {node}):
            self.hold_fault()
        return f"node {node}"

    def full_disk(self) -> str:
        with self.cluster.disk_filled(node := self.any_node()):
            self.hold_fault()
        return f"node {node}"

    def join(self) -> str:
        node = max(self.members) + 1
        self.cluster.join(node, "--zone", ZONES[(node - 1) % len(ZONES)], *self.flags)
        self.members = [*self.members, node]
        return f"node {node}"

    def decommission(self) -> str:
        """The node that leaves is the oldest in the zone of the last one that has joined."""
        zone = max(self.members) % len(ZONES)
        node = min(one for one in self.members if one % len(ZONES) == zone and one not in STEADY_NODES)
        self.cluster.cli("node", "decommission", str(node))
        self.members = [one for one in self.members if one != node]
        self.cluster.stop(node)
        return f"node {node}"

    def inject_faults(self) -> None:
        repeated = (self.kill, self.pause, self.cut_link, self.partition, self.full_disk, self.join, self.decommission)
        faults: itertools.chain[Callable[[], str]] = itertools.chain([self.upgrade], itertools.cycle(repeated))
        for number, fault in enumerate(faults, 1):
            self.serve_until(min(number * self.options.interval, self.seconds))
            # Even a short run has each kind of fault.
            if self.record.now() >= self.seconds and number > 1 + len(repeated):
                return
            start, kind = self.record.now(), fault.__name__.replace("_", " ")
            say(f"minute {start / 60:.1f}: {kind}")
            self.record.faults.append(Fault(kind, "did not end", start, start))
            self.record.faults[-1] = Fault(kind, fault(), start, self.record.now())
            self.cluster.wait_until_ready()

    def check(self) -> str:
        self.end = self.record.now()
        self.clients.stop()
        missing = (FEATURES | {"live changes"}) - self.followed - {request.kind for request in self.record.requests}
        require(not missing, f"these never succeeded: {missing}")
        self.workload.check_banks()
        self.workload.check_background_work()
        self.works.check_key_index(self.cluster)
        self.stop_backups()
        digests = ", ".join(f"{name} {digest}" for name, digest in self.workload.check_restore(self.stack).items())
        return f"No answer was wrong, and the last backup restores to equal digests: {digests}"


def endure(options: argparse.Namespace) -> None:
    options.report.mkdir(parents=True, exist_ok=True)
    logging.basicConfig(filename=options.report / "retries.log", filemode="w", level="INFO", format="%(asctime)s %(message)s")
    with contextlib.ExitStack() as stack:
        run = Run(stack, options)
        version = subprocess.check_output([run.new_program, "--version"], text=True).strip()
        findings = [version]
        run.start_clients()
        try:
            run.inject_faults()
            findings.append(f"{NODES} nodes served {options.triples:,} triples for {run.record.now() / 60:.1f} minutes")
            findings.append(run.check())
            goals = run.record.goals(STEADY_NODES)
            findings += goals
        except Failure as failure:
            findings.append(f"FAILED: {failure}")
            raise
        finally:
            (options.report / "endurance.html").write_text(page(run.record, findings))
            for row in [FAULT_COLUMNS, *fault_rows(run.record)]:
                say(" | ".join(map(str, row)))
    say("\n".join(findings))
    report_goals([goal for goal, is_met in goals.items() if not is_met], options.check)


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate", goals=True, triples=20_000_000, seed=1)
    parser.add("--released", required=True, help="the program with which the nodes begin")
    parser.add("--report", required=True, type=pathlib.Path, help="the folder for the page and the logs")
    parser.add("--minutes", type=float, default=100, help="how long the clients run (%(default)s)")
    parser.add("--interval", type=float, default=150, help="the seconds from one fault to the next (%(default)s)")
    parser.add("--rate", type=float, default=2, help="the requests a second of each client (%(default)s)")
    parser.add("--cache-mb", type=int, default=128, help="the cache of each node (%(default)s)")
    options = parser.parse(triples=100, minutes=0.5, interval=1, rate=0.1)
    if os.geteuid() != 0:
        skip("only root can create the disks and the networks of the nodes")
    enter_mount_namespace("--net")
    endure(options)


if __name__ == "__main__":
    run_checks(main)
