#include "node/placement/copier.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/placement/partitioner_records.h"
#include "node/placement/copy_round.h"
#include "node/placement/replica_steps.h"
#include "node/txn/oracle.h"
#include "node/txn/shard_views.h"
#include "store/state/import.h"

namespace quadraft::node {
namespace {

void SetWholeContent(const store::GraphState& state, proto::ReplicaStepReply* reply) {
  const store::ContentSum content = state.whole_content();
  reply->set_quads(content.quads);
  reply->set_digest_high(content.digest.high);
  reply->set_digest_low(content.digest.low);
}

// Returns once every voter has all that this leader has applied. A node deletes its sources when it
// learns of the decision, so it must then have its targets, as it has those of a cut.
Task<Status> AwaitAllVoters(PlacementContext& context, GroupId group, LogIndex index) {
  constexpr Duration kPollInterval = milliseconds(2);
  const MonotonicTime deadline = context.Now() + Copier::kSealWait;
  while (context.replicas.HasGroup(group) && context.replicas.is_leader(group)) {
    const raft::Raft& raft = context.replicas.raft(group);
    const auto lacks = [&](NodeId voter) {
      const raft::Progress* const peer = raft.leader_state()->peers.Find(voter);
      return voter != context.self && (peer == nullptr || peer->match < index);
    };
    const std::vector<NodeId>& voters = raft.configuration().voters();
    const auto late = std::ranges::find_if(voters, lacks);
    if (late == voters.end() || QR_MUTANT("target-needs-only-a-majority")) co_return OkStatus();
    if (context.Now() >= deadline)
      co_return Unavailable("node ", *late, " has not received its copy of a new shard");
    co_await Sleep(context.env.executor(), kPollInterval);
  }
  co_return Unavailable("node ", context.self, " no longer leads group ", group);
}

// Returns once the local replica has every write up to `until`, and no further one can come.
Task<Status> CloseRound(PlacementContext& context, Shard& source, Timestamp until) {
  if (QR_MUTANT("copy-without-promise")) co_return OkStatus();
  const auto locks = std::make_shared<txn::Footprint>();
  if (!QR_MUTANT("copy-ignores-prepared")) locks->AddReadOfEverything();
  const Shards::Part& part = context.shards.OfBucket(source.buckets().begin);
  if (part.shard.get() != &source) co_return Unavailable("the shard was replaced");
  std::vector<ShardRef> asked(1, part.ref());
  const MonotonicTime deadline = context.Now() + PlacementContext::kCallTimeout;
  const StatusOr<ShardViews> views = co_await TakeShardViews(
      context.env, context.shards, context.transactions, std::move(asked), until, locks, deadline);
  co_return views.status();
}

}  // namespace

struct Copier::Job {
  Job(Env& env, proto::ReplicaStep asked) : step(std::move(asked)), changed(env) {}

  const proto::ReplicaStep step;
  std::shared_ptr<const Partitioner> partitioner;
  MonotonicTime asked_at;
  // This is what the next COPY is answered with.
  proto::ReplicaStepReply progress;
  Status failure;
  Signal changed;
};

StatusOr<Shard*> Copier::ReplicaFor(const proto::ReplicaStep& step) const {
  const std::optional<placement::Repartition>& change = context_.shards.directory().repartition;
  if (!change || change->id != step.change() || change->cancelled)
    return Unavailable("node ", context_.self, " knows of no change ", step.change());
  Shard* const shard = context_.shards.OfGroup(GroupId(step.group()));
  if (shard != nullptr && shard->is_local()) return shard;
  return Unavailable("node ", context_.self, " has no replica of group ", step.group());
}

bool Copier::IsWanted(const Job& job) const {
  const std::optional<placement::Repartition>& change = context_.shards.directory().repartition;
  const auto current = jobs_.find(GroupId(job.step.group()));
  return change && change->id == job.step.change() && change->attempt == job.step.attempt() &&
         !change->cancelled && current != jobs_.end() && current->second.get() == &job &&
         context_.Now() < job.asked_at + kCopyKept;
}

StatusOr<std::shared_ptr<const Partitioner>> Copier::PartitionerOf(
    const placement::Repartition& change) {
  std::shared_ptr<const Partitioner> shared = partitioner_.lock();
  if (shared != nullptr && shared->generation() == change.generation()) return shared;
  QR_ASSIGN_OR_RETURN(Partitioner read,
                      placement::ReadPartitionerOf(change.generation(), context_.records()));
  partitioner_ = shared = std::make_shared<const Partitioner>(std::move(read));
  return shared;
}

Task<Status> Copier::RunAtSource(proto::ReplicaStep step, proto::ReplicaStepReply* reply) {
  QR_CO_ASSIGN_OR_RETURN(const Shard* const shard, ReplicaFor(step));
  if (!shard->is_current())
    co_return Unavailable("the replica on node ", context_.self, " is arriving or leaving");
  reply->set_oldest_kept(shard->state().OldestKept().value());
  if (step.kind() == proto::ReplicaStep::OLDEST_KEPT) co_return OkStatus();
  const std::optional<placement::Repartition>& change = context_.shards.directory().repartition;
  if (!change || !change->base || change->attempt != step.attempt())
    co_return Unavailable("node ", context_.self, " is behind with the directory");
  JobPtr job = jobs_[shard->group()];
  const bool is_new = job == nullptr || job->step.SerializeAsString() != step.SerializeAsString();
  if (is_new) {
    job = std::make_shared<Job>(context_.env, step);
    QR_CO_ASSIGN_OR_RETURN(job->partitioner, PartitionerOf(*change));
    jobs_[shard->group()] = job;
  }
  job->asked_at = context_.Now();
  if (is_new) context_.tasks.Spawn(Run(job));
  if (step.attempt() != 0 && !job->progress.ready() && job->failure.ok())
    co_await job->changed.After(job->changed.count(), context_.Now() + kSealWait);
  reply->MergeFrom(job->progress);
  // The next step begins a new job.
  if (!job->failure.ok()) std::erase_if(jobs_, [&](const auto& one) { return one.second == job; });
  co_return job->failure;
}

Task<void> Copier::Run(JobPtr job) {
  Task<Status> work = job->step.attempt() == 0 ? CopyRounds(job) : Seal(job);
  job->failure = co_await std::move(work);
  if (!job->failure.ok() && job->step.attempt() != 0) {
    context_.Log(StrCat("group ", job->step.group(),
                        " has not sent its last changes: ", Message(job->failure)));
  }
  job->changed.Notify();
  while (IsWanted(*job)) co_await Sleep(context_.env.executor(), kShortRound);
  std::erase_if(jobs_, [&job](const auto& one) { return one.second == job; });
}

Task<Status> Copier::CopyRounds(JobPtr job) {
  QR_CO_ASSIGN_OR_RETURN(Shard* const source, ReplicaFor(job->step));
  const std::shared_ptr<const void> pin = source->Pin();
  CopyRound round({.context = context_,
                   .steps = steps_,
                   .source = *source,
                   .partitioner = *job->partitioner,
                   .wanted = [this, &job] { return IsWanted(*job); },
                   .advanced =
                       [&job](double share) {
                         share = std::max(share, job->progress.share_counted());
                         job->progress.set_share_counted(share);
                       }});
  QR_CO_RETURN_IF_ERROR(co_await round.ReadCursors());
  while (IsWanted(*job)) {
    const MonotonicTime begun = context_.Now();
    if (!source->holds_data()) co_return Unavailable("the shard has left node ", context_.self);
    uint64_t bytes = 0;
    const std::optional<Timestamp> unfinished = round.Unfinished();
    if (unfinished || source->state().newest() > round.Complete()) {
      // This also shows that the oracle has passed the end of an unfinished round.
      QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context_.oracle.AllocateTimestamp(
                                                      begun + PlacementContext::kCallTimeout));
      const Timestamp until = unfinished.value_or(now);
      QR_CO_RETURN_IF_ERROR(co_await CloseRound(context_, *source, until));
      QR_CO_ASSIGN_OR_RETURN(bytes, co_await round.Send(until, /*attempt=*/0));
    }
    job->progress.set_share_counted(1);
    job->progress.set_ready(!unfinished &&
                            (bytes <= kShortRoundBytes || context_.Now() < begun + kShortRound));
    if (job->progress.ready()) co_await Sleep(context_.env.executor(), kShortRound);
  }
  co_return Unavailable("the copy on node ", context_.self, " was stopped");
}

