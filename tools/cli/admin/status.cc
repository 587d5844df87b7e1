#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "net/http/percent.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

std::string Cell(const json& node, const char* key) {
  const auto it = node.find(key);
  if (it == node.end() || it->is_null()) return "-";
  return it->is_string() ? it->get<std::string>() : it->dump();
}

Task<StatusOr<json>> AskForStatusPage(ClusterClient& client, std::string path, Duration timeout) {
  http::Request request;
  request.method = "GET";
  request.path = std::move(path);
  const auto response = co_await client.Send(std::move(request), timeout);
  QR_CO_RETURN_IF_ERROR(response.ok() ? ErrorOf(*response) : response.status());
  json page = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!page.is_object()) co_return Internal("the answer is not JSON");
  co_return page;
}

// In an elastic cluster QUADS and DIGEST describe the whole dataset, and two more columns describe
// the node's own part.
void AddHoldings(const json& nodes, std::vector<std::vector<std::string>>* rows) {
  if (std::none_of(nodes.begin(), nodes.end(), [](const json& node) { return node.contains("local"); })) return;
  auto row = rows->begin();
  row->insert(row->end(), {"REPLICAS", "HELD QUADS"});
  for (const json& node : nodes) {
    const json local = node.value("local", json::object());
    ++row;
    row->insert(row->end(), {Cell(local, "replicas"), Cell(local, "held_quads")});
  }
}

void AddEncryption(const json& nodes, std::vector<std::vector<std::string>>* rows) {
  if (std::none_of(nodes.begin(), nodes.end(), [](const json& node) { return node.contains("encryption_state"); })) return;
  auto row = rows->begin();
  row->emplace_back("FOLDER");
  for (const json& node : nodes) {
    // The rows of AddOtherMembers, which have "answers", do not tell.
    const bool plain = !node.contains("encryption_state") && !node.contains("error") && !node.contains("answers");
    (++row)->push_back(StrCat(plain ? "plain" : Cell(node, "encryption_state"), node.contains("encryption_stalled") ? ", stalled" : ""));
  }
}

void AddTlsGroups(const json& nodes, std::vector<std::vector<std::string>>* rows) {
  for (const auto& [key, heading] : {std::pair("tls_groups", "TLS GROUPS"), std::pair("peer_groups", "PEER GROUPS")}) {
    if (std::none_of(nodes.begin(), nodes.end(), [key = key](const json& node) { return node.contains(key); })) continue;
    auto row = rows->begin();
    row->emplace_back(heading);
    for (const json& node : nodes) (++row)->push_back(Cell(node, key));
  }
}

// Returns /cluster of the first of `nodes` that has the cluster's verdict, preferably one that knows a leader. Returns null if none has
// it, as with older programs.
Task<json> AskForClusterPage(Env& env, const json& nodes, const std::vector<std::string>& endpoints, Duration timeout) {
  for (const bool knows_leader : {true, false}) {
    for (size_t i = 0; i < endpoints.size(); ++i) {
      if (nodes[i].contains("error") || nodes[i].contains("leader") != knows_leader) continue;
      ClusterClient client(env, std::vector<std::string>(1, endpoints[i]));
      const auto page = co_await AskForStatusPage(client, "/cluster", timeout);
      if (page.ok() && page->contains("health")) co_return *page;
    }
  }
  co_return json();
}

// Adds the members that have not answered for themselves, as the page /cluster describes them.
void AddOtherMembers(const json& cluster, json* nodes) {
  for (json member : ArrayAt(cluster, "nodes")) {
    if (std::any_of(nodes->begin(), nodes->end(), [&member](const json& node) { return Cell(node, "node") == Cell(member, "node"); })) continue;
    member["endpoint"] = Cell(member, "http");
    if (Cell(member, "answers") != "true") member["role"] = "silent";
    if (Cell(member, "witness") != "true") member.erase("witness");
    if (Cell(member, "draining") != "true") member.erase("draining");
    member.erase("error");
    nodes->push_back(std::move(member));
  }
}

// The verdict advises to start the silent nodes, which --endpoint may not name.
void PrintSilentMembers(const json& cluster) {
  for (const json& member : ArrayAt(cluster, "nodes")) {
    if (Cell(member, "answers") == "false")
      std::cerr << "quadraft: node " << Cell(member, "node") << " (" << Cell(member, "address") << ") is silent.\n";
  }
}

