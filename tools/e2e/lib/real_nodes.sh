# Starts and stops real nodes on loopback, and checks what commands print. Node N keeps its data in
# $folder/dataN, and appends its output to $folder/N.log.
#
#   begin_test example "$1"
#   found_cluster 3 --audit changes
#   "$quadraft" update -e "$(url 1)" 'INSERT DATA { <urn:a> <urn:p> 1 }'
#   stop_node 2 KILL
#   start_node 2
#   nodes_ready 2
#
# The test's variant (node/testing/node_tests.bzl) decides what `found_cluster N` founds:
#
#   no variable                       N nodes with one shard.
#   QUADRAFT_TEST_SHARDS=3            N nodes of a classic cluster with three shards.
#   QUADRAFT_TEST_PLACEMENT=elastic   N + 1 nodes of an elastic cluster. Node 1 holds no shard, and
#                                     the other N hold min(N, 3) replicas of each.
#
# The further node lets every variant survive the same losses: with N = 3, any one node may stop.
# A test therefore loops over "${nodes[@]}" instead of counting to N, and sends its requests to
# node 1, where the elastic variant reaches every shard over the network. `$all` begins with node 1.

# The number of shards that the founders start with.
shards=${QUADRAFT_TEST_SHARDS:-1}
# This is "yes" if the cluster is elastic, and empty otherwise.
elastic=
[ "${QUADRAFT_TEST_PLACEMENT:-}" != elastic ] || elastic=yes
# The number of replicas of each shard in an elastic cluster, and the nodes that hold none.
replicas=
shardless=()
kind_is_chosen=

# A test whose nodes speak TLS to clients sets this to https before it plans the cluster.
scheme=http
# Further options with which `ready` runs curl, such as a client certificate.
ready_options=()
# The flags that `start_node` gives to every node. It replaces {node} by the node's number.
cluster_flags=()
# A command through which the nodes are started, such as a sandbox. It must exec its arguments.
launcher=()
# The founders' numbers, and the process of each running node by its number.
nodes=()
node_pids=()

# Sets `quadraft` and `folder`. A test that starts other processes than nodes replaces the trap.
begin_test() { # NAME PROGRAM
  quadraft=$2 folder=${TEST_TMPDIR:?}/$1
  mkdir -p "$folder"
  trap end_processes EXIT
}

# Reports that a part of the test cannot run, because a server or a tool is missing. tools/test counts the test as skipped.
# With CI=true the test fails instead.
skip_part() {
  echo "SKIPPED: $1"
  [ "${CI:-}" != true ] || exit 1
}

# The same for the whole test, which ends here.
skip() {
  skip_part "$1"
  exit 0
}

# Sets `released` to a released program: "newest", 3195bf9c, eacbf9c or cc73618. If that is missing, it
# reports so and returns 1. The first two come with the shared data, which a checkout may lack, so
# their absence fails no test. tools/test builds the others for the long tier.
find_release() { # RELEASE
  case $1 in
    newest) released=${QUADRAFT_RELEASED_NEWEST:-} ;;
    3195bf9c) released=${QUADRAFT_RELEASED_ELASTIC:-} ;;
    cc73618) released=${QUADRAFT_RELEASED:-} ;;
    eacbf9c) released=${QUADRAFT_RELEASED_WITH_SHARDS:-} ;;
    *) fail "there is no release $1" ;;
  esac
  [ ! -x "$released" ] || return 0
  if [ "$1" = newest ] || [ "$1" = 3195bf9c ]; then
    echo "UNAVAILABLE: the program of the release $1 is missing; tools/test unpacks it from the shared data"
  else
    skip_part "release $1 is missing; tools/test --all builds it with tools/released"
  fi
  return 1
}

# For a test's EXIT trap: kills the running nodes and the given processes, and deletes the nodes' disk reserves.
# Bazel keeps TEST_TMPDIR after a test, and the reserves of all tests together would take 35 GB.
end_processes() { # PID...
  kill -9 "$@" "${node_pids[@]}" 2>/dev/null || true
  [ -z "${TEST_TMPDIR:-}" ] || find "$TEST_TMPDIR" -type f -name reserve -delete 2>/dev/null || true
}

# Prints so many ports of loopback, and reserves them until the test ends. Otherwise the kernel could
# assign one to another test before its server starts, or during a restart. A socket that is bound
# but does not listen refuses connections, and lets a server with SO_REUSEADDR use its port.
free_ports() {
  python3 - "$1" $$ <<'PY'
import os, socket, sys, time
held = [socket.socket() for _ in range(int(sys.argv[1]))]
for s in held:
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(("127.0.0.1", 0))
print(*[s.getsockname()[1] for s in held], flush=True)
if os.fork() == 0:
    os.closerange(0, 3)
    while os.path.exists(f"/proc/{sys.argv[2]}"): time.sleep(1)
PY
}

