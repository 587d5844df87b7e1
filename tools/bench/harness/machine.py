"""The ports, folders, threads and processor time of this machine."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import socket
import tempfile
import threading
import time
import typing
from collections.abc import Callable, Iterable, Iterator, Sequence

from .checks import Failure

HOST = "127.0.0.1"
MB = 1 << 20
PORTS_SKIPPED_MAX = 1000
RESERVATIONS_MAX = 256
# Processes are quiet if they use less than this share of a core in each of so many seconds. A node
# begins its idle work about five seconds after a load.
QUIET_SHARE = 0.08
QUIET_SECONDS = 6
QUOTA_PERIOD_MICROSECONDS = 20_000

Item = typing.TypeVar("Item")
Result = typing.TypeVar("Result")


def ports_to_try() -> Iterator[int]:
    """QUADRAFT_BENCH_PORTS=FIRST-LAST confines the servers to a range. Port 0 is any free one."""
    first, _, last = os.environ.get("QUADRAFT_BENCH_PORTS", "0-0").partition("-")
    return itertools.cycle(range(int(first), int(last) + 1))


PORTS = ports_to_try()
RESERVATIONS: list[socket.socket] = []


def reserve_port(port: int) -> int:
    """Keeps the kernel from assigning a port to others. A server with SO_REUSEADDR can use it."""
    if len(RESERVATIONS) == RESERVATIONS_MAX:
        RESERVATIONS.pop(0).close()
    held = socket.socket()
    RESERVATIONS.append(held)
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind((HOST, port))
    return int(held.getsockname()[1])


def free_ports(count: int) -> list[int]:
    ports: list[int] = []
    for port in itertools.islice(PORTS, count + PORTS_SKIPPED_MAX):
        if port not in ports:
            with contextlib.suppress(OSError):
                ports.append(reserve_port(port))
        if len(ports) == count:
            return ports
    raise Failure(f"found only {len(ports)} of {count} free ports; see QUADRAFT_BENCH_PORTS")


def temporary_folder(stack: contextlib.ExitStack) -> pathlib.Path:
    parent = os.environ.get("TEST_TMPDIR") or os.environ.get("QUADRAFT_BENCH_DIR")
    return pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))


def cpu_seconds(pids: Iterable[int]) -> dict[int, float]:
    seconds = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            # This is the clock that clock_getcpuclockid(3) returns on Linux.
            seconds[pid] = time.clock_gettime(~pid << 3 | 2)
    return seconds


def await_quiet(pids: list[int], seconds_max: float) -> bool:
    """Waits until the processes have stopped working. Returns false if the time ran out first."""
    deadline, quiet = time.monotonic() + seconds_max, 0
    while pids and quiet < QUIET_SECONDS:
        if time.monotonic() >= deadline:
            return False
        before = cpu_seconds(pids)
        time.sleep(1)
        used = [seconds - before.get(pid, 0) for pid, seconds in cpu_seconds(pids).items()]
        quiet = quiet + 1 if max(used, default=0) < QUIET_SHARE else 0
    return True


def limit_processor(groups: contextlib.ExitStack, parent: pathlib.Path, cores: float, pid: int) -> None:
    """Moves the process into a new control group with this quota. It must end before `groups` closes."""
    group = parent / f"quadraft-{os.getpid()}-{pid}"
    group.mkdir()
    groups.callback(group.rmdir)
    quota = round(cores * QUOTA_PERIOD_MICROSECONDS)
    if (group / "cpu.max").exists():
        (group / "cpu.max").write_text(f"{quota} {QUOTA_PERIOD_MICROSECONDS}")
    else:
        (group / "cpu.cfs_period_us").write_text(str(QUOTA_PERIOD_MICROSECONDS))
        (group / "cpu.cfs_quota_us").write_text(str(quota))
    (group / "cgroup.procs").write_text(str(pid))


class Workers(typing.Generic[Result]):
    """Runs `work(item, stopping)` for each item on its own thread, until `stop` or the end of `stack`."""

    def __init__(
        self, stack: contextlib.ExitStack, work: Callable[[Item, threading.Event], Result], items: Sequence[Item]
    ) -> None:
        self.stopping = threading.Event()
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(items)))
        stack.callback(self.stopping.set)
        self.futures = [pool.submit(work, item, self.stopping) for item in items]

    def check(self) -> None:
        """Raises the error that has ended a worker, if there is one."""
        for future in self.futures:
            if future.done():
                future.result()

    def stop(self) -> list[Result]:
        self.stopping.set()
        return [future.result() for future in self.futures]
