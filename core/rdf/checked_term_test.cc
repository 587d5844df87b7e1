#include "core/rdf/checked_term.h"

#include "gtest/gtest.h"

namespace quadraft::rdf {
namespace {

TEST(CheckedTermTest, IrisAreAbsoluteAndEscaped) {
  EXPECT_EQ(*CheckedIri("http://example/%20?a=b#c"), Term::Iri("http://example/%20?a=b#c"));
  EXPECT_EQ(Message(CheckedIri("http://example/a b").status()),
            "'http://example/a b' is no IRI: it holds ' ', which IRIs write as %20");
  EXPECT_EQ(Message(CheckedIri("local7").status()),
            "'local7' is no absolute IRI: expected one that begins with a scheme, such as http:");
  for (const char* bad : {"", "/a", "//a/b", "#a", "http://a/\"b\"", "http://a/{b}", "a:\x01"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckedIri(bad).status())) << bad;
  }
}

TEST(CheckedTermTest, Literals) {
  EXPECT_EQ(*CheckedLiteral("x", kXsdString, ""), Term::Literal("x"));
  EXPECT_EQ(*CheckedLiteral("x", kRdfLangString, "de-AT"), Term::Literal("x", "", "de-at"));
  EXPECT_TRUE(CheckedLiteral("x", "", "ar--rtl").ok());
  EXPECT_TRUE(CheckedLiteral("x", "", "zh-classical").ok());
  for (const char* bad : {"d e", "ar--up", "-", "toolongforone", "en_US"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckedLiteral("x", "", bad).status())) << bad;
  }
  for (const std::string_view bad :
       {std::string_view("a b:c"), std::string_view("integer"), kRdfLangString}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckedLiteral("x", bad, "").status())) << bad;
  }
}

TEST(CheckedTermTest, LabelsStayApart) {
  EXPECT_EQ(CheckedBlank("b1"), Term::Blank("b1"));
  EXPECT_NE(CheckedBlank("nodeID://b1"), CheckedBlank("nodeID://b2"));
  EXPECT_EQ(CheckedBlank("nodeID://b1"), CheckedBlank("nodeID://b1"));
}

TEST(CheckedTermTest, PartsOfTripleTermsCount) {
  const Term a = Term::Iri("http://e/a"), bad = Term::Iri("http://e/a b");
  EXPECT_TRUE(IsCheckedTerm(Term::Triple(a, a, Term::Literal("x", a.value))));
  EXPECT_FALSE(IsCheckedTerm(Term::Triple(a, a, Term::Triple(a, a, bad))));
  EXPECT_FALSE(IsCheckedTerm(Term::Literal("x", bad.value)));
}

}  // namespace
}  // namespace quadraft::rdf
