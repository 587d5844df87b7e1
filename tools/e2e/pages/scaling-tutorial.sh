# The tutorial starts its own nodes, and shows all output except that of two administrative commands.
set_up() {
  folder=$work/quadraft-tutorial # The page makes it, and the nodes' logs are there.
  unset QUADRAFT_ENDPOINT
}

prepare() {
  case $1 in
    *"config set"* | *"member add"*) ;;
    *) touch "${step%.sh}.expected" ;;
  esac
}

check_end() { check_nothing_is_left; }
