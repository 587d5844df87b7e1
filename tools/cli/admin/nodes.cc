#include "tools/cli/admin/nodes.h"

#include <algorithm>
#include <iostream>
#include <set>
#include <utility>

#include "tools/cli/common/json_output.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

bool IsAmong(const std::vector<uint64_t>& nodes, uint64_t node) {
  return std::ranges::count(nodes, node) > 0;
}

bool IsLeaving(const json& node) { return TextAt(node, "decommissioning") == "true"; }

std::string NodeStateText(const json& node) {
  std::string state = TextAt(node, "state");
  if (state != "silent" && state != "dead") return state;
  StrAppend(&state, " for ", NumberAt(node, "silent_ms") / 1000, " s");
  return IsLeaving(node) ? state + ", decommissioning" : state;
}

// The table of a cluster without regions has no such column.
void AddRegionColumn(const json& nodes, std::vector<std::vector<std::string>>* rows) {
  if (std::ranges::none_of(nodes, [](const json& node) { return node.contains("region"); })) return;
  constexpr int kColumn = 2;
  for (size_t i = 0; i < rows->size(); ++i) {
    std::vector<std::string>& row = (*rows)[i];
    row.insert(row.begin() + kColumn, i == 0 ? "REGION" : TextAt(nodes[i - 1], "region"));
  }
}

// Returns the page, with only the named node for the verb `show`.
Task<StatusOr<json>> GetNodes(PlacementClient& client, std::string path,
                              const UpkeepOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(json page, co_await client.Get(std::move(path)));
  if (options.verb != "show") co_return page;
  QR_CO_ASSIGN_OR_RETURN(page["nodes"], OnlyNamed(ArrayAt(page, "nodes"), "node",
                                                  StrCat(options.nodes.front()), "node"));
  co_return page;
}

// Every node of a classic cluster holds everything, so the table has no shares.
Task<int> ListClassicNodes(PlacementClient& client, const UpkeepOptions& options) {
  const StatusOr<json> page = co_await GetNodes(client, "/cluster", options);
  if (!page.ok()) co_return ComplainOfRead(page.status());
  if (PrintsJson(options.output, *page)) co_return 0;
  const auto state = [](const json& node) -> std::string {
    return TextAt(node, "answers") == "true" ? "live" : "silent";
  };
  const auto free = [](const json& node) -> std::string {
    return node.contains("disk") ? SizeText(NumberAt(node["disk"], "free_bytes")) : "-";
  };
  PrintTable(std::cout, TableOf(ArrayAt(*page, "nodes"), {{"NODE", "node"},
                                                          {"STATE", state},
                                                          {"ROLE", "role"},
                                                          {"VOTES", "votes"},
                                                          {"FREE", free},
                                                          {"ENDPOINT", "http"},
                                                          {"ADDRESS", "address"}}));
  co_return 0;
}

Task<int> ListNodes(PlacementClient& client, const UpkeepOptions& options) {
  const StatusOr<json> page = co_await GetNodes(client, "/nodes", options);
  if (!page.ok() && Message(page.status()).starts_with("this cluster is not elastic"))
    co_return co_await ListClassicNodes(client, options);
  if (!page.ok()) co_return ComplainOfRead(page.status());
  if (PrintsJson(options.output, *page)) co_return 0;
  std::vector<std::vector<std::string>> rows = {{"NODE", "STATE", "ZONE", "RACK", "WEIGHT",
                                                 "REPLICAS", "LEADS", "SIZE", "FREE", "SYSTEM",
                                                 "ADDRESS"}};
  for (const json& node : ArrayAt(*page, "nodes")) {
    std::string role = TextAt(node, "system_voter") == "true" ? "voter" : "learner";
    if (NumberAt(node, "node") == NumberAt(*page, "leader")) role = "leader";
    const bool knows_disk = NumberAt(node, "disk_total_bytes") > 0;
    rows.push_back({TextAt(node, "node"), NodeStateText(node), TextAt(node, "zone"),
                    TextAt(node, "rack"), TextAt(node, "weight"), TextAt(node, "replicas"),
                    TextAt(node, "leaders"), SizeText(NumberAt(node, "bytes")),
                    knows_disk ? SizeText(NumberAt(node, "disk_free_bytes")) : "-", role,
                    TextAt(node, "address")});
  }
  AddRegionColumn(ArrayAt(*page, "nodes"), &rows);
  PrintTable(std::cout, rows);
  co_return 0;
}

