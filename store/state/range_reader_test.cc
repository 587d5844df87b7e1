#include "store/state/range_reader.h"

#include <gtest/gtest.h>

#include <map>
#include <variant>

#include "core/txn/clear.h"
#include "store/read/term_id.h"
#include "store/state/replica_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

constexpr BucketRange kEveryBucket{0, kShardBucketCount};

// Maps each quad of a reading to whether it is there in the end, and to its toggles.
using Versions = std::map<Quad, std::pair<bool, Toggles>>;

uint32_t BucketOfQuad(const Quad& quad) {
  return BucketOf(Fingerprint(rdf::EncodeTerm(quad.subject)));
}

class RangeReaderTest : public testing::Test {
 protected:
  void Write(const txn::WriteSet& writes) {
    model_.Add(writes);
    log_.WriteAt(model_.at.size() - 1, writes);
    ASSERT_TRUE(log_.Result(state()).ok());
    ASSERT_TRUE(state().MakeDurable(log_.last()).ok());
  }

  void ClearAllBut(const Quad& kept) {
    const QuadSet& all = model_.at.back();
    model_.Add({.deletes = {all.begin(), all.end()}, .inserts = {kept}});
    const std::string clear = txn::EncodeClear({.target = txn::GraphClear::Target::kAll},
                                               txn::EncodeWriteSet({.inserts = {kept}}));
    log_.Add(txn::EncodeStamped(Timestamp(model_.at.size() - 1), clear));
    while (!*state().WorkAhead(log_.entries.back())) {
    }
    ASSERT_TRUE(log_.Result(state()).ok());
  }

  StatusOr<Versions> Read(uint64_t since, uint64_t until, uint32_t from = 0,
                          BucketRange buckets = kEveryBucket) {
    QR_ASSIGN_OR_RETURN(
        VersionSource source,
        state().VersionsBetween(Timestamp(since == 0 ? until : since), Timestamp(until)));
    if (without_disk_) source.sort.disk = nullptr;
    RangeReader::Request request{buckets, from, Timestamp(since), Timestamp(until)};
    request.nesting = nesting_;
    RangeReader reader(std::move(source), request);
    Versions read;
    for (uint32_t complete = from; !reader.done();) {
      QR_ASSIGN_OR_RETURN(const std::string bytes, reader.NextChunk(200));
      QR_ASSIGN_OR_RETURN(const SnapshotChunk chunk, DecodeSnapshotChunk(bytes));
      SnapshotVersions some = since == 0
                                  ? SnapshotVersions{std::get<SnapshotChanges>(chunk.content)}
                                  : std::get<SnapshotVersions>(chunk.content);
      some.of_inserts.resize(some.changes.writes.inserts.size());
      for (const bool there : {false, true}) {
        const auto& quads = there ? some.changes.writes.inserts : some.changes.writes.deletes;
        for (size_t i = 0; i < quads.size(); ++i) {
          EXPECT_GE(BucketOfQuad(quads[i]), complete);
          EXPECT_LE(BucketOfQuad(quads[i]), some.changes.through);
          const Toggles& toggles = (there ? some.of_inserts : some.of_deletes)[i];
          EXPECT_TRUE(read.try_emplace(quads[i], there, toggles).second);
        }
      }
      complete = some.changes.through;
    }
    return read;
  }

  Versions Expected(uint64_t since, uint64_t until, uint32_t from = 0) const {
    Versions expected;
    for (const Quad& quad : since == 0 ? model_.at[until] : QuadSet()) expected[quad].first = true;
    for (uint64_t at = since + 1; since != 0 && at <= until; ++at) {
      for (const bool there : {false, true}) {
        for (const Quad& quad : model_.at[there ? at : at - 1]) {
          if (model_.at[there ? at - 1 : at].contains(quad)) continue;
          expected[quad].first = there;
          expected[quad].second.push_back(at);
        }
      }
    }
    std::erase_if(expected, [from](const auto& row) { return BucketOfQuad(row.first) < from; });
    return expected;
  }

  void ExpectAllIntervals() {
    const uint64_t last = model_.at.size() - 1;
    for (int i = 0; i < 20; ++i) {
      const uint64_t until = 1 + random_.Below(last), since = random_.Below(until);
      const auto from = static_cast<uint32_t>(i % 2 == 0 ? 0 : random_.Below(kShardBucketCount));
      without_disk_ = i % 3 == 0;
      EXPECT_EQ(*Read(since, until, from), Expected(since, until, from)) << since << " " << until;
      const ContentSum sum{DigestOf(model_.at[until]), model_.at[until].size()};
      EXPECT_EQ(*SumAt(*state().VersionsBetween(Timestamp(until), kEndOfTime), Timestamp(until)),
                sum);
    }
  }

  // Returns how many terms the reader has examined to find the quads that nest `iri`.
  size_t ExpectNested(const std::string& iri, uint64_t at) {
    const auto nests = [iri](const Quad& quad) {
      return quad.object.datatype == iri || quad.graph.value.ends_with(iri) ||
             (quad.object.is_triple() && quad.object.Parts().subject.value == iri);
    };
    size_t examined = 0;
    const auto counted = [&](const Quad& quad) {
      ++examined;
      return nests(quad);
    };
    Versions expected = Expected(0, at);
    std::erase_if(expected, [&](const auto& row) { return !nests(row.first); });
    nesting_ = std::make_shared<const Nesting>(Nesting{counted, {iri}});
    EXPECT_EQ(*Read(0, at), expected) << iri << " at " << at;
    nesting_ = nullptr;
    return examined;
  }

