#!/bin/bash
# Plans each partitioner, and carries one dataset through all of them by backups and restores.
#   partition_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test partition "$1"
choose_kind 3 1

digest() { "$quadraft" backup list "$1" -o json | from_json 'it[-1]["digest"]'; }

# A plan has IRIs of the data, which not every user may read.
check_rights() { # URL
  local role
  for role in admin none; do
    curl -fsS -X PUT "$1/users/$role" --json "{\"password\": \"correct horse\", \"role\": \"$role\"}" >/dev/null
  done
  curl -fsS -X PUT "$1/settings/auth" -u 'admin:correct horse' -H 'content-type: text/plain' -d required >/dev/null
  curl -fsS -u 'admin:correct horse' "$1/partitioner" >/dev/null
  [ "$(curl -sS -o /dev/null -w '%{http_code}' -u 'none:correct horse' "$1/partitioner")" = 403 ] || fail "a user without rights gets the plan"
}

# The old cluster plans for the new one from its own counts and quads.
plan_from_cluster() {
  "$quadraft" partition plan -e "$all" --shards 3 --read-quads 3000 >"$folder/out"
  grep -q '^The shards have sent 41.7 % of their subjects' "$folder/out" || fail "no sample: $(cat "$folder/out")"
  grep -q '^There is no communities plan.*--read-quads' "$folder/out" || fail "a table from a sample: $(cat "$folder/out")"
  "$quadraft" partition plan -e "$all" --shards 3 --by communities -o "$folder/plan.json" >"$folder/out"
  grep -q 'rest on 7200 of 7200 quads and on 1 queries' "$folder/out" || fail "the basis: $(cat "$folder/out")"
  grep -Eq '^communities .* 0\.[0-9] % +0\.0 %$' "$folder/out" || fail "links are cut: $(cat "$folder/out")"
  if "$quadraft" partition plan "$folder/data.nt" -e "$all" 2>"$folder/error"; then fail "-e was ignored"; fi
  grep -q 'either files or --endpoint' "$folder/error" || fail "the refusal: $(cat "$folder/error")"
}

# The loader must sort by the table as the nodes do, and an erasure has nothing to remove from it.
check_table() {
  grep -v '^_:' "$folder/data.nt" | sed 's/ \.$/ <urn:copy> ./' >"$folder/copy.nq"
  "$quadraft" load "$folder/copy.nq" --batch-bytes 65536 -e "$all" --quiet
  answer=$("$quadraft" query -e "$all" "${query/\{/FROM <urn:copy> \{}")
  grep -qw 2400 <<<"$answer" || fail "the loaded copy answers $answer"
  "$quadraft" update -e "$all" 'DROP GRAPH <urn:copy>' >/dev/null
  "$quadraft" compact --erase -e "$all" >"$folder/out" || fail "the erasure: $(cat "$folder/out")"
  [ "$(curl -sS "http://$(http 3)/partitioner" | from_json 'it')" = "$(from_json 'it' <"$folder/plan.json")" ] || fail "the plan has changed"
}

python3 - >"$folder/data.nt" <<'PY'
for site in range(24):
    for page in range(100):
        subject = f'<http://localhost/site{site}/{page}>'
        print(f'{subject} <urn:next> <http://localhost/site{(site + page // 99) % 24}/{(page + 1) % 100}> .')
        print(f'{subject} <urn:title> "page {page}" .')
        print(f'_:note{site}x{page // 20} <urn:about> {subject} .')
PY
query='SELECT (COUNT(*) AS ?n) { ?a <urn:next> ?b ; <urn:title> ?t . ?b <urn:title> ?u }'
echo "$query" >"$folder/query.rq"

if "$quadraft" start --data "$folder/classic" --partitioner prefix:1 2>"$folder/error"; then fail "a classic node has started"; fi
grep -q 'needs --replicas' "$folder/error" || fail "the refusal: $(cat "$folder/error")"

if "$quadraft" partition plan "$folder/data.nt" -o "$folder/data.nt"; then fail "the plan has replaced its input"; fi

last=
for kind in hybrid locality predicate prefix range hash subjects; do
  [ $kind = subjects ] || "$quadraft" partition plan "$folder/data.nt" --shards 3 --by $kind --queries "$folder/query.rq" -o "$folder/plan.json"
  found_cluster 3 --partitioner "$folder/plan.json"
  [ "$(curl -sS "http://$(http 2)/partitioner" | from_json 'it["by"]')" = $kind ] || fail "the cluster lacks the $kind partitioner"
  if [ -z "$last" ]; then
    "$quadraft" load "$folder/data.nt" --batch-bytes 65536 -e "$all" --quiet
  else
    "$quadraft" backup restore "$last" --into "$all" >/dev/null
  fi
  "$quadraft" shard split 2 -e "$all" >/dev/null
  answer=$("$quadraft" query -e "$all" "$query")
  grep -qw 2400 <<<"$answer" || fail "$kind answers $answer"
  [ $kind != hash ] || plan_from_cluster
  [ $kind != subjects ] || check_table
  "$quadraft" backup create "$folder/$kind" -e "$all" >/dev/null
  [ -z "$last" ] || [ "$(digest "$folder/$kind")" = "$(digest "$last")" ] || fail "$kind has other data"
  last=$folder/$kind
  [ "$kind" != locality ] || check_rights "http://$(http 1)"
  kill_nodes
  for node in "${nodes[@]}"; do
    "$quadraft" fsck "$folder/data$node" >"$folder/out" || fail "fsck with $kind: $(cat "$folder/out")"
  done
  delete_cluster
done