// Asks for `node` to leave at the same time as the others of `together`.
Task<StatusOr<json>> AskToDecommission(PlacementClient& client, uint64_t node,
                                       const std::vector<uint64_t>& together, bool dry_run) {
  std::string query = dry_run ? "dry-run=true" : "";
  for (const uint64_t other : together) {
    if (other != node) StrAppend(&query, query.empty() ? "" : "&", "with=", other);
  }
  return client.Send("POST", StrCat("/nodes/", node, "/decommission"), std::move(query));
}

// Finds out whether enough nodes remain, which is said once for all that leave.
struct JointCheck {
  bool too_few_remain = false;
  std::vector<std::string> blockers;
};
JointCheck CheckTogether(const json& page, const std::vector<uint64_t>& leaving) {
  uint64_t holders = 0, remaining = 0;
  for (const json& node : ArrayAt(page, "nodes")) {
    if (IsLeaving(node) || NumberAt(node, "weight") == 0) continue;
    ++holders;
    if (!IsAmong(leaving, NumberAt(node, "node"))) ++remaining;
  }
  const uint64_t replicas = NumberAt(page, "replicas");
  JointCheck check{.too_few_remain = remaining < replicas && remaining < holders};
  if (check.too_few_remain && leaving.size() > 1) {
    check.blockers.push_back(
        StrCat("only ", Quantity(remaining, "node"), " would remain for the ", replicas,
               " copies of each shard: add nodes, or lower the setting `replicas`"));
  }
  return check;
}

// Returns whether anything blocks.
bool PrintForecast(const json& forecast, const UpkeepOptions& options) {
  std::string text;
  bool blocked = false;
  for (const json& node : ArrayAt(forecast, "nodes")) {
    StrAppend(&text, "Node ", NumberAt(node, "node"), " has ",
              Quantity(NumberAt(node, "replicas"), "replica"), " with ",
              SizeText(NumberAt(node, "bytes")), " to give away.\n");
    for (const json& blocker : ArrayAt(node, "blockers")) {
      blocked = true;
      if (blocker.is_string()) StrAppend(&text, "  Blocked: ", blocker.get<std::string>(), "\n");
    }
  }
  for (const json& blocker : ArrayAt(forecast, "blockers")) {
    blocked = true;
    StrAppend(&text, "Blocked together: ", blocker.get<std::string>(), "\n");
  }
  if (!blocked) text += "Nothing blocks that.\n";
  std::cout << (options.output == "json" ? forecast.dump(2) + "\n" : text) << std::flush;
  return blocked;
}

// Returns what is being done for `node`, and what is waited for.
std::string LeavingText(const json& node, const json& balance) {
  const uint64_t id = NumberAt(node, "node"), replicas = NumberAt(node, "replicas");
  if (replicas == 0) {
    const bool votes = TextAt(node, "system_voter") == "true";
    return StrCat("node ", id, " is empty, and is leaving the system group\n",
                  votes ? "  it first hands its vote to a live node\n" : "");
  }
  std::string text = StrCat("node ", id, " has ", Quantity(replicas, "replica"), " with ",
                            SizeText(NumberAt(node, "bytes")), " left\n");
  for (const json& move : ArrayAt(balance, "moves")) {
    if (NumberAt(move, "from") != id) continue;
    StrAppend(&text, "  shard ", NumberAt(move, "shard"), " moves ", RouteText(move), ": ",
              StageText(move), "\n");
  }
  return text;
}

// Many shards wait for the same reason, which is said once.
std::string WaitsText(const json& balance) {
  std::map<std::string, std::set<uint64_t>> shards_by_reason;
  for (const json& wait : ArrayAt(balance, "waiting")) {
    const std::string kind = TextAt(wait, "kind");
    if (kind == "decommission" || kind == "copies" || !wait.contains("shard"))
      shards_by_reason[TextAt(wait, "why")].insert(NumberAt(wait, "shard"));
  }
  std::string text;
  for (const auto& [why, shards] : shards_by_reason) {
    const uint64_t first = *shards.begin();
    const std::string which = shards.size() == 1 ? StrCat(" (shard ", first, ")")
                                                 : StrCat(" (", shards.size(), " shards)");
    StrAppend(&text, "waiting", first == 0 ? "" : which, ": ", why, "\n");
  }
  return text;
}

