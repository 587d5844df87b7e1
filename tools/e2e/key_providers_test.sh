#!/bin/bash
# The providers pkcs11: and transit:, for a node and for backups, against a SoftHSM and a Vault that
# this test sets up.
#   key_providers_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test key-providers "$1"
place=$folder/place
mkdir -p "$folder"/{tokens,home}
vault_pid= schedule=
trap 'end_processes $vault_pid $schedule' EXIT
unset "${!VAULT_@}" "${!BAO_@}"
export HOME=$folder/home
umask 077

stderr_name=error
cli() { "$quadraft" backup "$@" -e "$all" --scratch "$folder"; }
# Lists the place with that provider, which must fail with that message.
refused() { # MESSAGE PROVIDER
  ! try_cli list "$place" --backup-key "$2" || fail "$2 opens the place"
  grep -q -- "$1" "$folder/error" || fail "$2 should say '$1': $(cat "$folder/error")"
}
# Moves the node and the place from the master key `current` to another, which alone opens the place.
move_to() { # PROVIDER
  stop_node 1
  cluster_flags=(--master-key "$1")
  start_node 1 --old-master-key "$current"
  nodes_ready
  works rekey "$place" --backup-key "$1" --old-backup-key "$current"
  refused 'wrong key' "$current"
  current=$1
  works create "$place" --backup-key "$current" --full
  works verify "$place" --backup-key "$current" --number 1
}

plan_cluster 1
vault=$(PATH=${QUADRAFT_SERVERS:-}:$PATH command -v vault || true)
if [ -n "$vault" ]; then
  "$quadraft" cert "$folder/vault-ca" vault 127.0.0.1 >/dev/null
  vault_url=https://127.0.0.1:${spare_ports[0]}
  cat >"$folder/vault.hcl" <<HCL
storage "inmem" {}
disable_mlock = true
disable_clustering = true
api_addr = "$vault_url"
listener "tcp" {
  address = "127.0.0.1:${spare_ports[0]}"
  cluster_address = "127.0.0.1:${spare_ports[1]}"
  tls_cert_file = "$folder/vault-ca/vault.crt"
  tls_key_file = "$folder/vault-ca/vault.key"
}
HCL
  "$vault" server -config="$folder/vault.hcl" >"$folder/vault.log" 2>&1 &
  vault_pid=$!
fi
"$quadraft" keys generate >"$folder/file.key"
current=file:$folder/file.key
found_cluster 1 --master-key "$current" --encryption on
"$quadraft" update -e "$all" 'INSERT DATA { <urn:a> <urn:p> 1 }' >/dev/null
works create "$place" --backup-key "$current"

# A schedule tries a wrong PIN once, and goes on when the file has the right one.
test_wrong_pin() { # PROVIDER
  printf '#!/bin/sh\necho >>"%s"\nexec "%s" "$@"\n' "$folder/logins" "$(realpath "$quadraft")-pkcs11" >"$folder/counting"
  chmod +x "$folder/counting"
  QUADRAFT_PKCS11_PROGRAM=$folder/counting "$quadraft" backup schedule "$folder/scheduled" --backup-key "$1" --every 1 -e "$all" \
    >"$folder/schedule.log" 2>&1 &
  schedule=$!
  has_failed_twice() { [ "$(grep -c '^backup: .*refuses the PIN' "$folder/schedule.log")" -ge 2 ]; }
  eventually has_failed_twice
  [ "$(wc -l <"$folder/logins")" = 1 ] || fail "a wrong PIN was tried $(wc -l <"$folder/logins") times"
  cp "$folder/pin" "$folder/wrong-pin"
  eventually grep -q 'backup 1 is whole' "$folder/schedule.log"
  kill "$schedule" && wait "$schedule" || fail "the schedule has failed"
  schedule=
}

# The packaged unit does not restart a node whose PIN is wrong. Elsewhere the exit code is 1.
test_exit_code() { # PROVIDER
  local variable prevented
  variable=$("$quadraft" gen systemd | sed -n 's/^Environment=//p')
  prevented=$("$quadraft" gen systemd | sed -n 's/^RestartPreventExitStatus=//p')
  exits_with() { # CODE PROVIDER [VARIABLE]
    local code=0 cluster_flags=(--master-key "$2") launcher=(env "${@:3}")
    start_node 1
    await_exit 1 || code=$?
    [ "$code" = "$1" ] || fail "the node ends with $code instead of $1"
  }
  stop_node 1
  exits_with 1 "$1"
  grep -q "refuses the PIN.*repair the provider's login" "$folder/1.log" || fail "the advice is not about the login"
  exits_with "$prevented" "$1" "$variable"
  exits_with 1 "file:$folder/file.key" "$variable"
  start_node 1
  nodes_ready
}

