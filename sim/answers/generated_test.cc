// Generated queries and updates on an elastic cluster, judged by the oracle. The default run is
// brief, and QUADRAFT_ANSWERS_QUERIES=10000 makes it long (README.md).
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "core/env/random.h"
#include "core/shard/testing.h"
#include "gtest/gtest.h"
#include "sim/answers/trial.h"
#include "sim/oracle/generator.h"
#include "sim/oracle/generator_large.h"
#include "sim/oracle/star_generator.h"
#include "sparql/gather/shard_link.h"
#include "sparql/gather/shard_reader.h"

namespace quadraft::sim::answers {
namespace {

uint64_t NumberFromEnvironment(const char* name, uint64_t otherwise) {
  const char* const text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}
constexpr uint64_t kBriefQueries = 600;
uint64_t WantedQueries() {
  return NumberFromEnvironment("QUADRAFT_ANSWERS_QUERIES", kBriefQueries);
}
uint64_t FirstSeed() { return NumberFromEnvironment("QUADRAFT_ANSWERS_SEED", 1); }

bool HasPath(const std::string& text) {
  // The generator writes no space into a path, and one around each operator of an expression.
  constexpr std::string_view kMarks[] = {")*", ")+", ")?", ">/", ")/", ">|", ")|", "(^", "!<"};
  return std::any_of(std::begin(kMarks), std::end(kMarks), [&text](std::string_view mark) {
    return text.find(mark, text.find('{')) != std::string::npos;
  });
}

class GeneratedTest : public testing::Test {
 protected:
  static constexpr int kQueriesPerDataset = 48, kQueriesPerUpdate = 6;
  static constexpr int kFailuresMax = 5;
  static constexpr uint64_t kSubjects = 6;

  // How many requests of a kind were judged right, and how many of those had rows or an effect.
  struct Tally {
    uint64_t right = 0, not_empty = 0;
  };

  void Count(const std::string& kind, bool not_empty) {
    ++tallies_[kind].right;
    tallies_[kind].not_empty += not_empty ? 1 : 0;
  }

  // Returns true if the oracle has found the response right.
  bool IsRight(const Status& status, const Trial::Request& request) {
    if (absl::IsUnimplemented(status)) {
      ++beyond_;
    } else if (!status.ok()) {
      ++failures_;
      ADD_FAILURE() << "dataset " << datasets_ << ", user " << request.user << ", node "
                    << request.node << ", union " << request.union_default_graph << ": "
                    << request.text.substr(0, 2000) << "\n"
                    << ToString(status);
    }
    return status.ok();
  }

  void CountFeatures(const Trial::Request& request, bool not_empty) {
    Count("queries", not_empty);
    for (const char* mark : {"EXISTS", "DESCRIBE", "CONSTRUCT", "GRAPH ?g", "ENTAILMENT", "LIMIT",
                             "ASK", "FROM", "OPTIONAL", "MINUS", "COUNT", "GROUP BY ("}) {
      if (request.text.find(mark) != std::string::npos) Count(StrCat("  with ", mark), not_empty);
    }
    if (HasPath(request.text)) Count("  with a property path", not_empty);
    if (request.user != 0) Count("  by a user with hidden graphs", not_empty);
    if (request.union_default_graph) Count("  over the union of all graphs", not_empty);
  }

  static size_t AnyUser(Random& random) {
    return random.OneIn(3) ? 1 + random.Below(Trial::kUsers - 1) : 0;
  }

  void AskSmall(Trial& trial, oracle::Generator& generator, Random& random) {
    Trial::Request request{.text = random.OneIn(3) ? generator.OtherQuery() : generator.Query(),
                           .user = AnyUser(random)};
    if (random.OneIn(4)) request.text = oracle::StarGenerator(&random).Query();
    if (random.OneIn(6)) request.text = generator.NestedQuery();
    if (!texts_.insert(request.text).second) return;
    if (random.OneIn(8)) {
      request.text = StrCat("ENTAILMENT <http://www.w3.org/ns/entailment/",
                            random.OneIn(4) ? "RDF" : "RDFS", "> ", request.text);
    } else {
      request.union_default_graph = random.OneIn(4);
    }
    const StatusOr<size_t> rows = trial.Query(request);
    if (!IsRight(rows.status(), request)) return;
    CountFeatures(request, *rows > 0);
    if (random.OneIn(4)) AskNodeWithSomeShards(trial, request);
  }

