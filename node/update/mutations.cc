#include "node/update/mutations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/auth/write_rights.h"
#include "node/base/traces.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/session_http.h"
#include "node/shard/session_place.h"
#include "node/shard/write_set_shard.h"
#include "node/txn/changes.h"
#include "node/update/cross_shard_update.h"
#include "node/update/latched_update.h"
#include "node/update/prepared_commit.h"
#include "node/update/session_change.h"
#include "node/update/shape_checks.h"
#include "node/update/shard_update.h"
#include "node/update/update_dialect.h"
#include "node/update/update_parts.h"
#include "node/update/update_text.h"
#include "node/update/write_stages.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kNoDirectory = "this node does not know yet where the shards lie";

bool ChangesSession(const proto::MutationRequest& request) { return request.has_session() && !InSession(request); }

bool IsPlainWriteSet(const proto::MutationRequest& request) {
  return request.update().empty() && request.optimistic().empty() && !request.has_condition();
}

// That this try did nothing is not the whole truth when an earlier one may yet be done.
StatusOr<proto::MutationResponse> Answer(StatusOr<proto::MutationResponse> response, bool unknown) {
  if (!unknown) return response;
  Status now = response.status();
  if (response.ok()) {
    const auto verdict = static_cast<txn::SessionVerdict>(response->session_verdict());
    const bool refused = verdict == txn::SessionVerdict::kUnknownSession || verdict == txn::SessionVerdict::kSequenceTooOld ||
                         verdict == txn::SessionVerdict::kWindowFull;
    if (!refused) return response;
    now = SessionError(*response);
  }
  return DeadlineExceeded("the outcome is unknown: an earlier try of this node may have been done; now: ", now.message());
}

Task<StatusOr<proto::MutationResponse>> Refuse(Status status) { co_return status; }

Status WithoutLeader(const Shards& shards, ShardId shard) {
  QR_RETURN_IF_ERROR(shards.CheckMajority(shard));
  return Unavailable("shard ", shard, " has no leader now");
}

// Returns the message of a failed attempt without its own verdict and advice, because the error of
// the whole update has those.
std::string CauseOf(const Status& attempt) {
  absl::string_view cause = attempt.message();
  absl::ConsumePrefix(&cause, "nothing was done: ");
  absl::ConsumeSuffix(&cause, ", and check that a majority of the nodes runs");
  absl::ConsumeSuffix(&cause, "; retry");
  absl::ConsumeSuffix(&cause, "; the outcome is unknown");
  return std::string(cause);
}

// A witness cannot sign the name of a dataset. Another node can help then, but no further attempt.
bool LacksSignatureOfWitness(const Status& attempt, const Shards& shards) {
  return absl::IsPermissionDenied(attempt) && shards.system().is_witness() && absl::StrContains(attempt.message(), "has signed");
}

// The last attempt of an update that keeps losing fails at whichever step the deadline finds it in,
// and that step's error would name the wrong cause.
std::optional<Status> LostToOthers(const PendingUpdate& update, const Status& attempt, MonotonicTime now) {
  constexpr int kAbortsMin = 3;
  const bool did_nothing = absl::IsAborted(attempt) || absl::IsUnavailable(attempt);
  if (!did_nothing || update.aborts < kAbortsMin || now < update.deadline) return std::nullopt;
  return Aborted("nothing was done: other updates kept changing what this one reads or writes, or a shard did not answer, in ",
                 update.aborts, " attempts (the last: ", CauseOf(attempt), "); retry, or raise `timeout`");
}

// Makes the update a transaction that also sees `more`. The first widening adds the subjects that
// were missing, and any later one all shards.
void Widen(PendingUpdate& update, std::vector<txn::ReadPattern> more, const Shards& shards) {
  if (update.route == UpdateRoute::kOneShard) {
    update.read_set = ReadSetOf(***update.change, shards.partitioner().has_families(), shards.size());
    update.route = UpdateRoute::kCrossShard;
  }
  if (more.empty()) return;
  const auto lacks_subject = [](const txn::ReadPattern& pattern) { return !pattern.subject; };
  if (std::exchange(update.widened, true) || std::ranges::any_of(more, lacks_subject) ||
      std::ranges::any_of(update.read_set, lacks_subject)) {
    update.read_set = WholeDataset();
    return;
  }
  for (txn::ReadPattern& pattern : more)
    update.read_set.push_back({std::move(pattern.subject), std::move(pattern.predicate)});
}

