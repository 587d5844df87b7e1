# Runs a real Kubernetes API server, and the commands of the pods that `quadraft gen kubernetes`
# describes. A test sources this file after real_nodes.sh.
#
#   start_kubernetes "$@"
#   quadraft gen kubernetes | kube apply -f -
#   read_pod_template
#   start_pod 0
#
# Nothing leaves the test's own network namespace, in which pods 0 to 3 have one namespace each.
# The functions of real_nodes.sh take a pod's ordinal here in place of a node's number.

# The processes of etcd, the API server and other helpers, which end with the test.
servers=()
# Further flags of the API server.
api_server_flags=()

http() { echo "10.77.0.1$1:8001"; }
kube() { kubectl "$@" 2>>"$folder/kubectl.log" || fail "kubectl $*" >&2; }

# Runs the test again in new namespaces, and starts the API server there.
start_kubernetes() { # QUADRAFT
  local program
  PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}
  if [ -z "${IN_NAMESPACE:-}" ]; then
    for program in kube-apiserver kube-controller-manager kubectl etcd ip unshare curl openssl; do
      command -v "$program" >/dev/null || skip "$program is not installed"
    done
    unshare --net --mount true 2>/dev/null || skip "this user may make no network namespace"
    exec env IN_NAMESPACE=1 PATH="$PATH" unshare --net --mount --kill-child bash "$0" "$@"
  fi
  folder=${TEST_TMPDIR:?}/kubernetes
  mkdir -p "$folder"/{bin,account,scripts}
  quadraft=$folder/bin/quadraft
  ln -s "$(readlink -f "$1")" "$quadraft"
  export PATH=$folder/bin:$PATH HOME=$folder KUBECONFIG=$folder/kubeconfig
  trap 'end_processes "${servers[@]}"' EXIT
  make_pod_networks
  start_api_server
  kube create namespace rdf >/dev/null
  cp "$folder/certs/ca.crt" "$folder/account/"
  printf rdf >"$folder/account/namespace"
}

make_pod_networks() {
  local pod
  mount -t tmpfs tmpfs /run # `ip netns` keeps its names there.
  ip link set lo up
  ip link add pods type bridge
  ip address add 10.77.0.1/24 dev pods
  ip link set pods up
  echo '127.0.0.1 localhost' >"$folder/hosts"
  for pod in 0 1 2 3; do
    echo "10.77.0.1$pod quadraft-$pod.quadraft-nodes" >>"$folder/hosts"
    ip netns add "pod$pod"
    ip link add "pod$pod" master pods up type veth peer name eth0 netns "pod$pod"
    ip -n "pod$pod" address add "10.77.0.1$pod/24" dev eth0
    ip -n "pod$pod" link set eth0 up
    ip -n "pod$pod" link set lo up
  done
  mount --bind "$folder/hosts" /etc/hosts
}

# The server listens on loopback and on the pods' bridge.
start_api_server() {
  local etcd=http://127.0.0.1:2379 etcd_peer=http://127.0.0.1:2380
  quadraft cert "$folder/certs" api 127.0.0.1 10.77.0.1 >/dev/null
  openssl ecparam -name prime256v1 -genkey -noout -out "$folder/accounts.key"
  echo 'admin-token,admin,1,system:masters' >"$folder/tokens.csv"
  etcd --data-dir "$folder/etcd" --listen-client-urls $etcd --advertise-client-urls $etcd --listen-peer-urls $etcd_peer \
    --initial-advertise-peer-urls $etcd_peer --initial-cluster default=$etcd_peer >"$folder/etcd.log" 2>&1 &
  servers+=($!)
  kube-apiserver --etcd-servers $etcd --bind-address 0.0.0.0 --secure-port 6443 --advertise-address 10.77.0.1 --endpoint-reconciler-type none \
    --tls-cert-file "$folder/certs/api.crt" --tls-private-key-file "$folder/certs/api.key" --token-auth-file "$folder/tokens.csv" --authorization-mode RBAC \
    --service-account-issuer https://127.0.0.1:6443 --service-account-key-file "$folder/accounts.key" --service-account-signing-key-file "$folder/accounts.key" \
    --service-cluster-ip-range 10.78.0.0/24 "${api_server_flags[@]}" >"$folder/apiserver.log" 2>&1 &
  servers+=($!)
  cat >"$KUBECONFIG" <<YAML
{apiVersion: v1, kind: Config, current-context: test, contexts: [{name: test, context: {cluster: test, user: admin, namespace: rdf}}],
 clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: "$folder/certs/ca.crt"}}],
 users: [{name: admin, user: {token: admin-token}}]}
