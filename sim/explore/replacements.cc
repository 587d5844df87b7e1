#include "sim/explore/replacements.h"

#include <algorithm>

namespace quadraft::sim {

void Replacements::Begin(NodeId lost) {
  if (spares_.contains(lost) || !world_.process(lost).lost_disk()) return;
  const NodeId spare = scenario_.TakeSpare();
  if (spare == NodeId{}) return;
  spares_[lost] = spare;
  world_.process(spare).Start();
  Next(lost);
}

void Replacements::Next(NodeId lost) {
  if (!spares_.contains(lost)) return;
  const NodeId leader = scenario_.Leader();
  if (leader != NodeId{} && world_.process(leader).running()) {
    // In an event of the leader, as an operator's request is.
    world_.Schedule(Duration(0), EventKind::kPost, world_.index_of(leader), 0,
                    [this, leader, lost] { Ask(leader, lost); });
  }
  world_.After(milliseconds(random_.Between(10, 100)), [this, lost] { Next(lost); });
}

void Replacements::Ask(NodeId leader, NodeId lost) {
  const auto found = spares_.find(lost);
  if (found == spares_.end()) return;
  // A spare can lose its own disk before every group has taken it in. Its spare then replaces both.
  NodeId spare = found->second;
  while (spares_.contains(spare)) spare = spares_.at(spare);
  if (!scenario_.Replace(leader, lost, spare)) return;
  world_.After(Duration(0), [this, lost] { Finish(lost); });
}

// The lost one is switched off for good, if somebody has started it again.
void Replacements::Finish(NodeId lost) {
  const auto found = spares_.find(lost);
  if (found == spares_.end()) return;
  // The scenario must count a spare among its servers before that spare is replaced in turn.
  if (std::ranges::any_of(spares_, [lost](const auto& row) { return row.second == lost; })) return;
  const NodeId spare = found->second;
  spares_.erase(found);
  world_.process(lost).Retire();
  world_.process(lost).Crash(CrashKind::kKill);
  scenario_.Replaced(lost, spare);
  context_.nodes = scenario_.servers();
  context_.broken->erase(lost);
}

}  // namespace quadraft::sim
