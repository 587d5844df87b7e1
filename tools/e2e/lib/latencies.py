"""Prints the median and the 99th percentile of one client's requests to one node, in milliseconds.

    latencies.py HOST:PORT KIND...

A kind is write (one quad), read (one subject), stale (the same, at most 10 s old) or scan (a stale
count of all quads).
"""

import http.client
import statistics
import sys
import time

REQUESTS = 60
LOOKUP = "SELECT ?b { <urn:account:%d> <urn:balance> ?b }"
KINDS = {
    "write": ("update", "", "INSERT DATA { <urn:account:%d> <urn:seen> [] }"),
    "read": ("query", "", LOOKUP),
    "stale": ("query", "?max-staleness=10000", LOOKUP),
    "scan": ("query", "?max-staleness=10000", "SELECT (COUNT(*) + %d AS ?n) { ?a <urn:balance> ?b }"),
}


def measure(connection: http.client.HTTPConnection, kind: str) -> str:
    form, parameters, text = KINDS[kind]
    headers = {"Content-Type": f"application/sparql-{form}"}
    times = []
    for number in range(REQUESTS):
        began = time.monotonic()
        connection.request("POST", "/sparql" + parameters, text % (number % 40), headers)
        answer = connection.getresponse()
        body = answer.read()
        if answer.status != 200:
            sys.exit(f"{kind}: {answer.status} {body.decode()}")
        times.append(1000 * (time.monotonic() - began))
    high = statistics.quantiles(times, n=100, method="inclusive")[98]
    return f"{kind} {statistics.median(times):.1f} {high:.1f}"


if __name__ == "__main__":
    node = http.client.HTTPConnection(sys.argv[1], timeout=30)
    print(*(measure(node, kind) for kind in sys.argv[2:]), sep="; ")
