#!/bin/bash
# `quadraft load` with awkward input: corrected files, dropped graphs, compressed dumps, links and bad statements.
#   load_input_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test load_input "$(realpath "$1")"
cd "$folder"
export XDG_STATE_HOME=$folder/state
found_cluster 1

run() { # The expected exit code, then a command of quadraft.
  local code=0
  "$quadraft" "${@:2}" >printed 2>said || code=$?
  [ "$code" = "$1" ] || fail "${*:2} ended with $code: $(cat said)"
}
load() { run "$1" load -e "$(url 1)" --batch-bytes 100000 "${@:2}"; }
said() { grep -q -- "$1" said || fail "the command should say '$1': $(cat said)"; }
update() { run 0 update -e "$(url 1)" "$1"; }
has() { # The expected number of solutions, and a pattern.
  run 0 query -e "$(url 1)" -o csv "PREFIX : <urn:> SELECT (COUNT(*) AS ?n) { $2 }"
  [ "$(tail -n 1 printed | tr -d '\r')" = "$1" ] || fail "$2 should have $1 solutions: $(cat printed)"
}
observations() { # Prints Turtle with a mistake at its end. The comments spread it over several chunks.
  echo '@prefix : <urn:> .'
  seq 8000 | sed 's/.*/:o& :result [ :value & ] . # This is the observation with the number &./'
  echo ':last :result [ :value 0 ] ,'
}

# A flag gives the blank nodes with which an earlier release has loaded a file.
echo '<urn:a> <urn:based> [ <urn:c> 1 ] .' >based.ttl
load 0 based.ttl --base urn:base: --blank-nodes-by-base
cp based.ttl moved.ttl
load 0 moved.ttl --base urn:base: --blank-nodes-by-base
if find_release 3195bf9c; then quadraft=$released load 0 based.ttl --base urn:base:; fi
has 1 ':a :based ?node'
load 2 based.ttl --blank-nodes-by-base
update 'DROP ALL'

# A corrected file continues with the blank nodes of its unfinished load, and keeps them afterwards.
observations >obs.ttl
load 1 obs.ttl
said 'loading stopped after [1-9]'
said 'then repeat the load, which stores nothing twice if the file keeps its path'
sed -i '$s/,$/./' obs.ttl
load 0 obs.ttl
has 8001 '?o :result ?r'
has 8001 '?r :value ?v'
load 0 obs.ttl
said '(0 new, 16,002 already there)'

# An inserted blank node renumbers all later ones, so they must not be taken for the stored ones.
observations >other.ttl
load 1 other.ttl --graph urn:other
sed -i '$s/,$/./; 1a :first :result [ :value -1 ] .' other.ttl
load 0 other.ttl --graph urn:other
said 'other.ttl: .* it gets other blank nodes'
has 0 'SELECT ?r { GRAPH :other { ?r :value ?v } } GROUP BY ?r HAVING (COUNT(*) > 1)'

# The loader makes no promise that it cannot keep.
observations | load 1 --syntax ttl -
said 'The blank nodes of a pipe are new ones in each run'
observations >unnoted.ttl
XDG_STATE_HOME=$folder/obs.ttl load 1 unnoted.ttl
said 'a file that you change gets new ones'

# A graph in the middle of a stored batch is dropped before the load is resumed.
seq 0 5999 | awk '{ printf "<urn:s%d> <urn:p> \"%d\" <urn:g%d> .\n", $1, $1, $1 / 50 }' >graphs.nq
interrupted_load() {
  echo 'mistake' >last.nq
  run 1 load -e "$(url 1)" --batch-bytes 20000 graphs.nq last.nq
  echo '<urn:s> <urn:p> "last" <urn:g0> .' >last.nq
}
interrupted_load
update 'DROP GRAPH <urn:g3>'
load 0 graphs.nq last.nq
said 'loading 1 file from the beginning'
has 6001 'GRAPH ?g { ?s :p ?o }'

# The summary covers both passes.
interrupted_load
update 'DELETE WHERE { GRAPH ?g { ?s <urn:p> ?o } }'
load 0 graphs.nq last.nq
said '6,001 quads stored (6,001 new, 0 already there) from 2 files'

# Each file has two streams, and comes from a pipe as well.
mkdir dumps
for packer in 'bz2 bzip2' 'xz xz' 'zst zstd --long=31' 'zstd pzstd -q'; do
  read -r ending command <<<"$packer"
  if ! command -v "${command%% *}" >/dev/null; then
    skip_part "${command%% *} is missing; tools/setup installs it"
    continue
  fi
  for part in 1 2; do echo "<urn:$ending> <urn:part> \"$part\" ." | $command -c; done >"dumps/a.nt.$ending"
  load 0 "dumps/a.nt.$ending"
  has 2 ":$ending :part ?part"
  load 0 --syntax nt - <"dumps/a.nt.$ending"
  said '(0 new, 2 already there)'
  head -c -5 "dumps/a.nt.$ending" | load 1 --syntax nt --skip-bad-lines -
  said 'the compressed content is cut off'
done

# All three commands follow links, and say what they leave out.
mkdir data elsewhere
echo '<urn:a> <urn:linked> "1" .' >data/one.nt
echo '<urn:b> <urn:linked> "2" .' >elsewhere/two.nt
touch data/README
ln -s ../elsewhere data/more
load 0 data
has 2 '?s :linked ?o'
run 0 convert data --to nt
said '1 file was left out'
[ "$(wc -l <printed)" = 2 ] || fail "convert printed: $(cat printed)"
run 0 partition plan data --shards 2
said '1 file was left out'
grep -q 'rest on 2 of 2 quads' printed || fail "partition plan printed: $(cat printed)"
ln -s ../missing.nt data/three.nt
load 2 data
said 'data/three.nt: the link is broken'

# Bad statements are skipped on request, unless nothing else is left.
printf '%s\n' '<urn:a> <urn:label> "x"@classicalzh, "y" .' '<urn:b> <urn:label> "z"@zh-classical .' >labels.ttl
load 1 labels.ttl
said 'first subtag has at most eight letters'
load 0 labels.ttl --skip-bad-lines
said 'labels.ttl: 1 bad statement was left out'
has 1 '?s :label ?o'
echo 'no RDF' >nothing.nt
load 1 nothing.nt --skip-bad-lines
said 'everything in the input was left out'
run 1 convert nothing.nt --skip-bad-lines --to nt

# A body that is beyond a limit of the reader can never succeed.
nested="<urn:s> <urn:p> $(printf '<<( <urn:s> <urn:p> %.0s' $(seq 65)) <urn:o> $(printf ')>> %.0s' $(seq 65)) ."
status=$(curl -sS -o said -w '%{http_code}' -H 'Content-Type: application/n-triples' --data-binary "$nested" "$(url 1)/store?default")
[ "$status" = 422 ] || fail "65 nested triple terms got $status: $(cat said)"