# Wraps SoftHSM in a module that refuses read-only sessions, as that of AWS CloudHSM does.
test_read_write_sessions() { # PROVIDER
  cc -shared -fPIC -DMODULE="\"$module\"" -o "$folder/read-write.so" -x c - <<'C'
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
static CK_FUNCTION_LIST own, *real;
static CK_RV Open(CK_SLOT_ID slot, CK_FLAGS flags, void* data, CK_NOTIFY notify, CK_SESSION_HANDLE* session) {
  return flags & CKF_RW_SESSION ? real->C_OpenSession(slot, flags, data, notify, session) : CKR_FUNCTION_FAILED;
}
CK_RV C_GetFunctionList(CK_FUNCTION_LIST** list) {
  ((CK_C_GetFunctionList)dlsym(dlopen(MODULE, RTLD_NOW), "C_GetFunctionList"))(&real);
  own = *real;
  own.C_OpenSession = Open;
  *list = &own;
  return CKR_OK;
}
C
  works list "$place" --backup-key "${1/$module/$folder/read-write.so}"
}

test_softhsm() {
  export SOFTHSM2_CONF=$folder/softhsm2.conf
  printf 'directories.tokendir = %s\nlog.level = ERROR\n' "$folder/tokens" >"$SOFTHSM2_CONF"
  echo 123456 >"$folder/pin"
  echo 654321 >"$folder/wrong-pin"
  softhsm2-util --init-token --free --label 'the token' --pin 123456 --so-pin 87654321 >"$folder/softhsm.log"
  for id in 01 02; do
    # softhsm2-util reads the key as a line of text.
    od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >"$folder/aes"
    softhsm2-util --import "$folder/aes" --aes --token 'the token' --label "key$id" --id "$id" --pin 123456 >>"$folder/softhsm.log"
  done
  local uri="pkcs11:token=the%20token;object=key01?module-path=$module&pin-source=file:$folder/pin"
  move_to "$uri"
  refused 'wrong key: it was wrapped by pkcs11:token=the token;object=key01' "${uri/key01/key02}"
  refused 'refuses the PIN' "${uri%pin}wrong-pin"
  test_exit_code "${uri%pin}wrong-pin"
  test_read_write_sessions "$uri"
  test_wrong_pin "${uri%pin}wrong-pin"
  refused 'no secret key key03' "${uri/key01/key03}"
  refused 'does not answer.*no token with the label' "${uri/the%20token/other}"
  refused 'the module cannot be loaded' "${uri/$module//absent.so}"
  move_to "${uri/key01/key02}"
}

ask_vault() { # PATH JSON
  curl -fsS --cacert "$folder/vault-ca/ca.crt" -H "X-Vault-Token: ${root:-}" --data "$2" "$vault_url/v1/$1" 2>>"$folder/curl.log"
}
is_listening() { (exec 3<>"/dev/tcp/127.0.0.1/${spare_ports[0]}") 2>/dev/null; }
unseal_vault() {
  ask_vault sys/unseal "{\"key\": \"$unseal_key\"}" >/dev/null
  eventually curl -fs -o /dev/null --cacert "$folder/vault-ca/ca.crt" "$vault_url/v1/sys/health"
}

new_token() { ask_vault auth/token/create '{"policies": ["wrap"], "period": "1h"}' | from_json 'it["auth"]["client_token"]' >"$folder/token"; }
mentions() { # PATTERN COMMAND...
  "${@:2}" >"$folder/printed.log" 2>&1 || true
  grep -q -- "$1" "$folder/printed.log"
}

