#include "node/saga/driver.h"

#include <algorithm>
#include <vector>

#include "node/shard/shards.h"

namespace quadraft::node::saga {
namespace {

Hash128 InternalDigestOf(const Shard& shard) { return shard.state().internal_content().digest; }

}  // namespace

Driver::Driver(const Context& context, Catalog& catalog, SagaStore& store,
               std::function<void()> on_leading)
    : context_(context),
      catalog_(catalog),
      store_(store),
      on_leading_(std::move(on_leading)),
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
      wakeup_(context.env) {}

size_t Driver::stuck() const {
  return static_cast<size_t>(
      std::ranges::count_if(sagas_, [](const auto& one) { return one.second.stuck; }));
}

void Driver::Review() {
  if (!looping_ && !catalog_.used()) return;
  review_all_ = true;
  if (!std::exchange(looping_, true)) context_.tasks.Spawn(Loop());
  wakeup_.Wake();
}

Task<void> Driver::Loop() {
  while (true) {
    const bool may_begin = !queue_.empty() && active_ < kActiveMax;
    const MonotonicTime until = may_begin ? queue_.begin()->first : MonotonicTime::max();
    co_await wakeup_.Until(until);
    if (overflowed_ && sagas_.size() <= kTrackedMax / 2) {
      overflowed_ = false;
      for (const auto& [group, shard] : led_) shard->rescan = true;
      review_all_ = true;
    }
    if (std::exchange(review_all_, false)) {
      std::erase_if(observed_, [](const auto& one) { return one.second.expired(); });
      for (const auto& [group, shard] : led_) touched_.insert(group);
      for (const Shards::Part& part : context_.shards.all()) {
        Observe(*part.shard);
        if (part.shard->leads()) touched_.insert(part.shard->group());
      }
    }
    for (const GroupId group : std::exchange(touched_, {})) ReviewShard(group);
    while (!queue_.empty() && active_ < kActiveMax && queue_.begin()->first <= context_.Now()) {
      const std::string subject = queue_.begin()->second;
      Activate(subject, sagas_.at(subject));
    }
  }
}

void Driver::Observe(Shard& shard) {
  if (!observed_.emplace(shard.group(), shard.Pin()).second) return;
  shard.OnChange([this, &shard, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) OnApplied(shard);
  });
}

// A new leader applies an entry of its own term, so this also reports elections.
void Driver::OnApplied(const Shard& shard) {
  const auto led = led_.find(shard.group());
  const bool unchanged = led == led_.end() ? !shard.leads() || !catalog_.running()
                                           : shard.leads() && shard.term() == led->second->term &&
                                                 InternalDigestOf(shard) == led->second->digest;
  if (!unchanged && touched_.insert(shard.group()).second) wakeup_.Wake();
}

void Driver::ReviewShard(GroupId group) {
  const Shard* const shard = context_.shards.OfGroup(group);
  const bool leads = shard != nullptr && shard->leads() && shard->holds_data() &&
                     !shard->retired() && catalog_.running();
  if (const auto known = led_.find(group);
      known != led_.end() && (!leads || known->second->term != shard->term()))
    Forget(group);
  // The state may lack entries of earlier terms until the leader has applied one of its own.
  if (!leads || shard->state().applied_term() != shard->term()) return;
  std::shared_ptr<Led>& led = led_[group];
  if (led == nullptr) {
    led = std::make_shared<Led>();
    led->group = group;
    led->term = shard->term();
    led->buckets = shard->buckets();
    on_leading_();
  }
  const Hash128 digest = InternalDigestOf(*shard);
  const bool changed = std::exchange(led->digest, digest) != digest;
  led->is_empty = shard->state().internal_content().quads == 0;
  if (!changed && (!led->rescan || led->is_empty)) return;
  led->dirty = true;
  if (!std::exchange(led->reading, true)) context_.tasks.Spawn(Watch(led));
}

void Driver::Forget(GroupId group) {
  led_.erase(group);
  for (auto it = sagas_.begin(); it != sagas_.end();) {
    Tracked& saga = it->second;
    // An active runner stops by itself, or goes on if this node still leads the saga's bucket.
    if (saga.shard->group != group || saga.active) {
      ++it;
      continue;
    }
    Schedule(it->first, saga, std::nullopt);
    it = sagas_.erase(it);
  }
}

bool Driver::IsCurrent(const std::shared_ptr<Led>& shard) const {
  const auto found = led_.find(shard->group);
  return found != led_.end() && found->second == shard;
}

// Some partitioners go by the predicate too, so a saga can pass to another shard when it gets
// stuck.
bool Driver::MayDrive(const rdf::Term& subject) {
  if (!catalog_.running()) return false;
  const Shards& shards = context_.shards;
  const Shelf shelf = sagas_.at(subject.value).stuck ? Shelf::kStuck : Shelf::kOpen;
  return shards.OfBucket(shards.partitioner().BucketOf(subject, PredicateOf(shelf))).shard->leads();
}

Task<void> Driver::Watch(std::shared_ptr<Led> shard) {
  uint32_t failures = 0;
  while (IsCurrent(shard) && std::exchange(shard->dirty, false)) {
    const Status read = co_await Read(shard);
    failures = read.ok() ? 0 : failures + 1;
    if (!read.ok()) {
      shard->dirty = true;
      shard->rescan |= OldestLeft(read).has_value();
      // A leader that is cut off applies nothing, and so hears of its end in no other way.
      ReviewShard(shard->group);
    }
    const Duration pause = read.ok() ? kReadInterval : Backoff(failures, Runner::kRepeatPauseMax);
    co_await Sleep(context_.env.executor(), pause);
  }
  shard->reading = false;
  shard->ended.clear();
}

Task<Status> Driver::Read(std::shared_ptr<Led> shard) {
  shard->ended.clear();
  if (std::exchange(shard->rescan, false)) shard->read_until.reset();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  const std::optional<Timestamp> since = shard->read_until;
  ChangesRequest request{.since = since.value_or(Timestamp()),
                         .until = now,
                         .from_nothing = !since,
                         .patterns = {PatternOf(Shelf::kOpen), PatternOf(Shelf::kStuck)},
                         .first_bucket = shard->buckets.begin,
                         .end_bucket = shard->buckets.end,
                         .order = since ? ChangeOrder::kNet : ChangeOrder::kAny};
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty() || !IsCurrent(shard)) break;
    for (Toggle& toggle : toggles) Notice(shard, std::move(toggle), now);
  }
  shard->read_until = now;
  if (!shard->is_empty) sweeper_.SweepWithin(since ? kEndedKeptFor : Sweeper::kDelay);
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
  if (due && IsCurrent(saga.shard)) {
    if (runner->is_behind()) due = context_.Now();
    if (*due != MonotonicTime::max()) Schedule(subject, saga, due);
    co_return;
  }
  if (runner->has_ended()) {
    if (saga.shard->reading) saga.shard->ended.insert(subject);
  } else if (IsCurrent(saga.shard)) {
    // If this node still leads the shard, or sagas are resumed at once, a scan finds the saga
    // again.
    saga.shard->rescan = true;
    touched_.insert(saga.shard->group);
    wakeup_.Wake();
  }
  sagas_.erase(subject);
}

}  // namespace quadraft::node::saga
