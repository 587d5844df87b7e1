#include "node/update/cross_shard_update.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/write_rights.h"
#include "node/base/traces.h"
#include "node/update/clear_update.h"
#include "node/update/latched_update.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

constexpr Duration kPause = milliseconds(2), kPauseMax = milliseconds(100);  // Before the next try.
constexpr size_t kWriteSetBytesOnLoopMax = 256u << 10;

// With its writes in no message yet: the part of the session's own shard is told what became of it.
std::string OutcomeOf(const proto::MutationRequest& request, const Status& status) {
  if (!InSession(request)) return {};
  txn::SessionCommand command = Sessions::Decoded(request.session());
  command.code = static_cast<uint32_t>(status.code());
  command.message = Message(status).substr(0, txn::kOutcomeMessageBytesMax);
  return txn::EncodeSessionCommand(command);
}

proto::MutationResponse ResponseTo(const proto::MutationRequest& request, const Status& status,
                                   Timestamp at, uint64_t inserted, uint64_t deleted) {
  if (InSession(request)) {
    const txn::SessionCommand command = Sessions::Decoded(request.session());
    return Sessions::ResponseOf(command, {.verdict = txn::SessionVerdict::kDone,
                                          .kept_from = std::max<uint64_t>(command.kept_from, 1),
                                          .outcome = {.index = LogIndex(at.value()),
                                                      .code = static_cast<uint32_t>(status.code()),
                                                      .inserted = inserted,
                                                      .deleted = deleted,
                                                      .message = Message(status)}});
  }
  proto::MutationResponse response;
  response.set_log_index(at.value());
  response.set_inserted(inserted);
  response.set_deleted(deleted);
  return response;
}

// Runs `work` over write sets of `bytes` in all: on a worker if it would hold up the loop. The
// closure must own what it touches, because a worker may outlive the flow that waits for it.
Task<void> RunOverWriteSets(Executor& executor, size_t bytes, Closure work) {
  if (bytes > kWriteSetBytesOnLoopMax) {
    co_await RunOffloaded(executor, std::move(work));
  } else {
    work();
  }
}

Task<std::vector<txn::ReadPattern>> PatternsOfChange(Executor& executor, ChangePtr change) {
  const auto patterns = std::make_shared<std::vector<txn::ReadPattern>>();
  const size_t bytes = change->request->write_set().size();
  Closure find = [patterns, change = std::move(change)] { *patterns = ReadSetOf(*change); };
  co_await RunOverWriteSets(executor, bytes, std::move(find));
  co_return std::move(*patterns);
}

}  // namespace

WideUpdates::WideUpdates(Env& env, NodeId self, Shards& shards, CrossShardSnapshots& moments,
                         Transactions& transactions, RpcEndpoint& rpc, TaskScope& tasks,
                         Remote& remote, Metrics& metrics, const QueryResources& resources)
    : env_(env),
      shards_(shards),
      moments_(moments),
      transactions_(transactions),
      remote_(remote),
      metrics_(metrics),
      resources_(resources),
      evaluation_(env, shards.first(), metrics, resources),
      alone_(env, self, shards, transactions, rpc, tasks, metrics, evaluation_, resources),
      random_(env.random("transaction/pause")) {}

Task<StatusOr<proto::MutationResponse>> WideUpdates::Run(Request request, MonotonicTime deadline,
                                                         std::function<bool()> client_gone) {
  const auto change = co_await Read(request, deadline);
  if (!change.ok() && !(InSession(*request) && IsOutcome(change.status())))
    co_return change.status();
  // An update in a session waits for every open transaction, since one of them may be its copy.
  std::vector<txn::ReadPattern> read_set = {{}};
  std::optional<size_t> shard;
  if (!InSession(*request)) {
    read_set = co_await PatternsOfChange(env_.executor(), *change);
    shard = alone_.OneShardOf(**change, read_set);
  }
  Timestamp first_grant;  // Of the first try.
  bool unknown =
      false;  // An earlier try may yet be done. Only of an update in a session there is a next one then.
  Duration pause = kPause;
  while (true) {
    StatusOr<proto::MutationResponse> response = proto::MutationResponse();
    trace::Span span(resources_.tracer, TraceOf(*request),
                     shard ? "update of one shard" : "transaction");
    if (shard) {
      response = co_await alone_.Run(*shard, *change, deadline);
    } else {
      response = co_await Try(*request, change, read_set, &first_grant, deadline);
    }
    span.End(response.status());
    const bool open = absl::IsDeadlineExceeded(response.status());
    unknown |= open;
    const bool again = absl::IsAborted(response.status()) ||
                       absl::IsUnavailable(response.status()) || (open && InSession(*request));
    const bool stop = Expired(deadline) || (client_gone && client_gone());
    if (!again || stop) {
      if (response.ok() || !unknown || open) co_return response;
      co_return DeadlineExceeded("the outcome is unknown: ", response.status().message(),
                                 "; send it again with the same sequence");
    }
    if (absl::IsAborted(response.status())) metrics_.update_conflicts_total.Add();
    co_await Sleep(env_.executor(), Duration(random_.Between(0, pause.count())));
    pause = std::min(2 * pause, kPauseMax);
  }
}

