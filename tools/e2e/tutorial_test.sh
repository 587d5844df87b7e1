#!/bin/bash
# Runs the commands of docs/tutorial.md, except those that install, and compares their output with the page.
#   tutorial_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
helper=$(realpath "$(dirname "$0")/tutorial_test.py")
work=$(mktemp -d "${TEST_TMPDIR:?}/tutorial.XXXXXX")
folder=$work/quadraft-tutorial # The page makes it, and the nodes' logs are there.
mkdir "$work/bin" "$work/steps"
ln -s "$(realpath "$1")" "$work/bin/quadraft"
python3 "$helper" extract docs/tutorial.md "$shards" "$work/steps"
export PATH=$work/bin:$PATH HOME=$work
unset "${!QUADRAFT_@}"
cd "$work"

# A step runs in this shell, so a command of it that fails ends the test here.
exec 3>&1
step=
finish() {
  if [ -n "$step" ]; then
    echo "FAILED: this step of docs/tutorial.md:"
    cat "$step"
    echo "It printed:"
    cat "$work/output" "$work/difference"
    tail -n 20 "$folder"/*.log || true
  fi >&3 2>&3
  end_processes $(jobs -p)
}
trap finish EXIT

# The page's loops wait without a limit. This gives each step one.
sleep() {
  [ "$SECONDS" -lt "$deadline" ] || exit 1
  command sleep "$@"
}

run_step() {
  : >"$work/difference"
  source "$step" >"$work/output" 2>&1
}
matches() { python3 "$helper" compare "${step%.sh}.expected" "$work/output" >"$work/difference"; }

for step in "$work"/steps/*.sh; do
  deadline=$((SECONDS + 90))
  if [ "$(cat "$step")" = "quadraft status" ]; then
    # A follower may lag and an election may be under way, so the status only has to settle.
    until run_step && matches; do sleep 0.2; done
  else
    run_step
    matches
  fi
done
step=
[ -z "$(jobs -pr)" ] && [ ! -e "$folder" ] || fail "the tutorial leaves a node or its folder behind"
echo "tutorial: ok with --shards $shards"
