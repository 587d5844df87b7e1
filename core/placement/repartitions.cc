#include "core/placement/repartitions.h"

#include <string>
#include <utility>

#include "core/placement/cuts.h"
#include "core/shard/partition_plan.h"

namespace quadraft::placement {
namespace {

// Applies `step` to a copy of the change, and keeps that unless it returns false.
template <typename Step>
Status TakeStep(uint64_t id, Directory* directory, Step step) {
  Repartition change = directory->repartition.value_or(Repartition());
  if (id == 0 || change.id != id || !step(change))
    return Aborted("change ", id, " of the partitioner has advanced or ended meanwhile");
  directory->repartition = std::move(change);
  return OkStatus();
}

void EndRepartition(bool done, int64_t unix_s, Directory* directory) {
  const Repartition change = std::exchange(directory->repartition, {}).value_or(Repartition());
  directory->last_repartition = {change.id, done, change.error, change.begun_unix_s, unix_s};
  if (!done) return;
  directory->generation = change.generation();
  directory->shards = change.targets;
}

}  // namespace

Status BeginRepartition(const std::vector<std::vector<NodeId>>& voters, int64_t unix_s,
                        Directory* directory) {
  if (directory->repartition) {
    return FailedPrecondition("change ", directory->repartition->id,
                              " of the partitioner is under way: wait for it, or end it with "
                              "`quadraft partition cancel`");
  }
  for (const ShardRow& row : directory->shards) {
    if (!row.cut) continue;
    return FailedPrecondition(DescribeCut(row),
                              " is under way: retry when `quadraft balance status` no longer "
                              "shows it");
  }
  Repartition change{.id = directory->next_move++, .begun_unix_s = unix_s};
  directory->next_shard = directory->NextShard().value();
  directory->next_group = directory->NextGroup().value();
  for (size_t i = 0; i < voters.size(); ++i) {
    change.targets.push_back({.id = ShardId(directory->next_shard++),
                              .group = GroupId(directory->next_group++),
                              .buckets = EvenBucketRange(i, voters.size()),
                              .voters = voters[i]});
  }
  directory->repartition = std::move(change);
  return OkStatus();
}

Status CancelRepartition(std::string_view error, Directory* directory) {
  if (!directory->repartition) return NotFound("no change of the partitioner is under way");
  Repartition& change = *directory->repartition;
  if (!std::exchange(change.cancelled, true))
    change.error = error.substr(0, kRepartitionErrorBytesMax);
  change.thawing = change.attempt != 0;
  return OkStatus();
}

Status SetRepartitionBase(uint64_t id, Timestamp base, Directory* directory) {
  return TakeStep(id, directory,
                  [base](Repartition& change) { return !std::exchange(change.base, base); });
}

Status BeginRepartitionAttempt(uint64_t id, Directory* directory) {
  return TakeStep(id, directory, [directory](Repartition& change) {
    if (change.cancelled || change.attempt != 0 || !change.base) return false;
    change.attempt = directory->next_move++;
    return true;
  });
}

Status AbandonRepartitionAttempt(uint64_t id, uint64_t attempt, Directory* directory) {
  return TakeStep(id, directory, [attempt](Repartition& change) {
    change.thawing = true;
    return attempt != 0 && change.attempt == attempt;
  });
}

Status EndRepartitionAttempt(uint64_t id, uint64_t attempt, Directory* directory) {
  return TakeStep(id, directory, [attempt](Repartition& change) {
    return std::exchange(change.attempt, 0) == attempt && std::exchange(change.thawing, false);
  });
}

Status DropRepartition(uint64_t id, int64_t unix_s, Directory* directory) {
  QR_RETURN_IF_ERROR(TakeStep(id, directory, [](const Repartition& change) {
    return change.cancelled && change.attempt == 0;
  }));
  EndRepartition(/*done=*/false, unix_s, directory);
  return OkStatus();
}

Status DecideRepartition(uint64_t id, const Seals& seals, int64_t unix_s, Directory* directory) {
  QR_RETURN_IF_ERROR(TakeStep(id, directory, [&seals](Repartition& change) {
    if (seals.attempt == 0 || change.attempt != seals.attempt || change.thawing ||
        seals.filled_at.size() != change.targets.size())
      return false;
    for (size_t i = 0; i < change.targets.size(); ++i)
      change.targets[i].filled_at = seals.filled_at[i];
    return true;
  }));
  directory->generation_after = seals.at;
  EndRepartition(/*done=*/true, unix_s, directory);
  return OkStatus();
}

}  // namespace quadraft::placement
