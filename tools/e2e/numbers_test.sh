#!/bin/bash
# Numbers of any length and distant years on real nodes, judged by Python's decimal module.
#   numbers_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$(realpath "$1")
folder=$(mktemp -d "${TEST_TMPDIR:?}/numbers.XXXXXX")
trap end_processes EXIT

# With this little memory, the test's largest sorts move to temporary files.
found_cluster 1 --query-memory-mb 4
python3 "$(dirname "$0")/numbers_test.py" "$(url 1)" || fail "an answer differs from Python's"
echo "numbers: ok"
