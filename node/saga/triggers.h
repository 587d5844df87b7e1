// Creates, drops and resumes triggers, runs those whose cursors lie in the shards that this node
// leads, and holds the versions that any trigger still needs.
#ifndef QUADRAFT_NODE_SAGA_TRIGGERS_H_
#define QUADRAFT_NODE_SAGA_TRIGGERS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/write_hints.h"
#include "node/saga/trigger.h"

namespace quadraft::node::saga {

class Triggers {
 public:
  // A trigger reads the changes at most this often, and at least that often, since a hint of a
  // write can be lost.
  static constexpr Duration kRoundInterval = milliseconds(20);
  static constexpr Duration kRoundIntervalMax = seconds(10);
  // A command that races with the trigger's own commits is tried this often.
  static constexpr int kAttemptsMax = 20;

  Triggers(const FeatureContext& context, Catalog& catalog, SagaStore& store);

  std::optional<Timestamp> HeldFrom() const;
  uint64_t started() const { return started_; }

  // Returns false if the same trigger exists already, and AlreadyExists if another has the name.
  // The trigger sees every insert that begins after this has returned.
  Task<StatusOr<bool>> Create(std::string name, std::string json, User by);
  Task<Status> Drop(std::string name, User by);
  // Lets the triggers that have lost their history go on from now. With `scan`, each trigger that
  // has missed inserts also starts a saga for every present match that has none.
  Task<Status> Resume(bool scan);

 private:
  std::vector<JobWork> ListWork();
  Task<StatusOr<Duration>> Round(JobRun& run);
  // Makes `trigger` begin at a fresh timestamp.
  Task<Status> BeginNow(TriggerRecord* trigger);
  Task<Status> ResumeOne(std::string dataset, std::string name, bool scan);

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
  WriteHints& hints_ = context_.services.Get<WriteHints>();
  uint64_t started_ = 0;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_TRIGGERS_H_
