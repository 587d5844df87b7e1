"""Checks where the threads of a real node run, and when its I/O threads work.

    thread_checks.py QUADRAFT BENCH_HTTP
"""

import contextlib
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "bench"))

from harness import WAIT_SECONDS, Cluster, require, run_checks, say  # noqa: E402

DIGITS = " ".join(f"VALUES ?{name} {{ 0 1 2 3 4 5 6 7 8 9 }}" for name in "abcdef")
LONG_QUERY = f"SELECT (COUNT(DISTINCT CONCAT(STR(?a), STR(?f))) AS ?n) {{ {DIGITS} }}"
# An idle thread sleeps a few times at its start, and never again.
IDLE_SLEEPS_MAX = 5


def threads_of(pid: int) -> dict[int, dict[str, str]]:
    """Returns the fields of each thread's status."""
    threads = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        # A worker may end meanwhile.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            lines = (line.partition(":") for line in (task / "status").read_text().splitlines())
            threads[int(task.name)] = {name: value.strip() for name, _, value in lines}
    return threads


def check_bad_list(cluster: Cluster) -> None:
    settings = cluster.folder / "node.toml"
    settings.write_text('cpus = "9999"\n')
    for words in (("config", "check"), ("start", "--data", str(cluster.data(1)), "--config")):
        flags = ["--node", "1", "--http", "127.0.0.1:0", "--listen", "127.0.0.1:1"]
        done = cluster.command(*words, str(settings), *(flags if "start" in words else []))
        said = "node.toml:1" in done.stdout and "has no CPU 9999; it has" in done.stdout
        require(done.returncode != 0 and said, f"{words[0]} with a bad list says: {done.stdout}")
    require(not cluster.data(1).exists(), "the refused node has made its folder")


def check_pinning(cluster: Cluster) -> None:
    cpus = sorted(os.sched_getaffinity(0))
    if len(cpus) < 2:
        say("UNAVAILABLE: a second CPU for pinning")
        return
    other, loop = str(cpus[0]), str(cpus[1])
    cluster.found(1, "--cpus", f"{other},{loop}", "--loop-cpus", loop, "--io-threads", "2")
    # Long work makes the loop start a new worker.
    require(cluster.select(1, LONG_QUERY) == [["100"]], "the long query has another answer")
    (pid,) = cluster.pids()
    places = {thread: status["Cpus_allowed_list"] for thread, status in threads_of(pid).items()}
    require(places.pop(pid) == loop, "the event loop is not on its CPU")
    require(set(places.values()) == {other}, f"the other threads are on {places}")


def check_io_threads(cluster: Cluster, bench_http: str) -> None:
    cluster.found(1, "--io-threads", "3")
    (pid,) = cluster.pids()

    def sleeps() -> list[int]:
        threads = [one for one in threads_of(pid).values() if one["Name"] == "quadraft-io"]
        return [int(thread["voluntary_ctxt_switches"]) for thread in threads]

    def load(clients: int) -> bool:
        """Returns true once both I/O threads have worked. bench-http checks every answer."""
        command = [bench_http, "--endpoints", cluster.endpoints(), "--clients", str(clients)]
        command += ["--seconds", "0.5", "--warm-up", "0", "-o", "json"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        errors.extend([] if done.stdout.count('"errors": 0') == 2 else [done.stdout + done.stderr])
        return min(sleeps()) > IDLE_SLEEPS_MAX

    errors: list[str] = []
    load(1)
    require(len(sleeps()) == 2, f"the node has {len(sleeps())} I/O threads")
    require(max(sleeps()) <= IDLE_SLEEPS_MAX, f"a lone client has woken the threads: {sleeps()}")
    cluster.wait_for("a load reaches the I/O threads", lambda: load(64))
    require(not errors, f"requests have failed: {errors}")

    before = sum(sleeps())
    command = [bench_http, "--endpoints", cluster.endpoints(), "--clients", "64"]
    command += ["--seconds", str(WAIT_SECONDS)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as bench:
        try:
            cluster.wait_for("the next load reaches them", lambda: sum(sleeps()) > before + 100)
            node = cluster.processes[1]
            cluster.stop(1)
        finally:
            bench.kill()
    require(node.returncode == 0, f"a stop under load has ended with {node.returncode}")


def main() -> None:
    quadraft, bench_http = sys.argv[1:]
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, quadraft, 1)
        check_bad_list(cluster)
        check_pinning(cluster)
    with contextlib.ExitStack() as stack:
        check_io_threads(Cluster(stack, quadraft, 1), bench_http)
    say("threads: ok")


if __name__ == "__main__":
    run_checks(main)
