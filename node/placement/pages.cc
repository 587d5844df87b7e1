#include "node/placement/pages.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <vector>

#include "core/placement/hot_spots.h"
#include "node/base/json_text.h"

namespace quadraft::node {
namespace {

Json JsonHundredths(double number) {
  return RawJson(StrCat(std::isfinite(number) ? std::round(number * 100) / 100 : 0.0));
}

Json MoveFields(ShardId shard, const placement::Move& move) {
  Json out = {{"id", move.id}, {"shard", shard}};
  if (move.from != NodeId()) out["from"] = move.from;
  if (move.to != NodeId()) out["to"] = move.to;
  out["kind"] = placement::NameOf(move.reason);
  out["started"] = static_cast<uint64_t>(move.begun_unix_s);
  return out;
}

Json CutJson(ShardId shard, const placement::Cut& cut) {
  Json out = {{"id", cut.id},
              {"type", cut.is_split() ? "split" : "merge"},
              {"shards", cut.is_split() ? std::vector{shard} : std::vector{cut.lower, cut.upper}}};
  if (cut.is_split()) out["at"] = cut.bucket;
  out["kind"] = placement::NameOf(cut.reason);
  out["started"] = static_cast<uint64_t>(cut.begun_unix_s);
  return out;
}

std::string_view NodeStateName(const placement::NodeRow& row, const placement::NodeState& state) {
  if (state.liveness == placement::Liveness::kDead) return "dead";
  if (state.liveness == placement::Liveness::kSilent) return "silent";
  if (row.decommissioning) return "decommissioning";
  return state.draining ? "draining" : "live";
}

}  // namespace

JsonObject CutFields(ShardId shard, const placement::Cut& cut) {
  JsonObject out;
  AddMembers(&out, CutJson(shard, cut));
  return out;
}

std::string PlacementPages::Nodes() const {
  struct Held {
    uint64_t replicas = 0, leaders = 0, bytes = 0;
  };
  const placement::Directory& directory = context_.shards.directory();
  const placement::Observations seen = reports_.Observe();
  std::map<NodeId, Held> held;
  for (const placement::ShardRow& row : directory.shards) {
    const placement::ShardState shard = seen.Of(row.id);
    ++held[shard.leader].leaders;
    for (const NodeId node : row.voters) {
      ++held[node].replicas;
      held[node].bytes += shard.bytes;
    }
  }
  const raft::Configuration& members = context_.system().configuration();
  Json::array_t rows;
  for (const auto& [node, row] : directory.nodes) {
    Json out = {{"node", node},
                {"state", NodeStateName(row, seen.Of(node))},
                {"decommissioning", row.decommissioning}};
    if (!row.locality.region.empty()) out["region"] = row.locality.region;
    out["zone"] = row.locality.zone;
    out["rack"] = row.locality.rack;
    out["weight"] = row.locality.weight;
    std::string_view address = members.ContactOf(node).address;
    // The configuration of a recovered node has no address until it admits another node.
    if (address.empty() && node == context_.self) address = context_.peer_address;
    if (!address.empty()) out["address"] = address;
    out["system_voter"] = members.IsVoter(node);
    out["replicas"] = held[node].replicas;
    out["leaders"] = held[node].leaders;
    out["bytes"] = held[node].bytes;
    out["silent_ms"] = static_cast<uint64_t>(reports_.SilenceOf(node) / milliseconds(1));
    if (const proto::PlacementReport* const report = reports_.Of(node)) {
      double reads = 0, writes = 0;
      for (const proto::ReplicaReport& replica : report->replicas()) {
        reads += replica.reads_per_second();
        writes += replica.writes_per_second();
      }
      out["disk_total_bytes"] = report->disk_total_bytes();
      out["disk_free_bytes"] = report->disk_free_bytes();
      out["reads_per_second"] = JsonHundredths(reads);
      out["writes_per_second"] = JsonHundredths(writes);
    }
    rows.push_back(std::move(out));
  }
  return JsonText({{"leader", context_.self},
                   {"replicas", reports_.policy().replicas},
                   {"nodes", JsonLines(rows)}});
}

Json PlacementPages::RunningMoveJson(const placement::ShardRow& row, const placement::Move& move,
                                     uint64_t bytes) const {
  const Mover::Progress progress = mover_.ProgressOf(move.id);
  const proto::ReplicaReport* const target = reports_.Of(move.to, row.group);
  double share = progress.stage == "starting" ? 0 : 1;
  if (progress.stage == "copying" && (target == nullptr || target->quads() == 0))
    share = reports_.ShareSent(row, move.to);
  Json out = MoveFields(row.id, move);
  out["stage"] = move.cancelled ? "cancelling" : progress.stage;
  out["bytes"] = bytes;
  if (target != nullptr) out["received_bytes"] = target->snapshot_bytes();
  out["share"] = JsonHundredths(share);
  if (!progress.error.empty()) out["waits_for"] = progress.error;
  return out;
}

Json PlacementPages::RunningCutJson(ShardId shard, const placement::Cut& cut) const {
  const Cutter::Progress progress = cutter_.ProgressOf(cut.id);
  Json out = CutJson(shard, cut);
  out["stage"] = cut.cancelled ? "cancelling" : progress.stage;
  if (cut.is_split()) out["share"] = JsonHundredths(progress.share);
  if (!progress.error.empty()) out["waits_for"] = progress.error;
  return out;
}

Json PlacementPages::ShardJson(const placement::ShardRow& row,
                               const PlacementReports::ShardFacts& facts,
                               bool with_progress) const {
  const proto::ReplicaReport& best =
      facts.best != nullptr ? *facts.best : proto::ReplicaReport::default_instance();
  std::vector<NodeId> members = row.voters;
  members.insert(members.end(), row.learners.begin(), row.learners.end());
  std::sort(members.begin(), members.end());
  Json out = {{"shard", row.id},
              {"group", row.group},
              {"buckets", {row.buckets.begin, row.buckets.end - 1}},
              {"epoch", row.epoch}};
  if (facts.leader != NodeId()) out["leader"] = facts.leader;
  out["members"] = members;
  out["voters"] = row.voters;
  out["reported"] = facts.best != nullptr;
  out["quads"] = best.quads();
  out["bytes"] = facts.bytes;
  if (best.leads()) out["lag"] = best.lag();
  out["open_transactions"] = best.open_transactions();
  out["reads"] = facts.reads;
  out["writes"] = facts.writes;
  out["reads_per_second"] = JsonHundredths(facts.reads_per_second);
  out["writes_per_second"] = JsonHundredths(facts.writes_per_second);
  if (row.move) {
    out["move"] = with_progress ? RunningMoveJson(row, *row.move, facts.bytes)
                                : MoveFields(row.id, *row.move);
  }
  if (row.cut) {
    out["cut"] = with_progress ? RunningCutJson(row.id, *row.cut) : CutJson(row.id, *row.cut);
  }
  if (row.origin) out["origin"] = row.origin->cut;
  return out;
}

std::string PlacementPages::Shards() const {
  const auto facts = reports_.Facts();
  Json::array_t rows;
  for (const placement::ShardRow& row : context_.shards.directory().shards)
    rows.push_back(ShardJson(row, facts.at(row.group), true));
  return JsonText(JsonLines(rows));
}

std::string PlacementPages::ShardsWithoutLeader(const proto::PlacementReport& own) const {
  std::map<GroupId, PlacementReports::ShardFacts> facts;
  for (const proto::ReplicaReport& replica : own.replicas()) {
    const GroupId group(replica.group());
    facts[group] = {.best = &replica,
                    .leader = context_.replicas.leader(group).value_or(NodeId()),
                    .bytes = replica.bytes(),
                    .reads = replica.reads(),
                    .writes = replica.writes(),
                    .reads_per_second = replica.reads_per_second(),
                    .writes_per_second = replica.writes_per_second()};
  }
  Json::array_t rows;
  for (const placement::ShardRow& row : context_.shards.directory().shards)
    rows.push_back(ShardJson(row, facts[row.group], false));
  return JsonText(JsonLines(rows));
}

placement::Plan PlacementPages::PlanWithWaits(const placement::Observations& seen) const {
  const placement::Directory& directory = context_.shards.directory();
  placement::Plan plan = placement::MakePlan(directory, seen, reports_.policy());
  if (!reports_.Complete()) {
    plan = {.nodes_wanted = plan.nodes_wanted};
    plan.waits.push_back({.why = "the leader is waiting for the first report of every node"});
    return plan;
  }
  for (const placement::PlannedMove& move : plan.moves)
    plan.waits.push_back({move.shard, move.reason, "the move is about to begin"});
  for (const placement::PlannedCut& cut : plan.cuts) {
    const std::string_view type = cut.bucket != 0 ? "split" : "merge";
    plan.waits.push_back({cut.shard, cut.reason, StrCat("the ", type, " is about to begin")});
  }
  for (const auto& [id, shard] : seen.shards) {
    if (shard.measuring)
      plan.waits.push_back({id, placement::Reason::kLoad, "it is new, and is being measured"});
  }
  const HealthFacts facts = reports_.Health();
  for (const KnownGroup& group : ShardGroups(context_.shards, context_.replicas)) {
    for (const NodeId node : JudgeGroup(group, facts).behind) {
      plan.waits.push_back({group.shard, placement::Reason::kCopies,
                            StrCat("its replica on node ", node, " has not caught up")});
    }
  }
  for (const auto& [node, row] : directory.nodes) {
    // The cluster is not balanced while a node is silent, since that node may need a share.
    if (seen.Of(node).liveness != placement::Liveness::kSilent) continue;
    plan.waits.push_back(
        {.why =
             StrCat("node ", node, " does not report: check that it runs, and look at its log")});
  }
  return plan;
}

void PlacementPages::AddEnded(Json* out) const {
  Json::array_t moves, cuts;
  for (const Mover::Ended& one : mover_.ended()) {
    Json move = MoveFields(one.shard, one.move);
    move["outcome"] = one.done ? "done" : "cancelled";
    move["ended"] = static_cast<uint64_t>(one.ended_unix_s);
    moves.push_back(std::move(move));
  }
  for (const Cutter::Ended& one : cutter_.ended()) {
    Json cut = CutJson(one.shard, one.cut);
    const std::string_view undone = one.error.empty() ? "cancelled" : "failed";
    cut["outcome"] = one.done ? "done" : undone;
    if (one.done) cut["into"] = one.targets;
    if (!one.error.empty()) cut["error"] = one.error;
    cut["ended"] = static_cast<uint64_t>(one.ended_unix_s);
    cuts.push_back(std::move(cut));
  }
  (*out)["ended"] = JsonLines(moves);
  (*out)["ended_cuts"] = JsonLines(cuts);
}

std::string PlacementPages::Balance() const {
  const placement::Directory& directory = context_.shards.directory();
  const placement::Observations seen = reports_.Observe();
  const placement::Plan plan = PlanWithWaits(seen);
  Json::array_t moves, cuts, waits, paused, hot_buckets, oversized;
  for (const placement::ShardRow& row : directory.shards) {
    if (row.buckets.end == row.buckets.begin + 1 &&
        seen.Of(row.id).quads > reports_.policy().shard_quads)
      oversized.push_back(row.id);
    if (row.move) moves.push_back(RunningMoveJson(row, *row.move, seen.Of(row.id).bytes));
    if (row.cut && row.cut->upper != row.id) cuts.push_back(RunningCutJson(row.id, *row.cut));
  }
  for (const placement::Wait& wait : plan.waits) {
    Json out;
    if (wait.shard != ShardId()) out["shard"] = wait.shard;
    out["kind"] = placement::NameOf(wait.reason);
    out["why"] = wait.why;
    waits.push_back(std::move(out));
  }
  if (directory.repartition) {
    waits.push_back(
        {{"kind", placement::NameOf(placement::Reason::kOperator)},
         {"why", StrCat("change ", directory.repartition->id, " of the partitioner is under way, ",
                        "and splits and merges wait for it: see `quadraft partition status`")}});
  }
  for (const placement::Reason reason : directory.paused)
    paused.emplace_back(placement::NameOf(reason));
  for (const auto& hot : placement::FindHotBuckets(directory, seen, reports_.policy())) {
    hot_buckets.push_back({{"bucket", hot.buckets.begin},
                           {"shard", context_.shards.OfBucket(hot.buckets.begin).id},
                           {"requests_per_second", JsonHundredths(hot.per_second)}});
  }
  const bool leaving = std::any_of(directory.nodes.begin(), directory.nodes.end(),
                                   [](const auto& entry) { return entry.second.decommissioning; });
  // A node that was just admitted will get its share once it reports.
  const bool unheard =
      std::any_of(directory.nodes.begin(), directory.nodes.end(), [&](const auto& entry) {
        return seen.Of(entry.first).liveness == placement::Liveness::kSilent;
      });
  Json out = {{"balanced", moves.empty() && cuts.empty() && waits.empty() && !leaving && !unheard},
              {"replicas", reports_.policy().replicas},
              {"nodes", directory.nodes.size()},
              {"shards", directory.shards.size()},
              {"nodes_wanted", plan.nodes_wanted},
              {"dead_nodes", plan.dead_nodes}};
  const ShardsHealth health = reports_.JudgeAllShards();
  out["under_replicated_shards"] = health.under_replicated_count;
  out["shards_without_majority"] = health.lost.size();
  out["paused"] = paused;
  out["moves"] = JsonLines(moves);
  out["cuts"] = JsonLines(cuts);
  out["waiting"] = JsonLines(waits);
  out["hot_buckets"] = JsonLines(hot_buckets);
  out["oversized_shards"] = JsonLines(oversized);
  AddEnded(&out);
  return JsonText(out);
}

}  // namespace quadraft::node
