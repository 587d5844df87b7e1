// Sorts, joins, groups and distinct rows that go by way of the disk: the same answers, bounds that hold, every fault of the disk
// an error and never another answer, and nothing left behind.
#include <algorithm>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/spill_disk.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

std::shared_ptr<const MemoryView> Data(int nodes) {
  Random random(7, "spill");
  std::vector<rdf::Quad> quads;
  const auto node = [](uint64_t i) { return rdf::Term::Iri(StrCat("n:", i)); };
  const auto count = static_cast<uint64_t>(nodes);
  for (uint64_t i = 0; i < count; ++i) {
    quads.push_back({node(i), rdf::Term::Iri("p:next"), node(random.Below(count)), {}});
    quads.push_back({node(i), rdf::Term::Iri("p:kind"), node(random.Below(count / 8 + 1)), {}});
    const uint64_t value = random.Below(count / 4 + 1);
    rdf::Term literal = rdf::Term::Literal(StrCat(value), rdf::kXsdInteger);
    if (i % 3 == 1) literal = rdf::Term::Literal(StrCat("text ", value));
    if (i % 9 == 2) literal = rdf::Term::Literal(StrCat(value, ".5"), rdf::kXsdDecimal);
    if (i % 9 == 5) literal = rdf::Term::Literal(StrCat(value, "e-1"), rdf::kXsdDouble);
    if (i % 9 == 8) literal = rdf::Term::Literal(StrCat("20", 10 + value % 80, "-03-01T12:00:00", value % 2 ? "Z" : ""), rdf::kXsdDateTime);
    quads.push_back({node(i), rdf::Term::Iri("p:value"), literal, {}});
  }
  return MemoryView::Of(std::move(quads));
}

StatusOr<std::string> Answer(const char* text, std::shared_ptr<const MemoryView> view, const QueryLimits& limits) {
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, {}));
  return WholeAnswer(StartQuery(std::move(query), std::move(view), ResultFormat::kTsv, limits));
}

std::vector<std::string> SortedLines(const std::string& text) {
  std::vector<std::string> lines;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    lines.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  std::sort(lines.begin(), lines.end());
  return lines;
}

// Their rows come in the same order, too.
constexpr const char* kInOrder[] = {
    "SELECT ?s ?v { ?s <p:value> ?v } ORDER BY ?v",
    "SELECT ?s ?p ?v { ?s ?p ?v } ORDER BY DESC(?v) ?p",
    "SELECT ?s { ?s <p:value> ?v } ORDER BY STR(?v) LIMIT 700 OFFSET 30",
    "SELECT DISTINCT ?v { ?s ?p ?v }",
    "SELECT DISTINCT ?p ?v { ?s ?p ?v } ORDER BY DESC(?v)",
    "SELECT ?v (COUNT(*) AS ?n) (SUM(?v) AS ?sum) (MIN(?s) AS ?min) (SAMPLE(?s) AS ?any) { ?s ?p ?v } GROUP BY ?v",
    "SELECT ?v (GROUP_CONCAT(DISTINCT ?p) AS ?all) (COUNT(DISTINCT ?s) AS ?n) { ?s ?p ?v } GROUP BY ?v",
    "SELECT (COUNT(DISTINCT ?v) AS ?n) (COUNT(DISTINCT *) AS ?rows) (GROUP_CONCAT(DISTINCT STR(?v)) AS ?all) { ?s ?p ?v }",
    "SELECT ?v ?none (AVG(?v) AS ?a) { ?s <p:value> ?v } GROUP BY ?v ?none HAVING(COUNT(*) > 3)",
};
constexpr const char* kInAnyOrder[] = {
    "SELECT * { ?s <p:next> ?t . ?t <p:value> ?v }",
    "SELECT * { { SELECT ?s ?v { ?s <p:value> ?v } } { SELECT ?s ?o { ?s <p:next> ?o } } }",
    "SELECT * { ?s <p:next> ?t OPTIONAL { ?t <p:kind> ?k . ?k <p:next> ?u FILTER(?u != ?s) } }",
    "SELECT * { ?s <p:next> ?t . ?t <p:next> ?u . ?u <p:next> ?w . ?w <p:kind> ?k }",
    "SELECT ?k (COUNT(*) AS ?n) (MAX(?v) AS ?max) { ?s <p:kind> ?k ; <p:value> ?v } GROUP BY ?k",
    // One key in all rows, on both sides.
    ("SELECT (COUNT(*) AS ?n) (SUM(?i) AS ?sum) { { SELECT (1 AS ?one) ?s { ?s <p:kind> ?k } LIMIT 400 }"
     " { SELECT (1 AS ?one) (STRLEN(STR(?t)) AS ?i) { ?t <p:next> ?k } LIMIT 500 } }"),
    "SELECT * { ?a <p:value> ?x . ?b <p:kind> <n:3> ; <p:value> ?y FILTER(?x = ?y) }",
};

