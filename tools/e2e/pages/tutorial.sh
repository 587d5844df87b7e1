# The tutorial starts its own nodes, and shows all that its commands print.
set_up() {
  folder=$work/quadraft-tutorial # The page makes it, and the nodes' logs are there.
  grep -q -e '--shards 1' "$work"/steps/*.sh || fail "the page lacks --shards 1"
  sed -i "s/--shards 1/--shards $shards/" "$work"/steps/*.sh
  unset QUADRAFT_ENDPOINT
}

prepare() { touch "${step%.sh}.expected"; }

check_end() { check_nothing_is_left; }
