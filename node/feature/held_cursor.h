// The setting `feed-hold`, for every feature that reads the changes from a stored position on.
//
//   std::optional<Timestamp> HeldFrom() override {
//     std::vector<HeldCursor> cursors;
//     for (const auto& [name, record] : all()) cursors.push_back({record.hold, record.renewed});
//     return holds_.Oldest(cursors);
//   }
//
// The feature keeps each cursor in a record, so every node holds the same versions. A hold ends by
// the wall clock, so a restart does not prolong it. Use this on the event loop only.
#ifndef QUADRAFT_NODE_FEATURE_HELD_CURSOR_H_
#define QUADRAFT_NODE_FEATURE_HELD_CURSOR_H_

#include <cstdint>
#include <optional>
#include <span>

#include "node/feature/context.h"
#include "node/query/epoch.h"

namespace quadraft::node {

// The replicas keep the versions from `at` on, until `feed-hold` after `renewed`.
struct HeldCursor {
  Timestamp at;
  WallTime renewed;
};

class CursorHolds {
 public:
  // Each renewal is an entry of the system group, so readers renew no more often than this, unless
  // `feed-hold` is short.
  static constexpr Duration kRenewIntervalMax = seconds(60);

  explicit CursorHolds(const FeatureContext& context) : context_(context) {}
  CursorHolds(const CursorHolds&) = delete;
  CursorHolds& operator=(const CursorHolds&) = delete;
  ~CursorHolds();

  // Returns `feed-hold`. Reading a setting may make the node call Service::HeldFrom.
  Duration Length() const;
  // A reader that renews this often may miss three renewals in a row.
  Duration RenewInterval() const;
  // This is zero for a time that another node's clock has put in the future.
  Duration AgeOf(const HeldCursor& cursor) const;
  bool NeedsRenewal(const HeldCursor& cursor) const;

  // Returns the oldest timestamp that is still held, and makes the node ask its services again when
  // a hold ends. The caller leaves out the cursors of other epochs.
  std::optional<Timestamp> Oldest(std::span<const HeldCursor> cursors);

 private:
  const FeatureContext& context_;
  // The timer for the end of the next hold, and its time.
  TimerId timer_;
  std::optional<MonotonicTime> timer_at_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_HELD_CURSOR_H_
