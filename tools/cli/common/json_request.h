// The one way in which a command asks a cluster for JSON, and ends with the right exit code.
//
//   return RunCommand(options.common, /*only_reads=*/true,
//                     [&](CommandClient& client) { return ListFeeds(client, options); });
#ifndef QUADRAFT_TOOLS_CLI_COMMON_JSON_REQUEST_H_
#define QUADRAFT_TOOLS_CLI_COMMON_JSON_REQUEST_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// These return the JSON of a successful answer, or its error. The first also accepts an array.
StatusOr<nlohmann::json> JsonOf(const http::Response& response);
StatusOr<nlohmann::json> JsonObjectOf(const http::Response& response, bool may_be_empty = false);

// Returns each `Quadraft-Warning` of an answer, also if several have been joined into one header.
std::vector<std::string> WarningsOf(const http::Headers& headers);
void PrintWarnings(const http::Headers& headers);

// These return an answer whose status is not 2xx as an error.
Task<StatusOr<http::Response>> Fetch(ClusterClient& client, http::Request request,
                                     Duration timeout);
Task<StatusOr<std::string>> FetchBody(ClusterClient& client, http::Request request,
                                      Duration timeout);
Task<StatusOr<nlohmann::json>> FetchJson(ClusterClient& client, http::Request request,
                                         Duration timeout);

// Sends requests with the timeout of the command. A node may take `wait` longer.
class CommandClient {
 public:
  CommandClient(Env& env, std::vector<std::string> endpoints, const ClientCommon& common)
      : env_(env), cluster_(env, std::move(endpoints)), timeout_(seconds(common.timeout_s)) {}

  Task<StatusOr<http::Response>> Fetch(http::Request request, Duration wait = {}) {
    return cli::Fetch(cluster_, std::move(request), timeout_ + wait);
  }
  Task<StatusOr<nlohmann::json>> FetchObject(http::Request request, Duration wait = {},
                                             bool may_be_empty = false);
  // `body` is JSON, or empty. An answer without a body counts as an empty object.
  Task<StatusOr<nlohmann::json>> Send(std::string method, std::string path, std::string query,
                                      std::string body = {}, Duration wait = {});
  Env& env() const { return env_; }
  ClusterClient& cluster() { return cluster_; }

 protected:
  Env& env_;
  ClusterClient cluster_;
  const Duration timeout_;
};

// Runs `flow` with the addresses of --endpoint, or returns 2 if they are not valid.
int RunOnCluster(const ClientCommon& common,
                 const std::function<Task<int>(Env&, std::vector<std::string>)>& flow);

// Does the same with a client. It returns the command's exit code, or prints its error.
using ClientCommand = std::function<Task<StatusOr<int>>(CommandClient&)>;
int RunCommand(const ClientCommon& common, bool only_reads, const ClientCommand& command);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_JSON_REQUEST_H_