# A running node renews its token, and says everywhere when that has ended all the same.
test_token() {
  stop_node 1
  new_token
  # Vault's agent runs as another user, and lets its group read the file.
  chmod 640 "$folder/token"
  [ "$(id -u)" != 0 ] || chown 1 "$folder/token"
  start_node 1 --master-key-check 1
  nodes_ready
  local token
  token="{\"token\": \"$(cat "$folder/token")\"}"
  eventually mentions last_renewal ask_vault auth/token/lookup "$token"
  ask_vault auth/token/revoke "$token"
  eventually mentions '^quadraft_master_key_failing 1' curl -s "$all/metrics"
  mentions 'could not start again.*HTTP 403' "$quadraft" keys status -e "$all" || fail "keys status"
  mentions 'could not start again' "$quadraft" status -e "$all" || fail "status"
  mentions 'could not start again' "$quadraft" node can-stop 1 -e "$all" || fail "node can-stop"
  mentions 'failing-master-key' "$quadraft" doctor -e "$all" || fail "doctor"
  new_token
  eventually mentions '^quadraft_master_key_failing 0' curl -s "$all/metrics"
}

test_vault() {
  eventually is_listening
  ask_vault sys/init '{"secret_shares": 1, "secret_threshold": 1}' >"$folder/init.json"
  root=$(from_json 'it["root_token"]' <"$folder/init.json") unseal_key=$(from_json 'it["keys"][0]' <"$folder/init.json")
  unseal_vault
  ask_vault sys/mounts/team/transit '{"type": "transit"}'
  for name in one two; do ask_vault "team/transit/keys/$name" '{}' >/dev/null; done
  # The token has only the rights that the manual names.
  local rules='' path
  for path in {en,de}crypt/{one,two}; do rules+="path \\\"team/transit/$path\\\" { capabilities = [\\\"update\\\"] }\\n"; done
  ask_vault sys/policies/acl/wrap "{\"policy\": \"$rules\"}"
  new_token
  local bare=transit:$vault_url/team/transit/one
  local url="$bare?token-file=$folder/token&ca=$folder/vault-ca/ca.crt"
  move_to "$url"
  test_token
  VAULT_TOKEN=$(cat "$folder/token") VAULT_CACERT=$folder/vault-ca/ca.crt works list "$place" --backup-key "$bare"
  refused "wrong key: it was wrapped by $bare" "${url/\/one\?//two?}"
  refused 'HTTP 403' "$bare?ca=$folder/vault-ca/ca.crt"
  refused 'names the authority to trust' "$bare?token-file=$folder/token"

  # After a rotation in Vault, rekey moves the place to the new version, and the old one can retire.
  cp -r "$place" "$folder/stale"
  ask_vault team/transit/keys/one/rotate '{}' >/dev/null
  works rekey "$place" --backup-key "$url"
  "$quadraft" keys rotate --wait -e "$all" >/dev/null
  ask_vault team/transit/keys/one/config '{"min_decryption_version": 2}' >/dev/null
  works verify "$place" --backup-key "$url" --number 1
  place=$folder/stale refused 'wrong key.*too old' "$url"

  ask_vault sys/seal '{}'
  refused 'does not answer.*HTTP 503' "$url"
  # A node waits for a sealed Vault, and needs none once it runs.
  stop_node 1
  start_node 1
  eventually grep -q 'HTTP 503' "$folder/1.log"
  unseal_vault
  nodes_ready
  works list "$place" --backup-key "$url"
  kill -9 "$vault_pid"
  wait "$vault_pid" 2>/dev/null || true
  vault_pid=
  refused 'does not answer' "$url"
  "$quadraft" query -e "$all" 'ASK { <urn:a> <urn:p> 1 }' | grep -q true || fail "the node has lost its data"
  ! grep -rqF -f "$folder/token" "$place" "$folder/error" "$folder/1.log" "$folder"/data1/keyring* || fail "the token was stored or printed"
}

module=/usr/lib/softhsm/libsofthsm2.so
if [ -f "$module" ] && command -v softhsm2-util >/dev/null; then test_softhsm; else skip_part "SoftHSM is not installed: tools/test_services installs it"; fi
if [ -n "$vault" ]; then test_vault; else skip_part "Vault is not installed: tools/test_services installs it"; fi

# Another node learns of a failing provider when it is asked, long before the next regular check.
delete_cluster
found_cluster 3 --encryption on --master-key "command:[ ! -e $folder/broken{node} ] && tr A-Za-z N-ZA-Mn-za-m #"
touch "$folder/broken2"
eventually mentions 'could not start again' "$quadraft" node can-stop 2 -e "$(url 1)"
eventually "$quadraft" node can-stop 3 -e "$(url 1)"
echo "key providers: ok"
