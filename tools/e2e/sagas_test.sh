#!/bin/bash
# Sagas on real nodes end all done or all undone, against a service that loses calls, through kill -9.
#   sagas_test.sh QUADRAFT [TRANSFERS]
set -euo pipefail
exec python3 "$(dirname "$0")/lib/saga_checks.py" "$@"
