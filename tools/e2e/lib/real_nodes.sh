# For tests that start processes; to be sourced. `folder` has their logs.

# The number of shards that founders start with. node_sh_test (node/testing/node_tests.bzl) runs each test with 1 and with 3.
shards=${QUADRAFT_TEST_SHARDS:-1}

# Reports that a part of the test cannot run, because a server or a tool is missing. tools/test counts the test as skipped.
# With CI=true the test fails instead.
skip_part() {
  echo "SKIPPED: $1"
  [ "${CI:-}" != true ] || exit 1
}

# The same for the whole test, which ends here.
skip() {
  skip_part "$1"
  exit 0
}

# For a test's EXIT trap: kills the processes that it started, and deletes the nodes' disk reserves.
# Bazel keeps TEST_TMPDIR after a test, and the reserves of all tests together would take 35 GB.
end_processes() { # PID...
  kill -9 "$@" 2>/dev/null || true
  [ -z "${TEST_TMPDIR:-}" ] || find "$TEST_TMPDIR" -type f -name reserve -delete 2>/dev/null || true
}

# So many ports of loopback that nobody uses.
free_ports() {
  python3 - "$1" <<'PY'
import socket, sys
held = [socket.socket() for _ in range(int(sys.argv[1]))]
for s in held: s.bind(("127.0.0.1", 0))
print(*[s.getsockname()[1] for s in held])
PY
}

# Where three nodes are: `peers`, http NODE, and `all` for clients. `ports` has so many more behind the sixth.
three_places() {
  read -ra ports < <(free_ports $((6 + ${1:-0})))
  peers="1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]},3=127.0.0.1:${ports[2]}"
  all=http://$(http 1),http://$(http 2),http://$(http 3)
}
http() { echo "127.0.0.1:${ports[$(($1 + 2))]}"; }

# Waits until the node at that URL can be asked.
ready() {
  for _ in $(seq 300); do
    curl -fsS "$1/readyz" >/dev/null 2>&1 && return
    sleep 0.1
  done
  fail "$1 is not ready"
}

fail() {
  echo "FAILED: $1"
  tail -n 20 "$folder"/*.log
  exit 1
}