// The freeze has closed every timestamp up to the seal's, because the driver has allocated that
// afterwards, and the first write after a thaw takes a fresh one.
Task<Status> Copier::Seal(JobPtr job) {
  QR_CO_ASSIGN_OR_RETURN(Shard* const source, ReplicaFor(job->step));
  const std::shared_ptr<const void> pin = source->Pin();
  CopyRound round({.context = context_,
                   .steps = steps_,
                   .source = *source,
                   .partitioner = *job->partitioner,
                   .wanted = [this, &job] { return IsWanted(*job); },
                   .advanced = [](double) {}});
  QR_CO_RETURN_IF_ERROR(co_await round.ReadCursors());
  const uint64_t attempt = job->step.attempt();
  while (!source->is_local() ||
         source->state().frozen().value_or(store::Frozen()).attempt != attempt) {
    if (!IsWanted(*job)) co_return Unavailable("node ", context_.self, " has not frozen in time");
    co_await source->changed().After(source->changed().count(), context_.Now() + kSealWait);
  }
  SetWholeContent(source->state(), &job->progress);
  QR_CO_RETURN_IF_ERROR((co_await round.Send(Timestamp(job->step.until()), attempt)).status());
  job->progress.set_ready(true);
  co_return OkStatus();
}

Task<Status> Copier::RunAtTarget(proto::ReplicaStep step, proto::ReplicaStepReply* reply) {
  QR_CO_ASSIGN_OR_RETURN(Shard * target, ReplicaFor(step));
  const auto targets = context_.shards.directory().Targets();
  if (std::ranges::count(targets, target->group(), &placement::ShardRow::group) == 0 ||
      (!step.entry().empty() && !store::IsImport(step.entry())))
    co_return InvalidArgument("the step is no import into a new shard");
  if (step.entry().empty()) {
    const MonotonicTime deadline = context_.Now() + kSealWait;
    QR_CO_RETURN_IF_ERROR(co_await target->WaitUntilReady(deadline));
  } else {
    auto propose = [&](auto done) {
      target->Propose(std::move(*step.mutable_entry()), std::move(done));
    };
    const auto applied = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
    QR_CO_RETURN_IF_ERROR(applied.status());
  }
  QR_CO_ASSIGN_OR_RETURN(target, ReplicaFor(step));
  const store::GraphState& state = target->state();
  const store::ImportCursor cursor = store::ImportCursorIn(state.records(), GroupId(step.source()));
  reply->set_complete(cursor.complete.value());
  reply->set_until(cursor.until.value());
  reply->set_through(cursor.through);
  if (step.attempt() != 0) reply->set_seals(store::CountSeals(state.records(), step.attempt()));
  reply->set_applied(state.applied_index().value());
  SetWholeContent(state, reply);
  // Only the driver names no source.
  if (step.source() != 0) co_return OkStatus();
  co_return co_await AwaitAllVoters(context_, target->group(), state.applied_index());
}

}  // namespace quadraft::node