// The verdict goes to standard error, so that standard output remains one table.
void PrintProblems(const json& health) {
  const json& problems = ArrayAt(health, "problems");
  if (problems.empty()) return;
  std::cerr << "quadraft: the cluster is " << Printable(Cell(health, "state"), TextLayout::kLines) << "\n";
  for (const json& problem : problems)
    std::cerr << "quadraft: " << Printable(StrCat(Cell(problem, "what"), " ", Cell(problem, "next")), TextLayout::kLines) << "\n";
}

void PrintFailingMasterKeys(const json& nodes) {
  for (const json& node : nodes) {
    if (!node.contains("master_key_failing")) continue;
    std::cerr << "quadraft: node " << Cell(node, "node") << " could not start again, because its master key fails. See `quadraft keys status`.\n";
  }
}

// Each node counts the sagas of the shards that it leads.
void PrintSagaProblems(const json& nodes) {
  uint64_t stuck = 0;
  bool paused = false, stopped_triggers = false;
  for (const json& node : nodes) {
    const auto sagas = node.find("sagas");
    if (sagas == node.end() || !sagas->is_object()) continue;
    const auto count = sagas->find("stuck");
    if (count != sagas->end() && count->is_number_unsigned()) stuck += count->get<uint64_t>();
    paused = paused || Cell(*sagas, "paused") == "true";
    stopped_triggers = stopped_triggers || sagas->value("stopped_triggers", json(0)) != 0;
  }
  if (paused) std::cerr << "quadraft: sagas and triggers are paused after a restore or a recovery. `quadraft saga resume` lets them go on.\n";
  if (stopped_triggers) std::cerr << "quadraft: some triggers cannot start sagas. See `quadraft trigger list`.\n";
  if (stuck > 0) std::cerr << "quadraft: " << stuck << (stuck == 1 ? " saga is" : " sagas are") << " stuck. See `quadraft saga list --state stuck`.\n";
}

// Only the leader writes the ledgers.
void PrintStalledLedgers(const json& nodes) {
  for (const json& node : nodes) {
    if (!node.contains("ledgers")) continue;
    for (const json& ledger : ArrayAt(node["ledgers"], "stalled"))
      std::cerr << "quadraft: the ledger " << Cell(ledger, "name") << " is stalled: " << Cell(ledger, "problem") << "\n";
  }
}

// Every node with the cluster metadata reports the same graphs.
void PrintStoppedMerges(const json& nodes) {
  for (const json& node : nodes) {
    if (!node.contains("merges") || Cell(node["merges"], "stopped") == "0") continue;
    std::cerr << "quadraft: this site has stopped merging " << Cell(node["merges"], "stopped") << " of its graphs. See `quadraft merge status`.\n";
    return;
  }
}

// A node tells only a user who may read all graphs.
void PrintIndexesInProgress(const json& nodes) {
  for (const json& node : nodes) {
    for (const json& index : ArrayAt(node, "indexes_building")) {
      const auto progress = index.find("progress");
      if (progress == index.end() || !progress->is_number()) continue;
      std::cerr << "quadraft: node " << Cell(node, "node") << " is building the index " << Cell(index, "name") << ", "
                << static_cast<int>(std::clamp(progress->get<double>(), 0.0, 1.0) * 100) << " % done. See `quadraft index list`.\n";
    }
  }
}

void PrintPartitionerChange(const json& nodes) {
  const auto knows_change = [](const json& node) { return node.contains("local") && node["local"].contains("partitioner_change"); };
  if (std::any_of(nodes.begin(), nodes.end(), knows_change))
    std::cerr << "quadraft: the partitioner is being changed. See `quadraft partition status`.\n";
}