Task<StatusOr<PlacementClient::Progress>> LookAtLeaving(PlacementClient& client,
                                                        const std::vector<uint64_t>& nodes) {
  QR_CO_ASSIGN_OR_RETURN(const json page, co_await client.Get("/nodes"));
  QR_CO_ASSIGN_OR_RETURN(const json balance, co_await client.Get("/balance"));
  PlacementClient::Progress progress;
  for (const json& node : ArrayAt(page, "nodes")) {
    if (!IsAmong(nodes, NumberAt(node, "node"))) continue;
    if (!IsLeaving(node))
      co_return Aborted("node ", NumberAt(node, "node"), " was recommissioned, and stays");
    progress.text += LeavingText(node, balance);
  }
  progress.done = progress.text.empty();
  progress.text += WaitsText(balance);
  co_return progress;
}

// Returns whether anything blocks the decommission.
Task<StatusOr<bool>> Decommission(PlacementClient& client, const UpkeepOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const json page, co_await client.Get("/nodes"));
  const JointCheck together = CheckTogether(page, options.nodes);
  json forecast = json::object();
  forecast["blockers"] = together.blockers;
  std::vector<uint64_t> with;
  if (!together.too_few_remain) with = options.nodes;
  for (const uint64_t node : options.nodes) {
    QR_CO_ASSIGN_OR_RETURN(json one,
                           co_await AskToDecommission(client, node, with, /*dry_run=*/true));
    forecast["nodes"].push_back(std::move(one));
  }
  const bool blocked = PrintForecast(forecast, options);
  if (options.dry_run) co_return blocked;
  if (together.too_few_remain) co_return FailedPrecondition("nothing was changed");
  const StatusOr<json> begun =
      co_await AskToDecommission(client, options.nodes.front(), with, /*dry_run=*/false);
  QR_CO_RETURN_IF_ERROR(begun.status());
  if (!options.wait.no_wait)
    QR_CO_RETURN_IF_ERROR(co_await AwaitDecommission(client, options.nodes, options.wait));
  if (options.output == "json") co_return false;
  for (const uint64_t node : options.nodes) {
    std::cout
        << "Node " << node
        << (options.wait.no_wait
                ? " is being decommissioned; `quadraft node list` shows it until it has left.\n"
                : " has left the cluster, and can be stopped.\n");
  }
  co_return false;
}

Task<Status> Recommission(PlacementClient& client, const UpkeepOptions& options) {
  json answers = json::array();
  for (const uint64_t node : options.nodes) {
    std::string path = StrCat("/nodes/", node, "/decommission");
    QR_CO_ASSIGN_OR_RETURN(json answer, co_await client.Send("DELETE", std::move(path), ""));
    answers.push_back(std::move(answer));
    if (options.output != "json") std::cout << "Node " << node << " stays in the cluster.\n";
  }
  if (options.output == "json") std::cout << answers.dump(2) << "\n";
  co_return OkStatus();
}

Task<int> RunNodeVerb(Env& env, std::vector<std::string> endpoints, const UpkeepOptions& options) {
  // A node that has left cannot say that it has.
  if (options.verb == "decommission" && !options.dry_run && !options.wait.no_wait)
    co_await AddElasticMembers(env, options.common, options.nodes, &endpoints);
  PlacementClient client(env, std::move(endpoints), options.common);
  if (options.verb == "list" || options.verb == "show")
    co_return co_await ListNodes(client, options);
  if (options.verb == "recommission") {
    const Status done = co_await Recommission(client, options);
    co_return done.ok() ? 0 : Complain(done);
  }
  const StatusOr<bool> blocked = co_await Decommission(client, options);
  if (!blocked.ok()) co_return Complain(blocked.status());
  co_return *blocked ? 1 : 0;
}

}  // namespace

Task<Status> AwaitDecommission(PlacementClient& client, std::vector<uint64_t> nodes,
                               const WaitOptions& wait) {
  PlacementClient::Look look = [&client, &nodes] { return LookAtLeaving(client, nodes); };
  co_return co_await client.Await(std::move(look), seconds(wait.wait_s));
}

int RunNodePlacement(std::vector<std::string> endpoints, const UpkeepOptions& options) {
  if (options.verb != "list" && options.nodes.empty())
    return Complain(InvalidArgument("node ", options.verb, ": the node's number is missing")), 2;
  for (const uint64_t node : options.nodes) {
    if (std::ranges::count(options.nodes, node) > 1)
      return Complain(InvalidArgument("node ", node, " is named twice")), 2;
  }
  return RunFlow(options.common,
                 [&](Env& env) { return RunNodeVerb(env, std::move(endpoints), options); });
}

}  // namespace quadraft::cli
