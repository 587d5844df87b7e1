#include "node/privacy/erasure_copies.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kErasureCopyRecords = "erasure/";
constexpr uint32_t kFormatsWithErasureCopies = 17;
// That is twice what one command erases, and a fifth of the records that a cluster may have.
constexpr size_t kErasureCopiesMax = 20'000;
// A repetition reaches further blank nodes through the links from these.
constexpr size_t kCopiedHashesMax = 64;
constexpr size_t kCopiesRemovedAtOnce = 500;

}  // namespace

Task<Status> CopyErasure(PrivacyStore& store, privacy::Erasure entry) {
  const Shards& shards = store.context().shards;
  // The erasure of another site comes again when this one rejoins after the recovery.
  if (shards.directory().shards.empty() || shards.system().formats() < kFormatsWithErasureCopies ||
      !entry.only_in.empty())
    co_return OkStatus();
  if (store.records().SummaryOf(kErasureCopyRecords).count >= kErasureCopiesMax)
    co_return ResourceExhausted(kErasureCopiesMax, " erasures wait for a compaction");
  entry.terms.resize(std::min(entry.terms.size(), kCopiedHashesMax));
  co_return co_await SetRecord(store.context(), StrCat(kErasureCopyRecords, entry.id.ToHex()),
                               privacy::EncodeErasure(entry));
}

StatusOr<privacy::ErasureList> LostErasures(const PrivacyStore& store,
                                            const privacy::ErasureList& list) {
  std::set<Hash128> listed;
  for (const privacy::Erasure& entry : list) listed.insert(entry.id);
  privacy::ErasureList lost;
  for (const std::string& name : ErasureCopiesIn(store.records())) {
    QR_ASSIGN_OR_RETURN(privacy::Erasure copy, privacy::DecodeErasure(*store.records().Find(name)));
    if (copy.cluster == store.cluster_id() && !listed.contains(copy.id))
      lost.push_back(std::move(copy));
  }
  return lost;
}

std::vector<std::string> ErasureCopiesIn(const txn::RecordTable& records) {
  std::vector<std::string> names;
  for (auto it = records.records().lower_bound(kErasureCopyRecords);
       it != records.records().end() && it->first.starts_with(kErasureCopyRecords); ++it)
    names.push_back(it->first);
  return names;
}

Task<Status> RemoveErasureCopies(PrivacyStore& store, std::vector<std::string> names) {
  while (!names.empty()) {
    std::vector<txn::RecordChange> changes;
    for (; !names.empty() && changes.size() < kCopiesRemovedAtOnce; names.pop_back())
      changes.push_back({std::move(names.back()), std::nullopt, std::nullopt});
    QR_CO_RETURN_IF_ERROR(
        co_await store.context().metadata.Change(std::move(changes), store.context().Deadline()));
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
