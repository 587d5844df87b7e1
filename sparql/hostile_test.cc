// Queries made to hurt: each ends soon, within its memory, and says why. What nests is tested with the parser (parser/limits_test.cc), documents with
// their readers, all of it once more over HTTP in tools/e2e/hostile_test.cc.
#include <chrono>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kMemory = 64u << 20;

std::string Repeat(std::string_view text, int times) {
  std::string out;
  for (int i = 0; i < times; ++i) out += text;
  return out;
}

// Every node linked to every one, itself too.
std::shared_ptr<const MemoryView> Dense(int nodes) {
  std::vector<rdf::Quad> quads;
  for (int i = 0; i < nodes; ++i) {
    for (int j = 0; j < nodes; ++j) {
      quads.push_back({rdf::Term::Iri(StrCat("n:", i)), rdf::Term::Iri("p:p"), rdf::Term::Iri(StrCat("n:", j)), rdf::Term::DefaultGraph()});
    }
  }
  return MemoryView::Of(std::move(quads));
}

class RealClock : public Clock {
 public:
  MonotonicTime Now() const override { return MonotonicTime(std::chrono::steady_clock::now().time_since_epoch()); }
  WallTime WallNow() const override { return {}; }
};

// The answer's length, or why there is none.
StatusOr<size_t> Ask(std::string_view text, std::shared_ptr<const MemoryView> view, Duration timeout = seconds(60)) {
  const RealClock clock;
  QueryLimits limits;
  limits.memory_bytes_max = kMemory;
  limits.clock = &clock;
  limits.deadline = clock.Now() + timeout;
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, {}));
  QR_ASSIGN_OR_RETURN(auto running, StartQuery(std::move(query), std::move(view), ResultFormat::kCsv, limits));
  size_t bytes = 0;
  while (!running->done()) {
    QR_ASSIGN_OR_RETURN(const std::string piece, running->NextPiece(64 << 10));
    bytes += piece.size();
  }
  return bytes;
}

void ExpectExhausted(const std::string& text) {
  const auto answer = Ask(text, Dense(4));
  EXPECT_EQ(answer.status().code(), absl::StatusCode::kResourceExhausted) << ToString(answer.status()) << "\n" << text.substr(0, 200);
}

