// Tests what is particular to the runs of a dense store. quad_index_test.cc covers both layouts.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "store/runs/block_cache.h"
#include "store/runs/quad_index.h"
#include "store/runs/sweeper.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

class DenseIndexTest : public testing::Test {
 protected:
  static constexpr GroupId kDenseGroup{1};
  static constexpr SpaceId kDenseSpace = 3;

  void SetUp() override { Open(); }
  void Open() {
    index_.reset();
    sweeper_.reset();
    kv_.reset();
    kv_ = *KvStore::Open(env_, "state", KvOptions::Small());
    sweeper_ = std::make_unique<Sweeper>(*kv_, kDenseGroup);
    index_ = *QuadIndex::Open(*kv_, kDenseGroup, kDenseSpace, options_,
                              [this](SpaceId space, RunId run) { sweeper_->AddRun(space, run); });
  }
  static IdQuad QuadNumber(uint64_t number, uint64_t graph) {
    return {TermId(100 + number / 4), TermId(10 + number % 4), TermId(number * 7 % 1000),
            TermId(graph)};
  }
  void AddRecent(uint64_t count, uint64_t graph = 1) {
    std::vector<QuadChange> changes;
    for (; count > 0; --count) {
      changes.push_back({QuadNumber(quads_.size(), graph), Timestamp(1)});
      quads_.insert(changes.back().quad);
    }
    index_->Add(changes);
  }
  // Stores `count` new quads as one run.
  void AddRun(uint64_t count, uint64_t graph = 1) {
    AddRecent(count, graph);
    KvBatch nothing;
    ASSERT_TRUE(index_->Fold(&nothing).ok());
  }
  size_t RunFiles() {
    const auto is_run = [](const std::string& name) { return name.ends_with(".run"); };
    return static_cast<size_t>(std::ranges::count_if(*env_.disk().List("state"), is_run));
  }
  void ExpectAllQuadsInEveryOrder() {
    const auto snapshot = kv_->Snapshot();
    for (int i = 0; i < kOrderCount; ++i) {
      const auto order = static_cast<Permutation>(i);
      std::set<KeyIds> expected;
      for (const IdQuad& quad : quads_) expected.insert(KeyOf(quad, order));
      RunMerge merge;
      for (const auto& run : index_->runs()->stored)
        merge.Add(RunCursor(*run, *snapshot, order, {}));
      ASSERT_TRUE(merge.SeekTo({}).ok());
      for (const KeyIds& key : expected) {
        ASSERT_TRUE(*merge.Next());
        ASSERT_EQ(merge.ids(), key);
      }
      EXPECT_FALSE(*merge.Next());
    }
  }
  size_t KeysOfKind(char kind) const {
    size_t keys = 0;
    const std::string prefix(1, kind);
    const auto it = kv_->NewIterator();
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) ++keys;
    return keys;
  }
  const StoredRun& FirstRun() const { return *index_->runs()->stored.front(); }

  MemoryEnv env_;
  QuadIndex::Options options_{.layout = Layout::kDense};
  std::unique_ptr<KvStore> kv_;
  std::unique_ptr<Sweeper> sweeper_;
  std::unique_ptr<QuadIndex> index_;
  std::set<IdQuad> quads_;
};

TEST_F(DenseIndexTest, OneGraphTakesFourOrdersAndTwoTakeEight) {
  AddRun(300);
  EXPECT_EQ(KeysOfKind(kBlockKind), 4u);
  ExpectAllQuadsInEveryOrder();
  AddRun(100, /*graph=*/2);
  index_->MergeAll();
  env_.RunUntilIdle();
  EXPECT_EQ(KeysOfKind(kBlockKind), 8u);
  Open();
  ExpectAllQuadsInEveryOrder();
}

TEST_F(DenseIndexTest, LargeRunsLieInTablesOnceTheseAreAllowed) {
  constexpr uint64_t kLarge = kRunTableRowsMin / 4;
  AddRun(kLarge);
  EXPECT_EQ(RunFiles(), 0u);
  kv_->AllowRunTables();
  AddRun(100);
  EXPECT_EQ(RunFiles(), 0u);
  AddRun(kLarge);
  EXPECT_EQ(RunFiles(), 1u);
  ExpectAllQuadsInEveryOrder();

  Open();
  index_->MergeAll();
  env_.RunUntilIdle();
  EXPECT_EQ(RunFiles(), 1u) << "the merged run has one, and that of its input is gone";
  EXPECT_EQ(KeysOfKind(kBlockKind), 1u) << "LevelDB has only the list of files";
  EXPECT_EQ(KeysOfKind(kFilterKind), 0u);
  Open();
  ExpectAllQuadsInEveryOrder();
  EXPECT_TRUE(*IsThere(*index_->runs(), *kv_->Snapshot(), QuadNumber(77, 1), Timestamp(1)));

  sweeper_->Add(kDenseSpace);
  env_.RunUntilIdle();
  EXPECT_EQ(RunFiles(), 0u);
}

