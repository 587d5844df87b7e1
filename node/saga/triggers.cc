#include "node/saga/triggers.h"

#include <algorithm>
#include <utility>

#include "node/auth/access.h"
#include "node/saga/owners.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {

Triggers::Triggers(const FeatureContext& context, Catalog& catalog, SagaStore& store)
    : context_(context), catalog_(catalog), store_(store) {
  context.jobs.Add({.name = "triggers",
                    .what = "starts the sagas of triggers",
                    .work = std::bind_front(&Triggers::ListWork, this),
                    .step = std::bind_front(&Triggers::Round, this),
                    .retry_min = kBackoffMin,
                    .retry_max = kRoundIntervalMax});
}

std::vector<JobWork> Triggers::ListWork() {
  std::vector<JobWork> work;
  if (!catalog_.running()) return work;
  // The job then shows why such a trigger does not run.
  for (const auto& [key, record] : catalog_.trigger_records()) {
    if (!record.ok()) work.push_back({key});
  }
  const Shards& shards = context_.shards;
  for (const TriggerRecord& trigger : catalog_.Triggers()) {
    if (HasLostHistory(trigger, catalog_)) continue;
    if (trigger.scan) hints_.Nudge();
    const uint32_t bucket =
        shards.partitioner().BucketOf(SubjectOfTrigger(trigger.name), InternalIri("cursor"));
    work.push_back({trigger.key(), shards.OfBucket(bucket).shard->group()});
  }
  return work;
}

Task<StatusOr<Duration>> Triggers::Round(JobRun& run) {
  Trigger& trigger = run.State<Trigger>(context_, catalog_, store_, run.key());
  co_await Sleep(context_.env.executor(), kRoundInterval);
  const uint64_t seen = hints_.count(), started = trigger.started();
  run.BeginPart(JobRun::kLongPartTime);
  const Status status = co_await trigger.CatchUp(/*renew=*/false);
  started_ += trigger.started() - started;
  QR_CO_RETURN_IF_ERROR(status);
  const Duration longest = std::min(kRoundIntervalMax, catalog_.holds().RenewInterval());
  run.WakeAfter(hints_.After(seen, context_.Now() + longest));
  co_return kUntilWoken;
}

std::optional<Timestamp> Triggers::HeldFrom() const {
  std::vector<HeldCursor> cursors;
  for (const TriggerRecord& trigger : catalog_.Triggers()) {
    if (!HasLostHistory(trigger, catalog_)) cursors.push_back(trigger.held());
  }
  return catalog_.holds().Oldest(cursors);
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
  QR_CO_ASSIGN_OR_RETURN(trigger.dataset, context_.access.DatasetIdOf(by));
  QR_CO_ASSIGN_OR_RETURN(trigger.owner, OwnerFor(by));
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kReadData));
  if (const StatusOr<TriggerRecord> other = catalog_.FindTrigger(trigger.dataset, name);
      !absl::IsNotFound(other.status())) {
    if (other.ok() && other->saga == trigger.saga && other->pattern == trigger.pattern &&
        IsOwner(by, other->owner))
      co_return false;
    co_return AlreadyExists("nothing was done: another trigger has this name; drop it first");
  }
  QR_CO_ASSIGN_OR_RETURN(const DefinitionVersion defined,
                         catalog_.Find(trigger.dataset, trigger.saga));
  const Status needs = CheckNeedsAtStart(defined.parsed->definition, trigger.Given());
  QR_CO_RETURN_IF_ERROR(
      Annotate(needs, "a trigger gives only $subject, $predicate, $object and a named $graph"));
  if (catalog_.Triggers().size() >= kTriggersMax)
    co_return AlreadyExists("the cluster has ", kTriggersMax, " triggers; drop one first");
  QR_CO_RETURN_IF_ERROR(co_await BeginNow(&trigger));
  QR_CO_RETURN_IF_ERROR(co_await catalog_.WriteTrigger(trigger));
  co_return true;
}

Task<Status> Triggers::Drop(std::string name, User by) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, context_.access.DatasetIdOf(by));
  Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const StatusOr<TriggerRecord> record = catalog_.FindTrigger(dataset, name);
    // The node that runs the trigger completes a drop that it sees.
    if (attempt > 0 && absl::IsNotFound(record.status())) co_return OkStatus();
    // Nothing says who owns such a trigger. No node can run it, so its cursor needs no mark.
    if (absl::IsDataLoss(record.status())) {
      QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kOperate));
      co_return co_await catalog_.RemoveUnreadableTrigger(dataset, name);
    }
    QR_CO_RETURN_IF_ERROR(record.status());
    QR_CO_RETURN_IF_ERROR(CheckMayChange(context_.access, by, record->owner));
    Trigger trigger(context_, catalog_, store_, record->key());
    status = co_await trigger.Drop();
    if (!absl::IsAborted(status) && !IsChangedRead(status) && !absl::IsNotFound(status)) break;
  }
  co_return status;
}

Task<Status> Triggers::Resume(bool scan) {
  const std::vector<TriggerRecord> triggers = catalog_.Triggers();
  for (const TriggerRecord& trigger : triggers) {
    Status status = co_await ResumeOne(trigger.dataset, trigger.name, scan);
    for (int attempt = 1; attempt < kAttemptsMax && absl::IsAborted(status); ++attempt)
      status = co_await ResumeOne(trigger.dataset, trigger.name, scan);
    if (!absl::IsNotFound(status)) QR_CO_RETURN_IF_ERROR(status);
  }
  co_return OkStatus();
}

Task<Status> Triggers::ResumeOne(std::string dataset, std::string name, bool scan) {
  QR_CO_RETURN_IF_ERROR(co_await catalog_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(TriggerRecord trigger, catalog_.FindTrigger(dataset, name));
  if (HasLostHistory(trigger, catalog_)) {
    QR_CO_RETURN_IF_ERROR(co_await BeginNow(&trigger));
    trigger.gap = true;
  } else if (!scan || !trigger.gap) {
    co_return OkStatus();
  }
  trigger.scan = scan;
  co_return co_await catalog_.WriteTrigger(trigger);
}

}  // namespace quadraft::node::saga
