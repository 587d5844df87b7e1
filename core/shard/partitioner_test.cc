#include "core/shard/partitioner.h"

#include <gtest/gtest.h>

#include "core/shard/testing.h"

namespace quadraft {
namespace {

using rdf::Term;

TEST(PartitionerTest, PrefixEndsAfterTheHostAndItsSegments) {
  EXPECT_EQ(PrefixOfIri("http://localhost:80/a/b#c", 0), "http://localhost:80");
  EXPECT_EQ(PrefixOfIri("http://localhost:80/a/b#c", 2), "http://localhost:80/a/b");
  EXPECT_EQ(PrefixOfIri("http://localhost", 3), "http://localhost");
  EXPECT_EQ(PrefixOfIri("urn:order:7:item:2", 1), "urn:order:7");
  EXPECT_EQ(PrefixOfIri("", 1), "");
}

// Stored shards depend on these numbers.
TEST(PartitionerTest, BucketsNeverChange) {
  std::string buckets;
  for (size_t kind = 0; kind < kPartitionerKinds; ++kind) {
    for (const Term& subject : {Term::Iri("urn:q:s3:part"), Term::Blank("b")})
      StrAppend(&buckets, ExamplePartitioner(kind).BucketOf(subject, Term::Iri("urn:q:p1")), " ");
  }
  EXPECT_EQ(buckets, "1034 6070 15298 6070 10369 6070 6189 6070 344 2023 9189 10111 4354 6070 ");
}

TEST(PartitionerTest, EveryPatternThatMatchesAQuadCoversItsBucket) {
  for (size_t i = 0; i < 50 * kPartitionerKinds; ++i) {
    const Partitioner partitioner = ExamplePartitioner(i % kPartitionerKinds);
    const Term subject = Term::Iri(StrCat("urn:q:s", i)),
               predicate = Term::Iri(StrCat("urn:q:p", i % 7));
    const uint32_t bucket = partitioner.BucketOf(subject, predicate),
                   family = partitioner.FamilyOf(predicate);
    EXPECT_EQ(Partitioner::Parse(partitioner.encoded())
                  ->BucketOfEncoded(EncodeTerm(subject), EncodeTerm(predicate)),
              bucket);
    EXPECT_EQ(partitioner.BucketsOf(subject, family),
              (std::vector<BucketRange>{{bucket, bucket + 1}}));
    EXPECT_TRUE(partitioner.BucketsOf(subject, std::nullopt).at(family).Contains(bucket));
    EXPECT_TRUE(partitioner.BucketsOf(std::nullopt, family).at(0).Contains(bucket));
  }
}

TEST(PartitionerTest, RedactedPlanPlacesQuadsAlikeAndNamesNoPrefixOrPredicate) {
  // This is the first example of FIPS 180.
  EXPECT_EQ(DigestOfPlanKey("abc"), "ba7816bf8f01cfea414140de5dae2223");
  for (size_t kind = 0; kind < kPartitionerKinds; ++kind) {
    const Partitioner plain = ExamplePartitioner(kind), redacted = plain.Redacted();
    EXPECT_EQ(redacted.encoded().find("urn:") == std::string::npos, plain.plan().splitters.empty());
    EXPECT_EQ(redacted.Redacted(), redacted);
    EXPECT_TRUE(plain.PlacesLike(redacted));
    EXPECT_FALSE(redacted.PlacesLike(ExamplePartitioner((kind + 1) % kPartitionerKinds)));
    for (int i = 0; i < 100; ++i) {
      const Term subject = Term::Iri(StrCat(i % 2 == 0 ? "urn:q:s" : "urn:unlisted:s", i)),
                 predicate = Term::Iri(StrCat("urn:q:p", i % 3));
      EXPECT_EQ(redacted.BucketOf(subject, predicate), plain.BucketOf(subject, predicate));
    }
  }
}

TEST(PartitionerTest, BadPlanIsRefusedWithItsField) {
  const std::pair<std::string, std::string_view> cases[] = {
      {"prefix:", "expected hash"},
      {R"({"by": "locality", "segments": 0, "redacted": true, "prefixes": {"urn:a": [0, 1]}})",
       "a redacted plan has only digests"},
      {R"({"by": "locality", "segments": 0, "redacted": 1, "prefixes": {}})",
       "redacted: expected true or false"},
      {"prefix:17", "segments: expected a number from 0 to 16"},
      {"predicate:1", "number of families"},
      {R"({"by": 1})", "by: expected"},
      {"{\"by\": \"hash\",\n }", "line 2, column 2: not JSON"},
      {R"({"by": "hash", "segments": 1})", "no field \"segments\""},
      {R"({"by": "range", "splitters": ["b:", "a:"]})", "sort them"},
      {R"({"by": "range", "splitters": ["<a:>"]})", "angle brackets"},
      {R"({"by": "locality", "segments": 0, "prefixes": {"urn:a:": [0, 1]}})", "write \"urn:a\""},
      {R"({"by": "locality", "segments": 0, "prefixes": {"urn:a": [9, 8]}})", "from 9 to 16383"},
      {R"({"by": "predicate", "families": [{"buckets": 1}, {"buckets": 2}]})", "add up to 3"},
      {R"({"by": "hybrid", "families": 2})", "exactly one"},
      {R"({"by": "subjects", "groups": 1, "table": ""})", "groups: expected a number from 2"},
      {R"({"by": "subjects", "groups": 4, "table": "?"})", "table: expected Base64"},
      {R"({"by": "subjects", "groups": 4, "table": "AAIEG+Sc"})", "3 bytes of cells, and needs 4"},
      {StrCat(R"({"by": "range", "splitters": [")", std::string(1 << 20, 'a'), "\"]}"),
       "the limit"},
      {StrCat(R"({"by": )", std::string(100'000, '['), std::string(100'000, ']'), "}"),
       "by: expected"}};
  for (const auto& [text, why] : cases) {
    const Status status = Partitioner::Parse(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << why;
    EXPECT_NE(Message(status).find(why), std::string::npos) << Message(status);
  }
}

}  // namespace
}  // namespace quadraft
