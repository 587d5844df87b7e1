#include "tools/cli/gen/dashboard.h"

#include <array>
#include <nlohmann/json.hpp>
#include <string_view>

#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kWidth = 24;  // Of Grafana's grid.

struct Target {
  std::string_view expression, legend;  // $S: the selector of the chosen nodes.
};
struct Panel {
  std::string_view title, unit, says;
  std::array<Target, 4> targets;  // Those without an expression are none.
  bool number = false;            // One large number, and no chart.
};
struct Row {
  std::string_view title;
  std::array<Panel, 10> panels;  // As with targets.
};

constexpr std::string_view kNode = "{{instance}}";

constexpr Row kRows[] = {
    {"Health",
     {{{"Nodes that answer", "none", "", {{{"sum(up{$S})", ""}}}, true},
       {"Nodes that know a leader",
        "none",
        "If a node answers but knows no leader, check its log.",
        {{{"sum(quadraft_raft_has_leader{$S})", ""}}},
        true},
       {"Programs",
        "none",
        "More than one during an upgrade.",
        {{{"count(count by (version, commit) (quadraft_build_info{$S}))", ""}}},
        true},
       {"Nodes that refuse inserts",
        "none",
        "Their disks are full.",
        {{{"sum(quadraft_disk_read_only{$S})", ""}}},
        true},
       {"First certificate expires in",
        "s",
        "",
        {{{"min(quadraft_certificate_ends_timestamp_seconds{$S} - time())", ""}}},
        true},
       {"Least space on a disk",
        "percentunit",
        "",
        {{{"min(quadraft_disk_free_bytes{$S} / quadraft_disk_total_bytes{$S})", ""}}},
        true}}}},
    {"Load",
     {{{"Queries",
        "reqps",
        "",
        {{{"sum by (instance) (rate(quadraft_queries_total{$S}[$__rate_interval]))", kNode}}}},
       {"Updates",
        "reqps",
        "",
        {{{"sum by (instance) (rate(quadraft_updates_total{$S}[$__rate_interval]))", kNode}}}},
       {"Errors",
        "reqps",
        "Query errors include invalid queries.",
        {{{"sum(rate(quadraft_query_errors_total{$S}[$__rate_interval]))", "queries"},
          {"sum(rate(quadraft_update_errors_total{$S}[$__rate_interval]))", "updates"},
          {"sum(rate(quadraft_update_outcomes_total{outcome=\"unknown\",$S}[$__rate_interval]))",
           "unknown outcomes"}}}},
       {"Queries under way", "none", "", {{{"quadraft_queries_running{$S}", kNode}}}},
       {"Memory of queries",
        "bytes",
        "",
        {{{"quadraft_queries_memory_bytes{$S}", kNode},
          {"quadraft_queries_spilled_bytes{$S}", "{{instance}} on disk"}}}},
       {"Client connections", "none", "", {{{"quadraft_http_connections_open{$S}", kNode}}}}}}},
    {"Latency",
     {{{"Queries",
        "s",
        "From the request to the last byte.",
        {{{"histogram_quantile(0.5, sum by (le) "
           "(rate(quadraft_query_duration_seconds_bucket{$S}[$__rate_interval])))",
           "half"},
          {"histogram_quantile(0.95, sum by (le) "
           "(rate(quadraft_query_duration_seconds_bucket{$S}[$__rate_interval])))",
           "95 %"},
          {"histogram_quantile(0.99, sum by (le) "
           "(rate(quadraft_query_duration_seconds_bucket{$S}[$__rate_interval])))",
           "99 %"}}}},
       {"Updates",
        "s",
        "From the request to the answer.",
        {{{"histogram_quantile(0.5, sum by (le) "
           "(rate(quadraft_update_duration_seconds_bucket{$S}[$__rate_interval])))",
           "half"},
          {"histogram_quantile(0.95, sum by (le) "
           "(rate(quadraft_update_duration_seconds_bucket{$S}[$__rate_interval])))",
           "95 %"},
          {"histogram_quantile(0.99, sum by (le) "
           "(rate(quadraft_update_duration_seconds_bucket{$S}[$__rate_interval])))",
           "99 %"}}}},
       {"Wait for a turn, 95 %",
        "s",
        "How long slow queries wait for their turn.",
        {{{"histogram_quantile(0.95, sum by (instance, le) "
           "(rate(quadraft_query_wait_duration_seconds_bucket{$S}[$__rate_interval])))",
           kNode}}}},
       {"Commits, 99 %",
        "s",
        "",
        {{{"histogram_quantile(0.99, sum by (instance, le) "
           "(rate(quadraft_raft_commit_duration_seconds_bucket{$S}[$__rate_interval])))",
           kNode}}}},
       {"Syncs of the log, 99 %",
        "s",
        "Each commit waits for a majority of them.",
        {{{"histogram_quantile(0.99, sum by (instance, le) "
           "(rate(quadraft_log_sync_duration_seconds_bucket{$S}[$__rate_interval])))",
           kNode}}}},
       {"Delay of the loop, 99 %",
        "s",
        "A node that is late by half a second may be taken for dead.",
        {{{"histogram_quantile(0.99, sum by (instance, le) "
           "(rate(quadraft_loop_delay_seconds_bucket{$S}[$__rate_interval])))",
           kNode}}}}}}},
    {"Raft",
     {{{"Leads", "none", "", {{{"quadraft_raft_is_leader{$S}", kNode}}}},
       {"Changes of the leader",
        "none",
        "The number of changes in the last hour.",
        {{{"increase(quadraft_raft_leader_changes_total{$S}[1h])", kNode}}}},
       {"Followers are behind by",
        "none",
        "Entries of the log.",
        {{{"quadraft_raft_peer_lag_entries{$S}", "node {{peer}}"}}}},
       {"Round trip to followers",
        "s",
        "",
        {{{"quadraft_raft_peer_round_trip_seconds{$S}", "{{instance}} to node {{peer}}"}}}},
       {"Proposals",
        "ops",
        "",
        {{{"sum(rate(quadraft_raft_proposals_applied_total{$S}[$__rate_interval]))", "applied"},
          {"sum by (reason) (rate(quadraft_raft_proposals_failed_total{$S}[$__rate_interval]))",
           "failed: {{reason}}"}}}},
       {"Sent to other nodes",
        "Bps",
        "",
        {{{"sum by (instance, peer) (rate(quadraft_peer_sent_bytes_total{$S}[$__rate_interval]))",
           "{{instance}} to node {{peer}}"}}}}}}},
    {"Store",
     {{{"Quads", "short", "", {{{"quadraft_store_quads{$S}", kNode}}}},
       {"On disk",
        "bytes",
        "",
        {{{"quadraft_kv_size_bytes{$S}", "{{instance}} store"},
          {"quadraft_log_size_bytes{$S}", "{{instance}} log"}}}},
       {"Free on disk", "bytes", "", {{{"quadraft_disk_free_bytes{$S}", kNode}}}},
       {"Merges are behind by",
        "short",
        "Rows. When it grows for minutes, the store does not keep up with the writes.",
        {{{"quadraft_store_merge_backlog_rows{$S}", kNode}}}},
       {"Cache hit ratio",
        "percentunit",
        "",
        {{{"sum by (cache) (rate(quadraft_cache_hits_total{$S}[$__rate_interval])) / (sum by "
           "(cache) (rate(quadraft_cache_hits_total{$S}[$__rate_interval])) + sum by (cache) "
           "(rate(quadraft_cache_misses_total{$S}[$__rate_interval])))",
           "{{cache}}"}}}},
       {"Quads written",
        "wps",
        "",
        {{{"sum(rate(quadraft_quads_inserted_total{$S}[$__rate_interval]))", "added"},
          {"sum(rate(quadraft_quads_deleted_total{$S}[$__rate_interval]))", "removed"}}}}}}},
    {"Placement in an elastic cluster",
     {{{"Nodes",
        "none",
        "Add nodes while more are wanted than may hold shards.",
        {{{"max(quadraft_cluster_nodes{$S})", "may hold shards"},
          {"max(quadraft_cluster_nodes_wanted{$S})", "wanted"},
          {"max(quadraft_cluster_nodes_dead{$S})", "dead"}}}},
       {"Shards at risk",
        "none",
        "",
        {{{"max(quadraft_cluster_shards_under_replicated{$S})", "with too few live replicas"},
          {"max(quadraft_cluster_shards_without_majority{$S})", "without a majority"}}}},
       {"Moves",
        "none",
        "quadraft balance status says why a move waits.",
        {{{"max(quadraft_cluster_moves_running{$S})", "running"},
          {"max(quadraft_cluster_moves_waiting{$S})", "waiting"}}}},
       {"Splits and merges",
        "none",
        "",
        {{{"max(quadraft_cluster_shards{$S})", "shards"},
          {"max(quadraft_cluster_cuts_running{$S})", "splits and merges under way"}}}},
       {"Hot buckets",
        "ops",
        "A bucket cannot be split. Nothing is shown while none is hot.",
        {{{"max by (bucket) (quadraft_cluster_hot_bucket_requests{$S})", "bucket {{bucket}}"}}}},
       {"Disks are full in",
        "s",
        "At the present rate. It is missing while the data does not grow.",
        {{{"min(quadraft_cluster_disks_full_seconds{$S})", ""}}}},
       {"Replicas", "none", "", {{{"quadraft_replicas{$S}", kNode}}}},
       {"Sizes of shards",
        "bytes",
        "",
        {{{"max by (shard) (quadraft_shard_bytes{$S})", "shard {{shard}}"}}}},
       {"Reads of shards",
        "ops",
        "",
        {{{"sum by (shard) (rate(quadraft_shard_reads_total{$S}[$__rate_interval]))",
           "shard {{shard}}"}}}},
       {"Writes of shards",
        "ops",
        "",
        {{{"sum by (shard) (rate(quadraft_shard_writes_total{$S}[$__rate_interval]))",
           "shard {{shard}}"}}}}}}},
    {"Process",
     {{{"Processors",
        "none",
        "The number of busy processors.",
        {{{"rate(process_cpu_seconds_total{$S}[$__rate_interval])", kNode}}}},
       {"Memory",
        "bytes",
        "",
        {{{"process_resident_memory_bytes{$S}", kNode},
          {"quadraft_memory_limit_bytes{$S}", "{{instance}} limit"}}}},
       {"Open descriptors", "none", "", {{{"process_open_fds{$S}", kNode}}}},
       {"TLS handshakes",
        "ops",
        "",
        {{{"sum by (instance) (rate(quadraft_tls_handshakes_total{$S}[$__rate_interval]))", kNode},
          {"sum by (instance) (rate(quadraft_tls_handshakes_failed_total{$S}[$__rate_interval]))",
           "{{instance}} failed"}}}},
       {"Up for", "s", "", {{{"time() - process_start_time_seconds{$S}", kNode}}}}}}},
};

