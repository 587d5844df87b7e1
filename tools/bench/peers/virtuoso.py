"""Runs Debian's Virtuoso on loopback, as a peer for the benchmarks.

    with Virtuoso(folder, data.parent, sql_port, http_port) as server:
        seconds = server.load(parts_for_loaders(data))

It needs only the programs, and no system service: apt-get install virtuoso-opensource-7-bin
"""

import mmap
import pathlib
import shutil
import subprocess
import time
import urllib.parse

HOST = "127.0.0.1"
GRAPH = "urn:bench"
# Virtuoso silently cuts an answer at this many rows, whatever its settings say.
ROWS_MAX = 1 << 20
START_SECONDS_MAX = 120
STOP_SECONDS_MAX = 60
LOAD_SECONDS_MAX = 3600
EMPTY_GRAPH = b"# Empty NT\n"
FORM = "application/x-www-form-urlencoded"

# The buffers are those that Virtuoso's manual recommends for 4 GB of memory.
SETTINGS = """\
[Database]
DatabaseFile = virtuoso.db
ErrorLogFile = virtuoso.log
LockFile = virtuoso.lck
TransactionFile = virtuoso.trx
xa_persistent_file = virtuoso.pxa
TempStorage = TempDatabase
MaxCheckpointRemap = 2000

[TempDatabase]
DatabaseFile = virtuoso-temp.db
TransactionFile = virtuoso-temp.trx

[Parameters]
ServerPort = {host}:{sql_port}
DisableUnixSocket = 1
CheckpointInterval = 0
DirsAllowed = ., {data_folder}
NumberOfBuffers = 340000
MaxDirtyBuffers = 250000
MaxQueryMem = 2G
ThreadsPerQuery = 2

[HTTPServer]
ServerPort = {host}:{http_port}
ServerRoot = .
ServerThreads = 4

[SPARQL]
ResultSetMaxRows = {rows_max}
"""


class VirtuosoError(Exception):
    """Virtuoso is missing, or did not do what it was asked."""


def check_installed() -> None:
    if not shutil.which("virtuoso-t") or not shutil.which("isql-vt"):
        raise VirtuosoError("Virtuoso is missing; run: apt-get install virtuoso-opensource-7-bin")


def parts_for_loaders(data: pathlib.Path) -> list[pathlib.Path]:
    """Returns two halves of an N-Triples or N-Quads file, which stay beside it for the next call.

    A blank node's label holds only within one file, so a file with blank nodes stays whole.
    """
    halves = [data.with_suffix(f".half{number}{data.suffix}") for number in (1, 2)]
    if all(half.exists() for half in halves):
        return halves
    with open(data, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as text:
        if text[:2] == b"_:" or text.find(b"\n_:") >= 0 or text.find(b"> _:") >= 0:
            return [data]
        middle = text.find(b"\n", len(text) // 2) + 1
        for half, part in zip(halves, (slice(middle), slice(middle, None))):
            unfinished = half.with_suffix(".part")
            unfinished.write_bytes(text[part])
            unfinished.rename(half)
    return halves


def query_body(query: str) -> str:
    """Returns the form to post to /sparql. This version takes no query as a request's body.

    It also tells "a"^^xsd:string from "a", although they are one term, and the data has the latter.
    The form names the default graph, which would otherwise be the union of all graphs.
    """
    query = query.replace('"^^xsd:string', '"')
    return urllib.parse.urlencode({"query": query, "default-graph-uri": GRAPH})


class Virtuoso:
    """A server with its database in `folder`. It may load the files in `data_folder`."""

    def __init__(
        self, folder: pathlib.Path, data_folder: pathlib.Path, sql_port: int, http_port: int
    ) -> None:
        check_installed()
        self.folder, self.sql_port, self.http_port = folder, sql_port, http_port
        folder.mkdir(exist_ok=True)
        settings = SETTINGS.format(
            host=HOST,
            sql_port=sql_port,
            http_port=http_port,
            data_folder=data_folder.resolve(),
            rows_max=ROWS_MAX,
        )
        (folder / "virtuoso.ini").write_text(settings)
        self.log = folder / "output.log"
        self.process = self.spawn()

    def spawn(self) -> subprocess.Popen[bytes]:
        with open(self.log, "wb") as log:
            return subprocess.Popen(
                ["virtuoso-t", "+foreground", "+configfile", "virtuoso.ini"],
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def __enter__(self) -> "Virtuoso":
        self.wait_until_online()
        return self

    def wait_until_online(self) -> None:
        deadline = time.monotonic() + START_SECONDS_MAX
        while "Server online at" not in (output := self.log.read_text(errors="replace")):
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.stop()
                raise VirtuosoError(f"Virtuoso does not start:\n{output[-2000:]}")
            time.sleep(0.1)

    def restart(self) -> None:
        """Ends all running queries. A load has made a checkpoint, so its data stays."""
        self.process.kill()
        self.process.wait()
        (self.folder / "virtuoso.lck").unlink(missing_ok=True)
        self.process = self.spawn()
        self.wait_until_online()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def sql(self, *scripts: str) -> str:
        """Runs the scripts at the same time, with the login that every new database has."""
        command = ["isql-vt", f"{HOST}:{self.sql_port}", "dba", "dba", "VERBOSE=OFF", "BANNER=OFF"]
        clients = [
            subprocess.Popen(
                [*command, f"EXEC={script}"],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
            for script in scripts
        ]
        output = "".join(client.communicate(timeout=LOAD_SECONDS_MAX)[0] for client in clients)
        if "*** Error" in output or any(client.returncode != 0 for client in clients):
            raise VirtuosoError(f"{scripts[0]} failed: {output.strip()}")
        return output.strip()

    def load(self, parts: list[pathlib.Path]) -> float:
        """Loads the files with one bulk loader each, and returns the seconds that it took.

        The time includes the checkpoint, because a bulk load is not durable before it.
        """
        names = (str(part.resolve()).replace("'", "''") for part in parts)
        self.sql("".join(f"ld_add('{name}', '{GRAPH}');" for name in names))
        start = time.monotonic()
        self.sql(*["rdf_loader_run();"] * len(parts))
        self.sql("checkpoint;")
        seconds = time.monotonic() - start
        unloaded = "ll_state <> 2 OR ll_error IS NOT NULL"
        if errors := self.sql(f"SELECT ll_file, ll_error FROM DB.DBA.load_list WHERE {unloaded};"):
            raise VirtuosoError(f"Virtuoso did not load everything: {errors}")
        return seconds

    def disk_bytes(self) -> int:
        return sum((self.folder / f"virtuoso.{end}").stat().st_size for end in ("db", "trx"))
