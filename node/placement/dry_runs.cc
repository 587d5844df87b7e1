#include "node/placement/dry_runs.h"

#include <string>
#include <vector>

#include "core/diagnosis/texts.h"
#include "core/placement/placer.h"
#include "node/placement/context.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kRequestsWaitBriefly =
    "Requests to the shards wait for a moment during the switch, and then go on without an error.";

std::string ShardSizeText(const ShardChangeFacts& facts, ShardId shard) {
  return diagnosis::BytesText(static_cast<double>(facts.seen.Of(shard).bytes));
}

DryRunReport DryRunOfSplit(const ShardChangeFacts& facts, const placement::ShardRow& row,
                           uint32_t bucket) {
  DryRunReport run;
  run.effects.push_back(StrCat("Shard ", row.id, " keeps the buckets ", row.buckets.begin, " to ",
                               bucket - 1, ", and a new shard gets the buckets ", bucket, " to ",
                               row.buckets.end - 1, "."));
  run.effects.push_back(StrCat("Both stay on ", diagnosis::NodesText(row.voters),
                               ", so none of its ", ShardSizeText(facts, row.id), " is copied."));
  run.effects.emplace_back(kRequestsWaitBriefly);
  if (4 * facts.seen.Of(row.id).quads < facts.policy.shard_quads &&
      !facts.directory.paused.contains(placement::Reason::kMerge)) {
    run.warnings.emplace_back(
        "The shard is small, so the cluster may merge the halves again after `merge-after`.");
  }
  return run;
}

DryRunReport DryRunOfMerge(const ShardChangeFacts& facts, const placement::ShardRow& lower,
                           const placement::ShardRow& upper) {
  DryRunReport run;
  run.effects.push_back(StrCat("Shard ", lower.id, " gets the buckets ", lower.buckets.begin,
                               " to ", upper.buckets.end - 1, ", and shard ", upper.id, " ends."));
  std::vector<NodeId> targets = lower.voters;
  std::erase_if(targets, [&upper](NodeId node) { return upper.HasVoter(node); });
  if (!targets.empty()) {
    run.effects.push_back(StrCat("Shard ", upper.id, " first moves to ",
                                 diagnosis::NodesText(targets), ", which copies ",
                                 ShardSizeText(facts, upper.id), " to each."));
  }
  run.effects.emplace_back(kRequestsWaitBriefly);
  if (facts.seen.Of(lower.id).quads + facts.seen.Of(upper.id).quads > facts.policy.shard_quads &&
      !facts.directory.paused.contains(placement::Reason::kSize)) {
    run.warnings.emplace_back(
        "The merged shard would exceed `shard-quads`, so the cluster would split it again.");
  }
  return run;
}

}  // namespace

DryRunReport DryRunOfMove(const ShardChangeFacts& facts, ShardId shard, NodeId from, NodeId to) {
  DryRunReport run;
  run.effects.push_back(StrCat("Node ", to, " gets a copy of shard ", shard, ", which has about ",
                               ShardSizeText(facts, shard), "."));
  run.effects.push_back(StrCat("Node ", from, " then deletes its copy. The shard serves ",
                               "throughout, and the move can be cancelled until then."));
  if (facts.seen.Of(shard).leader == from)
    run.effects.push_back(StrCat("Node ", from, " leads the shard, and hands that over first."));
  if (placement::SpreadsWorse(facts.directory, facts.seen, facts.policy, shard, from, to)) {
    const bool undone = !facts.directory.paused.contains(placement::Reason::kZone);
    run.warnings.push_back(
        StrCat("The copies would be spread less well over regions, zones or racks",
               undone ? ", so the cluster would undo the move." : "."));
  }
  return run;
}

DryRunReport DryRunOfCut(const ShardChangeFacts& facts, ShardId shard, const placement::Cut& cut) {
  if (cut.is_split()) return DryRunOfSplit(facts, *FindRow(facts.directory, shard), cut.bucket);
  return DryRunOfMerge(facts, *FindRow(facts.directory, cut.lower),
                       *FindRow(facts.directory, cut.upper));
}

}  // namespace quadraft::node
