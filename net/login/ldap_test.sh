#!/bin/bash
# Logging in at a real directory: Debian's slapd, with a folder, a database and a certificate of its own, in a network namespace of its own.
#   ldap_test.sh LOGIN_CLIENT
set -euo pipefail
source "$(dirname "$0")/servers.sh"
in_namespace ldap slapd -- "$@"
client=$(readlink -f "$1")
folder=${TEST_TMPDIR:?}/ldap
mkdir -p "$folder"
trap 'kill -9 "${others[@]}" 2>/dev/null || true' EXIT

"$client" cert "$folder/certs" ldap 127.0.0.1 ldap.test || fail "no certificate"
"$client" cert "$folder/strangers" ldap 127.0.0.1 || fail "no certificate"
echo "127.0.0.1 ldap.test other.test" >"$folder/hosts"
mount --bind "$folder/hosts" /etc/hosts

{
  person alice alice secret
  person Jürgen Jürgen 'pässwörd'
  person 'a*(b)\5C\,\+\"\<\;\>\=c' 'a*(b)\,+"<;>=c' special
  person '{dn}' '{dn}' braces
  printf 'dn: uid=two,ou=people,dc=example,dc=org\nobjectClass: inetOrgPerson\ncn: Two\nsn: Two\nuid: two\nuid: zwei\nuserPassword: secret\n\n'
  printf 'dn: cn=staff,ou=groups,dc=example,dc=org\nobjectClass: groupOfNames\nmember: uid=alice,ou=people,dc=example,dc=org\nmember: %s\n\n' \
    'uid=a\2A\28b\29\5C\2C\2B\22\3C\3B\3E\3Dc,ou=people,dc=example,dc=org'
  printf 'dn: cn=authors,ou=groups,dc=example,dc=org\nobjectClass: groupOfNames\nmember: uid=alice,ou=people,dc=example,dc=org\n\n'
  printf 'dn: cn=unix,ou=groups,dc=example,dc=org\nobjectClass: posixGroup\ngidNumber: 7\nmemberUid: alice\nmemberUid: {dn}\n\n'
} >"$folder/people.ldif"
start_directory "$folder/certs" "$folder/people.ldif"

