# What the fixture of a page may use. page_test.sh sources pages/NAME.sh for the page NAME.md, in the
# folder in which the steps run. A fixture supplies what the page takes for granted, by redefining
# any of the first three functions.

# Runs before the first step.
set_up() { found_cluster 3; }

# Runs before each step, and gets its text. In that text `serve` stands for `quadraft start`.
prepare() { :; }

# Runs after the last step.
check_end() { :; }

# Deletes the cluster and plans another, which $E and the commands without -e then reach.
new_cluster() { # NODES [SHARDS [REPLICAS [NODE_WITHOUT_SHARDS...]]]
  delete_cluster
  [ $# = 1 ] || choose_kind "${@:2}"
  plan_cluster "$1"
  export Q=quadraft E=$all QUADRAFT_ENDPOINT=$all
}

# Replaces a placeholder in the coming step. The test fails if the step no longer has it.
replace() { # TEXT REPLACEMENT
  local text
  text=$(cat "$step")
  [[ $text == *"$1"* ]] || fail "the fixture replaces '$1', which the step lacks"
  printf '%s\n' "${text//"$1"/"$2"}" >"$step"
}

# Runs a command of the fixture in the middle of the coming step, before the one that begins so.
before() { # TEXT COMMAND
  replace "$1" "$2; $1"
}

# Starts a node as a page's `quadraft start` does, but in the background. It fills in the flags that
# the page abbreviates by "..." or DIR, and waits until the node is ready or can be added.
serve() { # FLAG...
  local node=1 flags=()
  while [ $# != 0 ]; do
    [ "$1" != --node ] || node=$2
    case "$1 ${2:-}" in
      "--peers ...") flags+=(--peers "$peers") && shift ;;
      "--node "* | "--http ..." | "--data DIR") shift ;;
      "... "*) ;;
      *) flags+=("$1") ;;
    esac
    shift
  done
  [[ ${flags[*]} == *"--http "* ]] || flags+=(--http "$(http "$node")")
  [[ ${flags[*]} == *"--data "* ]] || flags+=(--data "$folder/data$node")
  [[ ${flags[*]} =~ --(listen|peers) ]] || flags+=(--listen "$(peer "$node")")
  run_node "$node" --node "$node" "${flags[@]}"
  if [[ ${flags[*]} == *--join* ]]; then await_live "$node"; else nodes_ready "$node"; fi
}

await_live() { # NODE
  eventually curl -s -o /dev/null "$(url "$1")/livez"
}

# Runs a command that does not end by itself, and stops it once it has printed the pattern.
until_it_prints() { # PATTERN COMMAND...
  "${@:2}" >"$folder/endless.log" 2>&1 &
  local pid=$!
  eventually grep -qi "$1" "$folder/endless.log"
  kill "$pid"
  wait "$pid" || [ $? = 143 ]
}

# Prints triples about so many subjects, which are valid N-Triples, N-Quads and Turtle.
triples() { # COUNT
  seq "$1" | sed 's|.*|<http://example/s&> <http://example/knows> <http://example/s1> .|'
}

load_triples() { triples 100 | quadraft load --syntax nt - >/dev/null 2>&1; }

check_nothing_is_left() {
  [ -z "$(jobs -pr)" ] && [ ! -e "$folder" ] || fail "the tutorial leaves a node or its folder behind"
}

# Puts the program where tools/up leaves it.
link_as_after_up() {
  mkdir -p .quadraft/bin
  ln -s "$quadraft" .quadraft/bin/quadraft
}
