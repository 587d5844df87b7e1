#include "core/placement/cuts.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::placement {
namespace {

StatusOr<ShardRow*> IdleRow(ShardId shard, Directory* directory) {
  const auto row = std::ranges::find(directory->shards, shard, &ShardRow::id);
  if (row == directory->shards.end())
    return NotFound("there is no shard ", shard, ": `quadraft shard list` shows the shards");
  if (directory->repartition) {
    return FailedPrecondition("the partitioner is being changed, which replaces shard ", shard,
                              ": retry when `quadraft partition status` shows that it has ended");
  }
  if (!row->cut && !row->move) return &*row;
  const std::string work = row->cut ? DescribeCut(*row) : StrCat("move ", row->move->id);
  return FailedPrecondition("shard ", shard, " is busy with ", work,
                            ": retry when `quadraft balance status` no longer shows it");
}

// The rows of a cut are neighbours.
template <typename Rows>
auto RowsOf(uint64_t id, Rows& rows) {
  const auto has_cut = [id](const ShardRow& row) { return row.cut && row.cut->id == id; };
  const auto first = std::ranges::find_if(rows, has_cut);
  return std::span(first, std::find_if_not(first, rows.end(), has_cut));
}

Status Overtaken(uint64_t id) { return Aborted("cut ", id, " has changed or ended meanwhile"); }

// Applies `change` to the cut in each of its rows, unless it returns false.
template <typename Change>
Status ChangeCut(uint64_t id, Directory* directory, Change change) {
  const std::span<ShardRow> rows = RowsOf(id, directory->shards);
  if (rows.empty()) return Overtaken(id);
  Cut cut = rows.front().cut.value_or(Cut());
  if (!change(cut)) return Overtaken(id);
  for (ShardRow& row : rows) row.cut = cut;
  return OkStatus();
}

// Returns the first of `these` that `others` lacks, or zero.
NodeId FirstOnlyIn(const std::vector<NodeId>& these, const ShardRow& others) {
  const auto found =
      std::ranges::find_if(these, [&](NodeId node) { return !others.HasVoter(node); });
  return found == these.end() ? NodeId() : *found;
}

bool CanFreeze(std::span<const ShardRow> rows) {
  return !rows.empty() && std::ranges::all_of(rows, [&](const ShardRow& row) {
    return !row.move && row.voters == rows.front().voters;
  });
}

}  // namespace

StatusOr<uint64_t> BeginSplit(ShardId shard, std::optional<uint32_t> bucket, Reason reason,
                              int64_t unix_s, Directory* directory) {
  QR_ASSIGN_OR_RETURN(ShardRow* const row, IdleRow(shard, directory));
  const auto [begin, end] = row->buckets;
  if (end - begin == 1) {
    return FailedPrecondition("shard ", shard, " has only bucket ", begin,
                              ", and a bucket cannot be split");
  }
  const uint32_t at = bucket.value_or(begin + (end - begin) / 2);
  if (at <= begin || at >= end) {
    return InvalidArgument(
        "bucket ", at, " does not divide shard ", shard, ", which has buckets ", begin, " to ",
        end - 1, ": name the first bucket of the upper half, from ", begin + 1, " to ", end - 1);
  }
  const uint64_t id = directory->next_move++;
  row->cut = Cut{.id = id, .bucket = at, .reason = reason, .begun_unix_s = unix_s};
  return id;
}

StatusOr<uint64_t> BeginMerge(ShardId one, ShardId other, Reason reason, int64_t unix_s,
                              Directory* directory) {
  if (one == other) return InvalidArgument("shard ", one, " cannot be merged with itself");
  QR_ASSIGN_OR_RETURN(ShardRow * lower, IdleRow(one, directory));
  QR_ASSIGN_OR_RETURN(ShardRow * upper, IdleRow(other, directory));
  if (upper < lower) std::swap(lower, upper);
  if (lower + 1 != upper) {
    return InvalidArgument("shards ", one, " and ", other,
                           " are not neighbours: the buckets of shard ", lower->id,
                           " are followed by those of shard ", (lower + 1)->id);
  }
  const uint64_t id = directory->next_move++;
  lower->cut = upper->cut = Cut{
      .id = id, .lower = lower->id, .upper = upper->id, .reason = reason, .begun_unix_s = unix_s};
  return id;
}

Status CancelCut(uint64_t id, Directory* directory) {
  const Status cancelled = ChangeCut(id, directory, [](Cut& cut) {
    cut.cancelled = true;
    cut.thawing = cut.attempt != 0;
    return true;
  });
  if (!cancelled.ok()) return NotFound("no split or merge ", id, " is under way");
  for (ShardRow& row : RowsOf(id, directory->shards)) {
    if (row.move && row.move->reason == Reason::kMerge) row.move->cancelled = true;
  }
  return OkStatus();
}

