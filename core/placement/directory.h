// The directory of an elastic cluster: its nodes, the nodes that hold each shard, and the moves
// under way. It is stored as records of the system group (core/txn/records.h), one for each node
// and each shard, so every node has a copy (docs/adr/0023-elastic-cluster.md).
//
// A shard's own Raft configuration is the truth about its members. Its row here is written after
// that configuration has committed, so a row may be behind and is never ahead.
#ifndef QUADRAFT_CORE_PLACEMENT_DIRECTORY_H_
#define QUADRAFT_CORE_PLACEMENT_DIRECTORY_H_

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "core/txn/records.h"

namespace quadraft::placement {

// The names of all records of the directory begin with this. They describe one cluster's machines,
// so backups leave them out.
inline constexpr std::string_view kRecordPrefix = "placement/";

inline constexpr uint32_t kDefaultWeight = 100;

// What an operator says about a node when starting it.
struct Locality {
  // Both may be empty.
  std::string zone, rack;
  // The node's share of the data, relative to the other nodes. A node of weight zero holds none.
  uint32_t weight = kDefaultWeight;

  friend bool operator==(const Locality&, const Locality&) = default;
};

struct NodeRow {
  Locality locality;
  // The node is being emptied, and then leaves the cluster.
  bool decommissioning = false;

  friend bool operator==(const NodeRow&, const NodeRow&) = default;
};

// Why a replica moves. The placer's own reasons are in the order of their urgency.
enum class Reason : uint8_t {
  kOperator = 0,
  kCopies = 1,
  kDecommission = 2,
  kZone = 3,
  kDisk = 4,
  kSize = 5,
  kLoad = 6,
};

struct Move {
  // Unique in the cluster, from 1.
  uint64_t id = 0;
  // Without `from` the move adds a copy, and without `to` it drops one.
  NodeId from, to;
  Reason reason = Reason::kOperator;
  // The move is being undone, unless its voters were swapped already.
  bool cancelled = false;
  int64_t begun_unix_s = 0;

  friend bool operator==(const Move&, const Move&) = default;
};

struct ShardRow {
  ShardId id;
  GroupId group;
  BucketRange buckets;
  uint64_t epoch = 1;
  // The members of the committed, non-joint configuration at `configuration_index`, ascending.
  std::vector<NodeId> voters, learners;
  // Zero means that the group has logged no configuration yet. `voters` then found it.
  LogIndex configuration_index;
  // A shard has at most one move at a time.
  std::optional<Move> move;

  bool HasVoter(NodeId node) const {
    return std::find(voters.begin(), voters.end(), node) != voters.end();
  }
  // Returns true if `node` must have a replica: it is a member, or the target of the move.
  bool NeedsReplicaOn(NodeId node) const {
    return HasVoter(node) || (move && move->to == node) ||
           std::find(learners.begin(), learners.end(), node) != learners.end();
  }

  friend bool operator==(const ShardRow&, const ShardRow&) = default;
};

struct Directory {
  // In the order of their buckets, without gaps. It is empty in a cluster that is not elastic.
  std::vector<ShardRow> shards;
  std::map<NodeId, NodeRow> nodes;
  // The placer begins no moves for these reasons.
  std::set<Reason> paused;
  uint64_t next_move = 1;

  // Returns true if the node is being decommissioned, and no shard needs it any more.
  bool IsEmptied(NodeId node) const;
  friend bool operator==(const Directory&, const Directory&) = default;
};

// Returns DataLoss if a record is malformed or the shards leave a gap.
StatusOr<Directory> ReadDirectory(const txn::RecordTable& records);

// Returns the changes that turn the directory in `records` into `wanted`. Each names the value that
// it replaces, so all are refused if one of these records has changed in the meantime.
std::vector<txn::RecordChange> ChangesTo(const Directory& wanted, const txn::RecordTable& records);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_DIRECTORY_H_
