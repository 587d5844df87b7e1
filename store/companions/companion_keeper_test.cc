#include "store/companions/companion_keeper.h"

#include <gtest/gtest.h>

#include "store/companions/companion_testing.h"
#include "store/index/union_view.h"
#include "store/kv/table_merger.h"
#include "store/read/restricted_view.h"
#include "store/testing/file_search.h"

namespace quadraft::store {
namespace {

constexpr GroupId kShard{3};

#define EXPECT_SOUND(status) EXPECT_EQ(ToString(status), ToString(OkStatus()))

class CompanionKeeperTest : public testing::Test {
 protected:
  GraphState& state() { return machine_.Of(kShard); }
  CompanionProgress Progress() const { return machine_.keeper().ProgressOf(words_->fingerprint()); }
  Status Search(const WordIndexer& indexer) {
    return CompareWithBruteForce(*state().LatestView(), indexer, quads_);
  }

  // Each call makes one stored run.
  void Write(const txn::WriteSet& writes) {
    for (const Quad& quad : writes.deletes) quads_.erase(quad);
    quads_.insert(writes.inserts.begin(), writes.inserts.end());
    EXPECT_SOUND(ApplyNext(state(), WritesAt(++now_, writes)));
    EXPECT_SOUND(state().MakeDurable(state().applied_index()));
  }
  void Load(uint64_t count) {
    txn::WriteSet writes;
    for (; count > 0; --count, ++loaded_) {
      writes.inserts.push_back(
          TextQuad(loaded_, StrCat("all of n", loaded_, " and of r", loaded_ % 7)));
    }
    Write(writes);
  }
  void LoadAndIndex(uint64_t count, const std::shared_ptr<WordIndexer>& indexer) {
    Load(count);
    machine_.Index({indexer});
    EXPECT_SOUND(machine_.Settle({indexer}));
    indexer->analysed = 0;
  }
  void Overwrite(const std::string& key, const std::optional<std::string>& value) {
    KvBatch batch;
    value ? batch.Put(key, *value) : batch.Delete(key);
    EXPECT_SOUND(machine_.kv->Write(&batch, /*sync=*/true));
  }
  // It also empties the cache.
  void Restart(const Indexers& indexers) {
    EXPECT_SOUND(machine_.kv->Sync());
    machine_.Restart();
    machine_.Index(indexers);
  }
  void RewriteFiles() {
    std::optional<Status> rewritten;
    TableMerger merger(*machine_.kv);
    merger.RewriteAll([&rewritten](const Status& status) { rewritten = status; });
    while (!rewritten && machine_.env.RunOne()) {
    }
    EXPECT_SOUND(rewritten.value_or(Internal("the rewrite does not end")));
  }
  std::set<std::string> FormsOf(std::string_view text) {
    std::set<std::string> forms;
    const auto found = SearchFolder(machine_.env.disk(), "state", text);
    EXPECT_SOUND(found.status());
    for (const Occurrence& one : found.value_or(std::vector<Occurrence>())) forms.insert(one.form);
    return forms;
  }

