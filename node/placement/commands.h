// Runs the commands of operators on the leader of the system group. Most of them only edit the
// directory, and the balancer does the work.
#ifndef QUADRAFT_NODE_PLACEMENT_COMMANDS_H_
#define QUADRAFT_NODE_PLACEMENT_COMMANDS_H_

#include <string>
#include <string_view>

#include "node/cluster/members.h"
#include "node/placement/context.h"
#include "node/placement/grower.h"
#include "node/placement/pages.h"
#include "node/placement/repartition_commands.h"
#include "node/placement/reporter.h"
#include "node/placement/reports.h"

namespace quadraft::node {

class PlacementCommands {
 public:
  // How long `cluster grow` waits for the cluster to grow before it answers that it still will.
  static constexpr Duration kGrowTimeout = seconds(20);

  PlacementCommands(PlacementContext& context, PlacementReports& reports,
                    PlacementReporter& reporter, Grower& grower, const PlacementPages& pages,
                    RepartitionCommands& repartitions)
      : context_(context),
        reports_(reports),
        reporter_(reporter),
        grower_(grower),
        pages_(pages),
        repartitions_(repartitions) {}

  // Returns JSON, or Unavailable if this node does not lead and nothing was done.
  Task<StatusOr<std::string>> Run(proto::PlacementCommand command);
  // Runs a request to /members with the meaning that it has in an elastic cluster.
  Task<Status> ChangeMembers(MembersRequest request, MonotonicTime deadline);
  // Sets what runs the requests to /members that other nodes forward. Call it before Run.
  void SetMembers(Members& members) { members_ = &members; }

 private:
  Task<StatusOr<std::string>> RunForwarded(std::string query);
  Task<StatusOr<std::string>> CheckGrow(uint64_t replicas);
  Task<StatusOr<std::string>> Grow(uint64_t replicas);
  Task<StatusOr<std::string>> Decommission(NodeId node, bool on, bool dry_run);
  Task<StatusOr<std::string>> Move(ShardId shard, NodeId from, NodeId to);
  Status CheckMove(const placement::Directory& directory, const placement::ShardRow& row,
                   NodeId from, NodeId to) const;
  // These two check an operator's move or cut, and put it into `directory`. They return the move's
  // id, and the row of the shard that the command names.
  StatusOr<uint64_t> BeginMove(ShardId shard, NodeId from, NodeId to,
                               placement::Directory* directory) const;
  StatusOr<placement::ShardRow> BeginCut(const proto::PlacementCommand& command,
                                         placement::Directory* directory) const;
  // Runs the dry run of a move, a split or a merge.
  StatusOr<std::string> CheckShardChange(const proto::PlacementCommand& command) const;
  // Runs SPLIT or MERGE.
  Task<StatusOr<std::string>> Cut(proto::PlacementCommand command);
  // Returns an error if the cut `id`, which `directory` already has, could not end.
  Status CheckCut(const placement::Directory& directory, uint64_t id) const;
  // Returns an error unless `node` is live. `role` says what the node is needed for.
  Status CheckLive(NodeId node, std::string_view role) const;
  Status CheckTarget(const placement::Directory& directory, ShardId shard, NodeId to) const;
  Task<Status> Cancel(uint64_t id);
  Task<Status> Pause(proto::PlacementCommand command);

  PlacementContext& context_;
  PlacementReports& reports_;
  PlacementReporter& reporter_;
  Grower& grower_;
  const PlacementPages& pages_;
  RepartitionCommands& repartitions_;
  Members* members_ = nullptr;
};

// Returns true for the dry runs of moves, splits and merges.
bool IsCheckOfShardChange(proto::PlacementCommand::Kind kind);

// The FailedPrecondition with which a classic cluster refuses what only an elastic one can do.
Status NotElasticError();

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_COMMANDS_H_
