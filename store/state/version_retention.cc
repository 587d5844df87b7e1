#include "store/state/version_retention.h"

#include "core/env/disk_room.h"
#include "store/state/range_reader.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

// A state has few dead rows while they are at most an eighth of the live ones.
constexpr uint64_t kFewGonePart = 8;

}  // namespace

Timestamp VersionRetention::Droppable(Timestamp newest) const {
  const uint64_t applied = newest.value();
  // On a disk that is filling up, space matters more than old versions.
  if (RoomOn(parts_.kv.env().disk()) != DiskRoom::kAmple) return Timestamp(applied);
  const uint64_t live = parts_.meta.quad_count;
  const bool few = parts_.index->stored_rows() <= live + live / kFewGonePart;
  const uint64_t kept = few ? std::max(count_, count_of_few_) : count_;
  const Timestamp by_count =
      std::min(Timestamp(applied - std::min(applied, kept)), held_.value_or(newest));
  return versions_.enabled() ? std::min(by_count, versions_.oldest_needed()) : by_count;
}

void VersionRetention::KeepFor(Duration history) {
  if (history == versions_.length()) return;
  versions_.SetLength(history);
  if (versions_.enabled()) return Watch();
  retired_.clear();
  parts_.index->AllowDropBefore(Droppable(parts_.newest()), parts_.meta.quad_count);
}

void VersionRetention::Watch() {
  if (!versions_.enabled() || std::exchange(versions_watched_, true)) return;
  parts_.kv.env().executor().RunAfter(versions_.interval(),
                                      [this, alive = std::weak_ptr<bool>(alive_)] {
                                        if (alive.expired()) return;
                                        versions_watched_ = false;
                                        if (versions_.enabled() && parts_.failed.ok()) Review();
                                      });
}

void VersionRetention::Review() {
  const MonotonicTime now = parts_.kv.env().clock().Now();
  versions_.Sample(now, parts_.newest());
  if (RoomOn(parts_.kv.env().disk()) != DiskRoom::kAmple) retired_.clear();
  ForgetExpiredSpaces();
  // Merging all runs is expensive. It is considered again when the last version that was held has
  // become free, and under steady writes once in each length of the history.
  const bool all_free = versions_.oldest_needed() >= parts_.newest();
  const MonotonicTime last_review = dead_rows_reviewed_.value_or(now);
  const bool due = all_free || now - last_review >= versions_.length();
  const Timestamp droppable = Droppable(parts_.newest());
  const bool reviewed = due && parts_.index->ReviewDeadRows(droppable);
  dead_rows_reviewed_ = reviewed ? now : last_review;
  parts_.index->AllowDropBefore(droppable, parts_.meta.quad_count);
  if (!all_free || !reviewed || !retired_.empty()) Watch();
}

// A retired space does not get the rows of a late write, so it can only serve views before them.
void VersionRetention::NoteLateWrite(Timestamp at) {
  std::erase_if(retired_, [at](const RetiredSpace& space) { return at <= space.from; });
  for (RetiredSpace& space : retired_) space.until = std::min(space.until, at.Previous());
}

void VersionRetention::HoldFrom(std::optional<Timestamp> held) {
  if (std::exchange(held_, held) == held || !parts_.failed.ok()) return;
  ForgetExpiredSpaces();
  // A merge during the hold has kept dead rows. With a history, its own timer looks at them again.
  if (!held && !versions_.enabled()) parts_.index->ReviewDeadRows(Droppable(parts_.newest()));
  parts_.index->AllowDropBefore(Droppable(parts_.newest()), parts_.meta.quad_count);
  Watch();
}

void VersionRetention::ForgetExpiredSpaces() {
  const MonotonicTime now = parts_.kv.env().clock().Now();
  std::erase_if(retired_, [&](const RetiredSpace& space) {
    return space.expires <= now && held_.value_or(kEndOfTime) > space.until;
  });
  parts_.rows_dropped();  // The rows of a retired space count once it is gone.
}

std::vector<RetiredSpace> VersionRetention::TakeRetiredWithPresent(Timestamp cleared_at) {
  std::vector<RetiredSpace> retired = std::exchange(retired_, {});
  if ((!versions_.enabled() && !held_) || cleared_at <= horizon()) return retired;
  if (RoomOn(parts_.kv.env().disk()) != DiskRoom::kAmple) return retired;
  if (retired.size() == kRetiredSpacesMax) retired.erase(retired.begin());
  retired.push_back({.runs = parts_.index->runs(),
                     .snapshot = parts_.kv.Snapshot(),
                     .rows = parts_.index->stored_rows() + parts_.index->recent_rows(),
                     .from = horizon(),
                     .until = cleared_at.Previous(),
                     .expires = parts_.kv.env().clock().Now() + versions_.length()});
  return retired;
}

uint64_t VersionRetention::RetiredRows() const {
  uint64_t rows = 0;
  for (const RetiredSpace& space : retired_) rows += RowCountOf(*space.runs);
  return rows;
}

const RetiredSpace* VersionRetention::RetiredAt(Timestamp timestamp) const {
  for (const RetiredSpace& space : retired_) {
    if (timestamp >= space.from && timestamp <= space.until) return &space;
  }
  return nullptr;
}

Timestamp VersionRetention::AddRetiredBetween(Timestamp from, Timestamp to,
                                              VersionSource* source) const {
  Timestamp next = from;
  for (const RetiredSpace& space : retired_) {
    if (next > to || next < space.from || next > space.until) continue;
    source->spaces.push_back({space.runs, space.snapshot, space.until});
    next = space.until.Next();
  }
  return next;
}

}  // namespace quadraft::store
