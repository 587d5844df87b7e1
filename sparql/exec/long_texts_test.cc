// Queries over long texts: what they keep, and how soon they hear that they are to stop. Nothing
// here is timed: a clock counts how often it is asked, and a view how often a text is read.
#include <malloc.h>

#include <string>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/exec/context.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kTexts = 200;
constexpr size_t kTextBytes = 200'000;
constexpr size_t kAllBytes = kTexts * kTextBytes;

// The same for all tests: it takes a while to make.
const std::shared_ptr<const MemoryView>& Texts() {
  static const auto* const kView = [] {
    std::vector<rdf::Quad> quads;
    for (size_t i = 0; i < kTexts; ++i) {
      std::string text = StrCat("Text ", i, " ");
      while (text.size() < kTextBytes) text += "Lorem ipsum DOLOR ";
      quads.push_back({rdf::Term::Iri(StrCat("n:", i)),
                       rdf::Term::Iri("p:text"),
                       rdf::Term::Literal(text),
                       {}});
    }
    return new std::shared_ptr<const MemoryView>(MemoryView::Of(std::move(quads)));
  }();
  return *kView;
}

class ViewThatCounts : public store::RowScanView {
 public:
  explicit ViewThatCounts(std::shared_ptr<const MemoryView> view) : RowScanView(std::move(view)) {}
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    auto term = base()->Lookup(id);
    texts_read += term.ok() && term->value.size() >= kTextBytes;
    return term;
  }
  // The default calls Lookup, which counts.
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return ReadView::LookupAll(ids, out);  // NOLINT(bugprone-parent-virtual-call)
  }
  mutable size_t texts_read = 0;
};

// A nanosecond passes at each look; `cancels_at` sets the flag in passing.
class ClockThatCounts : public Clock {
 public:
  MonotonicTime Now() const override {
    if (++looks == cancels_at) cancelled = true;
    return MonotonicTime(Duration(looks));
  }
  WallTime WallNow() const override { return {}; }
  mutable int64_t looks = 0;
  int64_t cancels_at = -1;
  mutable std::atomic<bool> cancelled = false;
};

struct Outcome {
  Status status;
  std::string answer;
  std::unique_ptr<RunningQuery> query;  // With all that it keeps.
};

Outcome AnswerTo(std::string_view text, std::shared_ptr<const store::ReadView> view,
                 const QueryLimits& limits) {
  Outcome outcome;
  auto running = StartQuery(*ParseQuery(text, {}), std::move(view), ResultFormat::kCsv, limits);
  outcome.status = running.status();
  if (running.ok()) outcome.query = *std::move(running);
  while (outcome.status.ok() && !outcome.query->done()) {
    auto piece = outcome.query->NextPiece(1 << 16);
    outcome.status = piece.status();
    if (piece.ok()) outcome.answer += *piece;
  }
  return outcome;
}

TEST(LongTextsTest, TheyAreNotKept) {
  const auto& view = Texts();
  const size_t before = mallinfo2().uordblks;
  for (const char* text :
       {"SELECT (COUNT(*) AS ?n) { ?s <p:text> ?o FILTER(STRLEN(?o) > 100) }",
        "SELECT (COUNT(*) AS ?n) { ?s <p:text> ?o FILTER(?o > 'A' || ?o < 'Z' || ?o = 'B') }",
        "SELECT (COUNT(?l) AS ?n) { ?s <p:text> ?o BIND(STRLEN(LCASE(?o)) + STRLEN(LCASE(?o)) AS "
        "?l) }"}) {
    QueryLimits limits;
    limits.memory_bytes_max = 8u << 20;
    const Outcome outcome = AnswerTo(text, view, limits);
    EXPECT_TRUE(outcome.status.ok()) << text << ToString(outcome.status);
    EXPECT_EQ(outcome.answer, StrCat("n\r\n", kTexts, "\r\n")) << text;
    EXPECT_LT(mallinfo2().uordblks, before + kAllBytes / 10) << text;
  }
}

