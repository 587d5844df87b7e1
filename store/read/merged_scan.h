// Several scans as one, which has the rows of all of them in order.
//
//   // Of the same columns; no row is in two of them.
//   std::vector<std::unique_ptr<QuadScan>> scans;
//   std::unique_ptr<QuadScan> all = MergeScans(std::move(scans), 4 - prefix.size());
#ifndef QUADRAFT_STORE_READ_MERGED_SCAN_H_
#define QUADRAFT_STORE_READ_MERGED_SCAN_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "store/read/read_view.h"

namespace quadraft::store {

// `columns`: how many the rows have, at least 1. Without scans there are no rows.
std::unique_ptr<QuadScan> MergeScans(std::vector<std::unique_ptr<QuadScan>> scans, size_t columns);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_MERGED_SCAN_H_
