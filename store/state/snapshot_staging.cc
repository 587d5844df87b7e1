#include "store/state/snapshot_staging.h"

#include <utility>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

constexpr char kFormat = 1;
constexpr char kTimestampedFormat = 2;
// Adding this to either format says that GraphMeta::literal_bytes follows, which a dense store keeps.
constexpr char kWithLiteralBytes = 2;
// This byte and GraphMeta::internal stand before the record if internal quads are staged.
constexpr char kInternalSum = 5;

StatusOr<SnapshotStaging> Decode(std::string_view bytes) {
  SnapshotStaging staging;
  uint64_t space = 0, on_state = 0;
  GraphMeta& meta = staging.meta;
  if (bytes.starts_with(kInternalSum)) {
    bytes.remove_prefix(1);
    if (!GetVarint(&bytes, &meta.internal.quads) || !GetFixed(&bytes, &meta.internal.digest.high) || !GetFixed(&bytes, &meta.internal.digest.low))
      return DataLoss("snapshot: malformed record");
  }
  if (bytes.empty() || bytes.front() < kFormat || bytes.front() > kTimestampedFormat + kWithLiteralBytes)
    return DataLoss("snapshot: malformed record");
  const bool with_literal_bytes = bytes.front() > kTimestampedFormat;
  staging.timestamped = bytes.front() == kTimestampedFormat + (with_literal_bytes ? kWithLiteralBytes : 0);
  bytes.remove_prefix(1);
  if (with_literal_bytes && !GetVarint(&bytes, &meta.literal_bytes)) return DataLoss("snapshot: malformed record");
  if (!GetVarint(&bytes, &space) || !GetVarint(&bytes, &on_state) || !GetVarint(&bytes, &meta.quad_count) ||
      !GetFixed(&bytes, &meta.digest.high) || !GetFixed(&bytes, &meta.digest.low)) {
    return DataLoss("snapshot: malformed record");
  }
  meta.space = static_cast<SpaceId>(space);
  if (on_state != 0) staging.on_state = LogIndex(on_state);
  uint64_t horizon = 0;
  if (staging.timestamped && !GetVarint(&bytes, &horizon)) return DataLoss("snapshot: malformed record");
  meta.horizon = Timestamp(horizon);
  QR_ASSIGN_OR_RETURN(staging.base, staging.timestamped ? DecodeTimestampedBase(bytes) : DecodeSnapshotBase(bytes));
  return staging;
}

StatusOr<bool> HasKey(const KvStore& kv, const std::string& key) {
  std::string value;
  return kv.Get(key, &value);
}

// Its markers say so: who does not know staged runs sweeps what they mark.
StatusOr<bool> IsWhole(const KvStore& kv, GroupId group, const SnapshotStaging& staging,
                       const std::vector<RunId>& runs) {
  if (!staging.on_state) return HasKey(kv, OldSpaceKey(group, staging.meta.space));
  for (const RunId run : runs) {
    QR_ASSIGN_OR_RETURN(const bool marked, HasKey(kv, OldRunKey(group, staging.meta.space, run)));
    if (!marked) return false;
  }
  return true;
}

}  // namespace

std::string EncodeStaging(const SnapshotStaging& staging) {
  std::string out;
  if (const ContentSum& internal = staging.meta.internal; internal != ContentSum{}) {
    out.push_back(kInternalSum);
    PutVarint(&out, internal.quads);
    PutFixed<uint64_t>(&out, internal.digest.high);
    PutFixed<uint64_t>(&out, internal.digest.low);
  }
  out.push_back(staging.timestamped ? kTimestampedFormat : kFormat);
  if (staging.meta.literal_bytes != 0) {
    out.back() += kWithLiteralBytes;
    PutVarint(&out, staging.meta.literal_bytes);
  }
  PutVarint(&out, staging.meta.space);
  PutVarint(&out, staging.on_state ? staging.on_state->value() : 0);
  PutVarint(&out, staging.meta.quad_count);
  PutFixed<uint64_t>(&out, staging.meta.digest.high);
  PutFixed<uint64_t>(&out, staging.meta.digest.low);
  if (!staging.timestamped) return out + EncodeSnapshotBase(staging.base);
  PutVarint(&out, staging.meta.horizon.value());
  return out + EncodeTimestampedBase(staging.base);
}

StatusOr<std::optional<SnapshotStaging>> ReadStaging(KvStore& kv, GroupId group, const GraphMeta& meta,
                                                     Sweeper::Kept* kept) {
  std::string record;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(StagingKey(group), &record));
  std::vector<RunId> runs;  // Staged in the state's space.
  const std::string prefix = SpacePrefix(kStagedRunKind, meta.space);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    if (it->key().size() != prefix.size() + sizeof(RunId)) return DataLoss("snapshot: malformed key of a staged run");
    runs.push_back(LoadBigEndian32(it->key().data() + prefix.size()));
  }
  QR_RETURN_IF_ERROR(it->status());
  if (!found && runs.empty()) return std::optional<SnapshotStaging>();
  auto staging = Decode(record);
  bool usable = found && staging.ok() && (!staging->on_state || staging->meta.space == meta.space) &&
                !staging->PassedBy(meta.applied_index);
  if (usable) {
    QR_ASSIGN_OR_RETURN(usable, IsWhole(kv, group, *staging, runs));
  }
  if (usable) {
    if (!staging->on_state) kept->space = staging->meta.space;
    for (const RunId run : runs) kept->runs.insert({meta.space, run});
    return std::optional<SnapshotStaging>(*std::move(staging));
  }
  KvBatch batch;  // The markers have the rest swept.
  batch.Delete(StagingKey(group));
  for (const RunId run : runs) batch.Delete(StagedRunKey(meta.space, run));
  QR_RETURN_IF_ERROR(kv.Write(&batch, false));
  return std::optional<SnapshotStaging>();
}

}  // namespace quadraft::store
