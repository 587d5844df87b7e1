// Keeps a second copy of each unfinished erasure's entry, in the records of the system group.
//
// The entry itself lies in a data shard, whose recovery can lose it together with the deletion. The
// copy lets the leader repeat such an erasure (undone_erasures.h). A compaction removes the copies,
// because every replica has then applied their erasures.
#ifndef QUADRAFT_NODE_PRIVACY_ERASURE_COPIES_H_
#define QUADRAFT_NODE_PRIVACY_ERASURE_COPIES_H_

#include <string>
#include <vector>

#include "node/privacy/privacy_store.h"

namespace quadraft::node {

// Does nothing in a cluster whose shards cannot be recovered one by one.
Task<Status> CopyErasure(PrivacyStore& store, privacy::Erasure entry);

// Returns the erasures of this cluster that have a copy, but no entry in `list`.
StatusOr<privacy::ErasureList> LostErasures(const PrivacyStore& store,
                                            const privacy::ErasureList& list);

// Returns the names of the records that hold copies.
std::vector<std::string> ErasureCopiesIn(const txn::RecordTable& records);
Task<Status> RemoveErasureCopies(PrivacyStore& store, std::vector<std::string> names);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_ERASURE_COPIES_H_
