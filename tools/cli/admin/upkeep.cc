// quadraft node, quadraft upgrade: nodes out of service and back, and the end of an upgrade.
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/build_info.h"
#include "node/shard/folder_layout.h"
#include "tools/cli/admin/can_stop.h"
#include "tools/cli/admin/nodes.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr Duration kLook = milliseconds(200);
// After this time `upgrade status` shows what the node that was asked knows.
constexpr Duration kLeaderViewTimeout = seconds(2);
// After this time `upgrade status` asks no further member for its version.
constexpr Duration kVersionsTimeout = seconds(20);
constexpr Duration kProgressTimeout = seconds(2);

Task<StatusOr<json>> Ask(ClusterClient& client, std::string method, std::string path,
                         Duration timeout) {
  http::Request request = RequestTo(std::move(method), std::move(path));
  QR_CO_ASSIGN_OR_RETURN(json answer, co_await FetchJson(client, std::move(request), timeout));
  if (!answer.is_object()) co_return DataLoss("the answer is not a JSON object");
  co_return answer;
}

Task<int> Drain(Env& env, std::vector<std::string> endpoints, const UpkeepOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  const Duration timeout = seconds(options.common.timeout_s);
  const MonotonicTime deadline = env.clock().Now() + timeout;
  const std::string method = options.verb == "drain" ? "POST" : "DELETE";
  const std::string path =
      options.nodes.empty() ? "/drain" : StrCat("/nodes/", options.nodes.front(), "/drain");
  if (options.dry_run) {
    http::Request request = RequestTo(method, path);
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  auto state = co_await Ask(client, method, path, timeout);
  while (state.ok() && options.verb == "drain" && (*state)["leads"] != 0) {
    if (env.clock().Now() + kLook >= deadline || state->contains("waits_for")) {
      const std::string why =
          state->contains("waits_for") ? (*state)["waits_for"].get<std::string>() : "time is up";
      co_return Complain(FailedPrecondition("the node says that it is not ready, and still leads ",
                                            (*state)["leads"].dump(), " groups: ", why));
    }
    co_await Sleep(env.executor(), kLook);
    state = co_await Ask(client, "GET", path, timeout);
  }
  if (!state.ok()) co_return Complain(state.status());
  std::cout << (options.verb == "drain" ? "drained: it leads nothing and says that it is not "
                                          "ready; stop it, or `quadraft node undrain`\n"
                                        : "in service\n");
  co_return 0;
}

// Returns the members of which `has` is true, as "node 2" or "nodes 1, 3", or an empty string.
template <typename Predicate>
std::string MembersWith(const json& state, Predicate has) {
  std::string numbers;
  size_t count = 0;
  for (const json& member : state["members"]) {
    if (has(member)) StrAppend(&numbers, count++ == 0 ? "" : ", ", member["node"].dump());
  }
  return count == 0 ? numbers : StrCat(count == 1 ? "node " : "nodes ", numbers);
}

std::string LayoutOf(const json& member) { return member.value("layout", "unknown"); }

void PrintConversions(const json& state) {
  const std::string restarts =
      MembersWith(state, [](const json& member) { return member.value("needs_restart", false); });
  // An older program does not ask its members for their layouts.
  const bool asked =
      !MembersWith(state, [](const json& member) { return member.contains("layout"); }).empty();
  const std::string silent = MembersWith(
      state, [asked](const json& member) { return asked && !member.contains("layout"); });
  for (const json& member : state["members"]) {
    if (!member.contains("obstacle")) continue;
    std::cout << "Node " << member["node"]
              << " keeps the bucketed layout: " << member.value("obstacle", "") << ".\n";
  }
  if (!silent.empty()) {
    std::cout << "There is no answer from " << silent
              << ". A node that converts its store shows its progress at /readyz.\n";
  }
  if (!restarts.empty()) {
    std::cout << "Next: restart " << restarts
              << ". A node converts its store to the dense layout as it starts, and does not serve "
                 "meanwhile. So restart one at a time, and only while all others are ready.\n";
  }
  const std::string older = MembersWith(state, [&state](const json& member) {
    return member["speaks"] != 0 && member["speaks"] < state["formats"];
  });
  if (!older.empty())
    std::cout << "Next: upgrade " << older << ", whose program is too old for these formats.\n";
  const std::string other = MembersWith(state, [](const json& member) {
    return member.value("version", ThisBuild().version) != ThisBuild().version;
  });
  if (!other.empty()) {
    std::cout << "This program is version " << ThisBuild().version
              << ", and another version runs on " << other << ".\n";
  }
  const std::string unread = MembersWith(state, [](const json& member) {
    return member.contains("layout") && !member.contains("version");
  });
  if (!unread.empty()) {
    std::cout << "The version of " << unread
              << " could not be read from here; `quadraft status -o json` shows it on that host.\n";
  }
  if (restarts.empty() && silent.empty() && older.empty() && other.empty())
    std::cout << "Nothing is left to do" << (unread.empty() ? "" : " on the other members")
              << ".\n";
}

// An older program calls the cluster finalized as soon as it writes the formats that it knows.
Status CheckAnsweredByNewestProgram(const json& state) {
  const std::string newer = MembersWith(
      state, [&state](const json& member) { return member["speaks"] > state["newest"]; });
  if (newer.empty()) return OkStatus();
  return FailedPrecondition("the node that answered runs an older program than ", newer,
                            ": upgrade all nodes, and then finalize");
}

void PrintUpgrade(const json& state, const UpkeepOptions& options) {
  if (PrintsJson(options.output, state)) return;
  std::vector<std::vector<std::string>> rows = {{"NODE", "KNOWS FORMATS", "LAYOUT"}};
  for (const json& member : state["members"]) {
    const std::string speaks = member["speaks"] == 0 ? "not heard yet" : member["speaks"].dump();
    rows.push_back({member["node"].dump(), speaks, LayoutOf(member)});
  }
  PrintTable(std::cout, rows);
  std::cout << "The cluster writes formats " << state["formats"] << ", and this program knows "
            << state["newest"] << ".\n";
  if (const Status newest = CheckAnsweredByNewestProgram(state); !newest.ok()) {
    std::cout << "The upgrade is not complete, because " << Message(newest) << ".\n";
    return;
  }
  if (state["finalized"] == true) return PrintConversions(state);
  std::cout << "You can roll back to the previous release until `quadraft upgrade finalize`, which "
               "needs all nodes to run the new one.\n";
  const std::string dense =
      MembersWith(state, [](const json& member) { return LayoutOf(member) == "dense"; });
  if (!dense.empty() && state["formats"] < node::kFormatsWithDenseLayout)
    std::cout << "It cannot open the dense store that this program has created on " << dense
              << ".\n";
}

// A node that converts its store is silent in the cluster, but it answers its clients.
Task<void> PrintProgress(Env& env, std::vector<std::string> endpoints) {
  constexpr std::string_view kProgress = "[-]serving failed: ";
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, std::vector<std::string>(1, endpoint));
    http::Request request = RequestTo("GET", "/readyz");
    const auto answer = co_await client.Send(std::move(request), kProgressTimeout);
    if (answer.ok() && answer->body.starts_with(kProgress))
      std::cout << endpoint << ": " << answer->body.substr(kProgress.size());
  }
}