// Only an admin may read the erasure list. Another user does not ask for it, because the refusal
// would be audited and count toward an alert.
Task<void> PrintPrivacyProblems(Env& env, const json& nodes, const std::vector<std::string>& endpoints, const json& health,
                                Duration timeout) {
  std::vector<std::string> asked;
  uint64_t overdue = 0;
  for (size_t i = 0; i < endpoints.size(); ++i) {
    const auto privacy = nodes[i].find("privacy");
    if (privacy == nodes[i].end() || !privacy->is_object()) continue;
    asked.push_back(endpoints[i]);
    overdue += NumberAt(*privacy, "overdue_graphs");
  }
  if (overdue > 0) {
    std::cerr << "quadraft: " << overdue << (overdue == 1 ? " expired graph has" : " expired graphs have")
              << " not been dropped or erased. The leader's log says why.\n";
  }
  if (asked.empty() || !health.is_object() || Cell(health, "state") == "unavailable") co_return;
  ClusterClient client(env, std::move(asked));
  const auto me = co_await AskForStatusPage(client, "/whoami", timeout);
  if (me.ok() && std::ranges::count(ArrayAt(*me, "rights"), json("admin")) == 0) co_return;
  StatusOr<json> erasures = me;
  if (me.ok()) erasures = co_await AskForStatusPage(client, "/erasures", timeout);
  if (!erasures.ok()) {
    std::cerr << "quadraft: cannot tell whether all erasures are finished: "
              << Printable(Message(erasures.status()), TextLayout::kLines) << "\n";
    co_return;
  }
  const uint64_t unfinished = NumberAt(*erasures, "unfinished");
  if (unfinished == 0) co_return;
  std::cerr << "quadraft: " << unfinished << (unfinished == 1 ? " erasure is" : " erasures are")
            << " unfinished. See `quadraft erase status`.\n";
}

Task<int> ShowStatus(Env& env, std::vector<std::string> endpoints, const StatusOptions& options) {
  json nodes = json::array();
  int unreachable = 0;
  bool wants_login = false;
  const Duration timeout = seconds(options.common.timeout_s);
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    client.AskAsOneOf(endpoints.size());
    auto page = co_await AskForStatusPage(client, "/status", timeout);
    json node;
    if (page.ok()) {
      node = *std::move(page);
      // A node of an older release does not have this page, and cannot be drained either.
      const auto drain = co_await AskForStatusPage(client, "/drain", timeout);
      if (drain.ok() && Cell(*drain, "draining") == "true") node["draining"] = true;
    } else {
      ++unreachable;
      const bool refused = absl::IsUnauthenticated(page.status());
      wants_login = wants_login || refused;
      node["role"] = refused ? "needs a login" : "unreachable";
      node["error"] = Printable(Message(page.status()), TextLayout::kLines);  // JSON has to be UTF-8.
    }
    node["endpoint"] = http::UrlOf(endpoint);
    nodes.push_back(std::move(node));
  }
  const json cluster = co_await AskForClusterPage(env, nodes, endpoints, timeout);
  const json health = cluster.is_object() ? cluster["health"] : json();
  if (options.all) AddOtherMembers(cluster, &nodes);
  if (options.output == "json") {
    for (json& node : nodes) {
      if (health.is_object() && !node.contains("error")) node["health"] = health;
    }
    std::cout << nodes.dump(2) << "\n";
  } else {
    std::vector<std::vector<std::string>> rows = {
        {"NODE", "ENDPOINT", "ROLE", "LEADER", "TERM", "COMMIT", "APPLIED", "QUADS", "DIGEST"}};
    for (const json& node : nodes) {
      const std::string role = StrCat(node.contains("left") ? "left" : Cell(node, "role"), node.contains("witness") ? ", witness" : "",
                                      node.contains("draining") ? ", drained" : "");
      rows.push_back({Cell(node, "node"), Cell(node, "endpoint"), role, Cell(node, "leader"), Cell(node, "term"),
                      Cell(node, "commit_index"), Cell(node, "applied_index"), Cell(node, "quads"), Cell(node, "digest").substr(0, 12)});
    }
    AddHoldings(nodes, &rows);
    AddEncryption(nodes, &rows);
    AddTlsGroups(nodes, &rows);
    PrintTable(std::cout, rows);
    for (const json& node : nodes) {
      if (node.contains("error")) std::cerr << "quadraft: " << Cell(node, "endpoint") << ": " << Cell(node, "error") << "\n";
    }
    if (health.is_object()) PrintProblems(health);
    PrintSilentMembers(cluster);
    PrintFailingMasterKeys(nodes);
    PrintSagaProblems(nodes);
    PrintStalledLedgers(nodes);
    PrintStoppedMerges(nodes);
    PrintIndexesInProgress(nodes);
    PrintPartitionerChange(nodes);
    co_await PrintPrivacyProblems(env, nodes, endpoints, health, timeout);
  }
  if (wants_login) Complain(Status(absl::StatusCode::kUnauthenticated, "log in to see the status"));
  co_return unreachable == 0 ? 0 : 1;
}

}  // namespace

int RunStatus(const StatusOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  return RunFlow(options.common, [&](Env& env) { return ShowStatus(env, *endpoints, options); });
}

}  // namespace quadraft::cli
