// Planted bugs of transactions over several shards are hunted without seeds: the explorer goes
// through every order of events of a small scope (core/txn/explorer), and finds the shortest that
// fails.
#ifndef QUADRAFT_TOOLS_SIM_TRANSACTION_HUNT_H_
#define QUADRAFT_TOOLS_SIM_TRANSACTION_HUNT_H_

#include <cstdint>
#include <string>
#include <string_view>

namespace quadraft::sim {

// Over all scopes of the bug's row.
struct TransactionHunt {
  bool dead = true;      // Each scope fails with the bug.
  std::string innocent;  // A scope that fails without it, too, or empty.
  size_t steps = 0;      // Of the longest of the shortest traces.
  uint64_t states = 0;   // With the bug.
  int64_t cpu_us = 0;
  std::string violation;  // Of the last scope.
  std::string scope;
};
TransactionHunt HuntTransactionBug(std::string_view name);

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_TRANSACTION_HUNT_H_
