"""Digests by which the scripts compare a cluster's data with a file or with another cluster's."""

import hashlib
from collections.abc import Iterable

from harness import Cluster, require


def digest_of(lines: Iterable[bytes]) -> str:
    """Returns a digest of N-Quads without blank nodes, which does not depend on their order."""
    total = sum(int.from_bytes(hashlib.sha256(line).digest(), "big") for line in lines)
    return f"{total % (1 << 256):064x}"[:16]


def exported_digest(cluster: Cluster, node: int, path: str = "/store") -> str:
    headers = {"Accept": "application/n-quads"}
    with cluster.request(node, "GET", path, headers=headers) as export:
        require(export.status == 200, f"the export at node {node} has the status {export.status}")
        return digest_of(export)