ca=$folder/certs/ca.crt
people=ou=people,dc=example,dc=org
groups=(group_base=ou=groups,dc=example,dc=org)
by_name=(server=ldaps://127.0.0.1 ca="$ca" "user_dn=uid={user},$people")
by_search=(server=ldaps://127.0.0.1 ca="$ca" "user_base=$people" service_dn=cn=reader,dc=example,dc=org service_password=read)
says() { # the beginning of what is said, user, password, options
  local wanted=$1 said
  shift
  said=$(timeout 60 "$client" ldap "$@" 2>&1) || true
  [[ "$said" == "$wanted"* ]] || fail "$*: said: $said; wanted: $wanted"
  last=$said
}
wrong="UNAUTHENTICATED: wrong name or password"

# Both ways to find users, and names that mean something in names and filters.
for way in by_name by_search; do
  declare -n options=$way
  says "alice ldap authors staff" alice secret "${options[@]}" "${groups[@]}"
  says "alice ldap authors staff" alice secret "${options[@]}" "${groups[@]}" threads=
  says "alice ldap" ' ALICE ' secret "${options[@]}" # The directory takes it for alice's, and so do grants.
  says "alice ldap unix" alice secret "${options[@]}" "${groups[@]}" 'group_filter=(memberUid={user})'
  says "Jürgen ldap" Jürgen 'pässwörd' "${options[@]}"
  says 'a*(b)\,+"<;>=c ldap staff' 'a*(b)\,+"<;>=c' special "${options[@]}" "${groups[@]}"
  says '{dn} ldap unix' '{dn}' braces "${options[@]}" "${groups[@]}" 'group_filter=(|(memberUid={user})(member={dn}))'
  for user in alice nobody '*' 'a*' 'alice)(uid=*' 'alice,ou=people' 'alice\' '#' ' ' $'\xff' $'alice\n'; do
    says "$wrong" "$user" wrong "${options[@]}"
  done
  says "$wrong" 'a*' secret "${options[@]}"
  says "$wrong" alice "" "${options[@]}"
  says "$wrong" "" secret "${options[@]}"
  says "PERMISSION_DENIED: ldaps://127.0.0.1: uid=two,$people has no or several values of uid" two secret "${options[@]}"
done
says "UNAVAILABLE" alice secret "${by_search[@]}" service_password=other
[[ "$last" == *"cn=reader,dc=example,dc=org (ldap-service-dn) cannot log in"* ]] || fail "$last"
says "PERMISSION_DENIED" alice secret "${by_search[@]}" 'user_filter=(|(uid={user})(uid=two))'
[[ "$last" == *"finds too many entries"* ]] || fail "$last"
# The manual's filter for nested groups is a valid one. Only Active Directory knows its matching rule.
says "alice ldap" alice secret "${by_name[@]}" "${groups[@]}" 'group_filter=(member:1.2.840.113556.1.4.1941:={dn})'

# TLS, in both ways, and who is believed.
start_tls=("${by_name[@]:1}" server=ldap://ldap.test)
says "alice ldap" alice secret "${start_tls[@]}"
says "alice ldap" alice secret "${start_tls[@]}" plain=
for server in ldaps://127.0.0.1 ldap://127.0.0.1; do
  says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=$server ca="$folder/strangers/ca.crt"
  [[ "$last" == *CERTIFICATE_VERIFY_FAILED* ]] || fail "$last"
  says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=${server/127.0.0.1/other.test}
  [[ "$last" == *CERTIFICATE_VERIFY_FAILED* ]] || fail "$last"
done

printf 'pidfile %s/plain.pid\n' "$folder" >"$folder/plain.conf"
"${with_libraries[@]}" slapd -f "$folder/plain.conf" -h ldap://127.0.0.1:390 -d 0 >"$folder/plain.log" 2>&1 &
others+=($!)
await 390
says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=ldap://127.0.0.1:390
[[ "$last" == *"ldap://127.0.0.1:390: StartTLS"* ]] || fail "$last"

# Servers that are down, that are gone, and that stay silent. The next is asked in time.
cat >"$folder/server.py" <<'PY'
# Passes a connection on to slapd's port, and the n-th one's answers up to n * STEP bytes; then it hangs up, or says no more.
import socket, sys, threading
port, to, step, hangs_up, heard = int(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]), sys.argv[4] == "hang-up", open(sys.argv[5], "wb", 0)
def requests(client, server):
    try:
        while data := client.recv(65536):
            heard.write(data)
            server.sendall(data)
    except OSError:
        pass
listener = socket.create_server(("127.0.0.1", port))
held = []
while True:
    client, _ = listener.accept()
    server = socket.create_connection(("127.0.0.1", to))
    held += [(client, server)]
    threading.Thread(target=requests, args=(client, server), daemon=True).start()
    left = step * (len(held) - 1)
    while left > 0 and (data := server.recv(left)):
        client.sendall(data)
        left -= len(data)
    if hangs_up:
        client.shutdown(socket.SHUT_RDWR)
PY
faulty() { # its port, and the other arguments of server.py
  python3 "$folder/server.py" "$@" "$folder/heard" 2>>"$folder/faulty.log" &
  others+=($!)
  await "$1"
}
says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=ldaps://127.0.0.1:7
[[ "$last" == *"127.0.0.1:7: Connection refused"* ]] || fail "$last"
says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=ldaps://nowhere.test
[[ "$last" == *"cannot resolve 'nowhere.test'"* ]] || fail "$last"
ip route add 10.9.9.0/24 dev lo # Packets to there vanish.
faulty 1636 636 0 stay
faulty 1389 389 0 stay
for server in ldaps://10.9.9.9 ldaps://127.0.0.1:1636 ldap://127.0.0.1:1389; do
  says "UNAVAILABLE" alice secret "${by_name[@]:1}" server=$server timeout=300
  [[ "$last" == *"no answer in time"* ]] || fail "$last"
  says "alice ldap" alice secret "${by_name[@]:1}" server=$server server=ldaps://127.0.0.1 timeout=6000
done

# Answers that break off anywhere: nobody is taken for somebody, nor told that the password is wrong, and no password goes out in the clear.
: >"$folder/heard"
faulty 2636 636 60 hang-up
faulty 2389 389 60 hang-up
faulty 3636 636 150 stay
for server in ldaps://127.0.0.1:2636 ldap://127.0.0.1:2389 ldaps://127.0.0.1:3636; do
  tries=0
  until [[ "$last" == "alice ldap staff" ]]; do
    says "" alice secret "${by_name[@]:1}" server=$server "${groups[@]}" 'group_filter=(&(member={dn})(cn=staff))' timeout=500
    [[ "$last" == UNAVAILABLE* || "$last" == "alice ldap staff" ]] || fail "$server: $last"
    [ $((++tries)) -lt 200 ] || fail "$server: no login in $tries tries: $last"
  done
  [ "$tries" -gt 3 ] || fail "$server: nothing broke off"
  last=
done
if grep -aq secret "$folder/heard"; then fail "the password went out in the clear"; fi

# No part of OpenSSL comes in, whatever plug-ins there are: its calls would end in BoringSSL.
LD_DEBUG=files LD_DEBUG_OUTPUT="$folder/linker" "$client" ldap alice secret "${by_name[@]}" >/dev/null
grep -q "libcrypto.so.0" "$folder"/linker.* || fail "the linker says nothing"
if grep -E "lib(ssl|crypto)\.so\.3" "$folder"/linker.*; then fail "OpenSSL beside BoringSSL"; fi
echo "ldap: ok"
