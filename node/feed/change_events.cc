#include "node/feed/change_events.h"

#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/base/errors.h"

namespace quadraft::node {

Task<Status> ChangeEvents::Run() {
  QR_CO_RETURN_IF_ERROR((co_await Open()).status());
  BeginEventStream();
  if (request_.head_only) co_return OkStatus();
  // A client that began with since=now must have a cursor before its connection can break.
  if (given_) SendProgress(position_);
  // No hint is lost, because every write after the next timestamp comes after the subscription.
  Subscribe(request_.filter.Patterns());
  QR_CO_RETURN_IF_ERROR(co_await SendInitial());
  QR_CO_ASSIGN_OR_RETURN(const Cursor present, co_await PresentCursor(parts_));
  if (QR_MUTANT("progress-overtakes-change")) SendProgress(present.at);
  QR_CO_RETURN_IF_ERROR(co_await CatchUp(present.at));
  uint64_t beat = context_.rounds.beat();
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(RoundPtr round, co_await NextRound(MonotonicTime::max()));
    const bool beats = round->beat > beat;
    if (beats) beat = round->beat;
    QR_CO_RETURN_IF_ERROR(co_await SendRound(std::move(round)));
    if (beats) SendProgress(position_);
  }
}

// A browser never reconnects after a status other than 200, and cannot read the body of one.
void ChangeEvents::End(const Status& why) {
  if (IsCursorGone(why)) {
    ++context_.counts.resets;
    // Without an id, the client's next request begins with the initial quads again.
    std::string forget;
    if (request_.asks_initial) http::AppendEventId(&forget, "");
    return EndWithEvent("reset", why, forget);
  }
  const bool transient = absl::IsUnavailable(why) || absl::IsResourceExhausted(why);
  if (begun() || (request_.reconnects && transient)) return EndWithEvent("end", why);
  RespondError(writer_, why, request_.accept);
}

bool ChangeEvents::BeginChange(Timestamp at, Timestamp) {
  if (QR_MUTANT("cursor-before-change")) http::AppendEventId(&events_, CursorAt(at).Text());
  AppendHeaders(&patch_, at);
  patch_ += rdf::kPatchBegin;
  return true;
}

void ChangeEvents::AddRow(std::string_view row) {
  if (patch_.size() + row.size() + rdf::kPatchCommit.size() > kPartBytes) {
    http::AppendEvent(&events_, "part", patch_);
    patch_.clear();
  }
  patch_ += row;
}

void ChangeEvents::EndChange(Timestamp at) {
  patch_ += rdf::kPatchCommit;
  http::AppendEvent(&events_, "change", std::exchange(patch_, {}));
  http::AppendEventId(&events_, CursorAt(at).Text());
  given_ = at;
}

void ChangeEvents::Flush() { Send(std::exchange(events_, {}), position_); }

void ChangeEvents::OnWindow() {
  if (parts_.Now() - progress_at_ >= Rounds::kBeatInterval) SendProgress(position_);
}

void ChangeEvents::SendProgress(Timestamp at) {
  const std::string cursor = CursorAt(at).Text();
  http::AppendEvent(&events_, "progress", cursor);
  http::AppendEventId(&events_, cursor);
  given_ = at;
  progress_at_ = parts_.Now();
  Flush();
}

}  // namespace quadraft::node
