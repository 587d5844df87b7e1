"""Prints the median and the 99th percentile of one client's requests to one node, in milliseconds.

    latencies.py HOST:PORT KIND...

A kind is write (one quad), read (one subject), stale (the same, at most 10 s old) or scan (a stale
count of all quads).
"""

import pathlib
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).parents[2] / "bench"))
from harness import Client  # noqa: E402

REQUESTS = 60
LOOKUP = "SELECT ?b { <urn:account:%d> <urn:balance> ?b }"
KINDS = {
    "write": ("update", "", "INSERT DATA { <urn:account:%d> <urn:seen> [] }"),
    "read": ("query", "", LOOKUP),
    "stale": ("query", "?max-staleness=10000", LOOKUP),
    "scan": ("query", "?max-staleness=10000", "SELECT (COUNT(*) + %d AS ?n) { ?a <urn:balance> ?b }"),
}


def measure(client: Client, kind: str) -> str:
    form, parameters, text = KINDS[kind]
    headers = {"Content-Type": f"application/sparql-{form}"}
    times = []
    for number in range(REQUESTS):
        began = time.monotonic()
        client.call("POST", "/sparql" + parameters, text % (number % 40), headers).must(200)
        times.append(1000 * (time.monotonic() - began))
    high = statistics.quantiles(times, n=100, method="inclusive")[98]
    return f"{kind} {statistics.median(times):.1f} {high:.1f}"


if __name__ == "__main__":
    node = Client(sys.argv[1], timeout=30)
    print(*(measure(node, kind) for kind in sys.argv[2:]), sep="; ")
