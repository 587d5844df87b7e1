// The part of ShardLeader that declares its shard quiet (docs/adr/0062-quiet-marks.md).
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/txn/shard_leader.h"

namespace quadraft::node {

void ShardLeader::DeclareQuietIfIdle(const LeadPtr& lead) {
  if (!oracle_.has_marks() || lead->declaring) return;
  const bool idle =
      env_.clock().Now() >= lead->declares_from || SIM_MAYBE("declares-without-pause");
  if (!idle) return;
  lead->declaring = true;
  lead->declares_from = env_.clock().Now() + oracle_.quiet_after();
  tasks_.Spawn(DeclareQuiet(lead));
}

Task<void> ShardLeader::DeclareQuiet(LeadPtr lead) {
  if (lead->named == Timestamp()) {
    const auto grant =
        co_await oracle_.AllocateForLeader(shard_.group(), env_.clock().Now() + kGrantTimeout);
    if (grant.ok()) lead->named = grant->at;
  }
  // The order of these steps is rule Q2.
  if (lead->named != Timestamp() && lead == Current() &&
      (lead->machine.IsQuiet(shard_.state().transactions()) || QR_MUTANT("quiet-with-proposal"))) {
    const QuietDeclaration declaration{shard_.group(), shard_.state().applied_index(), lead->named};
    const uint64_t proposed = lead->proposed;
    // As after a read without a timestamp, each later write now waits for a later grant.
    if (!QR_MUTANT("prepare-while-quiet")) lead->machine.BeginLatestOfAll();
    const StatusOr<LogIndex> confirmed = co_await shard_.FreshIndex();
    // The simulator's messages are mostly too fast for a write to overtake a declaration.
    if (SIM_MAYBE("slow-declaration")) co_await Sleep(env_.executor(), milliseconds(50));
    if (confirmed.ok() && lead == Current()) {
      const bool accepted = co_await oracle_.DeclareQuiet(declaration);
      SIM_SOMETIMES(accepted, "shard-declared-quiet");
      if (!accepted && lead->named == declaration.named) lead->named = Timestamp();
      if (accepted && lead->proposed == proposed)
        lead->declares_from = env_.clock().Now() + kRedeclareInterval;
    }
  }
  lead->declaring = false;
}

}  // namespace quadraft::node
