// A filter that is found by hashing, by a join or by skipping in an index lets through what it does
// when it is evaluated row by row: inside IF nothing of it is recognised.
#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/exec/equality_keys.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sparql {
namespace {

rdf::Term Typed(std::string_view text, std::string_view type) {
  return rdf::Term::Literal(std::string(text), StrCat(rdf::kXsd, type));
}

// Values of every kind that `=` knows, many of them equal without being the same term.
std::vector<rdf::Term> Values() {
  const rdf::Term one = Typed("1", "integer"), predicate = rdf::Term::Iri("e:p");
  std::vector<rdf::Term> values = {one,
                                   Typed("1.0", "decimal"),
                                   Typed("1", "double"),
                                   Typed("1.0E0", "double"),
                                   Typed("1", "float"),
                                   Typed("01", "byte"),
                                   Typed("0.1", "decimal"),
                                   Typed("0.1", "float"),
                                   Typed("0.1", "double"),
                                   Typed("0", "integer"),
                                   Typed("-0", "double"),
                                   Typed("NaN", "double"),
                                   Typed("NaN", "float"),
                                   Typed("INF", "double"),
                                   Typed("INF", "float"),
                                   Typed("1e300", "double"),
                                   Typed("16777217", "integer"),
                                   Typed("16777216", "float"),
                                   Typed("16777217", "double"),
                                   Typed("1700000000001", "integer"),
                                   Typed("1700000000002", "integer"),
                                   Typed("1700000000001.0", "decimal"),
                                   Typed("1.7e12", "float"),
                                   Typed("1152921504606846977", "integer"),
                                   Typed("1152921504606846976", "double"),
                                   Typed("true", "boolean"),
                                   Typed("1", "boolean"),
                                   Typed("false", "boolean"),
                                   Typed("maybe", "boolean"),
                                   Typed("x", "integer"),
                                   Typed("2020-01-01T12:00:00Z", "dateTime"),
                                   Typed("2020-01-01T13:00:00+01:00", "dateTime"),
                                   Typed("2020-01-01T12:00:00", "dateTime"),
                                   Typed("2020-01-01T12:00:00.5Z", "dateTime"),
                                   Typed("2020-01-01", "date"),
                                   Typed("2020-01-01Z", "date"),
                                   Typed("2020-01-02", "date"),
                                   rdf::Term::Literal("1"),
                                   rdf::Term::Literal("a"),
                                   rdf::Term::Literal("A"),
                                   rdf::Term::Literal("a", {}, "en"),
                                   rdf::Term::Literal("a", {}, "de"),
                                   rdf::Term::Literal(""),
                                   rdf::Term::Iri("e:a"),
                                   rdf::Term::Iri("e:b"),
                                   rdf::Term::Literal("e:a"),
                                   rdf::Term::Literal("a", "e:type"),
                                   rdf::Term::Literal("1", "e:type"),
                                   Typed("2020", "gYear"),
                                   rdf::Term::Triple(predicate, predicate, one),
                                   rdf::Term::Triple(predicate, predicate, Typed("1.0", "decimal")),
                                   rdf::Term::Triple(predicate, predicate, Typed("2", "integer"))};
  for (int i = -3; i < 30; ++i) values.push_back(Typed(StrCat(i), "integer"));
  return values;
}

TEST(EqualityKeysTest, EqualValuesHaveEqualKeys) {
  size_t equal = 0, together = 0;
  for (const rdf::Term& first : Values()) {
    for (const rdf::Term& second : Values()) {
      const Value a = ValueFromTerm(first), b = ValueFromTerm(second);
      const EqualityKey left = KeyOf(a), right = KeyOf(b);
      const bool agree = left.rough == right.rough &&
                         (left.fine == right.fine || left.fine == kNoTerm || right.fine == kNoTerm);
      if (ValuesEqual(a, b) == true) {
        ++equal;
        EXPECT_TRUE(agree) << first.value << " and " << second.value;
      }
      together += agree;
    }
  }
  EXPECT_GT(equal, Values().size());
  EXPECT_LT(together, equal + equal / 4) << "too many pairs are left for the condition";
}

std::shared_ptr<const MemoryView> Data() {
  static const auto view = [] {
    std::vector<rdf::Quad> quads;
    int number = 0;
    for (const rdf::Term& value : Values()) {
      const rdf::Term node = rdf::Term::Iri(StrCat("n:", number++));
      quads.push_back({node, rdf::Term::Iri("p:v"), value, {}});
      quads.push_back({node, rdf::Term::Iri(number % 2 == 0 ? "p:even" : "p:odd"), value, {}});
    }
    // Ranges are skipped only where there is more than a batch.
    for (int i = 0; i < 5000; ++i)
      quads.push_back({rdf::Term::Iri(StrCat("m:", i)),
                       rdf::Term::Iri("p:many"),
                       Typed(StrCat(i / 3 - 500), "integer"),
                       {}});
    for (const rdf::Term& value : Values())
      quads.push_back({rdf::Term::Iri("m:0"), rdf::Term::Iri("p:many"), value, {}});
    return MemoryView::Of(std::move(quads));
  }();
  return view;
}

std::vector<std::string> Answer(const std::string& text, const QueryLimits& limits = {}) {
  auto query = ParseQuery(text, {});
  EXPECT_TRUE(query.ok()) << text << ToString(query.status());
  if (!query.ok()) return {};
  auto running = StartQuery(*std::move(query), Data(), ResultFormat::kTsv, limits);
  EXPECT_TRUE(running.ok()) << text << ToString(running.status());
  std::string answer;
  while (running.ok() && !(*running)->done()) {
    const auto piece = (*running)->NextPiece(64 << 10);
    EXPECT_TRUE(piece.ok()) << text << ToString(piece.status());
    if (!piece.ok()) return {};
    answer += *piece;
  }
  std::vector<std::string> lines;
  for (size_t at = 0; at < answer.size();) {
    const size_t end = std::min(answer.find('\n', at), answer.size());
    lines.push_back(answer.substr(at, end - at));
    at = end + 1;
  }
  std::sort(lines.begin(), lines.end());
  return lines;
}

// `has_rows`: whether the condition lets anything through.
void ExpectSame(const std::string& pattern, const std::string& condition, bool has_rows = true) {
  const auto expected =
      Answer(StrCat("SELECT * { ", pattern, " FILTER(IF(", condition, ", true, false)) }"));
  ASSERT_FALSE(expected.empty()) << condition;
  EXPECT_EQ(expected.size() > 1, has_rows) << condition;  // One line is the header.
  EXPECT_EQ(Answer(StrCat("SELECT * { ", pattern, " FILTER(", condition, ") }")), expected)
      << pattern << condition;
  SpillDisk disk;
  EXPECT_EQ(
      Answer(StrCat("SELECT * { ", pattern, " FILTER(", condition, ") }"), disk.SpillAtOnce()),
      expected)
      << "on disk: " << pattern << condition;
}

TEST(PlainFilterTest, EqualityJoins) {
  const std::string two = "?a <p:v> ?x . ?b <p:v> ?y";
  for (const char* condition : {"?x = ?y", "STR(?x) = STR(?y)", "LCASE(?x) = LCASE(?y)",
                                "SAMETERM(?x, ?y)", "sameTerm(STR(?x), STR(?y))", "?x + 1 = ?y",
                                "<http://www.w3.org/2001/XMLSchema#integer>(?x) = ?y",
                                "IRI(STR(?x)) = ?y", "COALESCE(?x + 0, STR(?x)) = COALESCE(?y, 1)",
                                "DATATYPE(?x) = DATATYPE(?y) && STR(?x) = STR(?y)",
                                "?x = ?y && ?a != ?b", "BOUND(?x) = (?y = 1)"}) {
    ExpectSame(two, condition);
  }
  // Where ?z may be unbound, and where another part binds it.
  ExpectSame("?a <p:v> ?x OPTIONAL { ?a <p:even> ?z } ?b <p:odd> ?y", "COALESCE(?z, ?x) = ?y");
  ExpectSame("{ ?a <p:v> ?x OPTIONAL { ?a <p:even> ?z } } { ?b <p:odd> ?y } { ?c <p:even> ?z }",
             "COALESCE(?z, ?x) = ?y");
}

TEST(PlainFilterTest, EqualityInOptional) {
  for (const char* condition : {"?x = ?y", "STR(?x) = STR(?y)", "COALESCE(?z, ?x) = ?y"}) {
    const std::string before =
        "SELECT * { ?a <p:v> ?x OPTIONAL { ?a <p:even> ?z } OPTIONAL { ?b <p:odd> ?y FILTER(";
    EXPECT_EQ(Answer(StrCat(before, condition, ") } }")),
              Answer(StrCat(before, "IF(", condition, ", true, false)) } }")))
        << condition;
  }
}

TEST(PlainFilterTest, Lists) {
  const std::string names = "<e:a>, 'a', <e:c>, <n:3>, '1', '', 'A', <e:b>, <e:a>";
  const std::string numbers = "1, 2.0, 3e0, 4, 5, 6, 7, 8, 16777217, 9";
  const std::string mixed =
      numbers +
      ", 'a'@en, true, '2020-01-01T12:00:00Z'^^<http://www.w3.org/2001/XMLSchema#dateTime>, <e:a>, "
      "'a'^^<e:type>";
  for (const std::string& list : {names, numbers, mixed}) {
    for (const char* form : {"?x IN (", "?x NOT IN ("})
      ExpectSame("?a <p:v> ?x", StrCat(form, list, ")"));
    // No string is a number, and a comparison with a literal of an unknown type is an error.
    ExpectSame("?a <p:v> ?x", StrCat("STR(?x) IN (", list, ")"), list == names);
    ExpectSame("?a <p:v> ?x", StrCat("?x + 1 IN (", list, ")"), list != names);
    ExpectSame("?a <p:v> ?x", StrCat("?x + 1 NOT IN (", list, ")"), list != mixed);
    ExpectSame("?a <p:v> ?x OPTIONAL { ?a <p:even> ?z }", StrCat("?z IN (", list, ")"));
    ExpectSame("?a <p:v> ?x OPTIONAL { ?a <p:even> ?z }", StrCat("?z NOT IN (", list, ")"));
  }
  ExpectSame("?a <p:v> ?x", "?x = <e:a> || ?x IN ('a', 'A') || 'e:a' = ?x");
  ExpectSame("?a <p:v> ?x . ?b <p:even> ?x", "?a IN (<n:1>, <n:2>, <n:3>) && ?b IN (<n:1>, <n:2>)");
}

TEST(PlainFilterTest, Ranges) {
  for (const char* condition :
       {"?x >= 100 && ?x < 110", "?x > 100.5 && ?x <= 103.5", "3 > ?x && ?x >= -2.5", "?x = 7",
        "?x = 7e0", "?x > 1160", "?x < -498", "?x >= 1e30", "?x < 1e30 && ?x > 1100",
        "?x > 16777216 ", "?x >= 1152921504606846976", "?x < -1152921504606846976 || ?x = 3"}) {
    ExpectSame("?a <p:many> ?x", condition);
  }
  for (const char* condition : {"?x = 7.5", "?x > 5 && ?x < 5"}) {
    ExpectSame("?a <p:many> ?x", condition, /*has_rows=*/false);
  }
}

}  // namespace
}  // namespace quadraft::sparql
