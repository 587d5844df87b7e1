// Tells the one watcher of a store that its runs have changed. The watcher keeps data that is
// derived from runs (store/companions). All of this happens on the loop.
#ifndef QUADRAFT_STORE_RUNS_RUN_WATCHER_H_
#define QUADRAFT_STORE_RUNS_RUN_WATCHER_H_

#include <memory>
#include <span>

#include "store/kv/kv_store.h"
#include "store/runs/run.h"

namespace quadraft::store {

// The watcher registers itself by KvStore::Shared<RunWatcher>. It is called from inside other work,
// and so may only take note.
class RunWatcher {
 public:
  virtual ~RunWatcher() = default;

  // Some state has other stored runs now, or a sweep has taken the name of a run away.
  virtual void RunsChanged() = 0;
  // A merge has replaced `inputs` by `output`, which is null if no row was left.
  virtual void RunsMerged(std::span<const std::shared_ptr<const StoredRun>> inputs,
                          const StoredRun* output) = 0;

  // Returns null if the store has no watcher.
  static std::shared_ptr<RunWatcher> Of(KvStore& kv) {
    return *kv.Shared<RunWatcher>([] { return std::shared_ptr<RunWatcher>(); });
  }
  static void NoteChange(KvStore& kv) {
    if (const std::shared_ptr<RunWatcher> watcher = Of(kv)) watcher->RunsChanged();
  }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_WATCHER_H_
