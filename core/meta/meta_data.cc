#include "core/meta/meta_data.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/strings.h"

namespace quadraft::meta {
namespace {

enum class Command : uint64_t { kFound = 1, kReserve = 2, kSeal = 3 };
// The second format has the same fields, and says that the timestamps are sealed.
constexpr uint64_t kFormat = 1, kSealedFormat = 2;

std::string Encode(Command command, uint64_t number) {
  std::string out;
  PutVarint(&out, static_cast<uint64_t>(command));
  PutVarint(&out, number);
  return out;
}

Status Damaged(std::string_view what) {
  return DataLoss("the map of the shards is damaged: ", what);
}

// Without gaps, each with a group of its own.
Status CheckRows(const std::vector<ShardRow>& rows) {
  uint32_t next = 0;
  for (const ShardRow& row : rows) {
    if (row.buckets.begin != next)
      return Damaged(StrCat("shard ", row.id, " begins at bucket ", row.buckets.begin));
    next = row.buckets.end;
  }
  return rows.empty() || next == kShardBucketCount
             ? OkStatus()
             : Damaged(StrCat("the last shard ends at bucket ", next));
}

}  // namespace

std::string EncodeFound(uint32_t shards) { return Encode(Command::kFound, shards); }
std::string EncodeReserve(uint64_t count) { return Encode(Command::kReserve, count); }

std::string EncodeSeal() { return Encode(Command::kSeal, 0); }

StatusOr<Timestamp> DecodeReserved(std::string_view result) {
  uint64_t value = 0;
  if (!GetVarint(&result, &value) || !result.empty())
    return Internal("an answer about timestamps of ", result.size(), " bytes too many");
  return Timestamp(value);
}

StatusOr<std::string> MetaData::Apply(std::string_view command) {
  uint64_t kind = 0, number = 0;
  if (!GetVarint(&command, &kind) || !GetVarint(&command, &number) || !command.empty()) {
    return InvalidArgument("an entry that is no command of the cluster's map");
  }
  std::string result;
  switch (static_cast<Command>(kind)) {
    case Command::kFound:
      if (number == 0 || number > kShardsMax)
        return InvalidArgument(number, " shards: 1 to ", kShardsMax, " can be");
      if (shards_.empty()) Found(static_cast<uint32_t>(number));
      return result;
    case Command::kSeal:
      sealed_ = true;
      PutVarint(&result, reserved_.value());
      return result;
    case Command::kReserve:
      if (sealed_) return FailedPrecondition("the system group allocates the timestamps now");
      if (number > UINT64_MAX - reserved_.value())
        return InvalidArgument("no timestamps are left above ", reserved_);
      reserved_ = Timestamp(reserved_.value() + number);
      PutVarint(&result, reserved_.value());
      return result;
  }
  return InvalidArgument("command ", kind, " of the cluster's map: a newer program has written it");
}

void MetaData::Found(uint32_t shards) {
  for (uint32_t i = 0; i < shards; ++i) {
    const auto bound = [shards](uint32_t part) {
      return static_cast<uint32_t>(uint64_t{kShardBucketCount} * part / shards);
    };
    const GroupId group = i == 0 ? kFirstGroup : GroupId(next_group_++);
    shards_.push_back(
        {.id = ShardId(next_shard_++), .group = group, .buckets = {bound(i), bound(i + 1)}});
  }
}

const ShardRow& MetaData::ShardOf(uint32_t bucket) const {
  QR_CHECK(bucket < kShardBucketCount && !shards_.empty())
      << "bucket " << bucket << " of " << shards_.size() << " shards";
  const auto behind = std::upper_bound(
      shards_.begin(), shards_.end(), bucket,
      [](uint32_t wanted, const ShardRow& row) { return wanted < row.buckets.begin; });
  return *std::prev(behind);
}

std::string MetaData::Encode() const {
  std::string out;
  for (const uint64_t number : {sealed_ ? kSealedFormat : kFormat, reserved_.value(), next_shard_,
                                next_group_, uint64_t{shards_.size()}})
    PutVarint(&out, number);
  for (const ShardRow& row : shards_) {
    for (const uint64_t number : {row.id.value(), row.group.value(), row.epoch})
      PutVarint(&out, number);
    PutBucketRange(&out, row.buckets);
  }
  return out;
}

StatusOr<MetaData> MetaData::Decode(std::string_view bytes) {
  uint64_t format = 0, reserved = 0, count = 0;
  if (!GetVarint(&bytes, &format)) return Damaged("it is empty");
  if (format != kFormat && format != kSealedFormat)
    return DataLoss("the map of the shards has format ", format, ", this program knows ",
                    kSealedFormat, ": start a newer one");
  MetaData data;
  if (!GetVarint(&bytes, &reserved) || !GetVarint(&bytes, &data.next_shard_) ||
      !GetVarint(&bytes, &data.next_group_) || !GetVarint(&bytes, &count) || count > kShardsMax) {
    return Damaged("it ends early");
  }
  data.reserved_ = Timestamp(reserved);
  data.sealed_ = format == kSealedFormat;
  for (uint64_t i = 0; i < count; ++i) {
    uint64_t id = 0, group = 0, epoch = 0;
    BucketRange buckets;
    if (!GetVarint(&bytes, &id) || !GetVarint(&bytes, &group) || !GetVarint(&bytes, &epoch) ||
        !GetBucketRange(&bytes, &buckets)) {
      return Damaged(StrCat("row ", i));
    }
    data.shards_.push_back(
        {.id = ShardId(id), .group = GroupId(group), .buckets = buckets, .epoch = epoch});
  }
  if (!bytes.empty()) return Damaged("it is too long");
  QR_RETURN_IF_ERROR(CheckRows(data.shards_));
  return data;
}

}  // namespace quadraft::meta
