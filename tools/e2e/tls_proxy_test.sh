#!/bin/bash
# Transactions, URLs and cookies work through the generated nginx and HAProxy when those end TLS.
#   tls_proxy_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
needs nginx haproxy
begin_test tls-proxy "$1"
proxies=()
trap 'end_processes "${proxies[@]}"' EXIT

found_cluster 3
for node in "${nodes[@]}"; do eventually is_finalized "$node"; done
"$quadraft" cert "$folder/ca" proxy 127.0.0.1 >/dev/null
cat "$folder"/ca/proxy.{crt,key} >"$folder/proxy.pem"
export CURL_CA_BUNDLE=$folder/ca/ca.crt
nginx=127.0.0.1:${spare_ports[0]} haproxy=127.0.0.1:${spare_ports[1]}
{
  echo "daemon off; master_process off; pid $folder/nginx.pid; events {} http { access_log off;"
  echo "ssl_certificate $folder/proxy.pem; ssl_certificate_key $folder/proxy.pem;"
  for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path $folder/nginx.$kind;"; done
  "$quadraft" gen nginx -e "$all" | sed "s/listen 8000;/listen $nginx ssl;/"
  echo '}'
} >"$folder/nginx.conf"
"$quadraft" gen haproxy -e "$all" | sed "s|bind :8000|bind $haproxy ssl crt $folder/proxy.pem|" >"$folder/haproxy.conf"
nginx -e "$folder/nginx.log" -c "$folder/nginx.conf" &
proxies+=($!)
haproxy -db -n 100 -f "$folder/haproxy.conf" >"$folder/haproxy.log" 2>&1 &
proxies+=($!)

# Prints the URL for the updates of a new transaction.
begin() { curl -fsS -X POST -o /dev/null -w '%header{location}?action=UPDATE' "$1/repositories/ds/transactions"; }
# Sends one update to each URL, on one connection, and prints the statuses.
put() {
  curl -sS -X PUT -H 'Content-Type: application/sparql-update' -d 'INSERT DATA { [] <urn:p> 1 }' \
    -w '%{stderr}%{http_code} ' "$@" 2>&1 >/dev/null
}
describes() { curl -s -H 'Accept: application/n-triples' "https://$2/sparql" | grep "#endpoint> <$1://$2/sparql>" >/dev/null; }

for kind in nginx haproxy; do
  ready "https://${!kind}"
  update=$(begin "https://${!kind}")
  [[ $update == "https://${!kind}/"* ]] || fail "$kind sends the client to $update"
  [ "$(put "$update" "$update" "$update")" = '200 200 200 ' ] || fail "$kind: equal updates on one connection are refused"
  [ "$(put "$update")" = '409 ' ] || fail "$kind: an update that the client may have sent again is done twice"
  describes http "${!kind}" || fail "$kind changes the nodes' URLs without the setting"
  # No poll may wait for as long as the proxy does.
  limit=$(sed -nE 's/.*(proxy_read_timeout|timeout server) ([0-9]+)s.*/\2/p' "$folder/$kind.conf")
  [ "$(curl -s -o /dev/null -w '%{http_code}' "https://${!kind}/changes?wait=$limit")" = 400 ] || fail "$kind ends a long poll"
done
update=$(begin "$(url 1)")
[ "$(put -H 'Quadraft-Connection: client 1' "$update" "$update")" = '200 409 ' ] || fail "an update that a proxy has sent again is done twice"

echo 'a password that is long enough' >"$folder/password"
"$quadraft" user add root --role admin --password-file "$folder/password" -e "$all" >/dev/null
kill_nodes
for node in "${nodes[@]}"; do start_node "$node" --trust-forwarded-proto; done
nodes_ready
for kind in nginx haproxy; do eventually describes https "${!kind}"; done
"$quadraft" config set auth required -e "$all" >/dev/null
eventually curl -fs -o /dev/null -c "$folder/cookies" -D "$folder/login.log" \
  --json "{\"user\": \"root\", \"password\": \"$(cat "$folder/password")\"}" "https://$nginx/login"
grep -qi '^set-cookie: __Host-quadraft-session=.*Secure' "$folder/login.log" || fail "the cookie is not bound to TLS"
eventually curl -fs -o /dev/null -b "$folder/cookies" "https://$nginx/status"

# A stream checks its cookie again while it runs.
curl -sN -b "$folder/cookies" -H 'Accept: text/event-stream' "https://$nginx/changes" >"$folder/stream.log" &
proxies+=($!)
eventually test -s "$folder/stream.log"
export QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password
"$quadraft" token create another -e "$all" >/dev/null
"$quadraft" update 'INSERT DATA { <urn:streamed> <urn:p> 1 }' -e "$all" >/dev/null
eventually grep -q urn:streamed "$folder/stream.log"
echo "tls proxy: ok"
