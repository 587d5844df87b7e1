#include "node/saga/driver.h"

#include <algorithm>
#include <vector>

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
                    [this](const rdf::Term& subject) { return MayDrive(subject); }},
      sweeper_(context, catalog, store),
      job_(context.jobs.Add({.name = "sagas",
                             .what = "finds the unfinished sagas",
                             .work = std::bind_front(&Driver::ListWork, this),
                             .step = std::bind_front(&Driver::Watch, this),
                             .retry_min = kBackoffMin,
                             .retry_max = Runner::kRepeatPauseMax})),
      wakeup_(context.env) {}

size_t Driver::stuck() const {
  return static_cast<size_t>(
      std::ranges::count_if(sagas_, [](const auto& one) { return one.second.stuck; }));
}

// The job also asks after one of its runs has ended, so this forgets the sagas of that shard.
std::vector<JobWork> Driver::ListWork() {
  if (std::erase_if(led_, std::mem_fn(&std::weak_ptr<Led>::expired)) > 0) {
    std::erase_if(observed_, [](const auto& one) { return one.second.expired(); });
    // An active runner stops by itself, or goes on if this node still leads the saga's bucket.
    std::erase_if(sagas_,
                  [](const auto& one) { return !one.second.active && one.second.shard.expired(); });
    std::erase_if(queue_, [this](const auto& one) { return !sagas_.contains(one.second); });
    wakeup_.Wake();
  }
  return catalog_.DrivenShards();
}

Task<void> Driver::ActivateWhenDue() {
  while (true) {
    const bool may_begin = !queue_.empty() && active_ < kActiveMax;
    const MonotonicTime until = may_begin ? queue_.begin()->first : MonotonicTime::max();
    co_await wakeup_.Until(until);
    if (sagas_.size() <= kTrackedMax / 2 && std::exchange(overflowed_, false))
      std::ranges::for_each(led_, Rescan);
    while (!queue_.empty() && active_ < kActiveMax && queue_.begin()->first <= context_.Now()) {
      const std::string subject = queue_.begin()->second;
      Activate(subject, sagas_.at(subject));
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
bool Driver::MayDrive(const rdf::Term& subject) {
  if (!catalog_.running()) return false;
  const Shards& shards = context_.shards;
  const Shelf shelf = sagas_.at(subject.value).stuck ? Shelf::kStuck : Shelf::kOpen;
  return shards.OfBucket(shards.partitioner().BucketOf(subject, PredicateOf(shelf))).shard->leads();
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
  ChangesRequest request = StatesOn(kUnfinishedShelves, now, buckets);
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
  const std::string subject = toggle.quad.subject.value;
  auto found = sagas_.find(subject);
  const bool is_new = found == sagas_.end();
  if (is_new && (!toggle.added || shard->ended.contains(subject))) return;
  if (is_new && sagas_.size() >= kTrackedMax) {
    overflowed_ = true;
    return;
  }
  StatusOr<SagaState> state = DecodeState(toggle.quad.object.value);
  if (!state.ok()) return context_.env.Log(LogLevel::kError, Message(state.status()));
  if (is_new) {
    found = sagas_.emplace(subject, Tracked()).first;
    found->second.runner = std::make_shared<Runner>(runner_parts_, toggle.quad.subject);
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
    return Activate(subject, saga);
  }
  Schedule(subject, saga, std::min(context_.Now(), saga.due.value_or(context_.Now())));
}

void Driver::Schedule(const std::string& subject, Tracked& saga, std::optional<MonotonicTime> due) {
  if (saga.due) queue_.erase({*saga.due, subject});
  saga.due = due;
  if (!due) return;
  queue_.emplace(*due, subject);
  wakeup_.Wake();
}

void Driver::Activate(const std::string& subject, Tracked& saga) {
  Schedule(subject, saga, std::nullopt);
  saga.active = true;
  ++active_;
  context_.tasks.Spawn(Drive(subject, saga.runner));
}

Task<void> Driver::Drive(std::string subject, std::shared_ptr<Runner> runner) {
  std::optional<MonotonicTime> due = co_await runner->Run();
  Tracked& saga = sagas_.at(subject);
  saga.active = false;
  if (active_-- == kActiveMax || overflowed_) wakeup_.Wake();
  const std::shared_ptr<Led> shard = saga.shard.lock();
  if (due && shard != nullptr) {
    if (runner->is_behind()) due = context_.Now();
    if (*due != MonotonicTime::max()) Schedule(subject, saga, due);
    co_return;
  }
  // If this node still leads the shard, or sagas are resumed at once, a scan finds the saga again.
  if (!runner->has_ended()) Rescan(shard);
  if (runner->has_ended() && shard != nullptr && shard->reading) shard->ended.insert(subject);
  sagas_.erase(subject);
}

}  // namespace quadraft::node::saga