  void AskNodeWithSomeShards(Trial& trial, Trial::Request request) {
    request.node = trial.cluster().NodeWithSomeShards();
    if (request.node == NodeId{}) return;
    const StatusOr<size_t> rows = trial.Query(request);
    if (IsRight(rows.status(), request)) Count("  again on a node with some shards", *rows > 0);
  }

  void Change(Trial& trial, const Trial::Request& request) {
    const StatusOr<bool> changed = trial.Update(request);
    if (!IsRight(changed.status(), request)) return;
    Count("updates", *changed);
    if (request.user != 0) Count("updates by a user with hidden graphs", *changed);
  }

  void Erase(Trial& trial, const std::string& iri) {
    const StatusOr<bool> changed = trial.Erase(iri);
    if (IsRight(changed.status(), {.text = "erase " + iri})) Count("erasures", *changed);
  }

  // The third predicate of the generator stays without an index.
  static void IndexKeys(Trial& trial) {
    const auto created =
        trial.Call({.method = "PUT",
                    .path = "/indexes/keys",
                    .body = R"({"kind": "key", "predicates": ["urn:q:p0", "urn:q:p1"]})"});
    ASSERT_TRUE(created.ok() && created->status / 100 == 2);
    trial.cluster().Rest();
  }

  void RunSmall(Trial& trial, uint64_t queries, bool faults) {
    while (tallies_["queries"].right < queries && failures_ < kFailuresMax) {
      Random random(FirstSeed() + datasets_++, faults ? "answers/faults" : "answers");
      oracle::Generator generator({.isolated = datasets_ % 4 == 0}, &random);
      const std::string quads = generator.InsertData(20 + static_cast<int>(random.Below(100)));
      const Status filled = trial.Replace(StrCat(quads, " ; ", generator.InsertSchemaAndBlanks()));
      ASSERT_TRUE(filled.ok()) << ToString(filled);
      for (int i = 1; i <= kQueriesPerDataset; ++i) {
        AskSmall(trial, generator, random);
        if (i % kQueriesPerUpdate != 0) continue;
        UseNextJoinStrategy(trial);
        // A dry run has no place in a session.
        const bool dry_run = !faults && random.OneIn(6);
        trial.cluster().set_uses_sessions(faults || (!dry_run && random.OneIn(3)));
        Trial::Request update{.text = generator.Update(), .user = AnyUser(random)};
        if (random.OneIn(6)) update.text = generator.NestedUpdate();
        update.dry_run = dry_run;
        if (random.OneIn(4)) update.node = NodeId{};
        Change(trial, update);
        if (faults && random.OneIn(4)) Erase(trial, StrCat("urn:q:s", random.Below(kSubjects)));
      }
    }
  }

  // A fault may hit the request, and the former strategy then stays for longer.
  void UseNextJoinStrategy(Trial& trial) {
    const std::string name(
        sparql::kJoinStrategyNames[++strategies_ % std::size(sparql::kJoinStrategyNames)]);
    const auto set = trial.Call({.method = "PUT", .path = "/settings/query-joins", .body = name});
    Count("changes of the join strategy", set.ok() && set->status == 200);
  }

  static void SetPushdown(Trial& trial, bool on) {
    const auto set =
        trial.Call({.method = "PUT", .path = "/settings/query-pushdown", .body = StrCat(on)});
    ASSERT_TRUE(set.ok() && set->status == 200);
  }

