// What value indexes and summaries keep in the cache across updates, splits and erasures.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "store/read/term_range.h"
#include "store/state/cut_testing.h"

namespace quadraft::store {
namespace {

class ValueIndexTest : public testing::TestWithParam<Layout> {
 protected:
  static constexpr GroupId kWhole{3}, kLower{4}, kUpper{5};
  static constexpr uint64_t kQuads = 2000;

  // The machine's own cache is too small to keep anything.
  void SetUp() override {
    machine_.Stop();
    machine_.options.index.block_rows = 32;
    machine_.kv = KvStore::Open(machine_.env, "state", {}).value();
    machine_.state = GraphState::Open(*machine_.kv, kGroup, machine_.options).value();
    Write({.inserts = TextQuads(0, kQuads)});
    ASSERT_TRUE(machine_.Of(kWhole).MakeDurable(machine_.Of(kWhole).applied_index()).ok());
    machine_.env.RunUntilIdle();
  }

  static std::string Text(uint64_t number) { return StrCat("the text ", 10'000 + number); }

  static std::vector<Quad> TextQuads(uint64_t first, uint64_t count) {
    std::vector<Quad> quads = NumberedQuads(first, count);
    for (uint64_t i = 0; i < count; ++i) quads[i].object = Term::Literal(Text(first + i));
    return quads;
  }

  void Write(const txn::WriteSet& writes) {
    ASSERT_TRUE(ApplyNext(machine_.Of(kWhole), WritesAt(++timestamp_, writes)).ok());
  }

  StatusOr<size_t> CountInRange(GroupId group) {
    terms_read = 0;
    const auto view = machine_.Of(group).LatestView();
    const auto scan =
        view->ScanColumns({Permutation::kGpos, {kDefaultGraphId}}, {.objects = &range_});
    ColumnBatch batch;
    for (size_t count = 0;;) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return count;
      count += rows;
    }
  }

  TermId IdOfText(uint64_t number) {
    return machine_.state->LatestView()->Find(Term::Literal(Text(number)))->value_or(kNoTerm);
  }

  // The summary of a text is its last byte.
  StatusOr<std::vector<uint64_t>> Summaries(const std::vector<TermId>& ids) {
    terms_read = 0;
    const auto last_byte = [](std::string_view encoded) -> uint64_t {
      ++terms_read;
      return static_cast<uint8_t>(rdf::DecodeTerm(encoded)->value.back());
    };
    std::vector<uint64_t> summaries;
    QR_RETURN_IF_ERROR(machine_.state->LatestView()->SummarizeAll(ids, last_byte, &summaries));
    return summaries;
  }

  static void AppendText(const rdf::TermView& term, std::string* keys) {
    ++terms_read;
    keys->append(term.value);
  }

  static inline size_t terms_read = 0;  // lint: allow determinism: plain functions count here
  const TermOrder by_text_{1, &AppendText};
  TermRange range_{&by_text_, Text(500), Text(599)};
  CutMachine machine_{GetParam(), /*retention=*/1};
  uint64_t timestamp_ = 0;
};

TEST_P(ValueIndexTest, OnlyTheFirstScanReadsAllKeys) {
  EXPECT_EQ(CountInRange(kWhole).value(), 100u);
  EXPECT_GE(terms_read, kQuads);
  Write({.deletes = TextQuads(595, 10)});
  EXPECT_EQ(CountInRange(kWhole).value(), 95u);
  EXPECT_LT(terms_read, kQuads / 10);
}

TEST_P(ValueIndexTest, AScanWithoutMatchesCanBeInterrupted) {
  int checks = 0;
  range_.low = "z";
  range_.interrupted = [&checks] { return ++checks < 3 ? OkStatus() : Cancelled("stop"); };
  EXPECT_TRUE(absl::IsCancelled(CountInRange(kWhole).status()));
  EXPECT_LT(terms_read, kQuads);
}

TEST_P(ValueIndexTest, TheHalvesOfASplitHaveTheirOwnIndexes) {
  EXPECT_EQ(CountInRange(kWhole).value(), 100u);
  ASSERT_TRUE(machine_.Freeze(kWhole, kMiddleBucket).ok());
  ASSERT_TRUE(machine_
                  .Cut({{&machine_.Of(kWhole), kAllBuckets}},
                       {{kLower, kLowerBuckets}, {kUpper, kUpperBuckets}})
                  .ok());
  const size_t lower = QuadsOfBuckets(TextQuads(500, 100), kLowerBuckets).size();
  EXPECT_EQ(CountInRange(kLower).value(), lower);
  EXPECT_EQ(CountInRange(kUpper).value(), 100 - lower);
}

TEST_P(ValueIndexTest, AStoredLiteralIsSummarizedOnce) {
  const std::vector<TermId> ids = {IdOfText(7), kNoTerm, IdOfText(1998),
                                   MakeTermId(IdTag::kLiteral, kIdValueMask)};
  for (const size_t expected_reads : {2u, 0u}) {
    EXPECT_EQ(Summaries(ids).value(), (std::vector<uint64_t>{'7', 0, '8', 0}));
    EXPECT_EQ(terms_read, expected_reads);
  }
}

INSTANTIATE_TEST_SUITE_P(Layouts, ValueIndexTest,
                         testing::Values(Layout::kDense, Layout::kBucketed));

// Only a dense store forgets terms.
class ErasedValuesTest : public ValueIndexTest {};

TEST_P(ErasedValuesTest, LeaveNoSummaryAndBreakNoSearch) {
  const TermId erased = IdOfText(510);
  EXPECT_EQ(Summaries({erased}).value()[0], uint64_t{'0'});
  EXPECT_EQ(CountInRange(kWhole).value(), 100u);
  Write({.deletes = TextQuads(0, 550)});
  ASSERT_TRUE(machine_.Erase().ok());
  EXPECT_TRUE(absl::IsDataLoss(Summaries({erased}).status()));
  EXPECT_EQ(CountInRange(kWhole).value(), 50u);
}

INSTANTIATE_TEST_SUITE_P(Layouts, ErasedValuesTest, testing::Values(Layout::kDense));

}  // namespace
}  // namespace quadraft::store
