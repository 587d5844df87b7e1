#!/usr/bin/env python3
"""Runs the features together on real nodes under faults, through the generated nginx with TLS.

    tools/bench/everything_faults.py --quadraft bazel-bin/tools/quadraft [--rounds 3] [--seed 1]

Four nodes serve the workload of lib/everything_workload.py, while the admin takes sealed backups.
Each round kills one node and then all, pauses one, cuts one off, splits and merges a shard, and
rotates the keys. In the end the backup is restored into a new cluster. The exit code is 1 if any
answer was wrong.
"""

import argparse
import collections
import concurrent.futures
import contextlib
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

from harness import HOST, Arguments, Cluster, Workers, found_behind_proxies, free_ports, require, run_checks, say, skip
from lib.everything_clients import PAST_TRANSFERS, Login, Servers
from lib.everything_workload import FEATURES, Operation, Workload, protection_flags

NODES = range(1, 5)
FAULT_SECONDS, CALM_SECONDS, THINK_SECONDS = 2.5, 2.5, 0.15
# Each of these must succeed while the faults come and go.
REQUIRED = FEATURES | {"erasure", "backups", "live changes"}


def start_proxy(stack: contextlib.ExitStack, cluster: Cluster, nginx: str) -> Servers:
    folder, port = cluster.folder, free_ports(1)[0]
    cluster.run("cert", f"{folder}/ca", "proxy", HOST)
    server = cluster.cli("gen", "nginx")
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    (folder / "nginx.conf").write_text(f"""daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
        http {{ access_log off; {" ".join(f"{kind}_temp_path {folder}/nginx.{kind};" for kind in kinds)}
        ssl_certificate {folder}/ca/proxy.crt; ssl_certificate_key {folder}/ca/proxy.key;
        {server.replace("listen 8000;", f"listen {HOST}:{port} ssl;")} }}""")
    command = [nginx, "-e", f"{folder}/nginx.log", "-c", f"{folder}/nginx.conf"]
    stack.callback(stack.enter_context(subprocess.Popen(command)).kill)
    return Servers(lambda: [f"{HOST}:{port}"], ssl.create_default_context(cafile=folder / "ca/ca.crt"))


class Run:
    def __init__(self, stack: contextlib.ExitStack, program: str, nginx: str) -> None:
        self.cluster = cluster = Cluster(stack, program, len(NODES))
        self.links = found_behind_proxies(cluster, NODES, "--shards", "3", *protection_flags(cluster))
        self.proxy = start_proxy(stack, cluster, nginx)
        self.workload = Workload(cluster, Login(self.proxy))
        self.workload.open_banks()
        cluster.cli("balance", "pause")
        cluster.cli("backup", "create", *self.workload.backup_words)
        self.succeeded: collections.Counter[str] = collections.Counter()

    def erase(self) -> str:
        self.workload.erase_person()
        self.workload.delete_old_receipts(kept=2 * PAST_TRANSFERS)
        time.sleep(1)
        return "erasure"

    def back_up(self) -> str:
        time.sleep(CALM_SECONDS)
        proxy = ("-e", f"https://{self.proxy.choose()}", "--tls-ca", f"{self.cluster.folder}/ca/ca.crt")
        done = self.cluster.command("backup", "create", *self.workload.backup_words, *proxy)
        if done.returncode != 0:
            say(f"a backup has failed: {done.stdout.strip()}")
        return "backups" if done.returncode == 0 else ""

    def repeat(self, operation: Operation, stopping: threading.Event) -> None:
        while not stopping.wait(THINK_SECONDS):
            self.succeeded[operation()] += 1

    def kill(self, *nodes: int) -> None:
        for node in nodes:
            self.cluster.kill(node)
        time.sleep(FAULT_SECONDS / len(nodes))
        for node in nodes:
            self.cluster.start(node)

    def kill_all(self, _node: int) -> None:
        self.kill(*NODES)

    def pause(self, node: int) -> None:
        self.cluster.processes[node].send_signal(signal.SIGSTOP)
        time.sleep(FAULT_SECONDS)
        self.cluster.processes[node].send_signal(signal.SIGCONT)

    def cut_off(self, node: int) -> None:
        for link, proxy in self.links.items():
            proxy.cut = node in link
        time.sleep(FAULT_SECONDS)
        for proxy in self.links.values():
            proxy.cut = False

    def reshape(self, node: int) -> None:
        def first_shards(count: int) -> list[str]:
            return [str(shard["shard"]) for shard in self.cluster.get(node, "/shards")[:count]]

        self.cluster.wait_for("a shard splits", lambda: self.cluster.cli("shard", "split", *first_shards(1)))
        self.cluster.wait_for("two shards merge", lambda: self.cluster.cli("shard", "merge", *first_shards(2)))

    def rotate_keys(self, _node: int) -> None:
        self.workload.admin.must("POST", "/keys/rotate")


def check(arguments: argparse.Namespace, nginx: str) -> None:
    with contextlib.ExitStack() as stack:
        run, draw = Run(stack, arguments.quadraft, nginx), random.Random(arguments.seed)
        operations = [run.erase, run.back_up, *run.workload.operations(random.Random(draw.random()))]
        operations += [bank.follow_live_query for bank in run.workload.banks.values()]
        clients = Workers(stack, run.repeat, operations)
        faults: list[Callable[[int], None]] = [run.kill, run.kill_all, run.pause, run.cut_off, run.reshape, run.rotate_keys]
        faults *= arguments.rounds
        for fault in draw.sample(faults, len(faults)):
            if concurrent.futures.wait(clients.futures, CALM_SECONDS, concurrent.futures.FIRST_EXCEPTION).done:
                break
            fault(draw.choice(NODES))
            run.cluster.wait_until_ready()
        time.sleep(CALM_SECONDS)
        clients.stop()
        require(REQUIRED <= set(run.succeeded), f"these never succeeded: {REQUIRED - set(run.succeeded)}")
        run.workload.check_banks()
        run.workload.check_background_work()
        run.cluster.cli("backup", "create", *run.workload.backup_words)
        run.workload.check_restore(stack)
        counts = ", ".join(f"{name} {run.succeeded[name]}" for name in sorted(REQUIRED))
        say(f"seed {arguments.seed}, {len(faults)} faults: ok; {counts}")


def main() -> None:
    arguments = Arguments(__doc__, "quadraft", rounds=3, seed=1).parse()
    servers = pathlib.Path(os.environ.get("QUADRAFT_SERVERS") or "/usr/bin")
    nginx = shutil.which("nginx", path=f"{servers}:{servers.parent}/sbin:/usr/sbin")
    if nginx is None:
        skip("nginx is missing; tools/test_services fetches it")
    check(arguments, nginx)


if __name__ == "__main__":
    run_checks(main)
