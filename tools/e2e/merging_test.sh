#!/bin/bash
# Three real sites merge a graph. lib/merging/checks.py describes the steps.
#   merging_test.sh QUADRAFT [faults]
set -euo pipefail
exec python3 -B "$(dirname "$0")/lib/merging/checks.py" "$@"