TEST(SpillTest, AnswersAreThoseOfMemory) {
  const auto view = Data(12'000);
  const auto check = [&](const char* text, bool in_order) {
    const auto expected = Answer(text, view, {});
    ASSERT_TRUE(expected.ok()) << text << ToString(expected.status());
    ASSERT_GT(expected->size(), 10u) << text;
    for (const size_t memory : {size_t{0}, size_t{2'000'000}}) {
      SpillDisk disk;
      QueryLimits limits = disk.SpillAtOnce();
      if (memory > 0) {
        limits.memory_bytes_max = memory;
        limits.spill_from_bytes = SIZE_MAX;
      }
      const auto answer = Answer(text, view, limits);
      ASSERT_TRUE(answer.ok()) << text << ToString(answer.status());
      EXPECT_TRUE(in_order ? *answer == *expected : SortedLines(*answer) == SortedLines(*expected)) << text << " with " << memory;
      EXPECT_TRUE(memory > 0 || disk.writes() > 0) << text << " used no disk";
      EXPECT_TRUE(disk.IsClean()) << text;
    }
  };
  for (const char* text : kInOrder) check(text, true);
  for (const char* text : kInAnyOrder) check(text, false);
}

TEST(SpillTest, MemoryThatIsTooSmallIsEnoughWithADisk) {
  const auto view = Data(20'000);
  for (const char* text : {"SELECT ?s ?v { ?s <p:value> ?v } ORDER BY ?v", "SELECT DISTINCT ?s { ?s <p:next> ?t }",
                           "SELECT ?s (COUNT(*) AS ?n) { ?s <p:next> ?t } GROUP BY ?s",
                           "SELECT * { { SELECT ?s ?v { ?s <p:value> ?v } } { SELECT ?t ?s { ?t <p:next> ?s } } }"}) {
    QueryLimits limits;
    limits.memory_bytes_max = 300'000;
    EXPECT_TRUE(absl::IsResourceExhausted(Answer(text, view, limits).status())) << text;
    SpillDisk disk;
    limits.spill = disk.space();
    const auto answer = Answer(text, view, limits);
    ASSERT_TRUE(answer.ok()) << text << ToString(answer.status());
    EXPECT_EQ(SortedLines(*answer), SortedLines(*Answer(text, view, {}))) << text;
    EXPECT_GT(disk.writes(), 0u) << text;
  }
}

TEST(SpillTest, WhatOthersHoldIsNotThere) {
  const auto view = Data(20'000);
  const char* const text = "SELECT ?s ?v { ?s <p:value> ?v } ORDER BY ?v";
  const auto begin = [&](const QueryLimits& limits) {
    auto run = StartQuery(*ParseQuery(text, {}), view, ResultFormat::kCsv, limits);
    EXPECT_TRUE(run.ok() && (*run)->NextPiece(10).ok());  // All rows are sorted by then, and held.
    return *std::move(run);
  };
  QueryProgress progress;
  const size_t held = [&] {
    const auto measured = begin({.progress = &progress});
    measured->Rest();  // Without the caches.
    return progress.memory_bytes.load();
  }();
  ASSERT_GT(held, 1u << 20);

  QueryLimits limits;
  limits.pool = std::make_shared<MemoryPool>(held + held / 2);
  auto first = begin(limits);
  EXPECT_GE(limits.pool->used_bytes(), held);
  const Status refused = Answer(text, view, limits).status();
  EXPECT_TRUE(absl::IsResourceExhausted(refused));
  EXPECT_NE(Message(refused).find("all queries of this node together"), std::string::npos) << refused;
  QueryLimits with_disk = limits;
  SpillDisk disk;
  with_disk.spill = disk.space();
  const auto answer = Answer(text, view, with_disk);
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(*answer, *Answer(text, view, {}));
  EXPECT_GT(disk.writes(), 0u);
  first = nullptr;
  EXPECT_EQ(limits.pool->used_bytes(), 0u);
  EXPECT_TRUE(Answer(text, view, limits).ok());
}

TEST(SpillTest, TheDiskIsBoundedToo) {
  const auto view = Data(4000);
  const char* const text = "SELECT ?s ?v { ?s <p:value> ?v } ORDER BY ?v";
  SpillDisk disk;
  QueryLimits limits = disk.SpillAtOnce();
  limits.spill_bytes_max = 20'000;
  EXPECT_NE(Message(Answer(text, view, limits).status()).find("spill_bytes_max = 20000"), std::string::npos);
  EXPECT_TRUE(disk.IsClean());
  SpillDisk small(/*bytes_max=*/20'000);
  const Status shared = Answer(text, view, small.SpillAtOnce()).status();
  EXPECT_TRUE(absl::IsResourceExhausted(shared)) << ToString(shared);
  EXPECT_TRUE(small.IsClean());
  disk.disk().set_capacity_bytes(20'000);
  const Status full = Answer(text, view, disk.SpillAtOnce()).status();
  EXPECT_TRUE(absl::IsResourceExhausted(full)) << ToString(full);
  EXPECT_NE(Message(full).find("the disk is nearly full"), std::string::npos) << ToString(full);
  EXPECT_TRUE(disk.IsClean());
}

// Each operation on the disk fails in turn, and each read lies in turn.
TEST(SpillTest, FaultsEndTheQuery) {
  const auto view = Data(300);
  const char* const queries[] = {
      "SELECT ?s ?v { ?s <p:value> ?v } ORDER BY ?v ?s",
      "SELECT DISTINCT ?k { ?s <p:kind> ?k }",
      "SELECT ?k (COUNT(DISTINCT ?v) AS ?n) { ?s <p:kind> ?k ; <p:value> ?v } GROUP BY ?k ORDER BY ?k",
      "SELECT * { { SELECT ?s ?v { ?s <p:value> ?v } } { SELECT ?s ?o { ?s <p:next> ?o } } } ORDER BY ?s",
  };
  for (const char* text : queries) {
    const auto expected = Answer(text, view, {});
    for (const bool lies : {false, true}) {
      int errors = 0;
      uint64_t nth = 1;
      for (;; ++nth) {
        SpillDisk disk;
        if (lies) {
          disk.disk().FlipNthRead(nth);
        } else {
          disk.disk().FailNth(sim::kDiskAny, nth);
        }
        const auto answer = Answer(text, view, disk.SpillAtOnce());
        const bool happened = lies ? disk.disk().lies() > 0 : disk.disk().injected_errors() > 0;
        if (answer.ok()) {
          EXPECT_EQ(*answer, *expected) << text;
        } else {
          ++errors;
          EXPECT_EQ(answer.status().code(), lies ? absl::StatusCode::kDataLoss : absl::StatusCode::kUnavailable);
          EXPECT_NE(Message(answer.status()).find("temporary file"), std::string::npos) << ToString(answer.status());
        }
        if (!happened) break;
      }
      EXPECT_GE(errors, 1) << text;
      EXPECT_LT(errors, 10'000);
    }
  }
}

TEST(SpillTest, LeftoversGoAtTheStart) {
  SpillDisk disk;
  ASSERT_TRUE(disk.space()->RemoveLeftovers().ok()) << "there is no folder yet";
  disk.space()->Close();  // As a process that ends in the middle of a query.
  ASSERT_TRUE(Answer("SELECT DISTINCT ?k { ?s <p:kind> ?k }", Data(100), disk.SpillAtOnce()).ok());
  ASSERT_FALSE(disk.disk().List("spill")->empty());
  SpillSpace next(disk.disk(), "spill", 1 << 20);
  ASSERT_TRUE(next.RemoveLeftovers().ok());
  EXPECT_TRUE(disk.disk().List("spill")->empty());
}

}  // namespace
}  // namespace quadraft::sparql
