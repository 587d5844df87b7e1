// Applies the newest erasure list to a state that was restored as of any moment.
//
//   QR_CO_ASSIGN_OR_RETURN(Restored restored, co_await ApplyErasures(scratch, *restore, options));
//   QR_CO_RETURN_IF_ERROR(co_await CopyRestored(target, into, restore->state(), &restored));
//
// An erasure commits together with its entry. So the entries that the state lacks are exactly the
// erasures after its moment, and only those are repeated. Each is repeated from its hashes and with
// a selection of its own, because the IRI may have reached other blank nodes at that moment. The
// state then gets those entries, and loses the graphs that have expired.
//
// The changed state still has the erased text in its old versions and its dictionary. It must lie
// in a scratch folder, and only a copy of its present quads and tables may be kept.
#ifndef QUADRAFT_NODE_RESTORE_RESTORE_ERASURES_H_
#define QUADRAFT_NODE_RESTORE_RESTORE_ERASURES_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/privacy/erasure_list.h"
#include "node/backup/restore.h"
#include "node/feature/feature.h"
#include "node/privacy/stored_forms.h"

namespace quadraft::node {

// A dataset of the backup, and the name of the copy that a restore makes of it.
struct CopiedDataset {
  std::string name, new_name;
};

struct RestoreErasureOptions {
  privacy::ErasureList newest;
  // The graphs whose rules are due by then are dropped. Their rules stay for the new cluster, which
  // finishes them as it would have without the restore.
  WallTime now;
  // If this is true, those graphs stay instead, and their rules are removed.
  bool keep_expired = false;
  // These are as in NodeOptions.
  std::vector<const Feature*> further_features = {};
  // What was ever erased in a dataset of the new name is erased in the copied dataset, so that it
  // does not come back under that name.
  CopiedDataset copied = {};
};

// The caller has checked the state against the backup's digest. Returns Restore::Result with the
// count and the digest of the changed state. The result does not depend on any random choice.
Task<StatusOr<Restored>> ApplyErasures(Env& env, Restore& restore,
                                       const RestoreErasureOptions& options);
// Does the same for a state that has only a part of the backup's quads (streamed_erasures.h).
Task<StatusOr<ErasuresApplied>> ApplyErasuresToPart(Env& env, Restore& restore,
                                                    const RestoreErasureOptions& options);
StatusOr<StoredErasures> ErasuresIn(const store::GraphState& state);
StatusOr<std::vector<ExpiryRule>> ExpiryRulesIn(const store::GraphState& state,
                                                std::string_view dataset);
// Returns the stored names of the graphs that those functions drop because they have expired.
StatusOr<std::vector<std::string>> ExpiredGraphsIn(const store::GraphState& state,
                                                   const RestoreErasureOptions& options);

// Passes the present quads and tables of `state` to `sink`, as the chunks of one snapshot.
using ChunkTaker = std::function<Task<Status>(std::string_view chunk)>;
Task<Status> SendPresentState(const store::GraphState& state, ChunkTaker sink);
// Writes them as the folder of a node with one shard, and sets the new cluster's id in `restored`.
Task<Status> CopyRestored(Env& target, RestoreOptions options, const store::GraphState& state,
                          Restored* restored);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RESTORE_RESTORE_ERASURES_H_
