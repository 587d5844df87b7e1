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
#include <span>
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
  // Zones of the same name in different regions are different zones. It may be empty.
  std::string region = {};

  friend bool operator==(const Locality&, const Locality&) = default;
};

struct NodeRow {
  Locality locality;
  // The node is being emptied, and then leaves the cluster.
  bool decommissioning = false;

  friend bool operator==(const NodeRow&, const NodeRow&) = default;
};

// Why a replica moves or a shard is cut. The placer's own reasons are ordered by their urgency.
enum class Reason : uint8_t {
  kOperator = 0,
  kCopies = 1,
  kDecommission = 2,
  kZone = 3,
  kDisk = 4,
  kSize = 5,
  kLoad = 6,
  // Two small neighbours are merged, or a replica moves so that a merge can happen.
  kMerge = 7,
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

// A split or a merge that is not decided yet (cuts.h). Both rows of a merge have the same one.
struct Cut {
  // Moves and cuts share their numbers.
  uint64_t id = 0;
  // For a split, this is the first bucket of the upper half. It is zero for a merge.
  uint32_t bucket = 0;
  // The two shards of a merge. Both are zero for a split.
  ShardId lower, upper;
  Reason reason = Reason::kOperator;
  // If this is not zero, the shards may be frozen under this number.
  uint64_t attempt = 0;
  // The attempt can no longer be decided, so the shards may thaw.
  bool thawing = false;
  bool cancelled = false;
  int64_t begun_unix_s = 0;

  bool is_split() const { return bucket != 0; }
  friend bool operator==(const Cut&, const Cut&) = default;
};

// The cut that has founded a shard's group. Its first voters derive their states from the sources.
struct Origin {
  struct Source {
    GroupId group;
    BucketRange buckets;
    friend bool operator==(const Source&, const Source&) = default;
  };
  uint64_t cut = 0;
  uint64_t attempt = 0;
  Reason reason = Reason::kOperator;
  int64_t unix_s = 0;
  // A split has one source, and a merge has two, in the order of their buckets.
  std::vector<Source> sources;

  friend bool operator==(const Origin&, const Origin&) = default;
};

// A group's range of buckets never changes. A cut gives a shard a new group and a higher epoch.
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
  // A shard with a cut moves only to let a merge happen, or after the cut was cancelled.
  std::optional<Cut> cut;
  std::optional<Origin> origin;
  // A change of the partitioner has filled the group up to this index, so a replica that has
  // applied less lacks quads. It is zero for all other groups.
  LogIndex filled_at;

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

// A change of the partitioner that is not decided yet (repartitions.h). Its sources are all shards
// of the directory.
struct Repartition {
  // Moves, cuts and these changes share their numbers.
  uint64_t id = 0;
  // The shards of the new generation, in the order of their buckets. Their groups ascend.
  std::vector<ShardRow> targets;
  // The targets get all versions from this timestamp on. It is absent until the driver chooses it.
  std::optional<Timestamp> base;
  // These three are as in Cut.
  uint64_t attempt = 0;
  bool thawing = false;
  bool cancelled = false;
  // Why the cluster has cancelled the change. It is empty if an operator has done so.
  std::string error;
  int64_t begun_unix_s = 0;

  uint64_t generation() const { return targets.front().group.value(); }
  friend bool operator==(const Repartition&, const Repartition&) = default;
};

struct EndedRepartition {
  uint64_t id = 0;
  bool done = false;
  // This is Repartition::error.
  std::string error;
  int64_t begun_unix_s = 0, ended_unix_s = 0;
  friend bool operator==(const EndedRepartition&, const EndedRepartition&) = default;
};

struct Directory {
  // In the order of their buckets, without gaps. It is empty in a cluster that is not elastic.
  std::vector<ShardRow> shards;
  std::map<NodeId, NodeRow> nodes;
  // The placer begins no moves for these reasons.
  std::set<Reason> paused;
  uint64_t next_move = 1;
  // No shard that a merge has removed had this id or a higher one.
  uint64_t next_shard = 0;

  // The shards follow the partitioner of this generation (Partitioner::generation).
  uint64_t generation = 0;
  // The shards of earlier generations have closed no higher timestamp than this.
  Timestamp generation_after;
  // No target of a change of the partitioner had this group or a higher one.
  uint64_t next_group = 0;
  std::optional<Repartition> repartition;
  std::optional<EndedRepartition> last_repartition;

  // Returns the targets of the change of the partitioner, or none.
  std::span<const ShardRow> Targets() const {
    return repartition ? std::span(repartition->targets) : std::span<const ShardRow>();
  }

  // These return numbers that were never used.
  ShardId NextShard() const;
  GroupId NextGroup() const;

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
