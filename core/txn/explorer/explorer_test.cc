// The machines of core/txn through every order of events, and every planted bug in them. By hand:
//   explorer_test --all [--part=2/8] [--with='changes=1']
//       all 1,190 choices of three operations; the second of eight parts; with settings of scope.h
//   explorer_test --cuts [--part=2/8] [--with='forget=1']
//       all 150 choices of two operations, each with a split, a merge, and both in either order
//   explorer_test --scope='X:P:w=ab R:R:r=a changes=1' [--mutant=NAME]
#include "core/txn/explorer/explorer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <charconv>
#include <iostream>

#include "core/base/mutant.h"
#include "core/base/mutant_table.h"

namespace quadraft::txn {
namespace {

ExploreResult Explore(const std::string& text) {
  const StatusOr<Scope> scope = ParseScope(text);
  EXPECT_TRUE(scope.ok()) << ToString(scope.status());
  return scope.ok() ? ExploreScope(*scope) : ExploreResult();
}

void ExpectRight(const std::string& text) {
  const ExploreResult result = Explore(text);
  std::string trace;
  for (const std::string& event : result.trace) StrAppend(&trace, "  ", event, "\n");
  EXPECT_EQ(result.violation, "") << text << "\n" << trace;
  EXPECT_TRUE(result.whole) << text;
}

TEST(ExplorerTest, TwoOperationsOfAllKinds) {
  const std::vector<std::string> scopes = AllScopes(2);
  EXPECT_EQ(scopes.size(), 150u);
  for (const std::string& text : scopes) ExpectRight(text);
}

TEST(ExplorerTest, TwoOperationsAndWhatMayGoWrong) {
  for (const char* text :
       {"X:P:w=ab Y:P:r=a:w=b changes=1", "X:C:r=a:w=b Y:C:r=b:w=a changes=1 deposed=1",
        "X:P:w=ab Y:C:r=a:w=b give_up=1 dead=1", "X:P:w=ab W:W:w=a forget=2",
        "X:C:r=a:w=b Y:P:w=ab forget=1", "X:P:w=ab S:S:r=ab changes=2",
        "X:P:w=ab S:S:r=ab ask_anchor=1 changes=1", "X:P:r=c:w=ab Y:P:r=a:w=bc",
        "S:S:r=ab W:W:w=a R:R:r=a changes=1 slow=1", "X:C:r=a:w=b Y:P:r=b:w=a changes=1 slow=1"}) {
    ExpectRight(text);
  }
}

TEST(ExplorerTest, AbridgedHeads) { ExpectRight("X:C:w=abc forget=1 dead=1"); }

TEST(ExplorerTest, SomeOfThreeOperations) {
  constexpr size_t kStride = 197;
  const std::vector<std::string> scopes = AllScopes(3);
  EXPECT_EQ(scopes.size(), 1190u);
  for (size_t i = 0; i < scopes.size(); i += kStride) ExpectRight(scopes[i]);
}

// These scopes are small. `--cuts` explores the larger ones.
TEST(ExplorerTest, CutsUnderFaultsReadersAndSessions) {
  const std::vector<std::string> all = AllScopesWithCuts(2);
  EXPECT_EQ(all.size(), 600u);
  for (const std::string& text : all) EXPECT_TRUE(ParseScope(text).ok()) << text;
  for (const char* text :
       {"X:P:w=ab merges=1 changes=1", "X:P:w=ab merges=1 thaws=1 dead=1",
        "X:C:w=ab merges=1 splits=1", "X:P:w=ab joined=1 splits=1 merges=1", "X:P:w=ac merges=1",
        "X:C:r=a:w=b Y:C:r=b:w=a merges=1 recovery=0", "X:C:r=a:w=b W:W:w=a merges=1",
        "W:W:w=b S:S:r=ab joined=1 splits=1 slow=1", "X:P:w=ab S:S:r=ab merges=1 ask_anchor=1",
        "X:P:w=ab R:R:r=b merges=1 thaws=1", "X:P:w=a:s=b Y:P:w=a:s=b merges=1 recovery=0"}) {
    ExpectRight(text);
  }
}

// With the bug there is a violation in each of its scopes, without it there is none.
TEST(ExplorerTest, FindsEveryPlantedBug) {
  size_t bugs = 0;
  for (const MutantRow& row : MutantTable()) {
    const std::vector<std::string> scopes = ScopesOfMutant(row.name);
    bugs += scopes.empty() ? 0 : 1;
    for (const std::string& text : scopes) {
      SetActiveMutants({std::string(row.name)});
      const ExploreResult result = Explore(text);
      SetActiveMutants({});
      EXPECT_NE(result.violation, "") << row.name << " in " << text;
      EXPECT_FALSE(result.trace.empty());
      ExpectRight(text);
    }
  }
  EXPECT_GE(bugs, 52u);
}

TEST(ScopeTest, RefusesWhatIsNone) {
  for (const char* text :
       {"", "X:P:w=ab changes", "X:P:w=ab changes=3", "X:Q:w=ab", "X:P:r=ab", "R:R:r=a:w=a",
        "W:W:w=ab", "X:P:w=ad", "X:P:w=a2b0 quads=2", "X:P:x=a", "X:P:w=ab quads=0",
        "wind=1 X:P:w=ab", "X:P:w=a:s=d", "X:P:w=a:s=ab", "W:W:w=a:s=a", "X:P:w=ab splits=3"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ParseScope(text).status())) << text;
  }
}

int Print(const std::string& text) {
  const StatusOr<Scope> scope = ParseScope(text);
  if (!scope.ok()) {
    std::cerr << ToString(scope.status()) << "\n";
    return 2;
  }
  const ExploreResult result = ExploreScope(*scope);
  for (size_t i = 0; i < result.trace.size(); ++i)
    std::cout << i + 1 << ". " << result.trace[i] << "\n";
  const std::string verdict = !result.violation.empty() ? StrCat("VIOLATION ", result.violation)
                              : result.whole            ? "ok"
                                                        : "ok as far as it went";
  std::cout << text << ": " << verdict << ", states=" << result.states << " depth=" << result.depth
            << std::endl;
  return result.violation.empty() ? 0 : 1;
}

int PrintAll(const std::vector<std::string>& scopes, size_t part, size_t parts,
             const std::string& with) {
  int worst = 0;
  for (size_t i = part - 1; i < scopes.size(); i += parts)
    worst = std::max(worst, Print(StrCat(scopes[i], " ", with)));
  return worst;
}

}  // namespace
}  // namespace quadraft::txn

