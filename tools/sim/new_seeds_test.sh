#!/bin/bash
# Runs each scenario with seeds that no earlier build is likely to have tried, and prints them.
#
#   new_seeds_test.sh QUADRAFT_SIM
#
# The seeds follow from the program's checksum, so Bazel can keep the result until the program
# changes. QUADRAFT_FIRST_SEED=N repeats the run that began with seed N. A violation also prints the
# command that replays its seed alone.
set -euo pipefail
sim=$1
first=${QUADRAFT_FIRST_SEED:-$((1000000 + $(cksum <"$sim" | cut -d ' ' -f 1)))}
echo "The first seed is $first. To repeat this run, pass --test_env=QUADRAFT_FIRST_SEED=$first."

failed=0
# Every second seed of the default swarm takes the next scenario.
"$sim" swarm --first="$first" --seeds=330 --jobs=2 --check-traces || failed=1
"$sim" swarm --first="$first" --seeds=660 --jobs=2 --short || failed=1
# The runs of `log` are cheap, and their traces are held against the specification of Raft.
"$sim" swarm --scenario=log --first="$first" --seeds=165 --jobs=2 --check-traces || failed=1
"$sim" swarm --scenario=log --first="$first" --seeds=330 --jobs=2 --short || failed=1
exit "$failed"
