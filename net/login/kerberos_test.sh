#!/bin/bash
# Logging in with tickets of a real KDC: Debian's krb5kdc, with a realm, a database and files of its own, in a network namespace of its own.
#   kerberos_test.sh LOGIN_CLIENT
set -euo pipefail
source "$(dirname "$0")/servers.sh"
in_namespace kerberos krb5kdc kinit -- "$@"
client=$(readlink -f "$1")
folder=${TEST_TMPDIR:?}/kerberos
mkdir -p "$folder"
trap 'kill -9 "${others[@]}" 2>/dev/null || true' EXIT

start_kdc
service=HTTP/db.test@QUAD.TEST
admin addprinc -randkey "$service"
admin addprinc -randkey HTTP/other.test@QUAD.TEST
for user in alice bob/admin; do admin addprinc -pw secret "$user"; done
admin ktadd -k "$folder/keytab" "$service"
admin ktadd -k "$folder/other-keytab" HTTP/other.test@QUAD.TEST

# MIT's library forgets a name whenever a keytab lacks the service, which --config=asan would complain of.
echo leak:krb5_copy_principal >"$folder/suppressed"
export LSAN_OPTIONS=suppressions=$folder/suppressed:print_suppressions=0
says() { # the beginning of what is said, then the client's words
  local wanted=$1
  shift
  last=$(timeout 60 "$client" "$@" 2>&1) || true
  [[ "$last" == "$wanted"* ]] || fail "$*: said: $last; wanted: $wanted"
}
refuses() { # a part of why, then the client's words
  says "UNAUTHENTICATED" "${@:2}"
  [[ "$last" == *"$1"* ]] || fail "${*:2}: said: $last; wanted: $1"
}
login=(keytab="$folder/keytab" service=$service realm=QUAD.TEST)

# Both sides, and what people are called.
become alice -f
says "alice kerberos" mutual $service "${login[@]}"
says "alice kerberos" mutual $service "${login[@]}" threads=
says "alice kerberos" mutual $service keytab="$folder/keytab" realm=OTHER.TEST realm=QUAD.TEST replay_file="$folder/replays"
[ -s "$folder/replays" ] || fail "tokens are remembered elsewhere"
says "alice@QUAD.TEST kerberos" mutual $service keytab="$folder/keytab" realm=OTHER.TEST
KRB5CCNAME=FILE:$folder/bob become bob/admin
KRB5CCNAME=FILE:$folder/bob says "bob/admin kerberos" mutual $service "${login[@]}"

# A token counts once, whatever is done to it.
for form in "" bare; do
  "$client" ticket $service $form >"$folder/token"
  says "alice kerberos" kerberos "${login[@]}" <"$folder/token"
  refuses "replay" kerberos "${login[@]}" <"$folder/token"
  says "all refused" garbled "${login[@]}" <"$folder/token"
done
printf 'NTLMSSP\0\1\0\0\0' >"$folder/ntlm"
refuses "NTLM" kerberos "${login[@]}" <"$folder/ntlm"
printf '\x60\x1c\x06\x06\x2b\x06\x01\x05\x05\x02\xa0\x12\x30\x10\xa0\x0e\x30\x0c\x06\x0a\x2b\x06\x01\x04\x01\x82\x37\x02\x02\x0a' >"$folder/other"
refuses "first choice" kerberos "${login[@]}" <"$folder/other"
refuses "garbled" kerberos "${login[@]}" </dev/null

# Tickets that are over, or for others. The server needs no krb5.conf.
"$client" ticket $service >"$folder/token"
KRB5_CONFIG=/dev/null says "alice kerberos" kerberos "${login[@]}" <"$folder/token"
"$client" ticket $service >"$folder/token"
sleep 3
refuses "Clock skew" kerberos "${login[@]}" <"$folder/token"
"$client" ticket HTTP/other.test@QUAD.TEST >"$folder/token"
refuses "refused" kerberos "${login[@]}" <"$folder/token"
refuses "refused" kerberos "${login[@]/$service/}" <"$folder/token"

# Keytabs that are none, another's, and old.
says "INVALID_ARGUMENT" mutual $service keytab="$folder/none"
says "INVALID_ARGUMENT" mutual $service keytab="$folder/other-keytab" service=$service
admin ktadd -k "$folder/new-keytab" "$service"
become alice
refuses "refused" mutual $service "${login[@]}"
cp "$folder/new-keytab" "$folder/keytab"
says "alice kerberos" mutual $service "${login[@]}"
become alice -l 2s
"$client" ticket $service >"$folder/token"
sleep 4
refuses "expired" kerberos "${login[@]}" <"$folder/token"

# No plug-in is loaded, so none brings OpenSSL, whose calls would end in BoringSSL. Kerberos' own for SPAKE does, were it a mechanism.
echo "other 1.3.6.1.4.1.311.2.2.10 $(find /usr/lib -name spake.so | head -n 1)" >"$folder/mechanisms"
become alice
export GSS_MECH_CONFIG=$folder/mechanisms LD_DEBUG=files
LD_DEBUG_OUTPUT=$folder/linker-client "$client" ticket $service >"$folder/token"
LD_DEBUG_OUTPUT=$folder/linker "$client" kerberos "${login[@]}" <"$folder/token" >"$folder/last"
unset LD_DEBUG
grep -q "alice" "$folder/last" || fail "$(cat "$folder/last")"
grep -q "libcrypto.so.3" "$folder"/linker-client.* || fail "GSSAPI's own SPNEGO loads no plug-in: this test proves nothing"
grep -q "libcrypto.so.0" "$folder"/linker.* || fail "the linker says nothing"
if grep -E "lib(ssl|crypto)\.so\.3" "$folder"/linker.*; then fail "OpenSSL beside BoringSSL"; fi
echo "kerberos: ok"
