// The clients of `everything`. Each operation draws a user, a dataset and a feature of the run.
// workload.cc has the table of operations, and the other sources have its rows.
#ifndef QUADRAFT_SIM_EVERYTHING_WORKLOAD_H_
#define QUADRAFT_SIM_EVERYTHING_WORKLOAD_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/http/event_stream.h"
#include "sim/applications/saga_service.h"
#include "sim/everything/features.h"
#include "sim/everything/judge.h"
#include "sim/everything/restore.h"
#include "sim/protection/ledger_auditor.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim::everything {

inline constexpr uint32_t kLastReleasedVersion = node::kFormatsWithApplications;

struct WorkloadOptions {
  ClientOptions clients{.operations_full_speed = 400};
  Features features;
  // These work in the first further dataset, which is then never dropped.
  Features away;
  const MetadataLog* metadata = nullptr;
  const Cluster* cluster = nullptr;
  // This is null in a run without increments.
  const IncrementChecker* increments = nullptr;
};

class Workload : public ClientWorkload {
 public:
  Workload(WorkloadContext context, const WorkloadOptions& options);

  void AskOnly(const std::vector<std::string>& addresses) override;
  void Start() override;
  void MarkProgress() override;
  Status CheckHistory() const override;
  std::string Summary() const override;
  std::string_view history_model() const override { return ""; }

 private:
  static constexpr std::string_view kFurtherDatasets[] = {"a", "b"};
  static constexpr Duration kRetryPause = milliseconds(200);
  // The checks at the end repeat a request at most this often.
  static constexpr int kFinalTries = 60;

  // What one client remembers between its operations.
  struct Memory {
    // The position of the node that it asks, modulo the number of nodes.
    size_t node = 0;
    std::string session;
    uint64_t sequence = 0;
    // Its copy of what `follower` sees, as of `cursor`.
    Caller follower;
    std::string cursor;
    oracle::Dataset mirror;
  };

  // What the clients know about the key index of one dataset.
  struct KeyIndexFate {
    // A drop whose outcome is unknown never ends, because it may still take effect.
    int drops_begun = 0, drops_ended = 0;
    // The index must exist for as long as the dataset has this id.
    std::optional<std::string> exists_in;
  };

  // workload.cc
  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  bool IsUpgrading() const { return Has(kUpgrade) && !succeeded_[kUpgrade]; }
  bool Has(Feature feature) const { return options_.features[feature]; }
  std::string HomeOf(Feature feature) const {
    return std::string(options_.away[feature] ? kFurtherDatasets[0] : "ds");
  }
  std::string PathOf(Feature feature, std::string_view path) const {
    return StrCat(options_.away[feature] ? "/" + HomeOf(feature) : "", path);
  }
  Memory& MemoryOf(const Client& client) { return memories_[client.index()]; }
  std::string DrawDataset(Random& random) const;
  static Task<void> RunTogether(Client& client, std::vector<Task<void>> tasks);
  Outset Begin(Caller caller) const;
  Outset DrawStart(Random& random) const;
  // `target` may have a query string.
  http::Request RequestOf(const Caller& caller, std::string method, std::string_view target,
                          std::string body = {}) const;
  // `kind` is "query" or "update".
  http::Request SparqlRequest(const Caller& caller, std::string_view kind, std::string text) const;
  // Each request has a connection of its own, so one client can send several at once.
  Task<Answer> Send(Client& client, http::Request request, http::SendOptions options);
  Task<Answer> Send(Client& client, http::Request request);
  // Reports a refusal that neither a fault nor the caller's rights explain.
  void CheckRefusal(const Outset& start, const Answer& answer, const Write* write = nullptr);
  void NoteSuccess(const Caller& caller);
  static Timestamp TimestampIn(const Answer& answer);
  // Returns a member of the JSON body as text, which is empty if it is missing.
  static std::string MemberIn(const Answer& answer, const char* name);

  // writes.cc
  Task<void> WriteOnce(Client& client);
  Task<void> WriteBurst(Client& client);
  Task<void> WriteMergeable(Client& client);
  Task<void> ChangeShapes(Client& client);
  Task<void> WriteToStoredName(Client& client);
  Task<void> Transact(Client& client);
  // Sends the write's updates and reads. Returns false if the transaction cannot go on.
  Task<bool> FillTransaction(Client& client, Write& write, std::string id);
  Task<void> Intrude(Client& client, Caller owner, std::string transaction);
  Task<void> RepeatSomeCommit(Client& client);
  Task<void> RepeatCommit(Client& client, size_t index);
  std::string DrawWritableGraph(const Caller& caller, Random& random) const;
  Task<void> SendUpdate(Client& client, Outset start, Update update, bool may_use_session);
  // Adds the headers of the client's session, if it has one or can open one. Returns true if so.
  Task<bool> JoinSession(Client& client, http::Request* request);
  // Sends an update or a commit, and repeats it in a session. Returns true if it was acknowledged.
  Task<bool> Commit(Client& client, Write& write, http::Request request, bool in_session);
  void TakeAcknowledgement(Write& write, const Answer& answer);

