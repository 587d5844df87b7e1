# The tutorial starts its own nodes, and shows all output except that of the changes of members.
set_up() {
  folder=$work/quadraft-tutorial # The page makes it, and the nodes' logs are there.
  unset QUADRAFT_ENDPOINT
}

# The page leaves the first node and the first commands at their default addresses.
prepare() {
  case $1 in
    *"--load people.ttl"*) replace "--load" "--http $(http 1) --listen $(peer 1) --shards $shards --load" ;;
    *"member add"*) export QUADRAFT_ENDPOINT=http://$(http 1) && return ;;
  esac
  touch "${step%.sh}.expected"
}

check_end() { check_nothing_is_left; }
