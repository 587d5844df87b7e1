// Reads and writes what ledgers keep in the cluster, on any node that is not a witness. Use this on
// the event loop only.
#ifndef QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_
#define QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/ledger/leaf_writer.h"

namespace quadraft::node {

class ClusterMetadata;
class LiveSettings;
class Mutations;
struct OptimisticCommit;
class Shards;
class VersionHolds;

struct LedgerParts {
  Env& env;
  TaskScope& tasks;
  Shards& shards;
  Changes& changes;
  Mutations& mutations;
  ClusterMetadata& metadata;
  VersionHolds& holds;
  LiveSettings& settings;
};

// A ledger as it was at the timestamp `at`.
struct LedgerView {
  LedgerRecord record;
  Timestamp at;
  // This is the cluster's epoch, which the head lacks just after a restore or a recovery.
  std::string epoch;
  // Without a stored head, this has only the id.
  LedgerHead head;
  std::optional<rdf::Quad> head_quad;

  bool dropped() const { return record.dropping || head.life != LedgerHead::Life::kLive; }
  // Returns true if the present origin exists, and no leaf with a state is being written.
  bool follows() const { return head.epoch == epoch && !(head.open && head.open->is_state); }
  // Every change up to this timestamp has its leaf, if follows() is true.
  Timestamp position() const;
};

class LedgerStore {
 public:
  // The first bounds a read or a change of a record, and the second a commit.
  static constexpr Duration kStepTimeout = seconds(10), kCommitTimeout = seconds(30);
  static constexpr Duration kPollInterval = milliseconds(100);
  // A read that has run for this long holds its versions, as a backup does.
  static constexpr Duration kHoldAfter = seconds(5);
  // How often a change is tried while other requests change the same record.
  static constexpr int kAttemptsMax = 8;
  // A transaction has at most this many entries, or quads to delete.
  static constexpr size_t kBatchQuadsMax = 2048;

  explicit LedgerStore(const LedgerParts& parts) : parts_(parts) {}

  const LedgerParts& parts() const { return parts_; }
  MonotonicTime Now() const { return parts_.env.clock().Now(); }

  // These describe the cluster metadata as far as this node has applied it. A reference is valid
  // until the next wait. `all` omits a record that cannot be decoded.
  const txn::RecordTable& records() const;
  using Records = std::map<std::string, LedgerRecord, std::less<>>;
  const Records& all();
  StatusOr<LedgerRecord> Find(std::string_view name);
  std::string Epoch() const;

  // Brings the records up to date. Returns Unavailable on a witness and during a restore, and
  // FailedPrecondition until the upgrade is finalized.
  Task<Status> Freshen();
  // Replaces the record `name` atomically. `edit` gets its value, or nullopt if there is none, and
  // may be called several times. Nothing is written if it fails or changes nothing.
  using ValueEdit = std::function<Status(std::optional<std::string>* value)>;
  Task<Status> ChangeRecord(std::string name, ValueEdit edit);
  // Does the same for the record of a ledger. Returns NotFound if that ledger is gone.
  Task<Status> Change(LedgerRecord ledger, std::function<void(LedgerRecord*)> edit);
  // Notes that every change up to `position` has its leaf, which releases the older versions.
  Task<Status> Renew(const LedgerView& view, Timestamp position, bool progressed);

  // Returns a view at a fresh timestamp, or NotFound.
  Task<StatusOr<LedgerView>> Load(std::string name);
  // Reads the head of `view->record` at a fresh timestamp.
  Task<Status> LoadHead(LedgerView* view);
  Task<StatusOr<LedgerOrigins>> LoadEndedOrigins(const LedgerView& view);
  // Returns a view whose leaves include every change up to `target`, which defaults to the present.
  // At the deadline it returns the last view, and sets `covered` to false.
  Task<StatusOr<LedgerView>> AwaitLeaves(std::string name, std::optional<Timestamp> target,
                                         MonotonicTime deadline, bool* covered);

  Task<StatusOr<Timestamp>> Present() { return parts_.changes.Now(Now() + kStepTimeout); }
  // These pass the quads at `at` that match a pattern to `visit`, and stop at its first error.
  using BatchVisitor = std::function<Task<Status>(std::vector<Toggle> batch)>;
  Task<Status> VisitBatches(std::vector<txn::ReadPattern> patterns, Timestamp at,
                            BatchVisitor visit);
  using Visitor = std::function<Status(const rdf::Quad& quad)>;
  Task<Status> Visit(std::vector<txn::ReadPattern> patterns, Timestamp at, Visitor visit);

  // Replaces the head of `view`, and updates the view. It fails if another commit has replaced that
  // head, or the epoch has ended. A nearly full disk refuses it unless it is `urgent`.
  Task<Status> Commit(LedgerView* view, LedgerStep step, bool urgent);
  // Deletes those quads at `at` that match a pattern and that `doomed` accepts.
  Task<Status> DeleteMatches(std::vector<txn::ReadPattern> patterns, Timestamp at,
                             std::function<bool(const rdf::Quad&)> doomed);

  // The planted bug "signed-before-commit" signs this tree.
  std::optional<ledger::TreeHead> proposed;

 private:
  // Returns the timestamp of some change in (since, until] that the ledger covers, if there is one.
  Task<StatusOr<std::optional<Timestamp>>> FindChange(LedgerScope scope, Timestamp since,
                                                      Timestamp until);
  Task<StatusOr<Timestamp>> Run(OptimisticCommit commit);

  const LedgerParts parts_;
  Records ledgers_;
  txn::RecordSummary seen_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_
