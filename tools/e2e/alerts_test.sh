#!/bin/bash
# Alerts of real nodes reach a real Alertmanager, a real mail server and mocks of the others, once, while the leader is killed.
#   alerts_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test alerts "$1"
PATH=$PATH:${QUADRAFT_SERVERS:-}
export PYTHONPATH=${QUADRAFT_SERVERS:-/usr/bin}/../lib/python3/dist-packages
if ! command -v prometheus-alertmanager >/dev/null || ! python3 -c 'import aiosmtpd.controller' 2>/dev/null; then
  skip "Alertmanager or aiosmtpd is not there (tools/test_services fetches them)"
fi
# Debian's Alertmanager looks for its templates in /usr/share. One that is only unpacked gets them there in a mount namespace of its own.
apart=()
if [ ! -d /usr/share/prometheus/alertmanager ]; then
  # shellcheck disable=SC2016
  apart=(unshare --map-root-user --mount sh -c 'mount --bind "$0" /usr/share && exec "$@"' "$QUADRAFT_SERVERS/../share")
  "${apart[@]}" true || skip "without user namespaces, prometheus-alertmanager has to be installed"
fi
plan_cluster 3
export QUADRAFT_ENDPOINT=$all
web=http://127.0.0.1:${spare_ports[0]} starttls=${spare_ports[1]} implicit=${spare_ports[2]} plain=${spare_ports[3]} silent=${spare_ports[4]} manager=127.0.0.1:${spare_ports[5]}
pids=()
trap 'end_processes "${pids[@]}"' EXIT

soon() { # a command that has to succeed
  for _ in $(seq 300); do
    "$@" >"$folder/soon.log" 2>&1 && return
    sleep 0.3
  done
  fail "$*; heard: $(cat "$folder/heard")"
}
heard() { for line in "$@"; do soon grep -qxF "$line" "$folder/heard"; done; }
listed() { "$quadraft" alerts list >"$folder/list.log" && grep -qE "$1" "$folder/list.log"; }
leaders_are_spread() {
  for node in "${nodes[@]}"; do curl -fsS "http://$(http "$node")/drain" | grep -oP '"leads": ?\K\d+'; done |
    sort -n | awk 'NR == 1 { least = $1 } { most = $1; all += $1 } END { exit !(all > '"$shards"' && most - least <= 1) }'
}

"$quadraft" cert "$folder/certs" mail 127.0.0.1 >/dev/null
python3 "$(dirname "$0")/lib/alerts/receivers.py" "$folder" "$folder"/certs/mail.{crt,key} "${spare_ports[@]:0:5}" 2>"$folder/receivers.log" &
pids+=($!)
cat >"$folder/manager.yml" <<END
route: {receiver: web, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: web, webhook_configs: [{url: '$web/alertmanager'}]}]
END
"${apart[@]}" prometheus-alertmanager --config.file "$folder/manager.yml" --storage.path "$folder/manager" --web.listen-address "$manager" \
  --cluster.listen-address= 2>"$folder/manager.log" &
pids+=($!)
heard ready
soon curl -fsS "http://$manager/-/ready"

cat >"$folder/rules.yml" <<'END'
groups:
  - name: test
    rules:
      - alert: Quads
        expr: max(quadraft_store_quads) > 0
        labels: {severity: critical}
        annotations: {summary: '{{ $value }} quads in <Köln> & Zürich'}
      - {alert: Down, expr: up == 0, labels: {severity: critical}}
      - {alert: Alone, expr: max(quadraft_raft_has_leader) == 0, for: 10s} # One sample may fall into an election.
END
if command -v promtool >/dev/null; then
  promtool check rules "$folder/rules.yml" >"$folder/promtool.log" || fail "promtool"
else
  skip_part "promtool is not there (tools/test_services fetches it)"
fi
mail="kind: mail, from: quadraft@example.org" login="user: node, password: SECRET" never="match: '{never=\"so\"}'"
cat >"$folder/receivers.yml" <<END
receivers:
  - {name: dead, kind: webhook, url: 'http://127.0.0.1:$silent/SECRET'}
  - {name: manager, kind: alertmanager, url: 'http://$manager'}
  - {name: hook, kind: webhook, url: '$web/hook', secret: whsec_U0VDUkVU}
  - {name: chat, kind: slack, url: '$web/chat/SECRET'}
  - {name: pager, kind: pagerduty, url: '$web/pager', routing_key: SECRET, match: '{severity="critical"}'}
  - name: sms
    kind: sms
    url: $web/sms
    user: account
    password: SECRET
    send_resolved: false
    headers: {Content-Type: application/x-www-form-urlencoded}
    body: 'To=%2B15550100&Body={{ .Status }}+{{ .Annotations.summary | urlquery }}'
  - {name: mail, $mail, $login, server: '127.0.0.1:$starttls', to: [gone@example.org, grey@example.org, ops@example.org]}
  - {name: implicit, $mail, $never, $login, server: '127.0.0.1:$implicit', tls: implicit, to: b@example.org}
  - {name: plain, $mail, $never, server: '127.0.0.1:$plain', tls: none, to: c@example.org}
  - {name: no-tls, $mail, $never, $login, server: '127.0.0.1:$plain', to: d@example.org}
  - {name: other-name, $mail, $never, $login, server: 'localhost:$starttls', to: d@example.org}
  - {name: bad-login, $mail, match: '{alertname="Quads"}', user: node, password: wrong, server: '127.0.0.1:$starttls', to: d@example.org}
