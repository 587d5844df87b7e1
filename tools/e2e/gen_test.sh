#!/bin/bash
# What `quadraft gen` prints is taken by the programs that it is for. systemd_test.sh, haproxy_test.sh and
# kubernetes_test.sh run nodes under the unit, behind HAProxy and from the manifests.
#   gen_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test gen "$1"
PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}:${QUADRAFT_SERVERS:+$QUADRAFT_SERVERS/../sbin}
export QUADRAFT_ENDPOINT=http://127.0.0.1:8001,http://127.0.0.1:8002,http://127.0.0.1:8003
checked=
for kind in systemd haproxy nginx prometheus grafana kubernetes bash zsh fish man markdown; do
  "$quadraft" gen $kind >"$folder/$kind" || fail "gen $kind"
  [ -s "$folder/$kind" ] || fail "gen $kind prints nothing"
done
for flags in '--pods 4 --keep-size' '--pods 2 --replicas 3'; do
  # shellcheck disable=SC2086 # These are several words.
  ! "$quadraft" gen kubernetes $flags >/dev/null 2>"$folder/refusal" && grep -q -- --pods "$folder/refusal" ||
    fail "gen kubernetes does not refuse $flags"
done
diff -u docs/commands.md "$folder/markdown" ||
  fail "docs/commands.md is out of date. Regenerate it: bazel run //tools:quadraft -- gen markdown >docs/commands.md"
have() { command -v "$1" >/dev/null || { skip_part "$1 is not installed"; return 1; }; }
look() { # kind, program and its arguments
  have "$2" || return 0
  "${@:2}" >"$folder/$1.log" 2>&1 || fail "$2 refuses what gen $1 prints"
  checked+=" $1"
}
look haproxy haproxy -c -f "$folder/haproxy"
plan_cluster 1
# `nginx -t` opens the port and makes its folders, so both have to be the test's own.
{
  echo 'events {} http { access_log off;'
  for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path $folder/nginx.$kind;"; done
  sed "s/listen 8000;/listen 127.0.0.1:${spare_ports[0]};/" "$folder/nginx"
  echo '}'
} >"$folder/nginx.conf"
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
for page, part in set(re.findall(r"example\.org/([\w-]+\.md)#([\w-]+)", texts[1])):
    heads = [re.sub(r"[^\w -]", "", head.lower()).replace(" ", "-") for head in re.findall(r"^#+ (.*)$", open("docs/" + page).read(), re.M)]
    assert part in heads, (page, part, heads)
PY
look bash bash -n "$folder/bash"
look zsh zsh -n "$folder/zsh"
look fish fish --no-execute "$folder/fish"
# Each page of the manual is without a warning.
if have groff; then
  groff -man -Tutf8 -ww "$folder/man" >/dev/null 2>"$folder/man.log"
  [ ! -s "$folder/man.log" ] || fail "groff warns of the man page"
  checked+=" man"
fi
if have systemd-analyze; then
  sed 's|/usr/bin/quadraft|/bin/true|; s|^\(User\|Group\)=.*|\1=root|; /^Documentation/d' "$folder/systemd" >"$folder/quadraft.service"
  systemd-analyze verify "$folder/quadraft.service" >"$folder/systemd.log" 2>&1 || fail "systemd refuses the unit"
  ! grep -F quadraft.service "$folder/systemd.log" || fail "systemd warns of the unit"
  checked+=" systemd"
fi

# Completion, as a shell asks for it.
complete_line() { # words
  bash -c 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _quadraft; echo "${COMPREPLY[*]}"' _ "$folder/bash" "$@"
}
completes() { # expected offers, words
  [ "$(complete_line quadraft "${@:2}")" = "$1" ] || fail "bash completes '${*:2}' to: $(complete_line quadraft "${@:2}")"
}
completes backup bac
completes backup help bac
completes --query-timeout start --query-ti
completes 'restore rekey' backup re
completes 'restore rekey' backup -e http : //n1 : 8001 re
completes '' backup create re # A file: the shell's default does that.
completes '' backup --data re
completes 'table tsv ttl trig' query -o t
completes query-timeout config explain query-ti
if have fish; then
  for pair in 'backup res=restore' 'query -o tt=ttl' 'config set query-ti=query-timeout'; do
    offers=$(HOME=$folder fish --no-config -c 'source $argv[1]; complete -C "quadraft $argv[2]"' "$folder/fish" "${pair%=*}" | cut -f 1)
    [ "$offers" = "${pair#*=}" ] || fail "fish completes '${pair%=*}' to: $offers"
  done
fi

# The help of each command ends with an example of that command.
for command in $("$quadraft" help | sed -n '/^Usage/,$s/^  \([a-z]*\)  .*/\1/p'); do
  [ "$command" != check ] || continue # It has a command line of its own.
  "$quadraft" help "$command" >"$folder/help" || fail "help $command"
  grep -q "quadraft $command\b" "$folder/help" && ! grep '^Example: ' "$folder/help" | grep -v "quadraft $command\b" || fail "the example in the help of $command"
done

# A node that asks for a login: `status` says so, and Prometheus gets in with its token.
pids=()
trap 'end_processes "${pids[@]}"' EXIT
QUADRAFT_ENDPOINT=$(url 1)
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE
found_cluster 1 --auth required
! "$quadraft" status >"$folder/status.log" 2>&1 || fail "status without a login succeeds"
grep -q 'needs a login' "$folder/status.log" && grep -q QUADRAFT_TOKEN "$folder/status.log" && ! grep -q unreachable "$folder/status.log" || fail "status without a login"
if have prometheus; then
  for _ in $(seq 100); do [ -s "$folder/data1/admin-token" ] && break; sleep 0.1; done
  QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") "$quadraft" token create prometheus >"$folder/it's a token" 2>"$folder/token.log" || fail "token create"
  "$quadraft" gen prometheus --token-file "$folder/it's a token" | sed 's/scrape_interval: .*/scrape_interval: 1s/' >"$folder/prometheus.yml"
  prometheus --config.file="$folder/prometheus.yml" --storage.tsdb.path="$folder/samples" --web.listen-address="127.0.0.1:${spare_ports[1]}" 2>"$folder/scrape.log" &
  pids+=($!)
  for _ in $(seq 200); do
    curl -fs "http://127.0.0.1:${spare_ports[1]}/api/v1/targets" >"$folder/targets.log" && grep -qE '"health":"(up|down)"' "$folder/targets.log" && break
    sleep 0.2
  done
  grep -q '"health":"up"' "$folder/targets.log" || fail "Prometheus does not scrape the node"
fi
echo "gen: ok; taken by their programs:$checked"
