#include "store/state/snapshot_base.h"

#include <algorithm>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

constexpr char kFormat = 1;
constexpr char kTimestampedFormat = 2;

std::string EncodeBaseAs(char format, const BaseParts& base) {
  std::string out(1, format);
  PutVarint(&out, base.size());
  for (const BasePart& part : base) {
    for (const uint64_t value : {uint64_t{part.from}, part.version.value(), part.begun.value()})
      PutVarint(&out, value);
    if (format != kTimestampedFormat) continue;
    PutVarint(&out, part.times.resolved.value());
    PutVarint(&out, part.times.last.value());
  }
  return out;
}

StatusOr<BaseParts> DecodeBaseAs(char format, std::string_view bytes) {
  const auto malformed = [] { return InvalidArgument("snapshot: malformed base"); };
  uint64_t parts = 0;
  if (!bytes.starts_with(format)) return malformed();
  bytes.remove_prefix(1);
  if (!GetVarint(&bytes, &parts) || parts < 1 || parts > kBasePartsMax) return malformed();
  BaseParts base;
  for (; parts > 0; --parts) {
    uint64_t from = 0, version = 0, begun = 0;
    if (!GetVarint(&bytes, &from) || !GetVarint(&bytes, &version) || !GetVarint(&bytes, &begun)) return malformed();
    if (from >= kPlaceEnd || (base.empty() ? from != 0 : from <= base.back().from)) return malformed();
    if (version != 0 && begun != 0) return malformed();
    uint64_t resolved = 0, last = 0;
    if (format == kTimestampedFormat && (!GetVarint(&bytes, &resolved) || !GetVarint(&bytes, &last) || resolved > last))
      return malformed();
    base.push_back({static_cast<Place>(from), LogIndex(version), LogIndex(begun), {Timestamp(resolved), Timestamp(last)}});
  }
  if (!bytes.empty()) return malformed();
  return base;
}

}  // namespace

void AdvanceBase(BaseParts* base, Place through, LogIndex index) { AdvanceBase(base, through, index, {}); }

void AdvanceBase(BaseParts* base, Place through, LogIndex index, const BaseTimes& times) {
  const auto behind = std::find_if(base->begin(), base->end(),
                                   [through](const BasePart& part) { return part.from > through; });
  BasePart rest = *(behind - 1);
  // The oldest that may be there counts: what went since then is to be told.
  const bool same_place = rest.from == through && rest.begun != LogIndex();
  if (rest.version == LogIndex() && !same_place) {
    rest.begun = index;
    rest.times = times;
  }
  rest.from = through;
  BaseParts next;
  if (through > 0) next.push_back({.from = 0, .version = index, .times = times});
  if (through < kPlaceEnd) {
    next.push_back(rest);
    next.insert(next.end(), behind, base->end());
  }
  *base = std::move(next);
}

std::string EncodeSnapshotBase(const BaseParts& base) { return EncodeBaseAs(kFormat, base); }
StatusOr<BaseParts> DecodeSnapshotBase(std::string_view bytes) { return DecodeBaseAs(kFormat, bytes); }

std::string EncodeTimestampedBase(const BaseParts& base) { return EncodeBaseAs(kTimestampedFormat, base); }
StatusOr<BaseParts> DecodeTimestampedBase(std::string_view bytes) { return DecodeBaseAs(kTimestampedFormat, bytes); }

}  // namespace quadraft::store
