#!/bin/bash
# A real node pins its threads, and uses its I/O threads only under load.
#   threads_test.sh QUADRAFT BENCH_HTTP
set -euo pipefail
exec python3 "$(dirname "$0")/lib/thread_checks.py" "$@"
