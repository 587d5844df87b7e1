// What the client commands share: HTTP requests to any node of a cluster, moving on to the next node when one is not there.
//
//   ClusterClient client(env, {"127.0.0.1:8001", "127.0.0.1:8002"});
//   StatusOr<http::Response> r = co_await client.Send(request, seconds(60));
#ifndef QUADRAFT_TOOLS_CLI_COMMON_CLUSTER_CLIENT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_CLUSTER_CLIENT_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "net/http/client.h"

namespace quadraft::cli {

// "http://127.0.0.1:8001,http://..." (the scheme and a trailing '/' may be left out) to addresses.
StatusOr<std::vector<std::string>> ParseEndpoints(std::string_view text);

// Collects the failures of a request that is tried at one endpoint after the other, so that a dead
// node at the end of the list does not hide what the live ones have said.
class EndpointFailures {
 public:
  void Add(std::string endpoint, Status failure) { failures_.emplace_back(std::move(endpoint), std::move(failure)); }

  // Returns the failure that decides the outcome, with OthersText() appended. That is the last one, unless it is Unavailable: then
  // it is the last answer of a node (ErrorOf), if there is any.
  Status Summary() const;
  // Returns lines with the failures that differ from the deciding one. It is empty if a node has taken the request and refused it.
  std::string OthersText() const;

 private:
  const Status& Deciding() const;

  std::vector<std::pair<std::string, Status>> failures_;
};

class ClusterClient {
 public:
  ClusterClient(Env& env, std::vector<std::string> endpoints);

  // Tries each endpoint once, from the current one on, as long as nothing was done (Unavailable, or an answer of 503 that no
  // operator caused: IsCancelled). Other answers, of any status, come back as they are. If no endpoint takes the request, the last 503
  // comes back, and its advice ends with the failures of the other endpoints. A GET also leaves a node that hangs (silence_watch.h), unless
  // that is the last one. Any other request passes over a node that hangs before its first use.
  Task<StatusOr<http::Response>> Send(http::Request request, Duration timeout);

  // Sends these headers instead of the user's login and purpose. This is for another cluster than the user's own, and must come first.
  void UseOnlyLogin(http::Headers login) { login_ = std::move(login); }

  // Leaves the command's dataset out, for requests about the whole cluster. This must come first too.
  void IgnoreDataset() { ignores_dataset_ = true; }

  // A command that asks each of `count` endpoints through a client of its own calls this, so that a node that hangs delays no other.
  void AskAsOneOf(size_t count) { has_siblings_ = count > 1; }

  const std::vector<std::string>& endpoints() const { return endpoints_; }
  bool reached_any() const { return reached_any_; }  // Some endpoint has answered, whatever it said.

 private:
  http::HttpClient& Connection(size_t i);

  Env& env_;
  std::vector<std::string> endpoints_;
  std::vector<std::unique_ptr<http::HttpClient>> connections_;
  std::optional<http::Headers> login_;
  size_t current_ = 0;
  bool reached_any_ = false;
  bool has_siblings_ = false;
  bool ignores_dataset_ = false;
};

// What a node says of a failure: plain text or application/problem+json, without the line that repeats the status.
struct Failure {
  std::string detail;
  std::string next;  // What to do; may be empty.
};
Failure FailureOf(const http::Response& response);

// The answer's body as an error when its status is not 2xx.
Status ErrorOf(const http::Response& response);

// An operator ended the request (`quadraft queries cancel`): it must not begin anew elsewhere.
bool IsCancelled(const http::Response& response);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_CLUSTER_CLIENT_H_
