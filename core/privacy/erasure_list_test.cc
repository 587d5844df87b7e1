#include "core/privacy/erasure_list.h"

#include <gtest/gtest.h>

namespace quadraft::privacy {
namespace {

Erasure ErasureOfIri(uint64_t number, std::string_view iri, ErasureKind kind, char key_byte = 'k') {
  Erasure erasure{.number = number,
                  .id = Fingerprint(iri),
                  .kind = kind,
                  .key = crypto::Key::FromSecret(std::string(crypto::kKeyBytes, key_byte)),
                  .cluster = "c1",
                  .at = Timestamp(7),
                  .unix_ms = 9,
                  .quads = 3,
                  .terms = {}};
  erasure.terms = {KeyedHashOfTerm(erasure.key, rdf::Term::Iri(iri)),
                   KeyedHashOfTerm(erasure.key, rdf::Term::Blank("b"))};
  return erasure;
}

TEST(ErasureListTest, ReadsBackAndNoticesEveryChangedOrMissingByte) {
  const ErasureList list = {ErasureOfIri(1, "urn:alice", ErasureKind::kSubject),
                            ErasureOfIri(2, "urn:g", ErasureKind::kExpiry)};
  const std::string text = EncodeErasureList(list);
  EXPECT_EQ(DecodeErasureList(text).value_or(ErasureList()), list);
  EXPECT_EQ(text.find("urn:"), std::string::npos);
  EXPECT_TRUE(DecodeErasureList(EncodeErasureList({})).ok());
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] ^= 1;
    EXPECT_TRUE(absl::IsDataLoss(DecodeErasureList(changed).status())) << i;
    EXPECT_TRUE(absl::IsDataLoss(DecodeErasureList(text.substr(0, i)).status())) << i;
  }
}

TEST(ErasureListTest, OnlyAListWithALimitedErasureHasTheSecondVersion) {
  ErasureList list = {ErasureOfIri(1, "urn:alice", ErasureKind::kSubject)};
  EXPECT_TRUE(EncodeErasureList(list).starts_with("quadraft erasures 1\n"));
  for (const ErasedDataset& dataset : {ErasedDataset{"ds", ""}, {"books", "00112233445566ff"}}) {
    list[0].dataset = dataset;
    EXPECT_TRUE(EncodeErasureList(list).starts_with("quadraft erasures 2\n"));
    EXPECT_EQ(DecodeErasureList(EncodeErasureList(list)).value_or(ErasureList()), list);
  }
}

TEST(ErasureListTest, RefusesALaterVersion) {
  const std::string head = "quadraft erasures 3\n";
  const std::string text = StrCat(head, "end ", Fingerprint(head).ToHex(), "\n");
  EXPECT_TRUE(absl::IsUnimplemented(DecodeErasureList(text).status()));
}

TEST(ErasureListTest, MissingEntriesGetTheNextNumbers) {
  const Erasure a = ErasureOfIri(1, "urn:a", ErasureKind::kSubject);
  Erasure b = ErasureOfIri(1, "urn:b", ErasureKind::kSubject);
  const ErasureList missing = MissingErasures({a}, {b, a, b});
  b.number = 2;
  EXPECT_EQ(missing, ErasureList{b});
}

TEST(ErasureListTest, RecognizesTermsUnderSeveralKeys) {
  const ErasedTerms terms({ErasureOfIri(1, "urn:alice", ErasureKind::kSubject),
                           ErasureOfIri(2, "urn:g", ErasureKind::kGraph, 'x')});
  EXPECT_TRUE(terms.Contains(rdf::Term::Iri("urn:alice")));
  EXPECT_TRUE(terms.Contains(rdf::Term::Blank("b")));
  EXPECT_FALSE(terms.Contains(rdf::Term::Iri("urn:bob")));
  EXPECT_TRUE(terms.IsDroppedGraph(rdf::Term::Iri("urn:g")));
  EXPECT_FALSE(terms.IsDroppedGraph(rdf::Term::Iri("urn:alice")));
  EXPECT_FALSE(terms.IsDroppedGraph(rdf::Term::Blank("b")));
  EXPECT_TRUE(terms.AppearsIn("1:x<<( <urn:b> <urn:p> <urn:alice> )>>"));
  EXPECT_TRUE(terms.AppearsIn("11:\"urn:alice\""));
  EXPECT_FALSE(terms.AppearsIn("<urn:alice2> <"));
}

}  // namespace
}  // namespace quadraft::privacy