  Quad NestingQuad() {
    const auto iri = [this] { return Term::Iri(StrCat("x:", random_.Below(4))); };
    const std::string number = StrCat(random_.Below(9));
    const Term inner = iri();
    const std::vector<Term> objects = {
        inner,
        Term::Literal(number),
        Term::Literal(number, inner.value),
        Term::Literal(number, rdf::kXsdInteger),
        Term::Literal("0" + number, rdf::kXsdInteger),
        Term::Triple(inner, Term::Iri("x:p"), Term::Literal(number))};
    return {iri(), Term::Iri("x:p"), objects[random_.Below(objects.size())],
            random_.OneIn(2) ? iri() : Term::DefaultGraph()};
  }

  GraphState& state() { return *machine_.state; }

  TestMachine machine_{{.retention = 2,
                        .retention_of_few = 2,
                        .moved_from = 10,
                        .stamped = true,
                        .index = {.recent_rows_max = 40},
                        .snapshot_sort_bytes = 2048}};
  TestLog log_;
  Model model_;
  Random random_{1, "range-reader"};
  bool without_disk_ = false;
  std::shared_ptr<const Nesting> nesting_;
};

TEST_F(RangeReaderTest, ReadsEveryToggleOfAnIntervalFromAnyBucket) {
  state().HoldVersionsFrom(Timestamp{1});
  Write({.inserts = NumberedQuads(100, 100)});
  for (int i = 0; i < 30; ++i) Write(RandomWrites(random_, 20));
  ExpectAllIntervals();
}

TEST_F(RangeReaderTest, ReadsThroughAnEntryThatEmptiesTheState) {
  state().HoldVersionsFrom(Timestamp{1});
  for (int round = 0; round < 2; ++round) {
    Write({.inserts = NumberedQuads(100, 50)});
    for (int i = 0; i < 3; ++i) Write(RandomWrites(random_, 20));
    ClearAllBut(NumberedQuad(100));
  }
  Write(RandomWrites(random_, 20));
  ASSERT_EQ(state().VersionsBetween(Timestamp{1}, kEndOfTime)->spaces.size(), 3u);
  ExpectAllIntervals();
}

TEST_F(RangeReaderTest, VersionsGoWhenTheHoldEnds) {
  state().HoldVersionsFrom(Timestamp{1});
  Write({.inserts = NumberedQuads(0, 300)});
  Write({.deletes = NumberedQuads(0, 290)});
  for (uint64_t i = 0; i < 3; ++i) Write({.inserts = {NumberedQuad(500 + i)}});
  machine_.env.RunUntilIdle();
  EXPECT_EQ(*Read(1, 5), Expected(1, 5));

  state().HoldVersionsFrom(std::nullopt);
  for (uint64_t i = 0; i < 20; ++i) Write({.inserts = NumberedQuads(1000 + 20 * i, 20)});
  machine_.env.RunUntilIdle();
  EXPECT_TRUE(absl::IsFailedPrecondition(Read(1, 5).status()));
  EXPECT_EQ(*Read(0, 25), Expected(0, 25));
}

TEST_F(RangeReaderTest, FindsNestedTermsAtEveryTimestamp) {
  state().HoldVersionsFrom(Timestamp{1});
  for (int round = 0; round < 12; ++round) {
    if (round == 3) state().AllowDatatypeFilter();
    if (round == 8) ClearAllBut(NumberedQuad(100));
    txn::WriteSet writes;
    for (int i = 0; i < 80; ++i)
      (i % 2 == 0 ? writes.inserts : writes.deletes).push_back(NestingQuad());
    Write(writes);
    ExpectNested("x:0", model_.at.size() - 1);
  }
  for (uint64_t at = 1; at < model_.at.size(); ++at) {
    without_disk_ = at % 2 == 0;
    for (const std::string& iri : {StrCat("x:", at % 5), std::string(rdf::kXsdInteger)})
      ExpectNested(iri, at);
  }
}

TEST_F(RangeReaderTest, ExaminesOnlyTheLiteralsThatTheFilterCannotExclude) {
  const auto write = [this](int literals, const std::string& datatype) {
    txn::WriteSet writes;
    for (int i = 0; i < literals; ++i)
      writes.inserts.push_back(
          {Term::Iri("x:s"), Term::Iri("x:p"), Term::Literal(StrCat(i), datatype)});
    Write(writes);
  };
  write(3, "x:before");
  machine_.Start();
  state().AllowDatatypeFilter();
  write(500, "x:common");
  machine_.Start();
  write(2, "x:after");
  EXPECT_EQ(ExpectNested("x:unused", 3), 3u);
  EXPECT_EQ(ExpectNested("x:before", 3), 3u);
  EXPECT_EQ(ExpectNested("x:after", 3), 505u);
}

TEST_F(RangeReaderTest, RefusesMisplacedQuads) {
  Write({.inserts = NumberedQuads(0, 50)});
  EXPECT_TRUE(absl::IsAborted(Read(0, 1, 0, {0, kShardBucketCount / 2}).status()));
}

}  // namespace
}  // namespace quadraft::store
