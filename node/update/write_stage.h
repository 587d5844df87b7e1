// A concern of every write that lies between its evaluation and its commit. write_stages.h lists
// the stages in their order, and Mutations takes each evaluation through them:
//
//   stage.BeforeAttempt(update);
//   write.result = evaluate the update at what attempt.Begin() returns;
//   if (stage.Concerns(write)) next = co_await stage.Apply(write);
//   co_await attempt.Validate(write.result);
//   if (stage.StillHolds(write)) response = co_await attempt.Commit(write.result);
//   co_await stage.Finish(write, &response);    // Only if Apply has asked for it.
//
// A write pays for a coroutine only in the stages that it concerns. The other methods run for every
// write, and must not allocate for one that does not use their feature.
#ifndef QUADRAFT_NODE_UPDATE_WRITE_STAGE_H_
#define QUADRAFT_NODE_UPDATE_WRITE_STAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "node/auth/request_scope.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class WriteStage;

// One evaluation of an update on its way through the stages.
struct StagedWrite {
  const Change& change() const { return ***update.change; }

  PendingUpdate& update;
  UpdateAttempt& attempt;
  Shard& shard;
  // The timestamp of the data at which the update was evaluated.
  Timestamp at;
  // That data before any rights were applied. Apply has it if PendingUpdate::stages_read is set.
  std::optional<DatasetView> store = std::nullopt;
  RequestScope scope = RequestScope();
  // Concerns, Apply and StillHolds are called only while this is no error.
  StatusOr<Evaluated> result = StatusOr<Evaluated>();

  // The quads that the next attempt must also see. A stage sets this when it returns kWiden.
  std::vector<txn::ReadPattern> more_reads = {};
  // The stages whose Finish is due, and what they keep for the response until then.
  std::vector<WriteStage*> unfinished = {};
  std::optional<proto::MutationResponse> extras = std::nullopt;
  // The builds of key indexes in which the update leaves entries behind.
  std::vector<std::string> stale_key_builds = {};
  // This is an error if one of its entries lies in a shard that is known to be lost.
  Status lost_key_shard = OkStatus();
};

class WriteStage {
 public:
  enum class Next : uint8_t {
    kProceed,
    // The same attempt begins again.
    kEvaluateAgain,
    // A transaction that also sees `more_reads` takes the place of the attempt.
    kWiden,
  };

  virtual ~WriteStage() = default;

  virtual void BeforeAttempt(PendingUpdate& update) {}
  virtual bool Concerns(const StagedWrite& write) const { return false; }
  // May change the result, and must add what it reads to the result's reads. An error refuses the
  // update. It takes the place of the result, so the attempt validates it and a session keeps it.
  virtual Task<StatusOr<Next>> Apply(StagedWrite& write) { co_return Next::kProceed; }
  // Checks what no lock covers, in the same turn as the commit begins. After false, the update is
  // evaluated again. An error refuses it for now, and no session keeps that.
  virtual StatusOr<bool> StillHolds(const StagedWrite& write) { return true; }
  // Sees the final response, and may add to it. The result is gone by then.
  virtual Task<void> Finish(StagedWrite& write, StatusOr<proto::MutationResponse>* response) {
    co_return;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_WRITE_STAGE_H_
