// Room for updates of several shards that are turned away again and again: a shard that is written all the time has always changed since
// they were evaluated.
//
//   if (Duration room = precedence.TurnedAway(id, locks, now); room > Duration(0)) ...     // Others are kept out for so long.
//   if (precedence.ConflictsWithReservation(locks, now)) wait                                              // One of this shard alone; or of another transaction.
//   precedence.Done(id);
//
// A leader's own memory, and a courtesy: nothing rests on it but progress. Who waits longest goes first.
#ifndef QUADRAFT_NODE_TXN_STARVATION_GUARD_H_
#define QUADRAFT_NODE_TXN_STARVATION_GUARD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/env/time.h"
#include "core/txn/lock_table.h"
#include "core/txn/transaction.h"

namespace quadraft::node {

class StarvationGuard {
 public:
  static constexpr int kTriesBefore = 3;  // That fail before room is made.
  // Twice as long as the last try took, within these.
  static constexpr Duration kRoomMin = milliseconds(50), kRoomMax = seconds(2);
  static constexpr Duration kKept = seconds(10);  // After the last time.
  static constexpr size_t kWaitingMax = 1024;     // More get no room.

  // Zero: not yet.
  Duration TurnedAway(const txn::TransactionId& id, std::shared_ptr<const txn::Footprint> locks,
                      MonotonicTime now);
  void Done(const txn::TransactionId& id);
  // Whether somebody has room now whom a write of `locks` would turn away once more; with `by`, somebody older than that one.
  bool ConflictsWithReservation(const txn::Footprint& locks, MonotonicTime now,
                                const txn::TransactionId* by = nullptr) const;

 private:
  // All tries of one update have it in common.
  using Key = std::pair<Timestamp, uint64_t>;
  struct Waiting {
    uint64_t holder = 0;
    int times = 0;
    MonotonicTime last, until;
  };
  static Key KeyOf(const txn::TransactionId& id) { return {id.first_grant, id.incarnation}; }
  void Forget(std::map<Key, Waiting>::iterator waiting);

  std::map<Key, Waiting> waiting_;
  std::map<uint64_t, Key> by_holder_;
  txn::LockTable locks_;
  uint64_t next_holder_ = 1;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_STARVATION_GUARD_H_
