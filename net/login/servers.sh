# Real servers for tests of logins: Debian's slapd and krb5kdc, with folders, databases and ports of their own. To be sourced.
#   in_namespace ldap slapd -- "$@"       # Ends the test where there is no slapd.
#   start_directory CERTS people.ldif
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/e2e/lib/real_nodes.sh"
servers=${QUADRAFT_SERVERS:-}
servers=${servers%/usr/bin}
others=() # Process ids, for the test's trap.

# Starts the test again in a network namespace of its own, where loopback is up and the usual ports are free. Where that or a program is
# missing, the test is skipped.
in_namespace() { # TEST PROGRAM... -- the test's own arguments
  local test=$1 program needed=()
  shift
  while [ "$1" != -- ]; do needed+=("$1") && shift; done
  shift
  [ -x "$servers/usr/sbin/${needed[0]}" ] || servers='' # Installed, not unpacked by tools/test.
  PATH=$servers/usr/sbin:$servers/usr/bin:$PATH:/usr/sbin:/sbin
  with_libraries=(env LD_LIBRARY_PATH="$servers/usr/lib/x86_64-linux-gnu") # No function: in the background it would hide the server's id.
  if [ -n "${IN_NAMESPACE:-}" ]; then
    ip link set lo up
    return
  fi
  for program in "${needed[@]}"; do
    command -v "$program" >/dev/null || skip "the $test test needs $program (tools/test_services fetches it)"
  done
  unshare --net --mount true 2>/dev/null || skip "the $test test needs a network namespace, which this user may not make"
  exec env IN_NAMESPACE=1 unshare --net --mount --kill-child bash "$0" "$@"
}

await() { # a port at which somebody will listen
  for _ in $(seq 100); do (: </dev/tcp/127.0.0.1/"$1") 2>/dev/null && return; sleep 0.1; done
  fail "nobody listens at $1"
}

# ---- slapd at the ports 389 and 636, for dc=example,dc=org

person() { # uid as in a name, uid, password
  printf 'dn: uid=%s,ou=people,dc=example,dc=org\nobjectClass: inetOrgPerson\ncn: Somebody\nsn: Body\nuid: %s\nuserPassword: %s\n\n' "$@"
}

# People find themselves, and cn=reader with the password "read" finds everybody.
start_directory() { # folder with ldap.crt and ldap.key, file with entries below ou=people and ou=groups
  mkdir -p "$folder/data"
  cat >"$folder/slapd.conf" <<CONF
include $servers/etc/ldap/schema/core.schema
include $servers/etc/ldap/schema/cosine.schema
include $servers/etc/ldap/schema/nis.schema
include $servers/etc/ldap/schema/inetorgperson.schema
modulepath $servers/usr/lib/ldap
moduleload back_mdb
pidfile $folder/slapd.pid
TLSCertificateFile $1/ldap.crt
TLSCertificateKeyFile $1/ldap.key
database mdb
directory $folder/data
suffix dc=example,dc=org
access to attrs=userPassword by anonymous auth by * none
access to dn.subtree=ou=groups,dc=example,dc=org by dn.exact=cn=reader,dc=example,dc=org read by users read
access to dn.subtree=ou=people,dc=example,dc=org by dn.exact=cn=reader,dc=example,dc=org read by self read
access to * by * search
CONF
  {
    printf 'dn: dc=example,dc=org\nobjectClass: domain\n\n'
    printf 'dn: ou=%s,dc=example,dc=org\nobjectClass: organizationalUnit\n\n' people groups
    printf 'dn: cn=reader,dc=example,dc=org\nobjectClass: person\nsn: reader\nuserPassword: read\n\n'
    cat "$2"
  } >"$folder/entries.ldif"
  "${with_libraries[@]}" slapadd -f "$folder/slapd.conf" -l "$folder/entries.ldif" >"$folder/slapadd.log" 2>&1 || fail "slapadd"
  run_directory
}
run_directory() { # sets `slapd`, its process id
  "${with_libraries[@]}" slapd -f "$folder/slapd.conf" -h "ldap://127.0.0.1:389 ldaps://127.0.0.1:636" -d 0 >>"$folder/slapd.log" 2>&1 &
  slapd=$!
  others+=("$slapd")
  await 636
}

# ---- krb5kdc at port 88, for the realm QUAD.TEST

admin() { "${with_libraries[@]}" kadmin.local -r QUAD.TEST "$@" >>"$folder/kadmin.log" 2>&1 || fail "kadmin.local $*"; }
become() { # who, then options of kinit; the password is "secret"
  echo secret | "${with_libraries[@]}" kinit "${@:2}" "$1" >"$folder/kinit.log" 2>&1 || fail "no ticket for $1"
}

start_kdc() {
  cat >"$folder/krb5.conf" <<CONF
[libdefaults]
  default_realm = QUAD.TEST
  dns_lookup_kdc = false
  dns_canonicalize_hostname = false
  rdns = false
  forwardable = true
  clockskew = 1
[realms]
  QUAD.TEST = {
    kdc = 127.0.0.1:88
  }
CONF
  cat >"$folder/kdc.conf" <<CONF
[kdcdefaults]
  kdc_listen = 127.0.0.1:88
  kdc_tcp_listen = 127.0.0.1:88
[dbmodules]
  db_module_dir = $servers/usr/lib/x86_64-linux-gnu/krb5/plugins/kdb
[realms]
  QUAD.TEST = {
    database_name = $folder/principals
    key_stash_file = $folder/stash
    acl_file = $folder/acl
  }
CONF
  export KRB5_CONFIG=$folder/krb5.conf KRB5_KDC_PROFILE=$folder/kdc.conf KRB5RCACHEDIR=$folder
  export KRB5CCNAME=FILE:$folder/alice
  "${with_libraries[@]}" kdb5_util -r QUAD.TEST create -s -P master >"$folder/kdb5_util.log" 2>&1 || fail "no database"
  "${with_libraries[@]}" krb5kdc -n >"$folder/kdc.log" 2>&1 &
  others+=($!)
  await 88
}
