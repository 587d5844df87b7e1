// Makes reservations for cross-shard updates that are rejected again and again. Without one, a
// shard that is written all the time has always changed since such an update was evaluated.
//
//   // The update gets a reservation for the returned time, unless that is zero.
//   const Duration reserved = guard.TurnedAway(id, locks, now);
//   // A single-shard update or another transaction checks:
//   if (guard.ConflictsWithReservation(locks, now)) wait
//   guard.Done(id);
//
// Reservations live only in the leader's memory. Only progress depends on them, and correctness
// does not. The update that has waited longest goes first.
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
  // How many attempts must fail before an update gets a reservation.
  static constexpr int kTriesBefore = 3;
  // A reservation lasts twice as long as the last attempt took, within these bounds.
  static constexpr Duration kRoomMin = milliseconds(50), kRoomMax = seconds(10);
  // How long an update is remembered after its last rejection. One whose attempts take longer gets
  // no reservation, which would hold others back in vain.
  static constexpr Duration kKept = kRoomMax;
  // The most updates that are remembered. Further ones get no reservation.
  static constexpr size_t kWaitingMax = 1024;

  // Notes a rejected attempt. Returns the duration of its reservation, or zero if it gets none yet.
  Duration TurnedAway(const txn::TransactionId& id, std::shared_ptr<const txn::Footprint> locks,
                      MonotonicTime now);
  void Done(const txn::TransactionId& id);
  // Returns true if `locks` conflicts with the reservation of a starving transaction. If `by` is
  // set, only reservations of older transactions count.
  bool ConflictsWithReservation(const txn::Footprint& locks, MonotonicTime now,
                                const txn::TransactionId* by = nullptr) const;

 private:
  // All attempts of one update have the same key.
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