# Print where a node listens for the other nodes and for clients, and its URL.
peer() { echo "127.0.0.1:${peer_ports[$1]}"; }
http() { echo "127.0.0.1:${http_ports[$1]}"; }
url() { echo "$scheme://$(http "$1")"; }

# Waits until the node at that URL can be asked.
ready() {
  for _ in $(seq 300); do
    curl -fsS "${ready_options[@]}" "$1/readyz" >/dev/null 2>&1 && return
    sleep 0.1
  done
  fail "$1 is not ready"
}

# Repeats a command until it succeeds. The test fails after a minute.
eventually() { # COMMAND...
  local deadline=$((SECONDS + 60))
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "this never succeeded: $*"
    sleep 0.1
  done
}

# Waits until the given nodes are ready, or all founders if none is given.
nodes_ready() { # [NODE...]
  local node
  for node in ${*:-${nodes[*]}}; do ready "$(url "$node")"; done
}

# Returns whether the cluster of that node, by default node 1, writes the newest formats. A new
# cluster allows them by itself only before it has data, so a test waits for this before it writes.
is_finalized() { # [NODE]
  curl -s "${ready_options[@]}" "$(url "${1:-1}")/upgrade" | grep '"finalized": true' >/dev/null
}

# Chooses the kind of the following clusters, whatever the variant says. They have exactly as many
# nodes as the test asks for. Without REPLICAS they are classic.
choose_kind() { # SHARDS [REPLICAS [NODE_WITHOUT_SHARDS...]]
  shards=$1 replicas=${2:-} elastic=${2:+yes} shardless=("${@:3}") kind_is_chosen=yes
}

# Chooses the founders and the addresses of nodes 1 to 9, and starts nothing. It sets `nodes`,
# `peers` (the value of --peers), `all` (the founders' URLs, for -e) and `spare_ports` (eight ports
# for the test's other servers). A test calls it if it needs these before the nodes start.
plan_cluster() { # N
  local count=$1 node free
  if [ -n "$elastic" ] && [ -z "$kind_is_chosen" ]; then
    replicas=$((count < 3 ? count : 3)) shardless=(1) count=$((count + 1))
  fi
  read -ra free < <(free_ports 26)
  peer_ports=('' "${free[@]:0:9}") http_ports=('' "${free[@]:9:9}") spare_ports=("${free[@]:18}")
  nodes=() peers= all=
  for node in $(seq "$count"); do
    nodes+=("$node")
    peers+=${peers:+,}$node=$(peer "$node")
    all+=${all:+,}$(url "$node")
  done
  is_planned=yes
}

# Starts the founders with the given flags, which become `cluster_flags`, and waits until they are
# ready. It plans a cluster of N nodes first, unless the test has just done so.
found_cluster() { # N [FLAG...]
  local node
  [ -n "${is_planned:-}" ] || plan_cluster "$1"
  is_planned=
  cluster_flags=("${@:2}")
  for node in "${nodes[@]}"; do start_node "$node"; done
  nodes_ready
}

# Prints the flags with which a founder states the kind of its cluster. The defaults are left out,
# because the oldest released program knows none of these flags.
kind_flags() { # NODE
  [ "$shards" = 1 ] || echo --shards "$shards"
  [ -z "$elastic" ] || echo --replicas "$replicas"
  [[ " ${shardless[*]} " != *" $1 "* ]] || echo --weight 0
}

# Runs `quadraft start` with exactly these flags, as the process and with the log of that node. It is
# for tests of how a node gets its settings and addresses; the others use `start_node`.
run_node() { # NODE FLAG...
  mkdir -p "$folder"
  "${launcher[@]}" "$quadraft" start "${@:2}" >>"$folder/$1.log" 2>&1 &
  node_pids[$1]=$!
}

# Starts a node, for the first time or again, and does not wait for it. The node gets
# `cluster_flags` and the given flags. A node that is no founder waits for `quadraft member add`.
# `quadraft=PROGRAM start_node N` starts another program.
start_node() { # NODE [FLAG...]
  local node=$1 role flags=("${cluster_flags[@]}" "${@:2}")
  role=(--join --listen "$(peer "$node")")
  # shellcheck disable=SC2207 # These flags contain no spaces.
  [[ " ${nodes[*]} " != *" $node "* ]] || role=(--peers "$peers" $(kind_flags "$node"))
  run_node "$node" --node "$node" --http "$(http "$node")" --data "$folder/data$node" "${role[@]}" \
    "${flags[@]//\{node\}/$node}"
}

