// Decides where replicas and leaders should be, and which shards are split or merged. All functions
// are pure and deterministic.
//
//   const Plan plan = MakePlan(directory, observations, policy);
//
// The caller logs the plan's moves in the directory, carries them out, and asks again. Moves under
// way count as done, so it may ask at any time. README.md has the rules.
#ifndef QUADRAFT_CORE_PLACEMENT_PLACER_H_
#define QUADRAFT_CORE_PLACEMENT_PLACER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/placement/directory.h"
#include "core/placement/observations.h"

namespace quadraft::placement {

// Returns the word by which operators know a reason, such as "copies".
std::string_view NameOf(Reason reason);
std::optional<Reason> ReasonNamed(std::string_view name);

struct PlannedMove {
  ShardId shard;
  // These are as in Move. `from` may also be a learner that no move wants.
  NodeId from, to;
  Reason reason = Reason::kCopies;
};

struct PlannedCut {
  // The shard to split, or the lower one of a merge.
  ShardId shard;
  // These are as in Cut: a split has the first, and a merge has the second.
  uint32_t bucket = 0;
  ShardId upper;
  Reason reason = Reason::kSize;
};

struct LeaderTransfer {
  ShardId shard;
  NodeId to;
};

// Something that should be done and cannot begin now.
struct Wait {
  // Zero means that it concerns the whole cluster.
  ShardId shard;
  Reason reason = Reason::kCopies;
  std::string why;
};

// What the nodes that may hold shards use together, and what they have.
struct Capacity {
  // The bytes of all copies that the policy wants.
  double data_bytes = 0;
  // What the live nodes hold and can still write, and how many of them know their disks' sizes.
  double capacity_bytes = 0;
  size_t disks = 0;
  // The sum of the live nodes' processor shares.
  double busy_nodes = 0;
};

// Returns how many nodes hold all copies with their disks filled to 70 %, and do the work with
// their processors as busy as the policy says.
uint64_t NodesWanted(const Capacity& capacity, const Policy& policy);

struct Plan {
  // A shard appears at most once in these three together.
  std::vector<PlannedMove> moves;
  std::vector<ShardId> cancellations;
  std::vector<LeaderTransfer> transfers;
  std::vector<Wait> waits;

  // This is NodesWanted for `capacity`.
  uint64_t nodes_wanted = 0;
  // The shards with fewer live voters than the policy wants, and those without a live majority.
  uint64_t under_replicated_shards = 0, shards_without_majority = 0;
  uint64_t dead_nodes = 0;

  // Their shards have no planned move or transfer.
  std::vector<PlannedCut> cuts;
  // The ids of cuts that are under way and must end.
  std::vector<uint64_t> cancelled_cuts;

  Capacity capacity;
};

Plan MakePlan(const Directory& directory, const Observations& observations, const Policy& policy);

// Returns false in the moment after a cut in which its shards have not reported, and seem empty.
bool AreSizesKnown(const Observations& observations);

// Returns true if moving the shard's copy from one node to the other spreads its copies less well
// over regions, zones or racks. Both nodes must have rows.
bool SpreadsWorse(const Directory& directory, const Observations& observations,
                  const Policy& policy, ShardId shard, NodeId from, NodeId to);

// Gives voters to the shards of `directory`, which have none yet. A shard gets fewer than the
// policy wants if there are too few nodes with a weight.
void PlaceInitially(const Policy& policy, Directory* directory);

// Returns true if over a third of the nodes are not live. A partition is then more likely than
// their loss, so nothing is rebuilt. Nodes that are being decommissioned do not count.
bool TooManySilent(const Directory& directory, const Observations& observations);

// Returns the voters that the system group should have, ascending. It keeps those of `current`
// unless others spread better, and returns `current` if no node is fit to vote.
std::vector<NodeId> WantedSystemVoters(const Directory& directory, const Observations& observations,
                                       const std::vector<NodeId>& current);

// Returns how many nodes may hold shards, whether they are live or not.
size_t CountHolders(const Directory& directory);

// Returns the number of shards from which no shard is split.
size_t ShardsMaxIn(const Directory& directory, const Policy& policy);

// Returns a sentence for each thing that would keep `node`, which has a row, from being emptied.
std::vector<std::string> DecommissionBlockers(Directory directory, const Observations& observations,
                                              const Policy& policy, NodeId node);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_PLACER_H_