  // reads.cc
  Task<void> ReadOnce(Client& client);
  Task<void> Search(Client& client);
  Task<void> ReadPast(Client& client);
  Task<void> ReadStale(Client& client);
  Task<void> ReadAtTime(Client& client);
  Task<void> FollowFeed(Client& client);
  Task<void> FollowStream(Client& client);
  // Returns the start of a request of the client's follower, who is new if it has no cursor.
  Outset BeginFollowing(Client& client);
  Status CheckMirror(Outset start, std::string_view cursor, const oracle::Dataset& mirror) const;
  // Gives `take` the events that arrive within a drawn time. The answer has a body only on failure.
  Task<Answer> Listen(Client& client, http::Request request,
                      std::function<Status(const http::ServerEvent&)> take);
  static StatusOr<oracle::Answer> AnswerOf(std::string_view json);
  Task<void> FollowLiveQuery(Client& client);
  // Returns the judged answer. `transaction` and `at` may be empty and zero.
  Task<std::optional<oracle::Answer>> Query(Client& client, Outset start, Text query,
                                            std::string transaction, Timestamp at);

  // administration.cc
  Task<Answer> AsAdmin(Client& client, std::string method, std::string target, std::string body,
                       bool may_await_upgrade = false);
  Task<void> Establish(Client& client, std::string path, std::string body,
                       std::string method = "PUT");
  Task<void> CreateAdmin(Client& client);
  Task<void> ChangeUser(Client& client);
  Task<void> ChangeDataset(Client& client);
  Task<void> FurnishDataset(Client& client);
  Task<void> ChangeEntailment(Client& client);
  Task<void> QueryInstancesAt(Client& client, Caller caller, size_t node);
  Task<void> ChangeIndex(Client& client);
  // These three are in keys.cc.
  Task<void> UseKeys(Client& client);
  Task<void> ChangeKeyIndex(Client& client, std::string dataset, bool drops);
  Task<Status> CheckKeyIndexes(Client& client);
  Task<void> ChangeNamedFeed(Client& client);
  Task<void> FoundAsLastRelease(Client& client);
  Task<void> Finalize(Client& client);
  Task<void> AskForProof(Client& client);
  Task<void> AskForReport(Client& client);
  Task<void> AuditLedger(Client& client);
  // These return an error for as long as the cluster has not caught up.
  Task<Status> ReadLedger(Client& client);
  Task<Status> CheckSagas(Client& client);
  Task<Status> CheckAuditLog(Client& client);
  Task<Status> CheckDatasets(Client& client);

  // vocabulary.cc
  Task<void> ChangePrefix(Client& client);
  Task<void> QueryWithPrefix(Client& client, Caller caller, size_t node);
  Task<void> WriteWithPrefix(Client& client);
  Task<void> ReadSummary(Client& client);

  // erasures.cc
  Task<void> Erase(Client& client);
  Task<Answer> SendErasure(Client& client, ErasureWish wish, bool of_graph, bool forced);
  Task<void> Expire(Client& client);
  // Runs a compaction that erases.
  Task<Status> Compact(Client& client, bool forced);
  Task<Status> CheckLastErasure(Client& client);

  // batched.cc
  Task<void> CopyInBatches(Client& client);
  Task<Status> FinishCopies(Client& client);

  // sagas.cc
  Task<void> DefineOrders(Client& client);
  Task<void> PlaceOrder(Client& client);
  Task<Status> CheckOrders(Client& client);

  const WorkloadOptions options_;
  const MetadataLog& metadata_;
  std::vector<std::string> addresses_;
  Judge judge_;
  LedgerAuditor auditor_;
  SagaService service_;
  // Whether the cancellation of each order has been acknowledged.
  std::vector<bool> cancelled_orders_;
  Keepsakes kept_;
  // CheckHistory adds the recovery.
  mutable Features succeeded_;
  // A client has asked for a key index in each of the datasets with these names.
  std::map<std::string, KeyIndexFate> key_indexes_;
  std::map<int, Memory> memories_;
  // The `Authorization` by the name of the token. The admin's has the empty name.
  std::map<std::string, std::string> logins_;
  // The names of the users' tokens, oldest first. Some are no longer valid.
  std::vector<std::string> tokens_;
  uint64_t names_ = 0;
  // Without a login, a request in `ds` must see only the settings whose change was acknowledged.
  size_t acknowledged_settings_ = 0;
  std::vector<Timestamp> timestamps_;
  // The acknowledged commits. Each that has a session was its last request.
  std::vector<std::pair<const Write*, http::Request>> repeatable_commits_;
  // The acknowledged updates that have changed a graph of the audited dataset.
  std::map<std::string, uint64_t> changes_of_graph_;
  bool has_forced_erasure_ = false;
};

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_WORKLOAD_H_
