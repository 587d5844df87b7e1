// What differs between the ways of doing an update: conflict detection and the commit. Mutations
// (mutations.h) drives an attempt through these steps, and does everything else itself.
//
//   do {
//     dataset = co_await attempt.Begin();
//     result = evaluate the update at dataset;
//   } while (co_await attempt.Validate(result) != Verdict::kValid);
//   response = co_await attempt.Commit(std::move(result));   // In the same turn as Validate.
//   attempt.End();                                           // Also after an error.
//
// latched_update.h, shard_update.h, cross_shard_update.h and session_change.h implement it.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_ATTEMPT_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_ATTEMPT_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/shard/shards.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

enum class UpdateRoute : uint8_t {
  // The leader of the system shard does the update. This is the route of every update in a cluster
  // with one shard, of the commands of sessions, and of all that a witness receives. An elastic
  // cluster does not use it.
  kSystemShard,
  // The leader of one shard among several does the update.
  kOneShard,
  // This node coordinates a transaction.
  kCrossShard,
};

// An update on its way, with all that outlives one attempt.
struct PendingUpdate {
  std::shared_ptr<const proto::MutationRequest> request;
  MonotonicTime deadline;
  // Returns true once the client no longer waits for the answer. It may be null.
  std::function<bool()> client_gone;

  // This is empty until the update is prepared. An error here is an outcome that its session has to
  // keep.
  std::optional<StatusOr<ChangePtr>> change;
  UpdateRoute route = UpdateRoute::kSystemShard;
  // The shard of the route kOneShard.
  ShardRef shard;
  // What an update of the route kCrossShard may read.
  std::vector<txn::ReadPattern> read_set;
  // How many of its commits were aborted and tried again.
  int aborts = 0;
  // The snapshot of the last attempt that was aborted.
  Timestamp aborted_at;
  // A stage has added to `read_set` (write_stage.h).
  bool widened = false;
  // A stage may read the data, so each attempt has a view.
  bool stages_read = false;
  // A stage has needed the data, so the update must not be written blindly.
  bool stages_have_read = false;
  // The timestamp of its first snapshot, which is its age in a conflict of transactions.
  Timestamp first_snapshot;

  // A batch gives up if it cannot begin a commit by this time, and its members go on alone.
  MonotonicTime commits_by = MonotonicTime::max();

  // This is the update's state in shape_checks.h.
  struct Shapes {
    // The cluster enforced shapes when the attempt began.
    bool enforced = false;
    // Its dataset was listed before the attempt began (shaped_datasets.h).
    bool listed = false;
    // These are the ids of the datasets whose shapes the update may change.
    std::vector<std::string> changed;
    // These concern the shapes that it stores.
    std::vector<std::string> warnings;
  } shapes = {};

  // The key indexes that this node knew before the attempt began, or null (key_stage.h).
  std::shared_ptr<const KeyBuilds> key_builds = nullptr;

  // If this is set, the update must restart as this request, because the settings that it follows
  // are not those that its sender knew.
  std::shared_ptr<const proto::MutationRequest> restated = nullptr;

  // Returns the deadline of the steps before a commit, which do nothing if they fail.
  MonotonicTime read_deadline() const { return std::min(deadline, commits_by); }
  bool IsGivenUp(MonotonicTime now) const {
    return now >= read_deadline() || (client_gone && client_gone());
  }
};

class UpdateAttempt {
 public:
  enum class Verdict : uint8_t {
    kValid,
    // Another update has changed what this one read, or is about to. Evaluate again.
    kConflict,
    // The attempt had to wait for something else. Evaluate again.
    kAgain,
  };

  virtual ~UpdateAttempt() = default;

  // Returns the answer that the update's session has for it already, as far as that can be known
  // now. It is asked before the update is prepared, and after each Begin.
  virtual std::optional<proto::MutationResponse> KnownAnswer() = 0;
  // Returns the data at which to evaluate the prepared update. This node's accounts are then
  // current. The view may be null if the change does not read (ReadsDataset).
  virtual Task<StatusOr<DatasetView>> Begin() = 0;
  // Decides whether `result`, which may be an error, still holds. It waits for what is in the way
  // before it says no. Aborted means that the deadline came first.
  virtual Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) = 0;
  // Commits `result`. An error in its place is an outcome for the update's session. Aborted means
  // that the commit lost a conflict and did nothing, so the attempt may begin again.
  virtual Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) = 0;
  // Returns true if the view of Begin is current for all quads that match `reads`, and if the
  // commit can lock them. It returns false even for no patterns if Begin has read no shard.
  virtual bool Sees(std::span<const txn::ReadPattern> reads) const { return true; }
  // Returns the lowest timestamp that the update may claim, if the attempt knows it.
  virtual Timestamp SchemaFloor() const { return {}; }
  // Releases what the attempt still holds. This is not a destructor, because a node that crashes
  // destroys its coroutines and must not wake others then.
  virtual void End() {}
};

// Returns true for an update whose outcome a session keeps.
inline bool InSession(const proto::MutationRequest& request) {
  return request.session().kind() == proto::SessionRequest::UPDATE;
}

// Returns true if a request may be sent again although its outcome is unknown.
inline bool IsRepeatable(const proto::MutationRequest& request) {
  const proto::SessionRequest::Kind kind = request.session().kind();
  return InSession(request) || kind == proto::SessionRequest::ENROL ||
         kind == proto::SessionRequest::RELEASE || kind == proto::SessionRequest::ASK;
}

// Returns the response to an update outside a session.
inline proto::MutationResponse CountsResponse(uint64_t log_index, uint64_t inserted,
                                              uint64_t deleted,
                                              std::span<const uint32_t> unchanged = {}) {
  proto::MutationResponse response;
  response.mutable_unchanged()->Add(unchanged.begin(), unchanged.end());
  response.set_log_index(log_index);
  response.set_inserted(inserted);
  response.set_deleted(deleted);
  return response;
}

inline Status TooManyConflicts() {
  return Aborted(
      "nothing was done: other updates kept changing what this one reads, or could not commit; "
      "retry");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_ATTEMPT_H_
