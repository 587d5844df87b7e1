// A block of rows in a dense store (store/FORMAT.md, section 2).
//
// A row says which column is the first to differ from the row before, and by how much. Each later
// column is a signed difference from the last value that its predicate had there. Predicates and
// graphs are codes into a list in the block. All these numbers are bit-packed.
//
//   const std::string bytes = EncodePackedBlock(rows, CodedColumnsOf(Permutation::kGspo));
//   QR_RETURN_IF_ERROR(DecodePackedBlock(bytes, &rows));
#ifndef QUADRAFT_STORE_RUNS_PACKED_BLOCK_H_
#define QUADRAFT_STORE_RUNS_PACKED_BLOCK_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "store/runs/row.h"

namespace quadraft::store {

// Says which columns of the rows hold predicates and graphs.
struct CodedColumns {
  static constexpr uint8_t kNone = 4;
  uint8_t predicate = kNone;
  uint8_t graph = kNone;
};
CodedColumns CodedColumnsOf(Permutation order);

// `rows` ascend, and there are 1 to kBlockRowsMax of them.
std::string EncodePackedBlock(std::span<const Row> rows, CodedColumns coded);

// Replaces *rows. Returns DataLoss unless the bytes describe rows in ascending order.
Status DecodePackedBlock(std::string_view bytes, std::vector<Row>* rows);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_PACKED_BLOCK_H_