Json Source() { return {{"type", "prometheus"}, {"uid", "${datasource}"}}; }

std::string ForChosenNodes(std::string_view expression) {
  constexpr std::string_view kPlace = "$S", kSelector = "job=\"$job\",instance=~\"$instance\"";
  std::string out(expression);
  for (size_t at = out.find(kPlace); at != std::string::npos;
       at = out.find(kPlace, at + kSelector.size()))
    out.replace(at, kPlace.size(), kSelector);
  return out;
}

Json PanelJson(const Panel& panel, int id, const Json& place) {
  Json targets = Json::array();
  for (const Target& target : panel.targets) {
    if (target.expression.empty()) continue;
    const std::string reference(1, static_cast<char>('A' + targets.size()));
    targets.push_back({{"refId", reference},
                       {"datasource", Source()},
                       {"expr", ForChosenNodes(target.expression)},
                       {"legendFormat", target.legend}});
  }
  Json json = {
      {"id", id},
      {"type", panel.number ? "stat" : "timeseries"},
      {"title", panel.title},
      {"gridPos", place},
      {"datasource", Source()},
      {"fieldConfig", {{"defaults", {{"unit", panel.unit}}}, {"overrides", Json::array()}}},
      {"targets", std::move(targets)}};
  if (!panel.says.empty()) json["description"] = panel.says;
  if (!panel.number) {
    json["fieldConfig"]["defaults"]["min"] = 0;
    json["options"] = {{"tooltip", {{"mode", "multi"}}}};
  }
  return json;
}

