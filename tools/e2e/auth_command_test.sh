#!/bin/bash
# A real program judges the passwords and tokens of real nodes, and misbehaves on request.
#   auth_command_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test command "$1"

cat >"$folder/judge" <<'END'
#!/bin/sh
read -r question
here=$(dirname "$0")
cat "/proc/$$/cmdline" "/proc/$$/environ" "/proc/$PPID/cmdline" >>"$here/visible"
echo "$question" >>"$here/questions"
case $question in
  '{"kind":"password","user":"alice","password":"s3cret \"$(word)\""}' | *'"token":"s3cret-token"}')
    echo '{"user": "alice", "groups": ["staff"]}' ;;
  *'"token":"for-root"}') echo '{"user": "root"}' ;;
  *'"token":"hang"}') echo $$ >"$here/hanging" && exec sleep 600 ;;
  *'"token":"flood"}') exec yes ;;
  *'"token":"s3cret-crash"}') echo "cannot judge $question" >&2 && exit 7 ;;
  *) exit 1 ;;
esac
END
chmod +x "$folder/judge"
found_cluster 3 --auth required --audit changes --auth-command "$folder/judge --key hidden-argument"
add_root
as_root group add staff --role writer -e "$all" >/dev/null
# shellcheck disable=SC2016 # No shell may expand this password.
alice='alice:s3cret "$(word)"'
bearer() { answers "$1" -H "Authorization: Bearer $2" "$(url 1)/whoami"; } # STATUS TOKEN

# The program hangs for one login while all the others are tried.
curl -s -o /dev/null -w '%{http_code}' -H 'Authorization: Bearer hang' "$(url 1)/whoami" >"$folder/hung" &
hanging=$!
eventually test -s "$folder/hanging"

for node in "${nodes[@]}"; do
  answers 200 -u "$alice" "$(url "$node")/sparql" --data-urlencode "update=INSERT DATA { <urn:s> <urn:p> $node }"
done
QUADRAFT_TOKEN=s3cret-token "$quadraft" update -e "$(url 2)" 'INSERT DATA { <urn:s> <urn:q> 1 }' >/dev/null ||
  fail "a token of the command"
eventually is_audited '"user":"alice"' '"proof":"command"' staff
eventually is_audited '"user":"alice"' '"proof":"command-token"'
answers 403 -u "$alice" "$(url 1)/users"
answers 401 -u alice:guessed "$(url 1)/whoami"
bearer 401 guessed
bearer 401 for-root
answers 200 -u "$root" "$(url 1)/whoami"
! grep -q "${root#*:}" "$folder/questions" || fail "the command got a password of the cluster"

# A browser's session that began at one node holds at another.
answers 204 -c "$folder/cookies" -H 'Content-Type: application/json' "$(url 1)/login" \
  -d '{"user": "alice", "password": "s3cret \"$(word)\""}'
answers 200 -b "$folder/cookies" "$(url 2)/sparql?query=ASK%7B%7D"

bearer 503 flood
grep -q 'auth-command: it prints more than 65536 bytes' "$folder/1.log" || fail "the flood is not logged"
bearer 503 s3cret-crash
grep -q 'auth-command: it ended with code 7; it said: cannot judge' "$folder/1.log" || fail "the crash is not logged"
wait $hanging
[ "$(cat "$folder/hung")" = 503 ] || fail "a program that hangs gives $(cat "$folder/hung")"
grep -q 'auth-command: it did not end within 5 s' "$folder/1.log" || fail "the timeout is not logged"
is_gone() { ! grep -qsv ') Z ' "/proc/$1/stat"; }
eventually is_gone "$(cat "$folder/hanging")"

! grep -rqa s3cret "$folder"/{visible,*.log,data?/audit} || fail "a credential is visible"
as_root debug zip "$folder/bundle.zip" -e "$all" >/dev/null
python3 -m zipfile -e "$folder/bundle.zip" "$folder/bundle"
grep -rq "$folder/judge _" "$folder/bundle" || fail "the bundle lacks the command"
! grep -r hidden-argument "$folder/bundle" || fail "the bundle has the command's arguments"
echo "auth-command: ok"
