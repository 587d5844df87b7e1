// The pieces in which one group's state travels to another replica: terms in full, no local ids
// (store/FORMAT.md).
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_H_

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term.h"
#include "core/txn/records.h"
#include "core/txn/session.h"
#include "core/txn/transaction_table.h"
#include "core/txn/write_set.h"
#include "store/state/side_table_id.h"
#include "store/state/snapshot_base.h"

namespace quadraft::store {

// The first chunk for who said what it has: what the others build upon.
struct SnapshotStart {
  // What the sender of a timestamped snapshot says about itself.
  struct Sender {
    BaseTimes times;
    Timestamp horizon;  // Parts that are sent whole have no versions below this.
  };
  BaseParts base;
  // If this is set, the base is timestamped and the quads come as SnapshotVersions.
  std::optional<Sender> timestamped = std::nullopt;
};

// What has changed since, in the order of places. All before `through` has been told with it.
struct SnapshotChanges {
  Place through = 0;
  txn::WriteSet writes;
};

// The timestamps of all rows of one quad above some timestamp, in ascending order. Equal ones cancel
// out for readers, but they are kept: a replica that has only the first must be told of the quad.
using Toggles = std::vector<uint64_t>;

// Takes the place of SnapshotChanges in a timestamped snapshot.
struct SnapshotVersions {
  // Its inserts are the quads that are there in the end, and its deletes those that are not.
  SnapshotChanges changes;
  Timestamp since;
  // The rows above `since`, for each of the deletes and each of the inserts.
  std::vector<Toggles> of_deletes, of_inserts;
};

// Some of the clients' sessions; only when there are any, behind all quads.
struct SnapshotSessions {
  std::vector<std::string> encoded;  // txn::SessionTable::Encode.
};

// What the log says of some transactions over several shards; likewise.
struct SnapshotTransactions {
  std::vector<std::string> encoded;  // txn::TransactionTable::Encode.
};

// Records that are no quads (core/txn/records.h); likewise.
struct SnapshotRecords {
  std::vector<std::string> encoded;  // txn::RecordTable::Encode.
};

// Some rows of any side table. Those of a core table are encoded, and so decoded, as one of the three kinds above.
struct SnapshotTableRows {
  SideTableId table = 0;
  std::vector<std::string> encoded;
};

// The last chunk: what the others must have come to.
struct SnapshotEnd {
  LogIndex index;
  RaftTerm term;
  uint64_t quad_count = 0;
  Hash128 digest;
  txn::SessionSummary sessions;
  txn::TransactionSummary transactions;
  txn::RecordSummary records;
  KeyedSummary keyed = {};
  friend bool operator==(const SnapshotEnd&, const SnapshotEnd&) = default;
};

struct SnapshotChunk {
  uint64_t number = 0;  // From 0, without gaps.
  // Quads alone: for who said nothing.
  std::variant<std::vector<rdf::Quad>, SnapshotStart, SnapshotChanges, SnapshotSessions, SnapshotTransactions, SnapshotRecords,
               SnapshotEnd, SnapshotVersions, SnapshotTableRows> content;
};

std::string EncodeSnapshotChunk(const SnapshotChunk& chunk);
StatusOr<SnapshotChunk> DecodeSnapshotChunk(std::string_view bytes);  // DataLoss: checksum or form.
// Returns the rows of whichever side table the chunk belongs to, or nullopt for another kind of chunk.
std::optional<SnapshotTableRows> TableRowsOf(SnapshotChunk chunk);

// A chunk of quads whose write set stays encoded. This is the form in which senders and receivers
// handle it; the alternatives of SnapshotChunk hold the same quads decoded.
struct QuadChunk {
  uint64_t number = 0;
  // It is absent in the oldest kind of chunk, which has inserts only and in any order.
  std::optional<Place> through = std::nullopt;
  // It is present in a timestamped snapshot only, and requires `through`.
  std::optional<Timestamp> since = std::nullopt;
  std::string_view writes = {};
  // With `since`, this has PutToggles of each delete and then of each insert.
  std::string_view toggles = {};
};
std::string EncodeQuadChunk(const QuadChunk& chunk);
// Returns views into `bytes`, or nullopt for a chunk of another kind. DataLoss means a wrong
// checksum or form; `writes` and `toggles` are not examined.
StatusOr<std::optional<QuadChunk>> ParseQuadChunk(std::string_view bytes);

// Both handle the toggles of one quad, which all lie above `since`. GetToggles replaces `toggles`,
// and returns false if the front of `in` is malformed.
void PutToggles(std::string* out, Timestamp since, std::span<const uint64_t> toggles);
bool GetToggles(std::string_view* in, Timestamp since, Toggles* toggles);

// What a chunk says of its stream, without its quads, which are not read.
struct ChunkOutline {
  std::optional<BaseParts> base;  // It begins the stream, which builds upon this.
  std::optional<Place> through;   // All before this place has been told with it.
  std::optional<SnapshotEnd> end;
};
StatusOr<ChunkOutline> OutlineOf(std::string_view chunk);  // DataLoss.

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_H_