TEST(LongTextsTest, WhatIsHeldCounts) {
  QueryLimits limits;
  limits.memory_bytes_max = kTextBytes;
  const Outcome outcome =
      AnswerTo("SELECT (COUNT(*) AS ?n) { ?s <p:text> ?o FILTER(CONTAINS(LCASE(?o), 'dolor')) }",
               Texts(), limits);
  EXPECT_TRUE(absl::IsResourceExhausted(outcome.status)) << ToString(outcome.status);
  EXPECT_NE(Message(outcome.status).find("--query-memory-mb"), std::string::npos) << outcome.status;

  limits.memory_bytes_max = 100 * kTextBytes;
  limits.pool = std::make_shared<MemoryPool>(limits.memory_bytes_max);
  {
    const Outcome whole = AnswerTo("SELECT * { ?s <p:text> ?o }", Texts(), limits);
    EXPECT_TRUE(whole.status.ok()) << ToString(whole.status);
    EXPECT_GT(whole.answer.size(), kAllBytes);
    EXPECT_GT(limits.pool->used_bytes(), 0u);
    whole.query->Rest();
  }
  EXPECT_EQ(limits.pool->used_bytes(), 0u);
}

TEST(LongTextsTest, TheClockIsAskedBetweenThem) {
  for (const char* expression :
       {"CONTAINS(?o, 'zq')", "CONTAINS(LCASE(STR(?o)), 'zq')", "STRBEFORE(?o, 'zq') != ''",
        "REGEX(?o, 'zq', 'i')", "REPLACE(?o, 'ipsum', 'x') = ''", "STRLEN(UCASE(?o)) = 1",
        "SHA1(?o) = ''", "ENCODE_FOR_URI(?o) = ''", "CONCAT(?o, 'x') = ?o",
        "?o = 'x' || STRLEN(?o) = 3"}) {
    ClockThatCounts clock;
    QueryLimits limits;
    limits.clock = &clock;
    const Outcome outcome =
        AnswerTo(StrCat("SELECT * { ?s <p:text> ?o FILTER(", expression, ") }"), Texts(), limits);
    EXPECT_TRUE(outcome.status.ok()) << expression << ToString(outcome.status);
    EXPECT_GE(clock.looks, static_cast<int64_t>(kAllBytes / kWorkPerLook)) << expression;
  }
}

TEST(LongTextsTest, ACancelIsFeltWithinABatch) {
  std::string many = "CONTAINS(LCASE(STR(?o)), 'zq0')";
  for (int i = 1; i < 100; ++i) StrAppend(&many, " || CONTAINS(LCASE(STR(?o)), 'zq", i, "')");
  for (const std::string& text :
       {StrCat("SELECT * { ?s <p:text> ?o FILTER(", many, ") }"),
        StrCat("SELECT (COUNT(?x) AS ?n) { ?s <p:text> ?o BIND(", many, " AS ?x) }"),
        StrCat("SELECT ?s { ?s <p:text> ?o } ORDER BY SHA1(LCASE(?o))"),
        StrCat("SELECT (GROUP_CONCAT(LCASE(?o)) AS ?all) { ?s <p:text> ?o }"),
        StrCat("SELECT * { ?s <p:text> ?o }")}) {
    ClockThatCounts clock;
    clock.cancels_at = 30;
    QueryLimits limits;
    limits.clock = &clock;
    limits.cancelled = &clock.cancelled;
    const auto view = std::make_shared<ViewThatCounts>(Texts());
    const Outcome outcome = AnswerTo(text, view, limits);
    EXPECT_TRUE(absl::IsCancelled(outcome.status))
        << text.substr(0, 80) << ToString(outcome.status);
    EXPECT_LE(clock.looks, clock.cancels_at + 1) << text.substr(0, 80);
    EXPECT_LT(view->texts_read, kTexts / 2) << text.substr(0, 80);
  }
}

// A text on its way from a function to a variable is copied several times.
TEST(LongTextsTest, TheClockIsAskedBetweenTheCopiesOfOne) {
  const auto looks_with = [](int doublings) {
    std::string text = StrCat("SELECT (STRLEN(?t", doublings, ") AS ?n) { <n:1> <p:text> ?t0 ");
    for (int i = 0; i < doublings; ++i)
      StrAppend(&text, "BIND(CONCAT(?t", i, ", ?t", i, ") AS ?t", i + 1, ") ");
    ClockThatCounts clock;
    QueryLimits limits;
    limits.clock = &clock;
    EXPECT_TRUE(AnswerTo(text + "}", Texts(), limits).status.ok());
    return clock.looks;
  };
  // From the second on each counts for more than a look: both arguments, the call, the term and its
  // key.
  EXPECT_GE(looks_with(6), looks_with(3) + 15);
}

