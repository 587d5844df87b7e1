#include "node/base/rpc.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

// What became of a call that is asked after.
constexpr std::string_view kNeverCame = "never came", kUnderWay = "under way", kAnswered = "answered", kForgotten = "forgotten";

}  // namespace

RpcEndpoint::RpcEndpoint(Env& env, std::vector<NodeId> peers)
    : env_(env), incarnation_(env.random("rpc/incarnation").Next() | 1) {
  env_.network().OnMessage(Channel::kRpc, [this, alive = std::weak_ptr<bool>(alive_)](
                                              NodeId from, std::string_view bytes) {
    if (!alive.expired()) Receive(from, bytes);
  });
  for (const NodeId peer : peers) {
    proto::RpcFrame hello;
    hello.set_kind(proto::RpcFrame::HELLO);
    SendFrame(peer, std::move(hello));
  }
}

RpcEndpoint::~RpcEndpoint() {
  for (auto& [call, pending] : pending_) {
    env_.executor().Cancel(pending.timer);
    env_.executor().Cancel(pending.ask_timer);
  }
}

void RpcEndpoint::Handle(RpcMethod method, Handler handler) {
  handlers_[method] = std::move(handler);
}

void RpcEndpoint::HandleRepeatable(RpcMethod method, Handler handler) {
  repeatable_.insert(method);
  Handle(method, std::move(handler));
}

MonotonicTime RpcEndpoint::answered_at(NodeId node) const {
  const auto found = answered_at_.find(node);
  return found == answered_at_.end() ? MonotonicTime() : found->second;
}

void RpcEndpoint::Call(NodeId to, RpcMethod method, std::string request, Duration timeout,
                       absl::AnyInvocable<void(StatusOr<std::string>)> done) {
  if (pending_.size() >= kCallsPendingMax) {
    env_.executor().Post([done = std::move(done)]() mutable {
      done(ResourceExhausted("more than ", kCallsPendingMax,
                             " calls to other nodes are pending; retry later"));
    });
    return;
  }
  const uint64_t call = next_call_++;
  PendingCall& pending = pending_[call];
  pending.to = to;
  pending.method = method;
  pending.request = std::move(request);
  pending.done = std::move(done);
  pending.timer = env_.executor().RunAfter(timeout, [this, call, to] {
    Complete(call,
             DeadlineExceeded("node ", to, " did not answer in time; the outcome is unknown"));
  });
  SendRequest(call, pending);
  if (timeout > kAskAfter) AskLater(call, pending);
}

void RpcEndpoint::AskLater(uint64_t call, PendingCall& pending) {
  pending.ask_timer = env_.executor().RunAfter(pending.ask_after, [this, call] { AskAfter(call); });
  pending.ask_after = std::min<Duration>(2 * pending.ask_after, kAskAfterMax);
}

void RpcEndpoint::AskAfter(uint64_t call) {
  const PendingCall& pending = pending_.at(call);
  std::string question;
  PutVarint(&question, call);
  Call(pending.to, RpcMethod::kAskAfter, std::move(question), kAskAfter,
       [this, call, alive = std::weak_ptr<bool>(alive_)](const StatusOr<std::string>& fate) {
         if (!alive.expired()) OnFate(call, fate);
       });
}

void RpcEndpoint::OnFate(uint64_t call, const StatusOr<std::string>& fate) {
  const auto it = pending_.find(call);
  if (it == pending_.end() || absl::IsUnimplemented(fate.status())) return;  // It was answered meanwhile; or who has it is an older program.
  PendingCall& pending = it->second;
  if (fate.ok()) {
    std::string_view word = *fate;
    uint64_t incarnation = 0;
    // Only the life that may have done it can say that it did not, and only that one may be sent it again.
    const bool same = GetFixed(&word, &incarnation) && incarnation == pending.sent_to_incarnation && incarnation == peer_incarnations_[pending.to];
    if (!same && pending.sent_to_incarnation != 0 && !QR_MUTANT("rpc-retried-after-restart")) {
      return Complete(call, DeadlineExceeded("node ", pending.to, " was restarted during the call; the outcome is unknown"));
    }
    if (word == kForgotten) {
      return Complete(call, DeadlineExceeded("the answer of node ", pending.to, " was lost; the outcome is unknown"));
    }
    if (word == kNeverCame) {
      SIM_SOMETIMES(true, "rpc-lost-request-sent-again");
      SendRequest(call, pending);
    }
  }
  AskLater(call, pending);
}

std::string_view RpcEndpoint::FateOf(NodeId caller, const SeenCalls& seen, std::string_view question) {
  uint64_t call = 0;
  if (!GetVarint(&question, &call)) return kForgotten;
  if (const auto answer = seen.answers.find(call); answer != seen.answers.end()) {
    SIM_SOMETIMES(true, "rpc-lost-answer-sent-again");
    env_.network().Send(caller, Channel::kRpc, answer->second);
    return kAnswered;
  }
  if (seen.open.contains(call)) return kUnderWay;
  return call <= seen.forgotten_up_to || seen.calls.contains(call) ? kForgotten : kNeverCame;
}

