// Clients race on sh:maxCount and sh:class, while they also change the shapes and the class
// hierarchy (ADR 0053). Every committed state must conform, and every refusal must be right for
// some state between the request and its answer.
#ifndef QUADRAFT_SIM_APPLICATIONS_SHAPES_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_SHAPES_WORKLOAD_H_

#include <optional>
#include <string>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct ShapesWorkloadOptions {
  ClientOptions clients;
  // The clients race on this many subjects, which link to as many others.
  uint64_t subjects = 3;
};

class ShapesWorkload : public ClientWorkload {
 public:
  ShapesWorkload(WorkloadContext context, const ShapesWorkloadOptions& options);

  Status CheckHistory() const override;
  std::string_view history_model() const override { return "set-full"; }
  std::string Summary() const override;

 private:
  struct Drawn {
    std::optional<rdf::Term> dropped;
    txn::WriteSet writes;
  };
  struct Refusal {
    Drawn update;
    // These are the latest versions when the request was sent, and when it was answered.
    LogIndex from, to;
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Drawn Draw(Random& random) const;
  static Drawn DrawChangeOfSchema(Random& random);
  static std::string TextOf(const Drawn& update, bool as_template);
  static bool WouldViolate(const Drawn& update, oracle::Dataset state);

  const uint64_t subjects_;
  std::vector<Refusal> refusals_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_SHAPES_WORKLOAD_H_
