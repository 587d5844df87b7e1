// What gathering costs and how it fails. sim/oracle/gather checks its answers on random queries.
#include <algorithm>
#include <atomic>
#include <iostream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/exec/solutions.h"
#include "sparql/federation/federation.h"
#include "sparql/gather/quad_stream.h"
#include "sparql/gather/shard_counts.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sparql {
namespace {

using rdf::Term;

Term Person(int number) { return Term::Iri(StrCat("urn:person", number)); }

// Each person has a name and a successor, knows three of the first hundred, and is in one of five
// named graphs.
std::vector<rdf::Quad> People(int count) {
  std::vector<rdf::Quad> quads;
  for (int i = 0; i < count; ++i) {
    quads.push_back({Person(i), Term::Iri("urn:name"), Term::Literal(StrCat("the name ", i)), {}});
    quads.push_back({Person(i), Term::Iri("urn:next"), Person(i + 1), {}});
    for (int k = 1; k <= 3; ++k) {
      quads.push_back({Person(i), Term::Iri("urn:knows"), Person((i + 7 * k) % 100), {}});
    }
    quads.push_back({Person(i), Term::Iri("urn:in"), Person(0), Term::Iri(StrCat("urn:g", i % 5))});
  }
  return quads;
}

std::shared_ptr<MemoryShards> ShardsOf(int people, const ShardLayout& layout) {
  return std::make_shared<MemoryShards>(People(people), layout);
}

StatusOr<JsonResults> Select(MemoryShards& shards, std::string_view text, QueryLimits limits = {}) {
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, {}));
  GatherOptions options = shards.Options(std::move(limits));
  options.pushes = false;
  QR_ASSIGN_OR_RETURN(const std::string json, shards.Answer(std::move(query), std::move(options)));
  return ReadJsonResults(json);
}

// Returns the number of rows, or the error.
std::string RowsOf(const StatusOr<JsonResults>& results) {
  return results.ok() ? StrCat(results->rows.size()) : ToString(results.status());
}

// Returns the first value, or the error.
std::string ValueOf(const StatusOr<JsonResults>& results) {
  if (!results.ok()) return ToString(results.status());
  if (results->boolean) return results->boolean == true ? "true" : "false";
  return results->rows.at(0).at(0).value_or(Term()).value;
}

constexpr std::string_view kAllNames = "SELECT DISTINCT * { ?s <urn:name> ?n }";
constexpr std::string_view kFriendsOfSeven = "SELECT DISTINCT * { ?s <urn:knows> <urn:person7> }";

TEST(GatherTest, TwoHopsMoveAsManyQuadsAtFourTimesTheData) {
  for (const size_t local : {0, 1}) {
    for (const char* const text :
         {"SELECT ?n { <urn:person1> <urn:knows> ?x . ?x <urn:name> ?n }",
          "SELECT ?n { <urn:person1> <urn:knows>/<urn:name> ?n }",
          "SELECT ?n { <urn:person1> <urn:knows> ?x OPTIONAL { ?x <urn:name> ?n } }"}) {
      const auto small = ShardsOf(300, {.local = local}), large = ShardsOf(1200, {.local = local});
      EXPECT_EQ(RowsOf(Select(*small, text)), "3");
      EXPECT_EQ(RowsOf(Select(*large, text)), "3");
      EXPECT_LE(small->counts().quads, 6u) << text;
      EXPECT_EQ(large->counts().quads, small->counts().quads) << text;
    }
  }
}

TEST(GatherTest, RoundAsksEachNodeOnceHoweverManyShardsItHas) {
  for (const size_t count : {6, 48}) {
    const auto shards = ShardsOf(500, {.shards = count, .local = 0, .nodes = 2});
    EXPECT_EQ(RowsOf(Select(*shards, kFriendsOfSeven)), "15");
    EXPECT_EQ(shards->questions(), 2u) << count << " shards";
  }
}

TEST(GatherTest, ShardsFinishWhatTheirNodeHasNot) {
  const auto paged = ShardsOf(500, {.shards = 6, .rows_per_answer = 64, .nodes = 2});
  EXPECT_EQ(RowsOf(Select(*paged, kAllNames)), "500");

  const auto failing = ShardsOf(500, {.shards = 6, .local = 0, .nodes = 2});
  failing->FailSiteAt(1);
  EXPECT_EQ(RowsOf(Select(*failing, kFriendsOfSeven)), "15");
  EXPECT_EQ(failing->questions(), 2u + 3);
}