void RpcEndpoint::SendRequest(uint64_t call, PendingCall& pending) {
  pending.sent_to_incarnation = peer_incarnations_[pending.to];
  proto::RpcFrame frame;
  frame.set_kind(proto::RpcFrame::REQUEST);
  frame.set_call(call);
  frame.set_to_incarnation(pending.sent_to_incarnation);
  frame.set_method(static_cast<uint32_t>(pending.method));
  frame.set_body(pending.request);
  if (SIM_MAYBE("rpc-sent-twice")) SendFrame(pending.to, frame);
  SendFrame(pending.to, std::move(frame));
}

void RpcEndpoint::SendFrame(NodeId to, proto::RpcFrame frame) {
  frame.set_from_incarnation(incarnation_);
  env_.network().Send(to, Channel::kRpc, frame.SerializeAsString());
}

void RpcEndpoint::Complete(uint64_t call, StatusOr<std::string> answer) {
  const auto it = pending_.find(call);
  if (it == pending_.end()) return;
  env_.executor().Cancel(it->second.timer);
  env_.executor().Cancel(it->second.ask_timer);
  auto done = std::move(it->second.done);
  pending_.erase(it);
  done(std::move(answer));
}

void RpcEndpoint::Receive(NodeId from, std::string_view bytes) {
  proto::RpcFrame frame;
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    env_.Log(LogLevel::kWarning,
             StrCat("rpc: dropped ", bytes.size(), " bytes from node ", from, ": not an RpcFrame"));
    return;
  }
  switch (frame.kind()) {
    case proto::RpcFrame::REQUEST:
      return ReceiveRequest(from, frame);
    case proto::RpcFrame::RESPONSE:
      return ReceiveResponse(from, frame);
    case proto::RpcFrame::REJECTED:
      return ReceiveRejection(from, frame);
    case proto::RpcFrame::HELLO:
      return OnHello(from, frame.from_incarnation());
    default:
      return;  // A kind of a later version: its sender times out.
  }
}

// What an earlier life of that node was asked has no answer any more.
void RpcEndpoint::OnHello(NodeId from, uint64_t incarnation) {
  if (std::exchange(peer_incarnations_[from], incarnation) == incarnation) return;
  std::vector<uint64_t> lost;
  for (const auto& [call, pending] : pending_) {
    if (pending.to == from && pending.sent_to_incarnation != 0 && pending.sent_to_incarnation != incarnation) lost.push_back(call);
  }
  for (const uint64_t call : lost) {
    Complete(call, DeadlineExceeded("node ", from, " was restarted during the call; the outcome is unknown"));
  }
}

size_t RpcEndpoint::ShareOfPeer(size_t limit) const {
  return limit * kPeersWithFullMemory / std::max(seen_.size(), kPeersWithFullMemory);
}

bool RpcEndpoint::SeenCalls::FirstTime(uint64_t call, size_t calls_max) {
  if (call <= forgotten_up_to) return false;
  const size_t known = calls.size();
  calls.insert(calls.end(), call);  // Calls mostly come in order.
  if (calls.size() == known) return false;
  Forget(calls_max);
  return true;
}

void RpcEndpoint::SeenCalls::Forget(size_t calls_max) {
  while (calls.size() > calls_max) {
    forgotten_up_to = *calls.begin();
    calls.erase(calls.begin());
  }
}

void RpcEndpoint::SeenCalls::Keep(uint64_t call, std::string answer, size_t bytes_max) {
  open.erase(call);
  const size_t bytes = answer.size();
  const size_t known = answers.size();
  answers.emplace_hint(answers.end(), call, std::move(answer));
  if (answers.size() == known) return;
  answered.push_back(call);
  answer_bytes += bytes;
  while (answer_bytes > bytes_max) {
    const auto oldest = answers.find(answered.front());
    answer_bytes -= oldest->second.size();
    answers.erase(oldest);
    answered.pop_front();
  }
}

// An incarnation that is new to us goes to the end. It need not be the caller's newest: its
// messages may have been late.
RpcEndpoint::SeenCalls& RpcEndpoint::SeenOf(NodeId from, uint64_t incarnation) {
  std::vector<SeenCalls>& lives = seen_[from];
  for (SeenCalls& life : lives) {
    if (life.incarnation == incarnation) return life;
  }
  for (SeenCalls& life : lives) {
    life.Forget(kCallsSeenOfPastMax);
    life.answers.clear();
    life.answered.clear();
    life.answer_bytes = 0;
  }
  if (lives.size() >= kCallerIncarnationsMax) lives.erase(lives.begin());
  lives.emplace_back().incarnation = incarnation;
  return lives.back();
}

