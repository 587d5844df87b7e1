#!/bin/bash
# An encrypted cluster of real nodes: no file shows its data, and another program decrypts a folder
# by store/FORMAT.md. All nodes are started with a wrong key, without a key, without a keyring and
# by each released program. They change no byte, and then start again with the right key.
#   encryption_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
begin_test encryption "$(realpath "$1")"
follower=
trap 'end_processes $follower' EXIT

for name in right wrong next; do (umask 077 && "$quadraft" keys generate >"$folder/$name.key"); done
key() { echo "file:$folder/$1.key"; }
insert() { works update -e "$all" "INSERT DATA { <urn:marked-subject> <urn:p> \"marked-$1\" }"; }
has_quads() { # COUNT
  local node
  for node in "${nodes[@]}"; do
    works query -e "$(url "$node")" -o csv 'SELECT (COUNT(*) AS ?n) { <urn:marked-subject> ?p ?o }'
    says "^$1"
  done
}
shows_data() { grep -rlaq --exclude=reserve -e marked- -e '"method"' "$folder"/data[1-9]; }
# Every program writes its process id into the lock file, and may resize the reserve.
files() { find "$folder"/data[1-9] -type f ! -name quadraft.lock ! -name reserve -printf '%i ' -exec cksum {} \; | sort; }
all_refuse() { # TEXT [FLAG...]
  local before node code
  before=$(files)
  for node in "${nodes[@]}"; do
    : >"$folder/$node.log"
    start_node "$node" "${@:2}"
  done
  for node in "${nodes[@]}"; do
    eventually grep -q -- "$1" "$folder/$node.log"
    code=0
    await_exit "$node" || code=$?
    [ "$code" = 1 ] || fail "node $node has ended with $code instead of refusing"
  done
  [ "$(files)" = "$before" ] || fail "a start that says '$1' has changed a folder"
}
start_all() { # FLAG...
  local node
  for node in "${nodes[@]}"; do start_node "$node" --audit all "$@"; done
  nodes_ready
}

# A plain cluster becomes encrypted only when every member has a key.
plan_cluster 3
start_all
eventually is_finalized
insert first
refused 'has no master key' config set encryption on -e "$all"
refused 'is not encrypted' keys rotate -e "$all"
stop_nodes
shows_data || fail "a plain folder should show its data"
start_all --master-key "$(key right)"
works config set encryption on -e "$all"
works keys status --wait -e "$all"
insert second
works status -e "$all"
says ' encrypted'
if shows_data; then fail "an encrypted folder shows its data"; fi

# The audit log of a running node is followed across a rotation.
refused 'needs the master key' audit show --data "$folder/data1"
refused 'wrong key' audit verify --data "$folder/data1" --master-key "$(key wrong)"
"$quadraft" audit show --follow --data "$folder/data1" --master-key "$(key right)" >"$folder/followed" 2>&1 &
follower=$!
eventually grep -qs 'Encryption was turned on' "$folder/followed"
works keys rotate --wait -e "$(url 1)"
curl -fsS -X POST "$(url 1)/sessions" >/dev/null
eventually grep -q 'POST /sessions' "$folder/followed"
kill "$follower"
follower=
works audit verify --data "$folder/data1" --master-key "$(key right)"
says '^whole'
curl -fsS "$(url 1)/metrics" "$(url 1)/settings" "$(url 1)/keys" "$(url 1)/log" >"$folder/pages"
grep -q '^quadraft_encrypted 1' "$folder/pages" || fail "the gauge is missing"
if grep -q -f "$folder/right.key" "$folder/pages" "$folder"/*.log; then fail "the key is shown"; fi

# The logs have tails that a recovery would cut or rewrite.
insert third
kill_nodes
all_refuse 'right.key (key ' --master-key "$(key wrong)"
all_refuse 'needs the master key'
for node in "${nodes[@]}"; do
  mkdir "$folder/aside$node"
  mv "$folder/data$node"/keyring* "$folder/aside$node"
done
all_refuse 'both copies of its keyring are lost' --master-key "$(key right)"
for node in "${nodes[@]}"; do mv "$folder/aside$node/keyring-2" "$folder/data$node"; done
# The two older releases are built only for the long tier, and do not know every kind of cluster.
for release in 3195bf9c ${QUADRAFT_RELEASED_WITH_SHARDS:+eacbf9c} ${QUADRAFT_RELEASED:+cc73618}; do
  find_release "$release" || continue
  [ "$release" = 3195bf9c ] || [ -z "$elastic" ] || continue
  [ "$release" != cc73618 ] || [ "$shards" = 1 ] || continue
  quadraft=$released all_refuse DO-NOT-REMOVE
done
last=$folder/data${nodes[-1]}
before=$(files)
refused 'needs the master key' fsck "$last"
refused 'wrong key' fsck "$last" --master-key "$(key wrong)"
refused 'wrong key' recover --data "$last" --yes --master-key "$(key wrong)"
works fsck "$last" --master-key "$(key right)"
says 'is sound'
[ "$(files)" = "$before" ] || fail "fsck or a refused recovery has changed a folder"

# The right key opens everything again, and is replaced on the way.
start_all --master-key "$(key next)" --old-master-key "$(key right)"
has_quads 3
works keys status --wait -e "$all"
says 'No member needs the master key .*right.key'
cmp "$last/keyring" "$last/keyring-2" || fail "the lost copy of the keyring was not rewritten"
works compact -e "$all"
stop_nodes
[ -z "$(find "$folder" -name state-damaged)" ] || fail "a node has taken a key for damage"

python=${QUADRAFT_SERVERS:-}/../../conda/cryptography/bin/python
if [ -x "$python" ]; then
  "$python" -B "$here/lib/decrypt_folder.py" "$folder/next.key" "$last" "$folder/decrypted" || fail "the folder cannot be decrypted"
  works fsck "$folder/decrypted"
  says 'is sound: .*, 3 quads in its state'
  grep -rlaq marked- "$folder/decrypted/state" || fail "the decrypted store lacks the terms"
  works audit verify --data "$folder/decrypted"
else
  skip_part "Python's cryptography is not installed: tools/test_services installs it"
fi

# A recovered folder stays encrypted, and turning encryption off frees it from its key.
cp -r "$last" "$folder/recovered"
QUADRAFT_MASTER_KEY=$(key next) works recover --data "$folder/recovered" --yes
refused 'needs the master key' fsck "$folder/recovered"
run_node 9 --node "${nodes[-1]}" --data "$folder/recovered" --listen "$(peer 9)" --http "$(http 9)" --master-key "$(key next)"
nodes_ready 9
works config set encryption off -e "$(url 9)"
works keys status --wait -e "$(url 9)"
says ' plain'
stop_node 9
run_node 9 --node "${nodes[-1]}" --data "$folder/recovered" --listen "$(peer 9)" --http "$(http 9)"
nodes_ready 9
nodes=(9)
has_quads 3
stop_nodes
echo "encryption: ok"
