// The workloads `bank` and `append` in transactions over several requests. Each request goes to
// another node than the one before, and jepsen/txn judges the histories.
//
// A client computes its writes from what it has read, so only the validation of the commit keeps
// the invariants. It repeats a commit whose outcome is unknown, half of the time in a session, and
// now and then one that has succeeded, which must get the same answer.
#ifndef QUADRAFT_SIM_APPLICATIONS_INTERACTIVE_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_INTERACTIVE_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct InteractiveWorkloadOptions {
  ClientOptions clients{.operations_full_speed = 300};
  // The number of accounts, or of lists that are in use at a time.
  int keys = 4;
};

class InteractiveWorkload : public ClientWorkload {
 protected:
  using ClientWorkload::ClientWorkload;

  struct Transaction {
    Client& client;
    std::string id;
    // Once a request has failed, no further one is sent, and Finish rolls back.
    bool failed = false;
    bool wrote = false;
  };

  Task<Transaction> Begin(Client& client, bool read_only);
  // Returns the one value of the query, "" if it has none, or nullopt if the transaction has
  // failed.
  Task<std::optional<std::string>> SelectValue(Transaction& transaction, std::string query);
  Task<void> Write(Transaction& transaction, std::string update);
  // Commits or rolls back, and returns what is known about the outcome.
  Task<Outcome> Finish(Transaction& transaction);

 private:
  struct Session {
    std::string id;
    uint64_t sequence = 0;
  };

  Task<Answer> SendElsewhere(Client& client, http::Request request);
  Task<Answer> SendInside(Transaction& transaction, std::string type, std::string text);
  Task<http::Request> CommitRequest(Transaction& transaction);
  Task<void> CheckCommitted(Client& client, http::Request commit, Answer first);

  // These are by the index of their client.
  std::map<int, Session> sessions_;
};

class InteractiveBankWorkload : public InteractiveWorkload {
 public:
  static constexpr int64_t kOpeningBalance = 20;

  InteractiveBankWorkload(WorkloadContext context, const InteractiveWorkloadOptions& options)
      : InteractiveWorkload(std::move(context), "interactive-bank", options.clients),
        accounts_(options.keys + 1) {}

  Status CheckHistory() const override;
  std::string_view history_model() const override { return "bank"; }

 private:
  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override { return ReadAccounts(client); }
  Task<void> Transfer(Client& client);
  Task<void> ReadAccounts(Client& client);
  Task<int64_t> ReadBalance(Transaction& transaction, int account);

  const int accounts_;
};

class InteractiveAppendWorkload : public InteractiveWorkload {
 public:
  static constexpr int64_t kListLengthMax = 12;
  static constexpr uint64_t kStepsMax = 4;

  InteractiveAppendWorkload(WorkloadContext context, const InteractiveWorkloadOptions& options);

  Status CheckHistory() const override;
  std::string_view history_model() const override { return "list-append"; }

 private:
  // A step reads its list if `appended` is zero.
  struct Step {
    int64_t list = 0;
    int64_t appended = 0;
    std::string read = {};
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Task<void> Run(Client& client, std::vector<Step> steps, bool read_only);
  Task<void> Append(Transaction& transaction, Step step);
  static jepsen::Value ValueOf(const std::vector<Step>& steps, bool with_results);

  // The lists in use, each with the last element that was drawn for it.
  std::vector<Step> in_use_;
  int64_t lists_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_INTERACTIVE_WORKLOAD_H_
