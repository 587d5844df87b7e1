#!/bin/bash
# A node that leaves passwords to others: people log in with those of a real slapd, or with tickets of a real KDC, as curl sends them.
#   directory_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/../../net/login/servers.sh"
in_namespace directory slapd krb5kdc kinit -- "$@"
begin_test directory "$1"
trap 'end_processes "${others[@]}"' EXIT
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE

people=ou=people,dc=example,dc=org
groups=ou=groups,dc=example,dc=org
{
  for user in alice bob root dora erin twin; do person $user $user "secret of $user"; done
  printf 'dn: cn=Twin,%s\nobjectClass: inetOrgPerson\nsn: Twin\nuid: twin\n\n' "$people"
  printf 'dn: uid=two,%s\nobjectClass: inetOrgPerson\ncn: Two\nsn: Two\nuid: two\nuid: zwei\nuserPassword: secret\n\n' "$people"
  printf 'dn: cn=Data Readers,%s\nobjectClass: groupOfNames\nmember: uid=dora,%s\n\n' "$groups" "$people"
  printf 'dn: cn=staff,%s\nobjectClass: groupOfNames\nmember: uid=alice,%s\n\n' "$groups" "$people"
} >"$folder/people.ldif"
"$quadraft" cert "$folder/certs" ldap 127.0.0.1 >/dev/null
start_directory "$folder/certs" "$folder/people.ldif"
start_kdc
admin addprinc -randkey HTTP/db.test
admin ktadd -k "$folder/keytab" HTTP/db.test
for user in alice carol root; do admin addprinc -pw secret "$user"; done

echo read >"$folder/reader"
found_cluster 1 --auth required \
  --ldap-server ldaps://127.0.0.1 --ldap-ca "$folder/certs/ca.crt" --ldap-user-base "$people" --ldap-group-base "$groups" \
  --ldap-service-dn cn=reader,dc=example,dc=org --ldap-service-password-file "$folder/reader" \
  --kerberos-keytab "$folder/keytab" --kerberos-realm QUAD.TEST
url=$(url 1)
export QUADRAFT_ENDPOINT=$url
for _ in $(seq 100); do [ -s "$folder/data1/admin-token" ] && break; sleep 0.1; done
echo 'correct horse' >"$folder/password"
QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") "$quadraft" user add root --role admin --password-file "$folder/password" >/dev/null || fail "the first admin"
export QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password
"$quadraft" group add staff --role reader >/dev/null
"$quadraft" update 'INSERT DATA { <urn:s> <urn:p> 1 . GRAPH <urn:pay> { <urn:s> <urn:p> 2 } }' >/dev/null

# What curl is told: the status, with $folder/answer and $folder/headers.
ask() { curl -sS -o "$folder/answer" -D "$folder/headers" -w '%{http_code}' "$@"; }
answers_with() { # status, what the answer has, then curl's words
  local status=$1 text=$2 got
  shift 2
  got=$(ask "$@") || fail "curl $*"
  [ "$got" = "$status" ] && grep -qF -- "$text" "$folder/answer" || fail "$*: expected $status with '$text', got $got: $(cat "$folder/answer")"
}
read=(--data-urlencode 'query=SELECT (COUNT(*) AS ?n) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }' -H 'accept: text/csv')
write=(--data-urlencode 'update=CLEAR ALL')

# A person has the rights of her groups, and no more.
answers_with 200 2 -u 'alice:secret of alice' "$url/sparql" "${read[@]}"
answers_with 403 "lacks the right 'write'" -u 'alice:secret of alice' "$url/sparql" "${write[@]}"
answers_with 403 "lacks the right" -u 'bob:secret of bob' "$url/sparql" "${read[@]}"

# However she writes her name: what is denied to alice is denied to ALICE.
"$quadraft" user add alice >/dev/null
"$quadraft" grant alice read --graph urn:pay --deny >/dev/null
for name in alice ALICE ' Alice '; do
  answers_with 200 '"name":"alice"' -u "$name:secret of alice" "$url/whoami"
  answers_with 200 1 -u "$name:secret of alice" "$url/sparql" "${read[@]}"
done

# Nobody learns which names there are, nor where they are kept.
plain() { grep -vi '^date:' "$folder/headers"; cat "$folder/answer"; }
answers_with 401 wrong -u 'nobody:secret' "$url/whoami"
plain >"$folder/unknown"
for name in alice bob root; do
  answers_with 401 wrong -u "$name:secret" "$url/whoami"
  plain | diff "$folder/unknown" - || fail "a wrong password of $name's is answered otherwise than an unknown name"
done
# Whose password is kept here is not the directory's to let in, whatever his name is there.
for name in root ROOT; do answers_with 401 wrong -u "$name:secret of root" "$url/whoami"; done

# An unusable entry keeps out its own user only. Dora and Erin have not logged in before, so the directory is asked for them.
"$quadraft" group add 'Data Readers' --role reader >/dev/null
"$quadraft" grant 'Data Readers' read --graph urn:pay --deny --to group >/dev/null
answers_with 401 wrong -u twin:wrong "$url/whoami"
plain | diff "$folder/unknown" - || fail "an ambiguous name is answered otherwise than an unknown one"
answers_with 200 1 -u 'dora:secret of dora' "$url/sparql" "${read[@]}"
answers_with 401 wrong -u two:secret "$url/whoami"
answers_with 200 erin -u 'erin:secret of erin' "$url/whoami"
grep -q '(uid=twin).* finds too many entries' "$folder/1.log" || fail "the log does not name the ambiguous name"
grep -q 'uid=two,.* several values of uid' "$folder/1.log" || fail "the log does not name the entry with two names"

# The directory is down: nobody is let in or told that his password is wrong, and the operator learns why.
kill "$slapd"
wait "$slapd" || true
answers_with 503 "the node's log says why" -u 'bob:another secret' "$url/whoami"
grep -q 'ldaps://127.0.0.1: .*Connection refused' "$folder/1.log" || fail "the log does not say that the directory is down"
answers_with 503 "the node's log says why" -u 'bob:another secret' "$url/whoami"
grep -q 'did not answer a moment ago' "$folder/1.log" || fail "a directory that is down is asked at each login"
if grep -q 'another secret' "$folder/1.log"; then fail "the log has a password"; fi
answers_with 200 root -u 'root:correct horse' "$url/whoami"
run_directory
answers_with 200 bob -u 'bob:secret of bob' "$url/whoami"

# Tickets. They know no groups: those that count are the cluster's own.
db=(--resolve "db.test:${http_ports[1]}:127.0.0.1" "http://db.test:${http_ports[1]}/sparql" "${read[@]}")
answers_with 401 "" "${db[@]}"
grep -qi '^www-authenticate: Negotiate.$' "$folder/headers" || fail "nothing asks for a ticket"
become alice
answers_with 403 "lacks the right" --negotiate -u : "${db[@]}"
"$quadraft" user change alice --group staff >/dev/null
answers_with 200 1 --negotiate -u : "${db[@]}"
grep -qi '^www-authenticate: Negotiate [A-Za-z0-9+/=]\{20,\}.$' "$folder/headers" || fail "the node does not prove that it is the service: $(cat "$folder/headers")"
KRB5CCNAME=FILE:$folder/carol become carol
KRB5CCNAME=FILE:$folder/carol answers_with 403 "carol lacks the right" --negotiate -u : "${db[@]}"
KRB5CCNAME=FILE:$folder/root become root
KRB5CCNAME=FILE:$folder/root answers_with 403 "root has a password" --negotiate -u : "${db[@]}"
echo "directory: ok"
