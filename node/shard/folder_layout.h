// The small files that say which Raft groups and formats a node's folder has (store/FORMAT.md).
//
// - `log/shards` has the number of shards of a cluster that was founded with several, or
//   kShardsOfElasticFolder.
// - `log/elastic` marks the folder of an elastic cluster, whose replicas come and go. It has the
//   number that the cluster was founded with.
// - `log/dense` marks a folder that no older program has to open, so that its store may have the
//   dense layout (store/kv/layout.h). Only its existence counts.
#ifndef QUADRAFT_NODE_SHARD_FOLDER_LAYOUT_H_
#define QUADRAFT_NODE_SHARD_FOLDER_LAYOUT_H_

#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft::node {

inline constexpr std::string_view kShardsFile = "log/shards", kElasticFile = "log/elastic";
inline constexpr std::string_view kDenseFile = "log/dense";

// A cluster that may write the formats of this wire version may use the dense layout.
inline constexpr uint32_t kFormatsWithDenseLayout = 15;

// The founding number of a cluster is its first number of shards, plus this flag if it was founded
// with --replicas. It never changes, and all nodes must agree on it
// (node/cluster/shard_agreement.h).
inline constexpr uint32_t kFoundedElastic = 1u << 16;

// `log/shards` of an elastic folder has this number. Programs that do not know `log/elastic` refuse
// it. They would otherwise take the system group, which has no quads, for the whole dataset.
inline constexpr uint32_t kShardsOfElasticFolder = 1'000'000'000;

// Returns the number in one of the two files, or DataLoss.
StatusOr<uint32_t> ReadNumberFile(Disk& disk, std::string_view path);

// The file is durable once this returns OK.
Status WriteNumberFile(Disk& disk, std::string_view path, uint32_t number);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_FOLDER_LAYOUT_H_
