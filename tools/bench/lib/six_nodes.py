"""The cluster of six nodes on which the scripts measure queries, and a simple data set for it."""

from harness import Cluster

SIX_NODES = (6, "--shards", "12", "--replicas", "3", "--fragment-cache-mb", "0")
ASKED_NODE = 1
KINDS = 20
STAR = "?item <urn:kind> ?kind ; <urn:price> ?price"


def moved_bytes(cluster: Cluster) -> float:
    """Returns what queries have sent to other nodes and got from them, wherever they have run."""
    names = ("quadraft_gathered_bytes_total", "quadraft_gather_sent_bytes_total")
    return sum(cluster.metric(node, name) for name in names for node in cluster.nodes())


def found_without_moves(cluster: Cluster, *flags: str) -> None:
    cluster.found(*SIX_NODES, *flags)
    cluster.text(ASKED_NODE, "POST", "/balance/pause")


def load_items(cluster: Cluster, items: range) -> None:
    path = cluster.folder / "items.nt"
    integer = "<http://www.w3.org/2001/XMLSchema#integer>"
    with open(path, "w", encoding="ascii") as file:
        for item in items:
            file.write(f"<urn:item:{item}> <urn:kind> <urn:kind:{item % KINDS}> .\n")
            file.write(f'<urn:item:{item}> <urn:price> "{item}"^^{integer} .\n')
    cluster.load(path)
