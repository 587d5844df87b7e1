// Knows every companion that the store has, decides which are still needed, and deletes the others.
//
// Invariants:
// 1. Every value in the store is counted by a head, which is written with it and deleted after it.
// 2. A finished companion stays while a cover has it. Its head says "unfinished" again before any
//    of its values is deleted, so a crash never leaves a visible companion with a part missing.
// 3. A run keeps its own cover while it is named (store/runs/shared_runs.h), in any space.
// 4. A space may reuse the number of a run after it is opened again. Review has hidden that run's
//    companions by then, because each state has it called when it opens.
//
// Use this class on the loop only. A failed write is final, as it is for the store.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_LEDGER_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_LEDGER_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "store/companions/companion_catalog.h"

namespace quadraft::store {

// A run inherits at most so many companions. With more, it is scanned until it has its own.
inline constexpr size_t kDonorsMax = 64;

class CompanionLedger {
 public:
  // `kv` outlives the ledger.
  explicit CompanionLedger(KvStore& kv) : kv_(kv) {}
  // Sets CompanionCatalog::on_damage, before any other call.
  void OnDamage(std::function<void(const Status&)> fn) { catalog_.on_damage = std::move(fn); }

  // Forgets all but the indexers. Load then reads the heads, and condemns the unfinished ones.
  void Unload();
  Status Load();

  void SetIndexers(Indexers indexers);
  bool knows_indexers() const { return knows_indexers_; }
  // Returns true if the store has no indexer and no key of a companion.
  bool empty() const {
    return catalog_.indexers.empty() && finished_.empty() && condemned_.empty();
  }
  const CompanionCatalog& catalog() const { return catalog_; }
  // Returns an immutable copy of the catalog, or null if that has nothing.
  std::shared_ptr<const CompanionCatalog> Published();
  uint64_t StoredBytes(const Hash128& fingerprint) const;

  CompanionName NewName(RunName run) { return {run, next_serial_++}; }
  uint64_t next_serial() const { return next_serial_; }
  // Makes a companion the cover of its run. Its finished head is in the store.
  void Add(const CompanionName& name, CompanionHead head);
  // Queues an unfinished companion for Sweep.
  void Condemn(const CompanionName& name, uint32_t values) { condemned_.push_back({name, values}); }
  // Lets the output of a merge inherit the covers of its inputs.
  void Bequeath(std::span<const std::shared_ptr<const StoredRun>> inputs, RunName output);
  // Drops the inherited covers that pass `test`. Their runs are then scanned, and analysed anew.
  void Disinherit(absl::FunctionRef<bool(const CoverKey&)> test);

  // Drops the covers that are damaged or whose run or indexer is gone, and condemns the companions
  // that no cover has. `live` has the whole runs that the open states read.
  Status Review(const std::set<RunName>& live);
  bool sweeps() const { return !condemned_.empty(); }
  // Deletes a slice of the condemned companions.
  Status Sweep();
  // Returns true if a companion with a serial below `mark` is condemned, or serves only heirs.
  bool HasLeftovers(uint64_t mark) const;

  Status Write(KvBatch* batch);
  const Status& failed() const { return failed_; }

 private:
  struct Condemned {
    CompanionName name;
    uint32_t values = 0;
  };

  StatusOr<uint32_t> CountValues(const CompanionName& name) const;
  StatusOr<bool> IsNeeded(const CoverKey& key, const CompanionCover& cover,
                          const std::set<RunName>& live) const;
  Status CondemnUncovered();

  KvStore& kv_;
  CompanionCatalog catalog_;
  // It is null after each change of catalog_.
  std::shared_ptr<const CompanionCatalog> published_;
  bool knows_indexers_ = false;
  // The key is the serial.
  std::map<uint64_t, std::shared_ptr<const StoredCompanion>> finished_;
  std::deque<Condemned> condemned_;
  uint64_t next_serial_ = 1;
  Status failed_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_LEDGER_H_
