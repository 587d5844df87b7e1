// Breadth first through every order of events of a scope, so that the first violation has the shortest trace.
//
//   ExploreResult result = ExploreScope("X:P:r=a:w=b R:R:r=a", {});
//
// What is checked in each state stands in world.h and history.h: clients' answers have a serial order that real time allows; the logs agree on
// every outcome, and with what clients were told; the timestamps of a quad never decrease; none is above the highest grant + 1; no row comes
// at or below what was resolved; and there is always a way on.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_EXPLORER_H_
#define QUADRAFT_CORE_TXN_EXPLORER_EXPLORER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/txn/explorer/scope.h"

namespace quadraft::txn {

struct ExploreLimits {
  uint64_t states_max = 20'000'000;
};

struct ExploreResult {
  uint64_t states = 0;
  int depth = 0;
  bool whole = false;              // Every state was seen.
  std::string violation;           // Empty: there was none.
  std::vector<std::string> trace;  // The events that lead to it.
};
// States are told apart by 64 bits of their hash: among 20 million, one is taken for another with a chance of 1 in 100,000.
ExploreResult ExploreScope(const Scope& scope, const ExploreLimits& limits = {});

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_EXPLORER_H_
