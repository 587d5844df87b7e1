// Searches the model of ADR 0050 in larger scopes, and prints how many states they have.
#include <gtest/gtest.h>

#include <iostream>

#include "core/txn/explorer/planted_bugs.h"
#include "core/txn/explorer/repartition.h"

namespace quadraft::txn {
namespace {

// These move a row, join two shards' rows, part one shard's rows, skew, use a session, and read.
constexpr std::string_view kOperationKinds[] = {"P:w=a",     "P:w=bc",    "P:r=a:w=ac",
                                                "P:r=b:w=a", "P:w=a:s=b", "S:r=ab"};

uint64_t StatesWithoutViolation(const RepartitionScope& scope) {
  SCOPED_TRACE(scope.operations);
  return ExpectWholeSearch(ExploreRepartition(scope).value());
}

TEST(RepartitionAllTest, EveryPairOfOperations) {
  uint64_t states = 0;
  for (size_t one = 0; one < std::size(kOperationKinds); ++one) {
    for (size_t other = one; other < std::size(kOperationKinds); ++other) {
      const std::string pair = StrCat("X:", kOperationKinds[one], " Y:", kOperationKinds[other]);
      states += StatesWithoutViolation({.operations = pair});
    }
  }
  std::cout << states << " states\n";
}

TEST(RepartitionAllTest, EachOperationAndSomePairsUnderEachFault) {
  std::vector<std::string> choices = {"X:P:w=a Y:S:r=ab", "X:P:r=a:w=a Y:P:r=a:w=a",
                                      "X:P:w=a:s=b Y:P:w=a:s=b"};
  for (const std::string_view kind : kOperationKinds) choices.push_back(StrCat("X:", kind));
  const RepartitionScope faults[] = {{.rounds = 1},
                                     {.timeouts = 1},
                                     {.duplicates = 1},
                                     {.feed = true},
                                     {.collects = true, .cancels = true}};
  uint64_t states = 0;
  for (RepartitionScope scope : faults) {
    for (const std::string& operations : choices) {
      scope.operations = operations;
      states += StatesWithoutViolation(scope);
    }
  }
  std::cout << states << " states\n";
}

TEST(RepartitionAllTest, OneTransactionUnderSeveralFaults) {
  const std::string update = "X:P:w=a:s=b";
  std::cout << StatesWithoutViolation(
                   {.operations = update, .rounds = 1, .timeouts = 1, .duplicates = 1}) +
                   StatesWithoutViolation(
                       {.operations = update, .feed = true, .collects = true, .rounds = 1}) +
                   StatesWithoutViolation({.operations = update, .cancels = true, .timeouts = 2})
            << " states\n";
}

}  // namespace
}  // namespace quadraft::txn
