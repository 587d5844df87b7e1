// Each client fills, reads, empties and drops datasets of its own, under the same graph names and
// subjects as all others (ADR 0055). The first client uses the dataset `ds`. Every read must have
// all that its client has written there since the dataset was last empty, and nothing else.
#ifndef QUADRAFT_SIM_APPLICATIONS_DATASETS_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_DATASETS_WORKLOAD_H_

#include <set>
#include <string>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct DatasetsWorkloadOptions {
  ClientOptions clients;
};

class DatasetsWorkload : public ClientWorkload {
 public:
  DatasetsWorkload(WorkloadContext context, const DatasetsWorkloadOptions& options);

  Status CheckHistory() const override { return OkStatus(); }
  std::string_view history_model() const override { return "set-full"; }
  std::string Summary() const override;

 private:
  // What a client knows of its present dataset. A row is the graph and the object of a quad.
  struct Model {
    std::string name;
    bool exists = false;
    // An update with an unknown outcome may still empty the dataset.
    bool may_lose = false;
    std::set<std::string> certain, possible;
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Task<void> Create(Client& client, Model& model);
  Task<void> Insert(Client& client, Model& model);
  Task<void> Empty(Client& client, Model& model, bool drops);
  // Returns false if the read has had no answer.
  Task<bool> Read(Client& client, const Model& model);

  std::vector<Model> models_;
  uint64_t numbers_ = 0, reads_ = 0, drops_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_DATASETS_WORKLOAD_H_
