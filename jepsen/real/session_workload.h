// The workloads `bank` and `append`, run by client threads in exactly-once sessions.
//
// Bank clients move money between accounts and read all balances. Append clients run transactions
// that append to lists and read them, as in Elle. Each account and each list is a subject of its
// own, so most transactions span shards.
//
//   SessionWorkload workload(pool, seed);
//   QR_RETURN_IF_ERROR(workload.Start());
//   ...  // Faults come and go.
//   QR_RETURN_IF_ERROR(workload.Stop());
//   QR_RETURN_IF_ERROR(workload.CheckFinalState(client));
//   QR_RETURN_IF_ERROR(workload.JudgeHistories(folder, std::cout));
#ifndef QUADRAFT_JEPSEN_REAL_SESSION_WORKLOAD_H_
#define QUADRAFT_JEPSEN_REAL_SESSION_WORKLOAD_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <ostream>
#include <string>
#include <thread>
#include <vector>

#include "jepsen/history/history.h"
#include "jepsen/real/session_client.h"

namespace quadraft::jepsen {

class SessionWorkload {
 public:
  static constexpr int kBankClients = 2, kAppendClients = 3;
  static constexpr std::chrono::milliseconds kPause{10};
  static constexpr int64_t kAccounts = 12, kOpeningBalance = 100;
  // So many lists are in use at a time. A full one gives way to a new one.
  static constexpr size_t kListsInUse = 6;
  static constexpr int64_t kListLengthMax = 24;
  static constexpr uint64_t kStepsMax = 3;

  // With `interactive`, each operation is a transaction over several requests, in which the client
  // computes its writes from its reads. It is repeated until it commits.
  SessionWorkload(ClientPool& pool, uint64_t seed, bool interactive = false)
      : pool_(pool), seed_(seed), interactive_(interactive) {}
  SessionWorkload(const SessionWorkload&) = delete;
  SessionWorkload& operator=(const SessionWorkload&) = delete;
  ~SessionWorkload() { Stop().IgnoreError(); }

  // Opens the accounts and starts the clients.
  Status Start();
  // Returns the first error of a client. That client has stopped.
  Status error() const;
  // Waits for the requests under way, and returns error().
  Status Stop();
  // Writes what is done to the cluster into the histories, for their readers.
  void Note(const std::string& what);

  // After Stop. Returns DataLoss unless the balances and the lists that `client` reads are the
  // result of doing every acknowledged update exactly once.
  Status CheckFinalState(SessionClient& client);
  // After Stop. Writes the histories into `folder`, and returns DataLoss if a reading of the
  // accounts had a wrong total or the transactions are not strictly serializable.
  Status JudgeHistories(const std::string& folder, std::ostream& out) const;

 private:
  struct Client {
    int64_t process;
    Random random;
    SessionClient session;
  };
  // One step of a transaction. It reads the list if `appended` is zero.
  struct Step {
    int64_t list = 0;
    int64_t appended = 0;
    std::vector<int64_t> read;
  };
  using Balances = std::map<int64_t, int64_t>;

  void RunClient(int number);
  Status Transfer(Client& client);
  StatusOr<Balances> ReadAccounts(int64_t process, SessionClient& session);
  std::vector<Step> DrawSteps(Random& random, bool appends);
  Status UpdateLists(Client& client);
  Status ReadLists(int64_t process, SessionClient& session, std::vector<Step>* steps);
  // Runs the steps in one transaction over several requests.
  Status RunSteps(int64_t process, SessionClient& session, std::vector<Step>* steps);
  static Value ValueOf(const std::vector<Step>& steps, bool with_results);
  void Invoke(History* history, int64_t process, std::string_view function, Value value);
  void Complete(History* history, int64_t process, Value value);
  int64_t Now() const { return (RealClock::now() - start_).count(); }

  ClientPool& pool_;
  const uint64_t seed_;
  const bool interactive_;
  const RealClock::time_point start_ = RealClock::now();
  std::atomic<bool> stop_{false};
  std::atomic<int64_t> next_transaction_{0};
  std::vector<std::thread> threads_;

  // It guards all members below.
  mutable std::mutex mutex_;
  Status error_;
  History bank_, append_;
  // The balances after all acknowledged transfers.
  Balances balances_;
  // The elements of list `i` are the numbers from 1 to `lengths_[i]`, in any order.
  std::vector<int64_t> lengths_;
  std::array<size_t, kListsInUse> in_use_{};
};

}  // namespace quadraft::jepsen

#endif  // QUADRAFT_JEPSEN_REAL_SESSION_WORKLOAD_H_
