#!/bin/bash
# A short black-box run of the real binary: every fault a few times, then one measured failover, or the stages of an elastic cluster.
#   nemesis_test.sh NEMESIS QUADRAFT FLAG...
set -euo pipefail
# As the last word, --upgrade-from stands for the newest release.
if [ "${*: -1}" = --upgrade-from ]; then
  [ -x "${QUADRAFT_RELEASED_NEWEST:-}" ] || { echo "UNAVAILABLE: the program of the newest release is missing" && exit 0; }
  set -- "$@" "$QUADRAFT_RELEASED_NEWEST"
fi
folder="${TEST_TMPDIR:?}/cluster"
trap 'rm -f "$folder"/node-*/reserve' EXIT
if "$1" --quadraft "$2" --seed "${NEMESIS_SEED:-1}" --folder "$folder" "${@:3}"; then
  exit 0
fi
for log in "$folder"/node-*.log; do
  echo "== the end of $log"
  tail -n 20 "$log"
done
exit 1