  const std::shared_ptr<WordIndexer> words_ =
      std::make_shared<WordIndexer>(std::vector{PredicateIri(0)});
  const std::shared_ptr<WordIndexer> groups_ = std::make_shared<GroupingIndexer>();
  CompanionMachine machine_;
  QuadSet quads_;
  uint64_t now_ = 0, loaded_ = 0;
};

TEST_F(CompanionKeeperTest, StoreWithoutIndexersHasNoCompanionAndNoCatalog) {
  Load(50);
  machine_.Index({});
  EXPECT_SOUND(Search(*words_));
  EXPECT_SOUND(machine_.Settle({}));
  EXPECT_EQ(machine_.keeper().catalog(), nullptr);
  EXPECT_EQ(machine_.Verify(*words_).status().code(), absl::StatusCode::kNotFound);
}

TEST_F(CompanionKeeperTest, CompanionsOutlastARestartUntilTheIndexersAreSet) {
  LoadAndIndex(50, words_);
  EXPECT_SOUND(machine_.kv->Sync());
  machine_.Restart();
  machine_.env.RunUntilIdle();
  EXPECT_SOUND(Search(*words_));
  EXPECT_EQ(words_->analysed, 0);
  EXPECT_EQ(Progress().rows_covered, 50);
  machine_.Index({});
  EXPECT_SOUND(machine_.Settle({}));
  EXPECT_EQ(Progress().rows_covered, 0);
  EXPECT_EQ(Progress().stored_bytes, 0);
}

TEST_F(CompanionKeeperTest, ScanAnalysesOnlyTheRequestedPredicates) {
  Write({.inserts = {TextQuad(1, "a wanted text"), TextQuad(2, "another text", 1)}});
  const WordIndexer of_all({});
  const auto view = state().LatestView();
  const TermId predicate = view->Find(Term::Iri(PredicateIri(0)))->value_or(kNoTerm);
  EXPECT_EQ(AllCompanions(*view, of_all, {predicate})->size(), 1);
  EXPECT_EQ(of_all.analysed, 1);
}

TEST_F(CompanionKeeperTest, RecentRunIsAnalysedOnce) {
  machine_.Index({words_});
  quads_ = {TextQuad(1, "a recent text"), TextQuad(2, "short")};
  EXPECT_SOUND(ApplyNext(state(), WritesAt(1, {.inserts = ListOfQuads(quads_)})));
  for (int i = 0; i < 3; ++i) EXPECT_SOUND(Search(*words_));
  EXPECT_EQ(words_->analysed, 2);
}

TEST_F(CompanionKeeperTest, InternalGraphsAreNeverIndexed) {
  Quad internal = TextQuad(1, "an internal text");
  internal.graph = rdf::InternalGraph("saga");
  Write({.inserts = {internal}});
  machine_.Index({words_});
  machine_.env.RunUntilIdle();
  EXPECT_TRUE(AllCompanions(*state().WholeView(), *words_)->empty());
  EXPECT_EQ(words_->analysed, 0);
  EXPECT_EQ(Progress().rows, 0);
}

TEST_F(CompanionKeeperTest, MergeAnalysesNothingAndIsSearchedWithoutAScan) {
  for (const auto& indexer : {words_, groups_}) {
    LoadAndIndex(60, indexer);
    const Quad gone = *quads_.begin();
    Quad again = *quads_.rbegin();
    again.subject = gone.subject;
    Write({.deletes = {gone}, .inserts = {again}});
    EXPECT_SOUND(machine_.Settle({indexer}));
    indexer->analysed = 0;
    EXPECT_SOUND(state().for_compaction().PrepareErasure(state().newest()));
    state().for_compaction().quad_index().MergeAll();
    for (int event = 0; machine_.env.RunOne(); ++event) {
      if (event % 20 == 0) {
        EXPECT_SOUND(Search(*indexer));
      }
    }
    EXPECT_EQ(indexer->analysed, 0);
    EXPECT_EQ(state().stats().stored_runs, 1);
    EXPECT_SOUND(machine_.Settle({indexer}));
  }
}

TEST_F(CompanionKeeperTest, PartsStayBoundedWhenAMergeMisjudgesItsLiterals) {
  txn::WriteSet writes;
  for (uint64_t i = 0; i < 220; ++i) {
    std::string text = StrCat("literal", i);
    for (uint64_t word = 0; i >= 200 && word < 30; ++word) text += StrCat(" w", word);
    writes.inserts.push_back(TextQuad(i, text));
  }
  Write(writes);
  LoadAndIndex(1, words_);
  state().for_compaction().quad_index().MergeAll();
  EXPECT_SOUND(machine_.Settle({words_}));
  const auto heads = machine_.Stored(kCompanionHeadKind);
  ASSERT_EQ(heads.size(), 1);
  const CompanionHead head = *DecodeCompanionHead(heads.begin()->second);
  for (const PartMeta& part : head.parts) EXPECT_LE(part.postings * 16, 2 * kTinyLimits.part_bytes);
  EXPECT_SOUND(Search(*words_));
}

TEST_F(CompanionKeeperTest, HalvesOfASplitShareTheCompanionsOnce) {
  LoadAndIndex(60, words_);
  const size_t parts = AllCompanions(*state().LatestView(), *words_)->size();
  EXPECT_SOUND(machine_.Freeze(kShard, kMiddleBucket));
  EXPECT_SOUND(machine_.Cut({{&state(), kAllBuckets}},
                            {{GroupId(4), kLowerBuckets}, {GroupId(5), kUpperBuckets}}));
  EXPECT_SOUND(machine_.Remove(kShard));
  for (const Duration wait : {kShareRewriteDelay / 2, 10 * kShareRewriteDelay}) {
    machine_.RunFor(wait);
    const UnionView both({{machine_.Of(GroupId(4)).LatestView(), 0},
                          {machine_.Of(GroupId(5)).LatestView(), kMiddleBucket}},
                         Timestamp(now_));
    if (wait < kShareRewriteDelay) {
      EXPECT_EQ(AllCompanions(both, *words_)->size(), parts);
    }
    EXPECT_SOUND(CompareWithBruteForce(both, *words_, quads_));
  }
  EXPECT_EQ(words_->analysed, 0);
  EXPECT_SOUND(machine_.Settle({words_}));
}

TEST_F(CompanionKeeperTest, RestrictedViewUsesTheStoredCompanions) {
  LoadAndIndex(30, words_);
  const auto view = Restrict(state().LatestView(), auth::GraphRights(), nullptr);
  EXPECT_EQ(AllCompanions(*view, *words_)->size(),
            AllCompanions(*state().LatestView(), *words_)->size());
  EXPECT_EQ(words_->analysed, 0);
}

TEST_F(CompanionKeeperTest, SearchIsRightWhicheverValueIsDamaged) {
  LoadAndIndex(20, words_);
  const size_t values = machine_.Stored(kCompanionValueKind).size();
  for (size_t i = 0; i < values; ++i) {
    const auto stored = machine_.Stored(kCompanionValueKind);
    const auto& [key, value] = *std::next(stored.begin(), static_cast<ptrdiff_t>(i));
    Overwrite(key, i % 2 == 0 ? std::optional(value + "junk") : std::nullopt);
    Restart({words_});
    EXPECT_SOUND(Search(*words_)) << i;
    EXPECT_SOUND(machine_.Settle({words_})) << i;
    EXPECT_FALSE(machine_.Stored(kCompanionValueKind).contains(key)) << i;
  }
}

TEST_F(CompanionKeeperTest, SearchOfADamagedRegroupedCompanionIsRightWhenRepeated) {
  LoadAndIndex(20, groups_);
  Overwrite(machine_.Stored(kCompanionValueKind).rbegin()->first, "junk");
  Restart({groups_});
  EXPECT_EQ(Search(*groups_).code(), absl::StatusCode::kUnavailable);
  EXPECT_SOUND(Search(*groups_));
  EXPECT_SOUND(machine_.Settle({groups_}));
}

TEST_F(CompanionKeeperTest, DamagedHeadAndDamagedDonorAreRebuilt) {
  LoadAndIndex(20, words_);
  Overwrite(machine_.Stored(kCompanionHeadKind).begin()->first, "junk");
  Restart({words_});
  EXPECT_SOUND(Search(*words_));
  LoadAndIndex(20, words_);
  Overwrite(machine_.Stored(kCompanionValueKind).rbegin()->first, "junk");
  state().for_compaction().quad_index().MergeAll();
  machine_.env.RunUntilIdle();
  EXPECT_EQ(words_->analysed, 20);
  EXPECT_SOUND(machine_.Settle({words_}));
}

TEST_F(CompanionKeeperTest, VerifyFindsAWellFormedButWrongCompanion) {
  LoadAndIndex(20, words_);
  const CompanionReport sound = *machine_.Verify(*words_);
  EXPECT_EQ(sound.companions, 1);
  EXPECT_EQ(sound.rows_checked, 20);
  EXPECT_EQ(sound.postings, 100);
  auto [key, value] = *machine_.Stored(kCompanionHeadKind).begin();
  CompanionHead head = *DecodeCompanionHead(value);
  head.parts.pop_back();
  Overwrite(key, EncodeCompanionHead(head));
  Restart({words_});
  const CompanionReport report = *machine_.Verify(*words_);
  EXPECT_EQ(report.wrong, 1);
  EXPECT_EQ(report.problems.size(), 1);
  EXPECT_SOUND(machine_.Settle({words_}));
  EXPECT_SOUND(Search(*words_));
}

TEST_F(CompanionKeeperTest, VerifyEndsWhenItsIndexIsDropped) {
  LoadAndIndex(50, words_);
  Status ended;
  machine_.keeper().Verify(words_->fingerprint(), [&](auto report) { ended = report.status(); });
  machine_.RunEvents(5);
  machine_.Index({});
  EXPECT_SOUND(machine_.Settle({}));
  EXPECT_EQ(ended.code(), absl::StatusCode::kNotFound);
}

TEST_F(CompanionKeeperTest, FullDiskPostponesBuilding) {
  Load(50);
  machine_.SetFreeBytes(2 * kReserveBytesMax);
  machine_.Index({words_});
  machine_.RunFor(seconds(5));
  EXPECT_TRUE(machine_.Stored(kCompanionHeadKind).empty());
  EXPECT_EQ(Progress().obstacle, "the disk is nearly full");
  EXPECT_SOUND(Search(*words_));
  machine_.SetFreeBytes(3 * kReserveBytesMax);
  EXPECT_SOUND(machine_.Settle({words_}));
}

TEST_F(CompanionKeeperTest, BuildIsRepeatedAfterAFailedRead) {
  Load(300);
  RewriteFiles();
  Restart({words_});
  machine_.env.memory_disk().FailOnly(1);
  while (Progress().obstacle.empty()) ASSERT_TRUE(machine_.env.RunOne());
  EXPECT_SOUND(machine_.Settle({words_}));
}

TEST_F(CompanionKeeperTest, LongBuildKeepsNoTermAndNoSnapshot) {
  Load(300);
  machine_.Index({words_});
  machine_.RunEvents(20);
  int ended = 0;
  machine_.kv->WhenOldSnapshotsEnd([&ended] { ++ended; });
  (*DictionaryWriter::Of(*machine_.kv, {}))->WhenHoldersEnd([&ended] { ++ended; });
  while (ended < 2) ASSERT_TRUE(machine_.env.RunOne());
  EXPECT_TRUE(Progress().building);
}

enum class Erased : uint8_t { kIndexed, kHalfIndexed, kDropped, kUnknown, kWithoutRoom };

class CompanionErasureTest : public CompanionKeeperTest,
                             public testing::WithParamInterface<Erased> {};

// The pages keep only the last letter of the second word, so it is in no file as plain bytes.
TEST_P(CompanionErasureTest, NoFileKeepsAnErasedWord) {
  const Quad secret = TextQuad(1000, "aardvark aardvarks");
  Write({.inserts = {secret, TextQuad(1001, "the kept aardwolf")}});
  Load(80);
  machine_.Index({words_, groups_});
  EXPECT_SOUND(machine_.Settle({words_, groups_}));
  RewriteFiles();
  EXPECT_TRUE(FormsOf("aardvarks").contains("key"));
  Write({.deletes = {secret}});
  const auto another = std::make_shared<WordIndexer>(std::vector<std::string>());
  if (GetParam() == Erased::kHalfIndexed) {
    machine_.Index({another});
    machine_.RunEvents(30);
  }
  if (GetParam() == Erased::kDropped) machine_.Index({});
  if (GetParam() == Erased::kUnknown) machine_.Restart();
  if (GetParam() == Erased::kWithoutRoom) machine_.SetFreeBytes(2 * kReserveBytesMax);
  EXPECT_SOUND(machine_.Erase());
  EXPECT_FALSE(machine_.StoredWords().contains("aardvark"));
  RewriteFiles();
  EXPECT_EQ(FormsOf("aardvark"), std::set<std::string>());
  EXPECT_FALSE(FormsOf("aardwolf").empty());
  EXPECT_SOUND(Search(*words_));
}

INSTANTIATE_TEST_SUITE_P(Indexes, CompanionErasureTest,
                         testing::Values(Erased::kIndexed, Erased::kHalfIndexed, Erased::kDropped,
                                         Erased::kUnknown, Erased::kWithoutRoom));

}  // namespace
}  // namespace quadraft::store
