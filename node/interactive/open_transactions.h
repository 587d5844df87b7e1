// The transactions over several requests that this node has begun, and is the home of.
//
//   QR_CO_ASSIGN_OR_RETURN(OpenTransactions::Entry entry, co_await transactions.Enter(id, by));
//   if (entry.open == nullptr) ... entry.ending says what has become of it ...
//   ... use entry.open->workspace ...
//   transactions.Leave(*entry.open);
//
// The requests of one transaction take turns. A transaction that ends leaves a small record for
// some minutes, from which later requests learn why, and a repeated commit gets the first answer.
// Nothing is replicated, so all of this is lost when the node stops. Use it on the event loop only.
#ifndef QUADRAFT_NODE_INTERACTIVE_OPEN_TRANSACTIONS_H_
#define QUADRAFT_NODE_INTERACTIVE_OPEN_TRANSACTIONS_H_

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/proto/interactive.pb.h"
#include "node/backup/version_holds.h"
#include "node/base/fifo_lock.h"
#include "node/base/service.h"
#include "node/base/wakeup.h"
#include "node/interactive/transaction_id.h"
#include "node/interactive/workspace.h"

namespace quadraft::node {

// What has become of a transaction that is no longer open.
struct TransactionEnding {
  enum class Kind : uint8_t {
    kCommitted,
    kConflict,
    kRolledBack,
    kExpired,
    // A write or the commit has failed, or the node has ended the transaction.
    kFailed,
    // The commit has an unknown outcome, or the home has no record of the transaction.
    kUnknown,
  };
  Kind kind = Kind::kUnknown;
  // This is the error for any further request but a commit or a rollback.
  Status why;
  // This is the answer to the commit, if there was one.
  std::optional<StatusOr<proto::MutationResponse>> answer;
  // Whether that answer may show its counts.
  bool counted = false;
  // Stands for the session and the sequence of that commit. It is zero if there were none.
  uint64_t session = 0;
};

struct OpenTransaction {
  explicit OpenTransaction(Executor& executor) : turn(executor) {}

  InteractiveId id;
  // This comes from OwnerNameOf.
  std::string user;
  // The user had an account in the cluster when the transaction began.
  bool has_account = false;
  // These are the name and the id of the dataset, which are both empty for `ds`.
  std::string dataset, dataset_id;
  // The address from which the transaction was begun.
  std::string client;
  // Exactly one of these two is set.
  std::shared_ptr<Workspace> workspace;
  std::shared_ptr<const TransactionEnding> ending;
  // While this is true, only the commit itself may end the transaction.
  bool committing = false;
  MonotonicTime begun, idle_since;
  uint64_t requests = 0;
  // The fingerprint and the connection of the last request, if that was an update of RDF4J's
  // client.
  std::optional<std::pair<Hash128, std::string>> last_update;
  FifoLock turn;
};

class OpenTransactions : public Service {
 public:
  static constexpr Duration kIdleMax = seconds(60);
  // How long the answer to a commit is kept, and how long the reason for any other end.
  static constexpr Duration kAnswerKeptFor = seconds(120), kReasonKeptFor = seconds(600);
  // At most so many of each are kept.
  static constexpr size_t kEndingsMax = 100'000;
  // At most so many requests of one transaction wait for their turn.
  static constexpr size_t kWaitingMax = 64;
  static constexpr size_t kListedMax = 1000;

  using TransactionPtr = std::shared_ptr<OpenTransaction>;
  // Exactly one member is set.
  struct Entry {
    TransactionPtr open;
    std::shared_ptr<const TransactionEnding> ending;
  };

  struct Parts {
    Workspace::Parts work;
    NodeId self;
    TaskScope& tasks;
    VersionHolds& holds;
    // Returns so many bytes that nobody can guess.
    std::function<std::string(size_t)> secret;
  };
  explicit OpenTransactions(Parts parts) : parts_(std::move(parts)), sweeper_(parts_.work.env) {}

  // A transaction with `past` reads that moment, and is read-only.
  Task<StatusOr<InteractiveId>> Begin(InteractiveOptions options, std::optional<Freshness> past,
                                      PrincipalPtr by, std::string client, MonotonicTime deadline);
  // Returns NotFound for a wrong id, and PermissionDenied for the transaction of another user. With
  // `by_name`, the id needs no secret, and an operator may also find the transactions of others.
  StatusOr<Entry> Find(const InteractiveId& id, const PrincipalPtr& by, bool by_name = false) const;
  // Does Find, and waits for the turn of an open transaction. The caller must then call Leave.
  Task<StatusOr<Entry>> Enter(InteractiveId id, PrincipalPtr by, bool by_name = false);
  void Leave(OpenTransaction& transaction);

  // These do nothing if the transaction has ended already.
  void End(OpenTransaction& transaction, TransactionEnding ending);
  void RollBack(OpenTransaction& transaction);
  // Ends the transaction because one of its writes has failed with that HTTP status.
  void Doom(OpenTransaction& transaction, int http_status, std::string_view reason);
  // The same for a write that has not reached the transaction. It ignores a wrong id.
  void Doom(const InteractiveId& id, std::string_view reason);
  // Keeps the answer to the transaction's commit, and ends the transaction unless the client may
  // simply send that commit again.
  void NoteCommit(OpenTransaction& transaction, const StatusOr<proto::MutationResponse>& answer,
                  bool counted, uint64_t session);

  // Returns the open transactions, or only those of `user`, as OwnerNameOf names it.
  proto::TransactionList List(const std::optional<std::string>& user) const;

  const txn::RecordTable& records() const { return parts_.work.shards.system().state().records(); }

  void OnRecordsChanged() override;
  void ForgetErased() override;
  Task<void> Drain(MonotonicTime until) override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

 private:
  struct Remembered {
    std::string secret, user;
    std::shared_ptr<const TransactionEnding> ending;
  };
  // The numbers of remembered transactions, with the times at which they are forgotten.
  using ExpiryQueue = std::deque<std::pair<MonotonicTime, uint64_t>>;

  Status CheckMayBegin() const;
  // Ends every open transaction that is not committing and for which `why` returns a text.
  void EndAllThat(TransactionEnding::Kind kind,
                  const std::function<std::string(const OpenTransaction&)>& why);
  // Runs for as long as any transaction is open or remembered.
  Task<void> Sweep();
  std::string WhyExpired(const OpenTransaction& transaction) const;
  std::optional<Timestamp> OldestSnapshotToHold() const;
  MonotonicTime Now() const { return parts_.work.env.clock().Now(); }
  LiveSettings& settings() const { return *parts_.work.resources.rules; }

  const Parts parts_;
  // This is drawn for the first transaction, and is never zero afterwards.
  uint32_t incarnation_ = 0;
  uint64_t last_number_ = 0;
  // Both are by the number of the transaction.
  std::map<uint64_t, TransactionPtr> open_;
  std::map<uint64_t, Remembered> ended_;
  ExpiryQueue answers_, reasons_;
  // How many transactions have ended, by TransactionEnding::Kind.
  std::array<uint64_t, 6> endings_ = {};
  Wakeup sweeper_;
  bool sweeps_ = false, rests_ = false, draining_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_OPEN_TRANSACTIONS_H_
