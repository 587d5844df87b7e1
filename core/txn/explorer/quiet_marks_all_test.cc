// Searches the model of ADR 0062 in larger scopes, and prints how many states they have.
#include <gtest/gtest.h>

#include <iostream>

#include "core/txn/explorer/planted_bugs.h"
#include "core/txn/explorer/quiet_marks.h"

namespace quadraft::txn {
namespace {

TEST(QuietMarksAllTest, HoldsWhileLeaderAndOracleChange) {
  const QuietScope scopes[] = {
      {.writes = 2, .declarations = 2, .grants = 3},
      {.oracle_changes = true, .asks_leader = true, .grants = 3},
      {.oracle_changes = true, .timestamps = 2},
      {.oracle_changes = true, .upgrades = true},
  };
  for (const auto successor :
       {QuietScope::Successor::kElected, QuietScope::Successor::kOfNewGroup}) {
    for (QuietScope scope : scopes) {
      scope.successor = successor;
      std::cout << ExpectWholeSearch(ExploreQuietMarks(scope)) << " states\n";
    }
  }
}

}  // namespace
}  // namespace quadraft::txn
