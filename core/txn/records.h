// The cluster metadata: small named records that are not quads and that all nodes must agree on,
// such as the cluster's settings.
//
// A change is an entry in the log of the system shard. The records are part of that shard's state,
// beside the quads, and so go into the store, into snapshots and into backups. The payload of an
// entry is the byte 6 followed by the changes (store/FORMAT.md).
//
// Invariant: `summary` describes exactly the records in the table. Every replica refuses as a whole
// a change that would exceed kRecordsMax or kRecordBytesMax.
#ifndef QUADRAFT_CORE_TXN_RECORDS_H_
#define QUADRAFT_CORE_TXN_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"

namespace quadraft::txn {

inline constexpr size_t kRecordsMax = 100'000;
// The greatest size of one record's name and value together.
inline constexpr size_t kRecordBytesMax = 64u << 10;

struct RecordChange {
  std::string name;
  // Without a value, the change removes the record.
  std::optional<std::string> value;
  // The fingerprint that the current value must have, or that of "" if the record must not exist.
  // If it does not match, nothing is changed and the result is Aborted. Callers that read, modify
  // and write back a record set this.
  std::optional<Hash128> replaces = std::nullopt;
  friend bool operator==(const RecordChange&, const RecordChange&) = default;
};
bool IsRecordChanges(std::string_view payload);
std::string EncodeRecordChanges(const std::vector<RecordChange>& changes);
// Returns DataLoss if `payload` is malformed.
StatusOr<std::vector<RecordChange>> DecodeRecordChanges(std::string_view payload);

// Summarizes a table. All fields are zero if there are no records.
struct RecordSummary {
  uint64_t count = 0;
  // The sum of the fingerprints of all encoded records.
  Hash128 digest;
  friend bool operator==(const RecordSummary&, const RecordSummary&) = default;
};

class RecordTable {
 public:
  using Records = std::map<std::string, std::string, std::less<>>;

  // Applies all changes or none. The errors are InvalidArgument, ResourceExhausted and Aborted.
  Status Apply(const std::vector<RecordChange>& changes);

  // Returns null if there is no such record.
  const std::string* Find(std::string_view name) const;
  // Returns the value for RecordChange::replaces.
  Hash128 FingerprintOf(std::string_view name) const;
  const Records& records() const { return records_; }
  const RecordSummary& summary() const { return summary_; }
  // Summarizes the records whose names begin with `folder`, which ends at its only slash.
  RecordSummary SummaryOf(std::string_view folder) const;

  // ---- The interface for the store
  static std::string Encode(const Records::value_type& record);
  // Adds an encoded record, which then counts as changed. Returns DataLoss if it is malformed or
  // exists already.
  Status Restore(std::string_view encoded);
  // Returns the names of the records that were changed, added or removed since the last call.
  std::set<std::string> TakeChanged() { return std::exchange(changed_, {}); }

 private:
  void Remove(Records::iterator record);
  void Add(std::string name, std::string value);

  Records records_;
  RecordSummary summary_;
  std::map<std::string, RecordSummary, std::less<>> folders_;
  std::set<std::string> changed_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_RECORDS_H_
