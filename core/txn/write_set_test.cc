#include "core/txn/write_set.h"

#include <gtest/gtest.h>

namespace quadraft::txn {
namespace {

using rdf::Term;

WriteSet Sample() {
  WriteSet writes;
  writes.deletes.push_back({Term::Iri("http://a"), Term::Iri("http://p"), Term::Literal("x", {}, "EN"), {}});
  writes.inserts.push_back({Term::Blank("b1"), Term::Iri("http://p"),
                            Term::Literal("01", rdf::kXsdInteger), Term::Iri("http://g")});
  return writes;
}

TEST(WriteSetTest, RoundTrips) {
  const auto decoded = DecodeWriteSet(EncodeWriteSet(Sample()));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(*decoded, Sample());
}

TEST(WriteSetTest, EveryCutAndEveryExtraByteIsRefused) {
  const std::string bytes = EncodeWriteSet(Sample());
  for (size_t length = 0; length < bytes.size(); ++length) {
    EXPECT_FALSE(DecodeWriteSet(std::string_view(bytes).substr(0, length)).ok()) << length;
  }
  EXPECT_FALSE(DecodeWriteSet(bytes + "x").ok());
}

TEST(ReadPatternTest, AbsentPositionsMatchAnything) {
  ReadPattern pattern;
  EXPECT_TRUE(pattern.Matches(Sample().inserts[0]));
  pattern.graph = Term::DefaultGraph();
  EXPECT_FALSE(pattern.Matches(Sample().inserts[0]));
  EXPECT_TRUE(pattern.Matches(Sample().deletes[0]));
}

TEST(WriteSetTest, RepresentativesHaveEveryGraphAndATripleTerm) {
  const rdf::Term a = rdf::Term::Iri("a:a");
  const rdf::Term b = rdf::Term::Iri("a:b");
  const rdf::Term triple = rdf::Term::Triple(a, a, a);
  std::string bytes = EncodeWriteSet(
      {.deletes = {{a, a, a, b}, {b, a, a, b}},
       .inserts = {{a, a, a, {}}, {b, a, a, {}}, {a, a, triple, {}}, {b, a, triple, {}}, {a, a, a, b}}});
  const WriteSet expected{.deletes = {{a, a, a, b}}, .inserts = {{a, a, a, {}}, {a, a, triple, {}}, {a, a, a, b}}};
  EXPECT_TRUE(RepresentativeQuads(ParseWriteSet(bytes).value()).value() == expected);
  // The damaged term is in no representative.
  bytes = EncodeWriteSet({.inserts = {{a, a, a, {}}, {a, a, b, {}}}});
  bytes[bytes.find("a:b") - 1] = 9;
  EXPECT_TRUE(absl::IsDataLoss(RepresentativeQuads(ParseWriteSet(bytes).value()).status()));
}

}  // namespace
}  // namespace quadraft::txn
