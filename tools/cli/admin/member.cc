// quadraft member: who belongs to the cluster, shown and changed (node/cluster/members.h).
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "core/env/executor.h"
#include "tools/cli/admin/nodes.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr Duration kRetryPause = milliseconds(300);

struct Place {
  std::string node, address;
};

// "4 HOST:PORT 5 6": each number, and the address behind it if there is one.
StatusOr<std::vector<Place>> Places(const std::vector<std::string>& words) {
  std::vector<Place> places;
  for (const std::string& word : words) {
    const bool number = !word.empty() && word.find_first_not_of("0123456789") == std::string::npos;
    if (number) {
      places.push_back({.node = word});
    } else if (places.empty() || !places.back().address.empty()) {
      return InvalidArgument("\"", word, "\": the node's number must come first");
    } else {
      places.back().address = word;
    }
  }
  return places;
}

// What is asked of the cluster, one after the other; each is done before the next is asked.
StatusOr<std::vector<std::string>> Requests(const MemberOptions& options) {
  QR_ASSIGN_OR_RETURN(const std::vector<Place> places, Places(options.words));
  const std::string& verb = options.verb;
  const bool wants_address = verb == "update" || verb == "add";
  if (verb == "list") {
    if (!places.empty()) return InvalidArgument("member list takes no node");
    return std::vector<std::string>();
  }
  if (places.empty()) return InvalidArgument("member ", verb, ": the node's number is missing");
  if (verb == "show") {
    if (options.words.size() > 1) return InvalidArgument("member show takes one node");
    return std::vector<std::string>();
  }
  if (verb == "replace") {
    const bool right = places.size() == 2 && places[0].address.empty() && !places[1].address.empty();
    if (!right) return InvalidArgument("member replace: expected OLD NEW HOST:PORT");
    return std::vector<std::string>{StrCat("add=", places[1].node, "@", places[1].address),
                                    StrCat("promote=", places[1].node, "&remove=", places[0].node)};
  }
  if (options.witness) {
    const bool right = verb == "add" && places.size() == 1 && !places[0].address.empty();
    if (!right) return InvalidArgument("--witness: expected member add NODE HOST:PORT --witness");
    return std::vector<std::string>{StrCat("witness=", places[0].node, "@", places[0].address), StrCat("promote=", places[0].node)};
  }
  if (verb == "transfer" && places.size() > 1) return InvalidArgument("member transfer: only one node can lead");
  std::string query;
  for (const auto& [node, address] : places) {
    if (verb == "update" && address.empty()) return InvalidArgument("member update: node ", node, " has no HOST:PORT");
    if (!wants_address && !address.empty()) return InvalidArgument("member ", verb, ": ", address, " is not a node number");
    StrAppend(&query, query.empty() ? "" : "&", verb, "=", node, address.empty() ? "" : "@", address);
  }
  return std::vector<std::string>{query};
}

constexpr int kSentElsewhereMax = 20;  // In a row, six seconds: it is no election.

// A new voter catches up, an earlier change commits, a leader is elected: the servers say "ask again".
bool MayAskAgain(const StatusOr<http::Response>& response) {
  if (!response.ok()) return absl::IsUnavailable(response.status());
  if (response->status == 503) return true;  // Whom they take for the leader may have gone.
  return response->status >= 400 && response->body.find("ask again") != std::string::npos;
}

// Of several views the leader's: only it knows what the others hold.
Task<StatusOr<http::Response>> List(Env& env, const MemberOptions& options, const std::vector<std::string>& endpoints) {
  StatusOr<http::Response> seen = Unavailable("no endpoint");
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    client.AskAsOneOf(endpoints.size());
    http::Request request;
    request.method = "GET";
    request.path = "/members";
    auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
    if (!response.ok() && seen.ok()) continue;
    seen = std::move(response);
    if (!seen.ok()) continue;
    const json view = json::parse(seen->body, nullptr, /*allow_exceptions=*/false);
    if (view.is_object() && view.contains("leader") && view["leader"] == view["node"]) break;
  }
  co_return seen;
}