Json Variable(std::string_view name, std::string_view label, std::string_view query, bool several) {
  return {{"name", name},          {"label", label},
          {"type", "query"},       {"datasource", Source()},
          {"query", query},        {"definition", query},
          {"refresh", 2},          {"multi", several},
          {"includeAll", several}, {"sort", 1}};
}

}  // namespace

std::string GrafanaDashboard() {
  Json panels = Json::array();
  int id = 0, y = 0;
  for (const Row& row : kRows) {
    panels.push_back({{"id", ++id},
                      {"type", "row"},
                      {"title", row.title},
                      {"collapsed", false},
                      {"gridPos", {{"x", 0}, {"y", y}, {"w", kWidth}, {"h", 1}}},
                      {"panels", Json::array()}});
    ++y;
    int x = 0, height = 0;
    for (const Panel& panel : row.panels) {
      if (panel.title.empty()) continue;
      const int width = kWidth / (panel.number ? 6 : 3);
      if (x + width > kWidth) x = 0, y += height;
      height = panel.number ? 4 : 7;
      panels.push_back(PanelJson(panel, ++id, {{"x", x}, {"y", y}, {"w", width}, {"h", height}}));
      x += width;
    }
    y += height;
  }
  const Json source = {{"name", "datasource"},
                       {"label", "Prometheus"},
                       {"type", "datasource"},
                       {"query", "prometheus"}};
  const Json dashboard = {
      {"uid", "quadraft"},
      {"title", "QuadRaft"},
      {"tags", {"quadraft"}},
      {"schemaVersion", 37},
      {"editable", true},
      {"refresh", "30s"},
      {"time", {{"from", "now-3h"}, {"to", "now"}}},
      {"templating",
       {{"list",
         {source, Variable("job", "Cluster", "label_values(quadraft_build_info, job)", false),
          Variable("instance", "Node", "label_values(quadraft_build_info{job=\"$job\"}, instance)",
                   true)}}}},
      {"panels", std::move(panels)}};
  return dashboard.dump(1) + "\n";
}

}  // namespace quadraft::cli