Task<StatusOr<proto::MutationResponse>> FinishStages(StagedWrite& write, StatusOr<proto::MutationResponse> response) {
  for (WriteStage* const stage : write.unfinished) co_await stage->Finish(write, &response);
  co_return response;
}

// Counts one update for as long as it is set.
class Counted {
 public:
  explicit Counted(size_t* count) : count_(*count) {}
  Counted(const Counted&) = delete;
  ~Counted() { Set(false); }
  void Set(bool on) {
    if (std::exchange(on_, on) != on) count_ = on ? count_ + 1 : count_ - 1;
  }

 private:
  size_t& count_;
  bool on_ = false;
};

}  // namespace

Mutations::Mutations(Parts parts)
    : parts_(parts),
      shapes_(std::make_shared<ShapeChecks>(
          SchemaCache::Parts{parts.env, parts.shards, parts.snapshots, parts.resources, parts.changes, parts.metadata}, parts.metrics)),
      evaluation_(parts.env, parts.shards, parts.remote, parts.resources, parts.changes, shapes_.get()),
      stages_(MakeWriteStages(parts_, evaluation_.dots(), shapes_)),
      forwarding_(parts.env, parts.shards, parts.rpc, parts.tasks, parts.resources, parts.sessions_known,
                  [this](PendingUpdate& update) { return Serve(update); }),
      batcher_({parts.env, parts.tasks, parts.shards, parts.metrics, parts.resources.rules, parts.batches},
               [this](PendingUpdate update, Duration leader_timeout) { return RunAlone(std::move(update), leader_timeout); }),
      leader_batcher_({parts.env, parts.tasks, parts.shards, parts.metrics, parts.resources.rules, parts.batches, /*is_counted=*/false},
                      [this](PendingUpdate update, Duration) { return RunJoined(std::move(update)); }),
      enrolments_(parts.env, parts.tasks, parts.shards,
                  [this](PendingUpdate update, Duration leader_timeout) { return RunAlone(std::move(update), leader_timeout); }),
      pause_random_(parts.env.random("transaction/pause")) {}

void Mutations::ForgetErased() { shapes_->ForgetSchema(); }

Task<Mutations::Response> Mutations::Run(proto::MutationRequest request, MonotonicTime deadline, Duration leader_timeout,
                                         std::function<bool()> client_gone) {
  // The same request is another one in another dataset.
  const bool forgets = QR_MUTANT("late-commit-forgets-dataset") && OptimisticCommitOf(request).value_or(OptimisticCommit()).abandoned;
  if (InSession(request) && !request.by().dataset().empty() && !forgets) {
    proto::SessionRequest& session = *request.mutable_session();
    session.set_fingerprint(Fingerprint64(request.by().dataset(), session.fingerprint()));
  }
  PendingUpdate update{.request = std::make_shared<const proto::MutationRequest>(std::move(request)),
                       .deadline = deadline,
                       .client_gone = std::move(client_gone)};
  if (txn::IsEnrolled(IdOf(update.request->session()).index)) return enrolments_.Run(std::move(update), leader_timeout);
  return batcher_.Takes(update) ? batcher_.Run(std::move(update), leader_timeout) : RunAlone(std::move(update), leader_timeout);
}

Task<Mutations::Response> Mutations::RunAlone(PendingUpdate update, Duration leader_timeout) {
  Status last;
  // An earlier attempt may still commit. Only an update in a session is retried after that.
  bool unknown = false;
  MonotonicTime start = Now();
  MonotonicTime leader_deadline = start + leader_timeout;
  for (; !update.IsGivenUp(start) && start < leader_deadline; start = Now()) {
    const uint64_t reroutes = parts_.shards.reroutes();
    Response response = co_await Dispatch(update);
    if (auto lost = LostToOthers(update, response.status(), Now())) co_return Answer(*std::move(lost), unknown);
    if (!response.ok() && LacksSignatureOfWitness(response.status(), parts_.shards)) {
      co_return Answer(UnavailableHere("nothing was done: this node is a witness, and the leader "
                                       "requires a login or runs an older program; "
                                       "ask another node"),
                       unknown);
    }
    const bool open = IsRepeatable(*update.request) && absl::IsDeadlineExceeded(response.status());
    const bool blindly = !response.ok() && !parts_.shards.system().leads() && QR_MUTANT("forward-retried-blindly");
    if (!open && !blindly && !absl::IsUnavailable(response.status())) co_return Answer(std::move(response), unknown);
    unknown |= open && !QR_MUTANT("session-retry-reported-as-failed");
    // An attempt that the deadline has cut short says less about the cause than the one before.
    if (last.ok() || open || Now() < update.deadline) last = response.status();
    leader_deadline += Now() - start;
    co_await parts_.shards.AwaitReroute(reroutes, Shard::kLeaderPollInterval);
  }
  const std::string why = last.ok() ? "no leader is known" : CauseOf(last);
  if (unknown)
    co_return DeadlineExceeded("the outcome is unknown: ", why,
                               "; send it again with the same sequence");
  QR_CO_RETURN_IF_ERROR(parts_.shards.system().CheckIsMember());
  co_return Unavailable("nothing was done: ", why,
                        "; retry, and check that a majority of the nodes runs");
}

