// Judges whether Raft groups can serve, from what their replicas say about themselves.
//
// These functions are the only place that makes this judgement. The leader of the system group
// applies them to the nodes' periodic reports, for the metrics and `balance status`. /cluster and
// /stopz apply them to a survey (node/monitor/health_survey.h).
//
//   const ShardsHealth health = JudgeShards(ShardGroups(shards, replicas), facts, 3);
#ifndef QUADRAFT_NODE_PLACEMENT_SHARD_HEALTH_H_
#define QUADRAFT_NODE_PLACEMENT_SHARD_HEALTH_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/replica/replica_host.h"
#include "node/shard/shards.h"

namespace quadraft::proto {
class ReplicaHealth;
}  // namespace quadraft::proto

namespace quadraft::node {

// A replica that lacks more committed entries than this, or has not applied them, is behind.
inline constexpr uint64_t kLagEntriesMax = 10'000;
// A leader vouches for a follower that it has heard within this time.
inline constexpr Duration kHeardWithin = seconds(2);

// The values are sent between nodes.
enum class Standing : uint8_t {
  // The replica has not yet confirmed that it has what the others have. Nothing suggests that it
  // lacks much, and this normally lasts for one round trip after it has found its leader.
  kUnconfirmed = 0,
  kCaughtUp = 1,
  // The replica receives a snapshot, repairs its log, or is far behind.
  kBehind = 2,
};
Standing StandingOf(const replica::GroupStatus& status);

// What one replica says about its group.
struct ReplicaFacts {
  Standing standing = Standing::kUnconfirmed;
  RaftTerm term;
  // Zero means that the replica knows no leader.
  NodeId leader;
  // These are the voters of the last configuration in the replica's log.
  raft::JointMajority voters;
  LogIndex configuration_index;
  // Only a leader fills these, with the voters that it has not heard within kHeardWithin, and those
  // that need a snapshot or lack more than kLagEntriesMax entries.
  raft::NodeSet silent, lagging;
};
void EncodeReplicaHealth(GroupId group, const replica::GroupStatus& status,
                         proto::ReplicaHealth* out);
ReplicaFacts DecodeReplicaHealth(const proto::ReplicaHealth& health);

struct NodeFacts {
  // The node runs an older program, which says nothing about its replicas. They count as caught up
  // unless their leaders say otherwise.
  bool older_program = false;
  // The node is about to end, or cannot write. All its replicas count as behind.
  bool out_of_service = false;
  std::map<GroupId, ReplicaFacts> replicas;
  // The peers that the node reaches only through a relay. Only a survey fills this.
  raft::NodeSet detoured;
};
// The facts of the nodes that answer. A node without an entry is silent.
using HealthFacts = std::map<NodeId, NodeFacts>;

// A group as the judging node knows it. A newer configuration in the facts replaces `voters`.
struct KnownGroup {
  GroupId group;
  // This is zero for the system group and the meta group.
  ShardId shard;
  raft::JointMajority voters;
  LogIndex configuration_index;
  // The target of a move may have become a voter. It is zero if there is none.
  NodeId arriving;
};
// Returns the group of each shard.
std::vector<KnownGroup> ShardGroups(const Shards& shards, const replica::ReplicaHost& replicas);
// Returns the system group, and then the meta group if the cluster uses one.
std::vector<KnownGroup> SystemGroups(const Shards& shards, const replica::ReplicaHost& replicas);

struct GroupHealth {
  // No majority of the voters is live.
  bool lost = false;
  // A majority is live, but the group has no leader, or too many of these voters are behind.
  bool stalled = false;
  // The numbers of all voters, and of those that answer and are not behind.
  size_t voters = 0, intact = 0;
  // The voters that answer and are behind.
  std::vector<NodeId> behind;
};
GroupHealth JudgeGroup(const KnownGroup& group, const HealthFacts& facts);

struct ShardsHealth {
  // See GroupHealth. No shard is in both lists.
  std::vector<ShardId> lost, stalled;
  // These shards have fewer intact voters than they should, whether they serve or not.
  std::vector<ShardId> under_replicated;
  // This is the size of that list, unless another node has sent only a part of the list.
  uint64_t under_replicated_count = 0;
};
// Each shard should have `wanted_replicas` voters. Zero means all those that it has.
ShardsHealth JudgeShards(const std::vector<KnownGroup>& groups, const HealthFacts& facts,
                         uint32_t wanted_replicas);

// Returns nullopt if a majority of the voters is live, connected and caught up without `node`, or
// if `node` does not vote and its relaying makes no difference. Otherwise it says why the group
// needs it, as in "node 3 has not caught up".
std::optional<std::string> WhyGroupNeeds(NodeId node, const KnownGroup& group,
                                         const HealthFacts& facts);

// Returns "shard 4" or "shards 1, 2 and 7". Of a long list it names the first ones and counts the
// rest. `count` is the number of all shards that are meant, if `shards` has only some of them.
std::string NameShards(const std::vector<ShardId>& shards, uint64_t count = 0);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_SHARD_HEALTH_H_
