#include "node/cluster/draining.h"

#include <utility>

#include "node/base/json.h"
#include "node/cluster/handover.h"

namespace quadraft::node {
namespace {

constexpr Duration kPollInterval = milliseconds(200);  // It may be elected again.
constexpr Duration kHandoverTimeout = seconds(2);      // Of one group.

}  // namespace

void Draining::Begin() {
  on_ = true;
  if (!std::exchange(runs_, true)) tasks_.Spawn(HandOverAll());
}

Task<void> Draining::HandOverAll() {
  while (on_) {
    for (const GroupId group : replicas_.groups()) {
      if (!replicas_.is_leader(group) || !replicas_.Successor(group, {})) continue;
      co_await HandOver(env_, replicas_, group, env_.clock().Now() + kHandoverTimeout);
    }
    co_await Sleep(env_.executor(), kPollInterval);
  }
  runs_ = false;
}

std::string Draining::Json() const {
  uint64_t leads = 0;
  bool alone = false;
  for (const GroupId group : replicas_.groups()) {
    if (!replicas_.is_leader(group)) continue;
    ++leads;
    alone |= !replicas_.Successor(group, {});
  }
  JsonObject out;
  out.AddRaw("draining", on_ ? "true" : "false");
  out.Add("leads", leads);
  if (on_ && alone) out.Add("waits_for", "no other node can lead now");
  return out.Text();
}

}  // namespace quadraft::node