# Starts node 1 of another cluster, such as a restored one, and waits until it is ready. It takes the
# addresses and the log of the node PLACE, by which `url` and `stop_node` then know it.
start_alone() { # PLACE DATA [FLAG...]
  run_node "$1" --node 1 --data "$2" --listen "$(peer "$1")" --http "$(http "$1")" "${@:3}"
  nodes_ready "$1"
}

# Waits until a node has ended, and returns its exit code.
await_exit() { # NODE
  local pid=${node_pids[$1]}
  unset "node_pids[$1]"
  wait "$pid" 2>/dev/null
}

# Sends a node a signal, TERM by default, and waits until it has ended. After TERM, the test fails
# unless the node ends with exit code 0.
stop_node() { # NODE [SIGNAL]
  local signal=${2:-TERM} code=0
  kill "-$signal" "${node_pids[$1]}" || fail "node $1 was not running"
  await_exit "$1" || code=$?
  [ "$signal" != TERM ] || [ "$code" = 0 ] || fail "node $1 ended with exit code $code"
}

# Sends TERM to all running nodes at once. The test fails unless each ends with exit code 0.
stop_nodes() {
  local node
  kill "${node_pids[@]}" || fail "a node was not running"
  for node in "${!node_pids[@]}"; do await_exit "$node" || fail "node $node ended with exit code $?"; done
}

# Kills all running nodes at once, and waits until they have ended.
kill_nodes() {
  kill -9 "${node_pids[@]}" 2>/dev/null || true
  [ ${#node_pids[@]} = 0 ] || wait "${node_pids[@]}" 2>/dev/null || true
  node_pids=()
}

# Kills all running nodes and deletes their data, so that the test can found another cluster.
delete_cluster() {
  kill_nodes
  rm -rf "${folder:?}"/data[1-9]
}

fail() {
  echo "FAILED: $1"
  tail -n 20 "$folder"/*.log
  exit 1
}

expect() { # WHAT FOUND EXPECTED
  [ "$2" = "$3" ] || fail "$1: expected '$3', got '$2'"
}

# The checks below run `cli`, which a test may redefine to add the arguments of all its commands.
# The output goes to $folder/out. So do the errors, unless the test names another file of that folder.
cli() { "$quadraft" "$@"; }
stderr_name=out
try_cli() {
  : >"$folder/out" 2>"$folder/$stderr_name"
  cli "$@" >>"$folder/out" 2>>"$folder/$stderr_name"
}
last_output() { cat "$folder/out" && { [ "$stderr_name" = out ] || cat "$folder/$stderr_name"; }; }
works() { try_cli "$@" || fail "$*: $(last_output)"; }
says() { grep -q -- "$1" "$folder/out" "$folder/$stderr_name" || fail "expected '$1' in: $(last_output)"; }
ends_with() { # CODE PATTERN ARGUMENT...
  local code=0
  try_cli "${@:3}" || code=$?
  [ "$code" = "$1" ] || fail "${*:3} ended with $code: $(last_output)"
  says "$2"
}
refused() { # PATTERN ARGUMENT...
  local code=0
  try_cli "${@:2}" || code=$?
  [[ $code == [12] ]] || fail "${*:2} ended with $code: $(last_output)"
  grep -q -- "$1" "$folder/$stderr_name" || fail "${*:2} should say '$1' as an error: $(last_output)"
}

# `must_print` checks what must hold at once. `eventually prints` suits what depends on an election,
# on background work, or on a node that must answer in time. `fail` shows their said.log.
prints() { # CODE EXTENDED_PATTERN ARGUMENT...
  last_code=0
  cli "${@:3}" >"$folder/said.log" 2>&1 || last_code=$?
  [ "$last_code" = "$1" ] && grep -qE -- "$2" "$folder/said.log"
}
must_print() { prints "$@" || fail "${*:3} ended with $last_code, and should end with $1 and say: $2"; }

as_root() { QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password "$quadraft" "$@"; }

# Prints a Python expression, in which `it` is the JSON of standard input.
from_json() { python3 -c "import json, sys; it = json.load(sys.stdin); print($1)" "${@:2}"; }

# Prints the same digest for the same dataset, whatever its blank nodes are called.
canonical() { # URL
  curl -fsS "$1/store" -H 'Accept: application/n-quads' >"$folder/dump.nq"
  "$quadraft" convert "$folder/dump.nq" --to canonical | sha256sum | cut -d' ' -f1
}