int main(int argc, char** argv) {
  ::testing::InitGoogleTest(&argc, argv);
  std::string scope, with;
  std::vector<std::string> all;
  size_t part = 1, parts = 1;
  for (int i = 1; i < argc; ++i) {
    const std::string_view flag = argv[i];
    if (flag == "--all") all = quadraft::txn::AllScopes(3);
    if (flag == "--cuts") all = quadraft::txn::AllScopesWithCuts(2);
    if (flag.starts_with("--scope=")) scope = flag.substr(8);
    if (flag.starts_with("--with=")) with = flag.substr(7);
    if (flag.starts_with("--mutant=")) quadraft::SetActiveMutants({std::string(flag.substr(9))});
    if (flag.starts_with("--part=") && flag.size() >= 10) {
      const size_t slash = std::min(flag.find('/'), flag.size() - 1);
      std::from_chars(flag.data() + 7, flag.data() + slash, part);
      std::from_chars(flag.data() + slash + 1, flag.data() + flag.size(), parts);
      if (part < 1 || part > parts) {
        std::cerr << "--part wants I/N with I from 1 to N\n";
        return 2;
      }
    }
  }
  if (!scope.empty()) return quadraft::txn::Print(scope);
  return all.empty() ? RUN_ALL_TESTS() : quadraft::txn::PrintAll(all, part, parts, with);
}
