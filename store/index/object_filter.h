// Makes a cursor of a column scan yield exactly the quads whose objects lie in a TermRange.
//
// The blocks that a stored run has for the scan's prefix are divided into segments. The first scan
// that reaches a segment builds its ValueIndex and leaves it in the store's cache. Later scans read
// only the blocks that have a match. Recent runs have no index, so their objects are all read.
#ifndef QUADRAFT_STORE_INDEX_OBJECT_FILTER_H_
#define QUADRAFT_STORE_INDEX_OBJECT_FILTER_H_

#include <memory>

#include "store/index/column_scan.h"
#include "store/read/term_range.h"
#include "store/runs/column_cursor.h"

namespace quadraft::store {

// Returns the filter for one cursor. The source has a dictionary, and it and `scanned` outlive the
// filter.
std::unique_ptr<BlockFilter> NewObjectFilter(const ColumnScanSource* source,
                                             const ColumnRange* scanned, const TermRange& objects);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_OBJECT_FILTER_H_
