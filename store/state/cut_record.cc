#include "store/state/cut_record.h"

#include <utility>

#include "core/shard/bucket.h"
#include "core/txn/records.h"
#include "store/state/record_fields.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kFrozenWord = "frozen ", kThawedWord = "thawed ";
constexpr std::string_view kInternalWord = " internal ";

std::string EntryThatSets(const CutRecord& record) {
  return txn::EncodeRecordChanges(
      {{.name = std::string(kCutRecord), .value = EncodeCutRecord(record)}});
}

std::optional<CutRecord> ParseCutRecord(std::string_view value) {
  if (value.starts_with(kThawedWord)) {
    const auto attempt = ParseDecimals<1>(value.substr(kThawedWord.size()));
    if (!attempt) return std::nullopt;
    return CutRecord{.attempt = attempt->front()};
  }
  ContentSum internal;
  if (const size_t word = value.find(kInternalWord); word != std::string_view::npos) {
    const auto sum = ParseDecimals<3>(value.substr(word + kInternalWord.size()));
    if (!sum) return std::nullopt;
    internal = {.digest = {(*sum)[1], (*sum)[2]}, .quads = (*sum)[0]};
    value = value.substr(0, word);
  }
  if (!value.starts_with(kFrozenWord)) return std::nullopt;
  const auto numbers = ParseDecimals<6>(value.substr(kFrozenWord.size()));
  if (!numbers) return std::nullopt;
  const auto [attempt, bucket, quads, high, low, literal_bytes] = *numbers;
  if (bucket >= kShardBucketCount) return std::nullopt;
  const RangeSum upper{quads, {high, low}, literal_bytes, internal};
  const Frozen frozen{attempt, static_cast<uint32_t>(bucket), upper};
  return CutRecord{attempt, frozen};
}

}  // namespace

std::string EncodeFreeze(const Frozen& frozen) { return EntryThatSets({frozen.attempt, frozen}); }

std::string EncodeThaw(uint64_t attempt) { return EntryThatSets({.attempt = attempt}); }

std::string EncodeCutRecord(const CutRecord& record) {
  if (!record.frozen) return StrCat(kThawedWord, record.attempt);
  const RangeSum& upper = record.frozen->upper;
  std::string value =
      StrCat(kFrozenWord, record.attempt, " ", record.frozen->bucket, " ", upper.quads, " ",
             upper.digest.high, " ", upper.digest.low, " ", upper.literal_bytes);
  if (const ContentSum& internal = upper.internal; internal != ContentSum{})
    StrAppend(&value, kInternalWord, internal.quads, " ", internal.digest.high, " ",
              internal.digest.low);
  return value;
}

StatusOr<CutRecord> DecodeCutRecord(std::string_view value) {
  const std::optional<CutRecord> record = ParseCutRecord(value);
  if (!record || EncodeCutRecord(*record) != value)
    return DataLoss("the record ", kCutRecord, " is malformed");
  return *record;
}

StatusOr<CutRecord> CutRecordIn(const txn::RecordTable& records) {
  const std::string* const value = records.Find(kCutRecord);
  if (value == nullptr) return CutRecord();
  return DecodeCutRecord(*value);
}

}  // namespace quadraft::store
