// Reads and writes what ledgers keep in the cluster, on any node that is not a witness. Use this on
// the event loop only.
#ifndef QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_
#define QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/feature/catalog.h"
#include "node/feature/held_cursor.h"
#include "node/feature/internal_quads.h"
#include "node/ledger/leaf_writer.h"

namespace quadraft::node {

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
  // Returns the request for the matches at `at`, in the internal graph of the ledger's dataset.
  ChangesRequest Matches(std::vector<txn::ReadPattern> patterns) const;
};

class LedgerStore {
 public:
  static constexpr Duration kPollInterval = milliseconds(100);
  static constexpr Duration kStepTimeout = kFeatureStepTimeout, kCommitTimeout = seconds(30);
  static constexpr Duration kHoldAfter = InternalQuads::kHoldAfter;
  // A forced erasure tries this often to append the missing leaves.
  static constexpr int kAttemptsMax = 8;
  // A transaction has at most this many entries, or quads to delete.
  static constexpr size_t kBatchQuadsMax = 2048;

  explicit LedgerStore(const FeatureContext& context);

  const FeatureContext& context() const { return context_; }
  const Catalog<LedgerRecord>& catalog() const { return catalog_; }
  const InternalQuads& quads() const { return quads_; }
  CursorHolds& holds() { return holds_; }

  // These describe the cluster metadata as far as this node has applied it. The keys include those
  // of unreadable records, for which Find returns DataLoss. They omit those of dropped datasets,
  // whose state the sweeper of datasets removes.
  std::vector<std::string> Keys() const;
  StatusOr<LedgerRecord> Find(std::string_view key) const;
  std::string Epoch() const;

  Task<Status> Freshen() const;
  // Replaces the record of a ledger atomically. Returns NotFound if that ledger is gone.
  Task<Status> Change(LedgerRecord ledger, std::function<void(LedgerRecord*)> edit);
  // Notes that every change up to `position` has its leaf, which releases the older versions.
  Task<Status> Renew(const LedgerView& view, Timestamp position, bool progressed);

  // Returns a view at a fresh timestamp, or NotFound.
  Task<StatusOr<LedgerView>> Load(std::string key);
  // Reads the head of `view->record` at a fresh timestamp.
  Task<Status> LoadHead(LedgerView* view);
  Task<StatusOr<LedgerOrigins>> LoadEndedOrigins(const LedgerView& view);
  // Returns a view whose leaves include every change up to `target`, which defaults to the present.
  // At the deadline it returns the last view, and sets `covered` to false.
  Task<StatusOr<LedgerView>> AwaitLeaves(std::string key, std::optional<Timestamp> target,
                                         MonotonicTime deadline, bool* covered);

  // Passes the ledger's quads in `view` that match a pattern to `visit`.
  Task<Status> Visit(const LedgerView& view, std::vector<txn::ReadPattern> patterns,
                     InternalQuads::Visitor visit) const;

  // Replaces the head of `view`, and updates the view. It fails if another commit has replaced that
  // head, or the epoch has ended. A nearly full disk refuses it unless it is `urgent`.
  Task<Status> Commit(LedgerView* view, LedgerStep step, bool urgent);
  // Deletes those of them that `doomed` accepts, or all if it is null.
  Task<Status> DeleteMatches(const LedgerView& view, std::vector<txn::ReadPattern> patterns,
                             std::function<bool(const rdf::Quad&)> doomed) const;

  // The planted bug "signed-before-commit" signs this tree.
  std::optional<ledger::TreeHead> proposed;

 private:
  // Returns the timestamp of some change in (since, until] that the ledger covers, if there is one.
  Task<StatusOr<std::optional<Timestamp>>> FindChange(const LedgerRecord& record, Timestamp since,
                                                      Timestamp until);

  const FeatureContext& context_;
  const Catalog<LedgerRecord> catalog_;
  const InternalQuads quads_{context_, kCommitTimeout};
  CursorHolds holds_{context_};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEDGER_STORE_H_
