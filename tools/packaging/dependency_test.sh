#!/bin/bash
# Another workspace builds on this one with the lines that the README gives. It can use every label and include every header
# of the released commits.
#   dependency_test.sh A_SCRIPT_OF_THE_TREE
set -euo pipefail
root=$(dirname "$(dirname "$(readlink -f "$1")")")
source "$root/tools/e2e/lib/real_nodes.sh"
[ -f "$root/WORKSPACE" ] || { echo "dependency: $root is no workspace: the test must run where the source tree is"; exit 1; }
command -v bazel >/dev/null || skip "bazel is not on the path"
folder=${TEST_TMPDIR:?}/dependency
mkdir -p "$folder/app"
commit=$(git -C "$root" rev-parse HEAD)
export HOME=${HOME:-/root}

python3 - "$root/README.md" "$folder/app" "file://$root" "$commit" <<'PY'
import re, sys
readme, app, remote, commit = sys.argv[1:]
text = open(readme).read()
for name, block in re.findall(r"```\w*\n# (WORKSPACE|\.bazelrc|BUILD\.bazel)\n(.*?)```", text, re.S):
    block = re.sub(r'remote = "[^"]*"', f'remote = "{remote}"', block)
    block = re.sub(r'commit = "[^"]*"', f'commit = "{commit}"', block)
    open(f"{app}/{name}", "w").write(block)
PY
# The READMEs of the released commits gave this line, and a workspace that still has it must keep working.
echo 'build --cxxopt=-std=c++20 --host_cxxopt=-std=c++20' >>"$folder/app/.bazelrc"
cat >"$folder/app/app.cc" <<'CC'
#include <iostream>

#include "core/raft/configuration.h"

int main() { std::cout << quadraft::raft::Describe(quadraft::raft::Configuration({quadraft::NodeId{1}, quadraft::NodeId{2}})) << "\n"; }
CC
cd "$folder/app"
# The server lives too briefly to gain from Java's optimising compiler, which doubles the processor time of the analysis.
run() { bazel --output_user_root="$folder/bazel" --host_jvm_args=-Xmx1g --host_jvm_args=-XX:TieredStopAtLevel=1 "$@"; }
trap 'run shutdown >/dev/null 2>&1 || true; chmod -R u+w "$folder/bazel" 2>/dev/null || true; rm -rf "$folder/bazel"' EXIT
run build --disk_cache="$HOME/.cache/quadraft-dependency" //:app @quadraft//sim/world >"$folder/log" 2>&1 || { tail -n 30 "$folder/log"; exit 1; }
[ "$(bazel-bin/app)" = "voters=(1 2)" ] || { echo "the program says $(bazel-bin/app)"; exit 1; }

# The labels are analysed here, and `tools/test` builds them: building them a second time would take an hour of processor time.
mapfile -t labels < <(sed 's|^|@quadraft|' "$root/third_party/released/labels")
mkdir released
"$root/tools/packaging/released_headers" | sed 's/.*/#include "&"/' >released/headers.cc
run query "kind(cc_library, set(${labels[*]}))" 2>"$folder/log" >"$folder/libraries" || { tail -n 30 "$folder/log"; exit 1; }
cat >released/BUILD.bazel <<BUILD
filegroup(name = "labels", testonly = True, srcs = [$(printf '"%s", ' "${labels[@]}")])
cc_library(name = "headers", testonly = True, srcs = ["headers.cc"], deps = [$(sed 's/.*/"&",/' "$folder/libraries")])
BUILD
run build --nobuild //released:labels >"$folder/log" 2>&1 || { tail -n 30 "$folder/log"; exit 1; }
run build --disk_cache="$HOME/.cache/quadraft-dependency" --output_groups=compilation_outputs //released:headers >"$folder/log" 2>&1 ||
  { tail -n 30 "$folder/log"; exit 1; }
echo "dependency: ok, with ${#labels[@]} labels and $(wc -l <released/headers.cc) headers"
