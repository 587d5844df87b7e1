#!/bin/bash
# Debian's nginx checks passwords, and names its users to real nodes with a client certificate.
# In a classic cluster, node 3 is a witness.
#   auth_proxy_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test proxy "$1"
nginx=
trap 'end_processes $nginx' EXIT
PATH=$PATH:/usr/sbin:${QUADRAFT_SERVERS:+$QUADRAFT_SERVERS/../sbin}
command -v nginx >/dev/null || skip "this test needs nginx (tools/test_services fetches it)"
scheme=https
plan_cluster 3

"$quadraft" cert "$folder" node 127.0.0.1 db.example.org >/dev/null
for client in gateway carol; do "$quadraft" cert "$folder" $client >/dev/null; done
"$quadraft" cert "$folder/other" gateway >/dev/null
export CURL_CA_BUNDLE=$folder/ca.crt QUADRAFT_TLS_CA=$folder/ca.crt
tls=(--tls-cert "$folder/node.crt" --tls-key "$folder/node.key")
start_refused 'needs --tls-client-ca' "${tls[@]}" --auth-proxy gateway
tls+=(--tls-client-ca "$folder/ca.crt" --tls-client-cert optional --peer-ca "$folder/ca.crt")
start_refused 'no name of a header' "${tls[@]}" --auth-proxy gateway --auth-proxy-user-header 'X User:'

cluster_flags=("${tls[@]}" --auth required --audit changes --auth-proxy gateway
  --auth-proxy-groups-header X-Forwarded-Groups)
[ -n "$elastic" ] || cluster_flags+=(--founding-witness 3)
for node in "${nodes[@]}"; do start_node "$node"; done
# A witness is never ready.
nodes_ready 1 2
add_root
QUADRAFT_ENDPOINT=$(url 1)
export QUADRAFT_ENDPOINT
as_root group add staff --role writer >/dev/null
as_root user add gateway --role admin >/dev/null
as_root user add olga --role operator >/dev/null

# nginx reaches node N at its port N. It runs as one process, so that killing it leaves no worker.
printf '%s:{PLAIN}at-nginx\n' alice bob olga root >"$folder/htpasswd"
via() { echo "http://127.0.0.1:${spare_ports[$1]}"; }
{
  echo "daemon off; master_process off; pid $folder/nginx.pid; events {} http { access_log off;"
  for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path $folder/nginx.$kind;"; done
  # shellcheck disable=SC2016 # These are nginx's variables.
  echo 'map $remote_user $groups { alice "staff, others"; default ""; }'
  for node in "${nodes[@]}"; do
    cat <<END
server {
  listen 127.0.0.1:${spare_ports[node]};
  location / {
    auth_basic QuadRaft;
    auth_basic_user_file $folder/htpasswd;
    proxy_set_header X-Forwarded-User \$remote_user;
    proxy_set_header X-Forwarded-Groups \$groups;
    proxy_pass $(url "$node");
    proxy_ssl_certificate $folder/gateway.crt;
    proxy_ssl_certificate_key $folder/gateway.key;
    proxy_ssl_trusted_certificate $folder/ca.crt;
    proxy_ssl_verify on;
    proxy_ssl_name db.example.org;
    proxy_ssl_protocols TLSv1.3;
    proxy_http_version 1.1;
  }
}
END
  done
  echo '}'
} >"$folder/nginx.conf"
nginx -e "$folder/nginx.log" -c "$folder/nginx.conf" &
nginx=$!
eventually curl -s -o /dev/null "$(via 1)/livez"

insert=(--data-urlencode 'update=INSERT DATA { <urn:s> <urn:p> 1 }')
answers 200 -u alice:at-nginx "$(via 1)/whoami"
grep -q '"name": *"alice"' "$folder/out" && grep -q '"proof": *"proxy"' "$folder/out" || fail "whoami: $(cat "$folder/out")"
# At least one of these two nodes forwards the update.
for node in 1 2; do
  answers 200 -u alice:at-nginx "$(via $node)/sparql" "${insert[@]}"
  answers 403 -u bob:at-nginx "$(via $node)/sparql" "${insert[@]}"
done
eventually is_audited '"user":"alice"' '"proof":"proxy"' '"login":"gateway"' staff
answers 403 -u bob:at-nginx -H 'X-Forwarded-User: alice' -H 'X-Forwarded-Groups: staff' "$(via 1)/sparql" "${insert[@]}"
answers 403 -u alice:at-nginx -H 'Sec-Fetch-Site: cross-site' "$(via 1)/sparql" "${insert[@]}"

for node in 1 3; do
  answers 200 -u olga:at-nginx "$(via $node)/queries"
  answers 403 -u bob:at-nginx "$(via $node)/queries"
  answers 401 -u root:at-nginx "$(via $node)/queries"
  grep -q 'has a password' "$folder/out" || fail "why not root: $(cat "$folder/out")"

  # Only the proxy's certificate makes the header count, and it logs in nobody by itself.
  page=$(url $node)/queries
  gateway=(--cert "$folder/gateway.crt" --key "$folder/gateway.key")
  answers 401 -H 'X-Forwarded-User: olga' "$page"
  answers 403 -H 'X-Forwarded-User: olga' --cert "$folder/carol.crt" --key "$folder/carol.key" "$page"
  refused 'curl: (' curl -sS -H 'X-Forwarded-User: olga' --cert "$folder/other/gateway.crt" --key "$folder/other/gateway.key" "$page"
  answers 401 "${gateway[@]}" "$page"
  answers 401 "${gateway[@]}" -H 'X-Forwarded-User: olga' -H 'X-Forwarded-User: bob' "$page"
  answers 200 "${gateway[@]}" -u "$root" "$page"
done
echo "auth-proxy: ok"
