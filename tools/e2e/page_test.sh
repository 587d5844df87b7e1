#!/bin/bash
# Runs the commands of one page of the manual on loopback, and compares their output with the page.
#   page_test.sh QUADRAFT PAGE
# shellcheck source=/dev/null
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/page_fixtures.sh"
page=$2
work=$(mktemp -d "${TEST_TMPDIR:?}/page.XXXXXX")
folder=$work
quadraft=$work/bin/quadraft
mkdir "$work/bin" "$work/steps"
ln -s "$(realpath "$1")" "$quadraft"
page_ports=$(python3 -B "$here/lib/manual.py" extract "$page" "$work/steps")
export PATH=$work/bin:$PATH HOME=$work CURL_HOME=$work
unset "${!QUADRAFT_@}"
cd "$work"
# An HTTP error fails the step, and curl connects only to loopback, whatever host a page names.
printf '%s\n' fail 'connect-to = "::127.0.0.1:"' 'noproxy = "*"' >.curlrc

# A step runs in this shell, so a command of it that fails ends the test here.
exec 3>&1
step=
finish() {
  if [ -n "$step" ]; then
    echo "FAILED: this step of $page, in line $(basename "$step" .sh):"
    cat "$step"
    echo "It printed:"
    cat "$work/output" "$work/difference"
    tail -n 20 "$folder"/*.log || true
  fi >&3 2>&3
  # shellcheck disable=SC2046 # Each process id is one argument.
  end_processes $(jobs -p)
}
trap finish EXIT

# The page's loops wait without a limit. This gives each step one.
deadline=$((SECONDS + 90))
sleep() {
  [ "$SECONDS" -lt "$deadline" ] || exit 1
  command sleep "$@"
}

run_step() { source "$step" >"$work/output" 2>&1 </dev/null; }
matches() {
  [ ! -e "${step%.sh}.expected" ] ||
    python3 -B "$here/lib/manual.py" compare "${step%.sh}.expected" "$work/output" >"$work/difference"
}

# The nodes of real_nodes.sh get the ports that the steps name.
free_ports() { echo "$page_ports"; }
new_cluster 3
fixture=$here/pages/$(basename "$page" .md).sh
[ ! -e "$fixture" ] || source "$fixture"
set_up

for step in "$work"/steps/*.sh; do
  deadline=$((SECONDS + 90))
  : >"$work/difference"
  prepare "$(cat "$step")" >"$work/output" 2>&1
  ! grep -E '(127\.0\.0\.1|localhost):[0-9]{1,4}([^0-9$]|$)' "$step" ||
    fail "the fixture must replace this port, which another program may use"
  if [ "$(cat "$step")" = "quadraft status" ]; then
    # A follower may lag and an election may be under way, so the status only has to settle.
    until run_step && matches; do sleep 0.2; done
  else
    run_step
    matches
  fi
done
step=
check_end
kill_nodes
echo "$page: ok after $SECONDS s"
