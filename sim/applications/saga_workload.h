// Transfers between accounts as sagas, which clients start, cancel and watch.
//
//   debit --+--> charge --> ship --+--> credit --> close
//           +--> notify -----------+
//
// The first and the last two steps are updates, and the others call SagaService. Between debit and
// credit the transfer itself holds the money, so every snapshot has the same total. A trigger
// starts a second saga for each closed transfer, which leaves a mark.
//
// At the end every saga must be all done or all undone, in the dataset and in the service, and each
// closed transfer must have exactly one mark.
#ifndef QUADRAFT_SIM_APPLICATIONS_SAGA_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_SAGA_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/applications/saga_service.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct SagaOptions {
  ClientOptions clients{.operations_full_speed = 150};
  int accounts = 4;
  int trouble_percent = 20;
};

class SagaWorkload : public ClientWorkload {
 public:
  SagaWorkload(WorkloadContext context, const SagaOptions& options);

  void Start() override;
  void MarkProgress() override;
  void OnNewCluster(History* committed, Loss loss) override;
  Status CheckHistory() const override;
  std::string Summary() const override;
  std::string_view history_model() const override { return ""; }

 private:
  struct Transfer {
    int from = 0, to = 0, amount = 0;
    // The requirement of the credit is this flag.
    bool allowed = true;
    // The saga is known to exist, and is known to have been cancelled.
    bool started = false, cancelled = false;
    // "done" or "undone", once a client has seen that.
    std::string end;
  };

  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  Task<Answer> Request(Client& client, std::string method, std::string target, std::string body);
  // Repeats the request until it has succeeded.
  Task<Answer> Insist(Client& client, std::string method, std::string target, std::string body);
  Task<void> StartTransfer(Client& client, int64_t number);
  Task<void> Cancel(Client& client, int64_t number);
  // Returns false if the answer says nothing.
  Task<bool> Show(Client& client, int64_t number);
  Task<void> CheckTotal(Client& client);
  Task<void> Resume(Client& client);
  void Note(int64_t number, const std::string& json);
  Task<void> AwaitRest(Client& client);
  void CheckEnd(const std::vector<std::string>& rows);

  const SagaOptions options_;
  SagaService service_;
  std::vector<Transfer> transfers_;
  bool paused_ = false, checked_ = false;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_SAGA_WORKLOAD_H_
