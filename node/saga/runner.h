// Drives one saga: it commits its updates one after another, sends its calls side by side, and
// repeats what has failed.
//
// Nothing that a runner has in memory is needed for correctness. Another runner can take over from
// the stored state at any time, even while this one is still at work.
#ifndef QUADRAFT_NODE_SAGA_RUNNER_H_
#define QUADRAFT_NODE_SAGA_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/wakeup.h"
#include "node/saga/caller.h"
#include "node/saga/saga_store.h"
#include "node/saga/service_shares.h"
#include "node/saga/slots.h"
#include "node/saga/step_audit.h"
#include "node/saga/transitions.h"

namespace quadraft::node::saga {

struct Counters {
  uint64_t done = 0, undone = 0, calls = 0, call_failures = 0;
};

class Runner : public std::enable_shared_from_this<Runner> {
 public:
  // The first copy of a call gets this long to be answered, and each later one twice as long as the
  // one before. So a lost copy is repeated soon, and a slow service is still waited for.
  static constexpr Duration kFirstCopyTimeout = seconds(5);
  // The longest pause between two copies of a call, and after a failure of the cluster itself.
  static constexpr Duration kRepeatPauseMax = seconds(5);
  // An update fails once it has run into the step's timeout this often.
  static constexpr uint32_t kUpdateTimeoutsMax = 3;

  // The references must outlive every runner.
  struct Parts {
    const FeatureContext& context;
    SagaStore& store;
    // These bound the commits and the calls that the node's runners have under way.
    Slots& commits;
    Slots& calls;
    ServiceShares& services;
    Counters& counters;
    // Returns true while this node is to drive that saga.
    std::function<bool(const SagaRef&)> may_drive;
  };
  Runner(const Parts& parts, SagaRef ref);

  // Spares the next Run its first read.
  void Offer(StoredSaga saga) { saga_ = std::move(saga); }
  // Says that the stored state has at least this revision.
  void Notice(uint64_t revision);
  // Returns true if the runner has not seen the revision that it was told of.
  bool is_behind() const { return noticed_ > seen_; }

  // Works until the saga has to wait. Returns when to call it again, which may be never, or nullopt
  // if the saga has ended or this node may not drive it. In between, the runner keeps little
  // memory.
  Task<std::optional<MonotonicTime>> Run();
  bool has_ended() const { return ended_; }
  // Returns the last error while the cluster keeps the saga from advancing, and otherwise OK.
  const Status& trouble() const { return trouble_; }

 private:
  // One copy of a call. It has no result while it is under way.
  struct Copy {
    std::optional<CallResult> result;
    ServiceShares::Ticket ticket;
  };
  // What this runner has tried about the present work of one step.
  struct Attempts {
    Work work = Work::kNothing;
    uint32_t failures = 0;
    // How often in a row the service had too many open calls.
    uint32_t deferrals = 0;
    MonotonicTime next = MonotonicTime::min();
    // This runner has recorded the call, so no copy was sent before its own first one.
    bool recorded_here = false;
    // When this runner sent its first copy.
    std::optional<MonotonicTime> first_sent = std::nullopt;
    std::shared_ptr<Copy> copy = nullptr;
  };

  // Does one piece of work. Returns false if there is none now.
  Task<StatusOr<bool>> Turn();
  Task<Status> Reload();
  Task<Status> Act(size_t step);
  Task<Status> Begin(size_t step);
  Task<Status> Undo(size_t step);
  // Commits `next` with an effect, or else the failure of the step or of its undo.
  Task<Status> Apply(size_t step, SagaState next, Effect effect);
  Task<Status> Fail(size_t step, bool may_be_done, std::string error);
  Task<Status> Send(size_t step);
  Task<void> AwaitCopy(std::shared_ptr<Runner> self, size_t step, http::Request request,
                       Duration timeout, StepAudit audit);
  Task<Status> Settle(size_t step);
  Task<Status> Commit(SagaState next, Effect effect);

  Status CheckMayAct(const Action& action) const;
  const Step& StepAt(size_t step) const { return saga_->steps()->steps[step]; }
  const Action& ActionOf(size_t step) const;
  Duration TimeLeft(size_t step) const;
  bool has_open_copy() const;

  const Parts& parts_;
  const FeatureContext& context_;
  const SagaRef ref_;
  std::optional<StoredSaga> saga_;
  std::vector<Attempts> attempts_;
  uint64_t noticed_ = 0, seen_ = 0;
  bool ended_ = false;
  // How many turns in a row have failed for a reason that lies in the cluster.
  uint32_t troubles_ = 0;
  Status trouble_;
  // The earliest time at which the last turn found work.
  MonotonicTime due_;
  Wakeup wakeup_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_RUNNER_H_