TEST(GatherTest, QuestionsThatStopEarlyMoveFewQuads) {
  const auto shards = ShardsOf(4000, {.local = 0});
  uint64_t before = 0;
  const auto moved = [&] {
    return shards->counts().quads - std::exchange(before, shards->counts().quads);
  };
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT * { ?s ?p ?o } LIMIT 10")), "10");
  EXPECT_LE(moved(), 2048u);
  EXPECT_EQ(ValueOf(Select(*shards, "ASK { ?s <urn:knows> ?o }")), "true");
  EXPECT_LE(moved(), 2048u);
  EXPECT_EQ(ValueOf(Select(*shards, "ASK { GRAPH <urn:g3> {} }")), "true");
  EXPECT_EQ(ValueOf(Select(*shards, "ASK { GRAPH <urn:g9> {} }")), "false");
  EXPECT_LE(moved(), 4u);
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT ?g { GRAPH ?g {} }")), "5");
  EXPECT_LE(moved(), 4u * 6);
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT * { ?s ?p ?o } LIMIT 19999")), "19999");
}

TEST(GatherTest, LimitThatLocalShardsCanServeAsksNobody) {
  const auto shards = ShardsOf(300, {});
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT * { ?s ?p ?o } LIMIT 10")), "10");
  EXPECT_EQ(shards->counts().bytes, 0u);
}

TEST(GatherTest, EstimateFetchesNoQuads) {
  const auto shards = ShardsOf(300, {.local = 0});
  for (const char* const text : {"SELECT * { ?s <urn:knows> ?x . ?x <urn:name> ?n }",
                                 "ASK { GRAPH <urn:g3> {} }", "SELECT ?g { GRAPH ?g {} }"}) {
    const auto gatherer = std::make_shared<Gatherer>(shards->Options({.estimate_only = true}));
    const auto running =
        StartGathered(*ParseQuery(text, {}), gatherer, ResultFormat::kJson, ExplainForm::kText);
    ASSERT_TRUE(running.ok() && shards->Await((*running)->Fill()).ok()) << text;
    const std::string plan = (*running)->NextPiece(1 << 16).value_or("failed");
    EXPECT_NE(plan.find("rows expected "), std::string::npos) << plan;
  }
  EXPECT_GT(shards->counts().bytes, 0u);
  EXPECT_EQ(shards->counts().quads + shards->counts().rows, 0u);
}

TEST(GatherTest, LongPathFetchesItsPredicate) {
  const auto shards = ShardsOf(3000, {});
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT ?x { <urn:person0> <urn:next>+ ?x }")), "3000");
  EXPECT_LE(shards->counts().rounds, 12u);
  EXPECT_LE(shards->counts().quads, 3100u);
}

// Returns how many runs a pattern with `rows` solutions takes.
int RunsOf(std::string_view where, size_t rows, bool announced) {
  const auto shards = ShardsOf(1000, {});
  const Query query = ParseQuery(StrCat("PREFIX : <urn:> SELECT * { ", where, " }"), {}).value();
  Gatherer gatherer(shards->Options());
  if (announced) gatherer.FollowClosuresOf(*query.pattern);
  int runs = 0;
  size_t found = 0;
  const Status status = shards->Await(gatherer.Evaluate([&](const GatherRun& run) -> Status {
    ++runs;
    found = 0;
    QR_ASSIGN_OR_RETURN(const auto solutions, Solutions::Open(*query.pattern, query.variables, {},
                                                              run.view, run.limits, {Var{0}}));
    for (Batch batch;; found += batch.rows) {
      QR_ASSIGN_OR_RETURN(const size_t more, solutions->Next(&batch));
      if (more == 0) return OkStatus();
    }
  }));
  EXPECT_TRUE(status.ok()) << ToString(status);
  EXPECT_EQ(found, rows) << where;
  std::cout << runs << " runs, " << shards->counts().rounds << " rounds: " << where << "\n";
  return runs;
}

TEST(GatherTest, LookupsOfOneSubjectShareARound) {
  const char* const star = ":person1 :knows ?x . ?x :name ?n ; :next ?y ; :knows ?z";
  EXPECT_EQ(RunsOf(star, 9, /*announced=*/true) + 2, RunsOf(star, 9, /*announced=*/false));
}

TEST(GatherTest, FirstRoundFetchesAllConstantSubjects) {
  const char* const paths =
      ":person1 :next ?x . :person2 :name ?n FILTER EXISTS { :person1 :knows+ :person8 "
      "FILTER(?x != ?n) } FILTER EXISTS { :person2 :knows+ :person9 FILTER(?x != ?n) }";
  EXPECT_EQ(RunsOf(paths, 1, /*announced=*/true), 2);
  EXPECT_GT(RunsOf(paths, 1, /*announced=*/false), 2);
}

