// Column scans against the scans that read row by row.
#include <algorithm>
#include <vector>

#include "gtest/gtest.h"
#include "store/read/term_range.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

// Few quads come and go many times, in blocks of three rows. Their rows therefore lie in several
// runs, and go on from one block to the next.
class ColumnScanTest : public GraphStateTest {
 protected:
  static constexpr uint64_t kEntries = 120;

  void SetUp() override {
    Open({.index = {.recent_rows_max = 40, .block_rows = 3}});
    for (uint64_t index = 1; index <= kEntries; ++index) {
      txn::WriteSet writes = RandomWrites(random_, 12);
      const Quad restless{Term::Iri("http://example/s1"), Term::Iri("http://example/p1"),
                          Term::Iri("http://example/o1"), Term::DefaultGraph()};
      (index % 2 == 0 ? writes.deletes : writes.inserts).push_back(restless);
      Apply(MakeEntry(index, writes));
      if (index % 10 == 3) env.RunUntilIdle();
    }
  }

  // Reads some batches, seeks, and so on to the end.
  void ExpectRows(QuadScan& scan, const std::vector<IdRow>& expected, uint8_t columns) {
    size_t next = 0;
    ColumnBatch batch;
    while (true) {
      if (next < expected.size() && random_.OneIn(3)) {
        const size_t distance = random_.Below(std::min<size_t>(20, expected.size() - next));
        const uint64_t key = expected[next + distance][0] + random_.Below(3) - 1;
        ASSERT_TRUE(scan.SeekTo({TermId(key)}).ok());
        while (next < expected.size() && expected[next][0] < key) ++next;
      }
      const size_t rows = scan.Next(&batch).value();
      if (rows == 0) break;
      ASSERT_LE(next + rows, expected.size());
      for (size_t c = 0; c < expected[0].size(); ++c) {
        for (size_t row = 0; row < rows && (columns >> c & 1) != 0; ++row)
          ASSERT_EQ(batch.columns[c][row].value(), expected[next + row][c]);
      }
      next += rows;
    }
    EXPECT_EQ(next, expected.size());
  }

  Random random_{5, "column scans"};
};

