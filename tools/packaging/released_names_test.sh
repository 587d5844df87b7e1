#!/bin/bash
# Every released header exists or is forwarded. Bazel has analysed the released labels before this runs.
#   released_names_test.sh A_SCRIPT_OF_THE_TREE
set -euo pipefail
cd "$(dirname "$(readlink -f "$1")")/.."
headers=$(tools/packaging/released_headers)
status=0
for header in $headers; do
  [ -f "$header" ] || grep -qF "\"$header\":" third_party/released/moved.bzl || { echo "the header $header is gone" && status=1; }
done
exit $status
