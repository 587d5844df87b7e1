#include "node/update/mutations.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/auth/request_signer.h"
#include "node/base/traces.h"
#include "node/shard/session_http.h"
#include "node/update/update_dialect.h"

namespace quadraft::node {
namespace {

constexpr size_t kLongBytes = 256u << 10;
// A leader that handed over, or lost the lead over a long request, lives, and knows best what became of it.
constexpr Duration kOldLeaderPatience = seconds(2);
constexpr Duration kShortPatience = seconds(1);  // Of short requests: a leader that has died leaves no client waiting for long.
constexpr uint32_t kForwardMarginMs =
    50;  // The leader gives up this much earlier than the node that waits for it.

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

}  // namespace

Mutations::Mutations(Env& env, NodeId self, Shard& shard, WideUpdates* wide, RpcEndpoint& rpc, Remote& remote, Metrics& metrics,
                     TaskScope& tasks, const QueryResources& resources, bool sessions_known)
    : env_(env),
      self_(self),
      shard_(shard),
      rpc_(rpc),
      metrics_(metrics),
      tasks_(tasks),
      wide_(wide),
      resources_(resources),
      calls_(env, rpc, tasks),
      proposals_(env, shard, remote, metrics, resources) {
  Handle(RpcMethod::kMutate);
  if (!sessions_known) return;
  Handle(RpcMethod::kMutateInSession);
  Handle(RpcMethod::kMutateIf);
  Handle(RpcMethod::kMutateBy);
  Handle(RpcMethod::kMutateInDialect);
}

void Mutations::Handle(RpcMethod method) {
  rpc_.Handle(method, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
    proto::MutationRequest request;
    if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return reply(DataLoss("the forwarded update could not be decoded; nothing was done"));
    }
    tasks_.Spawn([](Mutations& self, proto::MutationRequest request,
                    RpcEndpoint::Reply reply) -> Task<void> {
      const MonotonicTime deadline = self.env_.clock().Now() + milliseconds(request.timeout_ms());
      Status signed_by = self.resources_.signer->Check(request);
      if (!signed_by.ok()) {  // The cluster's key may be among what a new leader has not applied yet.
        const auto fresh = co_await self.shard_.FreshIndex();
        signed_by = fresh.ok() ? self.resources_.signer->Check(request) : fresh.status();
      }
      if (!signed_by.ok()) {
        reply(std::move(signed_by));
        co_return;
      }
      trace::Span span(self.resources_.tracer, TraceOf(request), "forwarded update", trace::SpanKind::kServer);
      PassOn(span.context(), &request);
      auto response = co_await self.RunHere(std::make_shared<const proto::MutationRequest>(std::move(request)), deadline);
      span.End(response.status());
      if (response.ok()) {
        reply(response->SerializeAsString());
      } else {
        reply(std::move(response).status());
      }
    }(*this, std::move(request), std::move(reply)));
  });
}

Task<StatusOr<proto::MutationResponse>> Mutations::Run(proto::MutationRequest from, MonotonicTime deadline, Duration patience,
                                                         std::function<bool()> client_gone) {
  const auto request = std::make_shared<const proto::MutationRequest>(std::move(from));
  const bool witness = shard_.is_witness();
  if (IsWide(*request) && !witness) co_return co_await wide_->Run(request, deadline, std::move(client_gone));
  Status last = Unavailable("no leader is known");
  bool unknown = false;  // A try of it that may yet be done. Only of an update in a session there is a next one then.
  MonotonicTime patient_until = env_.clock().Now() + patience;
  while (!Expired(deadline) && !Expired(patient_until) && !(client_gone && client_gone())) {
    if (const std::optional<NodeId> leader = shard_.leader(); leader && !(witness && leader == self_)) {
      const MonotonicTime start = env_.clock().Now();
      StatusOr<proto::MutationResponse> response = last;
      if (leader == self_) {
        response = co_await proposals_.Run(request, deadline);
      } else {
        metrics_.updates_forwarded_total.Add();
        response = co_await Forward(*leader, request, deadline);
      }
      const bool open = InSession(*request) && absl::IsDeadlineExceeded(response.status());
      const bool blindly = leader != self_ && !response.ok() && QR_MUTANT("forward-retried-blindly");
      if (!open && !blindly && !absl::IsUnavailable(response.status())) co_return Answer(std::move(response), unknown);
      unknown |= open && !QR_MUTANT("session-retry-reported-as-failed");
      last = response.status();
      patient_until += env_.clock().Now() - start;
    }
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
  }
  if (unknown) co_return DeadlineExceeded("the outcome is unknown: ", last.message(), "; send it again with the same sequence");
  co_return Unavailable("nothing was done: ", last.message(),
                        "; retry, and check that a majority of the nodes runs");
}