Task<StatusOr<ChangePtr>> WideUpdates::Read(Request request, MonotonicTime deadline) {
  const auto change = std::make_shared<Change>(Change{.request = request});
  if (!request->update().empty()) {
    QR_CO_ASSIGN_OR_RETURN(change->update, ParseRequest(*request));
  }
  if (AsksOthers(change->update)) {
    change->fetched = true;
    sparql::QueryLimits limits = evaluation_.Limits(deadline);
    const trace::Context traced = TraceOf(*request);
    QR_CO_RETURN_IF_ERROR(co_await remote_.Prepare(
        std::shared_ptr<sparql::Update>(change, &change->update), std::move(limits), &traced));
  }
  auto rights = resources_.access->RightsFor(*request);
  if (!rights.ok()) {  // This node may not have heard yet of what he was given.
    QR_CO_RETURN_IF_ERROR(co_await shards_.first().Freshen(deadline));
    rights = resources_.access->RightsFor(*request);
  }
  QR_CO_RETURN_IF_ERROR(rights.status());
  if (MayClear(*rights)) change->clear = TakeClear(&change->update);
  for (size_t i = 0; change->clear && i < shards_.size(); ++i)
    QR_CO_RETURN_IF_ERROR(CheckClear(*change->clear, shards_[i].state()));
  co_return change;
}

Task<StatusOr<proto::MutationResponse>> WideUpdates::Try(const proto::MutationRequest& request,
                                                         const StatusOr<ChangePtr>& change,
                                                         std::vector<txn::ReadPattern> read_set,
                                                         Timestamp* first_grant,
                                                         MonotonicTime deadline) {
  auto moment = co_await moments_.Take(std::move(read_set), deadline);
  if (!moment.ok()) {
    co_return Unavailable("nothing was done: ", moment.status().message(),
                          "; retry, and check that a majority of the nodes runs");
  }
  if (*first_grant == Timestamp{}) *first_grant = moment->at;
  if (InSession(request)) {
    // The moment has brought this node's replica of the first shard up to date.
    const txn::SessionCommand update = Sessions::Decoded(request.session());
    if (const auto known = shards_.first().sessions().FreshAnswer(update))
      co_return Sessions::ResponseOf(update, *known);
  }
  StatusOr<UpdateParts> parts = UpdateParts();
  if (change.ok()) {
    // The accounts may have changed after what the moment shows was written.
    if (request.has_by()) QR_CO_RETURN_IF_ERROR(co_await shards_.first().Freshen(deadline));
    QR_CO_ASSIGN_OR_RETURN(Access::RightsPtr rights, resources_.access->RightsFor(request));
    moment->content.rights = std::move(rights);
    parts = co_await Evaluate(*change, std::move(moment->content), deadline);
  } else {
    parts = change.status();
  }
  co_return co_await Commit(request, std::move(parts), *first_grant, moment->at, deadline);
}

Task<StatusOr<UpdateParts>> WideUpdates::Evaluate(ChangePtr change, DatasetView content,
                                                  MonotonicTime deadline) {
  // Shared, not on this frame: a worker may still be at it when the frame is destroyed.
  struct Work {
    ChangePtr change;
    DatasetView content;                           // As far as whoever asks may read it,
    std::shared_ptr<const store::ReadView> whole;  // and all that his writes may meet.
    std::string blank_prefix;
    sparql::QueryLimits limits;
    ShardMap shards;
    StatusOr<UpdateParts> parts = Internal("not evaluated");
    void Run() {
      const auto done = EvaluateChange(*change, content, blank_prefix, limits);
      parts = done.ok() ? CutIntoParts(*done, shards, *whole) : done.status();
    }
  };
  auto whole = content.view;
  if (Access::RightsPtr rights = content.rights)
    content = RestrictTo(std::move(content), std::move(rights));
  const auto work = std::make_shared<Work>(Work{.change = change,
                                                .content = std::move(content),
                                                .whole = std::move(whole),
                                                .blank_prefix = evaluation_.FreshBlankPrefix(),
                                                .limits = evaluation_.Limits(deadline),
                                                .shards = shards_.map()});
  if (const auto& rights = work->content.rights; rights != nullptr)
    Narrow(rights->limits, env_.clock(), &work->limits);
  if (IsShortData(*change)) {
    work->Run();
  } else {
    Closure run = [work] { work->Run(); };
    co_await RunOffloaded(env_.executor(), std::move(run));
  }
  if (absl::IsDeadlineExceeded(work->parts.status())) {
    co_return Aborted(
        "nothing was done: the update's WHERE part did not finish in time; raise `timeout` or "
        "narrow it");
  }
  co_return std::move(work->parts);
}

