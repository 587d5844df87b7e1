#!/bin/bash
# The first tier has a swarm for every scenario of the simulator.
#   scenarios_test.sh QUADRAFT_SIM SCENARIO...
set -euo pipefail
diff <("$1" list | sed -n '/^scenarios$/,/^faults$/s/^  \([^:]*\):.*/\1/p' | sort) <(printf '%s\n' "${@:2}" | sort) || {
  echo "SWARM_SEEDS in tools/sim/BUILD.bazel must name exactly the scenarios that \`quadraft-sim list\` prints"
  exit 1
}
