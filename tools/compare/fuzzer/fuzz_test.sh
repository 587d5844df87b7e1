#!/usr/bin/env bash
# A short run of tools/compare/fuzz, where Node.js and oxigraph are at hand (tools/test fetches it).
set -euo pipefail
here=tools/compare/fuzzer
# The tree that the test was built from: it has the packages.
modules=$(dirname "$(readlink -f "$here/main.mjs")")/../../../.quadraft/compare
if ! command -v node >/dev/null || [ ! -d "$modules/node_modules/oxigraph" ]; then
  echo "SKIPPED: Node.js or the npm package oxigraph is not there. Next: tools/compare/packages .quadraft/compare"
  exit 0
fi
exec node "$here/main.mjs" --modules "$modules" --engine "$here/engine" --queries 1500 --seed 1
