#!/bin/bash
# Runs a script of this folder as a test. In its arguments, TMP/ stands for the test's own folder.
#   short_run.sh SCRIPT ARGUMENT...
set -euo pipefail
arguments=("${@:2}")
exec "$(dirname "$0")/$1" "${arguments[@]/#TMP\//${TEST_TMPDIR:?}/}"
