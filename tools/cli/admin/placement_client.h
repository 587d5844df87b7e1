// What the commands of an elastic cluster share: requests to its placement, the text of what they
// answer, and the waiting for work that the cluster does in the background.
//
//   PlacementClient client(env, endpoints, options.common);
//   QR_CO_ASSIGN_OR_RETURN(const nlohmann::json balance, co_await client.Get("/balance"));
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_PLACEMENT_CLIENT_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_PLACEMENT_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {

class PlacementClient : public CommandClient {
 public:
  using CommandClient::CommandClient;

  // These return the JSON of a successful answer.
  Task<StatusOr<nlohmann::json>> Get(std::string path) { return Send("GET", std::move(path), ""); }
  Task<StatusOr<nlohmann::json>> Send(std::string method, std::string path, std::string query);
  Task<StatusOr<nlohmann::json>> Send(http::Request request);

  // What one look at the cluster has found. `text` says how far the work is, and why it waits.
  struct Progress {
    bool done = false;
    std::string text;
    // This part of the present step is done. Await adds the remaining time to the last line.
    double share = 0;
  };
  using Look = std::function<Task<StatusOr<Progress>>()>;
  // Looks again and again, and prints what changes to standard error. A cluster that does not
  // answer gets the timeout to come back. Returns Aborted if the work is not done after `wait`.
  Task<Status> Await(Look look, Duration wait);
};

// Returns where clients reach each member, from the page /cluster that `endpoint` has sent. The
// address is empty if the member has not said it, or if it lacks the TLS that `endpoint` has.
std::map<uint64_t, std::string> MemberAddresses(const std::string& endpoint,
                                                const nlohmann::json& cluster);

// Returns where clients reach the leader, or an empty string if that is not known. The address has
// TLS if any of `endpoints` has.
Task<std::string> FindLeaderAddress(Env& env, const ClientCommon& common,
                                    std::vector<std::string> endpoints);

// In an elastic cluster, adds the other members' addresses to `endpoints` and returns true. If the
// node that answers is one of `leaving`, those of the members that stay come first.
Task<bool> AddElasticMembers(Env& env, const ClientCommon& common, std::vector<uint64_t> leaving,
                             std::vector<std::string>* endpoints);

// The pages about all members return at most this many rows at once.
inline constexpr uint64_t kClusterRowsMax = 1000;
// Prints to standard error which members are missing from such a page.
void ReportUnknownNodes(const nlohmann::json& page);

// Returns a size such as "1.5 MB".
std::string SizeText(uint64_t bytes);
// Returns "from node 2 to node 7", or a half of that for a move that adds or drops a replica.
std::string RouteText(const nlohmann::json& move);
// Returns "copying, 40 % of 1.5 MB", followed by what the move waits for.
std::string StageText(const nlohmann::json& move);
// Returns "split at 4096" or "merge of 3 and 4". StageText takes a cut too.
std::string CutText(const nlohmann::json& cut);
// Returns "3" or "3 and 4".
std::string ShardsText(const nlohmann::json& shards);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_PLACEMENT_CLIENT_H_
