#include "store/runs/packed_block.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/hash.h"
#include "core/env/random.h"
#include "store/read/term_id.h"
#include "store/runs/bit_packing.h"
#include "store/runs/block.h"
#include "store/runs/radix_sort.h"

namespace quadraft::store {
namespace {

uint64_t IriNumber(uint64_t sequence) { return MakeTermId(IdTag::kIri, sequence).value(); }

uint64_t NumberOfAnyWidth(Random& random) { return random.Next() >> random.Below(64); }

// The rows mix tags, extreme values and repeated quads.
std::vector<Row> DrawPackedRows(Random& random, size_t count) {
  const uint64_t spread = 1 + random.Below(40);
  const auto id = [&]() -> uint64_t {
    if (random.OneIn(30)) return random.OneIn(2) ? UINT64_MAX - random.Below(2) : random.Below(2);
    if (random.OneIn(10)) return random.Next();
    return (1 + random.Below(3)) << kIdValueBits | random.Below(spread);
  };
  std::vector<Row> rows;
  while (rows.size() < count) {
    Row row{{id(), id(), id(), id()}, NumberOfAnyWidth(random)};
    if (!rows.empty()) std::copy_n(rows.back().ids.begin(), random.Below(5), row.ids.begin());
    rows.push_back(row);
  }
  std::sort(rows.begin(), rows.end());
  return rows;
}

TEST(BitPackingTest, NumbersOfEveryWidthAndCountComeBack) {
  Random random(1, "packing");
  for (size_t count = 0; count < 300; ++count) {
    const uint64_t base = NumberOfAnyWidth(random), shift = random.Below(64);
    std::vector<uint64_t> numbers(count), back(count);
    for (uint64_t& number : numbers)
      number = random.OneIn(20) ? random.Next() : base + (random.Next() >> shift);
    std::string bytes;
    PackNumbers(numbers, &bytes);
    std::string_view in = bytes;
    ASSERT_TRUE(UnpackNumbers(&in, back));
    EXPECT_TRUE(in.empty());
    EXPECT_EQ(back, numbers);
  }
}

TEST(PackedBlockTest, RowsComeBackInEveryOrder) {
  Random random(2, "blocks");
  for (int round = 0; round < 400; ++round) {
    const size_t count = round % 4 == 0 ? kBlockRowsMax : 1 + random.Below(kBlockRowsMax);
    const std::vector<Row> rows = DrawPackedRows(random, count);
    const int order = round % (kOrderCount + 1);
    const CodedColumns coded =
        order == kOrderCount ? CodedColumns() : CodedColumnsOf(static_cast<Permutation>(order));
    std::vector<Row> back;
    ASSERT_TRUE(DecodePackedBlock(EncodePackedBlock(rows, coded), &back).ok());
    ASSERT_EQ(back, rows);
  }
}

// This is the worked example of store/FORMAT.md.
TEST(PackedBlockTest, TheFormatIsAsDocumented) {
  const uint64_t five = MakeTermId(IdTag::kInteger, 5).value();
  const std::vector<Row> rows = {{{1, IriNumber(1), IriNumber(2), five}, 9},
                                 {{1, IriNumber(1), IriNumber(2), five + 2}, 300}};
  EXPECT_EQ(HexEncode(EncodePackedBlock(rows, CodedColumnsOf(Permutation::kGspo))),
            "0202"
            "4003"
            "0110"
            "11"
            "0121"
            "544001"
            "0940c604");
}

TEST(PackedBlockTest, RegularRowsTakeLessThanAByteEach) {
  std::vector<Row> rows;
  for (uint64_t i = 0; i < kBlockRowsMax; ++i) {
    const uint64_t subject = i / 4, predicate = i % 4;
    const uint64_t literal = MakeTermId(IdTag::kLiteral, 100'000 * predicate + subject).value();
    rows.push_back({{1, IriNumber(5000 + subject), IriNumber(predicate), literal}, 77});
  }
  EXPECT_LT(EncodePackedBlock(rows, CodedColumnsOf(Permutation::kGspo)).size(), rows.size());
}

TEST(PackedBlockTest, DamagedBytesGiveDataLossOrAscendingRows) {
  Random random(3, "damage");
  const std::string bytes =
      EncodePackedBlock(DrawPackedRows(random, 200), CodedColumnsOf(Permutation::kSpog));
  std::vector<Row> rows;
  for (size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_TRUE(absl::IsDataLoss(DecodePackedBlock(bytes.substr(0, at), &rows))) << at;
    std::string damaged = bytes;
    damaged[at] = static_cast<char>(random.Next());
    const Status decoded = DecodePackedBlock(damaged, &rows);
    EXPECT_TRUE(decoded.ok() ? std::is_sorted(rows.begin(), rows.end())
                             : absl::IsDataLoss(decoded));
  }
}

TEST(RadixSortTest, AgreesWithAStableSort) {
  Random random(4, "keys");
  for (int round = 0; round < 50; ++round) {
    const uint64_t bits = random.Next(), mask = bits & NumberOfAnyWidth(random);
    std::vector<uint64_t> keys(random.Below(2000));
    for (uint64_t& key : keys) key = random.Next() & (mask | uint64_t{1} << 63);
    std::vector<uint32_t> order = RowNumbers(keys.size());
    std::ranges::reverse(order);
    std::vector<uint32_t> expected = order;
    std::ranges::stable_sort(expected, {}, [&keys](uint32_t row) { return keys[row]; });
    StableSortByKey(keys, &order);
    ASSERT_EQ(order, expected);
  }
}

}  // namespace
}  // namespace quadraft::store
