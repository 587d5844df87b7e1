// What a read inside a transaction sees: the snapshot, under the transaction's own writes, through
// a recorder of scans.
//
//   DatasetView seen = InTransaction(std::move(snapshot), own_writes, scans);
//
// The scans are a complete read set only if nothing else decides an answer. A planner that finds no
// id for a term would conclude without any scan that nothing matches. So a local view is made to
// behave as a gathered one does: it has an id for every term, and says that no estimate is exact.
#ifndef QUADRAFT_NODE_INTERACTIVE_TRANSACTION_VIEW_H_
#define QUADRAFT_NODE_INTERACTIVE_TRANSACTION_VIEW_H_

#include <memory>
#include <vector>

#include "node/shard/content_tag.h"
#include "sparql/update/net_writes.h"
#include "sparql/update/scan_recorder.h"

namespace quadraft::node {

using OwnWrites = std::shared_ptr<const std::vector<sparql::NetWrites::Entry>>;

// `snapshot` must be restricted to its rights, and `writes` must lie in graphs that those allow
// reading. `scans` may be null. The call takes little time, because the first scan indexes
// `writes`.
DatasetView InTransaction(DatasetView snapshot, OwnWrites writes,
                          std::shared_ptr<sparql::RecordedScans> scans);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_TRANSACTION_VIEW_H_
