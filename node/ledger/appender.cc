#include "node/ledger/appender.h"

#include <algorithm>
#include <memory>
#include <set>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::node {
namespace {

size_t BytesOfToggle(const Toggle& toggle) {
  const rdf::Quad& quad = toggle.quad;
  size_t bytes = 0;
  for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
    bytes += term->value.size() + term->datatype.size();
  return bytes;
}

// The input and the result of a worker.
struct LeafJob {
  void Run() {
    LeafWriter writer(step.head);
    std::string_view rest = salts;
    for (const Toggle& toggle : toggles) {
      const WallTime time = std::ranges::lower_bound(marks, toggle.at, {}, &Mark::at)->time;
      writer.Add(toggle, time, rest.substr(0, ledger::kSaltBytes));
      rest.remove_prefix(ledger::kSaltBytes);
    }
    if (complete) writer.CompleteThrough(*complete);
    step = writer.Finish();
    toggles.clear();
  }

  std::vector<Toggle> toggles;
  std::optional<Timestamp> complete;
  std::vector<Mark> marks;
  std::string salts;
  LedgerStep step;
};

}  // namespace

Task<Status> LedgerAppender::Round() {
  const Hash128 request = context_.records().FingerprintOf(kLedgerRenewalRecord);
  if (std::exchange(renewal_request_, request) != request) renew_at_ = context_.Now();
  QR_CO_ASSIGN_OR_RETURN(LedgerView view, co_await store_.Load(key_));
  if (view.record.id != view_.record.id || view.epoch != view_.epoch) {
    position_ = Timestamp();
    losses_ = 0;
  }
  view_ = std::move(view);
  if (view_.dropped()) co_return OkStatus();
  if (view_.head.epoch != view_.epoch) QR_CO_RETURN_IF_ERROR(co_await BeginOrigin());
  position_ = std::max(position_, view_.position());
  history_gone_ = false;
  Status status = co_await CatchUp();
  losses_ = history_gone_ ? losses_ + 1 : 0;
  if (losses_ < kLossesBeforeGap) co_return status;
  QR_CO_RETURN_IF_ERROR(co_await NoteGap());
  losses_ = 0;
  co_return co_await CatchUp();
}

// A new ledger begins at its creation, so that it misses no change that came before this round.
Task<Status> LedgerAppender::BeginOrigin() {
  const bool is_new = !view_.head_quad && view_.record.epoch == view_.epoch;
  LeafWriter writer(view_.head);
  writer.BeginOrigin(view_.record, view_.epoch, is_new ? view_.record.hold : view_.at,
                     context_.WallNow());
  QR_CO_RETURN_IF_ERROR(co_await Commit(writer.Finish()));
  if (is_new) co_return OkStatus();
  context_.env.Log(LogLevel::kWarning,
                   StrCat("after a restore or a recovery, the ledger '", key_,
                          "' continues under the origin ", view_.record.OriginIn(view_.epoch)));
  co_return co_await Renew();
}

Task<Status> LedgerAppender::NoteGap() {
  const Timestamp since = position_;
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.quads().Now());
  LeafWriter writer(view_.head);
  writer.NoteGap(since, now, context_.WallNow());
  QR_CO_RETURN_IF_ERROR(co_await Commit(writer.Finish()));
  ++counts_.gaps;
  context_.env.Log(LogLevel::kWarning,
                   StrCat("the ledger '", key_, "' has a gap from timestamp ", since, " to ", now,
                          ", because those versions are gone"));
  co_return co_await Renew();
}

Task<Status> LedgerAppender::CatchUp() {
  const bool renews = options_.urgent || context_.Now() >= renew_at_;
  Timestamp until = renews ? view_.at : Marks(context_.records()).Newest().value_or(Mark()).at;
  resumed_.reset();
  if (const std::optional<OpenLeaf> open = view_.head.open) {
    if (open->commitments.size() > 0) resumed_ = open->at;
    until = std::max(until, open->at);
    if (open->is_state) {
      ChangesRequest state{.until = open->at, .from_nothing = true};
      QR_CO_RETURN_IF_ERROR(co_await Append(std::move(state)));
    }
  }
  if (position_ < until) {
    ChangesRequest changes{.since = position_, .until = until, .order = ChangeOrder::kByTimestamp};
    QR_CO_RETURN_IF_ERROR(co_await Append(std::move(changes)));
  }
  if (renews) co_return co_await Renew();
  co_return OkStatus();
}