// A witness has no data, so it sends every update to the system shard's leader, which routes it. The
// sender of an update retries it.
Task<Mutations::Response> Mutations::Serve(PendingUpdate& update) {
  if (parts_.shards.awaits_directory()) return Refuse(Unavailable(kNoDirectory));
  if (update.route == UpdateRoute::kSystemShard && NeedsRouting(*update.request)) return Dispatch(update);
  const StatusOr<Shard*> shard = ShardOf(update);
  return shard.ok() ? RunOrJoin(update, **shard) : Refuse(shard.status());
}

// In a classic cluster, the beginning and the end of a session concern the system shard alone.
bool Mutations::NeedsRouting(const proto::MutationRequest& request) const {
  return parts_.shards.elastic() || (parts_.shards.several() && !parts_.shards.system().is_witness() && !ChangesSession(request));
}

Status Mutations::KeepPrepared(StatusOr<ChangePtr> change, PendingUpdate& update) {
  if (!change.ok() && !(InSession(*update.request) && IsOutcome(change.status()))) return change.status();
  update.change = std::move(change);
  return OkStatus();
}

Task<Status> Mutations::Route(PendingUpdate& update) {
  if (!update.change || update.route != UpdateRoute::kOneShard) {
    auto prepared = co_await evaluation_.Prepare(update.request, update.deadline);
    QR_CO_RETURN_IF_ERROR(KeepPrepared(std::move(prepared), update));
  }
  if (ChangesSession(*update.request)) {
    RouteSessionChange(update);
    co_return OkStatus();
  }
  update.route = UpdateRoute::kCrossShard;
  if (!update.change->ok()) co_return OkStatus();
  const ChangePtr change = **update.change;
  const auto read_set = std::make_shared<std::vector<txn::ReadPattern>>();
  // A read set names only a few subjects. Plain data with more may still lie in one shard.
  const auto range = std::make_shared<std::optional<BucketRange>>();
  std::optional<ShardMap> map;
  if (IsPlainWriteSet(*update.request)) map = parts_.shards.map();
  const uint64_t generation = parts_.shards.partitioner().generation();
  Closure find = [read_set, range, change, map = std::move(map), families = parts_.shards.partitioner().has_families(),
                  shards = parts_.shards.size()] {
    *read_set = ReadSetOf(*change, families, shards);
    if (!map || read_set->empty() || (read_set->front().subject && !families)) return;
    if (const auto position = OnlyPositionOf(change->request->write_set(), *map)) *range = map->RangeAt(*position);
  };
  co_await RunOverWriteSets(parts_.env.executor(), update.request->write_set().size() + update.request->optimistic().size(),
                            std::move(find));
  update.read_set = std::move(*read_set);
  std::optional<ShardRef> only = OnlyShardOf(*change, update.read_set, parts_.shards);
  if (const std::optional<BucketRange> found = *range; found && generation == parts_.shards.partitioner().generation()) {
    // That shard may have been split during the wait.
    const std::span<const Shards::Part> present = parts_.shards.Overlapping(*found);
    if (present.size() == 1) only = present.front().ref();
  }
  if (!only || (InSession(*update.request) && !KeepsOutcome(*only, update.request->session(), parts_.shards))) co_return OkStatus();
  update.route = UpdateRoute::kOneShard;
  update.shard = *only;
  // What the leader would refuse need not travel there.
  co_return CheckPartSize(update.request->write_set(), parts_.transactions.options().part_bytes_max);
}

