#include "core/replica/rollback_watch.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::replica {

bool RollbackWatch::IsOutdated(NodeId from, const proto::RaftBatch& batch) {
  // Older programs send no positions.
  if (!batch.has_log_position() || QR_MUTANT("older-copy-comes-back")) return false;
  Life& known = lives_[from];
  if (known.disk == batch.disk() && known.incarnation == batch.incarnation()) {
    known.reached = std::max(known.reached, batch.log_position());
    return false;
  }
  if (known.disk == batch.disk() && batch.log_start() < known.reached) return true;
  known = {
      .disk = batch.disk(), .incarnation = batch.incarnation(), .reached = batch.log_position()};
  return false;
}

}  // namespace quadraft::replica