  // Asks with fragments and without. It counts the queries whose traffic shows that gathering took
  // the way that their kind aims at.
  void AskLarge(Trial& trial, const oracle::LargeGenerator::Made& made, size_t user) {
    const Trial::Request request{.text = made.text, .user = user};
    if (!texts_.insert(request.text).second) return;
    if (!IsRight(trial.Query(request).status(), request)) return;
    SetPushdown(trial, false);
    const auto before = trial.Gathered();
    const StatusOr<size_t> rows = trial.Query(request);
    const auto after = trial.Gathered();
    SetPushdown(trial, true);
    ASSERT_TRUE(before.ok() && after.ok());
    if (!IsRight(rows.status(), request)) return;
    Count("queries", *rows > 0);
    Count(StrCat("  ", made.kind), *rows > 0);
    const uint64_t quads = after->quads - before->quads;
    if (after->bytes - before->bytes >
        size_t{3} * kLargeShards * sparql::ShardReader::kPageBytes / 2)
      Count(kSeveralPages, *rows > 0);
    if (quads > 0 && quads < oracle::LargeGenerator::kSubjects) {
      if (made.kind == "early ends") Count(kPartialScans, *rows > 0);
      if (made.kind == "lookups" && quads >= oracle::LargeGenerator::kLookupsMin)
        Count(kManyLookups, *rows > 0);
    }
    if (tallies_["queries"].right % 5 == 0) AskNodeWithSomeShards(trial, request);
  }

  void RunLarge(Trial& trial, uint64_t queries) {
    constexpr int kQueriesPerLargeDataset = 72, kQueriesPerLargeUpdate = 12;
    trial.set_steps_max(100 * Trial::kStepsMax);
    while (tallies_["queries"].right < queries && failures_ < kFailuresMax) {
      Random random(FirstSeed() + datasets_++,
                    testing::UnitTest::GetInstance()->current_test_info()->name());
      oracle::LargeGenerator generator(&random);
      const Status filled = trial.Replace(generator.InsertData());
      ASSERT_TRUE(filled.ok()) << ToString(filled);
      for (int i = 1; i <= kQueriesPerLargeDataset && tallies_["queries"].right < queries; ++i) {
        UseNextJoinStrategy(trial);
        // User 3 sees the default graph, but not the chain.
        AskLarge(trial, generator.Query(), random.OneIn(4) ? 3 : 0);
        if (i % kQueriesPerLargeUpdate == 0) Change(trial, {.text = generator.Update()});
      }
    }
    for (const char* kind : {kSeveralPages, kPartialScans, kManyLookups})
      EXPECT_GT(tallies_[kind].right, 0u) << kind;
  }

  // Every kind must have shown something, unless `brief`.
  void Report(Trial& trial, bool brief) {
    const StatusOr<std::string> summary = trial.Summary();
    ASSERT_TRUE(summary.ok()) << ToString(summary.status());
    std::string text = StrCat(*summary, "\n", datasets_, " datasets, ", failures_, " wrong, ",
                              beyond_, " more beyond the oracle\n");
    for (auto row = tallies_.rbegin(); row != tallies_.rend(); ++row) {
      const auto& [kind, tally] = *row;
      StrAppend(&text, kind, ": ", tally.right, " right, ", tally.not_empty, " not empty\n");
      EXPECT_TRUE(brief || tally.not_empty > 0) << kind;
    }
    std::fputs(text.c_str(), stdout);
    EXPECT_LT(beyond_ * 10, tallies_["queries"].right) << "the oracle judges too little";
  }

  static constexpr uint32_t kLargeShards = 4;
  // The number of large queries goes through all shapes at least once.
  static constexpr uint64_t kLargeQueriesMin = 24;
  static uint64_t LargeQueries() {
    return std::max<uint64_t>(kLargeQueriesMin, WantedQueries() / 50);
  }
  static constexpr char kSeveralPages[] = "  fetched several pages of a shard";
  static constexpr char kPartialScans[] = "  ended early, and fetched only part of its scan";
  static constexpr char kManyLookups[] = "  fetched over 1,024 subjects one by one";