// New sessions spread over all shards.
void Mutations::RouteSessionChange(PendingUpdate& update) {
  const proto::SessionRequest& session = update.request->session();
  const Shards& shards = parts_.shards;
  update.route = UpdateRoute::kOneShard;
  update.shard = session.kind() == proto::SessionRequest::REGISTER ? shards.part(pause_random_.Below(shards.size())).ref()
                                                                   : shards.OfBucket(PlaceOf(session, shards)).ref();
}

StatusOr<Shard*> Mutations::ShardOf(const PendingUpdate& update) const {
  if (update.route == UpdateRoute::kOneShard) return parts_.shards.Find(update.shard);
  return &parts_.shards.system();
}

Task<Mutations::Response> Mutations::Dispatch(PendingUpdate& update) {
  parts_.shards.system().ExpectUpdateOf(update.request->write_set().size() + update.request->update().size() +
                                        update.request->optimistic().size());
  if (parts_.shards.awaits_directory()) co_return Unavailable(kNoDirectory);
  // An update that went to the system shard is routed once the cluster has become elastic. A new
  // session is routed again, so that it does not depend on the shard that it drew first. So is an
  // update whose shard was split or merged.
  const bool routed =
      update.change && update.route != UpdateRoute::kSystemShard && !ChangesSession(*update.request) && ShardOf(update).ok();
  if (!routed && NeedsRouting(*update.request)) QR_CO_RETURN_IF_ERROR(co_await Route(update));
  QR_CO_ASSIGN_OR_RETURN(Shard* const shard, ShardOf(update));
  const std::shared_ptr<const void> pin = shard->Pin();
  if (update.route == UpdateRoute::kOneShard && shard->leader_is_hint()) {
    const bool confirmed = co_await shard->ConfirmLeader(update.deadline);
    if (!confirmed && !shard->leads()) co_return WithoutLeader(parts_.shards, update.shard.id);
  }
  const bool coordinates = update.route == UpdateRoute::kCrossShard;
  const std::optional<NodeId> executor = coordinates ? parts_.self : shard->leader();
  const bool here = executor == parts_.self;
  if (!executor || (here && shard->is_witness())) {
    if (update.route == UpdateRoute::kOneShard) co_return WithoutLeader(parts_.shards, update.shard.id);
    co_return Unavailable("no leader is known");
  }
  trace::Tracer* const tracer = update.route == UpdateRoute::kSystemShard ? nullptr : parts_.resources.tracer;
  trace::Span span(tracer, TraceOf(*update.request), coordinates ? "transaction" : "update of one shard");
  if (!here) parts_.metrics.updates_forwarded_total.Add();
  Task<Response> attempt = here ? RunOrJoin(update, *shard) : forwarding_.Forward(update, *shard, *executor);
  Response response = co_await std::move(attempt);
  span.End(response.status());
  if (!response.ok()) shard->DoubtLeader();
  co_return response;
}

std::unique_ptr<UpdateAttempt> Mutations::NewAttempt(PendingUpdate& update, Shard& shard) {
  Transactions& transactions = parts_.transactions;
  if (update.route == UpdateRoute::kSystemShard) {
    return std::make_unique<LatchedUpdate>(parts_.env, shard, evaluation_, update, &triple_terms_known_);
  }
  if (update.route == UpdateRoute::kOneShard && ChangesSession(*update.request)) {
    const SessionChange::Parts parts{.system = parts_.shards.system(),
                                     .home = shard,
                                     .buckets = shard.buckets(),
                                     .oracle = parts_.oracle,
                                     .leader = transactions.LeaderOf(shard.group()),
                                     .enrolments = &enrolments_};
    return std::make_unique<SessionChange>(parts, update);
  }
  if (update.route == UpdateRoute::kOneShard) {
    const ShardUpdate::Parts parts{.env = parts_.env,
                                   .system = parts_.shards.system(),
                                   .shard = shard,
                                   .leader = *transactions.LeaderOf(shard.group()),
                                   .evaluation = evaluation_,
                                   .hot_subjects = hot_subjects_of_leader_,
                                   .part_bytes_max = transactions.options().part_bytes_max,
                                   .shards = &parts_.shards,
                                   .oracle = &parts_.oracle,
                                   .enrolments = &enrolments_};
    return std::make_unique<ShardUpdate>(parts, update);
  }
  const CrossShardUpdate::Parts parts{.env = parts_.env,
                                      .shards = parts_.shards,
                                      .kinds = parts_.metadata->kinds(),
                                      .snapshots = parts_.snapshots,
                                      .transactions = transactions,
                                      .remote_shards = parts_.remote_shards,
                                      .random = pause_random_,
                                      .hot_subjects = hot_subjects_,
                                      .blind_writes = blind_writes_,
                                      .evaluation = evaluation_,
                                      .resources = parts_.resources,
                                      .check_room = [this](const txn::WriteSet& writes) { return CheckRoomFor(writes, parts_); },
                                      .batches = parts_.batches,
                                      .enrolments = &enrolments_};
  return std::make_unique<CrossShardUpdate>(parts, update);
}

