#include "core/rdf/portable_labels.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace quadraft::rdf {
namespace {

TEST(PortableLabelsTest, OrdinaryLabelsAreUnchanged) {
  for (const char* label : {"b0", "a.b.c", "a._b", "a_.b", "_a__b"}) {
    EXPECT_EQ(PortableLabel(label), label);
  }
}

TEST(PortableLabelsTest, EveryShortLabelRoundTripsWithoutConsecutiveDots) {
  std::vector<std::string> labels = {"a"};
  for (size_t i = 0; labels[i].size() < 9; ++i) {
    for (const char c : {'a', '.', '_'}) labels.push_back(labels[i] + c);
  }
  for (const std::string& label : labels) {
    Term term = Term::Blank(label);
    MakeLabelsPortable(&term);
    ASSERT_EQ(term.value.find(".."), std::string::npos) << label;
    ASSERT_EQ(StoredLabel(term.value), label);
  }
}

TEST(PortableLabelsTest, OnlyBlankNodesOfTripleTermsChange) {
  const Term iri = Term::Iri("urn:a..b"), text = Term::Literal("a..b");
  const auto nested = [&](std::string_view label) {
    return Term::Triple(Term::Blank(label), iri, Term::Triple(Term::Blank(label), iri, text));
  };
  Term term = nested("a..b");
  MakeLabelsPortable(&term);
  EXPECT_EQ(term, nested("a._.b"));
}

}  // namespace
}  // namespace quadraft::rdf
