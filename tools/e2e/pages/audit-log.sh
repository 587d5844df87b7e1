# The page reads the log of a node with TLS and logins, in which alice has changed something.
set_up() {
  scheme=https ready_options=(--cacert certs/ca.crt)
  quadraft cert certs n1 127.0.0.1 node:1 >/dev/null
  new_cluster 1
  found_cluster 1 --auth required --audit changes --audit-sign-every 1 \
    --tls-cert certs/n1.crt --tls-key certs/n1.key
  eventually test -s data1/admin-token
  (umask 077 && echo correct-horse-battery >password)
  export QUADRAFT_TLS_CA=certs/ca.crt QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=password
  QUADRAFT_TOKEN=$(cat data1/admin-token) quadraft user add root --role admin --password-file password
  quadraft user add alice --role writer --password-file password
  QUADRAFT_USER=alice load_triples
}

has_head() { [ -n "$(curl -s "${ready_options[@]}" -u "root:$(cat password)" "$(url 1)/audit/heads")" ]; }

prepare() {
  case $1 in
    *--follow*)
      replace 'quadraft audit show --data data1 --user' \
        'until_it_prints alice quadraft audit show --data data1 --user'
      ;;
    *--heads*)
      eventually has_head
      replace 'root https://n1:8001' "root:$(cat password) $(url 1)"
      replace 5f0c... "$(quadraft audit verify --data data1 2>&1 | grep -oE '[0-9a-f]{64}' | tail -n 1)"
      ;;
  esac
}
