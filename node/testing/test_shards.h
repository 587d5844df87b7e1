// The kind of cluster that a test founds, as the variants of node_tests.bzl select it.
#ifndef QUADRAFT_NODE_TESTING_TEST_SHARDS_H_
#define QUADRAFT_NODE_TESTING_TEST_SHARDS_H_

#include <cstdint>
#include <cstdlib>
#include <string_view>

namespace quadraft::node {

// Returns QUADRAFT_TEST_SHARDS, or 1. node_tests.bzl runs each test with 1 and with 3.
inline uint32_t TestShards() {
  // lint: allow determinism: the variable selects the test's variant
  const char* shards = std::getenv("QUADRAFT_TEST_SHARDS");
  return shards == nullptr ? 1 : static_cast<uint32_t>(std::atoi(shards));
}

// Returns QUADRAFT_TEST_PLACEMENT, which runs the tests of several shards over remote ones:
//
//   gather   A node treats each shard that another node leads as remote.
//   elastic  The cluster is founded with --replicas, and node 1 holds no shard.
inline std::string_view TestPlacement() {
  // lint: allow determinism: the variable selects the test's variant
  const char* placement = std::getenv("QUADRAFT_TEST_PLACEMENT");
  return placement == nullptr ? "" : placement;
}

inline bool TestIsElastic() { return TestPlacement() == "elastic"; }

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_TEST_SHARDS_H_