  std::map<std::string, Tally> tallies_;
  std::set<std::string> texts_;
  uint64_t datasets_ = 0, beyond_ = 0, strategies_ = 0;
  int failures_ = 0;
};

TEST_F(GeneratedTest, SmallDatasets) {
  Trial trial({.seed = FirstSeed()});
  RunSmall(trial, WantedQueries(), /*faults=*/false);
  Report(trial, /*brief=*/false);
  EXPECT_GT(tallies_["  again on a node with some shards"].right, WantedQueries() / 8);
}

TEST_F(GeneratedTest, SmallDatasetsWhileNodesCrashAndShardsMove) {
  Trial trial({.seed = FirstSeed(), .faults = true, .cuts = true});
  const bool is_long = WantedQueries() > kBriefQueries;
  RunSmall(trial, WantedQueries() / (is_long ? 1 : 10), /*faults=*/true);
  Report(trial, /*brief=*/!is_long);
}

TEST_F(GeneratedTest, SmallDatasetsWithKeyIndexWhileShardsSplitAndMerge) {
  Trial trial({.seed = FirstSeed(), .cuts = true});
  IndexKeys(trial);
  RunSmall(trial, WantedQueries() / 2, /*faults=*/false);
  Report(trial, /*brief=*/true);
}

// The client does not retry, so any error that a cut causes fails the test.
TEST_F(GeneratedTest, SmallDatasetsWhileShardsSplitAndMerge) {
  Trial trial({.seed = FirstSeed(), .shards = 3, .cuts = true});
  RunSmall(trial, WantedQueries() / 4, /*faults=*/false);
  Report(trial, /*brief=*/true);
}

TEST_F(GeneratedTest, SmallDatasetsWithOtherPartitionersUnderCutsAndCrashes) {
  for (size_t kind = 1; kind < kPartitionerKinds; ++kind) {
    SCOPED_TRACE(PartitionPlan::kKindNames[kind]);
    Trial trial({.seed = FirstSeed() + kind, .faults = true, .cuts = true, .partitioner = kind});
    // A short run may end before a move, a split and a merge have all happened.
    constexpr int kRoundsMax = 12;
    for (int round = 0; round < kRoundsMax && !trial.Summary().ok(); ++round)
      RunSmall(trial, tallies_["queries"].right + WantedQueries() / 16, /*faults=*/true);
    EXPECT_EQ(trial.Summary().status(), OkStatus());
    if (kind + 1 == kPartitionerKinds) Report(trial, /*brief=*/true);
  }
}

TEST_F(GeneratedTest, LargeDatasetsWhileShardsSplitAndMerge) {
  Trial trial({.seed = FirstSeed(), .shards = kLargeShards, .cuts = true});
  RunLarge(trial, LargeQueries());
  Report(trial, /*brief=*/true);
}

TEST_F(GeneratedTest, LargeDatasets) {
  Trial trial({.seed = FirstSeed(), .shards = kLargeShards});
  RunLarge(trial, LargeQueries());
  Report(trial, /*brief=*/true);
}

TEST_F(GeneratedTest, LargeDatasetsWithLittleMemory) {
  constexpr size_t kMemoryBytes = 2u << 20;
  Trial trial({.seed = FirstSeed(), .shards = kLargeShards, .query_memory_bytes = kMemoryBytes});
  // The list of slow queries is bounded, so the test reads it before a long run goes on.
  RunLarge(trial, kLargeQueriesMin);
  // Neither a sum nor its answer spills, so what this shape has spilled was gathered.
  const auto slow = trial.Call({.method = "GET", .path = "/queries/slow"});
  ASSERT_TRUE(slow.ok()) << ToString(slow.status());
  uint64_t spilled = 0;
  for (const auto& query : nlohmann::json::parse(slow->body)) {
    if (query.value("query", "").find("SUM(STRLEN") != std::string::npos)
      spilled = std::max(spilled, query.value("spilled_bytes", uint64_t{0}));
  }
  std::puts(StrCat("a sum over gathered texts spilled ", spilled, " bytes").c_str());
  EXPECT_GT(spilled, 0u) << slow->body.substr(0, 2000);
  RunLarge(trial, LargeQueries());
  Report(trial, /*brief=*/true);
}

}  // namespace
}  // namespace quadraft::sim::answers
