#include "node/feed/change_page.h"

#include <algorithm>
#include <utility>

#include "core/rdf/patch.h"
#include "node/base/errors.h"

namespace quadraft::node {

Task<Status> ChangePage::Run() {
  const MonotonicTime deadline = parts_.Now() + request_.wait;
  QR_CO_ASSIGN_OR_RETURN(present_, co_await Open());
  QR_CO_RETURN_IF_ERROR(co_await SendInitial());
  QR_CO_RETURN_IF_ERROR(co_await CatchUp(present_));
  if (!full() && request_.wait > Duration(0)) QR_CO_RETURN_IF_ERROR(co_await AwaitChange(deadline));
  if (!full()) BeginPage(position_);
  SendText();
  co_return OkStatus();
}

Task<Status> ChangePage::AwaitChange(MonotonicTime deadline) {
  Subscribe(request_.filter.Patterns());
  // A write before the subscription may have had its round already.
  QR_CO_ASSIGN_OR_RETURN(const Cursor present, co_await PresentCursor(parts_));
  present_ = std::max(present_, present.at);
  QR_CO_RETURN_IF_ERROR(co_await CatchUp(present_));
  while (!full()) {
    QR_CO_ASSIGN_OR_RETURN(RoundPtr round, co_await NextRound(deadline));
    if (round == nullptr) break;
    present_ = std::max(present_, round->until.at);
    QR_CO_RETURN_IF_ERROR(co_await SendRound(std::move(round)));
    if (parts_.Now() >= deadline) break;
  }
  co_return OkStatus();
}

void ChangePage::End(const Status& why) {
  if (IsCursorGone(why)) ++context_.counts.resets;
  if (!begun()) return RespondError(writer_, why, request_.accept);
  writer_.notes().reason = Message(why);
  writer_.Abort(Message(why));
}

void ChangePage::BeginPage(Timestamp end) {
  end_ = end;
  AppendHeaders(&text_, end);
}

bool ChangePage::BeginChange(Timestamp at, Timestamp known) {
  if (!full()) BeginPage(std::min(known, Timestamp(at.value() + request_.limit - 1)));
  if (at > end_) return false;
  text_ += rdf::kPatchBegin;
  return true;
}

void ChangePage::EndChange(Timestamp) { text_ += rdf::kPatchCommit; }

void ChangePage::Flush() {
  if (begun() || text_.size() >= kHeldBackBytes) SendText();
}

void ChangePage::SendText() {
  if (!begun()) {
    const Timestamp end = end_.value_or(position_);
    Begin({{"content-type", std::string(rdf::kPatchMediaType)},
           {"quadraft-cursor", CursorAt(end).Text()},
           {"quadraft-more", end < present_ ? "true" : "false"}});
  }
  Send(std::exchange(text_, {}), given_.value_or(position_));
}

}  // namespace quadraft::node
