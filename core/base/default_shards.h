// A default that the node, the generated manifests and the test harness share.
#ifndef QUADRAFT_CORE_BASE_DEFAULT_SHARDS_H_
#define QUADRAFT_CORE_BASE_DEFAULT_SHARDS_H_

#include <cstdint>

namespace quadraft {

// The number of shards with which --replicas founds a cluster, unless --shards gives one.
inline constexpr uint16_t kDefaultElasticShards = 12;

}  // namespace quadraft

#endif  // QUADRAFT_CORE_BASE_DEFAULT_SHARDS_H_