YAML
  for _ in $(seq 600); do
    curl -fs --cacert "$folder/certs/ca.crt" -H 'Authorization: Bearer admin-token' https://127.0.0.1:6443/readyz >/dev/null && return
    kill -0 "${servers[@]}" || fail "etcd or the API server has ended"
    sleep 0.2
  done
  fail "the API server is not ready"
}

# Prints the Nth block of code below a heading of docs/operate/kubernetes-*.md.
manual() { # HEADING [N]
  awk -v heading="$1" -v wanted="${2:-1}" '
    /^```/ { in_block = !in_block; blocks += in_block; next }
    !in_block && /^#/ { sub(/^#+ /, ""); in_section = $0 == heading; blocks = 0 }
    in_section && in_block && blocks == wanted { print; found = 1 }
    END { exit !found }' "$(dirname "${BASH_SOURCE[0]}")/../../../docs/operate/"kubernetes-{deployment,scaling}.md ||
    fail "the manual has no block ${2:-1} below '$1'" >&2
}

# Takes the pods' command, hook, variables, script and token from the API server, as a kubelet does.
read_pod_template() {
  container_words() { kube get statefulset quadraft -o "go-template={{with index .spec.template.spec.containers 0}}$1{{end}}"; }
  local word='{{.}}{{"\x00"}}'
  mapfile -d '' pod_command < <(container_words "{{range .command}}$word{{end}}{{range .args}}$word{{end}}")
  mapfile -d '' pod_hook < <(container_words "{{range .lifecycle.preStop.exec.command}}$word{{end}}")
  read -ra pod_variables <<<"$(container_words '{{range .env}}{{if .value}}{{.name}}={{.value}} {{end}}{{end}}')"
  [ ${#pod_command[@]} != 0 ] && [ ${#pod_hook[@]} != 0 ] || fail "the pods have no command or no preStop hook"
  # In a container the hook writes to the log of process 1, which is the node.
  pod_hook=("${pod_hook[@]//>\/proc\/1\/fd\/2/}")
  kube get configmap quadraft-scripts -o 'jsonpath={.data.pod}' >"$folder/scripts/pod"
  kube create token quadraft >"$folder/account/token"
}

# Replaces the calling shell by a command in the pod. Only the zone of the first machine has reached
# its pod as a label.
exec_in_pod() { # ORDINAL [VARIABLE=VALUE...] COMMAND...
  local numbers words=("${@:2}")
  # shellcheck disable=SC2016 # These are variables of the template.
  read -ra numbers <<<"$(kube get configmap quadraft-numbers --ignore-not-found -o 'go-template={{range $key, $value := .data}}{{$key}}={{$value}} {{end}}')"
  mkdir -p "$folder/volume$1/lost+found"
  exec ip netns exec "pod$1" env "${numbers[@]}" "${pod_variables[@]}" HOSTNAME="quadraft-$1" QUADRAFT_DATA="$folder/volume$1" \
    POD_MACHINE="machine$1" POD_ZONE="$([ "$1" != 0 ] || echo zone0)" KUBERNETES_SERVICE_HOST=10.77.0.1 KUBERNETES_SERVICE_PORT=6443 \
    KUBERNETES_ACCOUNT="$folder/account" "${words[@]//\/scripts\//$folder/scripts/}" >>"$folder/pod$1.log" 2>&1
}

start_pod() { # ORDINAL
  exec_in_pod "$1" "${pod_command[@]}" &
  node_pids[$1]=$!
}

# Starts the pod's preStop hook, and sets `hook` to its process.
start_hook() { # ORDINAL [VARIABLE=VALUE...]
  exec_in_pod "$@" "${pod_hook[@]}" &
  hook=$!
  servers+=("$hook")
}

has_ended() { ! kill -0 "$1" 2>/dev/null; }

await_hook() {
  eventually has_ended "$hook"
  wait "$hook" || fail "the preStop hook ended with exit code $?"
}

run_hook() { # ORDINAL [VARIABLE=VALUE...]
  start_hook "$@"
  await_hook
}

scale() { kube scale statefulset quadraft --replicas "$1" >/dev/null; }
answer() { quadraft query -e "$1" -o csv "${@:2}" | tail -n 1 | tr -d '\r'; }
insert_numbers() { quadraft update -e "$(url 0)" "INSERT DATA { $(seq 20 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null; }

# Checks that the pod runs that node, and has the data of `insert_numbers`.
serves_as() { # ORDINAL NUMBER
  nodes_ready "$1"
  curl -fs "$(url "$1")/status" | grep "\"node\": *$2," >/dev/null || fail "quadraft-$1 is not node $2"
  [ "$(answer "$(url "$1")" 'SELECT (SUM(?o) AS ?sum) { ?s <urn:p> ?o }')" = 210 ] || fail "quadraft-$1 has other data"
}