// Sends the request on to the leader if a follower refuses it. The refusal stands if the leader cannot be reached.
Task<StatusOr<http::Response>> SendToLeader(Env& env, const MemberOptions& options, http::Request request, ClusterClient& client) {
  const Duration timeout = seconds(options.common.timeout_s);
  auto response = co_await client.Send(request, timeout);
  if (!response.ok() || response->body.find("does not lead: ask node") == std::string::npos) co_return response;
  const std::string leader = co_await FindLeaderAddress(env, options.common, client.endpoints());
  if (leader.empty()) co_return response;
  ClusterClient direct(env, {leader});
  auto answer = co_await direct.Send(std::move(request), timeout);
  if (absl::IsUnavailable(answer.status())) co_return response;
  co_return answer;
}

Task<StatusOr<http::Response>> Ask(Env& env, const MemberOptions& options, std::string query, ClusterClient& client) {
  const MonotonicTime deadline = env.clock().Now() + seconds(options.common.timeout_s);
  for (int sent_elsewhere = 0; true;) {
    http::Request request;
    request.method = "POST";
    request.path = "/members";
    request.query = query;
    auto response = co_await SendToLeader(env, options, std::move(request), client);
    if (!MayAskAgain(response) || env.clock().Now() + kRetryPause >= deadline) co_return response;
    // The leader is somewhere else, and was not named.
    const bool elsewhere = response.ok() && response->body.find("does not lead: ask node") != std::string::npos;
    sent_elsewhere = elsewhere ? sent_elsewhere + 1 : 0;
    if (client.endpoints().size() == 1 && sent_elsewhere == kSentElsewhereMax) {
      co_return FailedPrecondition(FailureOf(*response).detail,
                                   "\nOnly the leader changes the members, and nothing was changed. Name it, or all nodes, in --endpoint.");
    }
    co_await Sleep(env.executor(), kRetryPause);
  }
}

void Print(const json& view) {
  std::vector<std::vector<std::string>> rows = {{"NODE", "ROLE", "ADDRESS", "HOLDS", "SILENT MS"}};
  const auto cell = [](const json& row, const char* key) {
    return row.contains(key) ? row[key].dump() : std::string("-");
  };
  for (const json& row : view["members"]) {
    const bool leads = view.contains("leader") && view["leader"] == row["id"];
    const bool votes = row["votes"] == true;
    rows.push_back({cell(row, "id"), leads ? "leader" : row.contains("witness") ? votes ? "witness" : "witness, learns" : votes ? "voter" : "learner",
                    row.contains("address") ? row["address"].get<std::string>() : "-", cell(row, "match"), cell(row, "silent_ms")});
  }
  PrintTable(std::cout, rows);
  std::cout << "by node " << view["node"] << ", configuration " << view["index"]
            << (view["committed"] == true ? "" : ", not committed yet") << (view["joint"] == true ? ", joint" : "") << "\n";
}

// The note goes to standard error, so that standard output remains the list.
void PrintLearnerNote(const json& view) {
  std::string learners;
  for (const json& row : view["members"]) {
    if (row["votes"] != true) StrAppend(&learners, " ", row["id"].dump());
  }
  if (learners.empty()) return;
  std::cerr << "quadraft: a learner does not vote, so it does not help the cluster to survive a failure. `quadraft member promote"
            << learners << "` changes that.\n";
}

// An earlier try of the same may have come as far as this.
bool AddedBefore(const MemberOptions& options, const StatusOr<http::Response>& response) {
  return (options.verb == "replace" || options.witness) && response.ok() && response->body.find("is a member already") != std::string::npos;
}

// Returns true if a new node was refused because it has the address of `old`.
bool HasAddressOf(uint64_t old, const StatusOr<http::Response>& response) {
  if (!response.ok() || response->status != 400) return false;
  // The refusal names both nodes, the one with the higher number first.
  const std::string said(Message(ErrorOf(*response)));
  return said.find(" is that of node ") != std::string::npos &&
         (said.ends_with(StrCat(" is that of node ", old)) || said.find(StrCat("node ", old, ": address ")) != std::string::npos);
}

