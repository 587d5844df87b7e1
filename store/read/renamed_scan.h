// Scans across the graphs of a dataset whose rows have the ids of the graphs' own names. Those ids
// are in another order than the stored ones, so both scans sort again.
#ifndef QUADRAFT_STORE_READ_RENAMED_SCAN_H_
#define QUADRAFT_STORE_READ_RENAMED_SCAN_H_

#include <cstddef>
#include <memory>

#include "store/read/dataset_names.h"
#include "store/read/read_view.h"

namespace quadraft::store {

// `stored` has only rows of the dataset, in `columns` columns of which the last is the graph.
std::unique_ptr<QuadScan> RenameLastColumn(std::unique_ptr<QuadScan> stored, size_t columns,
                                           std::shared_ptr<DatasetNames> names);

// Scans an order that begins with the graph, without a prefix. `stored` is that scan with only the
// rows of the dataset, and serves to list its graphs. `store` must outlive the result.
std::unique_ptr<QuadScan> RenameFirstColumn(std::unique_ptr<QuadScan> stored, const ReadView& store,
                                            const ScanSpec& spec,
                                            std::shared_ptr<DatasetNames> names);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_RENAMED_SCAN_H_
