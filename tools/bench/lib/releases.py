"""Starts clusters from the folders of released programs, and checks that their data is kept."""

import hashlib
import pathlib
import subprocess
from collections.abc import Callable

from harness import HOST, UPDATE_HEADERS, Cluster, in_session, require

FOUNDERS = (1, 2, 3)
PROGRAM_VARIABLES = {"cc73618": "QUADRAFT_RELEASED", "eacbf9c": "QUADRAFT_RELEASED_WITH_SHARDS"}
LOAD_GRAPH = "<urn:under-load>"
GROW_PATH = "/cluster/grow?replicas=3"

# Checks that a node still has the accounts and the sessions of the folders.
RecordCheck = Callable[[int], None]


def digest(cluster: Cluster, node: int) -> str:
    """Returns a hash of the canonical dataset without the writers' graph."""
    export = cluster.text(node, "GET", "/store", headers={"Accept": "application/n-quads"})
    kept = (line for line in export.split("\n") if not line.endswith(f"{LOAD_GRAPH} ."))
    dump = cluster.folder / "dump.nq"
    dump.write_text("\n".join(kept))
    canonical = cluster.run("convert", str(dump), "--to", "canonical") + "\n"
    return hashlib.sha256(canonical.encode()).hexdigest()[:8]


def repeat_in_session(cluster: Cluster, node: int, session: str, number: int, update: str) -> None:
    headers = UPDATE_HEADERS | in_session(session, number)
    answer = cluster.call(node, "POST", "/sparql", update, headers)
    require(answer.outcome == "repeated", f"node {node} has forgotten an old update: {answer}")


def unpack_archive(cluster: Cluster, archives: pathlib.Path, name: str) -> RecordCheck:
    base = archives / name
    subprocess.run(["tar", "-C", cluster.folder, "-xf", f"{base}.tar.zst"], check=True)
    if base.with_suffix(".login").exists():
        cluster.login = base.with_suffix(".login").read_text().strip()
    for node in FOUNDERS:
        cluster.flags[node] = cluster.peer_flags(FOUNDERS)
        cluster.start(node)
    cluster.wait_until_ready()

    def check(node: int) -> None:
        if not base.with_suffix(".answers").exists():
            session = (base.parent / "session").read_text().strip()
            repeat_in_session(cluster, node, session, 5, (base.parent / "update.ru").read_text())
            return
        # The first shard has a new group now, and the shards report their sizes with a delay.
        requests = cluster.folder / "answers"
        requests.write_text(base.with_suffix(".answers").read_text().replace('"group": 1, ', ""))
        command = [str(archives / "answers"), str(requests), f"http://{HOST}:{cluster.http_ports[node]}"]

        def answers_alike() -> bool:
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            require(done.returncode == 0, done.stdout + done.stderr)
            return True

        cluster.wait_for(f"node {node} answers as the release did", answers_alike)

    return check
