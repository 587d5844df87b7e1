"""Generates a graph with igraph, and finds its communities. It needs Debian's own Python.

    /usr/bin/python3 igraph_oracle.py VERTICES STRAY_SHARE

It prints one JSON object. `edges` has pairs of vertices, and `communities` has the community that
igraph's label propagation finds for each vertex. The true communities have 20 to 200 vertices.
"""

import json
import random
import sys

import igraph  # type: ignore

EDGES_PER_VERTEX = 4


def main() -> None:
    vertices, stray_share = int(sys.argv[1]), float(sys.argv[2])
    random.seed(1)
    edges: list[tuple[int, int]] = []
    begin = 0
    while begin < vertices:
        size = min(vertices - begin, int(20 * 10 ** random.random()))
        community = igraph.Graph.Barabasi(size, EDGES_PER_VERTEX)
        edges += [(begin + one, begin + other) for one, other in community.get_edgelist()]
        begin += size
    graph = igraph.Graph(vertices, edges)
    # Each end of an edge moves by itself, so half the probability gives about that share of edges.
    graph.rewire_edges(stray_share / 2)
    found = graph.community_label_propagation()
    json.dump({"edges": graph.get_edgelist(), "communities": found.membership}, sys.stdout)


if __name__ == "__main__":
    main()
