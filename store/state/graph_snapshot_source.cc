// Decides what a snapshot of GraphState has to carry for a receiver. snapshot_reader.cc reads that
// out, and graph_snapshot.cc takes it in.
//
// A timestamped snapshot names every quad that has a row above some timestamp, with all of those
// rows. This is enough because of an invariant that the receiver then keeps as well: above its
// horizon a replica has every row that its entries wrote, including rows that cancel out. A sender
// that has applied at least as much as the receiver therefore knows each quad in which the
// two differ.
//
// The timestamps of a state that is not stamped are its indexes, so its receiver says its base as
// ever, and the sender alone decides whether the snapshot is timestamped.
#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/state/graph_state.h"
#include "store/state/range_reader.h"
#include "store/state/snapshot_reader.h"

namespace quadraft::store {
namespace {

// With these, the little data of a simulated run is spilled and takes several chunks to sort.
constexpr size_t kSmallSortBytes = 2048;
constexpr uint64_t kSmallWorkPerChunk = 1024;

// A cached block of terms takes two to three times its stored size.
bool TermsOutgrowCache(const KvStore& kv) {
  constexpr uint64_t kCachedPerStoredByte = 3;
  const uint64_t stored = kv.ApproximateBytes(PackedTermsKey(0), PackedTermsKey(UINT64_MAX));
  return stored * kCachedPerStoredByte > kv.cache()->capacity() || SIM_MAYBE("far-objects");
}

}  // namespace

BaseParts GraphState::OwnBase(bool timestamped) const {
  BasePart all{.from = 0, .version = meta_.applied_index};
  if (timestamped) {
    const bool takes_last = QR_MUTANT("base-is-last-not-resolved");
    all.times = {.resolved = takes_last ? newest() : tables_.transactions().resolved(),
                 .last = newest()};
  }
  return {all};
}

// Returns a timestamp above which all rows lie that were written after the part's index.
Timestamp GraphState::ChangesSince(const BasePart& part) const {
  const LogIndex index = std::max(part.version, part.begun);
  if (!options_.stamped) return Timestamp(index.value());
  // Without the first case, a load that was one write would be sent again after each interruption.
  return index >= no_late_write_after_ ? part.times.last : part.times.resolved;
}

// Returns `base` if a snapshot can build upon it and that is worth it, and NoBase() otherwise.
StatusOr<BaseParts> GraphState::UsableBase(BaseParts base, const SnapshotSource& source) const {
  // A grown state has no quads, and no rows that would tell the receiver to drop its own.
  const bool can_tell = !growth() && (!options_.stamped || source.timestamped);
  for (const BasePart& part : base) {
    const LogIndex index = std::max(part.version, part.begun);
    if (index > meta_.applied_index) {
      return Unavailable("the receiver is at ", index, ", the state here at ", meta_.applied_index);
    }
    if (index == LogIndex()) continue;
    if (!can_tell) return NoBase();
    // An import writes rows below the timestamps that the receiver takes for complete.
    if (index < hand_over_.imports().last_index && !QR_MUTANT("snapshot-misses-imports"))
      return NoBase();
    if (ChangesSince(part) >= horizon()) continue;
    SIM_SOMETIMES(true, "snapshot-base-too-old");
    return NoBase();
  }
  if (base.size() > 1 || base == NoBase()) return base;
  const BasePart& all = base.front();
  const LogIndex since(all.version == LogIndex() ? 0 : ChangesSince(all).value());
  QR_ASSIGN_OR_RETURN(const bool most, MostHasChanged(source, since));
  if (most) return NoBase();
  return base;
}

SnapshotSource GraphState::SourceNow(std::shared_ptr<StateStats> stats) const {
  SnapshotSource source = RowsNow(std::move(stats));
  tables_.CopyTo(&source);
  return source;
}

SnapshotSource GraphState::RowsNow(std::shared_ptr<StateStats> stats) const {
  SnapshotSource source{.meta = meta_,
                        .runs = index_->runs(),
                        .snapshot = kv_.Snapshot(),
                        .dictionary = terms_->dictionary(),
                        .stats = std::move(stats)};
  source.dense = source.dictionary->layout() == Layout::kDense;
  source.sort = {.memory_bytes = options_.snapshot_sort_bytes,
                 .disk = &kv_.env().disk(),
                 .file_number = kv_.env().random("snapshot/sort").Next(),
                 .sorts_far_terms = TermsOutgrowCache(kv_)};
  if (SIM_MAYBE("small-snapshot-sort")) {
    source.sort.memory_bytes = kSmallSortBytes;
    source.work_per_chunk = kSmallWorkPerChunk;
  }
  return source;
}

StatusOr<std::unique_ptr<replica::SnapshotReader>> GraphState::OpenSnapshot(std::string_view base) {
  QR_RETURN_IF_ERROR(failed_);
  auto told = options_.stamped ? DecodeTimestampedBase(base) : DecodeSnapshotBase(base);
  const bool allowed =
      options_.stamped ? UsesTimestampedSnapshots() : retention_.lasting() && !growth();
  if (!told.ok() || !allowed) return ReadOut(base, stats_);
  SnapshotSource source = SourceNow(stats_);
  const BaseTimes times = options_.stamped ? OwnBase(/*timestamped=*/true).front().times
                                           : BaseTimes{newest(), newest()};
  source.timestamped = {.times = times, .horizon = OldestKept()};
  source.retired = retention_.retired();
  QR_ASSIGN_OR_RETURN(BaseParts parts, UsableBase(*std::move(told), source));
  for (const BasePart& part : parts)
    source.since.push_back(part.version == LogIndex() ? OldestKept() : ChangesSince(part));
  return ReadSnapshot(std::move(source), std::move(parts), work_budget(),
                      {WorkKind::kSnapshot, group_});
}

StatusOr<std::unique_ptr<replica::SnapshotReader>> GraphState::OpenBackup(
    std::string_view base) const {
  return ReadOut(base, std::make_shared<StateStats>());
}

// Reads a snapshot without timestamps, which is the only kind that older programs and backups know.
StatusOr<std::unique_ptr<replica::SnapshotReader>> GraphState::ReadOut(
    std::string_view base, std::shared_ptr<StateStats> stats) const {
  QR_RETURN_IF_ERROR(failed_);
  SnapshotSource source = SourceNow(std::move(stats));
  // A backup has statistics of its own.
  const WorkAccount account{source.stats == stats_ ? WorkKind::kSnapshot : WorkKind::kBackup,
                            group_};
  if (base.empty() && !options_.stamped)
    return ReadSnapshot(std::move(source), std::nullopt, work_budget(), account);
  // A base that this program does not understand counts for nothing.
  QR_ASSIGN_OR_RETURN(BaseParts parts,
                      UsableBase(DecodeSnapshotBase(base).value_or(NoBase()), source));
  return ReadSnapshot(std::move(source), std::move(parts), work_budget(), account);
}

Timestamp GraphState::OldestKept() const { return retention_.oldest(); }

StatusOr<VersionSource> GraphState::VersionsBetween(Timestamp from, Timestamp to) const {
  QR_RETURN_IF_ERROR(failed_);
  SnapshotSource now = RowsNow(stats_);
  VersionSource source{.dictionary = std::move(now.dictionary),
                       .latest = {meta_.digest, meta_.quad_count},
                       .sort = now.sort,
                       .work_per_chunk = now.work_per_chunk,
                       .cache = kv_.cache(),
                       .partitioner = partitioner()};
  if (const Timestamp oldest = OldestKept(); from < oldest) {
    return FailedPrecondition("timestamp ", from, " is older than what is kept, from ", oldest,
                              " on");
  }
  for (const RetiredSpace& space : retention_.retired()) {
    if (space.until < from) continue;
    source.spaces.push_back({retention_.RunsBetween(from, space.until), now.snapshot, space.until});
    if (to <= space.until) return source;
    from = space.until.Next();
  }
  source.spaces.push_back({std::move(now.runs), std::move(now.snapshot), kEndOfTime});
  return source;
}

}  // namespace quadraft::store