Task<Mutations::Response> Mutations::RunOrJoin(PendingUpdate& update, Shard& shard) {
  const bool joins = update.route == UpdateRoute::kOneShard && shard.leads() && leader_batcher_.Takes(update);
  return joins ? leader_batcher_.Run(update, Duration(0)) : RunHere(update, shard);
}

// The shard may have been split during the wait, and each sender then routes its update again.
Task<Mutations::Response> Mutations::RunJoined(PendingUpdate update) {
  QR_CO_ASSIGN_OR_RETURN(Shard* const shard, ShardOf(update));
  co_return co_await RunHere(update, *shard);
}

Task<Mutations::Response> Mutations::RunHere(PendingUpdate& update, Shard& shard) {
  const std::shared_ptr<const void> pin = shard.Pin();
  std::unique_ptr<UpdateAttempt> attempt = NewAttempt(update, shard);
  if (auto known = attempt->KnownAnswer()) co_return *std::move(known);
  if (!update.change) {
    auto prepared = co_await evaluation_.Prepare(update.request, update.deadline);
    QR_CO_RETURN_IF_ERROR(KeepPrepared(std::move(prepared), update));
  }
  Response response = co_await Execute(update, attempt, shard);
  attempt->End();
  if (update.restated != nullptr) {
    attempt = nullptr;
    update.request = std::exchange(update.restated, nullptr);
    update.change.reset();
    co_return co_await Dispatch(update);
  }
  // The rights that the next attempt finds may call for another preparation (ScopeOf).
  if (!response.ok() && update.change->ok() && (**update.change)->clear) update.change.reset();
  co_return response;
}

Task<StatusOr<WriteStage::Next>> Mutations::Evaluate(StagedWrite& write, DatasetView dataset) {
  const PendingUpdate& update = write.update;
  QR_CO_RETURN_IF_ERROR(update.change->status());
  const ChangePtr& change = **update.change;
  QR_CO_ASSIGN_OR_RETURN(write.scope, ScopeOf(*change));
  if (update.stages_read) write.store = dataset;
  if (write.scope.rights() != nullptr) dataset = write.scope.View(std::move(dataset));
  if (change->optimistic != nullptr) QR_CO_RETURN_IF_ERROR(co_await CheckEarlierReads(update, dataset));
  const bool keeps_bytes = update.route != UpdateRoute::kCrossShard && write.scope.dataset_id().empty();
  const QuadsNeeded needed = keeps_bytes ? QuadsNeeded::kRepresentatives : QuadsNeeded::kAll;
  write.result = co_await evaluation_.Evaluate(change, std::move(dataset), update.deadline, needed);
  if (!write.result.ok()) co_return write.result.status();
  for (const auto& stage : stages_) {
    if (!stage->Concerns(write)) continue;
    QR_CO_ASSIGN_OR_RETURN(const WriteStage::Next next, co_await stage->Apply(write));
    if (next != WriteStage::Next::kProceed) co_return next;
  }
  co_return WriteStage::Next::kProceed;
}

