// The sending half of `quadraft load`: batches of quads, several under way at once.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/request_pool.h"

namespace quadraft::cli {

// A batch may be sent twice: its quads and blank node labels are the same then.
class LoadSender {
 public:
  // `options` must outlive it.
  LoadSender(Env& env, const LoadOptions& options, const std::vector<std::string>& endpoints);

  // Returns the prefix that the cluster puts before the blank node labels of every batch.
  static std::string StoredBlankPrefix();

  // Waits for a free connection, then sends the N-Quads in the background. The first failure is
  // returned from then on.
  Task<Status> Send(std::string body, uint64_t quads);
  // The same for the output of txn::EncodeWriteSet. Once a node has refused that media type, all
  // write sets are sent as N-Quads. `counted` says that the node has told how many quads were new.
  Task<Status> SendWriteSet(std::string write_set, uint64_t quads,
                            std::function<void(bool counted)> on_stored);
  Task<Status> Finish() { return pool_.Finish(); }

  // Stores `write_set`, whose quads stored() has counted before. Returns true if all of them are
  // known to have been there already.
  Task<StatusOr<bool>> WasStored(std::string write_set);
  // Adds quads that an earlier run has stored to stored().
  void CountAsStored(uint64_t quads) { stored_ += quads; }

  // From now on, the cluster stores shapes as they are sent, without giving them further targets.
  void KeepShapesAsSent() { strict_ = true; }

  bool sends_nquads() const { return sends_nquads_; }
  bool reached_any() const { return pool_.reached_any(); }  // Some node has answered something.
  // Returns true if a batch that stored() does not count may have been committed.
  bool has_unknown_outcome() const { return pool_.has_unknown_outcome(); }
  // Quads that the cluster has acknowledged, new ones or not.
  const std::atomic<uint64_t>& stored() const { return stored_; }
  // Those among them that were not there before; none: the nodes do not say, or a batch was sent
  // twice.
  std::optional<uint64_t> inserted() const {
    return inserted_known_ ? std::optional(inserted_) : std::nullopt;
  }

 private:
  http::Request NewRequest(std::string_view type, std::string body) const;
  Task<Status> Post(std::string write_set, RequestPool::OnSuccess on_success);
  void Count(const http::Response& done, uint64_t quads, bool first_try);

  const LoadOptions& options_;
  std::atomic<uint64_t> stored_ = 0;  // Read by a signal handler, too.
  uint64_t inserted_ = 0;
  bool inserted_known_ = true;
  bool sends_nquads_ = false, strict_ = false;
  // These warnings have been printed.
  std::set<std::string> warned_;
  RequestPool pool_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_SENDER_H_
