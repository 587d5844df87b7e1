// Any bytes, as a packed block or as the description of a run, are refused or make sense. The same
// bytes also serve as rows, whose block must decode to them and must survive a changed byte.
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "store/runs/block.h"
#include "store/runs/packed_block.h"
#include "store/runs/run.h"

namespace quadraft::store {
namespace {

void CheckAnyBlock(std::string_view bytes) {
  std::vector<Row> rows;
  const Status decoded = DecodePackedBlock(bytes, &rows);
  QR_CHECK(decoded.ok() ? std::is_sorted(rows.begin(), rows.end()) : absl::IsDataLoss(decoded));
}

void CheckAnyRun(std::string_view bytes) {
  StoredRun run;
  if (DecodeRunMeta(bytes, kDenseQuadShape, &run).ok()) QR_CHECK(EncodeRunMeta(run) == bytes);
}

// Each byte gives a column its tag and a small value.
void CheckRoundTrip(std::string_view bytes) {
  uint16_t position = 0;
  uint8_t order = 0, value = 0;
  if (!GetFixed(&bytes, &position) || !GetFixed(&bytes, &order) || !GetFixed(&bytes, &value))
    return;
  std::vector<Row> rows;
  for (std::array<uint8_t, 5> row{}; rows.size() < kBlockRowsMax && GetFixed(&bytes, &row);) {
    const auto id = [&row](size_t i) { return uint64_t{row[i]} >> 5 << 61 | (row[i] & 31u); };
    rows.push_back({{id(0), id(1), id(2), id(3)}, row[4]});
  }
  if (rows.empty()) return;
  std::sort(rows.begin(), rows.end());
  std::string block =
      EncodePackedBlock(rows, CodedColumnsOf(static_cast<Permutation>(order % kOrderCount)));
  std::vector<Row> back;
  QR_CHECK(DecodePackedBlock(block, &back).ok() && back == rows);
  block[position % block.size()] = static_cast<char>(value);
  CheckAnyBlock(block);
}

}  // namespace
}  // namespace quadraft::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::store::CheckAnyBlock(bytes);
  quadraft::store::CheckAnyRun(bytes);
  quadraft::store::CheckRoundTrip(bytes);
  return 0;
}
