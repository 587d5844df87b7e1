"""Real nodes, clients and measurements for the benchmarks and the end-to-end tests.

    def main() -> None:
        options = Arguments(__doc__, "quadraft", rounds=3).parse()
        with running(options.quadraft, 1) as one, running(options.quadraft, 3) as three:
            times = compare(one, three, lambda it: it.cost(lambda: it.select(1, QUERY)), options.rounds, "query")
            require(times.median_ratio < 2, "three nodes take twice the processor time")

    run_checks(main)
"""
# flake8: noqa: F401

from .arguments import Arguments
from .checks import Failure, expect, report_goals, require, run_checks, say, skip
from .client import CONNECTION_ERRORS, NO_ANSWER, QUERY_HEADERS, UPDATE_HEADERS, WAIT_SECONDS
from .client import Answer, Client, Conflict, Headers, Json, basic_login, in_session, insist
from .cluster import PASSWORD, POLL_SECONDS, ZONES, Cluster, running
from .data import triple, write_numbers, write_random_texts, write_triples
from .links import Proxy, found_behind_proxies
from .machine import HOST, MB, Workers, await_quiet, cpu_seconds, free_ports, limit_processor, temporary_folder
from .measure import Comparison, bench_http, bench_writes, compare, compare_each, take_turns
