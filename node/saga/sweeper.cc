#include "node/saga/sweeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/shard/shards.h"

namespace quadraft::node::saga {

Sweeper::Sweeper(const FeatureContext& context, Catalog& catalog, SagaStore& store)
    : context_(context),
      catalog_(catalog),
      store_(store),
      job_(context.jobs.Add({.name = "ended-sagas",
                             .what = "removes the sagas that ended a week ago",
                             .work = [this] { return catalog_.DrivenShards(); },
                             .step = std::bind_front(&Sweeper::Sweep, this),
                             .retry_min = seconds(5),
                             .retry_max = kDelay})) {}

void Sweeper::WakeIfDue(std::string_view key) {
  const JobRun* const run = job_.Find(key);
  const WallTime* const due = run == nullptr ? nullptr : run->FindState<WallTime>();
  if (due != nullptr && *due <= context_.WallNow()) job_.Wake(key);
}

// An ended saga changes only in an erasure, and the deletion of its earlier quad then does nothing.
// So the commits need to read nothing.
Task<StatusOr<Duration>> Sweeper::Sweep(JobRun& run) {
  const WallTime now = context_.WallNow();
  WallTime& due = run.State<WallTime>(Later(now, kDelay));
  if (now < due) co_return Between(now, due);
  WallTime next = Later(now, kEndedKeptFor);
  InternalQuads::Deletion deletion{.part_quads = kBatchMax};
  Status readable;
  deletion.only = [&](const rdf::Quad& quad) {
    run.BeginPart();
    const StatusOr<SagaState> state = StateIn(quad);
    readable.Update(state.status());
    const WallTime expires = state.ok() ? Later(state->changed, kEndedKeptFor) : next;
    if (expires > now) next = std::min(next, expires);
    return expires <= now;
  };
  // A read would wake an idle shard.
  if (const Shard& shard = *context_.shards.OfGroup(run.group());
      shard.state().internal_content().quads > 0) {
    const BucketRange buckets = shard.buckets();
    QR_CO_ASSIGN_OR_RETURN(deletion.commit.snapshot, co_await store_.Now());
    ChangesRequest ended =
        StatesOn(catalog_.Datasets(), kEndedShelves, deletion.commit.snapshot, buckets);
    QR_CO_RETURN_IF_ERROR(co_await store_.DeleteInParts(std::move(ended), std::move(deletion)));
    QR_CO_RETURN_IF_ERROR(readable);
  }
  due = std::max(next, Later(now, kInterval));
  co_return Between(context_.WallNow(), due);
}

}  // namespace quadraft::node::saga
