// Makes the sizes of a scan's batches depend on its rows alone. Plans show how many rows a scan
// handed on, so a batch that is shorter by the hidden rows dropped from it would count them.
#ifndef QUADRAFT_STORE_READ_FULL_BATCHES_H_
#define QUADRAFT_STORE_READ_FULL_BATCHES_H_

#include <memory>

#include "store/read/read_view.h"

namespace quadraft::store {

// The rows of `scan`, which is one of `spec` with a prefix of at most three ids. The first batch
// has spec.first_rows rows and each later one kBatchRows, unless the scan ends before.
std::unique_ptr<QuadScan> InFullBatches(std::unique_ptr<QuadScan> scan, const ScanSpec& spec);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_FULL_BATCHES_H_
