// Which stored companions serve which run. A view takes an immutable copy together with its
// snapshot, so a search finds its companions without a read.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_CATALOG_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_CATALOG_H_

#include <atomic>  // lint: allow determinism: queries on workers report damage
#include <functional>
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: queries on workers share the recent runs
#include <utility>
#include <vector>

#include "core/search/companion.h"
#include "store/companions/companion_format.h"
#include "store/runs/run.h"

namespace quadraft::store {

// A finished companion.
struct StoredCompanion {
  CompanionName name;
  CompanionHead head;
  uint64_t cache_owner = 0;
  // A reader on any thread sets this. The keeper then drops the companion.
  mutable std::atomic<bool> damaged = false;
};
using StoredCompanions = std::vector<std::shared_ptr<const StoredCompanion>>;

// The companions that serve one run for one index. Until a merged run has its own, it inherits
// those of the merge's inputs.
struct CompanionCover {
  StoredCompanions companions;
  bool inherited = false;
  // This is false if some input had no companion. Only a builder uses such a cover.
  bool complete = true;
};

// The name of a run that is no share, and the fingerprint of an indexer.
using CoverKey = std::pair<RunName, Hash128>;
inline RunName NameOfWhole(const StoredRun& run) { return {run.whole().space, run.whole().id}; }

using Indexers = std::vector<std::shared_ptr<const search::Indexer>>;

struct CompanionCatalog {
  std::map<CoverKey, CompanionCover> covers;
  Indexers indexers;
  // It guards RecentRun::companions of all runs of the store.
  std::shared_ptr<std::mutex> recent_mutex = std::make_shared<std::mutex>();
  // Any thread calls this after it has marked a companion as damaged.
  std::function<void(const Status& damage)> on_damage;

  // Both return null if there is none.
  const CompanionCover* CoverOf(const CoverKey& key) const {
    const auto found = covers.find(key);
    return found == covers.end() ? nullptr : &found->second;
  }
  std::shared_ptr<const search::Indexer> IndexerOf(const Hash128& fingerprint) const {
    for (const auto& indexer : indexers) {
      if (indexer->fingerprint() == fingerprint) return indexer;
    }
    return nullptr;
  }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_CATALOG_H_
