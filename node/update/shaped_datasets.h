// The datasets that may have shapes, as records of the system group. A node needs all shards to
// read a dataset's shapes, but none to find that the dataset is not listed here.
//
// 1. An update lists its dataset before it takes the snapshot at which it stores the first shapes.
//    It does so even before the upgrade is finalized, because it may commit afterwards. Older
//    programs ignore the record (store/FORMAT.md). A dataset stays listed until it is dropped,
//    because an update that has found it listed may store shapes at any later time.
// 2. Older programs and restores store shapes without that, and a recovery may lose records. So the
//    list counts only after a survey of all shards has completed it, in the present lineage
//    (KnownSchema::lineage).
#ifndef QUADRAFT_NODE_UPDATE_SHAPED_DATASETS_H_
#define QUADRAFT_NODE_UPDATE_SHAPED_DATASETS_H_

#include <string>
#include <string_view>

#include "node/update/schema_cache.h"

namespace quadraft::node {

// Returns true if `records` prove that the dataset had no shapes when they were current.
bool IsWithoutShapes(const txn::RecordTable& records, std::string_view dataset_id, Hash128 lineage);

// Returns OK once this node has applied the dataset's record, and Unavailable otherwise.
Task<Status> ListAsShaped(const SchemaCache::Parts& parts, std::string dataset_id,
                          MonotonicTime deadline);

// Completes the list, unless that was done. `store` must have all shards, and must have been taken
// after this node had the records of `lineage`, among them the finalization.
Task<Status> SurveyShapes(const SchemaCache::Parts& parts, DatasetView store, Hash128 lineage,
                          MonotonicTime deadline);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SHAPED_DATASETS_H_
