#include "node/saga/sweeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/shard/shards.h"

namespace quadraft::node::saga {

void Sweeper::SweepWithin(Duration delay) {
  const WallTime now = context_.WallNow(), wanted = Later(now, delay);
  // The wall clock may also have passed the time while the timer has not.
  if (due_ && *due_ <= wanted && *due_ > now) return;
  due_ = std::min(wanted, due_.value_or(wanted));
  if (std::exchange(looping_, true)) return wakeup_.Wake();
  context_.tasks.Spawn(Loop());
}

Task<void> Sweeper::Loop() {
  while (due_) {
    if (const Duration left = Between(context_.WallNow(), *due_); left > Duration(0)) {
      co_await wakeup_.Until(context_.Now() + left);
      continue;
    }
    due_.reset();
    std::vector<BucketRange> led;
    for (const Shards::Part& part : context_.shards.all()) {
      if (part.shard->leads() && catalog_.running()) led.push_back(part.buckets);
    }
    std::optional<WallTime> next;
    for (const BucketRange buckets : led) {
      const Status swept = co_await Sweep(buckets, &next);
      if (!swept.ok()) SweepWithin(kDelay);
    }
    if (next) SweepWithin(std::max(kInterval, Between(context_.WallNow(), *next)));
  }
  looping_ = false;
}

// An ended saga changes only in an erasure, and the deletion of its earlier quad then does nothing.
// So the commits need to read nothing.
Task<Status> Sweeper::Sweep(BucketRange buckets, std::optional<WallTime>* next) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  const std::unique_ptr<ChangeStream> stream = store_.Scan({Shelf::kEnded}, now, buckets);
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return OkStatus();
    OptimisticCommit commit;
    for (size_t i = 0; i < toggles.size(); ++i) {
      QR_CO_ASSIGN_OR_RETURN(const SagaState state, DecodeState(toggles[i].quad.object.value));
      const WallTime expires = Later(state.changed, kEndedKeptFor);
      std::vector<rdf::Quad>& deletes = commit.internal_writes.deletes;
      if (expires <= context_.WallNow()) {
        deletes.push_back(std::move(toggles[i].quad));
      } else {
        *next = std::min(expires, next->value_or(expires));
      }
      if (deletes.empty() || (deletes.size() < kBatchMax && i + 1 < toggles.size())) continue;
      commit.snapshot = now;
      OptimisticCommit batch = std::exchange(commit, {});
      const StatusOr<Timestamp> removed = co_await store_.Commit(std::move(batch));
      QR_CO_RETURN_IF_ERROR(removed.status());
    }
  }
}

}  // namespace quadraft::node::saga