Task<Status> LedgerAppender::Append(ChangesRequest request) {
  const Timestamp until = request.until;
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  std::vector<Toggle> batch;
  size_t bytes = 0;
  while (true) {
    if (!options_.goes_on()) co_return Cancelled("this node no longer writes the ledger");
    StatusOr<std::vector<Toggle>> toggles = co_await stream->Next();
    history_gone_ = OldestLeft(toggles.status()).has_value();
    QR_CO_RETURN_IF_ERROR(toggles.status());
    if (toggles->empty()) break;
    for (Toggle& toggle : *toggles) {
      if (QR_MUTANT("ledger-crosses-datasets")) {
        const rdf::Term own = rdf::OwnGraphName(toggle.quad.graph);
        toggle.quad.graph = rdf::StoredGraph(view_.record.dataset, own);
      }
      if (!view_.record.CoversStored(toggle.quad.graph)) continue;
      // An auditor knows a graph only by the name that it has in its dataset.
      if (!view_.record.dataset.empty()) toggle.quad.graph = rdf::OwnGraphName(toggle.quad.graph);
      if (batch.size() == LedgerStore::kBatchQuadsMax || bytes >= kBatchBytesMax) {
        std::vector<Toggle> full = std::exchange(batch, {});
        QR_CO_RETURN_IF_ERROR(co_await Write(std::move(full), std::nullopt));
        if (context_.Now() >= renew_at_) QR_CO_RETURN_IF_ERROR(co_await Renew());
        bytes = 0;
      }
      bytes += BytesOfToggle(toggle);
      batch.push_back(std::move(toggle));
    }
  }
  if (!batch.empty() || view_.head.open)
    QR_CO_RETURN_IF_ERROR(co_await Write(std::move(batch), until));
  position_ = std::max(position_, until);
  co_return OkStatus();
}

Task<Status> LedgerAppender::Write(std::vector<Toggle> toggles, std::optional<Timestamp> complete) {
  if (resumed_) QR_CO_RETURN_IF_ERROR(co_await DropLogged(&toggles));
  if (toggles.empty() && !complete) co_return OkStatus();
  const size_t quads = toggles.size();
  // The worker shares this, because it may still run when this frame is destroyed.
  const auto job = std::make_shared<LeafJob>();
  job->toggles = std::move(toggles);
  job->complete = complete;
  job->marks = LaterMarks();
  if (quads > 0) job->salts = context_.env.Secret(quads * ledger::kSaltBytes);
  job->step.head = view_.head;
  Closure run = [job] { job->Run(); };
  co_await RunOffloaded(context_.env.executor(), std::move(run));
  if (complete && !view_.head.open && QR_MUTANT("leaf-apart-from-cursor")) {
    LedgerStep leaves{.head = job->step.head, .inserts = std::exchange(job->step.inserts, {})};
    leaves.head.cursor = view_.head.cursor;
    QR_CO_RETURN_IF_ERROR(co_await Commit(std::move(leaves)));
  }
  QR_CO_RETURN_IF_ERROR(co_await Commit(std::move(job->step)));
  counts_.quads += quads;
  co_return OkStatus();
}

Task<Status> LedgerAppender::DropLogged(std::vector<Toggle>* toggles) {
  const auto subject_of = [this](const Toggle& toggle) {
    return SubjectOfEntries(view_.record.id, ledger::CanonicalLine(toggle.quad));
  };
  std::vector<txn::ReadPattern> patterns;
  for (const Toggle& toggle : *toggles) {
    if (toggle.at == resumed_) patterns.push_back(PatternOfLedgerSubject(subject_of(toggle)));
  }
  if (patterns.empty()) co_return OkStatus();
  std::set<rdf::Term> logged;
  InternalQuads::Visitor note = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(const LedgerEntry entry, DecodeEntry(quad));
    if (view_.head.IsPending(entry.epoch, entry.leaf)) logged.insert(quad.subject);
    return OkStatus();
  };
  LedgerView present = view_;
  QR_CO_ASSIGN_OR_RETURN(present.at, co_await store_.quads().Now());
  QR_CO_RETURN_IF_ERROR(co_await store_.Visit(present, std::move(patterns), std::move(note)));
  std::erase_if(*toggles, [&](const Toggle& toggle) {
    return toggle.at == resumed_ && logged.contains(subject_of(toggle));
  });
  co_return OkStatus();
}

Task<Status> LedgerAppender::Commit(LedgerStep step) {
  const uint64_t before = step.head.epoch == view_.head.epoch ? view_.head.leaves.size() : 0;
  QR_CHECK(step.head.leaves.size() >= before) << "a ledger would lose leaves";
  QR_CHECK(step.head.epoch != view_.head.epoch || step.head.cursor >= view_.head.cursor)
      << "a ledger's cursor would go back";
  QR_CO_RETURN_IF_ERROR(co_await store_.Commit(&view_, std::move(step), options_.urgent));
  counts_.leaves += view_.head.leaves.size() - before;
  position_ = std::max(position_, view_.head.cursor);
  co_return OkStatus();
}

Task<Status> LedgerAppender::Renew() {
  QR_CO_RETURN_IF_ERROR(co_await store_.Renew(view_, position_, /*progressed=*/true));
  renew_at_ = context_.Now() + std::max<Duration>(store_.holds().RenewInterval(), seconds(1));
  co_return OkStatus();
}

std::vector<Mark> LedgerAppender::LaterMarks() const {
  std::vector<Mark> later = {{context_.WallNow(), Timestamp(UINT64_MAX)}};
  const Marks marks(context_.records());
  for (std::optional<Mark> mark = marks.Newest(); mark && mark->at > position_;
       mark = marks.AtOrBefore({mark->time.unix_us - 1})) {
    later.push_back(*mark);
  }
  std::ranges::reverse(later);
  return later;
}

}  // namespace quadraft::node
