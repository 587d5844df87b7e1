#!/bin/bash
# Checks the run hashes of golden_hashes.txt.
#
#   golden_test.sh FILE [WRAPPER...] QUADRAFT_SIM
#
# A run depends on the bytes that Snappy writes, and FILE is recorded with Snappy 1.1 (Debian 12).
# With another release, the runs must instead repeat the hashes that a first process has written.
set -euo pipefail
file=$1
shift
if ! grep -qx '#define SNAPPY_MINOR 1' /usr/include/snappy-stubs-public.h; then
  echo "The hashes are recorded with another release of Snappy, so two processes are compared."
  own=$(mktemp)
  trap 'rm -f "$own"' EXIT
  cat "$file" >"$own"
  "${@: -1}" golden --file="$own" --rewrite >/dev/null
  if grep VIOLATION "$own"; then exit 1; fi
  file=$own
fi
"$@" golden --file="$file"