Task<txn::TransactionPlan> WideUpdates::PlanOf(UpdateParts parts, txn::TransactionId id,
                                               std::string session) {
  const auto all = std::make_shared<std::vector<txn::Prepare>>();
  size_t bytes = 0;
  for (size_t i = 0; i < parts.parts.size(); ++i) {
    UpdateParts::Part& part = parts.parts[i];
    const bool records = i == 0 && !session.empty();
    if (part.writes.empty() && part.reads.empty() && !records) continue;
    bytes += part.writes.size();
    txn::Prepare& prepare = all->emplace_back();
    prepare.range = shards_.part(i).buckets;
    prepare.reads = std::move(part.reads);
    prepare.writes = std::move(part.writes);
    if (records) {
      prepare.session = session;
      prepare.inserted = parts.inserted;
      prepare.deleted = parts.deleted;
    }
  }
  Closure set_locks = [all] {
    for (txn::Prepare& prepare : *all)
      QR_CHECK(prepare.SetLocks().ok()) << "an update's own encoding";
  };
  co_await RunOverWriteSets(env_.executor(), bytes, std::move(set_locks));
  std::vector<txn::Prepare> prepares, reads;
  for (txn::Prepare& prepare : *all) {
    const bool writes = !prepare.writes.empty() || !prepare.session.empty();
    (writes ? prepares : reads).push_back(std::move(prepare));
  }
  const BucketRange anchor = prepares.front().range;
  if (reads.size() <= kLoggedReadsMax && !SIM_MAYBE("reads-confirmed")) {
    std::move(reads.begin(), reads.end(), std::back_inserter(prepares));
    reads.clear();
    std::sort(prepares.begin(), prepares.end(),
              [](const txn::Prepare& a, const txn::Prepare& b) { return a.range < b.range; });
  }
  co_return txn::TransactionPlan::Make(id, txn::CommitMode::kParallel, anchor, std::move(prepares),
                                       std::move(reads));
}

Task<StatusOr<proto::MutationResponse>> WideUpdates::Commit(const proto::MutationRequest& request,
                                                            StatusOr<UpdateParts> parts,
                                                            Timestamp first_grant,
                                                            Timestamp snapshot,
                                                            MonotonicTime deadline) {
  if (parts.ok() && parts->adds && resources_.check_room) {
    if (Status room = resources_.check_room(); !room.ok()) parts = std::move(room);
  }
  const Status status = parts.status();
  if (!status.ok() && !(InSession(request) && IsOutcome(status))) co_return status;
  if (!parts.ok()) {
    parts = UpdateParts();
    parts->parts.resize(shards_.size());
  }
  bool writes = false;
  for (const UpdateParts::Part& part : parts->parts) {
    writes |= !part.writes.empty();
    QR_CO_RETURN_IF_ERROR(CheckPartSize(part.writes, transactions_.options().part_bytes_max));
  }
  const uint64_t inserted = parts->inserted, deleted = parts->deleted;
  // What changes nothing was true at the snapshot; only a session wants to know it later.
  if (!writes && !InSession(request)) co_return ResponseTo(request, status, snapshot, 0, 0);
  if (!writes) {
    for (UpdateParts::Part& part : parts->parts) part.reads.clear();
  }
  const txn::TransactionId id = transactions_.NewId(first_grant, snapshot);
  txn::TransactionPlan plan = co_await PlanOf(*std::move(parts), id, OutcomeOf(request, status));
  const MonotonicTime begun = env_.clock().Now();
  const txn::TransactionFact outcome = co_await transactions_.Commit(std::move(plan), deadline);
  switch (outcome.status) {
    case txn::TransactionStatus::kCommitted:
      metrics_.commit_seconds.Observe(env_.clock().Now() - begun);
      co_return ResponseTo(request, status, outcome.timestamp, inserted, deleted);
    case txn::TransactionStatus::kAborted:
    case txn::TransactionStatus::kRefused:
      SIM_SOMETIMES(true, "transaction-aborted");
      co_return Aborted(
          "nothing was done: other updates kept changing what this one reads or writes, or a shard "
          "did not answer; retry");
    default:
      metrics_.ProposalsFailed(absl::StatusCode::kDeadlineExceeded).Add();
      co_return DeadlineExceeded("transaction ", txn::FormatTransactionId(id),
                                 " was not decided in time; the outcome is unknown");
  }
}

}  // namespace quadraft::node
