// A view read out as snapshot chunks: every quad that it has, whichever shards it spans. For
// backups of clusters with several shards, whose states are each at a moment of their own.
#ifndef QUADRAFT_STORE_STATE_VIEW_SNAPSHOT_H_
#define QUADRAFT_STORE_STATE_VIEW_SNAPSHOT_H_

#include <memory>
#include <string>
#include <vector>

#include "core/replica/state_machine.h"
#include "core/txn/records.h"
#include "core/txn/session_table.h"
#include "store/read/read_view.h"

namespace quadraft::store {

// To be taken in as a state at index and term 1. `records` go with the quads.
std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            const txn::RecordTable& records);

// Reads a view at timestamp `at` as a state whose index is that timestamp. `sessions` may be newer
// than the view: outcomes of later commits are left out. A quad that two shards hold, because one
// copy was written to the wrong shard, is read once.
std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            Timestamp at,
                                                            const txn::SessionTable& sessions,
                                                            const txn::RecordTable& records);

// Encodes the tables as snapshot chunks of bounded size. The chunks are numbered from
// `*next_number`, which is advanced past them.
std::vector<std::string> EncodeTableChunks(const txn::SessionTable& sessions,
                                           const txn::RecordTable& records, uint64_t* next_number);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_VIEW_SNAPSHOT_H_
