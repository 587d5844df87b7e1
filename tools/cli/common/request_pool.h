// Sends requests that are safe to repeat, several at a time, for commands that write many batches.
//
//   RequestPool pool(env, endpoints, /*in_flight=*/4, /*timeout=*/seconds(60));
//   for (batch) QR_CO_RETURN_IF_ERROR(co_await pool.Send(request, count_it));
//   co_return co_await pool.Finish();
//
// A request is repeated until its timeout while the cluster is unavailable, busy or in doubt about
// the outcome. The first lasting failure is returned by every later call.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_REQUEST_POOL_H_
#define QUADRAFT_TOOLS_CLI_COMMON_REQUEST_POOL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

class RequestPool {
 public:
  // Gets the successful response. `first_try` is false if an earlier copy may have been applied.
  using OnSuccess = std::function<void(const http::Response& response, bool first_try)>;
  // Gets a response that is an error. If it rewrites the request and returns true, the request is
  // sent again at once. It does so at most once for each request.
  using Fallback = std::function<bool(const http::Response& refusal, http::Request* request)>;

  RequestPool(Env& env, const std::vector<std::string>& endpoints, uint64_t in_flight,
              Duration timeout);

  // Waits for a free connection, then sends in the background. `on_success` may be null.
  Task<Status> Send(http::Request request, OnSuccess on_success, Fallback fallback = nullptr);
  // Waits until no request is under way. The pool can be used again afterwards.
  Task<Status> Finish();

  // Returns true once some node has answered. From then on an unreachable node is waited for.
  bool reached_any() const { return reached_any_; }
  // Returns true if a request that has failed may have been applied all the same.
  bool has_unknown_outcome() const { return has_unknown_outcome_; }

 private:
  Task<void> SendOne(std::unique_ptr<ClusterClient> client, http::Request request,
                     OnSuccess on_success, Fallback fallback);

  Env& env_;
  const Duration timeout_;
  std::vector<std::unique_ptr<ClusterClient>> idle_;
  absl::AnyInvocable<void(bool)> waiting_;
  Status failure_;
  bool reached_any_ = false, has_unknown_outcome_ = false;
  // Wake-ups that are posted to the loop do nothing once this has been destroyed.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  TaskScope tasks_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_REQUEST_POOL_H_
