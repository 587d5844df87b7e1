// Runs the commands that begin, describe and cancel a change of the partitioner, on the leader of
// the system group. They only edit the directory, and repartitioner.h does the work.
#ifndef QUADRAFT_NODE_PLACEMENT_REPARTITION_COMMANDS_H_
#define QUADRAFT_NODE_PLACEMENT_REPARTITION_COMMANDS_H_

#include <string>
#include <vector>

#include "core/proto/placement.pb.h"
#include "node/placement/context.h"
#include "node/placement/repartitioner.h"
#include "node/placement/reporter.h"
#include "node/placement/reports.h"

namespace quadraft::node {

class RepartitionCommands {
 public:
  // Each source sends each target a seal, which bounds their numbers.
  static constexpr uint64_t kShardsMax = 1024;

  RepartitionCommands(PlacementContext& context, PlacementReports& reports,
                      PlacementReporter& reporter, const Repartitioner& driver)
      : context_(context), reports_(reports), reporter_(reporter), driver_(driver) {}

  static bool Handles(const proto::PlacementCommand& command);
  // Returns JSON. PlacementCommands has checked that this node leads an elastic cluster.
  Task<StatusOr<std::string>> Run(proto::PlacementCommand command);

 private:
  Task<StatusOr<std::string>> Begin(proto::PlacementCommand command);
  // Adds the change to `directory`, and returns the bytes that its targets will take on all nodes.
  StatusOr<uint64_t> AddChange(uint64_t shards, placement::Directory* directory) const;
  std::string StatusJson() const;

  PlacementContext& context_;
  PlacementReports& reports_;
  PlacementReporter& reporter_;
  const Repartitioner& driver_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPARTITION_COMMANDS_H_
