// Makes a cluster elastic, on the leader of the system group. One change of the records does it: it
// writes store::kGrownRecord, the first directory, the number of copies and the oracle's floor.
#ifndef QUADRAFT_NODE_PLACEMENT_GROWER_H_
#define QUADRAFT_NODE_PLACEMENT_GROWER_H_

#include <string_view>
#include <vector>

#include "node/placement/context.h"
#include "node/placement/reports.h"

namespace quadraft::node {

// This record exists from the decision to grow a classic cluster until it has grown. It holds the
// number of copies, in decimal.
inline constexpr std::string_view kGrowIntentRecord = "placement/growing";

class Grower {
 public:
  Grower(PlacementContext& context, PlacementReports& reports)
      : context_(context), reports_(reports) {}

  // Returns FailedPrecondition with advice if the classic cluster cannot grow. It changes nothing.
  Task<Status> Check(uint64_t replicas);
  // Runs Check, and logs the intent. From then on, whichever node leads finishes it.
  Task<Status> Begin(uint64_t replicas);
  bool intended() const { return context_.records().Find(kGrowIntentRecord) != nullptr; }
  // Makes one attempt to finish an intended growth, or to found a cluster that was started with
  // --replicas. The caller repeats it until the cluster is elastic.
  Task<Status> Advance();

 private:
  Status CheckReady() const;
  Task<Status> CollectReports(uint64_t replicas);
  Task<Status> Finish(uint64_t replicas);
  Task<Status> Found();
  // Returns a directory that has the nodes and no shard.
  placement::Directory WithNodes() const;
  Task<Status> Write(placement::Directory directory, GroupId heir, uint64_t replicas,
                     Timestamp reserved);

  PlacementContext& context_;
  PlacementReports& reports_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_GROWER_H_
