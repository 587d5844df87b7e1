// Import, the entry by which a shard of a new partitioner takes quads from one of the old shards,
// its source (docs/adr/0050-repartitioning.md).
//
// A source sends rounds. A round has all toggles of the target's buckets between two timestamps, in
// one or more imports, and the first round may instead have the quads at the base. The last round
// is the seal, which also brings sessions and outcomes.
//
// Applying an import twice does no harm, so senders keep no state. The target's records hold a
// cursor for each source, by which every replica refuses alike what would leave a gap or undo a
// later round. The first entry of a client ends the imports for good.
#ifndef QUADRAFT_STORE_STATE_IMPORT_H_
#define QUADRAFT_STORE_STATE_IMPORT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/txn/records.h"

namespace quadraft::store {

struct Import {
  static constexpr char kFormat = 9;

  bool is_of_base() const { return since == Timestamp() && until == base; }

  GroupId source;
  // The target has no versions below this timestamp.
  Timestamp base;
  // The round has the toggles in (since, until], or the quads at `until` if that is the base.
  Timestamp since, until;
  // With this import, the round is complete for all lower buckets.
  uint32_t through = 0;
  bool ends_round = false;
  // These are the fields of a QuadChunk (snapshot_chunk.h). Both may be empty.
  std::string writes, toggles;
  // No row of the import is newer. In a seal, this is the source's newest write.
  Timestamp newest;

  // The rest is set only in a seal, for which the source is frozen under this attempt.
  uint64_t attempt = 0;
  Timestamp oldest_grant;
  uint64_t session_clock_ms = 0;
  // These are encoded rows of the two tables.
  std::vector<std::string> sessions, outcomes;

  friend bool operator==(const Import&, const Import&) = default;
};

inline bool IsImport(std::string_view payload) { return payload.starts_with(Import::kFormat); }
std::string EncodeImport(const Import& import);
// Returns DataLoss if `payload` is malformed.
StatusOr<Import> DecodeImport(std::string_view payload);

// What a target has of one source.
struct ImportCursor {
  // The target has all rows up to this timestamp.
  Timestamp complete;
  // The end of the newest round of which it has anything, and Import::through of that round.
  Timestamp until;
  uint32_t through = 0;
  // The attempt of the last complete seal, or zero.
  uint64_t sealed = 0;
};

// What a target knows about all of its sources.
struct ImportProgress {
  // Returns true between the first import and the first entry of a client.
  bool is_open() const { return last_index != LogIndex() && !ended; }

  // The index of the last import.
  LogIndex last_index;
  // The sessions and outcomes are from the seals of this attempt.
  uint64_t attempt = 0;
  bool ended = false;
};

ImportCursor ImportCursorIn(const txn::RecordTable& records, GroupId source);
ImportProgress ImportProgressIn(const txn::RecordTable& records);
// Returns the number of sources whose seal of `attempt` is complete.
size_t CountSeals(const txn::RecordTable& records, uint64_t attempt);

// Returns the source's cursor after the import, or Aborted if the import must be refused.
StatusOr<ImportCursor> JudgeImport(const Import& import, const txn::RecordTable& records);

txn::RecordChange RecordOfCursor(GroupId source, const ImportCursor& cursor);
txn::RecordChange RecordOfProgress(const ImportProgress& progress);
std::vector<txn::RecordChange> RemovalOfCursors(const txn::RecordTable& records);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_IMPORT_H_