TEST(GatherTest, UpdateFollowsAClosureAndLocksOnlyItsNodes) {
  const auto shards = ShardsOf(300, {});
  const Update update =
      ParseUpdate("INSERT { ?x <urn:seen> 1 } WHERE { <urn:person200> <urn:next>+ ?x }", {})
          .value();
  UpdateEffect effect;
  int runs = 0;
  Gatherer gatherer(shards->Options());
  const Status status = shards->Await(gatherer.Evaluate([&](const GatherRun& run) -> Status {
    ++runs;
    QR_ASSIGN_OR_RETURN(effect, EvaluateUpdate(update, run.view, "unique", run.limits));
    return OkStatus();
  }));
  ASSERT_TRUE(status.ok()) << ToString(status);
  EXPECT_EQ(effect.writes.inserts.size(), 100u);
  EXPECT_LE(runs, 3);
  EXPECT_GT(RunsOf(":person900 :next+ ?x", 100, /*announced=*/false), 8);
  EXPECT_EQ(effect.reads.size(), 101u);
  for (const txn::ReadPattern& read : effect.reads) EXPECT_TRUE(read.subject.has_value());
}

TEST(GatherTest, RefusalNamesThePattern) {
  const auto shards = ShardsOf(4000, {.local = 0});
  SpillDisk disk;
  const auto pool = std::make_shared<MemoryPool>(size_t{1} << 30);
  const QueryLimits in_memory{.memory_bytes_max = 100'000, .pool = pool};
  const QueryLimits on_disk{
      .pool = pool, .spill = disk.space(), .spill_bytes_max = 50'000, .spill_from_bytes = 0};
  for (const QueryLimits& limits : {in_memory, on_disk}) {
    const Status status = Select(*shards, kAllNames, limits).status();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << ToString(status);
    EXPECT_NE(Message(status).find("{ ?s <urn:name> ?o }"), std::string::npos) << Message(status);
    EXPECT_TRUE(status.GetPayload(Absl(kHttpStatusPayload)).has_value());
    shards->executor().RunUntilIdle();
    EXPECT_EQ(pool->used_bytes(), 0u);
  }
  EXPECT_TRUE(disk.IsClean());
  // A stream has no such limit.
  EXPECT_EQ(RowsOf(Select(*shards, "SELECT * { ?s ?p ?o }", in_memory)), "20000");
}

TEST(GatherTest, QuadsAndAnswersBeyondMemorySpill) {
  const auto shards = ShardsOf(4000, {.local = 0});
  const char* const text = "SELECT ?s ?n { ?s <urn:knows> ?x . ?x <urn:name> ?n }";
  QueryLimits limits{.memory_bytes_max = 1'500'000};
  EXPECT_TRUE(absl::IsResourceExhausted(Select(*shards, text, limits).status()));
  SpillDisk disk;
  limits.spill = disk.space();
  auto spilled = Select(*shards, text, limits), whole = Select(*shards, text);
  ASSERT_EQ(RowsOf(spilled), "12000");
  ASSERT_EQ(RowsOf(whole), "12000");
  std::sort(spilled->rows.begin(), spilled->rows.end());
  std::sort(whole->rows.begin(), whole->rows.end());
  EXPECT_TRUE(spilled->rows == whole->rows);
  EXPECT_GT(disk.writes(), 0u);
  shards->executor().RunUntilIdle();
  EXPECT_TRUE(disk.IsClean());
}

StatusOr<std::vector<rdf::Quad>> ReadAll(MemoryShards& shards, QueryLimits limits) {
  QuadStream stream(shards.Options(std::move(limits)), {});
  std::vector<rdf::Quad> all;
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> page, shards.Await(stream.Next()));
    if (page.empty()) break;
    all.insert(all.end(), page.begin(), page.end());
  }
  std::sort(all.begin(), all.end());
  return all;
}

TEST(GatherTest, StreamsAndCountsHaveEachQuadOnceAcrossFailovers) {
  std::vector<rdf::Quad> quads = People(300);
  std::sort(quads.begin(), quads.end());
  const auto shards = ShardsOf(300, {.rows_per_answer = 160, .fails_one_in = 5});
  for (int repeat = 0; repeat < 5; ++repeat) {
    EXPECT_TRUE(ReadAll(*shards, {}).value_or(std::vector<rdf::Quad>()) == quads);
    EXPECT_EQ(shards->Await(CountSelected(shards->Options(), {{}})).value_or(0), quads.size());
  }
  EXPECT_GT(shards->failovers(), 10u);

  quads.push_back({Person(1), Person(2), Person(3), {}});
  const auto present = shards->Await(FindPresent(
      shards->Options(), quads.size(), [&](size_t i) -> const rdf::Quad& { return quads[i]; }));
  std::vector<bool> expected(quads.size(), true);
  expected.back() = false;
  EXPECT_EQ(present.value_or(std::vector<bool>()), expected);
}

