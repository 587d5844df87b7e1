// What has come of a snapshot, until it becomes the state or is of no use any more. It outlives the stream that
// brought it, and with each fold a restart of the node (key 'w'): the next stream goes on where this one ended.
//
// A whole snapshot lies in a space of its own. One of changes lies in the state's space, as staged runs (key 'v') that
// no reader of the state sees; it fits the state at one index only.
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_STAGING_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_STAGING_H_

#include <memory>
#include <optional>
#include <string>

#include "store/kv/kv_store.h"
#include "store/runs/quad_index.h"
#include "store/runs/sweeper.h"
#include "store/state/graph_meta.h"
#include "store/state/snapshot_base.h"

namespace quadraft::store {

struct SnapshotStaging {
  GraphMeta meta;                    // Space, count and digest, as far as it has come.
  std::optional<LogIndex> on_state;  // Changes of the state at this index; nullopt: all there is.
  BaseParts base;                 // What it has. Empty: its sender does not say how far it is.
  std::unique_ptr<QuadIndex> index;
  bool timestamped = false;  // The base is timestamped, and `meta` has the horizon of the rows.

  // Once the state has come so far by itself, nothing here is worth anything.
  bool PassedBy(LogIndex applied) const {
    if (on_state) return applied > *on_state;
    LogIndex newest;
    for (const BasePart& part : base) newest = std::max({newest, part.version, part.begun});
    return !base.empty() && newest != LogIndex() && applied >= newest;
  }
};

std::string EncodeStaging(const SnapshotStaging& staging);
// As a fold left it, without its index, when the state at `meta` can use it. `kept` is then what must not be swept.
// nullopt: there is none, or an older program has been here meanwhile; its record is gone.
StatusOr<std::optional<SnapshotStaging>> ReadStaging(KvStore& kv, GroupId group, const GraphMeta& meta,
                                                     Sweeper::Kept* kept);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_STAGING_H_
