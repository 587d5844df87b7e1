#include "node/update/update_evaluation.h"

#include <iterator>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/write_rights.h"
#include "node/query/admission_queue.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

constexpr size_t kInlineQuadsMax = 10'000;      // Of an update that is evaluated on the loop,
constexpr size_t kInlineBytesMax = 256u << 10;  // and of a write set that is decoded there.
// From so many quads on their terms are hashed where they were worked out.
constexpr size_t kHashedAsideMin = 1000;

size_t QuadsOf(const sparql::Update& update) {
  size_t quads = 0;
  for (const sparql::UpdateOperation& operation : update.operations)
    quads += operation.quads.size();
  return quads;
}

// "There is no such graph", "there is one already", "it has changed since".
bool SpeaksOfData(const Status& status) {
  return absl::IsNotFound(status) || absl::IsAlreadyExists(status) ||
         absl::IsFailedPrecondition(status);
}

// For the latches, which live on the loop.
std::shared_ptr<txn::Footprint> FootprintOf(const txn::WriteSet& writes,
                                            const std::optional<txn::GraphClear>& clear) {
  const bool many = writes.deletes.size() + writes.inserts.size() >= kHashedAsideMin;
  if (!many && !SIM_MAYBE("footprint-of-few-writes")) return nullptr;
  auto footprint = std::make_shared<txn::Footprint>();
  footprint->AddWrites(writes);
  if (clear) footprint->SetClear(*clear);
  return footprint;
}

// With what `change` does besides the update, whose effect this is. The labels of blank nodes in the request's write set are unique
// already and stay as they are.
StatusOr<Evaluated> Together(StatusOr<sparql::UpdateEffect> effect, const Change& change) {
  QR_RETURN_IF_ERROR(effect.status());
  Evaluated done{.effect = *std::move(effect), .clear = change.clear};
  txn::WriteSet& writes = done.effect.writes;
  if (const std::string& added = change.request->write_set(); !added.empty()) {
    QR_ASSIGN_OR_RETURN(txn::WriteSet more, txn::DecodeWriteSet(added));
    if (!more.deletes.empty())
      return InvalidArgument("a write set behind an update can only insert");
    writes.inserts.insert(writes.inserts.end(), std::make_move_iterator(more.inserts.begin()),
                          std::make_move_iterator(more.inserts.end()));
  }
  done.encoded = txn::EncodeWriteSet(writes);
  done.footprint = FootprintOf(writes, change.clear);
  if (change.clear) done.encoded = txn::EncodeClear(*change.clear, done.encoded);
  return done;
}

// Without an update: the write set's bytes go into the log as they are.
StatusOr<Evaluated> AsItCame(const Change& change) {
  const std::string& encoded = change.request->write_set();
  QR_ASSIGN_OR_RETURN(txn::WriteSet writes, txn::DecodeWriteSet(encoded));
  auto footprint = FootprintOf(writes, change.clear);
  return Evaluated{.effect = {.writes = std::move(writes)},
                   .encoded = change.clear ? txn::EncodeClear(*change.clear, encoded) : encoded,
                   .clear = change.clear,
                   .footprint = std::move(footprint)};
}

}  // namespace

StatusOr<Evaluated> EvaluateChange(const Change& change, const DatasetView& content,
                                   std::string_view blank_prefix,
                                   const sparql::QueryLimits& limits) {
  std::vector<txn::ReadPattern> reads;
  QR_RETURN_IF_ERROR(CheckCondition(change.request->condition(), content, &reads));
  const bool plain = change.update.operations.empty() && !change.request->write_set().empty();
  auto done =
      plain ? AsItCame(change)
            : Together(sparql::EvaluateUpdate(change.update, content.view, blank_prefix, limits),
                       change);
  QR_RETURN_IF_ERROR(done.status());
  if (content.rights != nullptr)
    QR_RETURN_IF_ERROR(CheckWrites(done->effect.writes, change.clear, content.rights->graphs));
  done->effect.reads.insert(done->effect.reads.end(), reads.begin(), reads.end());
  return done;
}

bool IsShortData(const Change& change) {
  const proto::MutationRequest& request = *change.request;
  return !change.clear && !request.has_condition() && IsDataOnly(change.update) &&
         request.update().size() + request.write_set().size() <= kInlineBytesMax / 4;
}

UpdateEvaluation::UpdateEvaluation(Env& env, Shard& shard, Metrics& metrics,
                                   const QueryResources& resources)
    : env_(env),
      shard_(shard),
      metrics_(metrics),
      resources_(resources),
      blank_random_(env.random("blank")),
      query_random_(env.random("query")) {}

