#!/bin/bash
# Nine real nodes in three regions lose the preferred one while clients transfer money. Each region is a
# network namespace, wirefilter delays the links between them, and nftables cuts one off.
#   regions_test.sh QUADRAFT [ROUND_TRIP_MS]
# It prints the latencies that docs/bench.md quotes.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
enter_namespaces "$@"
needs nft dpipe vde_plug wirefilter
begin_test regions "$(readlink -f "$1")"
round_trip_ms=${2:-30}

within() { ip netns exec "r$1" "${@:2}"; } # REGION COMMAND...
region_of() { echo $((($1 + 2) / 3)); }
peer() { echo "10.0.$(region_of "$1").1:700$1"; }
http() { echo "10.0.$(region_of "$1").1:800$1"; }
for region in 1 2 3; do
  ip netns add "r$region"
  ip -n "r$region" link set lo up
  ip -n "r$region" address add "10.0.$region.1/32" dev lo
done
attach() { # REGION OTHER_REGION
  eventually ip link set "tap$1$2" netns "r$1" 2>/dev/null
  ip -n "r$1" link set "tap$1$2" up
  ip -n "r$1" route add "10.0.$2.0/24" dev "tap$1$2" src "10.0.$1.1"
}
for link in "1 2" "1 3" "2 3"; do
  read -r one other <<<"$link"
  dpipe vde_plug "tap://tap$one$other" = wirefilter -d $((round_trip_ms / 2)) = vde_plug "tap://tap$other$one" 2>>"$folder/links.log" &
  attach "$one" "$other"
  attach "$other" "$one"
done

start() { # NODE
  local role=(--join --listen "$(peer "$1")")
  (($1 % 3 != 1)) || role=(--peers "1=$(peer 1),4=$(peer 4),7=$(peer 7)" --replicas 3 --shards 6)
  launcher=(ip netns exec "r$(region_of "$1")")
  run_node "$1" --node "$1" --http "$(http "$1")" --insecure --data "$folder/data$1" --region "r$(region_of "$1")" --zone "z$(($1 % 3))" "${role[@]}"
}
ask() { within 2 "$quadraft" "$@" -e "$(url 4)"; }
holds() { ask shard list -o json | from_json "$1" | grep -qx True; }
led_from() {
  holds "all((s.get('leader', 0) + 2) // 3 == $1 for s in it)" && [ "$(region_of "$(ask node list -o json | from_json 'it["leader"]')")" = "$1" ]
}
is_balanced() { ask balance status -o json | from_json 'it["balanced"] and not it["moves"]' | grep -qx True; }
latencies() { within "$1" python3 "$here/lib/latencies.py" "$(http $((3 * $1)))" "${@:2}"; }

for node in $(seq 9); do start "$node"; done
eventually within 2 curl -fs -o /dev/null "$(url 4)/readyz"
for node in 2 3 5 6 8 9; do ask member add "$node" "$(peer "$node")" >/dev/null; done
eventually ask config set preferred-regions r1 r2 >/dev/null
eventually holds 'len({n for s in it for n in s["voters"]}) == 9'
eventually is_balanced
eventually holds 'all(sorted((n + 2) // 3 for n in s["voters"]) == [1, 2, 3] for s in it)'
eventually led_from 1
ask node list

within 2 python3 "$here/lib/bank_clients.py" "$(http 4),$(http 5),$(http 6)" "$folder/loss.stop" >"$folder/loss.log" 2>&1 &
clients=$!
eventually grep -qs opened "$folder/loss.log"
sleep 5
latencies 1 stale scan >/dev/null
within 1 nft -f - <<'END'
table inet cut {
  chain in { type filter hook input priority 0; iifname != "lo" drop; }
  chain out { type filter hook output priority 0; oifname != "lo" drop; }
}
END
stale=$(latencies 1 stale scan) || fail "stale reads need another region"
echo "in the region that is cut off: $stale"
sleep 3
for node in 1 2 3; do stop_node $node KILL; done
eventually led_from 2
sleep 5
touch "$folder/loss.stop"
wait "$clients" || fail "the bank has lost or invented money"
echo "under the loss: $(tail -n 2 "$folder/loss.log" | xargs -d '\n' printf '%s; ')"
awk '/ s at most$/ { in_time = $1 <= 5 } END { exit !in_time }' "$folder/loss.log" || fail "writes did not resume within five seconds"
for region in 2 3; do echo "without r1, in r$region: $(latencies $region write read stale scan)"; done

within 1 nft delete table inet cut
for node in 1 2 3; do start $node; done
eventually led_from 1
eventually is_balanced
for region in 1 2; do echo "with all regions, in r$region: $(latencies $region write read stale scan)"; done
total=$(within 1 "$quadraft" query -e "$(url 1)" -o csv 'SELECT (SUM(?b) AS ?total) { ?a <urn:balance> ?b }' | tail -n 1 | tr -d '\r')
[ "$total" = 4000 ] || fail "the region that has returned finds the total $total"
echo "regions: ok at $round_trip_ms ms"
