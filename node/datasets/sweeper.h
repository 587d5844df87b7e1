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

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"
#include "node/base/wakeup.h"
#include "node/datasets/parts.h"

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

  explicit DatasetSweeper(const DatasetParts& parts) : parts_(parts), wakeup_(parts.env) {}

  // Begins to sweep if this node leads and a dataset has been dropped. It returns at once.
  void Review();
  // Deletes the quads of all dropped datasets now, on any node. Returns true if there were any.
  Task<StatusOr<bool>> SweepNow();
  uint64_t removed_quads() const { return removed_quads_; }

 private:
  Task<void> Loop();
  // Returns true if it has found quads.
  Task<StatusOr<bool>> Pass(std::set<std::string> ids);
  Task<Status> RemoveRecords(std::vector<std::string> names);
  Task<Status> RemoveGraphs(std::vector<rdf::Term> graphs);
  Task<Status> Delete(std::vector<rdf::Quad> quads);

  const DatasetParts& parts_;
  Wakeup wakeup_;
  bool looping_ = false;
  // The calls of SweepNow that are under way.
  int demanded_ = 0;
  txn::RecordSummary seen_;
  Duration pause_ = kPauseMin;
  uint64_t removed_quads_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_DATASETS_SWEEPER_H_
