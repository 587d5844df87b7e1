#!/usr/bin/env bash
# People's work with the console, in a real browser: each test/*_test.mjs on a cluster of its own.
#   browser_test.sh QUADRAFT QUADRAFT_SIM [PACKAGES NODE]
# With one shard it runs every file but shards_test.mjs. With several it runs that one, and of the others the cases in which
# the node's answers matter most. In the elastic variant, the node that serves the page holds no shard.
# CONSOLE_FILES="query import" and CONSOLE_CASES=REGEX choose others.
set -euo pipefail
source tools/e2e/lib/real_nodes.sh
quadraft=$PWD/$1 simulator=$PWD/$2
[ $# -ge 4 ] || skip "the console's packages are not there (tools/setup)"
command -v chromium >/dev/null || skip "chromium is not installed"
packages=$3 node=$4
trap end_processes EXIT

here=$PWD/tools/console
export CHROMIUM=${CHROMIUM:-$here/test/chromium}
mapfile -t files < <(find -L "$here" -type f -name '*.mjs')
if [ "$shards" -eq 1 ]; then
  names=$(basename -s _test.mjs "$here"/test/*_test.mjs | grep -vx shards)
  cases=.
else
  names="shards cluster query explore import validate login alerts applications merging protection manage workbench"
  # A case also runs if the name of its parent matches, and that is <root>.
  cases='^(?!.*(<root>|phone|million rows|large file|windows|tab|link brings|licences|markup|formulas|typing|going back|one-time codes|charts|open pages|is split|is drained|is finalized))'
fi
# Bazel's shards take the files in turn.
[ -z "${TEST_SHARD_STATUS_FILE:-}" ] || touch "$TEST_SHARD_STATUS_FILE"
turn=0
for name in ${CONSOLE_FILES:-$names}; do
  [ $((turn++ % ${TEST_TOTAL_SHARDS:-1})) -eq "${TEST_SHARD_INDEX:-0}" ] || continue
  folder=${TEST_TMPDIR:?}/console/$name
  # Nothing checks the screenshots, so only the variants of the long tier take them.
  shots=${TEST_UNDECLARED_OUTPUTS_DIR:-$folder}
  [ -z "$elastic" ] || shots=
  found_cluster 1
  # shellcheck disable=SC2016
  CONSOLE=$(url 1)/console/ QUADRAFT=$quadraft QUADRAFT_SIM=$simulator SHOTS=$shots \
    "$here/staged" "$packages" "${files[@]}" -- "$node" --test --test-concurrency=1 --test-name-pattern="${CONSOLE_CASES:-$cases}" "test/${name}_test.mjs" || fail "$name"
  kill_nodes
done
