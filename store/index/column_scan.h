// The scan behind IndexView::ScanColumns. Where the quads of one run lie together, it copies whole
// columns out of cached blocks. Where runs interleave, it merges them, and a quad that an even
// number of them toggle is left out (store/runs/row.h).
//
// Blocks are cached only up to the last column that the scan needs, which often takes a fifth of
// the memory. The other columns are loaded where two runs agree in all of those.
#ifndef QUADRAFT_STORE_INDEX_COLUMN_SCAN_H_
#define QUADRAFT_STORE_INDEX_COLUMN_SCAN_H_

#include <memory>

#include "store/dictionary/dictionary.h"
#include "store/read/read_view.h"
#include "store/runs/block_cache.h"
#include "store/runs/run.h"

namespace quadraft::store {

struct ColumnScanSource {
  std::shared_ptr<const KvSnapshot> snapshot;
  std::shared_ptr<const RunSet> runs;
  std::shared_ptr<BlockCache> blocks;
  Timestamp at;
  // Without a dictionary, the scan ignores ColumnNeed::objects.
  std::shared_ptr<const Dictionary> dictionary;
};

// The sizes of the scan's batches depend only on its rows and its seeks, and not on the runs.
std::unique_ptr<QuadScan> NewColumnScan(ColumnScanSource source, const ScanSpec& spec,
                                        const ColumnNeed& need);

// As ReadView::SampleKeys, from the fences of the stored runs.
std::vector<TermId> SampleFences(const RunSet& runs, const ScanSpec& spec, size_t count);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_COLUMN_SCAN_H_
