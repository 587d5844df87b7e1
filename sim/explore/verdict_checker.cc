#include "sim/explore/verdict_checker.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

namespace quadraft::sim {
namespace {

constexpr Duration kPageTimeout = seconds(10), kAlertsPollInterval = seconds(2);

// Returns the names of the alerts that are pending or fire. The body may also be an error's text.
std::set<std::string> ActiveAlerts(const std::string& body) {
  const auto page = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  std::set<std::string> names;
  if (!page.contains("alerts")) return names;
  for (const nlohmann::json& alert : page["alerts"]) {
    if (alert.value("state", "") != "resolved") names.insert(alert.value("name", ""));
  }
  return names;
}

}  // namespace

Status VerdictChecker::Check(RunClock& clock) {
  QR_RETURN_IF_ERROR(clock.RunFor(kVerdictDelay));
  NodeId last;
  for (const NodeId node : cluster_.ids()) {
    if (cluster_.node(node) == nullptr) continue;
    QR_RETURN_IF_ERROR(CheckClusterPage(clock, node));
    QR_RETURN_IF_ERROR(CheckMetrics(clock, node));
    last = node;
  }
  return CheckAlerts(clock, last);
}

VerdictChecker::Truth VerdictChecker::TruthAt(NodeId node) const {
  const auto running = [this](const std::vector<NodeId>& voters) {
    return std::ranges::count_if(voters,
                                 [this](NodeId id) { return cluster_.node(id) != nullptr; });
  };
  const std::vector<NodeId>& system =
      cluster_.RaftOf(node, node::kSystemGroup)->configuration().voters();
  Truth truth{.has_leader = 2 * running(system) > std::ssize(system),
              .system_lacks_voter = running(system) < std::ssize(system)};
  for (const placement::ShardRow& row : cluster_.node(node)->shards().directory().shards) {
    if (2 * running(row.voters) <= std::ssize(row.voters)) truth.lost.insert(row.id.value());
    if (running(row.voters) < cluster_.elastic_options().replicas)
      truth.under_replicated.insert(row.id.value());
  }
  return truth;
}

StatusOr<std::string> VerdictChecker::Get(RunClock& clock, NodeId node, std::string path) {
  QR_RETURN_IF_ERROR(
      client_.Send(clock, cluster_.address(node), {.method = "GET", .path = path}, kPageTimeout));
  if (client_.succeeded()) return client_.answer();
  return Internal("verdicts: ", path, " of node ", node, " fails: ", client_.answer());
}

Status VerdictChecker::CheckClusterPage(RunClock& clock, NodeId node) {
  QR_ASSIGN_OR_RETURN(const std::string body, Get(clock, node, "/cluster"));
  const Truth truth = TruthAt(node);
  const bool whole = truth.under_replicated.empty() && !truth.system_lacks_voter;
  const char* const serving = whole ? "well" : "degraded";
  const nlohmann::json expected = {{"state", truth.available() ? serving : "unavailable"},
                                   {"lost", truth.lost},
                                   {"under_replicated", truth.under_replicated}};
  const nlohmann::json health = nlohmann::json::parse(body).at("health");
  const nlohmann::json said = {
      {"state", health.at("state")},
      {"lost", health.at("lost_shards").get<std::set<uint64_t>>()},
      {"under_replicated", health.at("under_replicated_shards").get<std::set<uint64_t>>()}};
  if (said == expected) return OkStatus();
  return Internal("verdicts: /cluster of node ", node, " says ", health.dump(), " in place of ",
                  expected.dump());
}

Status VerdictChecker::CheckMetrics(RunClock& clock, NodeId node) {
  QR_ASSIGN_OR_RETURN(const std::string body, Get(clock, node, "/metrics"));
  const Truth truth = TruthAt(node);
  std::map<std::string, size_t> expected = {{"available", truth.available()}, {"restoring", 0}};
  // Only a leader counts the shards.
  if (truth.has_leader) {
    expected["shards_without_majority"] = truth.lost.size();
    expected["shards_under_replicated"] = truth.under_replicated.size();
    expected["shards_stalled"] = 0;
  }
  for (const auto& [name, value] : expected) {
    const std::string row = StrCat("quadraft_cluster_", name, " ", value);
    if (body.find(StrCat("\n", row, "\n")) == std::string::npos)
      return Internal("verdicts: /metrics of node ", node, " lacks the row ", row);
  }
  return OkStatus();
}

Status VerdictChecker::CheckAlerts(RunClock& clock, NodeId node) {
  const Duration end = world_.now() + kAlertDelay;
  std::string wrong;
  while (world_.now() < end) {
    QR_RETURN_IF_ERROR(client_.Send(clock, cluster_.address(node),
                                    {.method = "GET", .path = "/alerts"}, kPageTimeout));
    const Truth truth = TruthAt(node);
    std::map<std::string, bool> expected = {{"QuadraftNoLeader", !truth.has_leader}};
    if (truth.has_leader) {
      expected["QuadraftShardWithoutMajority"] = !truth.lost.empty();
      expected["QuadraftShardsUnderReplicated"] = !truth.under_replicated.empty();
      expected["QuadraftShardsStalled"] = false;
    }
    const std::set<std::string> active = ActiveAlerts(client_.answer());
    wrong = client_.succeeded() ? "" : client_.answer();
    for (const auto& [name, due] : expected) {
      if (active.contains(name) != due)
        StrAppend(&wrong, " ", name, due ? " is missing" : " stays");
    }
    if (wrong.empty()) return OkStatus();
    QR_RETURN_IF_ERROR(clock.RunFor(kAlertsPollInterval));
  }
  return Internal("verdicts: in /alerts of node ", node, ",", wrong);
}

}  // namespace quadraft::sim
