#!/bin/bash
# A preallocated log through crashes, and the budgets of a running node.
#   disks_test.sh QUADRAFT
set -euo pipefail
exec python3 "$(dirname "$0")/lib/disk_checks.py" "$@"