TEST(GatherTest, StreamBreaksOffAtFailoverBeyondItsFingerprints) {
  const auto shards = ShardsOf(300, {.rows_per_answer = 80, .fails_one_in = 5});
  EXPECT_TRUE(IsShardFailure(ReadAll(*shards, {.memory_bytes_max = 1000}).status()));
}

TEST(GatherTest, WaitEndsByErrorDeadlineOrCancellation) {
  const auto shards = ShardsOf(10, {});
  shards->Break(DeadlineExceeded("no replica answers"));
  const Status failed = Select(*shards, kAllNames).status();
  EXPECT_TRUE(absl::IsUnavailable(failed) && IsShardFailure(failed)) << ToString(failed);

  sim::ManualExecutor& executor = shards->executor();
  executor.RunUntilIdle();
  shards->Break(OkStatus());
  const QueryLimits timed{.clock = &executor, .deadline = executor.Now() + seconds(1)};
  EXPECT_TRUE(absl::IsDeadlineExceeded(Select(*shards, kAllNames, timed).status()));
  std::atomic<bool> cancelled = false;
  executor.RunAfter(seconds(1), [&] { cancelled = true; });
  EXPECT_TRUE(absl::IsCancelled(Select(*shards, kAllNames, {.cancelled = &cancelled}).status()));
}

TEST(GatherTest, UpdateRenamesTheBlankNodesThatItMakes) {
  const auto shards = ShardsOf(10, {});
  const auto update =
      ParseUpdate("INSERT { ?b <urn:of> ?s } WHERE { ?s <urn:name> ?n BIND(BNODE() AS ?b) }", {});
  ASSERT_TRUE(update.ok());
  UpdateEffect effect;
  Gatherer gatherer(shards->Options());
  const Status status = shards->Await(gatherer.Evaluate([&](const GatherRun& run) -> Status {
    QR_ASSIGN_OR_RETURN(effect, EvaluateUpdate(*update, run.view, "unique", run.limits));
    return OkStatus();
  }));
  ASSERT_TRUE(status.ok()) << ToString(status);
  ASSERT_EQ(effect.writes.inserts.size(), 10u);
  for (const rdf::Quad& quad : effect.writes.inserts) {
    EXPECT_TRUE(quad.subject.value.starts_with("unique")) << quad.subject.value;
  }
}

TEST(GatherTest, UpdateLocksOnlyTheSubjectsThatItHasLookedAt) {
  const auto shards = ShardsOf(300, {});
  const auto update = ParseUpdate(
      "INSERT { ?x <urn:seen> 1 } WHERE { <urn:person1> <urn:knows> ?x . ?x <urn:name> ?n "
      "FILTER NOT EXISTS { ?x <urn:seen> 1 } }",
      {});
  ASSERT_TRUE(update.ok());
  UpdateEffect effect;
  Gatherer gatherer(shards->Options());
  ASSERT_TRUE(shards
                  ->Await(gatherer.Evaluate([&](const GatherRun& run) -> Status {
                    QR_ASSIGN_OR_RETURN(effect,
                                        EvaluateUpdate(*update, run.view, "unique", run.limits));
                    return OkStatus();
                  }))
                  .ok());
  std::set<std::string> locked, expected = {"urn:person1 urn:knows"};
  for (const txn::ReadPattern& read : effect.reads)
    locked.insert(
        StrCat(read.subject.value_or(Term()).value, " ", read.predicate.value_or(Term()).value));
  for (const int known : {8, 15, 22})
    expected.insert({Person(known).value + " urn:name", Person(known).value + " urn:seen"});
  EXPECT_EQ(locked, expected);
}

TEST(GatherTest, ServiceGetsOnlyTheValuesOfARunThatCounts) {
  const auto shards = ShardsOf(100, {.local = 0});
  auto query = ParseQuery(
      "SELECT * { { SELECT ?x { <urn:person1> <urn:knows> ?x } LIMIT 5 } "
      "SERVICE <urn:elsewhere> { ?x <urn:age> ?age } }",
      {});
  ASSERT_TRUE(query.ok());
  Federation federation(query->pattern.get(), query->variables, query->dataset, nullptr, {});
  std::vector<ServiceCall> calls;
  Gatherer gatherer(shards->Options());
  const Status status = shards->Await(gatherer.Evaluate([&](const GatherRun& run) -> Status {
    QR_ASSIGN_OR_RETURN(calls, federation.Next(run.view, run.missed));
    return OkStatus();
  }));
  ASSERT_TRUE(status.ok()) << ToString(status);
  ASSERT_EQ(calls.size(), 1u);
  for (const char* const known : {"<urn:person8>", "<urn:person15>", "<urn:person22>"}) {
    EXPECT_NE(calls[0].query.find(known), std::string::npos) << calls[0].query;
  }
}

}  // namespace
}  // namespace quadraft::sparql
