#include "node/saga/driver.h"

#include <algorithm>
#include <vector>

#include "node/auth/access.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {

Driver::Driver(const FeatureContext& context, Catalog& catalog, SagaStore& store)
    : context_(context),
      catalog_(catalog),
      store_(store),
      commits_(context.env.executor(), kCommitsMax),
      calls_(context.env.executor(), kCallsMax),
      runner_parts_{context,
                    store,
                    commits_,
                    calls_,
                    services_,
                    counters_,
                    [this](const SagaRef& ref) { return MayDrive(ref); }},
      sweeper_(context, catalog, store),
      job_(context.jobs.Add({.name = "sagas",
                             .what = "finds the unfinished sagas",
                             .work = std::bind_front(&Driver::ListWork, this),
                             .step = std::bind_front(&Driver::Watch, this),
                             .retry_min = kBackoffMin,
                             .retry_max = Runner::kRepeatPauseMax})),
      steps_job_(context.jobs.Add({.name = "saga-steps",
                                   .what = "advances sagas",
                                   .work = [this] { return catalog_.DrivenShards(); },
                                   .step = std::bind_front(&Driver::ReportTrouble, this)})),
      wakeup_(context.env) {}

size_t Driver::stuck() const {
  return static_cast<size_t>(
      std::ranges::count_if(sagas_, [](const auto& one) { return one.second.stuck; }));
}

// The job also asks after one of its runs has ended, so this forgets the sagas of that shard.
std::vector<JobWork> Driver::ListWork() {
  const DatasetIds datasets = catalog_.running() ? catalog_.Datasets() : DatasetIds();
  const bool changed = std::exchange(datasets_, datasets) != datasets;
  // A shard may get a dataset's first saga before this node has heard of its definition.
  if (changed) std::ranges::for_each(led_, Rescan);
  if (std::erase_if(led_, [](const auto& led) { return led.expired(); }) > 0 || changed) {
    std::erase_if(observed_, [](const auto& one) { return one.second.expired(); });
    // An active runner stops by itself, or goes on if this node still leads the saga's bucket.
    std::erase_if(sagas_, [this](const auto& one) {
      return !one.second.active &&
             (one.second.shard.expired() || !catalog_.Exists(one.first.dataset));
    });
    std::erase_if(queue_, [this](const auto& one) { return !sagas_.contains(one.second); });
    wakeup_.Wake();
  }
  return catalog_.DrivenShards();
}

Task<StatusOr<Duration>> Driver::ReportTrouble(JobRun& run) {
  for (const auto& [ref, saga] : sagas_) {
    if (saga.runner->trouble().ok()) continue;
    const std::shared_ptr<Led> shard = saga.shard.lock();
    const StatusOr<std::string> dataset = context_.access.DatasetNameOf(ref.dataset);
    if (shard == nullptr || shard->run.group() != run.group() || !dataset.ok()) continue;
    // A subject ends with the name of its definition.
    const std::string name = ref.subject.substr(ref.subject.rfind(':') + 1);
    co_return Annotate(saga.runner->trouble(),
                       StrCat("a saga '", name, "' in the dataset ", *dataset, " cannot advance"));
  }
  co_return kUntilWoken;
}

Task<void> Driver::ActivateWhenDue() {
  while (true) {
    const bool may_begin = !queue_.empty() && active_ < kActiveMax;
    const MonotonicTime until = may_begin ? queue_.begin()->first : MonotonicTime::max();
    co_await wakeup_.Until(until);
    if (sagas_.size() <= kTrackedMax / 2 && std::exchange(overflowed_, false))
      std::ranges::for_each(led_, Rescan);
    while (!queue_.empty() && active_ < kActiveMax && queue_.begin()->first <= context_.Now()) {
      const SagaRef ref = queue_.begin()->second;
      Activate(ref, sagas_.at(ref));
    }
  }
}

void Driver::Observe(Shard& shard) {
  if (!std::exchange(observed_[shard.group()], shard.Pin()).expired()) return;
  shard.OnChange([this, &shard, alive = std::weak_ptr<bool>(alive_),
                  seen = shard.state().internal_content().digest]() mutable {
    if (alive.expired() || !shard.is_local()) return;
    const Hash128 digest = shard.state().internal_content().digest;
    if (std::exchange(seen, digest) != digest && shard.leads())
      job_.Wake(LeaderJobs::KeyOf(shard.group()));
  });
}

void Driver::Rescan(const std::weak_ptr<Led>& shard) {
  if (const std::shared_ptr<Led> led = shard.lock()) {
    led->rescan = true;
    led->run.Wake();
  }
}

// Some partitioners go by the predicate too, so a saga can pass to another shard when it gets
// stuck.
bool Driver::MayDrive(const SagaRef& ref) {
  if (!catalog_.running() || !catalog_.Exists(ref.dataset)) return false;
  const Shards& shards = context_.shards;
  const Shelf shelf = sagas_.at(ref).stuck ? Shelf::kStuck : Shelf::kOpen;
  const uint32_t bucket =
      shards.partitioner().BucketOf(rdf::Term::Iri(ref.subject), PredicateOf(shelf));
  return shards.OfBucket(bucket).shard->leads();
}

