#include "node/cluster/draining.h"

#include <map>
#include <utility>

#include "node/base/json_text.h"
#include "node/cluster/handover.h"

namespace quadraft::node {
namespace {

constexpr Duration kPollInterval = milliseconds(200);  // It may be elected again.
constexpr Duration kHandoverTimeout = seconds(2);      // Of one group.

// If all nodes that can lead are drained, they hand a group back and forth. After so many handovers
// of one group in quick succession, the node therefore keeps it for a while.
constexpr int kQuickHandoversMax = 3;
constexpr Duration kQuickWithin = seconds(2), kKeepFor = seconds(30);

struct HandoverRun {
  int count = 0;
  MonotonicTime last;
};

}  // namespace

void Draining::Begin() {
  on_ = true;
  if (!std::exchange(runs_, true)) tasks_.Spawn(HandOverAll());
}

Task<void> Draining::HandOverAll() {
  std::map<GroupId, HandoverRun> runs;
  while (on_) {
    for (const GroupId group : replicas_.groups()) {
      if (!replicas_.is_leader(group) || !replicas_.Successor(group, {})) continue;
      HandoverRun& run = runs[group];
      const Duration since = env_.clock().Now() - run.last;
      if (run.count >= kQuickHandoversMax && since < kKeepFor) continue;
      co_await HandOver(env_, replicas_, group, env_.clock().Now() + kHandoverTimeout);
      if (replicas_.HasGroup(group) && replicas_.is_leader(group)) continue;
      run = {since < kQuickWithin ? run.count + 1 : 1, env_.clock().Now()};
    }
    co_await Sleep(env_.executor(), kPollInterval);
  }
  runs_ = false;
}

Draining::Leaderships Draining::CountLeaderships() const {
  Leaderships leads;
  for (const GroupId group : replicas_.groups()) {
    if (!replicas_.is_leader(group)) continue;
    ++leads.all;
    if (!replicas_.Successor(group, {})) ++leads.without_successor;
  }
  return leads;
}

std::string Draining::Json() const {
  const Leaderships leads = CountLeaderships();
  node::Json out = {{"draining", on_}, {"leads", leads.all}};
  if (on_ && leads.without_successor > 0) out["waits_for"] = "no other node can lead now";
  return JsonText(out);
}

}  // namespace quadraft::node