TEST(LongTextsTest, EqualCallsAreMadeOnceForARow) {
  const auto looks_of = [](std::string_view expression) {
    ClockThatCounts clock;
    QueryLimits limits;
    limits.clock = &clock;
    std::string many(expression);
    for (int i = 1; i < 20; ++i) StrAppend(&many, " || ", expression, " = ", i);
    EXPECT_TRUE(AnswerTo(StrCat("SELECT * { ?s <p:text> ?o FILTER(", many, ") }"), Texts(), limits)
                    .status.ok());
    return clock.looks;
  };
  // Of the second each row has a call for itself in every place.
  EXPECT_LT(10 * looks_of("(STRLEN(LCASE(?o)) = 0)"),
            looks_of("(STRLEN(CONCAT(LCASE(?o), STR(RAND()))) = 0)"));
}

TEST(CountedCacheTest, StaysWithinItsBudget) {
  const auto pool = std::make_shared<MemoryPool>(1u << 20);
  {
    CacheBudget budget(/*memory_bytes_max=*/1u << 20, pool);
    CountedCache<rdf::Term> cache(&budget, 1u << 12);
    size_t found = 0;
    for (uint64_t i = 1; i <= 20'000; ++i) {
      const std::string text(i % 2000, 'x');
      EXPECT_EQ(cache.Put(TermId(i), rdf::Term::Literal(text)).value, text);
      ASSERT_LE(budget.used_bytes(), budget.bytes_max());
      const rdf::Term* const last = cache.Find(TermId(i));
      found += last != nullptr && last->value == text;
    }
    EXPECT_GT(found, 19'000u);
    EXPECT_GT(budget.used_bytes(), budget.bytes_max() / 2);
    const std::string longer(kCachedValueBytesMax + 1, 'x');
    EXPECT_EQ(cache.Put(TermId(5), rdf::Term::Literal(longer)).value, longer);
    EXPECT_EQ(cache.Find(TermId(5)), nullptr);
    cache.Clear();
    EXPECT_EQ(budget.used_bytes(), 0u);
    budget.GiveSpare();
    EXPECT_EQ(pool->used_bytes(), 0u);
    ASSERT_TRUE(pool->Take(pool->bytes_max()));
    EXPECT_EQ(cache.Put(TermId(6), rdf::Term::Literal("y")).value, "y")
        << "no room: handed on all the same";
    EXPECT_EQ(cache.Find(TermId(6)), nullptr);
    pool->Give(pool->bytes_max());
  }
  EXPECT_EQ(pool->used_bytes(), 0u);
}

TEST(ConstantPatternTest, WhatCanNeverMatchIsAnError) {
  const auto error_of = [](std::string_view condition) {
    return AnswerTo(StrCat("SELECT * { ?s ?p ?o FILTER(", condition, ") }"), MemoryView::Of({}), {})
        .status;
  };
  for (const char* condition :
       {R"q(REGEX(?o, "(?i)abc"))q", R"q(REGEX(?o, "a\\/b"))q", R"q(REGEX(?o, "[\\b]word"))q",
        R"q(REGEX(?o, "a(?=b)"))q", R"q(REGEX(?o, "a", "u"))q",
        R"q(REPLACE(STR(?p), "[^/#]*$", "") = "x")q", R"q(REGEX(?o, "("))q"}) {
    const Status status = error_of(condition);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << condition << status;
    EXPECT_NE(Message(status).find("with the pattern"), std::string::npos) << status;
  }
  EXPECT_EQ(error_of(R"q(REGEX(?o, "(a)\\1"))q").code(), absl::StatusCode::kUnimplemented);
  for (const char* condition :
       {R"q(REGEX(?o, "^a.c$", "i"))q", R"q(REGEX(?o, ?p))q",
        R"q(REPLACE(?o, "/[^/]+$", "") = "x")q", R"q(REGEX(?o, "(", "q"))q"}) {
    EXPECT_TRUE(error_of(condition).ok()) << condition << error_of(condition);
  }
}

}  // namespace
}  // namespace quadraft::sparql
