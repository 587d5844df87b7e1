#include "node/feed/live_query.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "net/http/event_stream.h"
#include "node/auth/readable_graphs.h"
#include "node/base/errors.h"
#include "node/feed/filter.h"
#include "node/query/queries.h"
#include "node/query/query_reading.h"
#include "node/query/read_set.h"
#include "node/query/transaction_scope.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {

LiveQuery::LiveQuery(Context context, sparql::Query query, const QueryRequest& request,
                     http::ResponseWriter writer)
    : Consumer(context, request.by, std::move(writer)),
      query_(std::make_shared<const sparql::Query>(std::move(query))),
      text_(request.text),
      reading_(request.reading),
      accept_(request.accept),
      timeout_(request.deadline - parts_.Now()),
      has_other_options_(request.explain || request.freshness.at || request.freshness.at_time ||
                         TransactionOf(writer_) != nullptr) {}

LiveQuery::~LiveQuery() { parts_.resources.memory->Give(answer_bytes_); }

Status LiveQuery::Keep(std::shared_ptr<const LiveAnswer> answer) {
  sparql::MemoryPool& memory = *parts_.resources.memory;
  memory.Give(std::exchange(answer_bytes_, 0));
  answer_ = nullptr;
  if (answer == nullptr) return OkStatus();
  size_t bytes = answer->reads.size() * sizeof(txn::ReadPattern);
  for (const std::string& row : answer->rows) bytes += sizeof(std::string) + row.size();
  if (!memory.Take(bytes))
    return ResourceExhausted("this node has no memory left for the answer of a live query");
  answer_bytes_ = bytes;
  answer_ = std::move(answer);
  return OkStatus();
}

void LiveQuery::ForgetErased(Timestamp through) {
  Consumer::ForgetErased(through);
  if (!stale_ && position_.at >= through) return;
  Keep(nullptr).IgnoreError();
  stale_ = true;
}

Task<Status> LiveQuery::Run() {
  if (has_other_options_) {
    co_return InvalidArgument(
        "a live query follows the present, so it takes neither explain, at nor a transaction");
  }
  QR_CO_RETURN_IF_ERROR(CheckLiveQuery(*query_));
  QR_CO_RETURN_IF_ERROR((co_await PresentCursorForRequest(parts_)).status());
  const http::Request* const request = writer_.event_stream_request();
  const bool head_only = request != nullptr && request->method == "HEAD";
  QR_CO_RETURN_IF_ERROR(co_await Adopt());
  QR_CO_RETURN_IF_ERROR(co_await Refresh());
  if (head_only) co_return OkStatus();
  uint64_t beat = context_.rounds.beat();
  while (true) {
    const MonotonicTime deadline = stale_ ? next_run_ : MonotonicTime::max();
    QR_CO_ASSIGN_OR_RETURN(RoundPtr round, co_await NextRound(deadline));
    const bool beats = round != nullptr && round->beat > beat;
    if (beats) beat = round->beat;
    if (round != nullptr) QR_CO_RETURN_IF_ERROR(co_await Follow(std::move(round)));
    stale_ |= indexes_ != parts_.resources.indexes || IsOutdated();
    if (stale_ && parts_.Now() >= next_run_) QR_CO_RETURN_IF_ERROR(co_await Refresh());
    if (!beats) continue;
    // A comment keeps the connection alive while the query rests.
    std::string event = stale_ ? ":\n\n" : "";
    if (!stale_)
      http::AppendEvent(&event, "progress", StrCat("{\"timestamp\": ", position_.at, "}"));
    Send(std::move(event), position_.at);
  }
}

// A browser gives up for good after any status but 200.
void LiveQuery::End(const Status& why) {
  const http::Request* const request = writer_.event_stream_request();
  const bool reconnects =
      request != nullptr && !http::Find(request->headers, "last-event-id").empty();
  const bool transient = absl::IsUnavailable(why) || sparql::HttpStatusFor(why) == 429;
  if (begun() || (reconnects && transient)) return EndWithEvent("end", why);
  RespondError(writer_, why, accept_);
}

bool LiveQuery::IsOutdated() const {
  return dataset_id_ != PresentScope().dataset_id() ||
         (reading_ != nullptr && reading_->IsOutdated());
}

Task<Status> LiveQuery::Adopt() {
  if (reading_ != nullptr && reading_->IsOutdated()) {
    QR_CO_ASSIGN_OR_RETURN(sparql::Query query, reading_->Parse(text_));
    query_ = std::make_shared<const sparql::Query>(std::move(query));
  }
  dataset_id_ = PresentScope().dataset_id();
  // No hint is lost, because every write after the next timestamp comes after the subscription.
  Subscribe(PatternsReadBy(*query_));
  QR_CO_ASSIGN_OR_RETURN(position_, co_await PresentCursor(parts_));
  co_return OkStatus();
}

Task<Status> LiveQuery::Follow(RoundPtr round) {
  QR_CO_RETURN_IF_ERROR(co_await CheckLogin());
  const Cursor until = round->until;
  if (until.at <= position_.at) co_return OkStatus();
  stale_ |= until.epoch != position_.epoch ||
            ScopeOf(FeedFilter(), PresentRights().get()) != position_.scope;
  if (!stale_) {
    QR_CO_ASSIGN_OR_RETURN(const bool touched, co_await IsTouchedBy(std::move(round)));
    stale_ |= touched;
  }
  position_.at = until.at;
  position_.epoch = until.epoch;
  co_return OkStatus();
}