std::vector<const ShardRow*> SourcesOf(uint64_t id, const Directory& directory) {
  std::vector<const ShardRow*> sources;
  for (const ShardRow& row : RowsOf(id, directory.shards)) sources.push_back(&row);
  return sources;
}

std::vector<const ShardRow*> TargetsOf(uint64_t id, const Directory& directory) {
  std::vector<const ShardRow*> targets;
  for (const ShardRow& row : directory.shards) {
    if (row.origin && row.origin->cut == id) targets.push_back(&row);
  }
  return targets;
}

std::string DescribeCut(const ShardRow& row) {
  const Cut cut = row.cut.value_or(Cut());
  if (cut.is_split())
    return StrCat("split ", cut.id, " of shard ", row.id, " at bucket ", cut.bucket);
  return StrCat("merge ", cut.id, " of shards ", cut.lower, " and ", cut.upper);
}

Status BeginAligningMove(uint64_t id, int64_t unix_s, Directory* directory) {
  const std::span<ShardRow> rows = RowsOf(id, directory->shards);
  if (rows.size() != 2) return Overtaken(id);
  const ShardRow& lower = rows[0];
  ShardRow& upper = rows[1];
  const Cut cut = lower.cut.value_or(Cut());
  if (cut.cancelled || cut.attempt != 0 || lower.move || upper.move || lower.voters == upper.voters)
    return Overtaken(id);
  upper.move = Move{.id = directory->next_move++,
                    .from = FirstOnlyIn(upper.voters, lower),
                    .to = FirstOnlyIn(lower.voters, upper),
                    .reason = Reason::kMerge,
                    .begun_unix_s = unix_s};
  return OkStatus();
}

Status BeginAttempt(uint64_t id, Directory* directory) {
  if (!CanFreeze(RowsOf(id, directory->shards))) return Overtaken(id);
  return ChangeCut(id, directory, [directory](Cut& cut) {
    if (cut.cancelled || cut.attempt != 0) return false;
    cut.attempt = directory->next_move++;
    return true;
  });
}

Status AbandonAttempt(uint64_t id, uint64_t attempt, Directory* directory) {
  return ChangeCut(id, directory, [attempt](Cut& cut) {
    cut.thawing = true;
    return attempt != 0 && cut.attempt == attempt;
  });
}

Status EndAttempt(uint64_t id, uint64_t attempt, Directory* directory) {
  return ChangeCut(id, directory, [attempt](Cut& cut) {
    return std::exchange(cut.attempt, 0) == attempt && std::exchange(cut.thawing, false);
  });
}

Status DropCut(uint64_t id, Directory* directory) {
  QR_RETURN_IF_ERROR(ChangeCut(id, directory, [](const Cut& cut) { return cut.attempt == 0; }));
  for (ShardRow& row : RowsOf(id, directory->shards)) row.cut.reset();
  return OkStatus();
}

Status DecideCut(uint64_t id, uint64_t attempt, const std::vector<NodeId>& frozen_on,
                 int64_t unix_s, Directory* directory) {
  const std::span<ShardRow> sources = RowsOf(id, directory->shards);
  if (!CanFreeze(sources) || sources.front().voters != frozen_on) return Overtaken(id);
  const Cut cut = sources.front().cut.value_or(Cut());
  if (attempt == 0 || cut.attempt != attempt || cut.thawing) return Overtaken(id);

  Origin origin{.cut = id, .attempt = attempt, .reason = cut.reason, .unix_s = unix_s};
  uint64_t epoch = 0;
  for (const ShardRow& source : sources) {
    origin.sources.push_back({source.group, source.buckets});
    epoch = std::max(epoch, source.epoch);
  }
  // A merge may remove the highest id, which must not be given again.
  directory->next_shard = directory->NextShard().value();
  std::vector<ShardRow> targets = {
      {.id = sources.front().id,
       .group = directory->NextGroup(),
       .buckets = {sources.front().buckets.begin, sources.back().buckets.end},
       .epoch = epoch + 1,
       .voters = frozen_on,
       .origin = std::move(origin)}};
  if (cut.is_split()) {
    ShardRow upper = targets.front();
    upper.id = ShardId(directory->next_shard++);
    upper.group = GroupId(upper.group.value() + 1);
    upper.buckets.begin = targets.front().buckets.end = cut.bucket;
    targets.push_back(std::move(upper));
  }
  std::vector<ShardRow>& rows = directory->shards;
  const auto first = rows.begin() + (sources.data() - rows.data());
  rows.insert(rows.erase(first, first + std::ssize(sources)), targets.begin(), targets.end());
  return OkStatus();
}

}  // namespace quadraft::placement
