// Lets the tests of a model show that each of its rules is needed, and that the rules suffice.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_PLANTED_BUGS_H_
#define QUADRAFT_CORE_TXN_EXPLORER_PLANTED_BUGS_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <iostream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

// A scope has a member `bug`, whose enumeration begins with kNone and ends with kCount.
template <typename ModelScope>
struct PlantedBugIn {
  std::string_view name;
  ModelScope scope;
  // This is a part of the violation that the search must report.
  std::string_view violation;
};

inline std::string TraceOf(const ExploreResult& result) {
  std::string trace = result.violation;
  for (const std::string& event : result.trace) StrAppend(&trace, "\n  ", event);
  return trace;
}

// Returns the number of states that the search has visited.
inline uint64_t ExpectWholeSearch(const ExploreResult& result) {
  EXPECT_TRUE(result.whole) << result.states << " states: " << TraceOf(result);
  return result.states;
}

// Expects that `explore` finds each bug of the model, and nothing in the same scope without it. The
// shortest trace of each bug is printed.
template <typename ModelScope, typename Explore>
void ExpectAllKilled(std::vector<PlantedBugIn<ModelScope>> bugs, Explore explore) {
  using Bug = decltype(ModelScope::bug);
  std::set<Bug> killed;
  for (auto& [name, scope, violation] : bugs) {
    SCOPED_TRACE(name);
    const ExploreResult result = explore(scope);
    std::cout << name << ", after " << result.trace.size() << " events: " << TraceOf(result)
              << "\n";
    EXPECT_NE(result.violation.find(violation), std::string::npos);
    if (!result.violation.empty()) killed.insert(scope.bug);
    scope.bug = Bug::kNone;
    std::cout << "  without it: " << ExpectWholeSearch(explore(scope)) << " states\n";
  }
  EXPECT_EQ(killed.size() + 1, static_cast<size_t>(Bug::kCount));
}

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_PLANTED_BUGS_H_
