#!/bin/bash
# The folders of release 3195bf9c are encrypted and get a new master key, while clients move money,
# shards split and nodes are killed in the middle of their sweeps. No client sees an error, and the
# nodes then start without the old key.
#   encryption_under_load_test.sh QUADRAFT [QUADS]
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
begin_test encryption-under-load "$1"
quads=${2:-20000}
find_release 3195bf9c || exit 0
bank=
trap 'end_processes $bank' EXIT

for name in old new; do (umask 077 && "$quadraft" keys generate >"$folder/$name.key"); done
is_in_state() { curl -fsS "$(url "$1")/status" | grep -q "\"encryption_state\": \"$2\""; }
crash_and_start() { # NODE
  stop_node "$1" KILL
  start_node "$1"
  nodes_ready
}
shard_count() { curl -fsS "$(url 1)/status" | sed -E 's/.*"shards": ([0-9]+).*/\1/'; }
has_more_shards_than() { [ "$(shard_count)" -gt "$1" ]; }
split_at() { # SUBJECT
  local before shard
  before=$(shard_count)
  shard=$(curl -fsS "$(url 1)/shards?subject=$1" | sed -E 's/.*"(shard|id)": ([0-9]+).*/\2/')
  eventually try_cli shard split "$shard" -e "$all"
  eventually has_more_shards_than "$before"
}

choose_kind 3 3
quadraft=$released found_cluster 3
python3 - "$quads" >"$folder/texts.nt" <<'PY'
import base64, random, sys
generator = random.Random(1)
for n in range(int(sys.argv[1])):
    print(f'<urn:s:{n}> <urn:text> "marked-{base64.b64encode(generator.randbytes(300)).decode()}" .')
PY
quadraft=$released works load "$folder/texts.nt" --quiet -e "$all"
python3 -B "$here/lib/bank_clients.py" "${all//http:\/\//}" "$folder/stop" >"$folder/bank.log" 2>&1 &
bank=$!
eventually grep -q opened "$folder/bank.log"

cluster_flags=(--master-key "file:$folder/old.key")
for node in "${nodes[@]}"; do crash_and_start "$node"; done
if try_cli config set encryption on -e "$all"; then fail "encryption did not wait for the upgrade"; fi
grep -q 'upgrade finalize' "$folder/out" || fail "the refusal says: $(cat "$folder/out")"
works upgrade finalize -e "$all"

# The limit makes each sweep last until its node has been killed.
works config set move-mb 1 -e "$all"
works config set encryption on -e "$all"
for node in "${nodes[@]}"; do eventually is_in_state "$node" encrypting; done
interrupted=0
for node in "${nodes[@]}"; do
  if is_in_state "$node" encrypting; then interrupted=$((interrupted + 1)); fi
  crash_and_start "$node"
done
[ "$interrupted" -gt 0 ] || fail "no sweep was interrupted"
split_at urn:account:1
works keys status --wait -e "$all"

cluster_flags=(--master-key "file:$folder/new.key" --old-master-key "file:$folder/old.key")
for node in "${nodes[@]}"; do crash_and_start "$node"; done
rm "$folder/old.key"
cluster_flags=(--master-key "file:$folder/new.key")
works keys rotate -e "$all"
split_at urn:account:2
for node in "${nodes[@]}"; do crash_and_start "$node"; done
works config set move-mb 0 -e "$all"
works keys status --wait -e "$all"
grep -q 'No member needs the master key .*old.key' "$folder/out" || fail "keys status: $(cat "$folder/out")"

kill_nodes
if grep -rla --exclude=reserve -e marked- -e urn:balance "$folder"/data[1-9]; then fail "these files show data"; fi
for node in "${nodes[@]}"; do start_node "$node"; done
nodes_ready
touch "$folder/stop"
wait "$bank" || fail "the bank has seen an error"
bank=
grep -qE '^[1-9][0-9]+ transfers' "$folder/bank.log" || fail "the bank did too little"
works query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <urn:text> ?o }'
grep -q "^$quads" "$folder/out" || fail "quads are missing: $(cat "$folder/out")"
stop_nodes
if grep -i 'damaged' "$folder"/[1-9].log; then fail "a node has seen damage"; fi
for node in "${nodes[@]}"; do works fsck "$folder/data$node" --master-key "file:$folder/new.key"; done
echo "encryption under load: ok, $(grep transfers "$folder/bank.log"), $interrupted first sweeps interrupted"
