#!/bin/bash
# What `quadraft gen` prints is taken by the programs that it is for, where they are installed.
#   gen_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/real_nodes.sh"
quadraft=$1
folder=${TEST_TMPDIR:?}/gen
mkdir -p "$folder"
PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}
export QUADRAFT_ENDPOINT=http://127.0.0.1:8001,http://127.0.0.1:8002,http://127.0.0.1:8003
checked=
for kind in systemd haproxy nginx prometheus grafana kubernetes bash zsh fish man; do
  "$quadraft" gen $kind >"$folder/$kind" || fail "gen $kind"
  [ -s "$folder/$kind" ] || fail "gen $kind prints nothing"
done
look() { # kind, program and its arguments
  command -v "$2" >/dev/null || return 0
  "${@:2}" >"$folder/$1.log" 2>&1 || fail "$2 refuses what gen $1 prints"
  checked+=" $1"
}
look haproxy haproxy -c -f "$folder/haproxy"
printf 'events {}\nhttp {\n%s\n}\n' "$(cat "$folder/nginx")" >"$folder/nginx.conf"
look nginx nginx -t -e "$folder/nginx.error" -g "pid $folder/nginx.pid;" -c "$folder/nginx.conf"
look prometheus promtool check config "$folder/prometheus"
"$quadraft" gen alerts --docs https://example.org >"$folder/alerts.yml" || fail "gen alerts"
cp core/alerts/testdata/*.yml "$folder"
look alerts promtool test rules "$folder/standard_test.yml" "$folder/language_test.yml"
# Panels and alerts ask for metrics that the manual has, and each alert for a page of it.
python3 - "$folder/grafana" "$folder/alerts.yml" <<'PY' || fail "what the panels and alerts ask for"
import json, re, sys
texts = [open(path).read() for path in sys.argv[1:]]
assert len(json.loads(texts[0])["panels"]) > 20
known = set(re.findall(r"^\| `(\w+)`", open("docs/metrics.md").read(), re.M)) | {"quadraft"}
asked = {re.sub(r"_(bucket|sum|count)$", "", name) for name in re.findall(r"\b(?:quadraft|process)_\w+", " ".join(texts))}
assert asked <= known, asked - known
for page, part in set(re.findall(r"example\.org/(\w+\.md)#([\w-]+)", texts[1])):
    heads = [re.sub(r"[^\w -]", "", head.lower()).replace(" ", "-") for head in re.findall(r"^#+ (.*)$", open("docs/" + page).read(), re.M)]
    assert part in heads, (page, part, heads)
PY
look bash bash -n "$folder/bash"
python3 -c 'import yaml' 2>/dev/null && look kubernetes python3 -c '
import sys, yaml
parts = list(yaml.safe_load_all(open(sys.argv[1])))
assert [p["kind"] for p in parts] == ["Service", "Service", "PodDisruptionBudget", "StatefulSet"], parts
shell = parts[-1]["spec"]["template"]["spec"]["containers"][0]["args"][0]
assert "1=quadraft-0.quadraft-nodes:7001,2=quadraft-1" in shell and "\n" not in shell, shell
' "$folder/kubernetes"
# Each page of the manual is without a warning.
if command -v groff >/dev/null; then
  groff -man -Tutf8 -ww "$folder/man" >/dev/null 2>"$folder/man.log"
  [ ! -s "$folder/man.log" ] || fail "groff warns of the man page"
  checked+=" man"
fi
if command -v systemd-analyze >/dev/null; then
  sed 's|/usr/bin/quadraft|/bin/true|; s|^\(User\|Group\)=.*|\1=root|; /^Documentation/d' "$folder/systemd" >"$folder/quadraft.service"
  systemd-analyze verify "$folder/quadraft.service" >"$folder/systemd.log" 2>&1 || fail "systemd refuses the unit"
  checked+=" systemd"
fi

# Completion, as a shell asks for it.
complete_line() { # words
  bash -c 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _quadraft; echo "${COMPREPLY[*]}"' _ "$folder/bash" "$@"
}
[ "$(complete_line quadraft bac)" = backup ] || fail "completion of a command: $(complete_line quadraft bac)"
[ "$(complete_line quadraft start --query-t)" = --query-timeout ] || fail "completion of a flag: $(complete_line quadraft start --query-t)"
echo "gen: ok; taken by their programs:$checked"
