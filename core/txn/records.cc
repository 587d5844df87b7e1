#include "core/txn/records.h"

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

constexpr char kFormat = 6;  // Of a payload: see the head of transaction.h.
constexpr char kSet = 1, kRemove = 2;
constexpr char kReplaces = 3;  // Before one of those: what it expects.

// Returns the name up to and with its first slash, or nothing if it has none.
std::string FolderOfRecord(const std::string& name) { return name.substr(0, name.find('/') + 1); }

}  // namespace

bool IsRecordChanges(std::string_view payload) { return payload.starts_with(kFormat); }

std::string EncodeRecordChanges(const std::vector<RecordChange>& changes) {
  std::string out(1, kFormat);
  for (const RecordChange& change : changes) {
    if (change.replaces) {
      out += kReplaces;
      PutFixed<uint64_t>(&out, change.replaces->high);
      PutFixed<uint64_t>(&out, change.replaces->low);
    }
    out += change.value ? kSet : kRemove;
    PutLengthPrefixed(&out, change.name);
    if (change.value) PutLengthPrefixed(&out, *change.value);
  }
  return out;
}

StatusOr<std::vector<RecordChange>> DecodeRecordChanges(std::string_view payload) {
  if (!IsRecordChanges(payload)) return DataLoss("records: unknown format");
  payload.remove_prefix(1);
  std::vector<RecordChange> changes;
  std::optional<Hash128> replaces;
  while (!payload.empty()) {
    const char kind = payload.front();
    payload.remove_prefix(1);
    if (kind == kReplaces && !replaces) {
      replaces.emplace();
      if (!GetFixed(&payload, &replaces->high) || !GetFixed(&payload, &replaces->low))
        return DataLoss("records: malformed changes");
      continue;
    }
    std::string_view name, value;
    if ((kind != kSet && kind != kRemove) || !GetLengthPrefixed(&payload, &name) ||
        (kind == kSet && !GetLengthPrefixed(&payload, &value))) {
      return DataLoss("records: malformed changes");
    }
    RecordChange& change = changes.emplace_back();
    change.name = name;
    if (kind == kSet) change.value = value;
    change.replaces = std::exchange(replaces, std::nullopt);
  }
  if (replaces) return DataLoss("records: malformed changes");
  return changes;
}

Status RecordTable::Apply(const std::vector<RecordChange>& changes) {
  size_t added = 0;
  for (const RecordChange& change : changes) {
    if (change.name.empty()) return InvalidArgument("a record without a name");
    if (change.replaces && *change.replaces != FingerprintOf(change.name))
      return Aborted("somebody else has changed ", change.name, " meanwhile");
    if (!change.value) continue;
    if (change.name.size() + change.value->size() > kRecordBytesMax) {
      return InvalidArgument("the value of ", change.name, " has ", change.value->size(),
                             " bytes; with its name it may have ", kRecordBytesMax);
    }
    added += !records_.contains(change.name);
  }
  if (records_.size() + added > kRecordsMax)
    return ResourceExhausted("the cluster keeps ", records_.size(), " records, and at most ",
                             kRecordsMax);
  for (const RecordChange& change : changes) {
    if (const auto old = records_.find(change.name); old != records_.end()) Remove(old);
    if (change.value) Add(change.name, *change.value);
  }
  return OkStatus();
}

const std::string* RecordTable::Find(std::string_view name) const {
  const auto found = records_.find(name);
  return found == records_.end() ? nullptr : &found->second;
}

RecordSummary RecordTable::SummaryOf(std::string_view folder) const {
  const auto found = folders_.find(folder);
  return found == folders_.end() ? RecordSummary() : found->second;
}

Hash128 RecordTable::FingerprintOf(std::string_view name) const {
  const std::string* const value = Find(name);
  return Fingerprint(value == nullptr ? std::string_view() : *value);
}

std::string RecordTable::Encode(const Records::value_type& record) {
  std::string out;
  PutLengthPrefixed(&out, record.first);
  return out.append(record.second);
}

Status RecordTable::Restore(std::string_view encoded) {
  std::string_view name;
  if (!GetLengthPrefixed(&encoded, &name) || name.empty()) return DataLoss("record: malformed");
  if (records_.contains(name)) return DataLoss("record ", name, " is there twice");
  Add(std::string(name), std::string(encoded));
  return OkStatus();
}

void RecordTable::Remove(Records::iterator record) {
  const Hash128 fingerprint = Fingerprint(Encode(*record));
  for (RecordSummary* const summary : {&summary_, &folders_[FolderOfRecord(record->first)]}) {
    summary->digest.Subtract(fingerprint);
    --summary->count;
  }
  changed_.insert(record->first);
  records_.erase(record);
}

void RecordTable::Add(std::string name, std::string value) {
  changed_.insert(name);
  const auto [record, fresh] = records_.emplace(std::move(name), std::move(value));
  const Hash128 fingerprint = Fingerprint(Encode(*record));
  for (RecordSummary* const summary : {&summary_, &folders_[FolderOfRecord(record->first)]}) {
    summary->digest.Add(fingerprint);
    ++summary->count;
  }
}

}  // namespace quadraft::txn
