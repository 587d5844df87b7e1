#include "node/feature/held_cursor.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/live_settings.h"
#include "node/shard/restore_mark.h"
#include "node/txn/marks.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

// The wall clock may step, so the node looks at its holds at least this often.
constexpr Duration kCursorHoldReview = seconds(600);

}  // namespace

CursorHolds::~CursorHolds() {
  if (timer_at_) context_.env.executor().Cancel(timer_);
}

Duration CursorHolds::Length() const { return seconds(context_.settings.Number("feed-hold")); }

Duration CursorHolds::RenewInterval() const { return std::min(kRenewIntervalMax, Length() / 4); }

Duration CursorHolds::AgeOf(const HeldCursor& cursor) const {
  return microseconds(std::max<int64_t>(context_.WallNow().unix_us - cursor.renewed.unix_us, 0));
}

// A renewal also replaces a time in the future, which would make the hold last too long.
bool CursorHolds::NeedsRenewal(const HeldCursor& cursor) const {
  const Duration age = microseconds(context_.WallNow().unix_us - cursor.renewed.unix_us);
  return std::max(age, -age) >= RenewInterval();
}

std::optional<Timestamp> CursorHolds::Oldest(std::span<const HeldCursor> cursors) {
  if (cursors.empty()) return std::nullopt;
  const Duration length = Length();
  std::optional<Timestamp> oldest;
  Duration review = kCursorHoldReview;
  for (const HeldCursor& cursor : cursors) {
    const Duration left = QR_MUTANT("hold-never-ends") ? length : length - AgeOf(cursor);
    if (left <= Duration(0)) continue;
    oldest = std::min(cursor.at, oldest.value_or(cursor.at));
    review = std::min(review, left + milliseconds(1));
  }
  const MonotonicTime at = context_.Now() + review;
  if (!oldest || (timer_at_ && *timer_at_ <= at)) return oldest;
  if (timer_at_) context_.env.executor().Cancel(timer_);
  timer_at_ = at;
  timer_ = context_.env.executor().RunAfter(review, [this] {
    timer_at_.reset();
    context_.holds_changed();
  });
  return oldest;
}

}  // namespace quadraft::node
