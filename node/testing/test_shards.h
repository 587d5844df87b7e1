// The number of shards that the founders of a test's cluster start with.
#ifndef QUADRAFT_NODE_TESTING_TEST_SHARDS_H_
#define QUADRAFT_NODE_TESTING_TEST_SHARDS_H_

#include <cstdint>
#include <cstdlib>

namespace quadraft::node {

// Returns QUADRAFT_TEST_SHARDS, or 1. node_tests.bzl runs each test with 1 and with 3.
inline uint32_t TestShards() {
  // lint: allow determinism: the variable selects the test's variant
  const char* shards = std::getenv("QUADRAFT_TEST_SHARDS");
  return shards == nullptr ? 1 : static_cast<uint32_t>(std::atoi(shards));
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_TEST_SHARDS_H_
