// A position in the stream of changes. A timestamp alone is not enough, because a recovery or a
// restore can lose updates that a consumer has seen. A cursor therefore also names an epoch, which
// is a hash of the cluster's id, its last recovery and its last restore.
//
//   const Cursor cursor{.at = now, .epoch = EpochOf(system.state().records())};
//   QR_ASSIGN_OR_RETURN(const Cursor again, Cursor::Parse(cursor.Text()));
//   QR_RETURN_IF_ERROR(CheckEpoch(again, system.state().records()));
#ifndef QUADRAFT_NODE_FEED_CURSOR_H_
#define QUADRAFT_NODE_FEED_CURSOR_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "node/feature/held_cursor.h"

namespace quadraft::node {

// The headers `id` and `prev` of a patch are this prefix followed by the text of a cursor.
inline constexpr std::string_view kCursorIriPrefix = "urn:quadraft:cursor:";

struct Cursor {
  // The consumer has all changes up to this timestamp, and none after it.
  Timestamp at;
  uint64_t epoch = 0;
  // A hash of the consumer's filter and read grants, or zero if it has neither.
  uint64_t scope = 0;

  // Returns the timestamp in decimal, the epoch, and any scope, with '-' between them.
  std::string Text() const;
  // Reads the result of Text, also after kCursorIriPrefix. The error is InvalidArgument.
  static StatusOr<Cursor> Parse(std::string_view text);
  friend bool operator==(const Cursor&, const Cursor&) = default;
};

// Returns an error with the HTTP status 410 if the cursor is of another epoch. A node that is
// behind may not know the cursor's epoch yet, so the caller freshens the system shard first.
Status CheckEpoch(const Cursor& cursor, const txn::RecordTable& records);

// Returns an error with the HTTP status 410, which tells a consumer to start again.
Status CursorGone(std::string_view why);
// Returns true for such an error, and for history that is gone.
bool IsCursorGone(const Status& status);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CURSOR_H_
