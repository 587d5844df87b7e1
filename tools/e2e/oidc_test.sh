#!/bin/bash
# People and programs log in through an identity provider: the npm package oidc-provider, on loopback, with real nodes that speak TLS.
#   oidc_test.sh QUADRAFT PROVIDER.MJS BROWSER.PY
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1 provider=$2 browser=$3
# The tree that the test was built from: tools/test fetches the packages into it.
modules=$(dirname "$(readlink -f "$provider")")/../../../../.quadraft/compare
if ! command -v node >/dev/null || [ ! -d "$modules/node_modules/oidc-provider" ]; then
  skip "Node.js or the npm package oidc-provider is not there. Next: tools/compare/packages .quadraft/compare"
fi
folder=${TEST_TMPDIR:?}/oidc
certs=$folder/certs
mkdir -p "$folder"
scheme=https
plan_cluster 3
issuer=http://127.0.0.1:${spare_ports[0]}
pids=()
trap 'end_processes "${pids[@]}"' EXIT
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE

start_provider() { # the id of its key
  node "$provider" "$modules" "${spare_ports[0]}" "$1" "$(url 1)" "$(url 2)" "$(url 3)" >>"$folder/provider.log" 2>&1 &
  pids[0]=$!
  for _ in $(seq 100); do curl -fsS "$issuer/jwks" 2>/dev/null | grep -q "\"$1\"" && return; sleep 0.1; done
  fail "the provider does not begin"
}
start_provider first

echo 'a secret: with%signs' >"$folder/secret"
for node in "${nodes[@]}"; do
  scope=()
  [ $node != 3 ] || scope=(--oidc-scope openid --oidc-scope profile)
  read -ra flags < <("$quadraft" cert "$certs" "n$node" 127.0.0.1 "node:$node")
  start_node "$node" --auth required "${flags[@]}" --jwt-issuer "$issuer" --jwt-audience urn:programs --jwt-audience commands \
    --oidc-client cluster --oidc-client-secret-file "$folder/secret" "${scope[@]}"
done
export QUADRAFT_TLS_CA=$certs/ca.crt CURL_CA_BUNDLE=$certs/ca.crt SSL_CERT_FILE=$certs/ca.crt XDG_CONFIG_HOME=$folder/config
export QUADRAFT_ENDPOINT
QUADRAFT_ENDPOINT=$(url 1)
nodes_ready
for _ in $(seq 100); do [ -s "$folder/data1/admin-token" ] && break; sleep 0.1; done
QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") "$quadraft" group add staff --role writer >/dev/null || fail "the group"

# A program's access token.
robot() { curl -fsS -u robot:robot "$issuer/token" -d grant_type=client_credentials -d resource=urn:programs | sed 's/.*"access_token":"\([^"]*\)".*/\1/'; }
old=$(robot)
QUADRAFT_TOKEN=$old "$quadraft" whoami | grep -q '^robot' || fail "an access token"
other=$(curl -fsS -u robot:robot "$issuer/token" -d grant_type=client_credentials -d resource=urn:others | sed 's/.*"access_token":"\([^"]*\)".*/\1/')
QUADRAFT_TOKEN=$other "$quadraft" whoami >"$folder/out" 2>&1 && fail "a token for others logs in"
grep -q 'meant for another service' "$folder/out" || fail "why not: $(cat "$folder/out")"

# The scopes are those that the provider lists, unless the operator names them.
[[ $(curl -fsS "$(url 1)/login/provider") == *'"scope":"openid groups"'* ]] || fail "the provider's scopes"
[[ $(curl -fsS -o /dev/null -w '%{redirect_url}' "$(url 3)/login") == *'&scope=openid%20profile&'* ]] || fail "--oidc-scope"

# A browser.
cookies=$folder/cookies
python3 "$browser" "$cookies" "$(url 1)/login?return_to=/whoami" alice >"$folder/out" || fail "the browser's login"
grep -q '"name":"alice"' "$folder/out" || fail "who is it: $(cat "$folder/out")"
grep -q '__Host-quadraft-session' "$cookies" || fail "the session's cookie: $(cat "$cookies")"
csrf=$(sed 's/.*"csrf":"\([^"]*\)".*/\1/' "$folder/out")
update() { curl -sS -o "$folder/out" -w '%{http_code}' -b "$cookies" "$@" -H 'content-type: application/sparql-update' -d 'INSERT DATA { <urn:s> <urn:p> 1 }'; }
[ "$(update "$(url 2)/sparql")" = 403 ] || fail "an update without the token: $(cat "$folder/out")"
grep -q quadraft-csrf "$folder/out" || fail "it does not say what is missing: $(cat "$folder/out")"
[ "$(update "$(url 2)/sparql" -H "quadraft-csrf: $csrf")" = 200 ] || fail "an update in the session: $(cat "$folder/out")"
curl -fsS -b "$cookies" -c "$cookies" -X POST -H "quadraft-csrf: $csrf" "$(url 3)/logout" || fail "logging out"
[ "$(curl -sS -o /dev/null -w '%{http_code}' -b "$cookies" "$(url 1)/whoami")" = 401 ] || fail "the session goes on"

# The commands, with a code that somebody enters elsewhere.
"$quadraft" login -e "$(url 1),$(url 2)" --client commands >"$folder/login" 2>&1 &
login=$!
for _ in $(seq 100); do grep -q '^or open' "$folder/login" && break; sleep 0.1; done
python3 "$browser" "$folder/cookies2" "$(sed -n 's/^or open //p' "$folder/login")" bob >/dev/null || fail "entering the code: $(cat "$folder/login")"
wait $login || fail "quadraft login: $(cat "$folder/login")"
grep -q "^Open $issuer/device and enter the code [A-Z]" "$folder/login" || fail "the address: $(cat "$folder/login")"
grep -q '^logged in as bob' "$folder/login" || fail "as whom: $(cat "$folder/login")"
[ "$(stat -c %a "$XDG_CONFIG_HOME/quadraft/token")" = 600 ] || fail "others can read the token"
"$quadraft" update -e "$(url 2)" 'INSERT DATA { <urn:s> <urn:p> 2 }' >/dev/null || fail "an update as bob"
"$quadraft" whoami -e "$(url 3)" >"$folder/out" 2>&1 && fail "the token went to a node that it was not made for"
"$quadraft" logout | grep -q '^logged out' || fail "quadraft logout"
"$quadraft" whoami >/dev/null 2>&1 && fail "logged in after logging out"

# The provider has a new key, for ES512. Nodes ask for keys at most every ten seconds.
kill "${pids[0]}"
wait "${pids[0]}" 2>/dev/null || true
QUADRAFT_TOKEN=$old "$quadraft" whoami >/dev/null || fail "without the provider, tokens are good no more"
start_provider second
new=$(robot)
status_with() { curl -sS -o "$folder/out" -w '%{http_code}' -H "authorization: Bearer $1" "$(url 1)/whoami"; }
for _ in $(seq 150); do [ "$(status_with "$new")" = 503 ] || break; sleep 0.1; done
grep -q '"name":"robot"' "$folder/out" || fail "the new key: $(cat "$folder/out")"
status_with "$old" >/dev/null
grep -q '`kid`' "$folder/out" || fail "the old key is still good: $(cat "$folder/out")"

# This provider names the address of the device flow as Google does.
"$quadraft" login --client commands >"$folder/device" 2>&1 &
pids+=($!)
for _ in $(seq 100); do [ -s "$folder/device" ] && break; sleep 0.1; done
grep -q "^Open $issuer/device and enter" "$folder/device" || fail "verification_url: $(cat "$folder/device")"
echo "oidc: ok"
