# What the tests of TLS settings, peer secrets and external logins share. It includes real_nodes.sh.
source "$(dirname "${BASH_SOURCE[0]}")/real_nodes.sh"
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE

# The test fails unless the command fails and prints the pattern. $folder/out keeps its output.
refused() { # PATTERN COMMAND...
  if "${@:2}" >"$folder/out" 2>&1; then fail "${*:2} was not refused: $(cat "$folder/out")"; fi
  grep -q -e "$1" "$folder/out" || fail "${*:2}: expected '$1', got $(cat "$folder/out")"
}

# The same for the start of node 9, which must also leave no data folder behind.
start_refused() { # PATTERN FLAG...
  refused "$1" timeout 60 "$quadraft" start --node 9 --listen "$(peer 9)" --http "$(http 9)" \
    --data "$folder/data9" "${@:2}"
  [ ! -e "$folder/data9" ] || fail "a refused start made a data folder"
}

# The test fails unless curl gets that HTTP status. $folder/out keeps the body.
answers() { # STATUS CURL_ARGUMENT...
  local status
  status=$(curl -sS -o "$folder/out" -w '%{http_code}' "${@:2}") || fail "curl ${*:2}"
  [ "$status" = "$1" ] || fail "curl ${*:2}: expected $1, got $status $(cat "$folder/out")"
}

# Prints a metric without labels.
metric() { # NODE NAME [CURL_OPTION...]
  curl -fsS "${@:3}" "$(url "$1")/metrics" | awk -v name="$2" '$1 == name { print $2 }'
}

new_secret() { od -An -v -N32 -tx1 /dev/urandom | tr -d ' \n' && echo; }

# Replaces a file at once by one that only its owner may read, with each text on a line.
write_private() { # FILE LINE...
  (umask 077 && printf '%s\n' "${@:2}" >"$1.new")
  mv "$1.new" "$1"
}

# Creates the admin root, whose NAME:PASSWORD is $root, through node 1.
root='root:correct horse'
add_root() {
  write_private "$folder/root.password" "${root#*:}"
  eventually test -s "$folder/data1/admin-token"
  QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") "$quadraft" user add root --role admin \
    --password-file "$folder/root.password" -e "$(url 1)" >/dev/null || fail "the first admin"
}
as_root() { QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/root.password "$quadraft" "$@"; }

# Succeeds if one record in the audit log of some node has all these texts.
is_audited() { # TEXT...
  local records text
  records=$(cat "$folder"/data*/audit/*)
  for text in "$@"; do records=$(grep -aF -e "$text" <<<"$records") || return 1; done
}
