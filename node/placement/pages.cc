#include "node/placement/pages.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <vector>

#include "core/placement/hot_spots.h"

namespace quadraft::node {
namespace {

std::string JsonHundredths(double number) {
  return StrCat(std::isfinite(number) ? std::round(number * 100) / 100 : 0.0);
}

JsonObject MoveFields(ShardId shard, const placement::Move& move) {
  JsonObject out;
  out.Add("id", move.id);
  out.Add("shard", shard.value());
  if (move.from != NodeId()) out.Add("from", move.from.value());
  if (move.to != NodeId()) out.Add("to", move.to.value());
  out.Add("kind", placement::NameOf(move.reason));
  out.Add("started", static_cast<uint64_t>(move.begun_unix_s));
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
  out.Add("id", cut.id);
  out.Add("type", cut.is_split() ? "split" : "merge");
  out.AddRaw("shards",
             JsonIds(cut.is_split() ? std::vector{shard} : std::vector{cut.lower, cut.upper}));
  if (cut.is_split()) out.Add("at", uint64_t{cut.bucket});
  out.Add("kind", placement::NameOf(cut.reason));
  out.Add("started", static_cast<uint64_t>(cut.begun_unix_s));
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
  std::vector<std::string> rows;
  for (const auto& [node, row] : directory.nodes) {
    JsonObject out;
    out.Add("node", node.value());
    out.Add("state", NodeStateName(row, seen.Of(node)));
    out.AddRaw("decommissioning", StrCat(row.decommissioning));
    if (!row.locality.region.empty()) out.Add("region", row.locality.region);
    out.Add("zone", row.locality.zone);
    out.Add("rack", row.locality.rack);
    out.Add("weight", uint64_t{row.locality.weight});
    std::string_view address = members.ContactOf(node).address;
    // The configuration of a recovered node has no address until it admits another node.
    if (address.empty() && node == context_.self) address = context_.peer_address;
    if (!address.empty()) out.Add("address", address);
    out.AddRaw("system_voter", StrCat(members.IsVoter(node)));
    out.Add("replicas", held[node].replicas);
    out.Add("leaders", held[node].leaders);
    out.Add("bytes", held[node].bytes);
    out.Add("silent_ms", static_cast<uint64_t>(reports_.SilenceOf(node) / milliseconds(1)));
    if (const proto::PlacementReport* const report = reports_.Of(node)) {
      double reads = 0, writes = 0;
      for (const proto::ReplicaReport& replica : report->replicas()) {
        reads += replica.reads_per_second();
        writes += replica.writes_per_second();
      }
      out.Add("disk_total_bytes", report->disk_total_bytes());
      out.Add("disk_free_bytes", report->disk_free_bytes());
      out.AddRaw("reads_per_second", JsonHundredths(reads));
      out.AddRaw("writes_per_second", JsonHundredths(writes));
    }
    rows.push_back(out.Text());
  }
  JsonObject out;
  out.Add("leader", context_.self.value());
  out.Add("replicas", uint64_t{reports_.policy().replicas});
  out.AddRaw("nodes", JsonRows(rows));
  return out.Text();
}

std::string PlacementPages::RunningMoveJson(const placement::ShardRow& row,
                                            const placement::Move& move, uint64_t bytes) const {
  const Mover::Progress progress = mover_.ProgressOf(move.id);
  const proto::ReplicaReport* const target = reports_.Of(move.to, row.group);
  double share = progress.stage == "starting" ? 0 : 1;
  if (progress.stage == "copying" && (target == nullptr || target->quads() == 0))
    share = reports_.ShareSent(row, move.to);
  JsonObject out = MoveFields(row.id, move);
  out.Add("stage", move.cancelled ? "cancelling" : progress.stage);
  out.Add("bytes", bytes);
  if (target != nullptr) out.Add("received_bytes", target->snapshot_bytes());
  out.AddRaw("share", JsonHundredths(share));
  if (!progress.error.empty()) out.Add("waits_for", progress.error);
  return out.Text();
}

std::string PlacementPages::RunningCutJson(ShardId shard, const placement::Cut& cut) const {
  const Cutter::Progress progress = cutter_.ProgressOf(cut.id);
  JsonObject out = CutFields(shard, cut);
  out.Add("stage", cut.cancelled ? "cancelling" : progress.stage);
  if (cut.is_split()) out.AddRaw("share", JsonHundredths(progress.share));
  if (!progress.error.empty()) out.Add("waits_for", progress.error);
  return out.Text();
}

std::string PlacementPages::ShardJson(const placement::ShardRow& row,
                                      const PlacementReports::ShardFacts& facts,
                                      bool with_progress) const {
  const proto::ReplicaReport& best =
      facts.best != nullptr ? *facts.best : proto::ReplicaReport::default_instance();
  std::vector<NodeId> members = row.voters;
  members.insert(members.end(), row.learners.begin(), row.learners.end());
  std::sort(members.begin(), members.end());
  JsonObject out;
  out.Add("shard", row.id.value());
  out.Add("group", row.group.value());
  out.AddRaw("buckets", StrCat("[", row.buckets.begin, ", ", row.buckets.end - 1, "]"));
  out.Add("epoch", row.epoch);
  if (facts.leader != NodeId()) out.Add("leader", facts.leader.value());
  out.AddRaw("members", JsonIds(members));
  out.AddRaw("voters", JsonIds(row.voters));
  out.AddRaw("reported", StrCat(facts.best != nullptr));
  out.Add("quads", best.quads());
  out.Add("bytes", facts.bytes);
  if (best.leads()) out.Add("lag", best.lag());
  out.Add("open_transactions", best.open_transactions());
  out.Add("reads", facts.reads);
  out.Add("writes", facts.writes);
  out.AddRaw("reads_per_second", JsonHundredths(facts.reads_per_second));
  out.AddRaw("writes_per_second", JsonHundredths(facts.writes_per_second));
  if (row.move) {
    out.AddRaw("move", with_progress ? RunningMoveJson(row, *row.move, facts.bytes)
                                     : MoveFields(row.id, *row.move).Text());
  }
  if (row.cut) {
    out.AddRaw("cut", with_progress ? RunningCutJson(row.id, *row.cut)
                                    : CutFields(row.id, *row.cut).Text());
  }
  if (row.origin) out.Add("origin", row.origin->cut);
  return out.Text();
}

std::string PlacementPages::Shards() const {
  const auto facts = reports_.Facts();
  std::vector<std::string> rows;
  for (const placement::ShardRow& row : context_.shards.directory().shards)
    rows.push_back(ShardJson(row, facts.at(row.group), true));
  return JsonRows(rows);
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
  std::vector<std::string> rows;
  for (const placement::ShardRow& row : context_.shards.directory().shards)
    rows.push_back(ShardJson(row, facts[row.group], false));
  return JsonRows(rows);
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

void PlacementPages::AddEnded(JsonObject* out) const {
  std::vector<std::string> moves, cuts;
  for (const Mover::Ended& one : mover_.ended()) {
    JsonObject move = MoveFields(one.shard, one.move);
    move.Add("outcome", one.done ? "done" : "cancelled");
    move.Add("ended", static_cast<uint64_t>(one.ended_unix_s));
    moves.push_back(move.Text());
  }
  for (const Cutter::Ended& one : cutter_.ended()) {
    JsonObject cut = CutFields(one.shard, one.cut);
    const std::string_view undone = one.error.empty() ? "cancelled" : "failed";
    cut.Add("outcome", one.done ? "done" : undone);
    if (one.done) cut.AddRaw("into", JsonIds(one.targets));
    if (!one.error.empty()) cut.Add("error", one.error);
    cut.Add("ended", static_cast<uint64_t>(one.ended_unix_s));
    cuts.push_back(cut.Text());
  }
  out->AddRaw("ended", JsonRows(moves));
  out->AddRaw("ended_cuts", JsonRows(cuts));
}

std::string PlacementPages::Balance() const {
  const placement::Directory& directory = context_.shards.directory();
  const placement::Observations seen = reports_.Observe();
  const placement::Plan plan = PlanWithWaits(seen);
  std::vector<std::string> moves, cuts, waits, paused, hot_buckets, oversized;
  for (const placement::ShardRow& row : directory.shards) {
    if (row.buckets.end == row.buckets.begin + 1 &&
        seen.Of(row.id).quads > reports_.policy().shard_quads)
      oversized.push_back(StrCat(row.id));
    if (row.move) moves.push_back(RunningMoveJson(row, *row.move, seen.Of(row.id).bytes));
    if (row.cut && row.cut->upper != row.id) cuts.push_back(RunningCutJson(row.id, *row.cut));
  }
  for (const placement::Wait& wait : plan.waits) {
    JsonObject out;
    if (wait.shard != ShardId()) out.Add("shard", wait.shard.value());
    out.Add("kind", placement::NameOf(wait.reason));
    out.Add("why", wait.why);
    waits.push_back(out.Text());
  }
  if (directory.repartition) {
    JsonObject out;
    out.Add("kind", placement::NameOf(placement::Reason::kOperator));
    out.Add("why",
            StrCat("change ", directory.repartition->id, " of the partitioner is under way, ",
                   "and splits and merges wait for it: see `quadraft partition status`"));
    waits.push_back(out.Text());
  }
  for (const placement::Reason reason : directory.paused)
    paused.emplace_back(placement::NameOf(reason));
  for (const auto& hot : placement::FindHotBuckets(directory, seen, reports_.policy())) {
    JsonObject out;
    out.Add("bucket", uint64_t{hot.buckets.begin});
    out.Add("shard", context_.shards.OfBucket(hot.buckets.begin).id.value());
    out.AddRaw("requests_per_second", JsonHundredths(hot.per_second));
    hot_buckets.push_back(out.Text());
  }
  const bool leaving = std::any_of(directory.nodes.begin(), directory.nodes.end(),
                                   [](const auto& entry) { return entry.second.decommissioning; });
  // A node that was just admitted will get its share once it reports.
  const bool unheard =
      std::any_of(directory.nodes.begin(), directory.nodes.end(), [&](const auto& entry) {
        return seen.Of(entry.first).liveness == placement::Liveness::kSilent;
      });
  JsonObject out;
  out.AddRaw("balanced",
             StrCat(moves.empty() && cuts.empty() && waits.empty() && !leaving && !unheard));
  out.Add("replicas", uint64_t{reports_.policy().replicas});
  out.Add("nodes", uint64_t{directory.nodes.size()});
  out.Add("shards", uint64_t{directory.shards.size()});
  out.Add("nodes_wanted", plan.nodes_wanted);
  out.Add("dead_nodes", plan.dead_nodes);
  const ShardsHealth health = reports_.JudgeAllShards();
  out.Add("under_replicated_shards", health.under_replicated_count);
  out.Add("shards_without_majority", uint64_t{health.lost.size()});
  out.AddRaw("paused", JsonStrings(paused));
  out.AddRaw("moves", JsonRows(moves));
  out.AddRaw("cuts", JsonRows(cuts));
  out.AddRaw("waiting", JsonRows(waits));
  out.AddRaw("hot_buckets", JsonRows(hot_buckets));
  out.AddRaw("oversized_shards", JsonRows(oversized));
  AddEnded(&out);
  return out.Text();
}

}  // namespace quadraft::node
