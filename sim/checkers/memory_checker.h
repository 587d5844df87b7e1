// A run holds no more memory than it may: what its nodes hold is bounded by their own limits,
// whatever their clients ask for (node/query/query_resources.h). The nodes of a run share one
// process, so it is the sum that is looked at.
#ifndef QUADRAFT_SIM_CHECKERS_MEMORY_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_MEMORY_CHECKER_H_

#include <cstdint>

#include "sim/checkers/checker.h"

namespace quadraft::sim {

class MemoryChecker : public Checker {
 public:
  // More than there is now. Programs that do not link //sim/pool look at nothing.
  explicit MemoryChecker(int64_t bytes_max);
  std::string_view name() const override { return "memory"; }
  Status AfterEvent(const EventRecord& event) override;

 private:
  const int64_t bytes_max_;
  const int64_t begun_with_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_MEMORY_CHECKER_H_