Task<StatusOr<json>> AskMember(Env& env, std::string address, std::string path) {
  if (address.empty()) co_return Unavailable("the member's address is not known");
  ClusterClient direct(env, std::vector<std::string>(1, address));
  co_return co_await Ask(direct, "GET", std::move(path), kLeaderViewTimeout);
}

Task<int> Upgrade(Env& env, std::vector<std::string> endpoints, const UpkeepOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  const std::string method = options.verb == "finalize" ? "POST" : "GET";
  if (options.dry_run) {
    http::Request request = RequestTo(method, "/upgrade");
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  auto state = co_await Ask(client, method, "/upgrade", seconds(options.common.timeout_s));
  if (!state.ok()) co_return Complain(state.status());
  const StatusOr<json> asked = co_await Ask(client, "GET", "/cluster", kLeaderViewTimeout);
  const json cluster = asked.value_or(json::object());
  auto addresses = MemberAddresses(client.endpoints().front(), cluster);
  // Only the leader hears every member, so only it knows which program each of them runs now.
  auto of_leader = co_await AskMember(env, addresses[NumberAt(cluster, "leader")], "/upgrade");
  if (of_leader.ok() && of_leader->contains("members")) {
    (*state)["members"] = (*of_leader)["members"];
    // A witness does not know the formats. An older leader judges them by its own newest ones.
    if ((*of_leader)["newest"] == (*state)["newest"]) {
      for (const char* const key : {"formats", "finalized"}) (*state)[key] = (*of_leader)[key];
    }
  }
  // Two releases can have the same formats. Only a member that has answered has a layout.
  const MonotonicTime deadline = env.clock().Now() + kVersionsTimeout;
  for (json& member : (*state)["members"]) {
    if (!member.contains("layout") || env.clock().Now() >= deadline) continue;
    const auto status = co_await AskMember(env, addresses[NumberAt(member, "node")], "/status");
    if (status.ok() && status->contains("version")) member["version"] = status->at("version");
  }
  if (const Status newest = CheckAnsweredByNewestProgram(*state); !newest.ok()) {
    if (options.verb == "finalize") co_return Complain(newest);
    (*state)["finalized"] = false;
  }
  PrintUpgrade(*state, options);
  const bool all_answer =
      MembersWith(*state, [](const json& member) { return !member.contains("layout"); }).empty();
  if (options.output != "json" && !all_answer) co_await PrintProgress(env, client.endpoints());
  co_return 0;
}

}  // namespace

int RunNode(const UpkeepOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  const bool takes_nodes = options.verb == "decommission" || options.verb == "recommission" ||
                           options.verb == "can-stop";
  if (options.verb == "list" && !options.nodes.empty())
    return Complain(InvalidArgument("node list takes no number of a node")), 2;
  if (!takes_nodes && options.nodes.size() > 1)
    return Complain(InvalidArgument("node ", options.verb, " takes one node at a time")), 2;
  const bool drains_member = options.verb == "drain" && !options.nodes.empty();
  if (options.dry_run && options.verb != "decommission" && !drains_member) {
    Complain(InvalidArgument("--dry-run goes with node decommission and node drain NODE only"));
    return 2;
  }
  if (options.verb == "can-stop") return RunCanStop(*std::move(endpoints), options);
  if (takes_nodes || options.verb == "list" || options.verb == "show")
    return RunNodePlacement(*std::move(endpoints), options);
  if (endpoints->size() != 1 && options.nodes.empty())
    return Complain(InvalidArgument("name exactly one node in --endpoint, or give its number")), 2;
  return RunFlow(options.common, [&](Env& env) { return Drain(env, *endpoints, options); });
}

int RunUpgrade(const UpkeepOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (options.dry_run && options.verb != "finalize")
    return Complain(InvalidArgument("--dry-run goes with upgrade finalize only")), 2;
  return RunFlow(options.common, [&](Env& env) { return Upgrade(env, *endpoints, options); });
}

}  // namespace quadraft::cli
