# The tutorial starts its own nodes, and shows all that its commands print.
set_up() {
  folder=$work/merging-tutorial # The page makes it, and the nodes' logs are there.
  unset QUADRAFT_ENDPOINT
}

prepare() { touch "${step%.sh}.expected"; }

check_end() { check_nothing_is_left; }
