#include "store/runs/shared_runs.h"

#include <algorithm>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

// It follows the formats of ordinary runs (run.cc).
constexpr uint32_t kShareFormat = 5;

std::shared_ptr<const StoredRun> MakeShare(RunName name, uint64_t rows, RunShare share) {
  const StoredRun& whole = *share.whole;
  auto run = std::make_shared<StoredRun>();
  run->space = name.space;
  run->id = name.run;
  run->rows = rows;
  run->subjects = std::min(rows, whole.subjects);
  run->level = whole.level;
  run->horizon = whole.horizon;
  run->newest = whole.newest;
  run->packed = whole.packed;
  run->graph = whole.graph;
  run->filter_first = whole.filter_first;
  run->filter_whole = whole.filter_whole;
  run->share = std::make_unique<const RunShare>(std::move(share));
  return run;
}

}  // namespace

bool IsShareMeta(std::string_view bytes) {
  uint32_t format = 0;
  return GetFixed(&bytes, &format) && format == kShareFormat;
}

std::string EncodeShareMeta(const ShareMeta& meta) {
  std::string out;
  for (const uint32_t number :
       {kShareFormat, meta.whole.space, meta.whole.run, meta.buckets.begin, meta.buckets.end}) {
    PutFixed<uint32_t>(&out, number);
  }
  PutFixed<uint64_t>(&out, meta.rows);
  return out + meta.whole_meta;
}

StatusOr<ShareMeta> DecodeShareMeta(std::string_view bytes) {
  ShareMeta meta;
  uint32_t format = 0;
  if (!GetFixed(&bytes, &format) || !GetFixed(&bytes, &meta.whole.space) ||
      !GetFixed(&bytes, &meta.whole.run) || !GetFixed(&bytes, &meta.buckets.begin) ||
      !GetFixed(&bytes, &meta.buckets.end) || !GetFixed(&bytes, &meta.rows) ||
      format != kShareFormat || meta.whole.space == kDictionarySpace ||
      meta.whole.space == kDenseDictionarySpace || meta.whole.run == 0 ||
      meta.buckets.begin >= meta.buckets.end || meta.buckets.end > kShardBucketCount ||
      meta.rows == 0) {
    return DataLoss("index: malformed share of a run");
  }
  meta.whole_meta = bytes;
  return meta;
}

std::string EncodeHolders(const std::vector<RunName>& holders) {
  std::string out;
  for (const RunName& holder : holders) {
    PutFixed<uint32_t>(&out, holder.space);
    PutFixed<uint32_t>(&out, holder.run);
  }
  return out;
}

StatusOr<std::vector<RunName>> DecodeHolders(std::string_view bytes) {
  std::vector<RunName> holders;
  do {
    RunName holder;
    if (!GetFixed(&bytes, &holder.space) || !GetFixed(&bytes, &holder.run) ||
        (!holders.empty() && holder <= holders.back())) {
      return DataLoss("index: malformed holders of a shared run");
    }
    holders.push_back(holder);
  } while (!bytes.empty());
  return holders;
}

StatusOr<std::vector<RunName>> ReadHolders(const KvStore& kv, RunName whole) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(HoldersKey(whole.space, whole.run), &value));
  if (!found) return std::vector<RunName>();
  return DecodeHolders(value);
}

StatusOr<bool> IsNamed(const KvStore& kv, RunName run) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool held, kv.Get(HoldersKey(run.space, run.run), &value));
  if (held) return true;
  return kv.Get(RunKey(run.space, run.run), &value);
}

StatusOr<RunId> ReadNextRun(const KvStore& kv, SpaceId space) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(SpacePrefix(kNextRunKind, space), &value));
  if (!found) return RunId{1};
  if (value.size() != sizeof(RunId))
    return DataLoss("index: malformed number of the next run of space ", space);
  return LoadFixed<RunId>(value.data());
}

void PutNextRun(SpaceId space, RunId next, KvBatch* batch) {
  std::string value;
  PutFixed<RunId>(&value, next);
  batch->Put(SpacePrefix(kNextRunKind, space), value);
}

Status ShareChanges::Add(RunName share, const ShareMeta& meta) {
  batch_.Put(RunKey(share.space, share.run), EncodeShareMeta(meta));
  return SetHeld(meta.whole, share, /*held=*/true);
}

Status ShareChanges::Remove(RunName share, RunName whole) {
  batch_.Delete(RunKey(share.space, share.run));
  return SetHeld(whole, share, /*held=*/false);
}

Status ShareChanges::SetHeld(RunName whole, RunName share, bool held) {
  const auto [entry, is_new] = holders_.try_emplace(whole);
  std::vector<RunName>& holders = entry->second;
  if (is_new) {
    QR_ASSIGN_OR_RETURN(holders, ReadHolders(kv_, whole));
  }
  std::erase(holders, share);
  if (held) holders.insert(std::ranges::lower_bound(holders, share), share);
  const std::string key = HoldersKey(whole.space, whole.run);
  holders.empty() ? batch_.Delete(key) : batch_.Put(key, EncodeHolders(holders));
  return OkStatus();
}

void SharedRuns::Remember(const StoredRun& run) {
  std::erase_if(*loaded_, [](const auto& entry) { return entry.second.expired(); });
  const StoredRun& whole = run.whole();
  (*loaded_)[{whole.space, whole.id}] = whole.weak_from_this();
}

StatusOr<std::shared_ptr<const StoredRun>> SharedRuns::Load(const KvStore& kv, RunName share,
                                                            std::string_view meta,
                                                            const RunShape& shape) {
  const StatusOr<ShareMeta> decoded = DecodeShareMeta(meta);
  const std::string where = StrCat("run ", share.run, " of space ", share.space);
  if (!decoded.ok()) return Annotate(decoded.status(), where);
  const RunName name = decoded->whole;
  std::shared_ptr<const StoredRun> whole = (*loaded_)[name].lock();
  if (whole == nullptr) {
    QR_ASSIGN_OR_RETURN(whole, LoadRun(kv, name.space, name.run, decoded->whole_meta, shape));
    Remember(*whole);
  }
  if (decoded->rows > whole->rows)
    return DataLoss("index: ", where, " has more rows than the run that it shares");
  return MakeShare(share, decoded->rows, {std::move(whole), decoded->buckets, bucket_of_, nullptr});
}

std::shared_ptr<const StoredRun> SharedRuns::InSnapshot(
    const StoredRun& run, BucketRange buckets, uint64_t rows,
    std::shared_ptr<const KvSnapshot> snapshot) const {
  if (run.share != nullptr && run.share->snapshot != nullptr) snapshot = run.share->snapshot;
  return MakeShare({run.space, run.id}, rows,
                   {run.whole().shared_from_this(), buckets, bucket_of_, std::move(snapshot)});
}

}  // namespace quadraft::store
