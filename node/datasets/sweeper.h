// Removes what dropped datasets have left. The leader of the system group does this in passes.
//
// An update that was admitted before the drop may commit after a pass. So the record of a dropped
// dataset stays until a pass that began kLateWriteTime after the drop has found nothing. A new
// leader counts that time again.
#ifndef QUADRAFT_NODE_DATASETS_SWEEPER_H_
#define QUADRAFT_NODE_DATASETS_SWEEPER_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/internal_quads.h"

namespace quadraft::node {

class DatasetSweeper {
 public:
  static constexpr Duration kLateWriteTime = seconds(3600);
  // The pause between two passes doubles within these bounds.
  static constexpr Duration kPauseMin = seconds(1), kPauseMax = seconds(900);
  // One transaction deletes at most so many quads, and one entry so many records.
  static constexpr size_t kQuadsPerCommit = 10'000, kRecordsPerChange = 256;
  static constexpr size_t kGraphsPerListing = 4096;
  static constexpr Duration kStepTimeout = seconds(120);

  explicit DatasetSweeper(const FeatureContext& context);

  // Ends the pause if another dataset has been dropped. It returns at once.
  void Review();
  // Deletes the quads of all dropped datasets now, on any node. Returns true if there were any.
  Task<StatusOr<bool>> SweepNow();
  uint64_t removed_quads() const { return removed_quads_; }

 private:
  std::set<std::string> DroppedIds() const;
  Task<StatusOr<Duration>> Step(JobRun& run);
  // Returns true if it has found quads. It ends early with `run`, unless that is null.
  Task<StatusOr<bool>> Pass(std::set<std::string> ids, const JobRun* run);
  Task<StatusOr<bool>> RemoveGraphs(std::vector<rdf::Term> graphs, const JobRun* run);
  Task<Status> RemoveRecords(std::vector<std::string> names);

  const FeatureContext& context_;
  const InternalQuads quads_{context_, kStepTimeout};
  LeaderJob& job_;
  txn::RecordSummary seen_;
  Duration pause_ = kPauseMin;
  uint64_t removed_quads_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_DATASETS_SWEEPER_H_
