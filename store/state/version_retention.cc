#include "store/state/version_retention.h"

#include <string>

#include "core/base/mutant.h"
#include "core/env/disk_room.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

// A state has few dead rows while they are at most an eighth of the live ones.
constexpr uint64_t kFewGonePart = 8;
// While a state has retired spaces, it looks at least this often whether the disk needs their room.
constexpr Duration kRetiredReviewInterval = seconds(10);

bool HasAmpleRoom(const KvStore& kv) { return RoomOn(kv.env().disk()) == DiskRoom::kAmple; }

}  // namespace

Timestamp VersionRetention::Needed() const {
  if (awaits_hold_) return Timestamp();
  const Timestamp held = held_.value_or(Timestamp(UINT64_MAX));
  return versions_.enabled() ? std::min(held, versions_.oldest_needed()) : held;
}

Timestamp VersionRetention::Droppable(Timestamp newest) const {
  const uint64_t applied = newest.value();
  // On a disk that is filling up, space matters more than old versions.
  if (!HasAmpleRoom(parts_.kv)) return Timestamp(applied);
  const uint64_t live = parts_.meta.quad_count;
  const bool few = parts_.index->stored_rows() <= live + live / kFewGonePart;
  const uint64_t kept = few ? std::max(count_, count_of_few_) : count_;
  return std::min(Timestamp(applied - std::min(applied, kept)), Needed());
}

void VersionRetention::KeepFor(Duration history) {
  if (history == versions_.length()) return;
  versions_.SetLength(history);
  if (versions_.enabled()) return Watch();
  ForgetExpiredSpaces();
  parts_.index->AllowDropBefore(Droppable(parts_.newest()), parts_.meta.quad_count);
}

void VersionRetention::Watch() {
  // A tool that opens a folder never calls HoldFrom, and may wait for all timers to end.
  const bool watches_spaces = !retired().empty() && !awaits_hold_;
  if ((!versions_.enabled() && !watches_spaces) || std::exchange(versions_watched_, true)) return;
  Duration pause = versions_.enabled() ? versions_.interval() : kRetiredReviewInterval;
  if (!retired().empty()) pause = std::min(pause, kRetiredReviewInterval);
  parts_.kv.env().executor().RunAfter(pause, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    versions_watched_ = false;
    if (parts_.failed.ok()) Review();
  });
}

void VersionRetention::Review() {
  const MonotonicTime now = parts_.kv.env().clock().Now();
  if (versions_.enabled()) versions_.Sample(now, parts_.newest());
  ForgetExpiredSpaces();
  if (!versions_.enabled()) return Watch();
  // Merging all runs is expensive. It is considered again when the last version that was held has
  // become free, and under steady writes once in each length of the history.
  const bool all_free = versions_.oldest_needed() >= parts_.newest();
  const MonotonicTime last_review = dead_rows_reviewed_.value_or(now);
  const bool due = all_free || now - last_review >= versions_.length();
  const Timestamp droppable = Droppable(parts_.newest());
  const bool reviewed = due && parts_.index->ReviewDeadRows(droppable);
  dead_rows_reviewed_ = reviewed ? now : last_review;
  parts_.index->AllowDropBefore(droppable, parts_.meta.quad_count);
  if (!all_free || !reviewed || !retired().empty()) Watch();
}

void VersionRetention::HoldFrom(std::optional<Timestamp> held) {
  const bool first = std::exchange(awaits_hold_, false);
  const bool changed = std::exchange(held_, held) != held;
  if (!parts_.failed.ok()) return;
  // The caller may be about to set the length of the history as well.
  if (first) Watch();
  if (first && !held) return;
  if (!changed && (!held || HasAmpleRoom(parts_.kv))) return;
  ForgetExpiredSpaces();
  // A merge of all runs during the hold has kept dead rows. They are looked at again when the hold
  // has ended, or has passed all that was written before the last look.
  const Timestamp newest = parts_.newest(), droppable = Droppable(newest);
  if (held.value_or(newest) >= next_review_ && parts_.index->ReviewDeadRows(droppable))
    next_review_ = newest;
  parts_.index->AllowDropBefore(droppable, parts_.meta.quad_count);
  Watch();
}

Timestamp VersionRetention::oldest() const {
  if (retired().empty() || parts_.meta.horizon > retired_.present_horizon) return horizon();
  return std::max(retired_.oldest, parts_.index->horizon());
}

uint64_t VersionRetention::RetiredRows() const {
  uint64_t rows = 0;
  for (const RetiredSpace& space : retired()) rows += RowCountOf(*space.runs);
  return rows;
}

