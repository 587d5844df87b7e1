// Tests the anonymizer together with its rules and its coarsening.
#include "core/privacy/anonymizer.h"

#include <gtest/gtest.h>

#include "core/rdf/testing.h"

namespace quadraft::privacy {
namespace {

std::vector<rdf::Quad> Anonymized(std::string_view rules, std::string_view trig, char key = 'k') {
  const StatusOr<ExportRules> parsed = ParseExportRules(StrCat("prefix : <urn:x:>\n", rules));
  EXPECT_EQ(parsed.status(), OkStatus());
  Anonymizer anonymizer(parsed.value_or(ExportRules()),
                        crypto::Key::FromSecret(std::string(crypto::kKeyBytes, key)));
  const rdf::Parsed source = rdf::Parse(StrCat("PREFIX : <urn:x:> ", trig), rdf::Syntax::kTriG, {});
  EXPECT_EQ(source.status, OkStatus());
  std::vector<rdf::Quad> quads;
  for (const rdf::Quad& quad : source.quads) {
    if (const std::optional<rdf::Quad> made = *anonymizer.Add(quad)) quads.push_back(*made);
  }
  anonymizer.Finish();
  std::erase_if(quads, [&](const rdf::Quad& quad) { return anonymizer.IsSuppressed(quad); });
  return quads;
}

TEST(AnonymizerTest, NoSourceTermPassesInAnyPosition) {
  const std::vector<rdf::Quad> quads = Anonymized(
      ":knows keep\n:mail hash\n:n round 10",
      ":secret1 :knows :secret2, _:secret3 ; :mail 'secret4' ; :secret5 1 ; :n 'secret6' . "
      ":secret7 { :secret2 :knows <<( :secret1 :mail 'secret4' )>>, <<( :a :secret5 1 )>> }");
  ASSERT_EQ(quads.size(), 4u);
  EXPECT_EQ(rdf::Write(quads).find("secret"), std::string::npos) << rdf::Write(quads);
  EXPECT_EQ(quads[0].object, quads[3].subject);
  EXPECT_EQ(quads[3].object,
            rdf::Term::Triple(quads[2].subject, quads[2].predicate, quads[2].object));
  EXPECT_TRUE(quads[0].graph.is_default_graph());
  EXPECT_TRUE(quads[1].object.is_blank());
}

TEST(AnonymizerTest, PublicIrisStayUnlessTheRuleHashesThem) {
  const std::vector<rdf::Quad> quads =
      Anonymized("public :pub\n:p keep\n:q hash", ":pubG { :pubS :p :pubO, 'x'@en ; :q :pubO }");
  ASSERT_EQ(quads.size(), 3u);
  EXPECT_EQ(rdf::Write({quads[0], quads[1]}),
            "<urn:x:pubS> <urn:x:p> <urn:x:pubO> <urn:x:pubG> .\n"
            "<urn:x:pubS> <urn:x:p> \"x\"@en <urn:x:pubG> .\n");
  EXPECT_TRUE(quads[2].object.value.starts_with(kPseudonymPrefix));
}

TEST(AnonymizerTest, PseudonymsDependOnTheKey) {
  EXPECT_EQ(Anonymized(":p hash", ":a :p 1 ."), Anonymized(":p hash", ":a :p 1 ."));
  EXPECT_NE(Anonymized(":p hash", ":a :p 1 ."), Anonymized(":p hash", ":a :p 1 .", 'x'));
}

TEST(AnonymizerTest, SuppressesSmallGroupsWithAllThatNamesThem) {
  constexpr std::string_view kRules = "public :\nk 2\n:age round 10 identifying\n:p keep";
  // Two values in one bucket count once, and a value inside a triple term counts.
  EXPECT_EQ(rdf::Write(Anonymized(kRules,
                                  ":a :age 31, 32 . :b :age 39 ; :p :c . :c :age 40 ; :p 1 . "
                                  ":d :age 33 . :e :p <<( :d :age 70 )>>, :a .")),
            rdf::Write(Anonymized(kRules, ":a :age 31, 32 . :b :age 39 . :e :p :a .")));
}

TEST(AnonymizerTest, SuppressionIsRepeatedUntilNoGroupIsSmall) {
  // The graph :c leaves with its subject. That takes a value from :a, which was like :b before.
  const std::vector<rdf::Quad> quads =
      Anonymized("public :\nk 2\n:v keep identifying",
                 ":c :v 1 . :a :v 2 . :b :v 2 . :c { :a :v 3 } :b :v 3 . :x :v 9 . :y :v 9 .");
  ASSERT_EQ(quads.size(), 2u) << rdf::Write(quads);
  EXPECT_EQ(quads[0].subject.value, "urn:x:x");
}

std::string CoarseText(const std::optional<rdf::Term>& term) {
  return term ? StrCat(term->value, " ", term->datatype.substr(rdf::kXsd.size())) : "none";
}

TEST(AnonymizerTest, AMisspeltIdentifyingPredicateIsRefused) {
  Anonymizer anonymizer(*ParseExportRules("k 2\n<urn:brn> keep identifying\n<urn:born> keep"),
                        crypto::Key());
  ASSERT_TRUE(
      anonymizer
          .Add(
              {rdf::Term::Iri("urn:a"), rdf::Term::Iri("urn:born"), rdf::Term::Literal("1970"), {}})
          .ok());
  anonymizer.Finish();
  EXPECT_EQ(anonymizer.UnusedRules(), std::vector<std::string>{"urn:brn"});
  EXPECT_TRUE(absl::IsFailedPrecondition(anonymizer.CheckGroups()));
}

TEST(CoarsenTest, Dates) {
  const auto date = [](std::string_view text, std::string_view type, DateUnit unit) {
    return CoarseText(CoarsenDate(rdf::Term::Literal(text, StrCat(rdf::kXsd, type)), unit));
  };
  EXPECT_EQ(date("1987-06-05T04:03:02+01:00", "dateTime", DateUnit::kDay), "1987-06-05 date");
  EXPECT_EQ(date("1987-06-05Z", "date", DateUnit::kMonth), "1987-06 gYearMonth");
  EXPECT_EQ(date("1987-06-05", "date", DateUnit::kYear), "1987 gYear");
  EXPECT_EQ(date("1987-06", "gYearMonth", DateUnit::kDecade), "1980 gYear");
  EXPECT_EQ(date("1987-05:00", "gYear", DateUnit::kDay), "1987 gYear");
  EXPECT_EQ(date("1987-06-05", "string", DateUnit::kYear), "none");
  EXPECT_EQ(date("19876", "gYear", DateUnit::kYear), "none");
  EXPECT_EQ(date("Anna-06-05", "date", DateUnit::kYear), "none");
}

TEST(CoarsenTest, Numbers) {
  const auto round = [](std::string_view text, std::string_view step) {
    return CoarseText(CoarsenNumber(rdf::Term::Literal(text, rdf::kXsdDouble),
                                    ParseRoundingStep(step).value_or(RoundingStep())));
  };
  EXPECT_EQ(round("52999", "1000"), "52000 integer");
  EXPECT_EQ(round("-0.5", "10"), "-10 integer");
  EXPECT_EQ(round("-20.0", "10"), "-20 integer");
  EXPECT_EQ(round("+1.239E2", "0.5"), "123.5 decimal");
  EXPECT_EQ(round("0.3", "0.1"), "0.3 decimal");
  EXPECT_EQ(round("-1e-30", "0.01"), "-0.01 decimal");
  for (const char* const bad : {"", ".", "NaN", "INF", "1e", "1x", "1e19", "1e99999"})
    EXPECT_EQ(round(bad, "1"), "none") << bad;
}

TEST(ExportRulesTest, ErrorsSayWhereAndWhat) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"# nothing\n", "no predicate has a rule"},
      {"\n<urn:p> mask", "line 2: expected keep, hash, decade"},
      {"# rules\r\r\n<urn:p> mask\r", "line 3: expected keep, hash, decade"},
      {"<urn:p>", "found the end of the line"},
      {"<urn:p> round 0", "line 1: expected a positive step"},
      {"<urn:p> round", "expected a positive step"},
      {"<urn:p> keep identify", "expected identifying or nothing"},
      {"<urn:p> keep\n<urn:p> hash", "has a rule already"},
      {"<urn:p keep", "expected an IRI in angle brackets"},
      {"<p> keep", "line 1"},
      {"ex:p keep", "is not declared"},
      {"name keep", "expected prefix, public, k"},
      {"prefix ex <urn:>", "ends with a colon"},
      {"prefix ex: <urn:a>\nprefix ex: <urn:b>", "declared already"},
      {"public", "expected an IRI"},
      {"k 1", "from 2 on"},
      {"k 99999999999999999999", "from 2 on"},
      {"k 2\nk 3", "line 2: k is given already"},
      {"k 2\n<urn:p> keep", "k has no effect"},
      {"<urn:p> keep identifying", "add a line"},
      {"<urn:p> keep \xff", "not UTF-8"}};
  for (const auto& [text, part] : cases) {
    const Status status = ParseExportRules(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_NE(Message(status).find(part), std::string::npos) << text << " gives " << status;
  }
  EXPECT_TRUE(ParseExportRules("\xEF\xBB\xBF<urn:p#q>\tkeep # why\r\n").ok());
}

}  // namespace
}  // namespace quadraft::privacy
