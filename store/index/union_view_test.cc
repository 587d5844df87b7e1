#include "store/index/union_view.h"

#include <gtest/gtest.h>

#include "store/read/characteristic_sets.h"
#include "store/read/gathered_ids.h"
#include "store/read/term_id.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

// Random quads in one state, and the same ones in three more states of the same store, by their
// subjects' buckets.
class UnionViewTest : public GraphStateTest {
 protected:
  static constexpr uint32_t kFirst[] = {0, 5000, 11'000};

  void Fill(size_t quads, uint64_t range) {
    Random random(7, "quads");
    txn::WriteSet writes;
    for (size_t i = 0; i < quads; ++i) writes.inserts.push_back(RandomQuad(random, range));
    ASSERT_TRUE(state->Apply(std::vector{MakeEntry(1, writes)}).ok());
    whole_ = state->LatestView();
    txn::WriteSet parts[3];
    const QuadSet all = *ReadAll(*whole_);
    for (const Quad& quad : all) {
      const uint32_t bucket = BucketOf(rdf::TermFingerprint(quad.subject));
      parts[(bucket >= kFirst[1]) + (bucket >= kFirst[2])].inserts.push_back(quad);
    }
    std::vector<UnionView::Part> views;
    for (uint64_t i = 0; i < 3; ++i) {
      EXPECT_FALSE(parts[i].inserts.empty());
      shards_.push_back(*GraphState::Open(*kv, GroupId{10 + i}, {}));
      ASSERT_TRUE(shards_.back()->Apply(std::vector{MakeEntry(1, parts[i])}).ok());
      views.push_back({shards_.back()->LatestView(), kFirst[i]});
    }
    union_ = std::make_unique<UnionView>(std::move(views), Timestamp(1));
  }
  std::vector<std::unique_ptr<GraphState>> shards_;
  std::shared_ptr<const ReadView> whole_;
  std::unique_ptr<UnionView> union_;
};

TEST_F(UnionViewTest, EveryScanIsThatOfTheWhole) {
  Fill(3000, 300);
  for (int permutation = 0; permutation < kOrderCount; ++permutation) {
    ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
    const std::vector<IdRow> all = RowsFrom(*whole_->Scan(spec));
    EXPECT_EQ(RowsFrom(*union_->Scan(spec)), all);
    for (size_t at = 0; at < all.size(); at += 97) {
      for (size_t length = 1; length <= 3; ++length) {
        spec.prefix = KeyOf(all[at], length);
        EXPECT_EQ(RowsFrom(*union_->Scan(spec)), RowsFrom(*whole_->Scan(spec)))
            << permutation << " " << at << " " << length;
        EXPECT_EQ(*union_->EstimateRows(spec), *whole_->EstimateRows(spec));
      }
    }
  }
}

TEST_F(UnionViewTest, SeeksGoWhereTheyGoInTheWhole) {
  Fill(2000, 200);
  Random random(3, "seeks");
  for (int permutation = 0; permutation < kOrderCount; ++permutation) {
    const ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
    const std::vector<IdRow> all = RowsFrom(*whole_->Scan(spec));
    for (int round = 0; round < 10; ++round) {
      const auto a = whole_->Scan(spec), b = union_->Scan(spec);
      ColumnBatch of_whole, of_union;
      for (size_t at = random.Below(200); at < all.size(); at += 1 + random.Below(all.size() / 2)) {
        const std::vector<TermId> key = KeyOf(all[at], random.Between(1, 4));
        ASSERT_TRUE(a->SeekTo(key).ok() && b->SeekTo(key).ok());
        if (random.OneIn(3)) continue;
        ASSERT_EQ(*a->Next(&of_whole) > 0, *b->Next(&of_union) > 0);
        if (of_whole.rows() == 0) break;
        for (size_t i = 0; i < 4; ++i) EXPECT_EQ(of_union.columns[i][0], of_whole.columns[i][0]);
        at += of_whole.rows();
      }
    }
  }
}

// Subjects lie close together, objects have several tags, and a graph fills whole batches.
TEST_F(UnionViewTest, ColumnScansMergeByTheFirstColumn) {
  Fill(15'000, 6000);
  for (int permutation = 0; permutation < kOrderCount; ++permutation) {
    ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
    const IdRow some = RowsFrom(*whole_->Scan(spec))[100];
    for (size_t length = 0; length < 4; ++length) {
      spec.prefix = KeyOf(some, length);
      std::vector<IdRow> rows =
          RowsFrom(*union_->ScanColumns(spec, {.order = ColumnNeed::Order::kFirstColumn}));
      EXPECT_TRUE(std::ranges::is_sorted(rows, {}, [](const IdRow& row) { return row[0]; }));
      std::ranges::sort(rows);
      EXPECT_TRUE(rows == RowsFrom(*whole_->Scan(spec))) << permutation << " " << length;
    }
  }
}

TEST_F(UnionViewTest, SubjectsThatTheDictionaryLacksHaveNoQuads) {
  Fill(300, 100);
  for (const TermId subject :
       {MakeTermId(IdTag::kLocal, 3), MakeTermId(IdTag::kInteger, 3),
        MakeTermId(IdTag::kIri, 99'999), MakeTermId(IdTag::kBlank, kIdValueMask),
        MakeGatheredId(IdTag::kIri, true, 3)}) {
    const ScanSpec spec{Permutation::kSpog, {subject}};
    ColumnBatch batch;
    EXPECT_EQ(union_->Scan(spec)->Next(&batch).value_or(1), 0u) << subject.value();
    EXPECT_EQ(union_->EstimateRows(spec).value_or(1), 0u) << subject.value();
  }
}

TEST_F(UnionViewTest, EstimatesValuesThatSomeOfThePartsShare) {
  Fill(4000, 400);
  const ScanSpec spec{.permutation = Permutation::kOspg};
  std::set<uint64_t> objects;
  for (const IdRow& row : RowsFrom(*whole_->Scan(spec))) objects.insert(row[0]);
  const auto exact = static_cast<double>(objects.size());
  EXPECT_NEAR(static_cast<double>(union_->EstimateDistinct(spec)->value_or(0)), exact, exact / 5);
}

TEST_F(UnionViewTest, KnowsHowManyValuesThereAre) {
  Fill(3000, 300);
  for (const Permutation permutation :
       {Permutation::kSpog, Permutation::kPosg, Permutation::kGspo}) {
    const ScanSpec spec{.permutation = permutation};
    const double whole = static_cast<double>(**whole_->EstimateDistinct(spec));
    EXPECT_NEAR(static_cast<double>(**union_->EstimateDistinct(spec)), whole, whole / 4);
  }
  EXPECT_GT((*union_->SetsOf(kDefaultGraphId))->size(), 0u);
}

}  // namespace
}  // namespace quadraft::store