TEST_F(DenseIndexTest, AWorkerWritesALargeFold) {
  kv_->AllowRunTables();
  AddRecent(kRunTableRowsMin / 4);
  ASSERT_EQ(index_->BeginFold(), OkStatus());
  EXPECT_TRUE(index_->fold_is_offloaded());
  env_.RunUntilIdle();
  EXPECT_FALSE(index_->fold_is_offloaded());
  env_.memory_disk().ClearFault();
  EXPECT_TRUE(*index_->FoldSlice());
  EXPECT_EQ(env_.memory_disk().calls(), 0u) << "the worker has left nothing for the loop";
  KvBatch nothing;
  ASSERT_EQ(index_->FinishFold(&nothing), OkStatus());
  ExpectAllQuadsInEveryOrder();
}

TEST_F(DenseIndexTest, TheErrorOfAnOffloadedFoldIsFinal) {
  kv_->AllowRunTables();
  AddRecent(kRunTableRowsMin / 4);
  ASSERT_EQ(index_->BeginFold(), OkStatus());
  env_.memory_disk().FailOnly(2);
  env_.RunUntilIdle();
  EXPECT_TRUE(absl::IsUnavailable(index_->FoldSlice().status()));
  EXPECT_FALSE(index_->failed().ok());
  EXPECT_EQ(index_->runs()->recent.size(), 1u);
}

TEST_F(DenseIndexTest, ARunThatHasLostAllItsFilesDoesNotOpen) {
  kv_->AllowRunTables();
  AddRun(kRunTableRowsMin / 4);
  const std::string path = StrCat("state/", kDenseSpace, "-", FirstRun().id, "-0.run");
  index_.reset();
  sweeper_.reset();
  kv_.reset();
  ASSERT_EQ(env_.disk().Remove(path), OkStatus());
  kv_ = *KvStore::Open(env_, "state", KvOptions::Small());
  EXPECT_TRUE(absl::IsDataLoss(LoadRuns(*kv_, kDenseSpace, kDenseQuadShape).status()));
}

TEST_F(DenseIndexTest, ALargeRunFiltersOnlyItsSubjects) {
  AddRun(kWholeFilterRowsMax + 4);
  EXPECT_EQ(FirstRun().subjects, quads_.size() / 4);
  EXPECT_LT(FirstRun().filter_words * sizeof(uint64_t), quads_.size() / 2);
  Open();
  const auto snapshot = kv_->Snapshot();
  IdQuad quad = QuadNumber(77, 1);
  EXPECT_TRUE(*IsThere(*index_->runs(), *snapshot, quad, Timestamp(1)));
  quad[2] = quad[2].Next();
  EXPECT_FALSE(*IsThere(*index_->runs(), *snapshot, quad, Timestamp(1)));
}

TEST_F(DenseIndexTest, ALoadThatIsNotGroupedBySubjectFiltersWholeQuadsUntilItEnds) {
  AddRun(kBulkRunRows);
  std::vector<QuadChange> changes(kBulkRunRows);
  for (uint64_t i = 0; i < changes.size(); ++i)
    changes[i] = {QuadNumber(kBulkRunRows + 4 * i, 1), Timestamp(1)};
  index_->Add(changes);
  KvBatch nothing;
  ASSERT_TRUE(index_->Fold(&nothing).ok());
  Open();
  EXPECT_TRUE(index_->runs()->stored.back()->filter_whole);
  EXPECT_TRUE(*IsThere(*index_->runs(), *kv_->Snapshot(), changes.back().quad, Timestamp(1)));
  env_.RunUntilIdle();
  EXPECT_FALSE(index_->runs()->stored.back()->filter_whole);
}

