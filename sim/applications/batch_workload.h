// Bursts of small updates of plain data, which the nodes join into batches (ADR 0051). Each answer
// must name the version that has the update, and count exactly the changes that were its own.
#ifndef QUADRAFT_SIM_APPLICATIONS_BATCH_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_BATCH_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct BatchWorkloadOptions {
  ClientOptions clients;
  // All clients send at the multiples of this time.
  Duration period = milliseconds(100);
  // This many quads are inserted and deleted by all clients.
  uint64_t shared_quads = 20;
};

class BatchWorkload : public ClientWorkload {
 public:
  BatchWorkload(WorkloadContext context, const BatchWorkloadOptions& options);

  Status CheckHistory() const override { return OkStatus(); }
  std::string_view history_model() const override { return "set-full"; }
  std::string Summary() const override;

 private:
  // What the version with an update's mark has done.
  struct Effect {
    uint64_t inserted = 0, deleted = 0;
    uint64_t all_inserted = 0, all_deleted = 0;
  };
  struct Sent {
    txn::WriteSet writes;
    bool marked = false;
    bool refused = false;
    std::optional<Effect> effect;
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Sent Draw(uint64_t id, Random& random) const;
  Status OnVersion(LogIndex version, const History::Entry& entry);
  Status CheckAnswer(const Sent& sent, std::string_view body) const;
  bool IsThere(const rdf::Quad& quad) const;

  const BatchWorkloadOptions options_;
  std::map<uint64_t, Sent> sent_;
  uint64_t shared_versions_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_BATCH_WORKLOAD_H_