void RpcEndpoint::SendAnswer(NodeId to, proto::RpcFrame answer, StatusOr<std::string> result, bool keeps) {
  answer.set_status_code(static_cast<int32_t>(result.status().code()));
  if (result.ok()) {
    answer.set_body(*std::move(result));
  } else {
    answer.set_status_message(Message(result.status()));
    result.status().ForEachPayload([&answer](absl::string_view type_url, const absl::Cord& payload) {
      proto::StatusPayload* const added = answer.add_status_payloads();
      added->set_type_url(std::string(type_url));
      added->set_payload(std::string(payload));
    });
    // Abseil varies the order of several payloads with their address.
    auto& payloads = *answer.mutable_status_payloads();
    std::sort(payloads.pointer_begin(), payloads.pointer_end(),
              [](const auto* a, const auto* b) { return a->type_url() < b->type_url(); });
  }
  answer.set_from_incarnation(incarnation_);
  std::string bytes = answer.SerializeAsString();
  if (keeps) {
    for (SeenCalls& life : seen_[to]) {
      if (life.incarnation == answer.to_incarnation()) life.Keep(answer.call(), bytes, ShareOfPeer(kAnswersKeptBytesMax));
    }
  }
  env_.network().Send(to, Channel::kRpc, std::move(bytes));
}

void RpcEndpoint::ReceiveRequest(NodeId from, const proto::RpcFrame& frame) {
  proto::RpcFrame answer;
  answer.set_call(frame.call());
  answer.set_to_incarnation(frame.from_incarnation());
  if (frame.to_incarnation() != incarnation_) {
    SIM_SOMETIMES(frame.to_incarnation() != 0, "rpc-refused-by-new-incarnation");
    answer.set_kind(proto::RpcFrame::REJECTED);
    answer.set_rejected_incarnation(frame.to_incarnation());
    return SendFrame(from, std::move(answer));
  }
  answer.set_kind(proto::RpcFrame::RESPONSE);
  const auto method = static_cast<RpcMethod>(frame.method());
  // A caller that asks after a repeatable call hears that it never came, and sends it again.
  const bool keeps = !repeatable_.contains(method);
  if (keeps) {
    SeenCalls& seen = SeenOf(from, frame.from_incarnation());
    const bool first_time = seen.FirstTime(frame.call(), ShareOfPeer(kCallsSeenMax));
    SIM_SOMETIMES(!first_time, "rpc-doubled-request-dropped");
    if (!first_time && !QR_MUTANT("rpc-done-twice")) return;
    if (method == RpcMethod::kAskAfter) {
      std::string fate;
      PutFixed<uint64_t>(&fate, incarnation_);
      answer.set_body(StrCat(fate, FateOf(from, seen, frame.body())));
      return SendFrame(from, std::move(answer));
    }
    seen.open.insert(frame.call());
  }
  Reply reply = [this, from, answer, keeps, open = answering_,
                 alive = std::weak_ptr<bool>(alive_)](StatusOr<std::string> result) mutable {
    open = nullptr;
    if (!alive.expired()) SendAnswer(from, std::move(answer), std::move(result), keeps);
  };
  const auto handler = handlers_.find(method);
  if (handler == handlers_.end()) {
    return reply(Unimplemented("this node knows no method ", frame.method(), "; upgrade it"));
  }
  handler->second(from, frame.body(), std::move(reply));
}

void RpcEndpoint::ReceiveResponse(NodeId from, const proto::RpcFrame& frame) {
  if (frame.to_incarnation() != incarnation_) return;  // Meant for an earlier life of this node.
  answered_at_[from] = env_.clock().Now();
  if (frame.status_code() == 0) return Complete(frame.call(), frame.body());
  Status status(static_cast<absl::StatusCode>(frame.status_code()), Absl(frame.status_message()));
  for (const proto::StatusPayload& payload : frame.status_payloads()) status.SetPayload(payload.type_url(), absl::Cord(payload.payload()));
  Complete(frame.call(), std::move(status));
}

void RpcEndpoint::ReceiveRejection(NodeId from, const proto::RpcFrame& frame) {
  if (frame.to_incarnation() != incarnation_) return;
  peer_incarnations_[from] = frame.from_incarnation();
  const auto it = pending_.find(frame.call());
  if (it == pending_.end() || it->second.to != from) return;
  PendingCall& pending = it->second;
  if (frame.rejected_incarnation() != pending.sent_to_incarnation) return;  // A doubled one.
  SIM_SOMETIMES(pending.sent_to_incarnation == 0, "rpc-sent-again-after-refusal");
  if (pending.sent_to_incarnation == 0 || QR_MUTANT("rpc-retried-after-restart"))
    return SendRequest(frame.call(), pending);
  // Another copy may have reached the earlier incarnation before it ended.
  Complete(
      frame.call(),
      DeadlineExceeded("node ", from, " was restarted during the call; the outcome is unknown"));
}

}  // namespace quadraft::node