TEST_F(DenseIndexTest, AFilterIsReadOnlyWhenItIsAsked) {
  AddRun(100);
  KvBatch damage;
  damage.Put(FilterPieceKey(kDenseSpace, FirstRun().id, 0), "short");
  ASSERT_TRUE(kv_->Write(&damage, false).ok());
  Open();
  ExpectAllQuadsInEveryOrder();
  const auto there = IsThere(*index_->runs(), *kv_->Snapshot(), QuadNumber(1, 1), Timestamp(1));
  EXPECT_TRUE(absl::IsDataLoss(there.status()));
}

TEST_F(DenseIndexTest, FencesInPiecesAreReadAndSwept) {
  options_.block_rows = 1;
  Open();
  AddRun(kFencesPerPiece + 1);
  EXPECT_EQ(KeysOfKind(kFencesKind), 8u);
  Open();
  ExpectAllQuadsInEveryOrder();
  options_.block_rows = kBlockRowsMax;
  Open();
  index_->MergeAll();
  env_.RunUntilIdle();
  EXPECT_EQ(KeysOfKind(kFencesKind), 4u);
}

TEST_F(DenseIndexTest, LoadedBlockKeepsItsStoredBytes) {
  AddRun(10);
  const StoredRun& run = *index_->runs()->stored.front();
  std::string stored;
  ASSERT_TRUE(*kv_->Get(BlockKey(run.space, run.id, run.SlotOf(Permutation::kSpog), 0), &stored));
  EXPECT_EQ((*LoadBlock(run, *kv_->Snapshot(), Permutation::kSpog, 0))->bytes, stored);
}

TEST_F(DenseIndexTest, AnIdleIndexMergesAllRunsButNotForAFewNewRows) {
  AddRun(kBulkRunRows);
  AddRun(kBulkRunRows / 2);
  env_.RunUntilIdle();
  EXPECT_EQ(index_->runs()->stored.size(), 1u);
  AddRun(100);
  env_.RunUntilIdle();
  EXPECT_EQ(index_->runs()->stored.size(), 2u);
  ExpectAllQuadsInEveryOrder();
}

TEST_F(DenseIndexTest, AFewQuadsOfOtherGraphsStayOutOfTheRunOfALargeGraph) {
  for (uint64_t batch = 0; batch < 8; ++batch) {
    index_->Add({{QuadNumber(batch, /*graph=*/2 + batch), Timestamp(1)}});
    AddRun(kBulkRunRows);
  }
  env_.RunUntilIdle();
  uint64_t other_rows = 0;
  for (const auto& run : index_->runs()->stored) {
    EXPECT_EQ(run->graph == 1, run->rows == 8 * kBulkRunRows);
    if (run->graph != 1) other_rows += run->rows;
  }
  EXPECT_EQ(other_rows, 8U);
}

TEST_F(DenseIndexTest, BackgroundJobsRunInOrderUnlessTheyAreCancelled) {
  const auto work = BackgroundWork::Of(*kv_);
  std::string events;
  const auto run = [&](char name) {
    return work->Run([&events, name] { events += name; }, [&events] { events += '.'; });
  };
  BackgroundJob started = run('a'), waiting = run('b');
  const BackgroundJob third = run('c'), fourth = run('d');
  started.Cancel();
  waiting.Cancel();
  EXPECT_TRUE(third.pending());
  env_.RunUntilIdle();
  EXPECT_EQ(events, "c.d.");
  EXPECT_FALSE(fourth.pending());
}

TEST_F(DenseIndexTest, PausedMergeGoesOnAsSoonAsItFallsBehind) {
  WorkBudget& budget = *kv_->budget();
  const auto run_under_commits = [&] {
    const MonotonicTime end = env_.clock().Now() + milliseconds(100);
    for (bool more = true; more && env_.clock().Now() < end; more = env_.RunOne())
      budget.NoteCommit();
  };
  budget.SetLimits({.percent = 1});
  budget.NoteCommit();
  budget.Charge({WorkKind::kMerge, kDenseGroup}, seconds(1));
  // The merge begins with the debt of the last two runs, which is below half of the allowance.
  for (const uint64_t quads : {100, 100, 10, 100}) AddRun(quads);
  run_under_commits();
  ASSERT_TRUE(index_->merging());
  ASSERT_EQ(index_->rows_merged(), 0u);
  AddRun(100);
  ASSERT_EQ(index_->rows_merged(), 0u) << "the writer did not have to merge";
  run_under_commits();
  EXPECT_GT(index_->rows_merged(), 0u);
}

}  // namespace
}  // namespace quadraft::store
