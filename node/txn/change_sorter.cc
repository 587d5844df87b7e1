// The sort key of a toggle is the distance of its timestamp from `since`, followed by its ordinal.
// Its record is one byte that says whether the quad was added, and the four terms with their
// lengths.
#include "node/txn/change_sorter.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace quadraft::node {
namespace {

constexpr int kToggleOrdinalBits = 32;
constexpr uint64_t kTogglesOfPassMax = uint64_t{1} << kToggleOrdinalBits;
// One pass covers fewer timestamps than this.
constexpr uint64_t kTimestampsOfPassMax = uint64_t{1} << 31;
constexpr uint64_t kEndOfKeys = kTimestampsOfPassMax << kToggleOrdinalBits;

Status DecodeToggle(std::string_view record, Toggle* toggle) {
  toggle->added = record.front() != 0;
  record.remove_prefix(1);
  rdf::Quad& quad = toggle->quad;
  for (rdf::Term* const term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    std::string_view encoded;
    if (!GetLengthPrefixed(&record, &encoded)) return DataLoss("a sorted change is cut off");
    QR_ASSIGN_OR_RETURN(*term, rdf::DecodeTerm(encoded));
  }
  return OkStatus();
}

}  // namespace

ChangeSorter::ChangeSorter(const store::SnapshotSortOptions& options, Timestamp since,
                           Timestamp until)
    : since_(since), sorter_(options, 0, kEndOfKeys), complete_through_(until) {}

void ChangeSorter::Add(const std::vector<Toggle>& toggles) {
  std::string record;
  for (const Toggle& toggle : toggles) {
    first_ = std::min(toggle.at, first_.value_or(toggle.at));
    const uint64_t distance = toggle.at.value() - since_.value();
    const bool has_key = distance < kTimestampsOfPassMax && added_ < kTogglesOfPassMax;
    const uint64_t key = has_key ? distance << kToggleOrdinalBits | added_ : kEndOfKeys;
    if (!sorter_.Takes(key)) {
      complete_through_ = std::min(complete_through_, toggle.at.Previous());
      continue;
    }
    ++added_;
    record.assign(1, toggle.added ? 1 : 0);
    const rdf::Quad& quad = toggle.quad;
    for (const rdf::Term* const term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
      PutLengthPrefixed(&record, rdf::EncodeTerm(*term));
    sorter_.Add(key, record);
    while (sorter_.full()) sorter_.MakeRoom();
  }
}

Status ChangeSorter::Finish() {
  sorter_.Finish();
  end_at_finish_ = sorter_.end();
  const bool narrowed = end_at_finish_ != kEndOfKeys;
  if (narrowed) {
    const Timestamp incomplete(since_.value() + (end_at_finish_ >> kToggleOrdinalBits));
    complete_through_ = std::min(complete_through_, incomplete.Previous());
  }
  const bool first_is_near = first_ && first_->value() - since_.value() < kTimestampsOfPassMax;
  if (!first_is_near || complete_through_ >= first_) return OkStatus();
  return ResourceExhausted("the change at timestamp ", first_.value_or(since_),
                           " is too large to sort in memory, and this node's disk has no room for "
                           "it; make room, or ask another node");
}

StatusOr<std::vector<Toggle>> ChangeSorter::Next() {
  std::vector<Toggle> batch;
  for (size_t bytes = 0; bytes < kBatchBytes && !ended_;) {
    const std::optional<store::SnapshotSorter::Record> record = sorter_.Next();
    if (sorter_.end() != end_at_finish_)
      return Unavailable("the temporary file of the sorted changes could not be read");
    const Timestamp at(since_.value() + (record ? record->key >> kToggleOrdinalBits : 0));
    ended_ = !record || at > complete_through_;
    if (!record || ended_) break;
    bytes += record->bytes.size() + sizeof(Toggle);
    Toggle& toggle = batch.emplace_back();
    toggle.at = at;
    QR_RETURN_IF_ERROR(DecodeToggle(record->bytes, &toggle));
  }
  return batch;
}

}  // namespace quadraft::node