std::string UpdateEvaluation::FreshBlankPrefix() {
  // 128 random bits in a shape that N-Triples allows as the start of a label.
  std::string bytes;
  PutFixed<uint64_t>(&bytes, blank_random_.Next());
  PutFixed<uint64_t>(&bytes, blank_random_.Next());
  return StrCat("b", HexEncode(bytes), "x");
}

sparql::QueryLimits UpdateEvaluation::Limits(MonotonicTime deadline) {
  sparql::QueryLimits limits = resources_.Limits(env_, deadline);
  limits.random_seed = query_random_.Next();
  return limits;
}

StatusOr<Evaluated> UpdateEvaluation::Nothing(
    std::shared_ptr<const proto::MutationRequest> request) {
  return Together(sparql::UpdateEffect(), {.request = std::move(request)});
}

StatusOr<DatasetView> UpdateEvaluation::ContentFor(const Change& change) {
  QR_ASSIGN_OR_RETURN(Access::RightsPtr rights, resources_.access->RightsFor(*change.request));
  DatasetView content = DatasetView::Of(shard_.state());
  return rights == nullptr ? content : RestrictTo(std::move(content), std::move(rights));
}

Task<StatusOr<Evaluated>> UpdateEvaluation::Aside(absl::AnyInvocable<StatusOr<Evaluated>()> work) {
  // Shared, not on this frame: a worker may still be at it when the frame is destroyed.
  struct Work {
    absl::AnyInvocable<StatusOr<Evaluated>()> run;
    StatusOr<Evaluated> done = Internal("not evaluated");
  };
  auto aside = std::make_shared<Work>();
  aside->run = std::move(work);
  Closure run = [aside] { aside->done = aside->run(); };
  co_await RunOffloaded(env_.executor(), std::move(run));
  co_return std::move(aside->done);
}

void UpdateEvaluation::Free(std::vector<txn::WriteSet> large) {
  if (large.empty()) return;
  env_.executor().Offload([large = std::move(large)]() mutable { large.clear(); }, [] {});
}

Task<StatusOr<Evaluated>> UpdateEvaluation::EvaluateData(ChangePtr change, MonotonicTime deadline) {
  const std::string& write_set = change->request->write_set();
  const bool is_long =
      write_set.size() > kInlineBytesMax || QuadsOf(change->update) > kInlineQuadsMax;
  if (is_long) co_return co_await Evaluate(std::move(change), deadline);
  if (change->update.operations.empty() && !write_set.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const Access::RightsPtr rights,
                           resources_.access->RightsFor(*change->request));
    auto done = AsItCame(*change);
    if (done.ok() && rights != nullptr)
      QR_CO_RETURN_IF_ERROR(CheckWrites(done->effect.writes, change->clear, rights->graphs));
    co_return done;
  }
  QR_CO_ASSIGN_OR_RETURN(const DatasetView content, ContentFor(*change));
  sparql::QueryLimits limits;
  limits.now = env_.clock().WallNow();
  co_return EvaluateChange(*change, content, FreshBlankPrefix(), limits);
}

Task<void> UpdateEvaluation::WaitFor(uint64_t ticket, MonotonicTime deadline) {
  const auto wakeup = std::make_shared<Wakeup>(env_);
  shard_.latches().WhenSettled(ticket, [wakeup](bool) { wakeup->Wake(); });
  co_await wakeup->Until(Past(deadline));
}

Task<Status> UpdateEvaluation::WaitForReaders(const Evaluated& done, MonotonicTime deadline) {
  while (const auto reader =
             shard_.latches().FindReader(done.effect.writes, done.clear, 0, done.footprint.get())) {
    SIM_SOMETIMES(true, "update-waited-for-a-reader");
    if (Expired(deadline))
      co_return Aborted(
          "nothing was done: a large update that reads what this one changes is not done yet; "
          "retry");
    co_await WaitFor(*reader, deadline);
  }
  co_return OkStatus();
}