// If the update must start over as another request, this sets `restated` and returns Unavailable.
Task<Mutations::Response> Mutations::Execute(PendingUpdate& update, std::unique_ptr<UpdateAttempt>& attempt, Shard& shard) {
  const bool takes_long = update.change->ok() && !IsShortData(***update.change);
  trace::Tracer* const tracer = parts_.resources.tracer;
  const trace::Context traced = TraceOf(*update.request);
  Metrics& metrics = parts_.metrics;
  Counted evaluating(&evaluating_);
  while (true) {
    evaluating.Set(takes_long);
    trace::Span evaluation(takes_long ? tracer : nullptr, traced, "evaluate");
    for (const auto& stage : stages_) stage->BeforeAttempt(update);
    QR_CO_ASSIGN_OR_RETURN(DatasetView dataset, co_await attempt->Begin());
    if (auto known = attempt->KnownAnswer()) co_return *std::move(known);
    update.restated = WithPresentDefaults(*update.request, *parts_.resources.rules, *parts_.resources.access);
    if (update.restated != nullptr) co_return Unavailable("the settings have changed");
    StagedWrite write{update, *attempt, shard, dataset.at};
    const StatusOr<WriteStage::Next> next = co_await Evaluate(write, std::move(dataset));
    write.store.reset();
    if (next.ok() && *next == WriteStage::Next::kWiden) {
      std::exchange(attempt, nullptr)->End();
      Widen(update, std::move(write.more_reads), parts_.shards);
      attempt = NewAttempt(update, shard);
    }
    if (next.ok() && *next != WriteStage::Next::kProceed) continue;
    if (!next.ok()) write.result = next.status();
    evaluation.End(next.status());
    QR_CO_ASSIGN_OR_RETURN(const UpdateAttempt::Verdict verdict, co_await attempt->Validate(write.result));
    if (verdict == UpdateAttempt::Verdict::kConflict) metrics.update_conflicts_total.Add();
    const StatusOr<bool> admitted = verdict == UpdateAttempt::Verdict::kValid ? Admit(write) : false;
    if (!admitted.ok()) co_return co_await FinishStages(write, admitted.status());
    if (!*admitted) continue;
    evaluating.Set(false);

    if (write.result.ok()) parts_.shards.system().ExpectUpdateOf(write.result->encoded.size());
    const MonotonicTime begun = Now();
    trace::Span commit(tracer, traced, "commit");
    Response response = co_await attempt->Commit(std::move(write.result));
    if (response.ok() && !update.request->wants_unchanged()) response->clear_unchanged();
    if (response.ok()) commit.Set("quadraft.log_index", uint64_t{response->log_index()});
    commit.End(response.status());
    if (response.ok()) {
      metrics.commit_seconds.Observe(Now() - begun);
    } else if (!absl::IsAborted(response.status())) {
      metrics.ProposalsFailed(response.status().code()).Add();
    } else if (!update.IsGivenUp(Now())) {
      metrics.update_conflicts_total.Add();
      ++update.aborts;
      update.aborted_at = write.at;
      continue;
    }
    if (write.unfinished.empty()) co_return response;
    co_return co_await FinishStages(write, std::move(response));
  }
}

// The leader of one shard among several evaluates at a state that has no timestamp. Any later timestamp
// serves as well, because the leader then also checks that nothing was written in between.
Task<Status> Mutations::CheckEarlierReads(const PendingUpdate& update, const DatasetView& dataset) {
  const OptimisticCommit& commit = (**update.change)->optimistic->commit;
  if (commit.abandoned) co_return TransactionAborted("its node was lost, or has forgotten it, before it had committed");
  if (commit.reads.empty() || QR_MUTANT("old-reads-not-compared")) co_return OkStatus();
  Timestamp until = dataset.at;
  if (update.route == UpdateRoute::kOneShard) {
    QR_CO_ASSIGN_OR_RETURN(until, co_await parts_.changes->Now(update.deadline));
  }
  co_return co_await CheckReadsUnchanged(*parts_.changes, parts_.env.clock(), commit, until, dataset.rights, update.deadline);
}

StatusOr<RequestScope> Mutations::ScopeOf(const Change& change) const {
  Access::RightsPtr rights;
  if (change.request->has_by() || change.optimistic == nullptr || !change.optimistic->IsOnlyInternal()) {
    QR_ASSIGN_OR_RETURN(rights, parts_.resources.access->RightsFor(*change.request));
  }
  if (change.clear && !(MayClear(rights) && StaysInDataset(rights, *change.clear))) return Unavailable("the user's rights have changed since the update was prepared");
  RequestScope scope(std::move(rights));
  if (change.optimistic != nullptr && HasLostItsDataset(change, scope, parts_.shards.system().state().records())) return DatasetWasDropped();
  return scope;
}

// An error that is an outcome of an update in a session is committed, too.
StatusOr<bool> Mutations::Admit(const StagedWrite& write) const {
  if (!write.result.ok()) {
    if (InSession(*write.update.request) && IsOutcome(write.result.status())) return true;
    return write.result.status();
  }
  for (const auto& stage : stages_) {
    if (StatusOr<bool> holds = stage->StillHolds(write); !holds.ok() || !*holds) return holds;
  }
  return true;
}

}  // namespace quadraft::node
