// Commits the small writes of plain data that reach a busy node together, as one write set. The
// routing, the request to the leader, the timestamp, the log entry and its application then happen
// once for the batch (ADR 0051).
//
// Updates wait only while the node is busy. They leave as soon as they are as many as those under
// way, so that about two generations are in flight however many clients there are.
//
// A node has one batcher for the updates of its clients. A second one joins those that it commits
// as the leader of one shard among several, whose members may be batches of the first kind.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_BATCHER_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_BATCHER_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/metrics.h"
#include "node/cluster/live_settings.h"
#include "node/shard/shards.h"
#include "node/update/batch_options.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class UpdateBatcher {
 public:
  using Response = StatusOr<proto::MutationResponse>;
  // Takes one update, or one batch, through the rest of the path.
  using Commit = std::function<Task<Response>(PendingUpdate update, Duration leader_timeout)>;

  // A larger write set gains little from company.
  static constexpr size_t kMemberBytesMax = 4u << 10;

  struct Parts {
    Env& env;
    TaskScope& tasks;
    Shards& shards;
    Metrics& metrics;
    // If this is null, updates are batched.
    LiveSettings* settings = nullptr;
    BatchOptions options;
    // The metrics count only the batches of the clients' updates.
    bool is_counted = true;
  };
  UpdateBatcher(Parts parts, Commit commit);
  UpdateBatcher(const UpdateBatcher&) = delete;
  UpdateBatcher& operator=(const UpdateBatcher&) = delete;
  ~UpdateBatcher();

  // Returns true if Run may be called for the update.
  bool Takes(const PendingUpdate& update) const;
  // Gives the update the answer that it would have got alone, except that its timestamp may be that
  // of others, too.
  Task<Response> Run(PendingUpdate update, Duration leader_timeout);

 private:
  struct Member {
    PendingUpdate update;
    Duration leader_timeout;
    // Resumes Run. Without a response, the update goes on alone.
    absl::AnyInvocable<void(std::optional<Response>)> resume = nullptr;
  };
  using MemberPtr = std::shared_ptr<Member>;
  class Batch;

  bool ShouldLeave() const;
  // Sends the waiting updates off at the end of this turn if they should leave, and else in time.
  void Schedule();
  void SendWaiting();
  Task<void> CommitBatch(std::unique_ptr<Batch> batch);
  void Ended(size_t updates);

  const Parts parts_;
  const Commit commit_;
  // The server's limit on connections bounds these.
  std::vector<MemberPtr> waiting_;
  size_t under_way_ = 0;
  bool posted_ = false;
  TimerId timer_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_BATCHER_H_