// Returns the nodes that the command removes.
std::vector<uint64_t> Leaving(const MemberOptions& options) {
  std::vector<uint64_t> nodes;
  for (const std::string& word : options.words) {
    const bool leaves = options.verb == "remove" || (options.verb == "replace" && nodes.empty());
    if (uint64_t node = 0; leaves && absl::SimpleAtoi(word, &node)) nodes.push_back(node);
  }
  return nodes;
}

Task<int> Member(Env& env, std::vector<std::string> endpoints, std::vector<std::string> requests, const MemberOptions& options) {
  // An elastic cluster chooses its voters itself, so any of its nodes may lead.
  const std::vector<uint64_t> leaving = Leaving(options);
  const bool elastic = co_await AddElasticMembers(env, options.common, leaving, &endpoints);
  StatusOr<http::Response> response = Unavailable("not asked");
  if (requests.empty()) response = co_await List(env, options, endpoints);
  ClusterClient client(env, endpoints);
  for (size_t i = 0; i < requests.size(); ++i) {
    response = co_await Ask(env, options, requests[i], client);
    if (options.verb == "replace" && !leaving.empty() && HasAddressOf(leaving.front(), response)) {
      std::string vacating = StrCat(requests[i], "&vacate=", leaving.front());
      response = co_await Ask(env, options, std::move(vacating), client);
    }
    const bool done = response.ok() && response->status / 100 == 2;
    if (!done && !(i + 1 < requests.size() && AddedBefore(options, response))) break;
  }
  if (elastic && !leaving.empty() && !options.wait.no_wait && response.ok() && response->status / 100 == 2) {
    PlacementClient placement(env, endpoints, options.common);
    const Status left = co_await AwaitDecommission(placement, leaving, options.wait);
    if (!left.ok()) co_return Complain(left);
    response = co_await List(env, options, endpoints);
  }
  if (!response.ok()) co_return Complain(response.status());
  if (response->status / 100 != 2) co_return Complain(ErrorOf(*response));
  json view = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!view.is_object() || !view.contains("members")) co_return Complain(Internal("the answer is not a list of members: ", response->body));
  if (options.verb == "show") {
    const StatusOr<json> one = OnlyNamed(view["members"], "member", options.words.front(), "id");
    if (!one.ok()) co_return Complain(one.status());
    view["members"] = *one;
  }
  if (options.output == "json") {
    std::cout << view.dump(2) << "\n";
  } else {
    Print(view);
    if (!elastic) PrintLearnerNote(view);
    if (elastic) std::cout << "These are the roles in the system group, whose voters the cluster chooses. Learners hold shards too: see `quadraft node list`.\n";
  }
  co_return 0;
}

Task<int> CancelChange(Env& env, std::vector<std::string> endpoints, uint64_t id, const MemberOptions& options) {
  const std::string path = StrCat("/members/changes/", id);
  if (options.dry_run) {
    http::Request request = RequestTo("DELETE", path);
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  PlacementClient client(env, std::move(endpoints), options.common);
  const StatusOr<json> view = co_await client.Send("DELETE", path, "");
  if (!view.ok()) co_return Complain(view.status());
  if (options.output == "json" || !view->contains("members")) {
    std::cout << view->dump(2) << "\n";
  } else {
    Print(*view);
  }
  co_return 0;
}

}  // namespace

int RunMember(const MemberOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (options.verb == "cancel") {
    uint64_t id = 0;
    if (options.words.size() != 1 || !absl::SimpleAtoi(options.words.front(), &id))
      return Complain(InvalidArgument("member cancel: expected the ID of a change that `quadraft tasks` lists")), 2;
    return RunFlow(options.common, [&](Env& env) { return CancelChange(env, *endpoints, id, options); });
  }
  if (options.dry_run) return Complain(InvalidArgument("--dry-run goes with member cancel only")), 2;
  auto requests = Requests(options);
  if (!requests.ok()) return Complain(requests.status()), 2;
  return RunFlow(options.common, [&](Env& env) { return Member(env, *endpoints, *requests, options); });
}

}  // namespace quadraft::cli