TEST(HostileTest, TextsThatGrow) {
  const std::string many(100, 'a');
  std::string replaced = "'a'";
  for (int i = 0; i < 8; ++i) replaced = StrCat("REPLACE(", replaced, ", 'a', '", many, "')");
  ExpectExhausted(StrCat("SELECT (STRLEN(", replaced, ") AS ?n) {}"));
  std::string groups = "'a'";
  for (int i = 0; i < 8; ++i) groups = StrCat("REPLACE(", groups, ", '^.+$', '", Repeat("$0", 100), "')");
  ExpectExhausted(StrCat("SELECT (STRLEN(", groups, ") AS ?n) {}"));
  std::string doubled = "SELECT (STRLEN(?x60) AS ?n) { BIND('aaaaaaaaaaaaaaaa' AS ?x0)";
  for (int i = 1; i <= 60; ++i) StrAppend(&doubled, " BIND(CONCAT(?x", i - 1, ", ?x", i - 1, ") AS ?x", i, ")");
  ExpectExhausted(doubled + " }");
  // Many times one that is long already, within one call.
  ExpectExhausted(StrCat("SELECT (STRLEN(CONCAT(?x", Repeat(", ?x", 10'000), ")) AS ?n) { BIND(REPLACE(REPLACE('", many, "', 'a', '", many,
                         "'), 'a', '", many, "') AS ?x) }"));
  ExpectExhausted(StrCat("SELECT (GROUP_CONCAT(?x; separator='", many, "') AS ?n) { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i . ?j ?k ?l . ?m ?n1 ?o BIND('", many, many,
                         "' AS ?x) }"));
}

TEST(HostileTest, NumbersWithoutEnd) {
  const auto view = Dense(3);
  const std::string most = "18446744073709551615";
  EXPECT_EQ(*Ask("SELECT ?s { ?s ?p ?o } ORDER BY ?s LIMIT " + most, view), *Ask("SELECT ?s { ?s ?p ?o }", view));
  EXPECT_EQ(*Ask(StrCat("SELECT ?s { ?s ?p ?o } ORDER BY ?s LIMIT ", most, " OFFSET ", most), view), 3u) << "the header alone";
  EXPECT_EQ(*Ask(StrCat("SELECT ?s { ?s ?p ?o } LIMIT ", most, " OFFSET 1"), view), *Ask("SELECT ?s { ?s ?p ?o } OFFSET 1", view));
  for (const std::string word : {"LIMIT ", "OFFSET "}) {
    const Status status = Ask(StrCat("SELECT ?s { ?s ?p ?o } ", word, most, "0"), view).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << ToString(status);
  }
  // Errors of the expression: no value, and a row all the same.
  const std::string digits(100'000, '9');
  for (const std::string& expression : {StrCat(digits, " * ", digits), StrCat("SUBSTR('abc', ", digits, ")"), StrCat("SUBSTR('abc', 1, 1e300)"),
                                        StrCat("xsd:integer('", digits, "')"), StrCat("ROUND(", digits, ".", digits, ")")}) {
    const auto answer = Ask(StrCat("PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> SELECT (", expression, " AS ?x) {}"), view);
    EXPECT_TRUE(answer.ok()) << ToString(answer.status()) << "\n" << expression.substr(0, 50);
  }
}

TEST(HostileTest, RegularExpressions) {
  const std::string long_text(100'000, 'a');
  for (const std::string pattern : {"(a*)*b", "(a|a)*b", "(a|aa)+$b", "(.*)(.*)(.*)(.*)(.*)b"}) {
    const auto answer = Ask(StrCat("SELECT (REGEX('", long_text, "', '", pattern, "') AS ?x) {}"), Dense(1));
    EXPECT_TRUE(answer.ok()) << pattern << ": " << ToString(answer.status());
  }
  // Patterns that are too large themselves: refused, or no value.
  for (const std::string& pattern : {Repeat("(", 100'000) + Repeat(")", 100'000), Repeat("(", 900) + "a" + Repeat("{9})", 900),
                                     std::string("((((a{100}){100}){100}){100}){100}"), Repeat("[a-z]|", 100'000)}) {
    const auto answer = Ask(StrCat("SELECT (REGEX('aaaa', '", pattern, "') AS ?x) {}"), Dense(1));
    EXPECT_TRUE(answer.ok() || answer.status().code() == absl::StatusCode::kResourceExhausted) << pattern.substr(0, 30) << ": " << ToString(answer.status());
  }
}

// Without a deadline each would take hours, or for ever.
TEST(HostileTest, TheDeadlineIsFeltEverywhere) {
  const auto dense = Dense(60);
  const std::string steps = Repeat("<p:p>/", 450) + "<p:p>";
  std::string nested = "<p:p>";
  for (int i = 0; i < 60; ++i) nested = StrCat("(", nested, "/<p:p>*)*");
  for (const std::string& text : {
           StrCat("SELECT * { ?a (", steps, ") ?b . ?b (", steps, ") ?c . ?c (", steps, ") ?d }"),
           StrCat("SELECT * { <n:1> ", nested, " ?b }"),
           StrCat("SELECT (COUNT(*) AS ?n) { ?a !<p:q>* ?b . ?c <p:p>+ ?d . ?e ^<p:p>* ?f }"),
           std::string("SELECT (COUNT(*) AS ?n) { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i . ?j ?k ?l }"),
           std::string("SELECT * { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i FILTER(CONCAT(STR(?a), STR(?d), STR(?g)) = 'never') }"),
           std::string("SELECT * { ?a ?b ?c FILTER NOT EXISTS { ?d ?e ?f . ?g ?h ?i . ?j ?k ?a2 FILTER(CONCAT(STR(?d), STR(?g), STR(?j)) = STR(?a)) } }"),
           std::string("SELECT * { ?a ?b ?c MINUS { ?a ?e ?f . ?g ?h ?i . ?j ?k ?l FILTER(CONCAT(STR(?a), STR(?g), STR(?j)) = 'never') } }"),
           std::string("SELECT * { ?a ?b ?c OPTIONAL { ?d ?e ?f . ?g ?h ?i FILTER(STR(?d) = CONCAT(STR(?a), 'x')) } }"),
       }) {
    const auto answer = Ask(text, dense, milliseconds(300));
    const auto code = answer.status().code();  // What is held on the way may be too much before.
    EXPECT_TRUE(code == absl::StatusCode::kDeadlineExceeded || code == absl::StatusCode::kResourceExhausted)
        << ToString(answer.status()) << "\n" << text.substr(0, 120);
  }
}

// The same rows, but they must be held.
TEST(HostileTest, WhatIsHeldIsCounted) {
  const auto dense = Dense(60);
  for (const std::string text : {"SELECT * { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i } ORDER BY ?a", "SELECT DISTINCT * { ?a ?b ?c . ?d ?e ?f }",
                                 "SELECT ?a ?d (COUNT(*) AS ?n) { ?a ?b ?c . ?d ?e ?f } GROUP BY ?a ?b ?c ?d ?e ?f"}) {
    const auto answer = Ask(text, dense, seconds(100));
    EXPECT_EQ(answer.status().code(), absl::StatusCode::kResourceExhausted) << ToString(answer.status()) << "\n" << text;
  }
}

// A cycle is walked once, however many ways lead around it.
TEST(HostileTest, PathsOverADenseGraphEnd) {
  EXPECT_EQ(*Ask("SELECT (COUNT(*) AS ?n) { ?a <p:p>* ?b }", Dense(40)), std::string("n\r\n1600\r\n").size());
  EXPECT_EQ(*Ask("SELECT (COUNT(*) AS ?n) { <n:0> (<p:p>/<p:p>/<p:p>)+ ?b }", Dense(40)), std::string("n\r\n40\r\n").size());
}

}  // namespace
}  // namespace quadraft::sparql
