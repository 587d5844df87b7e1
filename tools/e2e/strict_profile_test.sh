#!/bin/bash
# The strict profile on real nodes: what it lists at the start, and that neither a reload nor the
# cluster's settings weaken a running node.
#   strict_profile_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test strict "$1"
scheme=https
plan_cluster 3

lists() { # SETTING...
  [ "$(sed -n 's/^  \([^:]*\):.*/\1/p' "$folder/out")" = "$(printf '%s\n' "$@")" ] ||
    fail "expected the gaps $*, got $(cat "$folder/out")"
}
start_refused 'profile strict needs' --profile strict
lists 'peer-ca or peer-secret' tls-cert tls-min-version peer-groups auth audit master-key encryption

"$quadraft" cert "$folder" node 127.0.0.1 >/dev/null
write_private "$folder/secret" "$(new_secret)"
(umask 077 && "$quadraft" keys generate >"$folder/master" 2>/dev/null)
cat >"$folder/strict.toml" <<END
profile = "strict"
tls-cert = "$folder/node.crt"
tls-key = "$folder/node.key"
tls-min-version = "1.3"
peer-secret = "$folder/secret"
peer-groups = "CECPQ2,X25519Kyber768"
auth = "required"
audit = "changes"
master-key = "file:$folder/master"
encryption = "on"
END
"$quadraft" config check "$folder/strict.toml" >/dev/null || fail "the complete settings are refused"
sed 's/"1.3"/"1.2"/; s/"changes"/"none"/' "$folder/strict.toml" >"$folder/weak.toml"
refused 'profile strict needs' "$quadraft" config check "$folder/weak.toml"
lists tls-min-version audit

# These servers are never contacted: the check only reads the file.
printf 'receivers:\n  - name: hook\n    kind: webhook\n    url: http://alerts.invalid/\n' >"$folder/receivers.yml"
printf '%s\n' 'peer-plain-too = true' 'trace-endpoint = "http://traces.invalid"' \
  "alert-receivers = \"$folder/receivers.yml\"" | cat "$folder/strict.toml" - >"$folder/weak.toml"
refused 'receiver hook' "$quadraft" config check "$folder/weak.toml"
lists peer-plain-too trace-endpoint alert-receivers

# Node 3 has the same settings without the profile.
for node in "${nodes[@]}"; do cp "$folder/strict.toml" "$folder/$node.toml"; done
sed -i /^profile/d "$folder/3.toml"
export CURL_CA_BUNDLE=$folder/ca.crt QUADRAFT_TLS_CA=$folder/ca.crt
found_cluster 3 --config "$folder/{node}.toml"
add_root
as_root update -e "$(url 1)" 'INSERT DATA { <urn:s> <urn:p> "a marked text" }' >/dev/null
! grep -rqa --exclude=reserve 'a marked text' "$folder"/data? || fail "the data is not encrypted"
refused 'protocol version' curl -sS --tls-max 1.2 "$(url 1)/livez"

as_root status -e "$(url 1)" | grep -E 'X25519,P-256,P-384 +(CECPQ2|X25519Kyber768)$' >/dev/null || fail "the status lacks the groups"

# A strict node rejoins with the list for a change of the TLS library, and warns of its classical group.
sed -i 's/Kyber768"/Kyber768,X25519"/' "$folder/2.toml"
stop_node 2
start_node 2
nodes_ready 2
grep -q 'allows a classical key exchange' "$folder/2.log" || fail "node 2 does not warn of X25519"

for change in 'auth none' 'encryption off' 'load-allow http://data.invalid/'; do
  # shellcheck disable=SC2086 # These are two words.
  refused 'profile strict, which forbids' as_root config set $change -e "$(url 1)"
done
as_root config set query-timeout 30 -e "$(url 1)" >/dev/null || fail "a harmless setting is refused"
sed -i 's/"required"/"none"/' "$folder/1.toml"
refused 'auth: set it to required' as_root config reload -e "$(url 1)"
answers 401 "$(url 1)/whoami"

# The node that is not strict opens itself, and no other.
as_root config set auth none -e "$(url 3)" >/dev/null
answers 200 "$(url 3)/whoami"
disregards() { as_root config show -e "$(url 1)" | grep '^auth .*required.*disregards' >/dev/null; }
eventually disregards
answers 401 "$(url 1)/whoami"
echo "strict profile: ok"
