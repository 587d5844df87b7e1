// Cycles over skewed degrees, and joins of few rows with many: their answers against plainer plans,
// and the work that they take.
#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"

namespace quadraft::sim::oracle {
namespace {

class JoinShapesTest : public testing::Test {
 protected:
  void Load(std::string_view data) {
    const std::string update = StrCat("PREFIX : <e:> INSERT DATA { ", data, " }");
    store_.Apply({.inserts = sparql::ParseUpdate(update, {}).value().operations[0].quads});
    // The store folds its rows into blocks after the third version.
    while (store_.version() < 3) store_.Apply({});
  }

  static std::vector<std::string> Lines(const std::string& query, const StoreView& view,
                                        const sparql::QueryLimits& limits = {}) {
    std::istringstream text(AnswerOf(query, view, limits).value());
    std::vector<std::string> lines;
    for (std::string line; std::getline(text, line);) lines.push_back(line);
    std::ranges::sort(lines);
    return lines;
  }

  VersionedStore store_{/*block_rows=*/256};
};

TEST_F(JoinShapesTest, ACycleThatMultipliesItsRowsIsJoinedAtOnceIfItFitsIntoMemory) {
  // A smaller graph would not be worth an exhaustive search.
  constexpr uint64_t kNodes = 8000;
  Random random(1, "citations");
  std::string data;
  for (uint64_t i = 1; i < kNodes; ++i) {
    for (int j = i % 100 == 0 ? 60 : 4; j > 0; --j)
      StrAppend(&data, ":n", i, " :p :n", random.Below(1 + random.Below(i)), " . ");
    if (i % 50 == 0) StrAppend(&data, ":n", i, " :p 7, 'text' . ");
  }
  Load(data);
  const std::string start = "PREFIX : <e:> SELECT ?a ?b ?c ?d { ?a :p ?b . ?b :p ?c . ?c :p ?d ";
  const std::string query = start + ". ?a :p ?c, ?d }";
  const auto expected = Lines(start + "FILTER EXISTS { ?a :p ?c } FILTER EXISTS { ?a :p ?d } }",
                              store_.ViewAt(3, false), {.fast_paths = sparql::FastPaths::None()});
  EXPECT_GT(expected.size(), 100u);
  for (const bool sharded : {false, true}) {
    const StoreView view = store_.ViewAt(3, sharded);
    EXPECT_EQ(Lines(query, view), expected);
    const std::string plan = PlanOf(query, view, {});
    EXPECT_NE(plan.find("leapfrog join"), std::string::npos) << plan;
    sparql::QueryLimits scarce{.memory_bytes_max = 500'000};
    scarce.estimate_only = true;
    const std::string pairwise = PlanOf(query, view, scarce);
    EXPECT_NE(pairwise.find(" join"), std::string::npos) << pairwise;
    EXPECT_EQ(pairwise.find("leapfrog join"), std::string::npos) << pairwise;
  }
}

TEST_F(JoinShapesTest, SparseKeysAreSoughtEvenAfterDenseOnes) {
  constexpr uint64_t kClaims = 40'000;
  std::string data;
  for (uint64_t i = 0; i < kClaims; ++i) {
    const bool picked = i % (i < 1000 ? 20 : 499) == 0;
    StrAppend(&data, "GRAPH :g", i % 3, " { :n", kClaims + i, " :value ", i, " } ");
    if (picked) StrAppend(&data, "GRAPH :g", i % 2, " { :n", kClaims + i, " :is :picked } ");
  }
  Load(data);
  const StoreView view = store_.ViewAt(3, false);
  for (const std::string_view rest : {"?s :value ?v", "OPTIONAL { ?s :value ?v }"}) {
    const std::string query =
        StrCat("PREFIX : <e:> SELECT * { GRAPH ?g { ?s :is :picked . ", rest, " } }");
    ReadCounts counts;
    EXPECT_EQ(Lines(query, std::make_shared<MeteredView>(view, &counts)),
              Lines(query, view, {.fast_paths = sparql::FastPaths::None()}));
    EXPECT_LT(counts.rows, kClaims / 3) << PlanOf(query, view, {});
    EXPECT_LT(counts.look_ups(), 20u) << PlanOf(query, view, {});
  }
}

TEST_F(JoinShapesTest, AMergeJoinThatIsSkippedReadsOnlyNearTheWantedKeys) {
  constexpr uint64_t kReviews = 40'000;
  std::string data;
  for (uint64_t i = 0; i < kReviews; ++i) {
    StrAppend(&data, ":n", kReviews + i, " :rating ", i, ", -", i + 1, " ; :votes ", i % 7, " . ");
    if (i % 1999 == 0) StrAppend(&data, ":n", kReviews + i, " :of :product . ");
  }
  Load(data);
  const StoreView view = store_.ViewAt(3, false);
  const std::string query = R"(PREFIX : <e:> PREFIX qr: <urn:quadraft:> SELECT * {
      qr:hint qr:joinOrder "written" ; qr:joinMethod "merge" .
      ?s :votes ?v ; :rating ?r ; :of :product })";
  ReadCounts counts;
  const std::vector<std::string> lines = Lines(query, std::make_shared<MeteredView>(view, &counts));
  EXPECT_EQ(lines.size(), 1 + 2 * (1 + kReviews / 1999));
  EXPECT_EQ(lines, Lines(query, view, {.fast_paths = sparql::FastPaths::None()}));
  EXPECT_LT(counts.rows, kReviews / 3) << PlanOf(query, view, {});
}

}  // namespace
}  // namespace quadraft::sim::oracle
