#!/bin/bash
# Nodes of this program use CECPQ2 with each other, and X25519 with a node of release 3195bf9c,
# unless peer-groups forbids that.
#   tls_releases_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test releases "$1"
find_release 3195bf9c || exit 0
plan_cluster 3
for node in "${nodes[@]}"; do "$quadraft" cert "$folder" "n$node" 127.0.0.1 "node:$node" >/dev/null; done
cluster_flags=(--peer-ca "$folder/ca.crt" --peer-cert "$folder/n{node}.crt" --peer-key "$folder/n{node}.key")

post_quantum() { metric "$1" quadraft_tls_handshakes_post_quantum_total; }
writes() { "$quadraft" update -e "$(url "$1")" "INSERT DATA { <urn:s> <urn:p> $2 }" >/dev/null; }
reads() { "$quadraft" query -e "$(url "$1")" -o csv "ASK { <urn:s> <urn:p> $2 }" | grep true >/dev/null; }

quadraft=$released start_node 1
start_node 2
quadraft=$released start_node 3
nodes_ready
[ "$(metric 2 quadraft_tls_handshakes_failed_total)" = 0 ] || fail "the fallback costs a failed handshake"
# The remaining two nodes are a majority only if each hears the other.
stop_node 3
eventually writes 1 1
reads 2 1 && writes 2 2 && reads 1 2 || fail "the old and the new node do not work together"
[ "$(metric 2 quadraft_tls_handshakes_total)" -ge 2 ] || fail "node 2 has not used TLS"
[ "$(post_quantum 2)" = 0 ] || fail "the released program has no CECPQ2"

# Node 3 insists on CECPQ2, so only node 2 talks to it.
stop_node 1
start_node 3 --peer-groups CECPQ2
nodes_ready 2 3
eventually writes 3 3
reads 2 3 || fail "the new nodes do not work together"
[ "$(post_quantum 2)" -ge 2 ] || fail "node 2 does not offer CECPQ2"
stop_node 2
quadraft=$released start_node 1
eventually grep -q 'peer 3 .*HANDSHAKE_FAILURE' "$folder/1.log"
[ "$(post_quantum 3)" = "$(metric 3 quadraft_tls_handshakes_total)" ] || fail "node 3 has fallen back"
echo "TLS between releases: ok"
