// Tests the readers of definitions, parameters and triggers.
#include "node/saga/definition.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/env/random.h"
#include "node/base/json_value.h"
#include "node/saga/trigger.h"

namespace quadraft::node::saga {
namespace {

constexpr std::string_view kOrderDefinition = R"({"steps": [
  {"name": "charge", "after": ["reserve"], "do": {"post": "http://shop/charge"},
   "undo": {"update": "INSERT { $item <urn:refund> $receipt } WHERE {}"}, "timeout": 5},
  {"name": "reserve", "require": "ASK { $item <urn:stock> ?n FILTER(?n >= $count) }",
   "do": {"update": "INSERT { $item <urn:note> '$price' } WHERE {} # $comment"}}]})";

std::string StepsJson(std::string_view steps) { return StrCat(R"({"steps": [)", steps, "]}"); }

std::string PostingStep(std::string_view name, std::string_view more = {}) {
  return StrCat(R"({"name": ")", name, R"(", "do": {"post": "http://shop/"})", more, "}");
}

void ExpectInvalid(const Status& status, std::string_view part) {
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << part;
  EXPECT_NE(Message(status).find(part), std::string::npos) << Message(status);
}

TEST(SagaDefinitionTest, ReadsStepsInAnyOrderAndFindsTheParametersThatTheyNeed) {
  const StatusOr<Definition> order = ParseDefinition(kOrderDefinition);
  ASSERT_TRUE(order.ok()) << ToString(order.status());
  const Step &charge = order->steps[0], &reserve = order->steps[1];
  EXPECT_EQ(charge.after, std::vector<size_t>{1});
  EXPECT_EQ(charge.timeout, seconds(5));
  EXPECT_EQ(charge.forward.kind, Action::Kind::kCall);
  EXPECT_EQ(charge.undo.needs, (std::set<std::string>{"item", "receipt"}));
  EXPECT_EQ(reserve.forward.needs, (std::set<std::string>{"count", "item"}));
  EXPECT_EQ(reserve.undo.kind, Action::Kind::kNone);
  EXPECT_EQ(reserve.timeout, kStepTimeoutDefault);

  // The receipt may come from the answer to the call, and the count may not.
  EXPECT_TRUE(CheckNeedsAtStart(*order, {{"item", ""}, {"count", ""}}).ok());
  ExpectInvalid(CheckNeedsAtStart(*order, {{"item", ""}}), "step 'reserve': it uses $count");
}

TEST(SagaDefinitionTest, AParameterMustFitItsPlaceInATemplate) {
  const Definition definition = *ParseDefinition(StepsJson(
      PostingStep("a", R"(, "undo": {"update": "DELETE { GRAPH $g { $s $p $o } } WHERE {}"})")));
  const auto check = [&](std::string_view json) {
    return CheckNeedsAtStart(definition, *ParseParameters(json));
  };
  EXPECT_TRUE(check(R"({"s": "_:b", "p": "<urn:p>", "o": "text", "g": "<urn:g>"})").ok());
  ExpectInvalid(check(R"({"s": "urn:s"})"), "the parameter s stands as a subject");
  ExpectInvalid(check(R"({"g": 7})"), "the parameter g stands as a subject or a graph");
  ExpectInvalid(check(R"({"p": "_:b"})"), "the parameter p stands as a predicate");
}

TEST(SagaDefinitionTest, ErrorsSayWhereAndWhat) {
  const std::vector<std::pair<std::string, std::string_view>> cases = {
      {"{\n \"steps\": [,]}", "line 2, column 12"},
      {"", "found the end"},
      {std::string("{}\0{", 4), "zero byte"},
      {"{\"steps\": \"\xff\"}", "not UTF-8"},
      {"[]", "expected a JSON object"},
      {R"({"step": []})", "expected one of steps"},
      {R"({"steps": [], "steps": []})", "appears twice"},
      {StepsJson(""), "1 to 64 steps"},
      {std::string(100, '['), "levels deep"},
      {std::string(kDefinitionBytesMax + 1, ' '), "may have 61440"},
      {StepsJson(R"({"do": {}})"), "step 1: the name of a step"},
      {StepsJson(PostingStep("a b")), "found 'a b'"},
      {StepsJson(PostingStep("a") + "," + PostingStep("a")), "step 2: an earlier step"},
      {StepsJson(R"({"name": "a"})"), "step 'a': the member \"do\" is missing"},
      {StepsJson(PostingStep("a", R"(, "undo": {})")), "\"undo\": expected either"},
      {StepsJson(PostingStep("a", R"(, "undo": {"post": "/x"})")), "expected an absolute URL"},
      {StepsJson(PostingStep("a", R"(, "undo": {"update": "INSERT"})")), "line 1, column 7"},
      {StepsJson(PostingStep("a", R"(, "undo": {"update": "LOAD <urn:a>"})")), "LOAD or SERVICE"},
      {StepsJson(PostingStep("a", R"(, "require": "SELECT * {}")")), "expected an ASK query"},
      {StepsJson(PostingStep("a", R"(, "require": "ASK { SERVICE <urn:a> {} }")")), "SERVICE"},
      {StepsJson(PostingStep("a", R"(, "timeout": 1.5)")), "whole number of seconds"},
      {StepsJson(PostingStep("a", R"(, "timeout": 86401)")), "from 1 to 86400"},
      {StepsJson(PostingStep("a", R"(, "after": "b")")), "must be an array"},
      {StepsJson(PostingStep("a", R"(, "after": ["b"])")), "'b', which is no step"},
      {StepsJson(PostingStep("a", R"(, "after": ["a"])")), "cycle: a after a"},
      {StepsJson(PostingStep("a", R"(, "after": ["b"])") + "," +
                 PostingStep("b", R"(, "after": ["c"])") + "," +
                 PostingStep("c", R"(, "after": ["b"])")),
       "cycle: b after c after b"}};
  for (const auto& [json, part] : cases) ExpectInvalid(ParseDefinition(json).status(), part);
}

TEST(SagaDefinitionTest, TakesTheLongestChainAndNoMore) {
  std::string steps = PostingStep("s0");
  for (size_t i = 1; i < kStepsMax; ++i)
    steps =
        StrCat(PostingStep(StrCat("s", i), StrCat(R"(, "after": ["s)", i - 1, "\"]")), ",", steps);
  EXPECT_TRUE(ParseDefinition(StepsJson(steps)).ok());
  ExpectInvalid(ParseDefinition(StepsJson(steps + "," + PostingStep("t"))).status(), "64 steps");
}