bool LiveQuery::Reads(const rdf::Quad& quad, const RequestScope& scope) const {
  if (answer_ == nullptr) return true;
  rdf::Quad renamed;
  const rdf::Quad* const shown = scope.Shown(quad, &renamed);
  const auto matches = [shown](const txn::ReadPattern& pattern) { return pattern.Matches(*shown); };
  return shown != nullptr && std::ranges::any_of(answer_->reads, matches);
}

Task<StatusOr<bool>> LiveQuery::IsTouchedBy(RoundPtr round) {
  const RequestScope scope = PresentScope();
  const auto touches = [&](const Toggle& toggle) {
    return toggle.at > position_.at && Reads(toggle.quad, scope);
  };
  if (subscription().IsServedBy(*round, position_.at))
    co_return std::ranges::any_of(round->toggles, touches);
  ++context_.counts.own_reads;
  const std::unique_ptr<ChangeStream> stream = parts_.changes.Read(
      {.since = position_.at, .until = round->until.at, .patterns = scope.Stored(answer_->reads)});
  round = nullptr;
  while (true) {
    const StatusOr<std::vector<Toggle>> toggles = co_await stream->Next();
    if (IsCursorGone(toggles.status())) co_return true;
    QR_CO_RETURN_IF_ERROR(toggles.status());
    if (toggles->empty()) co_return false;
    if (std::ranges::any_of(*toggles, touches)) co_return true;
  }
}

Task<Status> LiveQuery::Refresh() {
  for (int snapshots = 1;; ++snapshots) {
    StatusOr<Outcome> outcome = co_await Evaluate();
    if (outcome.ok() && IsOutdated()) {
      if (snapshots == kSnapshotsMax)
        co_return Unavailable("the dataset or its settings keep changing");
      QR_CO_RETURN_IF_ERROR(co_await Adopt());
      continue;
    }
    if (outcome.ok()) {
      if (QR_MUTANT("live-read-set-not-renewed") && answer_ != nullptr)
        outcome->answer->reads = answer_->reads;
      QR_CO_RETURN_IF_ERROR(Keep(std::move(outcome->answer)));
      stale_ = false;
      writer_.notes().rows = answer_->rows.size();
      if (!begun()) {
        BeginEventStream();
        // The id only makes a browser say that it reconnects. It precedes the event's empty line.
        outcome->event.insert(outcome->event.size() - 1, "id: live\n");
      }
      // A delta also has the rows that went, which are older.
      Send(std::move(outcome->event), std::exchange(answered_at_, position_.at));
      co_return OkStatus();
    }
    const bool passing = IsCursorGone(outcome.status()) || sparql::IsShardFailure(outcome.status());
    if (!passing) co_return outcome.status();
    if (snapshots == kSnapshotsMax) co_return Unavailable(outcome.status().message());
    QR_CO_ASSIGN_OR_RETURN(position_, co_await PresentCursor(parts_));
  }
}

Task<StatusOr<LiveQuery::Outcome>> LiveQuery::Evaluate() {
  ++context_.counts.live_runs;
  const Clock& clock = parts_.env.clock();
  const MonotonicTime deadline = clock.Now() + timeout_;
  Freshness freshness;
  freshness.at = position_.at;
  const std::vector<txn::ReadPattern> read_set = ReadSetOf(*query_, parts_.snapshots.shard_count());
  QR_CO_ASSIGN_OR_RETURN(DatasetView dataset,
                         co_await parts_.queries.ReadPart(read_set, freshness, deadline, by_));
  position_.scope = ScopeOf(FeedFilter(), dataset.rights.get());
  const auth::Limits of_user = parts_.access.LimitsOf(by_);
  sparql::QueryLimits limits = parts_.resources.Limits(parts_.env, deadline);
  indexes_ = limits.indexes;
  Narrow(of_user, clock, &limits);
  // With one thread, the time that a run takes bounds its processor time.
  limits.helpers = nullptr;
  const size_t rows_max =
      of_user.rows == 0 ? kLiveRowsMax : std::min<size_t>(of_user.rows, kLiveRowsMax);
  DatasetWork<Outcome> work = [query = query_, before = answer_, at = position_.at, rows_max](
                                  const DatasetView& data,
                                  const sparql::QueryLimits& own) -> StatusOr<Outcome> {
    QR_ASSIGN_OR_RETURN(LiveAnswer answer, EvaluateLiveQuery(*query, data.view, own, rows_max));
    std::string event = LiveEvent(before.get(), answer, at);
    return Outcome{std::make_shared<LiveAnswer>(std::move(answer)), std::move(event)};
  };
  const MonotonicTime began = clock.Now();
  StatusOr<Outcome> outcome = co_await RunOverDataset<Outcome>(
      parts_.env, parts_.resources.metrics, std::move(dataset), limits, std::move(work));
  next_run_ = clock.Now() + kRestFactor * (clock.Now() - began);
  co_return outcome;
}

}  // namespace quadraft::node
