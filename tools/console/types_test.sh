#!/usr/bin/env bash
# The console's sources have the types that they say, and the whole bundle stays small enough to load at once.
set -euo pipefail
if [ $# -eq 0 ]; then
  echo "SKIPPED: the console's packages are not there (tools/setup)"
  exit 0
fi
packages=$1 node=$2
here=$PWD/tools/console
bytes_max=1000000 # Compressed.
mapfile -t files < <(find -L "$here" -type f -not -name '*.sh' -not -path '*/node_modules/*')
# shellcheck disable=SC2016
"$here/staged" "$packages" "${files[@]}" -- bash -c '
  set -euo pipefail
  "$1" node_modules/typescript/bin/tsc -p .
  "$1" build.mjs out
  bytes=$(cat out/* | gzip -9 | wc -c)
  echo "console: $bytes bytes compressed"
  [ "$bytes" -le "$2" ] || { echo "console: that is more than $2" >&2; exit 1; }
' - "$node" "$bytes_max"