TEST(SagaDefinitionTest, DamagedDefinitionsAreReadOrRefused) {
  Random random(1);
  int read = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string text(kOrderDefinition);
    const size_t at = random.Below(text.size());
    const size_t removed = random.Below(4);
    const size_t from = random.Below(text.size());
    text.replace(at, removed, text.substr(from, random.Below(12)));
    const Status status = ParseDefinition(text).status();
    EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << text;
    read += status.ok() ? 1 : 0;
  }
  EXPECT_GT(read, 20);
}

TEST(SagaParametersTest, JsonBecomesTermsAndComesBackUnchanged) {
  const std::string json =
      R"({"a": "<urn:a>", "b": "plain } text", "c": "\"Faust\"@de", "d": 19.90, "e": 1e3, )"
      R"("f": 123456789012345678901234567890, "g": true, "h": "\"<b>\"", "i": "_:x", "j": "", )"
      R"("k": "\"007\"^^<http://www.w3.org/2001/XMLSchema#integer>", "l": "17"})";
  const StatusOr<Parameters> parameters = ParseParameters(json);
  ASSERT_TRUE(parameters.ok()) << ToString(parameters.status());
  EXPECT_EQ(ParametersJson(*parameters), json);
  const auto term = [&](size_t i) { return *TermOfText((*parameters)[i].value); };
  EXPECT_EQ(term(0), rdf::Term::Iri("urn:a"));
  EXPECT_EQ(term(1), rdf::Term::Literal("plain } text"));
  EXPECT_EQ(term(3), rdf::Term::Literal("19.90", rdf::kXsdDecimal));
  EXPECT_EQ(term(4), rdf::Term::Literal("1e3", rdf::kXsdDouble));
  EXPECT_EQ(term(5), rdf::Term::Literal("123456789012345678901234567890", rdf::kXsdInteger));
  EXPECT_EQ(term(7), rdf::Term::Literal("<b>"));
}

TEST(SagaParametersTest, AStartIsStrictAndAnAnswerIsNot) {
  ExpectInvalid(ParseParameters("[1]").status(), "must be a JSON object");
  ExpectInvalid(ParseParameters(R"({"a-b": 1})").status(), "'a-b': a name has");
  ExpectInvalid(ParseParameters(R"({"a": null})").status(), "expected a string");
  ExpectInvalid(ParseParameters(R"({"a": "<urn:a> } ; DROP ALL"})").status(), "as in N-Triples");
  const std::string long_text(kParameterBytesMax, 'x');
  ExpectInvalid(ParseParameters(StrCat(R"({"a": ")", long_text, "\"}")).status(), "may have 128");
  EXPECT_EQ(ParametersJson(ParametersInAnswer(R"({"id": 7, "a-b": 1, "card": {"n": 1}})")),
            R"({"id": 7})");
  EXPECT_EQ(ParametersInAnswer(R"({"note": "<b>thanks</b>"})"),
            (Parameters{{"note", R"("<b>thanks</b>")"}}));
  EXPECT_TRUE(ParametersInAnswer("OK").empty());
}

TEST(SagaTriggerTest, APatternNeedsOneValidTerm) {
  EXPECT_TRUE(ParseTrigger(R"({"saga": "a", "object": "\"x\"", "graph": "default"})").ok());
  ExpectInvalid(ParseTrigger(R"({"saga": "a"})").status(), "needs a subject");
  ExpectInvalid(ParseTrigger(R"({"subject": "<urn:a>"})").status(), "the name of a saga");
  ExpectInvalid(ParseTrigger(R"({"saga": "a", "subject": "urn:a"})").status(),
                "\"subject\": found");
  // A literal is how the store names an internal graph.
  ExpectInvalid(
      ParseTrigger(R"({"saga": "a", "graph": "\"urn:quadraft:internal:sagas\""})").status(),
      "expected an IRI");
}

}  // namespace
}  // namespace quadraft::node::saga