std::shared_ptr<const RunSet> VersionRetention::RunsBetween(Timestamp from, Timestamp to) const {
  RunSet runs = present_from() <= to ? *parts_.index->runs() : RunSet();
  for (const RetiredSpace& space : retired()) {
    if (space.from > to || space.until < from) continue;
    runs.stored.insert(runs.stored.end(), space.runs->stored.begin(), space.runs->stored.end());
  }
  return std::make_shared<const RunSet>(std::move(runs));
}

void VersionRetention::MakeLasting() {
  if (!std::exchange(lasting_, true) && !retired().empty() && parts_.failed.ok()) StoreRetired();
}

// A failure of the store is final, and the next write of the state reports it.
void VersionRetention::StoreRetired() {
  if (!lasting_) return;
  KvBatch batch;
  PutRetiredSpaces(parts_.meta.space, retired_, &batch);
  parts_.kv.Write(&batch, /*sync=*/false).IgnoreError();
}

Status VersionRetention::Load() {
  QR_ASSIGN_OR_RETURN(RetiredSpaces stored, ReadRetiredSpaces(parts_.kv, parts_.meta.space));
  if (stored.spaces.empty() || QR_MUTANT("restart-drops-emptied-history")) return OkStatus();
  lasting_ = true;
  return Open(std::move(stored));
}

Status VersionRetention::Open(RetiredSpaces retired) {
  for (RetiredSpace& space : retired.spaces) {
    std::string marker;
    QR_ASSIGN_OR_RETURN(const bool marked,
                        parts_.kv.Get(OldSpaceKey(parts_.group, space.space), &marker));
    if (!marked) return DataLoss("state: the retired space ", space.space, " is missing");
    QR_ASSIGN_OR_RETURN(space.runs, parts_.load_runs(space.space));
    parts_.sweeper.Keep(space.space);
  }
  SetRetired(std::move(retired));
  return OkStatus();
}

bool VersionRetention::WantsRetirement(Timestamp cleared_at) const {
  return std::max(Needed(), oldest()) < cleared_at && HasAmpleRoom(parts_.kv) &&
         // An earlier space still shows the graphs that such a late entry empties.
         !NeedsRetired(cleared_at);
}

RetiredSpaces VersionRetention::TakeRetiredWithPresent(Timestamp cleared_at, const GraphMeta& next,
                                                       KvBatch* batch) {
  const RetiredSpace present{parts_.meta.space, present_from(), cleared_at.Previous(),
                             parts_.index->runs()};
  const Timestamp from = oldest();
  RetiredSpaces all{std::exchange(retired_, {}).spaces, from, cleared_at, next.horizon};
  all.spaces.push_back(present);
  batch->Put(OldSpaceKey(parts_.group, present.space), {});
  if (lasting_) PutRetiredSpaces(next.space, all, batch);
  return all;
}

void VersionRetention::SetRetired(RetiredSpaces retired) {
  retired_ = std::move(retired);
  Watch();
}

// The heir finds them through the present space, so it can only take lasting ones.
Status VersionRetention::HandRetiredTo(GroupId heir, KvBatch* batch) {
  if (!lasting_) DropRetired();
  for (const RetiredSpace& space : std::exchange(retired_, {}).spaces) {
    batch->Delete(OldSpaceKey(parts_.group, space.space));
    batch->Put(OldSpaceKey(heir, space.space), {});
    QR_RETURN_IF_ERROR(parts_.sweeper.HandOver(space.space, heir, batch));
  }
  return OkStatus();
}

void VersionRetention::ForgetExpiredSpaces() {
  if (!retired().empty())
    HasAmpleRoom(parts_.kv) ? DropRetiredBefore(std::max(Needed(), oldest())) : DropRetired();
  parts_.rows_dropped();  // The rows of a retired space count once it is gone.
}

// The store must stop naming a space before its sweep begins.
void VersionRetention::DropRetiredBefore(Timestamp needed) {
  std::vector<RetiredSpace>& spaces = retired_.spaces;
  const auto kept = std::ranges::lower_bound(spaces, needed, {}, &RetiredSpace::until);
  if (kept == spaces.begin()) return;
  const std::vector<RetiredSpace> gone(spaces.begin(), kept);
  spaces.erase(spaces.begin(), kept);
  retired_.oldest = std::max(retired_.oldest, gone.back().until.Next());
  StoreRetired();
  for (const RetiredSpace& space : gone) parts_.sweeper.Add(space.space);
}

void VersionRetention::NoteLateWrite(Timestamp at) {
  if (at >= present_from()) return;
  retired_.present_from = at;
  StoreRetired();
}

}  // namespace quadraft::store
