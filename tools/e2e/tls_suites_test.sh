#!/bin/bash
# OpenSSL, as a client of real nodes, is accepted with each default suite and refused with every
# other one that it has. The settings then widen and narrow that choice.
#   tls_suites_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test suites "$1"
old_server=
trap 'end_processes $old_server' EXIT
openssl=${QUADRAFT_SERVERS:-/nonexistent}/../../conda/openssl/bin/openssl
[ -x "$openssl" ] || skip "this test needs OpenSSL 3.6 (tools/test_services installs it)"
export OPENSSL_CONF=/dev/null
scheme=https
plan_cluster 1

certify() { # NAME KEY_OPTION...
  "$openssl" req -x509 -nodes -days 30 -subj "/CN=$1" -addext subjectAltName=IP:127.0.0.1 \
    -newkey "${@:2}" -keyout "$folder/$1.key" -out "$folder/$1.crt" 2>/dev/null || fail "certificate $1"
}
certify rsa rsa:2048
certify ecdsa ec -pkeyopt ec_paramgen_curve:P-256
cat "$folder"/{rsa,ecdsa}.crt >"$folder/both.crt"
export CURL_CA_BUNDLE=$folder/both.crt
rsa=(--tls-cert "$folder/rsa.crt" --tls-key "$folder/rsa.key")
ecdsa=(--tls-cert "$folder/ecdsa.crt" --tls-key "$folder/ecdsa.key")

handshake() { # NODE OPTION...
  "$openssl" s_client -connect "$(http "$1")" -CAfile "$folder/both.crt" -verify_return_error \
    -brief "${@:2}" </dev/null
}
accepted() { # PATTERN NODE OPTION...
  handshake "${@:2}" >"$folder/out" 2>&1 && grep -q -e "$1" "$folder/out" ||
    fail "${*:2}: expected '$1', got $(cat "$folder/out")"
}
# An alert shows that the node has refused, and not OpenSSL itself.
alerted() { refused 'SSL alert number' handshake "$@"; } # NODE OPTION...

start_alone 1 "$folder/data1" "${rsa[@]}"
start_alone 2 "$folder/data2" "${ecdsa[@]}"
start_alone 3 "$folder/data3" "${rsa[@]}" --tls-ciphers ECDHE-RSA-AES256-GCM-SHA384,AES128-SHA
start_alone 4 "$folder/data4" "${ecdsa[@]}" --tls-min-version 1.3 --tls-groups P-384

# The commands reach a server with only a CBC suite if they are told to. It answers with files.
mkdir "$folder/served"
echo '{"role": "older"}' >"$folder/served/status"
(cd "$folder/served" && exec "$openssl" s_server -accept "$(http 5)" -WWW -tls1_2 -cipher ECDHE-ECDSA-AES128-SHA \
  -cert ../ecdsa.crt -key ../ecdsa.key >../old-server.log 2>&1) &
old_server=$!
eventually grep -qs ACCEPT "$folder/old-server.log"
old=(-e "$(url 5)" --tls-ca "$folder/both.crt")
refused 'name one with --tls-ciphers' "$quadraft" query 'ASK {}' "${old[@]}"
refused 'the strong ones are ECDHE' "$quadraft" status "${old[@]}" --tls-ciphers HIGH
"$quadraft" status "${old[@]}" --tls-ciphers ECDHE-ECDSA-AES128-SHA | grep older || fail "--tls-ciphers is ignored"
QUADRAFT_TLS_CIPHERS=ECDHE-ECDSA-AES128-SHA "$quadraft" status "${old[@]}" | grep older || fail "the variable is ignored"

# Suites that need a pre-shared key or a password cannot be offered without one.
mapfile -t suites < <("$openssl" ciphers -s -tls1_2 'ALL:COMPLEMENTOFALL:!PSK:!SRP:@SECLEVEL=0' | tr : '\n')
[ ${#suites[@]} -ge 50 ] || fail "OpenSSL offers only ${#suites[@]} suites"
strong=0
for suite in "${suites[@]}"; do
  for node in 1 2; do
    case $node:$suite in
      1:ECDHE-RSA-AES???-GCM-SHA??? | 1:ECDHE-RSA-CHACHA20-POLY1305 | \
        2:ECDHE-ECDSA-AES???-GCM-SHA??? | 2:ECDHE-ECDSA-CHACHA20-POLY1305)
        accepted "Ciphersuite: $suite" $node -tls1_2 -cipher "$suite"
        strong=$((strong + 1))
        ;;
      *) alerted $node -tls1_2 -cipher "$suite:@SECLEVEL=0" ;;
    esac
  done
done
[ $strong = 6 ] || fail "$strong default suites were tried, not 6"

for node in 1 2; do
  for suite in TLS_AES_128_GCM_SHA256 TLS_AES_256_GCM_SHA384 TLS_CHACHA20_POLY1305_SHA256; do
    accepted "Ciphersuite: $suite" $node -tls1_3 -ciphersuites $suite
  done
  for version in -tls1 -tls1_1; do alerted $node $version -cipher ALL:@SECLEVEL=0; done
  alerted $node -tls1_2 -cipher ALL:@SECLEVEL=0 -sigalgs RSA+SHA1:ECDSA+SHA1
done
for group in X25519 P-256 P-384; do accepted TLSv1.3 1 -groups $group; done
alerted 1 -groups X25519MLKEM768
# OpenSSL prefers that hybrid group by default, and falls back.
accepted 'Temp Key: X25519,' 1

accepted 'Ciphersuite: AES128-SHA' 3 -tls1_2 -cipher AES128-SHA
alerted 3 -tls1_2 -cipher ECDHE-RSA-AES128-GCM-SHA256
accepted TLS_AES_128_GCM_SHA256 3 -ciphersuites TLS_AES_128_GCM_SHA256
grep -q 'allows weak suites.*: AES128-SHA$' "$folder/3.log" || fail "node 3 does not warn"

alerted 4 -tls1_2
alerted 4 -groups X25519:P-256
accepted 384 4 -groups P-384
"$quadraft" query -e "$(url 4)" --tls-ca "$folder/both.crt" 'ASK {}' >/dev/null || fail "the command"

start_refused 'cannot be chosen' "${rsa[@]}" --tls-ciphers TLS_AES_256_GCM_SHA384
start_refused 'the strong ones are ECDHE' "${rsa[@]}" --tls-ciphers HIGH
start_refused 'fits its key' "${ecdsa[@]}" --tls-ciphers ECDHE-RSA-AES128-GCM-SHA256
start_refused 'need a proxy' "${rsa[@]}" --tls-groups X25519MLKEM768
start_refused 'needs --peer-ca or --peer-secret' --peer-groups X25519
certify short rsa:1024
start_refused 'RSA key has 1024 bits' --profile strict --tls-cert "$folder/short.crt" --tls-key "$folder/short.key"
echo "TLS suites: ok, $((2 * ${#suites[@]} - strong)) refusals by $("$openssl" version)"
