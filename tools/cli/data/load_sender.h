// The sending half of `quadraft load`: batches of N-Quads, several under way at once.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// A batch may be sent twice: its quads and blank node labels are the same then.
class LoadSender {
 public:
  // `options` must outlive it.
  LoadSender(Env& env, const LoadOptions& options, const std::vector<std::string>& endpoints);

  // Waits for a free connection, then sends in the background. The first failure is returned from
  // then on.
  Task<Status> Send(std::string body, uint64_t quads);
  Task<Status> Finish();

  bool reached_any() const { return reached_any_; }  // Some node has answered something.
  // Quads that the cluster has acknowledged, new ones or not.
  const std::atomic<uint64_t>& stored() const { return stored_; }
  // Those among them that were not there before; none: the nodes do not say, or a batch was sent
  // twice.
  std::optional<uint64_t> inserted() const {
    return inserted_known_ ? std::optional(inserted_) : std::nullopt;
  }

 private:
  Task<void> SendOne(std::unique_ptr<ClusterClient> client, std::string body, uint64_t quads);
  void Count(const http::Response& done, uint64_t quads, bool first_try);

  Env& env_;
  const LoadOptions& options_;
  std::vector<std::unique_ptr<ClusterClient>> idle_;
  absl::AnyInvocable<void(bool)> waiting_;
  Status failure_;
  std::atomic<uint64_t> stored_ = 0;  // Read by a signal handler, too.
  uint64_t inserted_ = 0;
  bool inserted_known_ = true;
  // From then on an unreachable node is worth waiting for.
  bool reached_any_ = false;
  TaskScope tasks_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_
