// What sagas do in an erasure. Its compaction does not know which texts were deleted, and any saga
// may have a copy of one. So it removes the parameters, the id and the error messages of every saga
// that exists when it begins:
//
// 1. The triggers catch up, so that no earlier insert can start a saga afterwards.
// 2. It waits for the unfinished sagas, which need their parameters. After the timeout it fails and
//    counts them, or with `force` it cancels them and leaves their undos to an operator.
// 3. It strips the sagas that have ended.
//
// The later calls, which have no `blocked_timeout`, only let the triggers catch up again. Their
// cursors then lie beyond the versions that the replicas give up.
#ifndef QUADRAFT_NODE_SAGA_ERASURE_H_
#define QUADRAFT_NODE_SAGA_ERASURE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "node/feature/term_holder.h"
#include "node/saga/commands.h"

namespace quadraft::node::saga {

class Erasure {
 public:
  static constexpr Duration kPollInterval = milliseconds(200);
  // An erasure fails if more sagas than this are unfinished when it begins.
  static constexpr size_t kAwaitedMax = 1'000'000;
  // The most definitions that an error names, and the most sagas that one transaction strips.
  static constexpr size_t kNamedMax = 5, kBatchMax = 64;
  static constexpr int kAttemptsMax = 5;
  // A transaction deletes at most this many ended sagas. The compaction strips any further ones.
  static constexpr size_t kEndedMax = 100'000;

  Erasure(const FeatureContext& context, Catalog& catalog, SagaStore& store, Commands& commands)
      : context_(context), catalog_(catalog), store_(store), commands_(commands) {}

  // Adds the deletion of the ended sagas that name an erased term (saga_copies.cc). Returns Aborted
  // if a trigger or a saga is in the way. With `force`, such sagas are cancelled at once.
  Task<Status> AddTo(ErasureAttempt& attempt);
  Task<Status> BeforeCompaction(ErasureRequest request);

 private:
  // Lets the triggers of `datasets` start the sagas of all inserts so far. One that has not done so
  // by `until` makes this return Aborted, or with `force` loses its history.
  Task<Status> AdvanceTriggers(DatasetIds datasets, MonotonicTime until, bool force,
                               ReportLoss report_loss);
  Task<Status> AdvanceTrigger(const TriggerRecord& listed, MonotonicTime until, bool force,
                              ReportLoss report_loss);
  Task<Status> AwaitUnfinished(MonotonicTime until, bool force, ReportLoss report_loss);
  // Even if this fails, it reports the sagas that it has cancelled. A dry run only reports them.
  Task<Status> Cancel(std::vector<SagaRef> sagas, bool dry_run, ReportLoss report_loss);
  Task<Status> StripEnded();

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
  Commands& commands_;
};

Task<Status> EraseFromRestoredSagas(RestoredDataset& dataset);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_ERASURE_H_
