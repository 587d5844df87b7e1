#include "node/monitor/placement_gauges.h"

#include <algorithm>

#include "core/placement/placer.h"
#include "node/monitor/gauges.h"

namespace quadraft::node {
namespace {

void AddRow(std::string_view name, std::string_view help, uint64_t value, std::vector<Gauge>* out,
            std::string labels = {}) {
  out->push_back({name, help, name.ends_with("_total") ? "counter" : "gauge", std::move(labels),
                  static_cast<double>(value)});
}

void AddLocalReplicas(const Shards& shards, std::vector<Gauge>* out) {
  std::vector<const Shards::Part*> local;
  for (const Shards::Part& part : shards.all()) {
    if (part.shard->is_local()) local.push_back(&part);
  }
  AddRow("quadraft_replicas", "Replicas of shards on this node.", local.size(), out);
  local.resize(std::min(local.size(), kGroupsShownMax));
  const auto each = [&](std::string_view name, std::string_view help, auto value) {
    for (const Shards::Part* part : local)
      AddRow(name, help, value(*part->shard), out, StrCat("{shard=\"", part->id, "\"}"));
  };
  each("quadraft_shard_bytes", "Size of this node's replica on disk, without the log.",
       [](const Shard& shard) { return shard.state().stored_bytes(); });
  each("quadraft_shard_reads_total", "Views of the shard that this node has opened for readers.",
       [](const Shard& shard) { return shard.reads(); });
  each("quadraft_shard_writes_total", "Entries that this node has proposed as the shard's leader.",
       [](const Shard& shard) { return shard.writes(); });
}

void AddSummary(const placement::Directory& directory, const PlacementSummary& summary,
                std::vector<Gauge>* out) {
  AddRow("quadraft_cluster_nodes", "Nodes that may hold shards, whether they are live or not.",
         placement::CountHolders(directory), out);
  AddRow("quadraft_cluster_nodes_wanted",
         "Nodes that would keep the disks 70 % full and the processors at `target-load`.",
         summary.nodes_wanted, out);
  AddRow("quadraft_cluster_nodes_dead", "Nodes that have been silent for longer than `dead-after`.",
         summary.dead_nodes, out);
  AddRow("quadraft_cluster_moves_running", "Moves of replicas that are under way.",
         summary.moves_running, out);
  AddRow("quadraft_cluster_moves_waiting", "Moves and splits that are wanted and cannot begin yet.",
         summary.moves_waiting, out);
  AddRow("quadraft_cluster_cuts_running", "Splits and merges that are under way.",
         summary.cuts_running, out);
  AddRow("quadraft_cluster_shards", "Shards of the dataset.", summary.shards, out);
  for (const auto& [bucket, requests] : summary.hot_buckets) {
    AddRow(
        "quadraft_cluster_hot_bucket_requests",
        "Requests per second to a bucket that is too busy for one node; missing if there is none.",
        static_cast<uint64_t>(requests), out, StrCat("{bucket=\"", bucket, "\"}"));
  }
  AddRow("quadraft_cluster_shards_under_replicated",
         "Shards with fewer than `replicas` voters that are live and not behind.",
         summary.under_replicated_shards, out);
  AddRow("quadraft_cluster_shards_without_majority", "Shards without a live majority.",
         summary.shards_without_majority, out);
  AddRow("quadraft_cluster_shards_stalled",
         "Shards with a live majority that have no leader, or too few voters that have caught up.",
         summary.health.stalled.size(), out);
  if (summary.seconds_until_full) {
    AddRow(
        "quadraft_cluster_disks_full_seconds",
        "Time until the disks are full at the present rate; missing while the data does not grow.",
        *summary.seconds_until_full, out);
  }
}

}  // namespace

void AddPlacementGauges(const Shards& shards, const PlacementSummary& summary,
                        std::vector<Gauge>* out) {
  AddLocalReplicas(shards, out);
  // A cluster wants at least one node, so zero means that no leader has answered. An autoscaler
  // must not act on that.
  if (summary.nodes_wanted > 0) AddSummary(shards.directory(), summary, out);
}

void AddVerdictGauges(const Verdict& verdict, std::vector<Gauge>* out) {
  AddRow("quadraft_cluster_available",
         "1 when the cluster serves all its data, as this node sees it.",
         verdict.state() != Verdict::State::kUnavailable, out);
  AddRow("quadraft_cluster_restoring", "1 while `backup restore --into` keeps the cluster closed.",
         verdict.restoring, out);
}

void MonotonicCounters::Adjust(std::vector<Gauge>* gauges) {
  for (Gauge& gauge : *gauges) {
    if (gauge.type != "counter") continue;
    Counter& counter = counters_[{gauge.name, gauge.labels}];
    counter.lost += std::max(0.0, counter.last - gauge.value);
    counter.last = gauge.value;
    gauge.value += counter.lost;
  }
}

}  // namespace quadraft::node
