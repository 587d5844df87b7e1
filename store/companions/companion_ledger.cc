#include "store/companions/companion_ledger.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "store/companions/part_reader.h"
#include "store/runs/sweeper.h"

namespace quadraft::store {

void CompanionLedger::Unload() {
  catalog_.covers.clear();
  published_.reset();
  finished_.clear();
  condemned_.clear();
}

Status CompanionLedger::Load() {
  Unload();
  const std::string prefix(1, kCompanionHeadKind);
  const auto it = kv_.NewIterator(/*fill_cache=*/false);
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    QR_ASSIGN_OR_RETURN(const CompanionName name, DecodeCompanionHeadKey(it->key()));
    next_serial_ = std::max(next_serial_, name.serial + 1);
    StatusOr<CompanionHead> head = DecodeCompanionHead(it->value());
    if (!head.ok()) {
      kv_.env().Log(LogLevel::kWarning, StrCat("state: ", DescribeCompanion(name),
                                               " has a malformed head, and is dropped"));
      QR_ASSIGN_OR_RETURN(const uint32_t values, CountValues(name));
      Condemn(name, values);
    } else if (head->finished || QR_MUTANT("half-companion-visible")) {
      Add(name, *std::move(head));
    } else {
      Condemn(name, head->values);
    }
  }
  return it->status();
}

StatusOr<uint32_t> CompanionLedger::CountValues(const CompanionName& name) const {
  const std::string first = CompanionValueKey(name, 0), end = CompanionValueKey(name, UINT32_MAX);
  uint32_t values = 0;
  const auto it = kv_.NewIterator(/*fill_cache=*/false);
  for (it->Seek(first); it->Valid() && it->key() < end; it->Next()) {
    if (it->key().size() == first.size())
      values = LoadBigEndian32(it->key().data() + first.size() - sizeof(uint32_t)) + 1;
  }
  QR_RETURN_IF_ERROR(it->status());
  return values;
}

void CompanionLedger::SetIndexers(Indexers indexers) {
  catalog_.indexers = std::move(indexers);
  knows_indexers_ = true;
  published_.reset();
}

std::shared_ptr<const CompanionCatalog> CompanionLedger::Published() {
  if (published_ == nullptr && !(catalog_.indexers.empty() && catalog_.covers.empty()))
    published_ = std::make_shared<const CompanionCatalog>(catalog_);
  return published_;
}

uint64_t CompanionLedger::StoredBytes(const Hash128& fingerprint) const {
  uint64_t bytes = 0;
  for (const auto& [serial, companion] : finished_) {
    if (companion->head.fingerprint == fingerprint) bytes += companion->head.stored_bytes;
  }
  return bytes;
}

void CompanionLedger::Add(const CompanionName& name, CompanionHead head) {
  const auto companion = std::make_shared<StoredCompanion>();
  companion->name = name;
  companion->head = std::move(head);
  companion->cache_owner = kv_.cache()->NewOwner();
  finished_[name.serial] = companion;
  catalog_.covers[{name.run, companion->head.fingerprint}] = {.companions = {companion}};
  published_.reset();
}

void CompanionLedger::Bequeath(std::span<const std::shared_ptr<const StoredRun>> inputs,
                               RunName output) {
  std::map<Hash128, std::vector<const CompanionCover*>> of_inputs;
  for (const auto& input : inputs) {
    const RunName name = NameOfWhole(*input);
    for (auto cover = catalog_.covers.lower_bound({name, Hash128()});
         cover != catalog_.covers.end() && cover->first.first == name; ++cover) {
      of_inputs[cover->first.second].push_back(&cover->second);
    }
  }
  for (const auto& [fingerprint, covers] : of_inputs) {
    CompanionCover heir{.inherited = true, .complete = covers.size() == inputs.size()};
    for (const CompanionCover* const cover : covers) {
      heir.complete &= cover->complete;
      for (const auto& companion : cover->companions) {
        if (std::ranges::find(heir.companions, companion) == heir.companions.end())
          heir.companions.push_back(companion);
      }
    }
    if (heir.companions.size() > kDonorsMax) {
      std::ranges::stable_sort(heir.companions, std::greater(),
                               [](const auto& companion) { return companion->head.stored_bytes; });
      heir.companions.resize(kDonorsMax);
      heir.complete = false;
    }
    catalog_.covers[{output, fingerprint}] = std::move(heir);
    published_.reset();
  }
}