// The beginning and the end of sessions are the first shard's alone.
bool Mutations::IsWide(const proto::MutationRequest& request) const {
  return wide_ != nullptr && (!request.has_session() || InSession(request));
}

// With several shards only a witness forwards an update: it has no data to evaluate it with.
Task<StatusOr<proto::MutationResponse>> Mutations::RunHere(Request request, MonotonicTime deadline) {
  if (IsWide(*request)) co_return co_await wide_->Run(request, deadline, nullptr);
  co_return co_await proposals_.Run(request, deadline);
}

Task<StatusOr<proto::MutationResponse>> Mutations::Forward(NodeId leader, Request request, MonotonicTime deadline) {
  if (request->has_by() && QR_MUTANT("update-without-its-principal")) {
    auto nobodys = std::make_shared<proto::MutationRequest>(*request);
    nobodys->clear_by();
    request = std::move(nobodys);
  }
  const Duration left = deadline - env_.clock().Now();
  const auto left_ms = static_cast<uint32_t>(std::max<int64_t>(left.count() / 1000000, 1));
  trace::Span span(resources_.tracer, TraceOf(*request), "forward", trace::SpanKind::kClient);
  span.Set("quadraft.leader", leader.value());
  proto::MutationRequest of_this_try;
  PassOn(span.context(), &of_this_try);
  of_this_try.set_timeout_ms(left_ms > 2 * kForwardMarginMs ? left_ms - kForwardMarginMs : left_ms);
  if (request->has_by()) {
    std::string signature;
    QR_CO_RETURN_IF_ERROR(co_await resources_.signer->Sign(*request, &signature, deadline));
    of_this_try.mutable_by()->set_signature(std::move(signature));
  }
  std::string bytes = request->SerializeAsString() + of_this_try.SerializeAsString();  // Reads as one message.
  // In a session it is sent to the next leader at once.
  const Duration short_patience = InSession(*request) ? Duration(0) : kShortPatience;
  const Duration patience = bytes.size() > kLongBytes ? kOldLeaderPatience : short_patience;
  const RpcMethod method = request->has_dialect()     ? RpcMethod::kMutateInDialect
                           : request->has_by()        ? RpcMethod::kMutateBy
                           : request->has_condition() ? RpcMethod::kMutateIf
                           : request->has_session() ? RpcMethod::kMutateInSession
                                                    : RpcMethod::kMutate;
  auto answer = co_await calls_.Call(shard_, leader, method, std::move(bytes), left, patience);
  span.End(answer.status());
  if (absl::IsUnimplemented(answer.status()) && request->has_condition()) {
    co_return Annotate(answer.status(), StrCat("node ", leader, ", which leads, refused an update with If-Match or If-None-Match"));
  }
  if (!answer.ok()) co_return ExplainDialectRefusal(*request, leader, answer.status());
  proto::MutationResponse response;
  if (!response.ParseFromString(*answer)) {
    co_return DeadlineExceeded("node ", leader,
                               " sent an answer that could not be decoded; the outcome is unknown");
  }
  co_return response;
}

}  // namespace quadraft::node
