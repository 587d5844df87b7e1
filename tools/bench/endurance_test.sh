#!/bin/bash
# A brief endurance run finds no wrong answer, and reports all its faults. It does not judge the goals.
#   endurance_test.sh SCRIPT FLAG...
set -euo pipefail
[ -n "${QUADRAFT_RELEASED_NEWEST:-}" ] || { echo "UNAVAILABLE: the newest released program" && exit 0; }
# Bazel's PATH lacks the folders with mkfs.ext4 and the other programs for root.
export PATH=$PATH:/usr/sbin:/sbin
report=${TEST_UNDECLARED_OUTPUTS_DIR:?}
"$@" --released "$QUADRAFT_RELEASED_NEWEST" --report "$report" --triples 5000 --minutes 0.5 --interval 4 --rate 1
# The script is skipped without root.
[ "$(id -u)" -eq 0 ] || exit 0
for fault in upgrade kill pause "cut link" partition "full disk" join decommission; do
  grep -q "<td>$fault</td>" "$report/endurance.html" || { echo "the page lacks the fault $fault" && exit 1; }
done