void CompanionLedger::Disinherit(absl::FunctionRef<bool(const CoverKey&)> test) {
  const auto goes = [test](const auto& entry) {
    return entry.second.inherited && test(entry.first);
  };
  if (std::erase_if(catalog_.covers, goes) > 0) published_.reset();
}

StatusOr<bool> CompanionLedger::IsNeeded(const CoverKey& key, const CompanionCover& cover,
                                         const std::set<RunName>& live) const {
  const auto& [run, fingerprint] = key;
  if (cover.companions.empty()) return false;
  if (knows_indexers_ && catalog_.IndexerOf(fingerprint) == nullptr) return false;
  if (std::string meta; !cover.inherited && QR_MUTANT("companion-swept-under-share"))
    return kv_.Get(RunKey(run.space, run.run), &meta);
  if (live.contains(run)) return true;
  return cover.inherited ? false : IsNamed(kv_, run);
}

Status CompanionLedger::Review(const std::set<RunName>& live) {
  QR_RETURN_IF_ERROR(failed_);
  const auto is_damaged = [](const auto& companion) { return companion->damaged.load(); };
  for (auto entry = catalog_.covers.begin(); entry != catalog_.covers.end();) {
    CompanionCover& cover = entry->second;
    if (std::erase_if(cover.companions, is_damaged) > 0) {
      cover.complete = false;
      published_.reset();
    }
    QR_ASSIGN_OR_RETURN(const bool needed, IsNeeded(entry->first, cover, live));
    if (!needed) published_.reset();
    entry = needed ? std::next(entry) : catalog_.covers.erase(entry);
  }
  return CondemnUncovered();
}

Status CompanionLedger::CondemnUncovered() {
  std::set<uint64_t> covered;
  for (const auto& [key, cover] : catalog_.covers) {
    for (const auto& companion : cover.companions) covered.insert(companion->name.serial);
  }
  KvBatch batch;
  for (const auto& [serial, companion] : finished_) {
    if (covered.contains(serial)) continue;
    const uint32_t values = companion->head.values;
    batch.Put(CompanionHeadKey(companion->name), EncodeCompanionHead({.values = values}));
    Condemn(companion->name, values);
  }
  std::erase_if(finished_,
                [&covered](const auto& entry) { return !covered.contains(entry.first); });
  return Write(&batch);
}

Status CompanionLedger::Sweep() {
  KvBatch batch;
  while (!condemned_.empty() && batch.count() < kSweptPerSlice) {
    Condemned& first = condemned_.front();
    if (first.values > 0) {
      batch.Delete(CompanionValueKey(first.name, --first.values));
    } else {
      batch.Delete(CompanionHeadKey(first.name));
      condemned_.pop_front();
    }
  }
  return Write(&batch);
}

bool CompanionLedger::HasLeftovers(uint64_t mark) const {
  for (const auto& [serial, companion] : finished_) {
    const CompanionCover* const own =
        catalog_.CoverOf({companion->name.run, companion->head.fingerprint});
    if (serial < mark && own == nullptr) return true;
  }
  return std::ranges::any_of(condemned_,
                             [mark](const Condemned& one) { return one.name.serial < mark; });
}

Status CompanionLedger::Write(KvBatch* batch) {
  if (failed_.ok() && batch->count() > 0) failed_ = kv_.Write(batch, /*sync=*/false);
  return failed_;
}

}  // namespace quadraft::store