Task<StatusOr<Evaluated>> UpdateEvaluation::EvaluateUntilFree(ChangePtr change,
                                                              EvaluationTurn& turn,
                                                              MonotonicTime deadline) {
  Latches& latches = shard_.latches();
  // A refusal that speaks of the data is an answer, and must be as true as a query's: what is committed may not have been applied here yet
  // (the disk of a leader may be the slowest), and another node may lead by now. From this index on it is true.
  std::optional<LogIndex> fresh_from;
  while (true) {
    if (!co_await turn.Begin()) {
      co_return ResourceExhausted("more than ", FifoLock::kWaitingMax,
                                  " updates wait to be evaluated; retry later");
    }
    const bool judged = change->request->has_by();
    // Taken first: whatever begins while this waits is seen at the end.
    const uint64_t records = shard_.record_changes();
    if (judged) QR_CO_RETURN_IF_ERROR(co_await shard_.WaitForRecords(deadline));
    QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
    const RaftTerm term = shard_.term();
    const LogIndex snapshot = shard_.state().applied_index();
    latches.Pin(snapshot);
    auto done = co_await Evaluate(change, deadline);
    std::optional<uint64_t> conflict;
    if (done.ok() && !QR_MUTANT("latches-not-asked"))
      conflict = latches.FindConflict(done->effect.reads, snapshot);
    if (done.ok() && !conflict)
      conflict = latches.FindReader(done->effect.writes, done->clear, turn.reads_held(),
                                    done->footprint.get());
    latches.Unpin(snapshot);
    if (SpeaksOfData(done.status()) && (!fresh_from || snapshot < *fresh_from)) {
      QR_CO_ASSIGN_OR_RETURN(fresh_from, co_await shard_.FreshIndex());
      continue;
    }
    Free(latches.TakeDropped());
    if (!done.ok()) co_return std::move(done).status();
    const bool same_leadership = shard_.leads() && shard_.term() == term;
    const bool same_rights = !judged || shard_.record_changes() == records ||
                             QR_MUTANT("rights-changed-while-evaluated");
    SIM_SOMETIMES(conflict.has_value(), "update-conflict");
    if (same_leadership && same_rights && !conflict && !SIM_MAYBE("update-evaluated-again"))
      co_return done;
    metrics_.update_conflicts_total.Add();
    // It took long, and would again.
    if (turn.gave_way()) turn.HoldReads(done->effect.reads);
    while (conflict && !Expired(deadline)) {
      if (latches.LetsPass(*conflict)) turn.GiveWay();
      co_await WaitFor(*conflict, deadline);
      conflict = turn.gave_way()
                     ? latches.FindConflict(done->effect.reads, shard_.state().applied_index())
                     : std::nullopt;
    }
    if (Expired(deadline)) {
      co_return Aborted("nothing was done: other updates kept changing what this one reads; retry");
    }
  }
}

Task<StatusOr<Evaluated>> UpdateEvaluation::Evaluate(ChangePtr change, MonotonicTime deadline) {
  const store::GraphState& state = shard_.state();
  QR_CO_ASSIGN_OR_RETURN(DatasetView content, ContentFor(*change));
  if (QR_MUTANT("update-reads-earlier-view") && state.applied_index() > LogIndex{1}) {
    const auto earlier = state.ViewAt(Timestamp(state.applied_index().value() - 1));
    if (earlier.ok()) content.view = *earlier;
  }
  co_return co_await EvaluateAside(std::move(change), std::move(content), deadline);
}

Task<StatusOr<Evaluated>> UpdateEvaluation::EvaluateAt(ChangePtr change, DatasetView content,
                                                       MonotonicTime deadline) {
  if (IsShortData(*change)) {
    sparql::QueryLimits limits;
    limits.now = env_.clock().WallNow();
    co_return EvaluateChange(*change, content, FreshBlankPrefix(), limits);
  }
  co_return co_await EvaluateAside(std::move(change), std::move(content), deadline);
}

Task<StatusOr<Evaluated>> UpdateEvaluation::EvaluateAside(ChangePtr change, DatasetView content,
                                                          MonotonicTime deadline) {
  sparql::QueryLimits limits = Limits(deadline);
  if (content.rights != nullptr) Narrow(content.rights->limits, env_.clock(), &limits);
  auto evaluate = [change = std::move(change), content = std::move(content),
                   prefix = FreshBlankPrefix(), limits = std::move(limits)] {
    return EvaluateChange(*change, content, prefix, limits);
  };
  auto done = co_await Aside(std::move(evaluate));
  if (absl::IsDeadlineExceeded(done.status())) {
    // Not an unknown outcome: nothing was proposed.
    co_return Aborted(
        "nothing was done: the update's WHERE part did not finish in time; raise `timeout` or "
        "narrow it");
  }
  co_return done;
}

}  // namespace quadraft::node
