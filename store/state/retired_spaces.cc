#include "store/state/retired_spaces.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

constexpr char kRetiredSpacesFormat = 1;

// The key is swept with its space.
std::string RetiredSpacesKey(SpaceId present) { return SpacePrefix(kNextRunKind, present) + 'r'; }

bool GetTimestampVarint(std::string_view* in, Timestamp* timestamp) {
  uint64_t value = 0;
  if (!GetVarint(in, &value)) return false;
  *timestamp = Timestamp(value);
  return true;
}

}  // namespace

void PutRetiredSpaces(SpaceId present, const RetiredSpaces& retired, KvBatch* batch) {
  if (retired.spaces.empty()) return batch->Delete(RetiredSpacesKey(present));
  std::string value(1, kRetiredSpacesFormat);
  for (const Timestamp at : {retired.oldest, retired.present_from, retired.present_horizon})
    PutVarint(&value, at.value());
  for (const RetiredSpace& space : retired.spaces) {
    PutFixed<SpaceId>(&value, space.space);
    PutVarint(&value, space.from.value());
    PutVarint(&value, space.until.value());
  }
  batch->Put(RetiredSpacesKey(present), value);
}

StatusOr<RetiredSpaces> ReadRetiredSpaces(const KvStore& kv, SpaceId present) {
  RetiredSpaces retired;
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(RetiredSpacesKey(present), &value));
  if (!found) return retired;
  std::string_view in = value;
  bool valid = in.starts_with(kRetiredSpacesFormat);
  if (valid) in.remove_prefix(1);
  for (Timestamp* const at : {&retired.oldest, &retired.present_from, &retired.present_horizon})
    valid = valid && GetTimestampVarint(&in, at);
  for (Timestamp last; valid && !in.empty();) {
    RetiredSpace& space = retired.spaces.emplace_back();
    valid = GetFixed(&in, &space.space) && GetTimestampVarint(&in, &space.from) &&
            GetTimestampVarint(&in, &space.until) && space.space != present && space.until >= last;
    last = space.until;
  }
  if (!valid) return DataLoss("state: the retired spaces of space ", present, " are malformed");
  return retired;
}

}  // namespace quadraft::store
