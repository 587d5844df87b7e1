#include "node/update/blind_writes.h"

#include "core/base/sim_points.h"
#include "core/replica/codec.h"

namespace quadraft::node {
namespace {

bool IsSmallWriteSet(const proto::MutationRequest& request) {
  return request.update().empty() && request.optimistic().empty() && !request.has_condition() &&
         request.write_set().size() <= BlindWrites::kBytesMax;
}

}  // namespace

bool BlindWrites::Allows(const PendingUpdate& update) const {
  if (!IsSmallWriteSet(*update.request) || update.stages_have_read ||
      shards_.system().formats() < replica::kWireVersionElastic)
    return false;
  if (update.change && update.change->ok() && (**update.change)->names_mergeable_graph)
    return false;
  if (SIM_MAYBE("writes-blindly")) return true;
  if (run_ < kRunMin || clock_.Now() >= run_ends_) return false;
  for (const txn::ReadPattern& pattern : update.read_set) {
    for (const size_t position : shards_.map().PositionsOf(pattern)) {
      if (!shards_[position].HasLiveLeader(kPauseMax)) return false;
    }
  }
  return true;
}

void BlindWrites::NoteAttempt(const PendingUpdate& update, bool changed_all) {
  if (!IsSmallWriteSet(*update.request)) return;
  const MonotonicTime now = clock_.Now();
  run_ = changed_all && now < run_ends_ ? run_ + 1 : 0;
  run_ends_ = now + kPauseMax;
}

}  // namespace quadraft::node
