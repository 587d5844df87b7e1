// Clients that ask for far more than a node has memory for: joins of everything with everything,
// sorted or in one group, and texts that double again and again. A node answers what it can, and
// refuses the rest with 422 (too much for any one query) or 429 (for now). Others read single
// subjects meanwhile, whose answers must be right. sim/checkers/memory_checker.h looks at what the
// nodes hold.
#ifndef QUADRAFT_SIM_WORKLOADS_HEAVY_WORKLOAD_H_
#define QUADRAFT_SIM_WORKLOADS_HEAVY_WORKLOAD_H_

#include <string>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct HeavyOptions {
  ClientOptions clients{.think_max = milliseconds(400), .operations_full_speed = 200};
  int subjects = 60;  // A join of three has the third power of these as rows.
};

class HeavyWorkload : public ClientWorkload {
 public:
  HeavyWorkload(WorkloadContext context, const HeavyOptions& options);

  Status CheckHistory() const override;
  std::string_view history_model() const override { return "register"; }

 private:
  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Task<void> ReadOne(Client& client);
  std::string TextOf(uint64_t subject) const;
  std::string HeavyQuery(Random& random) const;

  const HeavyOptions options_;
  uint64_t answered_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORKLOADS_HEAVY_WORKLOAD_H_
