// Generated searches on an elastic cluster, judged by an oracle that tests every quad. The default
// run is brief, and QUADRAFT_ANSWERS_QUERIES=10000 makes it long.
#include <cstdio>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/answers/trial.h"
#include "sim/oracle/search/search_oracle.h"

namespace quadraft::sim::answers {
namespace {

class ClusterSearchesTest : public testing::Test {
 protected:
  static constexpr int kSearchesPerRound = 12, kRoundsPerChangeOfIndexes = 5;

  static int WantedSearches() {
    const char* const text = std::getenv("QUADRAFT_ANSWERS_QUERIES");
    return text != nullptr ? std::atoi(text) : 240;
  }

  static std::string BodyOf(const search::IndexDefinition& index) {
    nlohmann::json body = {{"kind", NameOf(index.kind)}, {"predicates", index.predicates}};
    if (index.kind == search::IndexKind::kText) body["mean_length"] = index.mean_length;
    if (index.kind == search::IndexKind::kVector) body["dimensions"] = index.dimensions;
    return body.dump();
  }

  // A fault may hit the first attempt after it has taken effect.
  void SetIndexes(Trial& trial, bool indexed) {
    for (const search::IndexDefinition& index : oracle::SearchOracle::Indexes().indexes) {
      const auto response = trial.Call({.method = indexed ? "PUT" : "DELETE",
                                        .path = "/indexes/" + index.name,
                                        .body = indexed ? BodyOf(index) : ""});
      ASSERT_TRUE(response.ok()) << ToString(response.status());
      ASSERT_TRUE(response->status / 100 == 2 || response->status == (indexed ? 409 : 404))
          << response->body;
    }
    indexed_ = indexed;
  }

  void Change(Trial& trial) {
    const std::vector<rdf::Quad> all = trial.QuadsVisibleTo(0);
    std::vector<rdf::Quad> gone(all.size() / 6);
    for (rdf::Quad& quad : gone) quad = all[random_.Below(all.size())];
    const auto changed = trial.Update(
        {.text = StrCat(oracle::SearchOracle::DataUpdate("DELETE", gone), " ; ",
                        oracle::SearchOracle::DataUpdate("INSERT", oracle_.Quads(60)))});
    ASSERT_EQ(changed.status(), OkStatus());
  }

  void Search(Trial& trial) {
    Trial::Request request{.user = random_.OneIn(3) ? 1 + random_.Below(Trial::kUsers - 1) : 0};
    if (random_.OneIn(2)) request.node = NodeId{};
    const oracle::SearchCase one = oracle_.Case(trial.QuadsVisibleTo(request.user), indexed_);
    request.text = one.query;
    const StatusOr<std::string> answer = trial.Answer(request);
    ASSERT_EQ(answer.ok() ? one.Check(*answer) : answer.status(), OkStatus())
        << "user " << request.user << ", indexed " << indexed_ << ": " << one.where;
    not_empty_[one.kind] += one.rows.empty() ? 0 : 1;
  }

  // Indexes exist during four rounds of five, and are built while the searches run.
  void Run(const SimulatedNodes::Options& options) {
    constexpr int kRoundsMax = 10'000;
    Trial trial(options);
    for (int round = 0; round < kRoundsMax && !HasFailure() &&
                        (round * kSearchesPerRound < WantedSearches() || !trial.Summary().ok());
         ++round) {
      Change(trial);
      if (round % kRoundsPerChangeOfIndexes <= 1 && round > 0)
        SetIndexes(trial, round % kRoundsPerChangeOfIndexes == 1);
      for (int i = 0; i < kSearchesPerRound && !HasFailure(); ++i) Search(trial);
      NoteStoredCompanions(trial);
    }
    const StatusOr<std::string> summary = trial.Summary();
    ASSERT_EQ(summary.status(), OkStatus());
    std::puts(summary->c_str());
    for (const auto& [kind, count] : not_empty_) {
      std::puts(StrCat(kind, ": ", count, " right and not empty").c_str());
      EXPECT_GT(count, 0) << kind;
    }
    EXPECT_TRUE(has_stored_companions_) << "all searches have only scanned";
  }

  void NoteStoredCompanions(Trial& trial) {
    const auto list = trial.Call({.method = "GET", .path = "/indexes"});
    if (!list.ok() || list->status != 200) return;
    for (const auto& index : nlohmann::json::parse(list->body))
      has_stored_companions_ = has_stored_companions_ || index.value("bytes", 0) > 0;
  }

  Random random_{1, "answers/searches"};
  oracle::SearchOracle oracle_{&random_};
  std::map<std::string, int> not_empty_;
  bool indexed_ = false, has_stored_companions_ = false;
};

// The client does not retry, so any error that a cut causes fails the test.
TEST_F(ClusterSearchesTest, WhileShardsSplitAndMerge) { Run({.shards = 3, .cuts = true}); }

TEST_F(ClusterSearchesTest, WhileNodesCrashAndShardsMove) {
  Run({.seed = 2, .shards = 4, .faults = true, .cuts = true});
}

}  // namespace
}  // namespace quadraft::sim::answers
