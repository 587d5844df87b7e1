// The rows of a scan that lie in graphs which somebody may read.
//
//   std::unique_ptr<QuadScan> scan =
//       ScanVisible(graphs, {.permutation = Permutation::kPosg, .prefix = {predicate}});
//
// Rows of hidden graphs are dropped as they come. Where most rows are hidden, that would take as
// long as the data of others is large. So the scan also searches for the graphs that have visible
// rows, and spends on the search no more time than dropped rows have cost. When those graphs are
// few, it goes on by merging their rows, and reads nothing else. A dataset's graphs need no search
// if the store lists them.
#ifndef QUADRAFT_STORE_READ_VISIBLE_SCAN_H_
#define QUADRAFT_STORE_READ_VISIBLE_SCAN_H_

#include <memory>
#include <optional>

#include "store/read/read_view.h"
#include "store/read/visible_graphs.h"

namespace quadraft::store {

// As ReadView::Scan of graphs->view(). The sizes of the batches do not depend on hidden rows.
std::unique_ptr<QuadScan> ScanVisible(std::shared_ptr<VisibleGraphs> graphs, const ScanSpec& spec);

// Returns a view of only those graphs, as Restrict does (restricted_view.cc).
std::shared_ptr<const ReadView> ViewOfVisible(std::shared_ptr<VisibleGraphs> graphs);

// The graph that the scan's prefix names.
std::optional<TermId> GraphOf(const ScanSpec& spec);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_VISIBLE_SCAN_H_
