// A commit of a small write set lists the quads that were no changes, so that a batch of updates
// can give each member its own counts (write_batch.h). The list has their positions in ascending
// order, with the deletes before the inserts. It may be missing if no quad changed at all.
#ifndef QUADRAFT_CORE_TXN_UNCHANGED_QUADS_H_
#define QUADRAFT_CORE_TXN_UNCHANGED_QUADS_H_

#include <cstddef>

namespace quadraft::txn {

// A larger write set gets no list.
inline constexpr size_t kBatchQuadsMax = 1024;

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_UNCHANGED_QUADS_H_
