// Which updates may be evaluated side by side on a leader.
//
// An update with a WHERE part is evaluated by the leader at a snapshot and becomes a write set in the log. The answer is
// strictly serializable when that snapshot equals the log up to the update's own entry, in everything that the update read.
// Raft gives the rest: whoever commits the entry has the same log before it. So the leader remembers the write sets that it
// has proposed and that a snapshot may not contain yet, and compares them with the update's read patterns.
//
// A large write set may come later in the log than others that are proposed after it (replica::Place::kWhenReady). Then it is the other way
// round, too: what its update read must stay as it was until it is applied, so who would change that waits (FindReader).
//
//   const uint64_t ticket = latches.Proposed(writes);
//   ... latches.Applied(ticket, index) or latches.Forget(ticket) ...
//   if (auto blocker = latches.FindConflict(reads, view->timestamp())) wait for *blocker, evaluate again
//
// What touches what is found by hash (core/txn/lock_table.h). Write sets go into the table when somebody first asks, so that updates
// without a WHERE part cost nothing here while no other has one.
//
// Bounded by what the replica host lets be pending, plus what is kept for open evaluations (Pin).
#ifndef QUADRAFT_NODE_SHARD_LATCHES_H_
#define QUADRAFT_NODE_SHARD_LATCHES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/txn/clear.h"
#include "core/txn/lock_table.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

class Latches {
 public:
  // Call in the order of the proposals. `passed_by_others`: one that may be applied after later ones, with what its update has read.
  // `footprint`: of many writes, which a worker has hashed; null: that is done here.
  uint64_t Proposed(txn::WriteSet writes, std::optional<txn::GraphClear> clear = std::nullopt,
                    std::optional<std::vector<txn::ReadPattern>> passed_by_others = std::nullopt,
                    std::shared_ptr<txn::Footprint> footprint = nullptr);
  // The entry is in every snapshot from `index` on.
  void Applied(uint64_t ticket, LogIndex index);
  // The proposal was dropped, or leadership was lost (evaluations start again then).
  void Forget(uint64_t ticket);

  // While a snapshot at `index` is being evaluated, write sets that came after it are kept even when applied.
  void Pin(LogIndex index);
  void Unpin(LogIndex index);

  // A proposed write set that a snapshot at `index` does not contain and that touches one of `reads`.
  std::optional<uint64_t> FindConflict(const std::vector<txn::ReadPattern>& reads, LogIndex index);
  // One that others may pass, but not these writes: they touch what it has read. `own`: what the writer itself holds (HoldReads); it need not
  // wait for those who hold something since later, and so no two wait for each other. `footprint`: as of Proposed.
  std::optional<uint64_t> FindReader(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear, uint64_t own = 0,
                                     const txn::Footprint* footprint = nullptr);
  // Of an update that is being evaluated: until Forget FindReader has who would change what matches. It counts as no write.
  uint64_t HoldReads(std::vector<txn::ReadPattern> reads);
  // It may be long before this one is settled, and others need not wait meanwhile.
  bool LetsPass(uint64_t ticket) const { return passed_.contains(ticket); }
  // Runs `done` when `ticket` is applied or forgotten; at once when it already is.
  void WhenSettled(uint64_t ticket, absl::AnyInvocable<void(bool)> done);

  size_t size() const { return held_.size(); }
  // Large write sets that nobody needs any more: freeing their strings takes long.
  std::vector<txn::WriteSet> TakeDropped() { return std::exchange(dropped_, {}); }

 private:
  struct Held {
    txn::WriteSet writes;                  // Empty once they are in the lock table.
    std::optional<txn::GraphClear> clear;  // Before them.
    std::optional<std::vector<txn::ReadPattern>> passed_by_others;
    std::shared_ptr<txn::Footprint> footprint;  // Of the writes, while they are not in the lock table.
    bool proposed = true;                       // Else its reads are held before it is.
    std::optional<LogIndex> applied_at;
    std::vector<absl::AnyInvocable<void(bool)>> waiting;
  };
  void EnterAll();
  void Settle(Held& held);
  void DropUnneeded();
  void Drop(txn::WriteSet writes);

  uint64_t next_ticket_ = 1;
  std::map<uint64_t, Held> held_;
  std::set<uint64_t> passed_;   // Of these, not applied yet, those that others may pass.
  uint64_t entered_below_ = 1;  // The tickets below are in `locks_`, as far as they are still held.
  txn::LockTable locks_;        // Reads only of those that others may pass.
  std::multiset<LogIndex> pinned_;
  std::vector<txn::WriteSet> dropped_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_LATCHES_H_
