// Plans how the survivors of an elastic cluster go on together after the system group has lost its
// majority. They are all stopped. Each writes a report on its folder, and each then computes the
// same plan from all reports, so they need no connection to each other.
//
//   reports.push_back(*recovery->Report());   // And those of the other survivors.
//   QR_ASSIGN_OR_RETURN(SystemRecoveryPlan plan, PlanSystemRecovery(reports));
//   if (plan.leader == recovery->id()) co_await recovery->LeadSystemGroup(plan);
//
// The survivor with the best log of the system group becomes its only voter. That log has every
// entry that any survivor has applied, and a node creates, derives or deletes a replica only on an
// entry that it has applied. So the directory names every group that a survivor needs, however many
// moves and cuts the lost nodes went on to make. The shards are not touched: the balancer takes
// their members from the nodes' reports, and `shard recover` brings back those without a majority.
//
// All survivors take a new cluster name, which keeps the lost nodes from ever reaching them.
#ifndef QUADRAFT_NODE_RECOVERY_SYSTEM_RECOVERY_H_
#define QUADRAFT_NODE_RECOVERY_SYSTEM_RECOVERY_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/placement/directory.h"
#include "core/proto/recovery.pb.h"
#include "core/raft/configuration.h"

namespace quadraft::node {

// The system group's log may be behind those of the shards. A recovered elastic cluster skips this
// many timestamps, so that it repeats none that the old one gave to a write or to a session.
inline constexpr uint64_t kTimestampsSkipped = uint64_t{1} << 32;
// For the same reason it skips so many ids of moves, cuts and their attempts.
inline constexpr uint64_t kMoveIdsSkipped = 1'000'000;

struct SystemRecoveryPlan {
  NodeId leader;
  // The leader's entries get this term, which is above every survivor's.
  RaftTerm term;
  // The leader is the only voter, and all other members are learners.
  raft::Configuration members;
  // The members that have made no report. They are decommissioned.
  std::vector<NodeId> lost;
  // It follows from the reports, so nodes that were given different ones refuse each other.
  std::string cluster_name;
  // The highest timestamp in any survivor's states.
  Timestamp newest;
  // The groups that a cut may have frozen on some survivor.
  std::set<GroupId> frozen;
  // The shards that have a surviving replica but no majority, and those that have neither.
  std::vector<ShardId> without_majority, without_replica;
};

// The order of `reports` does not matter. Returns InvalidArgument if they are not those of
// different members of one cluster, and FailedPrecondition if the survivors can elect a leader.
StatusOr<SystemRecoveryPlan> PlanSystemRecovery(std::vector<proto::SurvivorReport> reports);

std::set<GroupId> FrozenGroupsIn(const proto::SurvivorReport& report);
// Cancels all moves and cuts, whose later steps the directory may have missed. The cutter then
// thaws their shards and those of `frozen`.
void EndWorkUnderWay(const std::set<GroupId>& frozen, placement::Directory* directory);

// The file of a report (store/FORMAT.md). Decoding returns DataLoss for any other bytes.
std::string EncodeSurvivorReport(const proto::SurvivorReport& report);
StatusOr<proto::SurvivorReport> DecodeSurvivorReport(std::string_view bytes);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RECOVERY_SYSTEM_RECOVERY_H_
