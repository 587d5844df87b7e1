#!/bin/bash
# Runs each scenario with seeds that no earlier run is likely to have tried, and prints them.
#
#   new_seeds_test.sh QUADRAFT_SIM
#
# QUADRAFT_FIRST_SEED=N repeats the run that began with seed N. A violation also prints the command
# that replays its seed alone.
set -euo pipefail
sim=$1
first=${QUADRAFT_FIRST_SEED:-$((1000000 + $(od -An -N4 -tu4 /dev/urandom)))}
echo "The first seed is $first. To repeat this run, pass --test_env=QUADRAFT_FIRST_SEED=$first."

failed=0
# swarm SEEDS FLAGS...
swarm() {
  local seeds=$1
  shift
  echo "Seeds $first to $((first + seeds - 1)): $*"
  "$sim" swarm --first="$first" --seeds="$seeds" --jobs=2 "$@" || failed=1
}

swarm 100 --check-traces
for scenario in backups bulk cuts elastic elastic-rights extremes recovery restore rights; do
  swarm 11 --scenario="$scenario"
done
for scenario in cuts elastic recovery; do
  swarm 110 --scenario="$scenario" --short
done
exit "$failed"