Task<StatusOr<Duration>> Driver::Watch(JobRun& run) {
  Shard& shard = *context_.shards.OfGroup(run.group());
  auto& led = run.State<std::shared_ptr<Led>>();
  if (led == nullptr) {
    led_.push_back(led = std::make_shared<Led>(Led{.run = run}));
    Observe(shard);
    if (!std::exchange(looping_, true)) context_.tasks.Spawn(ActivateWhenDue());
  }
  if (std::exchange(led->rescan, false)) led->read_until.reset();
  if (!led->read_until && shard.state().internal_content().quads == 0) co_return kUntilWoken;
  led->reading = true;
  const Status read = co_await Read(led, shard.buckets());
  led->reading = false;
  led->ended.clear();
  led->rescan |= OldestLeft(read).has_value();
  QR_CO_RETURN_IF_ERROR(read);
  sweeper_.WakeIfDue(run.key());
  co_await Sleep(context_.env.executor(), kReadInterval);
  co_return kUntilWoken;
}

Task<Status> Driver::Read(std::shared_ptr<Led> shard, BucketRange buckets) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  ChangesRequest request = StatesOn(datasets_, kUnfinishedShelves, now, buckets);
  if (!shard->run.goes_on()) co_return OkStatus();
  if (shard->read_until) {
    request.since = *shard->read_until;
    request.from_nothing = false;
    request.order = ChangeOrder::kNet;
  }
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty() || !shard->run.goes_on()) break;
    for (Toggle& toggle : toggles) Notice(shard, std::move(toggle), now);
  }
  shard->read_until = now;
  co_return OkStatus();
}

void Driver::Notice(const std::shared_ptr<Led>& shard, Toggle toggle, Timestamp at) {
  const SagaRef ref = SagaRef::Of(toggle.quad);
  auto found = sagas_.find(ref);
  const bool is_new = found == sagas_.end();
  if (is_new && (!toggle.added || shard->ended.contains(ref))) return;
  if (is_new && sagas_.size() >= kTrackedMax) {
    overflowed_ = true;
    return;
  }
  StatusOr<SagaState> state = StateIn(toggle.quad);
  if (!state.ok()) return context_.env.Log(LogLevel::kError, Message(state.status()));
  if (is_new) {
    found = sagas_.emplace(ref, Tracked()).first;
    found->second.runner = std::make_shared<Runner>(runner_parts_, ref);
  }
  Tracked& saga = found->second;
  if (toggle.added) {
    saga.shard = shard;
    saga.stuck = state->phase() == Phase::kStuck;
  }
  saga.runner->Notice(state->revision + (toggle.added ? 0 : 1));
  if (saga.active || !saga.runner->is_behind()) return;
  DefinitionPtr parsed = catalog_.Cached(state->definition_digest);
  if (toggle.added && parsed != nullptr && active_ < kActiveMax) {
    saga.runner->Offer({at, *std::move(state), std::move(toggle.quad), std::move(parsed)});
    return Activate(ref, saga);
  }
  Schedule(ref, saga, std::min(context_.Now(), saga.due.value_or(context_.Now())));
}

void Driver::Schedule(const SagaRef& ref, Tracked& saga, std::optional<MonotonicTime> due) {
  if (saga.due) queue_.erase({*saga.due, ref});
  saga.due = due;
  if (!due) return;
  queue_.emplace(*due, ref);
  wakeup_.Wake();
}

void Driver::Activate(const SagaRef& ref, Tracked& saga) {
  Schedule(ref, saga, std::nullopt);
  saga.active = true;
  ++active_;
  context_.tasks.Spawn(Drive(ref, saga.runner));
}

Task<void> Driver::Drive(SagaRef ref, std::shared_ptr<Runner> runner) {
  std::optional<MonotonicTime> due = co_await runner->Run();
  Tracked& saga = sagas_.at(ref);
  saga.active = false;
  if (active_-- == kActiveMax || overflowed_) wakeup_.Wake();
  const std::shared_ptr<Led> shard = saga.shard.lock();
  if (due && shard != nullptr) {
    if (!runner->trouble().ok()) steps_job_.Wake(shard->run.key());
    if (runner->is_behind()) due = context_.Now();
    if (*due != MonotonicTime::max()) Schedule(ref, saga, due);
    co_return;
  }
  // If this node still leads the shard, or sagas are resumed at once, a scan finds the saga again.
  if (!runner->has_ended()) Rescan(shard);
  if (runner->has_ended() && shard != nullptr && shard->reading) shard->ended.insert(ref);
  sagas_.erase(ref);
}

}  // namespace quadraft::node::saga