TEST_F(ColumnScanTest, EveryVersionHasTheRowsOfARowScan) {
  size_t compared = 0;
  for (uint64_t at = kEntries; at > 7; at -= 7) {
    const auto view = state->ViewAt(Timestamp(at)).value();
    for (int order = 0; order < kOrderCount; ++order) {
      ScanSpec spec{.permutation = static_cast<Permutation>(order)};
      const std::vector<IdRow> all = RowsFrom(*view->Scan(spec));
      for (size_t length = 0; length < 12; ++length) {
        spec.prefix = KeyOf(all[random_.Below(all.size())], length % 4);
        spec.first_rows = 1 + random_.Below(5);
        std::vector<IdRow> expected = RowsFrom(*view->Scan(spec));
        ColumnNeed need{.columns = static_cast<uint8_t>(random_.OneIn(2) ? 15 : random_.Below(16))};
        if (random_.OneIn(3)) {
          need.end = TermId(expected[random_.Below(expected.size())][0]);
          std::erase_if(expected, [&need](const IdRow& row) { return row[0] >= need.end.value(); });
        }
        SCOPED_TRACE(StrCat("at ", at, ", order ", order, ", prefix ", length % 4));
        ExpectRows(*view->ScanColumns(spec, need), expected, need.columns);
        compared += expected.size();
      }
    }
  }
  EXPECT_GT(compared, 10'000u);
}

// Scans of few columns come first, because a cached block with more would serve them.
TEST_F(ColumnScanTest, DeletionsCancelWhateverColumnsAreRead) {
  const auto view = state->LatestView();
  for (int order = 0; order < kOrderCount; ++order) {
    const ScanSpec spec{.permutation = static_cast<Permutation>(order)};
    const std::vector<IdRow> all = RowsFrom(*view->Scan(spec));
    for (const uint8_t columns : {1, 0, 3, 1, 4, 3, 15}) {
      SCOPED_TRACE(StrCat("order ", order, ", columns ", int{columns}));
      ExpectRows(*view->ScanColumns(spec, {.columns = columns}), all, columns);
    }
  }
}

TEST_F(ColumnScanTest, ARangeOfObjectsLeavesExactlyItsRows) {
  const TermOrder by_text{
      1, [](const rdf::TermView& term, std::string* keys) { keys->append(term.value); }};
  size_t compared = 0;
  for (int i = 0; i < 600; ++i) {
    const auto view =
        state->ViewAt(Timestamp(kEntries - random_.Below(i % 2 == 0 ? 5 : 100))).value();
    ScanSpec spec{.permutation = static_cast<Permutation>(random_.Below(kOrderCount))};
    const auto columns = PermutationColumns(spec.permutation);
    const auto object =
        static_cast<size_t>(std::ranges::find(columns, Position::kObject) - columns.begin());
    const std::vector<IdRow> all = RowsFrom(*view->Scan(spec));
    const IdRow& some = all[random_.Below(all.size())];
    spec.prefix = KeyOf(some, random_.Below(object + 1));
    spec.first_rows = 1 + random_.Below(5);
    const std::string low = RandomTerm(random_, 6).value, high = RandomTerm(random_, 6).value;
    std::vector<IdRow> expected = RowsFrom(*view->Scan(spec));
    std::erase_if(expected, [&](const IdRow& row) {
      const std::string text = view->Lookup(TermId(row[object - spec.prefix.size()]))->value;
      return text < low || text > high;
    });
    const TermRange range{&by_text, low, high};
    SCOPED_TRACE(StrCat("case ", i));
    ExpectRows(*view->ScanColumns(spec, {.objects = &range}), expected, ColumnNeed().columns);
    compared += expected.size();
  }
  EXPECT_GT(compared, 5000u);
}

TEST_F(ColumnScanTest, SampledKeysAscendAndSpreadOverTheScan) {
  const auto view = state->LatestView();
  const std::vector<TermId> keys = view->SampleKeys({.permutation = Permutation::kOspg}, 7);
  ASSERT_EQ(keys.size(), 7u);
  EXPECT_TRUE(std::ranges::is_sorted(keys));
  const std::vector<IdRow> rows = RowsFrom(*view->Scan({.permutation = Permutation::kOspg}));
  EXPECT_LT(keys.front().value(), rows[rows.size() / 2][0]);
  EXPECT_GT(keys.back().value(), rows[rows.size() / 2][0]);
  EXPECT_TRUE(view->SampleKeys({Permutation::kOspg, {TermId(12345)}}, 7).empty());
}

// One run of 60,000 quads, whose columns take 1.5 MB in the cache, and their subjects 0.9 MB.
class ColumnCacheTest : public GraphStateTest {
 protected:
  static constexpr size_t kQuads = 60'000, kRowsInBlock = 32, kBlocks = kQuads / kRowsInBlock;

  void SetUp() override {
    Open({.index = {.recent_rows_max = 40, .block_rows = kRowsInBlock}});
    Random random(1, "objects");
    txn::WriteSet writes;
    for (size_t i = 0; i < kQuads; ++i) {
      writes.inserts.push_back({Term::Iri(StrCat("e:s", i / 10)), Term::Iri(StrCat("e:p", i % 10)),
                                RandomTerm(random, 100), Term::DefaultGraph()});
    }
    Apply(MakeEntry(1, writes));
    env.RunUntilIdle();
    Close();
    kv = KvStore::Open(env, "state", {.block_cache_bytes = 1'150'000}).value();
    state = GraphState::Open(*kv, kGroup, {}).value();
  }

  uint64_t MissesOfScan(uint8_t columns) {
    const uint64_t before = state->stats().quad_blocks.misses;
    const auto scan = state->LatestView()->ScanColumns({Permutation::kGspo, {kDefaultGraphId}},
                                                       {.columns = columns});
    ColumnBatch batch;
    size_t rows = 0;
    while (const size_t more = scan->Next(&batch).value()) rows += more;
    EXPECT_EQ(rows, kQuads);
    return state->stats().quad_blocks.misses - before;
  }
};

TEST_F(ColumnCacheTest, OnlyTheColumnsThatAScanNeedsHaveToFit) {
  EXPECT_GE(MissesOfScan(1), kBlocks);
  EXPECT_EQ(MissesOfScan(1), 0u);
  EXPECT_EQ(MissesOfScan(0), 0u);
  EXPECT_EQ(MissesOfScan(9), 0u) << "there is no fourth column after the prefix";
}

TEST_F(ColumnCacheTest, AScanThatExceedsTheCacheKeepsAPart) {
  EXPECT_GE(MissesOfScan(7), kBlocks);
  for (int round = 0; round < 3; ++round) {
    const uint64_t misses = MissesOfScan(7);
    EXPECT_GT(misses, kBlocks / 8);
    EXPECT_LT(misses, kBlocks * 2 / 3);
  }
}

}  // namespace
}  // namespace quadraft::store
