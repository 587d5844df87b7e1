#include "store/companions/companion_keeper.h"

#include <utility>

#include "store/kv/kv_store.h"

namespace quadraft::store {

std::shared_ptr<CompanionKeeper> CompanionKeeper::Of(KvStore& kv) {
  return *kv.Shared<CompanionKeeper>([&kv] { return std::make_shared<CompanionKeeper>(kv); });
}

CompanionKeeper::CompanionKeeper(KvStore&) {}
CompanionKeeper::~CompanionKeeper() = default;
void CompanionKeeper::SetIndexers(std::vector<std::shared_ptr<const search::Indexer>>) {}
void CompanionKeeper::SetLimits(const CompanionLimits&) {}
CompanionProgress CompanionKeeper::ProgressOf(const Hash128&) const { return {}; }
void CompanionKeeper::Verify(const Hash128&, VerifyDone done) {
  done(Unimplemented("this store keeps no companions"));
}
Status CompanionKeeper::Join(const void*, Member) { return OkStatus(); }
void CompanionKeeper::Leave(const void*) {}
std::shared_ptr<const CompanionCatalog> CompanionKeeper::catalog() { return nullptr; }
uint64_t CompanionKeeper::Mark() const { return 0; }
StatusOr<bool> CompanionKeeper::Purge(uint64_t) { return true; }

}  // namespace quadraft::store
