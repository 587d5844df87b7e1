#include "node/saga/triggers.h"

#include <algorithm>
#include <utility>

#include "node/auth/access.h"
#include "node/cluster/live_settings.h"
#include "node/feature/write_hints.h"
#include "node/saga/owners.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {

void Triggers::Review() {
  if (!catalog_.used()) return;
  const std::vector<TriggerRecord> triggers = catalog_.Triggers();
  for (const TriggerRecord& trigger : triggers) {
    if (IsMine(trigger.name) && running_.insert(trigger.name).second)
      context_.tasks.Spawn(Run(trigger.name));
  }
  if (std::ranges::any_of(triggers, &TriggerRecord::scan)) hints_.Nudge();
  if (!triggers.empty() && !std::exchange(awaits_expiry_, true))
    context_.tasks.Spawn(AwaitExpiry());
  expiry_.Wake();
}

bool Triggers::IsMine(const std::string& name) const {
  const StatusOr<TriggerRecord> trigger = catalog_.FindTrigger(name);
  if (!catalog_.running() || !trigger.ok() || HasLostHistory(*trigger, catalog_)) return false;
  const Shards& shards = context_.shards;
  const uint32_t bucket =
      shards.partitioner().BucketOf(SubjectOfTrigger(name), InternalIri("cursor"));
  return shards.OfBucket(bucket).shard->leads();
}

Task<void> Triggers::Run(std::string name) {
  Trigger trigger(context_, catalog_, store_, name);
  uint32_t failures = 0;
  while (true) {
    const Duration pause = failures == 0 ? kRoundInterval : Backoff(failures, kRoundIntervalMax);
    co_await Sleep(context_.env.executor(), pause);
    if (!IsMine(name)) break;
    const uint64_t seen = hints_.count(), started = trigger.started();
    const Status status = co_await trigger.CatchUp(/*renew=*/false);
    started_ += trigger.started() - started;
    failures = status.ok() ? 0 : failures + 1;
    const Duration hold = seconds(context_.settings.Number("feed-hold"));
    const MonotonicTime latest = context_.Now() + std::min(kRoundIntervalMax, hold / 4);
    if (status.ok()) co_await hints_.After(seen, latest);
  }
  running_.erase(name);
}

std::optional<WallTime> Triggers::HoldEnd(const TriggerRecord& trigger) const {
  const WallTime end = Later(trigger.renewed, seconds(context_.settings.Number("feed-hold")));
  if (HasLostHistory(trigger, catalog_) || end <= context_.WallNow()) return std::nullopt;
  return end;
}

std::optional<Timestamp> Triggers::HeldFrom() const {
  std::optional<Timestamp> oldest;
  for (const TriggerRecord& trigger : catalog_.Triggers()) {
    if (HoldEnd(trigger)) oldest = std::min(trigger.hold, oldest.value_or(trigger.hold));
  }
  return oldest;
}

Task<void> Triggers::AwaitExpiry() {
  std::optional<WallTime> first;
  do {
    const Duration left = first ? Between(context_.WallNow(), *first) : kRoundInterval;
    co_await expiry_.Until(context_.Now() + left);
    if (first && *first <= context_.WallNow()) context_.holds_changed();
    first.reset();
    for (const TriggerRecord& trigger : catalog_.Triggers()) {
      if (const auto end = HoldEnd(trigger)) first = std::min(*end, first.value_or(*end));
    }
  } while (first);
  awaits_expiry_ = false;
}

Task<Status> Triggers::BeginNow(TriggerRecord* trigger) {
  trigger->epoch = catalog_.epoch();
  QR_CO_ASSIGN_OR_RETURN(trigger->hold, co_await store_.Now());
  trigger->nonce = store_.NewNonce();
  trigger->renewed = context_.WallNow();
  trigger->lost = false;
  co_return OkStatus();
}

Task<StatusOr<bool>> Triggers::Create(std::string name, std::string json, User by) {
  QR_CO_RETURN_IF_ERROR(CheckName("trigger", name));
  QR_CO_ASSIGN_OR_RETURN(TriggerRecord trigger, ParseTrigger(json));
  trigger.name = name;
  QR_CO_ASSIGN_OR_RETURN(trigger.owner, OwnerFor(by));
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kReadData));
  if (const StatusOr<TriggerRecord> other = catalog_.FindTrigger(name); other.ok()) {
    if (other->saga == trigger.saga && other->pattern == trigger.pattern &&
        IsOwner(by, other->owner))
      co_return false;
    co_return AlreadyExists("nothing was done: another trigger has this name; drop it first");
  }
  QR_CO_ASSIGN_OR_RETURN(const DefinitionVersion defined, catalog_.Find(trigger.saga));
  Parameters given;
  for (const std::string_view part : kQuadParts) given.push_back({std::string(part), ""});
  // The default graph has no name.
  if (trigger.pattern.back() == "default") given.pop_back();
  const Status needs = CheckNeedsAtStart(defined.parsed->definition, given);
  QR_CO_RETURN_IF_ERROR(
      Annotate(needs, "a trigger gives only $subject, $predicate, $object and a named $graph"));
  if (catalog_.Triggers().size() >= kTriggersMax)
    co_return AlreadyExists("the cluster has ", kTriggersMax, " triggers; drop one first");
  QR_CO_RETURN_IF_ERROR(co_await BeginNow(&trigger));
  QR_CO_RETURN_IF_ERROR(co_await catalog_.WriteTrigger(std::move(trigger)));
  co_return true;
}

Task<Status> Triggers::Drop(std::string name, User by) {
  Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const StatusOr<TriggerRecord> record = catalog_.FindTrigger(name);
    // The node that runs the trigger completes a drop that it sees.
    if (attempt > 0 && absl::IsNotFound(record.status())) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(record.status());
    QR_CO_RETURN_IF_ERROR(CheckMayChange(context_.access, by, record->owner));
    Trigger trigger(context_, catalog_, store_, name);
    status = co_await trigger.Drop();
    if (!absl::IsAborted(status) && !IsChangedRead(status) && !absl::IsNotFound(status)) break;
  }
  co_return status;
}

Task<Status> Triggers::Resume(bool scan) {
  const std::vector<TriggerRecord> triggers = catalog_.Triggers();
  for (const TriggerRecord& trigger : triggers) {
    Status status = co_await ResumeOne(trigger.name, scan);
    for (int attempt = 1; attempt < kAttemptsMax && absl::IsAborted(status); ++attempt)
      status = co_await ResumeOne(trigger.name, scan);
    if (!absl::IsNotFound(status)) QR_CO_RETURN_IF_ERROR(status);
  }
  co_return OkStatus();
}

Task<Status> Triggers::ResumeOne(std::string name, bool scan) {
  QR_CO_RETURN_IF_ERROR(co_await catalog_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(TriggerRecord trigger, catalog_.FindTrigger(name));
  if (HasLostHistory(trigger, catalog_)) {
    QR_CO_RETURN_IF_ERROR(co_await BeginNow(&trigger));
    trigger.gap = true;
  } else if (!scan || !trigger.gap) {
    co_return OkStatus();
  }
  trigger.scan = scan;
  co_return co_await catalog_.WriteTrigger(std::move(trigger));
}

}  // namespace quadraft::node::saga
