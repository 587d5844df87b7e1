#include "store/companions/companion_keeper.h"

#include <utility>

#include "store/companions/companion_upkeep.h"

namespace quadraft::store {

std::shared_ptr<CompanionKeeper> CompanionKeeper::Of(KvStore& kv) {
  return *kv.Shared<CompanionKeeper>([&kv] { return std::make_shared<CompanionKeeper>(kv); });
}

CompanionKeeper::CompanionKeeper(KvStore& kv) : upkeep_(CompanionUpkeep::Start(kv)) {}
CompanionKeeper::~CompanionKeeper() = default;

void CompanionKeeper::SetIndexers(std::vector<std::shared_ptr<const search::Indexer>> indexers) {
  upkeep_->SetIndexers(std::move(indexers));
}

void CompanionKeeper::SetLimits(const CompanionLimits& limits) { upkeep_->SetLimits(limits); }

CompanionProgress CompanionKeeper::ProgressOf(const Hash128& fingerprint) const {
  return upkeep_->ProgressOf(fingerprint);
}

void CompanionKeeper::Verify(const Hash128& fingerprint, VerifyDone done) {
  upkeep_->Verify(fingerprint, std::move(done));
}

Status CompanionKeeper::Join(const void* state, Member member) {
  return upkeep_->Join(state, std::move(member));
}

void CompanionKeeper::Leave(const void* state) { upkeep_->Leave(state); }

std::shared_ptr<const CompanionCatalog> CompanionKeeper::catalog() {
  return upkeep_->ledger().Published();
}

uint64_t CompanionKeeper::Mark() const { return upkeep_->ledger().next_serial(); }

StatusOr<bool> CompanionKeeper::Purge(uint64_t mark) { return upkeep_->Purge(mark); }

}  // namespace quadraft::store
