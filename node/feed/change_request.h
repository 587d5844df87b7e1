// The parameters of GET /changes.
#ifndef QUADRAFT_NODE_FEED_CHANGE_REQUEST_H_
#define QUADRAFT_NODE_FEED_CHANGE_REQUEST_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/env/time.h"
#include "core/http/message.h"
#include "node/feed/cursor.h"
#include "node/feed/filter.h"

namespace quadraft::node {

// Where a consumer or a named feed begins.
struct FeedStart {
  enum class Kind : uint8_t { kUnset, kNow, kInitial, kCursor, kTimestamp };
  Kind kind = Kind::kUnset;
  // kTimestamp uses only its timestamp.
  Cursor cursor;

  // Reads "now", a cursor, or a timestamp such as the log_index of an update.
  static StatusOr<FeedStart> Parse(std::string_view text);
  // Returns the cursor that this names. `present` is a fresh cursor with the consumer's scope, and
  // the result for kUnset, kNow and kInitial. A cursor of another epoch or scope gives a 410
  // status, and one from the future InvalidArgument.
  StatusOr<Cursor> Resolve(const Cursor& present, const txn::RecordTable& records,
                           std::string_view dataset_id = {}) const;
};

struct FeedRequest {
  static constexpr uint64_t kLimitDefault = 10'000, kLimitMax = 1'000'000;
  static constexpr uint64_t kWaitSecondsMax = 300;

  // The client accepts an event stream. Otherwise it gets one page.
  bool events = false;
  bool head_only = false;
  FeedStart start;
  // The start came from Last-Event-ID, and the request's own parameters may have initial=true.
  bool reconnects = false;
  bool asks_initial = false;
  FeedFilter filter;
  // The name of a named feed, or empty.
  std::string feed;
  // These two apply to a page: how long to wait for a change, and how many changes it may have.
  Duration wait{0};
  uint64_t limit = kLimitDefault;
  std::string accept;
  // Blank nodes are written as `<_:label>`.
  bool bracketed_blanks = false;

  // The errors have the HTTP status 400 or 406.
  static StatusOr<FeedRequest> Decode(const http::Request& request);
};

// Returns the 410 status for a cursor whose scope is not the consumer's.
Status ScopeChanged();
// Words history that is gone for a consumer, which must not skip it. Other statuses stay as they
// are.
Status AsFeedError(const Status& status);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CHANGE_REQUEST_H_
