// What a simulated node is charged for its work. tools/bench/scaling.py fits the table to the
// processor time of real nodes.
//
//   QR_ASSIGN_OR_RETURN(const CostTable costs, CostTable::Parse("sync 40000\nbyte 3\n"));
//   const Duration used = costs.Of(work);
#ifndef QUADRAFT_SIM_SCALE_COST_TABLE_H_
#define QUADRAFT_SIM_SCALE_COST_TABLE_H_

#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "core/env/time.h"

namespace quadraft::sim {

// Messages and their bytes count for both the sender and the receiver.
enum WorkKind : uint8_t {
  kMessageWork,
  kByteWork,
  // A log entry is appended and applied, with its rows.
  kEntryWork,
  kSyncWork,
  // A client's request is parsed, planned and answered.
  kRequestWork,
  // A worker thread runs a job, such as the scan of a few rows.
  kJobWork,
  kTimerWork,
};
inline constexpr std::array<std::string_view, 7> kWorkNames = {"message", "byte", "entry", "sync",
                                                               "request", "job",  "timer"};

// How often a node has done each kind of work.
using WorkCounts = std::array<uint64_t, kWorkNames.size()>;

class CostTable {
 public:
  // Each line of `text` has a name of kWorkNames and its nanoseconds, or begins with '#'. Work that
  // is not named is free. Returns InvalidArgument for any other line that is not empty.
  static StatusOr<CostTable> Parse(std::string_view text);

  Duration Of(const WorkCounts& work) const;

 private:
  std::array<uint32_t, kWorkNames.size()> costs_ns_{};
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_SCALE_COST_TABLE_H_
