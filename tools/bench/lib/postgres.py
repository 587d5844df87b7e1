"""Runs a private PostgreSQL server with one session of psql, so that no driver is needed.

The server listens only on a socket in its own temporary folder.
"""

import contextlib
import csv
import io
import os
import pathlib
import pwd
import shutil
import signal
import stat
import subprocess
import tempfile
import time
import typing
from collections.abc import Iterable, Sequence

from harness import POLL_SECONDS, WAIT_SECONDS, Failure, require

END_OF_ANSWER = "end-of-answer"
# The data fits in memory. Compiling and parallel workers would only add processor time to short
# queries. Without workers and autovacuum, no process ends before its time has been counted.
SETTINGS = (
    "listen_addresses=",
    "shared_buffers=512MB",
    "work_mem=64MB",
    "random_page_cost=1.1",
    "jit=off",
    "max_parallel_workers_per_gather=0",
    "autovacuum=off",
    "timezone=UTC",
)


def find_programs() -> pathlib.Path | None:
    """Returns the folder of the programs that Debian or tools/test_services has installed."""
    for binaries in ("/usr/bin", os.environ.get("QUADRAFT_SERVERS", "/usr/bin")):
        if found := sorted(pathlib.Path(binaries).parent.glob("lib/postgresql/*/bin/initdb")):
            return found[-1].parent
    return None


def find_extended_programs(extension: str) -> pathlib.Path | None:
    """Returns the folder of conda-forge's programs, if tools/test_services gave them the extension."""
    if binaries := os.environ.get("QUADRAFT_SERVERS"):
        prefix = pathlib.Path(binaries).parent.parent / "conda/postgis"
        if (prefix / f"share/extension/{extension}.control").exists():
            return prefix / "bin"
    return None


def link_or_copy(source: str, target: str) -> None:
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def relocate_conda(prefix: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Copies an environment of conda to `folder`, whose path must not be longer than `prefix`."""
    for part in ("lib", "share"):
        shutil.copytree(prefix / part, folder / part, symlinks=True, copy_function=link_or_copy)
    # The programs contain the path of their installation. Slashes pad the new one to its length.
    old = os.fsencode(prefix)
    (folder / "bin").mkdir()
    for name in ("initdb", "postgres", "psql"):
        program = (prefix / "bin" / name).read_bytes()
        (folder / "bin" / name).write_bytes(program.replace(old, os.fsencode(folder).ljust(len(old), b"/")))
        (folder / "bin" / name).chmod(0o755)
    return folder / "bin"


def readable_programs(programs: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Copies the packages to `folder` if they were unpacked where others cannot reach them."""
    is_public = all(parent.stat().st_mode & stat.S_IXOTH for parent in programs.parents)
    if not is_public and (programs.parent / "conda-meta").is_dir():
        return relocate_conda(programs.parent, folder)
    if is_public or not programs.match("lib/postgresql/*/bin"):
        return programs
    prefix = programs.parents[3]
    for part in ("lib/postgresql", "share/postgresql"):
        shutil.copytree(prefix / part, folder / part, symlinks=True)
    return folder / programs.relative_to(prefix)


class Postgres:
    """Closing `stack` stops the server and removes its data."""

    def __init__(self, stack: contextlib.ExitStack, programs: pathlib.Path) -> None:
        self.stack, self.programs = stack, programs
        # A test's own folder has too long a path for a socket.
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))
        self.log = self.folder / "log"
        self.user = os.geteuid()
        # PostgreSQL refuses to run as root.
        if self.user == 0:
            self.user = pwd.getpwnam("nobody").pw_uid
            self.programs = readable_programs(programs, self.folder)
            os.chown(self.folder, self.user, -1)
        # The C locale sorts texts by their code points, as SPARQL does.
        initdb = self.spawn("initdb", "--locale=C", "--encoding=UTF8", "-U", "postgres", "-N")
        initdb.communicate()
        require(initdb.returncode == 0, f"initdb failed: {self.log.read_text()}")
        settings = (f"--{setting}" for setting in SETTINGS)
        self.server = self.spawn("postgres", "-k", str(self.folder), *settings)
        stack.callback(self.server.send_signal, signal.SIGQUIT)
        deadline = time.monotonic() + WAIT_SECONDS
        while "ready to accept connections" not in (log := self.log.read_text()):
            starting = self.server.poll() is None and time.monotonic() < deadline
            require(starting, f"PostgreSQL did not start: {log}")
            time.sleep(POLL_SECONDS)
        session = self.spawn("psql", "-Xqt", "--csv", "-v", "ON_ERROR_STOP=1", "-U", "postgres")
        stack.callback(session.kill)
        self.requests = typing.cast(typing.TextIO, session.stdin)
        self.answers = typing.cast(typing.TextIO, session.stdout)

    def spawn(self, program: str, *arguments: str) -> subprocess.Popen[str]:
        with open(self.log, "ab") as log:
            process = subprocess.Popen(
                [self.programs / program, *arguments],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=self.folder,
                env={"PGDATA": self.folder / "data", "PGHOST": self.folder},
                user=self.user,
                encoding="utf-8",
            )
        return self.stack.enter_context(process)

    def run_script(self, script: str) -> list[list[str]]:
        with contextlib.suppress(BrokenPipeError):
            self.requests.write(f"{script}\n\\echo {END_OF_ANSWER}\n")
            self.requests.flush()
        rows: list[list[str]] = []
        for row in csv.reader(self.answers):
            if row == [END_OF_ANSWER]:
                return rows
            rows.append(row)
        raise Failure(f"psql ended: {self.log.read_text()}")

    def execute(self, *statements: str) -> list[list[str]]:
        """Sends the statements as one request, which is one transaction, and returns their rows."""
        return self.run_script("\\;".join(statements) + ";")

    def copy(self, table: str, rows: Iterable[Sequence[str | None]]) -> None:
        text = io.StringIO()
        csv.writer(text, lineterminator="\n").writerows(rows)
        self.run_script(f"COPY {table} FROM STDIN (FORMAT csv);\n{text.getvalue()}\\.")

    def pids(self) -> list[int]:
        """Returns the server's processes, which do not include psql."""
        children = self.execute("SELECT pid FROM pg_stat_activity")
        return [self.server.pid, *(int(pid) for (pid,) in children)]
