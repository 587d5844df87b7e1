// Evaluates the expressions in the folder testdata. Each line has one of these forms:
//
//   fn:round(2.5) => 3 decimal    The lexical form, then the XSD datatype or the language tag.
//   fn:round("a") => error        An expression error.
//   math:log(2) ~> 0.693...       An xsd:double, to within four units in the last place.
#include <atomic>
#include <fstream>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/strings.h"
#include "gtest/gtest.h"
#include "sparql/functions/expression.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kPrologue =
    "PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> "
    "PREFIX qr: <urn:quadraft:> "
    "PREFIX fn: <http://www.w3.org/2005/xpath-functions#> "
    "PREFIX math: <http://www.w3.org/2005/xpath-functions/math#> ";

StatusOr<Value> ValueOfText(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const Query query,
                      ParseQuery(StrCat(kPrologue, "ASK { FILTER(", text, ") }"), {}));
  const Pattern* filter = query.pattern.get();
  while (filter->condition == nullptr) filter = filter->children.at(0).get();
  QueryLimits limits;
  limits.now.unix_us = 1'000'000'000'250'000;
  ExecContext context(MemoryView::Of({}), limits);
  EvaluationEnvironment env(&context);
  QR_ASSIGN_OR_RETURN(const auto bound, BoundExpression::Bind(*filter->condition, {.env = &env}));
  Value value = bound->Evaluate({.rows = 1}, 0);
  QR_RETURN_IF_ERROR(env.status());
  return value;
}

std::string Describe(const Value& value) {
  if (value.is_error()) return "error";
  if (value.kind == ValueKind::kLangString) return StrCat(value.text, " @", value.extra);
  return StrCat(LexicalForm(value), " ", DatatypeOf(value).substr(rdf::kXsd.size()));
}

void CheckLine(const std::string& line) {
  SCOPED_TRACE(line);
  const size_t approximate = line.find(" ~> ");
  const size_t arrow = approximate != std::string::npos ? approximate : line.find(" => ");
  ASSERT_NE(arrow, std::string::npos);
  const std::string expected = line.substr(arrow + 4);
  const StatusOr<Value> value = ValueOfText(line.substr(0, arrow));
  ASSERT_TRUE(value.ok()) << ToString(value.status());
  if (arrow != approximate) {
    EXPECT_EQ(Describe(*value), expected);
    return;
  }
  ASSERT_EQ(value->kind, ValueKind::kDouble);
  EXPECT_DOUBLE_EQ(value->floating(),
                   ParseDouble(expected).value_or(std::numeric_limits<double>::quiet_NaN()));
}

void CheckFile(std::string_view name) {
  std::ifstream file(StrCat("sparql/functions/testdata/", name));
  int cases = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    CheckLine(line);
    ++cases;
  }
  EXPECT_GT(cases, 0) << name;
}

TEST(XpathTest, Casts) { CheckFile("casts.txt"); }
TEST(XpathTest, NumbersAndBooleans) { CheckFile("numbers.txt"); }
TEST(XpathTest, Strings) { CheckFile("strings.txt"); }
TEST(XpathTest, Text) { CheckFile("text.txt"); }
TEST(XpathTest, DatesAndDurations) { CheckFile("dates.txt"); }
TEST(XpathTest, Vectors) { CheckFile("vectors.txt"); }

TEST(XpathTest, KeptVectorsAreNeverMistakenForEachOther) {
  ExecContext context(MemoryView::Of({}), {});
  EvaluationEnvironment env(&context);
  const auto vector_of = [](int x) {
    return ValueFromTerm(rdf::Term::Literal(StrCat("[", x, ", 1]"), "urn:quadraft:vector"));
  };
  const Value constant = vector_of(2);
  for (int i = 0; i < 500; ++i) {
    const Value row = vector_of(i % 100);
    const std::vector<const Value*> args = {&row, &constant};
    const Value dot = FindFunction("urn:quadraft:dot")->evaluate(env, FunctionArguments(args));
    ASSERT_EQ(dot.floating(), 2 * (i % 100) + 1);
  }
}

TEST(XpathTest, RefusesCallsThatCannotSucceed) {
  EXPECT_TRUE(absl::IsInvalidArgument(ValueOfText("math:pow(2)").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(ValueOfText("fn:matches('a', '[a')").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(ValueOfText("fn:replace('a', 'a*', 'b')").status()));
  EXPECT_TRUE(absl::IsUnimplemented(ValueOfText("fn:tokenize('a b')").status()));
}

TEST(XpathTest, ArgumentsMustBeGrouped) {
  const auto parse = [](std::string_view call) {
    return ParseQuery(StrCat(kPrologue, "SELECT (", call, " AS ?x) { ?s ?p ?o } GROUP BY ?s"), {});
  };
  EXPECT_TRUE(parse("math:sqrt(SUM(?o))").ok());
  EXPECT_TRUE(absl::IsInvalidArgument(parse("math:sqrt(?o)").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(parse("fn:abs(?o)").status()));
}

// Calls fn:`name` with `text` as each of its arguments, and returns what stopped the query.
Status StatusOfCall(std::string_view name, const Value& text, const QueryLimits& limits) {
  ExecContext context(MemoryView::Of({}), limits);
  EvaluationEnvironment env(&context);
  const FunctionRow* row = FindFunction(StrCat("http://www.w3.org/2005/xpath-functions#", name));
  if (row == nullptr) return Unimplemented(name);
  const std::vector<const Value*> args(static_cast<size_t>(row->arity_min), &text);
  const Value result = row->evaluate(env, FunctionArguments(args));
  EXPECT_EQ(result.is_error(), !env.status().ok()) << name;
  return env.status();
}

TEST(XpathTest, LongTextsFeelCancellationAndTheMemoryLimit) {
  const Value text = Value::String(std::string(2 * kWorkPerLook, 'a'));
  const std::atomic<bool> cancelled = true;
  for (const std::string_view name :
       {"concat", "normalize-space", "translate", "iri-to-uri", "escape-html-uri"}) {
    EXPECT_TRUE(absl::IsCancelled(StatusOfCall(name, text, {.cancelled = &cancelled}))) << name;
  }
  EXPECT_TRUE(
      absl::IsResourceExhausted(StatusOfCall("translate", text, {.memory_bytes_max = 1 << 20})));
}

}  // namespace
}  // namespace quadraft::sparql
