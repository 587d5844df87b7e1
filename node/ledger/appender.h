// Reads the changes after a ledger's cursor, and appends a leaf for each.
//
// The leaves, their entries and the new cursor are one transaction, which reads the old head. So
// each change gets one leaf, even if two nodes append at once. A large change takes several
// transactions, between which its leaf is open in the head. The toggles of one timestamp come in no
// fixed order, so a node that finds an open leaf skips those toggles that have an entry in it.
#ifndef QUADRAFT_NODE_LEDGER_APPENDER_H_
#define QUADRAFT_NODE_LEDGER_APPENDER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/ledger/ledger_store.h"
#include "node/txn/marks.h"

namespace quadraft::node {

// What the appenders of a node have committed.
struct LedgerCounts {
  uint64_t leaves = 0, quads = 0, gaps = 0;
};

class LedgerAppender {
 public:
  static constexpr size_t kBatchBytesMax = 1u << 20;
  static constexpr Duration kRenewInterval = CursorHolds::kRenewIntervalMax;
  // A gap stays for ever, so this many rounds in a row must have found the history gone.
  static constexpr int kLossesBeforeGap = 3;

  struct Options {
    // A nearly full disk does not stop the appender, and it does not wait for marks.
    bool urgent = false;
    // A round ends with Cancelled once this returns false.
    std::function<bool()> goes_on;
  };

  LedgerAppender(LedgerStore& store, std::string key, LedgerCounts& counts, Options options)
      : store_(store), key_(std::move(key)), counts_(counts), options_(std::move(options)) {}

  // Appends the changes up to the newest mark, or up to the present if the hold is due. It does
  // nothing but load the view if the ledger is dropped.
  Task<Status> Round();

  const LedgerView& view() const { return view_; }
  // A round is needed at this time even if nothing is written.
  MonotonicTime renew_at() const { return renew_at_; }

 private:
  Task<Status> BeginOrigin();
  Task<Status> NoteGap();
  Task<Status> CatchUp();
  Task<Status> Append(ChangesRequest request);
  // `complete` is set if these are the last toggles up to that timestamp.
  Task<Status> Write(std::vector<Toggle> toggles, std::optional<Timestamp> complete);
  Task<Status> DropLogged(std::vector<Toggle>* toggles);
  Task<Status> Commit(LedgerStep step);
  Task<Status> Renew();
  // Returns the marks after the cursor, oldest first, and then one for all later timestamps.
  std::vector<Mark> LaterMarks() const;

  LedgerStore& store_;
  const FeatureContext& context_ = store_.context();
  const std::string key_;
  LedgerCounts& counts_;
  const Options options_;
  LedgerView view_;
  // Every change up to here has its leaf. This may be ahead of the stored cursor and of the hold.
  Timestamp position_;
  // This is the timestamp of a leaf that had commitments already when the round began.
  std::optional<Timestamp> resumed_;
  bool history_gone_ = false;
  int losses_ = 0;
  MonotonicTime renew_at_ = MonotonicTime::min();
  // The fingerprint of kLedgerRenewalRecord in the last round.
  Hash128 renewal_request_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_APPENDER_H_
