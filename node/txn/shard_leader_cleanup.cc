// The part of ShardLeader that recovers abandoned transactions and forgets old outcomes.
#include <map>
#include <utility>

#include "core/base/sim_points.h"
#include "node/txn/shard_leader.h"

namespace quadraft::node {

void ShardLeader::PollIn(Duration delay) {
  if (std::exchange(poll_armed_, true)) return;
  env_.executor().RunAfter(delay, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    poll_armed_ = false;
    Poll();
  });
}

// Without the lead there is nothing to do; an entry comes with the next one.
void ShardLeader::Poll() {
  const LeadPtr lead = Current();
  if (lead == nullptr || shard_.state().transactions().records().empty()) return;
  RecoverAbandoned(*lead);
  Forget(lead);
  PollIn(lead->met.empty() ? kIdleInterval : kPollInterval);
}

void ShardLeader::RecoverAbandoned(Lead& lead) {
  const MonotonicTime now = env_.clock().Now();
  std::map<txn::TransactionId, MonotonicTime> met;
  for (const txn::TransactionHead& head : shard_.state().transactions().Unfinished()) {
    const auto known = lead.met.find(head.id);
    MonotonicTime due = known == lead.met.end() ? now + options_.abandoned_after : known->second;
    if (now >= due) {
      SIM_SOMETIMES(true, "transaction-recovered");
      recover_(head);
      due = now + 4 * options_.abandoned_after;
    }
    met.emplace(head.id, due);
  }
  lead.met = std::move(met);
}

void ShardLeader::Forget(const LeadPtr& lead) {
  const MonotonicTime now = env_.clock().Now();
  if (now < lead->forget_at || lead->cutting) return;
  lead->forget_at = now + kForgetInterval;
  Timestamp oldest;
  while (!lead->grants.empty() && lead->grants.front().first + options_.outcomes_kept <= now) {
    oldest = lead->grants.front().second;
    lead->grants.pop_front();
  }
  const auto entry = lead->machine.TakeForget(shard_.state().transactions(), oldest);
  if (entry) {
    shard_.Propose(txn::EncodeTransactionEntry(*entry),
                   [](const StatusOr<replica::ProposalResult>&) {});
  }
  const bool due =
      lead->grants.empty() || lead->grants.back().first + options_.outcomes_kept / 8 <= now;
  if (due) tasks_.Spawn(NoteGrant(lead));
}

Task<void> ShardLeader::NoteGrant(LeadPtr lead) {
  const auto grant = co_await oracle_.AllocateTimestamp(env_.clock().Now() + kGrantTimeout);
  if (grant.ok()) lead->grants.emplace_back(env_.clock().Now(), *grant);
}

}  // namespace quadraft::node
