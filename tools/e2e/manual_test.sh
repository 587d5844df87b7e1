#!/bin/bash
# Checks the blocks of all pages of the manual, and runs those of the given pages, or else of all.
#   manual_test.sh QUADRAFT [PAGE...]
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
quadraft=$(realpath "$1")
pages=("${@:2}")
manual() { python3 -B "$here/lib/manual.py" "$@"; }
code=0

# The command must fail with that message in a manual whose only page has these lines.
rejects() { # COMMAND MESSAGE LINE...
  local root output
  root=$(mktemp -d "${TEST_TMPDIR:?}/faulty.XXXXXX")
  mkdir "$root/docs"
  printf '%s\n' "${@:3}" >"$root/docs/new.md"
  if output=$(cd "$root" && "$1" 2>&1) || [[ $output != *"$2"* ]]; then
    echo "FAILED: expected '$2' for a faulty page, but got: $output"
    code=1
  fi
}
check() { manual check "$quadraft"; }
run() { bash "$here/page_test.sh" "$quadraft" "${1:-docs/new.md}"; }

rejects check 'mark this block' '```' 'ls' '```'
rejects check 'mark this block' '```sh not-run=""' 'ls' '```'
rejects check 'put this block' 'Run this:' '' '    ls'
rejects check 'has a command' '```text' 'quadraft status' '```'
rejects check 'no flag --colour' '```sh not-run="Why."' 'ls | quadraft backup list x --colour' '```'
rejects check 'no command' '```sh' 'quadraft backup forget' '```'
rejects check 'no command' '```sh' 'quadraft member forget 1' '```'
rejects run 'error: 404' '```sh' 'curl -sS http://127.0.0.1:8001/missing' 'true' '```'

check || code=1
[ ${#pages[@]} != 0 ] || read -ra pages < <(manual list)
for page in "${pages[@]}"; do run "$page" || code=1; done
exit "$code"