END
echo "X-Key: SECRET" >"$folder/headers"
found_cluster 3 --tls-ca "$folder/certs/ca.crt" --alert-rules "$folder/rules.yml" --alert-receivers "$folder/receivers.yml" \
  --trace-endpoint "$web" --trace-headers "$folder/headers" --trace-ppm 1000000
soon "$quadraft" alerts silence Down 'instance=~node-.*' --for 1h --comment maintenance -o json
silence=$(cut -d'"' -f4 "$folder/soon.log")
refused "nor the name of a rule" alerts silence Dwon

# A change of the leader would end the repetition of the deferred mail. Classic shards move theirs soon after the start.
[ "$shards" = 1 ] || [ -n "$elastic" ] || soon leaders_are_spread
"$quadraft" update 'INSERT DATA { <a:a> <a:b> "SECRET", 2 }' >/dev/null
title="Quads (quadraft): 2 quads in <Köln> & Zürich" escaped="Quads (quadraft): 2 quads in &lt;Köln&gt; &amp; Zürich"
heard "alertmanager firing Quads" "hook firing Quads" "chat danger [FIRING] $escaped" "pager trigger Quads" \
  "sms +15550100 firing 2 quads in <Köln> & Zürich" "mail ops@example.org new [FIRING] $title"
soon listed '^firing +Quads .* chat, hook, mail, manager, pager, sms '
soon grep -E '^SECRET .*"name":"(commit|update of one shard)"' "$folder/traces"
if grep -q '.SECRET' "$folder/traces"; then fail "a literal is in a trace"; fi

"$quadraft" alerts test implicit plain >/dev/null || fail "alerts test"
heard mail\ {b,c}"@example.org new [FIRING] QuadraftTest (quadraft): A test from node-1"
refused "does not offer STARTTLS" alerts test no-tls
refused "cannot begin TLS with localhost" alerts test other-name
refused "has no receiver nobody" alerts test nobody

"$quadraft" backup create "$folder/backups" >/dev/null || fail "backup"
soon bash -c "curl -fsS http://$(http 2)/metrics | grep '^quadraft_backup_last_timestamp_seconds [1-9]'"

# A file that is wrong changes nothing.
cp "$folder/rules.yml" "$folder/good.yml"
echo "      - {alert: Wrong, expr: 'rate(up)'}" >>"$folder/rules.yml"
refused "rules[.]yml: line 10: expr: at character 8" config reload
{ cat "$folder/good.yml"; echo "      - {alert: Typo, expr: quadraft_quadz > 0}"; } >"$folder/rules.yml"
for node in "${nodes[@]}"; do
  [[ $("$quadraft" config reload -e "$(http $node)") == $'changed: alert-rules\n'* ]] || fail "reload"
done
echo "alert-rules = [\"standard\", \"$folder\"]" >"$folder/node.toml"
refused "cannot be read" config check "$folder/node.toml"

# The recipient that was deferred gets the mail later, by itself. A wrong password was not sent again meanwhile.
heard "mail grey@example.org new [FIRING] $title"
[ "$(wc -l <"$folder/wrong-logins")" = 1 ] || fail "a wrong password was sent again"
refused "refused the login: 535" alerts test bad-login

leader=$("$quadraft" alerts list | awk 'NR == 1 { print $2 }')
stop_node "$leader" KILL
soon listed "^firing, silenced +Down +node-$leader "
cat "$folder/list.log"
[[ $("$quadraft" alerts rules) == *"no node has samples of quadraft_quadz" ]] || fail "the new rule"
"$quadraft" update 'CLEAR ALL' >/dev/null
heard "alertmanager resolved Quads" "hook resolved Quads" "chat good [RESOLVED] $escaped" "pager resolve Quads" \
  "mail grey@example.org ops@example.org reply [RESOLVED] $title"
if grep -E 'Down|^sms .* resolved' "$folder/heard"; then fail "that should not have been told"; fi
[ -z "$(sort "$folder/heard" | uniq -d)" ] || fail "told twice: $(sort "$folder/heard" | uniq -d)"
"$quadraft" alerts unsilence "$silence" >/dev/null
heard "hook firing Down"
soon listed '^dead +webhook +0 +[1-9]'

# Only the live node with the lowest number remains. Afterwards all but one of the others return.
live=("${!node_pids[@]}")
for node in "${live[@]:1}"; do stop_node "$node" KILL; done
heard "hook firing Alone"
listed "stands in" || fail "the list without a quorum"
for node in "$leader" "${live[@]:2}"; do start_node "$node"; done
heard "hook resolved Alone"
if grep 'pager.*Alone' "$folder/heard"; then fail "the pager is for critical alerts"; fi

"$quadraft" debug zip "$folder/all.zip" >/dev/null
python3 -m zipfile -e "$folder/all.zip" "$folder/bundle"
grep -rq 'alert \[FIRING\] Alone' "$folder"/bundle/*/log.txt || fail "the bundle should have the logs"
if grep -r SECRET "$folder/bundle" "$folder"/[1-4].log; then fail "a secret was written down"; fi
cat "$folder/heard"
echo "alerts: ok"
