#!/bin/bash
# A ledger on real nodes. Both `quadraft ledger verify` and Go's sumdb/tlog and sumdb/note accept its
# proofs before and after an erasure, a crash and a restore, and refuse altered ones. A second
# cluster with logins cosigns.
#   ledger_test.sh QUADRAFT
set -euo pipefail
here=$(realpath -s "$(dirname "$0")")
source "$here/lib/real_nodes.sh"
begin_test ledger "$(realpath "$1")"
cd "$folder"
# The dictionary stores only what a term does not share with its neighbour, so the marks come last.
alice='<urn:person:ERASED-MARK> <urn:name> "Alice ERASED-MARK" <urn:books:2027>'
bob='<urn:bob> <urn:name> "Bob ä \"KEPT-MARK\""@de <urn:books:2027>'

go=$(printf '%s\n' "${QUADRAFT_SERVERS:-/usr/bin}"/../lib/go-1.*/bin/go | tail -n 1)
if [ -x "$go" ]; then
  GOROOT=$(realpath "$(dirname "$go")/..") GOPATH=$(realpath "$(dirname "$go")/../../../share/gocode") GO111MODULE=off \
    GOCACHE=$folder/go-cache CGO_ENABLED=0 "$go" build -o check_ledger "$here/lib/clients/check_ledger.go"
else
  skip_part "Go is missing, so only the product verifies its proofs"
fi

stderr_name=error
save() { works ledger "${@:2}" && cp out "$1"; } # FILE ARGUMENT...
go_accepts() { [ ! -x check_ledger ] || ./check_ledger "$@" || fail "Go refuses $*"; }
go_refuses() { [ ! -x check_ledger ] || { ./check_ledger "$@" || true; } | grep -q refused || fail "Go accepts $*"; }
accepted() { # PROOF MESSAGE
  works ledger verify "$1" --key key
  says "$2"
  go_accepts proof "$1" key
}
extends() { # OLDER [FLAG...]
  save extension checkpoint books --since "$@"
  works ledger verify extension --key key --since "$1"
  go_accepts extension extension "$1" key
}
# Prints a file with one letter or digit changed, just after the first match of a pattern.
altered() { # FILE PATTERN
  python3 -c 'import re, sys
text = open(sys.argv[1], encoding="utf-8").read()
at = list(re.finditer(sys.argv[2], text, re.S))[0].end()
other = {"A": "D", "1": "2"}.get(text[at], "1" if text[at].isdigit() else "A")
sys.stdout.buffer.write((text[:at] + other + text[at + 1:]).encode())' "$@"
}
has_text() { # TEXT FOLDER...
  python3 "$here/privacy_check.py" search "$@" >found || fail "the search has failed"
  [ -s found ]
}
# Compression may break up a salt, so this looks for each third of it.
has_salt() { has_text "${salt:0:7}" "$@" || has_text "${salt:7:7}" "$@" || has_text "${salt:14:7}" "$@"; } # FOLDER...
insert() { works update "INSERT DATA { GRAPH <urn:books:2027> { $1 } }"; }

found_cluster 1 --audit all
export QUADRAFT_ENDPOINT=$all
eventually is_finalized 1

echo "Proofs of a state, of small changes and of a large one"
insert '<urn:old> <urn:p> 1'
ends_with 2 usage ledger create books
ends_with 1 "absolute IRI" ledger create books --graph-prefix '<urn:books:'
works ledger create books --graph-prefix urn:books:
save key key books
save first checkpoint books
for i in $(seq 70); do
  curl -fsS -o /dev/null "$(url 1)/update" --data-urlencode "update=INSERT DATA { GRAPH <urn:books:small> { <urn:n> <urn:p> $i } }"
done
printf '%s .\n' "$alice" "$bob" '<urn:c> <urn:p> <urn:o> <urn:books:2027>' >people.nq
works load people.nq
seq 2500 | sed 's|.*|<urn:n&> <urn:p> <urn:o> <urn:books:large> .|' >large.nq
works load large.nq
works update 'DELETE DATA { GRAPH <urn:books:small> { <urn:n> <urn:p> 7 } }'
save old prove '<urn:old> <urn:p> 1 <urn:books:2027>'
accepted old "existed at"
save gone prove books '<urn:n> <urn:p> 7 <urn:books:small>'
accepted gone "was deleted"
save came prove books '<urn:n> <urn:p> 7 <urn:books:small>' --at "$(($(awk '/^leaf / { print $3 }' gone) - 1))"
accepted came "was added"
save large prove books '<urn:n2222> <urn:p> <urn:o> <urn:books:large>'
accepted large "was added"
save alice prove books "$alice"
save bob prove books "$bob"
accepted bob "KEPT-MARK"
! grep -q ERASED-MARK bob || fail "a proof shows another quad"
ends_with 1 "not about that quad" ledger verify bob "$alice" --key key
ends_with 1 "does not cover" ledger prove books '<urn:old> <urn:p> 1'
extends first
save leaves leaves books
go_accepts leaves leaves bob key
[ "$(for node in "${nodes[@]}"; do curl -fsS "$(url "$node")/metrics"; done | awk '/^quadraft_ledger_leaves_total/ { n += $2 } END { print n }')" = "$(wc -l <leaves)" ] ||
  fail "the metrics do not count the leaves"

