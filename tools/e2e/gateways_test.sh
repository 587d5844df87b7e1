#!/bin/bash
# The messages for Slack and PagerDuty have every field that the real Alertmanager sends for the same
# alert, and an SMS passes the real Kannel with the receiver of the manual.
#   gateways_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
enter_namespaces "$@"
needs prometheus-alertmanager bearerbox smsbox
begin_test gateways "$(readlink -f "$1")"

mock=http://127.0.0.1:9000
python3 "$here/lib/alerts/same_fields.py" 9000 "$folder" 2>"$folder/mock.log" &
cat >"$folder/manager.yml" <<END
route: {receiver: both, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers:
  - name: both
    slack_configs: [{api_url: '$mock/manager/slack', channel: '#ops', send_resolved: true}]
    pagerduty_configs: [{url: '$mock/manager/pagerduty', routing_key: KEY}]
END
# Debian's Alertmanager looks for its templates in /usr/share.
templates=/usr/share
[ -d /usr/share/prometheus/alertmanager ] || templates=$QUADRAFT_SERVERS/../share
# shellcheck disable=SC2016
unshare --mount sh -c 'mount --bind "$0" /usr/share && exec "$@"' "$templates" prometheus-alertmanager --config.file "$folder/manager.yml" \
  --storage.path "$folder/manager" --web.listen-address 127.0.0.1:9093 --cluster.listen-address= 2>"$folder/manager.log" &

cat >"$folder/kannel.conf" <<END
group = core
admin-port = 13000
admin-password = admin
smsbox-port = 13001

group = smsc
smsc = fake
port = 10000

group = smsbox
bearerbox-host = 127.0.0.1
sendsms-port = 13013

group = sendsms-user
username = quadraft
password = PASSWORD
concatenation = true
max-messages = 3
END
bearerbox -v 1 "$folder/kannel.conf" >"$folder/bearerbox.log" 2>&1 &
listens() { [ -n "$(ss -Hltn "sport = $1")" ]; }
eventually listens 13001
eventually listens 10000
smsbox -v 1 "$folder/kannel.conf" >"$folder/smsbox.log" 2>&1 &
# This is Kannel's own stand-in for a mobile network. It prints the messages that it gets.
"$(dirname "$(command -v bearerbox)")/../lib/kannel/test/fakesmsc" -H 127.0.0.1 -r 10000 -m 0 '1 2 text none' >"$folder/phone.log" 2>&1 &
eventually listens 13013

cat >"$folder/rules.yml" <<'END'
groups:
  - name: test
    rules:
      - {alert: Quads, expr: 'max(quadraft_store_quads) > 0', labels: {severity: critical}, annotations: {summary: '{{ $value }} quads & more'}}
END
cat >"$folder/receivers.yml" <<END
receivers:
  - {name: manager, kind: alertmanager, url: 'http://127.0.0.1:9093'}
  - {name: chat, kind: slack, url: '$mock/node/slack', channel: '#ops', link: 'http://127.0.0.1:8001/console/'}
  - {name: pager, kind: pagerduty, url: '$mock/node/pagerduty', routing_key: KEY, link: 'http://127.0.0.1:8001/console/'}
END
sed -n '/^  - name: kannel$/,/^```$/p' docs/operate/alert-notifications.md | sed '$d; s/kannel.example.org/127.0.0.1/' >>"$folder/receivers.yml"
run_node 1 --data "$folder/data" --alert-rules "$folder/rules.yml" --alert-receivers "$folder/receivers.yml"
ready http://127.0.0.1:8001

compare() { # STATE
  local service missing
  for service in slack pagerduty; do
    eventually test -s "$folder/manager.$service.$1" -a -s "$folder/node.$service.$1"
    missing=$(LC_ALL=C comm -23 "$folder/manager.$service.$1" "$folder/node.$service.$1")
    [ -z "$missing" ] || fail "the $1 message for $service lacks: $missing"
    echo "$service, $1: all $(wc -l <"$folder/manager.$service.$1") fields of Alertmanager are there"
  done
}
"$quadraft" update 'INSERT DATA { <urn:a> <urn:p> 1, 2 }' >/dev/null
compare firing
eventually grep -F '+15550100 text firing: 2 quads & more' "$folder/phone.log"
"$quadraft" update 'CLEAR ALL' >/dev/null
compare resolved
echo "gateways: ok"