echo "Altered proofs"
for place in 'quad ' '"Bo' 'salt ' 'position ' 'path ' 'leaf change ' 'index ' 'index .*?path ' '\n\n.*?\n' '\n\n.*?\n.*?\n' '— \S* .{20}'; do
  altered bob "$place" >forged
  ends_with 1 "is not verified" ledger verify forged --key key
  go_refuses proof forged key
done
altered extension 'path ' >forged
ends_with 1 "does not show" ledger verify forged --key key --since first
go_refuses extension forged first key

echo "A peer cosigns"
start_alone 6 "$folder/peer" --auth required
echo "correct horse" >password
eventually test -s peer/admin-token
QUADRAFT_TOKEN=$(cat peer/admin-token) works user add root --role admin --password-file password -e "$(url 6)"
QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=password works token create carrier --role admin -e "$(url 6)"
grep -o 'qr_[A-Za-z0-9_-]*' out | head -1 >peer-token
finalized_peer() { curl -s -H "Authorization: Bearer $(cat peer-token)" "$(url 6)/upgrade" | grep -q '"finalized": true'; }
eventually finalized_peer
cosign=(ledger cosign books --peer "$(url 6)" --peer-token-file peer-token)
ends_with 1 "does not know the origin" "${cosign[@]}"
works "${cosign[@]}" --introduce
QUADRAFT_TOKEN=$(cat peer-token) save peer-key key -e "$(url 6)"
insert '<urn:later> <urn:p> 1'
ends_with 1 "newer than the cosigned" ledger prove '<urn:later> <urn:p> 1 <urn:books:2027>' --cosigner any
works "${cosign[@]}"
save cosigned prove "$bob" --cosigner any
works ledger verify cosigned --key key --cosigner-key peer-key
go_accepts proof cosigned key peer-key
ends_with 1 "no signature" ledger verify bob --key key --cosigner-key peer-key
go_refuses proof bob key peer-key
ends_with 1 "not that of the ledger" ledger verify cosigned --key peer-key

echo "An erasure, and a crash"
works backup create place
salt=$(awk '/^salt / { print $2 }' alice)
has_salt data? || fail "the search does not even find a salt that is there"
works erase --subject urn:person:ERASED-MARK
! { has_text ERASED-MARK data? || has_salt data?; } || fail "the erased quad or its salt is left in $(cat found)"
accepted alice "was added"
stop_node 1 KILL
start_node 1 --audit-text
nodes_ready
ends_with 1 "has no entry" ledger prove "$alice"
save again prove "$bob"
accepted again "was added"
extends bob
works "${cosign[@]}"
works ledger list
says "books  *following"
eventually grep -rq '/ledgers/books/proof.*404' data1/audit
! has_text ERASED-MARK data1/audit || fail "the audit log has the quad of a proof"

echo "A restore"
works backup confirm place
works backup restore place --data restored
! { has_text ERASED-MARK restored || has_salt restored; } || fail "the restore has the erased quad or its salt in $(cat found)"
start_alone 5 "$folder/restored"
QUADRAFT_ENDPOINT=$(url 5)
origin=$(head -1 first)
save restored-bob prove "$bob"
accepted restored-bob "existed at"
save continuation prove books --leaf 0
accepted continuation "continues $origin"
save earlier prove "$bob" --origin "$origin"
accepted earlier "was added"
ends_with 1 "has no entry" ledger prove "$alice" --origin "$origin"
ends_with 1 "has ended in a restore" ledger checkpoint books --since bob
extends bob --origin "$origin"
ends_with 1 "does not know the origin" "${cosign[@]}"

ends_with 2 "add --yes" ledger drop books
works ledger drop books --yes
ends_with 1 "no ledger" ledger key books
stop_nodes
echo PASSED
