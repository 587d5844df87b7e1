#include "node/update/update_forwarding.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "node/auth/request_signer.h"
#include "node/base/traces.h"
#include "node/update/update_dialect.h"

namespace quadraft::node {
namespace {

// A former leader knows best what became of an update, so the sender waits a little for its answer.
// LeaderCalls extends that wait for as long as the former leader follows its successor.
// A long request may itself have cost the leadership, and that node is then still alive.
constexpr size_t kLongBytes = 256u << 10;
constexpr Duration kFormerLeaderTimeoutLong = seconds(2);
constexpr Duration kFormerLeaderTimeout = seconds(1);
// The leader gives up this much earlier than the node that waits for it.
constexpr uint32_t kForwardMarginMs = 50;
// An update of one shard begins with two varints.
constexpr size_t kShardHeadBytesMax = 20;

// An older program refuses a method that it does not know, so each feature has its own.
RpcMethod MethodFor(const proto::MutationRequest& request, UpdateRoute route) {
  if (!request.optimistic().empty()) {
    return route == UpdateRoute::kOneShard ? RpcMethod::kMutateShardOptimistic
                                           : RpcMethod::kMutateOptimistic;
  }
  if (route == UpdateRoute::kOneShard) {
    return request.has_dialect() ? RpcMethod::kMutateShardInDialect : RpcMethod::kMutateShard;
  }
  if (request.has_dialect()) return RpcMethod::kMutateInDialect;
  if (request.has_by()) return RpcMethod::kMutateBy;
  if (request.has_condition()) return RpcMethod::kMutateIf;
  return request.has_session() ? RpcMethod::kMutateInSession : RpcMethod::kMutate;
}

// The node's own commits have no principal. Where logins are required, they must still prove that
// a node has sent them.
bool NeedsNodeSignature(const proto::MutationRequest& request, Access& access) {
  return !request.has_by() && !request.optimistic().empty() && access.required();
}

std::string SignedTextOfCommit(const proto::MutationRequest& request) {
  return StrCat("optimistic commit ", request.optimistic());
}

// Such a principal claims no more than an update of `ds` without one, so it needs no signature. A
// witness could not give it one.
bool OnlyNamesDataset(const proto::MutationRequest& request) {
  return request.has_by() && request.by().proof() == auth::kOpenAccessProof &&
         request.by().name().empty() && request.optimistic().empty();
}

Status CheckSignature(const proto::MutationRequest& request, const QueryResources& resources) {
  if (OnlyNamesDataset(request) && !resources.access->required()) return OkStatus();
  if (!NeedsNodeSignature(request, *resources.access)) return resources.signer->Check(request);
  if (resources.signer->IsSignedRead(SignedTextOfCommit(request), request.node_signature()))
    return OkStatus();
  return Unavailable("nothing was done: no node of this cluster has signed the commit");
}

Duration FormerLeaderTimeout(const proto::MutationRequest& request, size_t bytes) {
  if (bytes > kLongBytes) return kFormerLeaderTimeoutLong;
  // An update in a session can go to the next leader at once.
  return IsRepeatable(request) ? Duration(0) : kFormerLeaderTimeout;
}

// `left` is the time until the sender's deadline.
std::string EncodeForwarded(const proto::MutationRequest& request, std::optional<uint64_t> shard,
                            Duration left, const trace::Context& traced,
                            const std::string& signature) {
  const auto left_ms = static_cast<uint32_t>(std::max<int64_t>(left / milliseconds(1), 1));
  // Two messages behind each other parse as one, so the request itself need not be copied.
  proto::MutationRequest additions;
  PassOn(traced, &additions);
  additions.set_timeout_ms(left_ms > 2 * kForwardMarginMs ? left_ms - kForwardMarginMs : left_ms);
  if (request.has_by()) additions.mutable_by()->set_signature(signature);
  if (!request.has_by()) additions.set_node_signature(signature);
  std::string bytes;
  bytes.reserve(request.ByteSizeLong() + additions.ByteSizeLong() + kShardHeadBytesMax);
  if (shard) {
    PutVarint(&bytes, *shard);
    PutVarint(&bytes, additions.timeout_ms());
  }
  request.AppendToString(&bytes);
  additions.AppendToString(&bytes);
  return bytes;
}

}  // namespace

UpdateForwarding::UpdateForwarding(Env& env, Shards& shards, RpcEndpoint& rpc, TaskScope& tasks,
                                   const QueryResources& resources, bool sessions_known,
                                   Serve serve)
    : env_(env),
      shards_(shards),
      tasks_(tasks),
      resources_(resources),
      serve_(std::move(serve)),
      calls_(env, rpc, tasks) {
  std::vector<RpcMethod> methods = {RpcMethod::kMutate};
  if (sessions_known) {
    methods.insert(methods.end(), {RpcMethod::kMutateInSession, RpcMethod::kMutateIf,
                                   RpcMethod::kMutateBy, RpcMethod::kMutateInDialect});
  }
  methods.insert(methods.end(), {RpcMethod::kMutateShard, RpcMethod::kMutateShardInDialect,
                                 RpcMethod::kMutateOptimistic, RpcMethod::kMutateShardOptimistic});
  for (const RpcMethod method : methods) {
    rpc.Handle(method, [this, method](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
      Receive(method, bytes, std::move(reply));
    });
  }
}

Task<StatusOr<proto::MutationResponse>> UpdateForwarding::Forward(const PendingUpdate& update,
                                                                  const Shard& shard,
                                                                  NodeId leader) {
  std::shared_ptr<const proto::MutationRequest> request = update.request;
  if (request->has_by() && QR_MUTANT("update-without-its-principal")) {
    auto anonymous = std::make_shared<proto::MutationRequest>(*request);
    anonymous->clear_by();
    request = std::move(anonymous);
  }
  const Duration left = update.deadline - env_.clock().Now();
  trace::Span span(resources_.tracer, TraceOf(*request), "forward", trace::SpanKind::kClient);
  span.Set("quadraft.leader", leader.value());
  std::string signature;
  const bool is_unsigned = OnlyNamesDataset(*request) && shards_.system().is_witness();
  if (request->has_by() && !is_unsigned)
    QR_CO_RETURN_IF_ERROR(co_await resources_.signer->Sign(*request, &signature, update.deadline));
  if (NeedsNodeSignature(*request, *resources_.access)) {
    QR_CO_ASSIGN_OR_RETURN(signature, co_await resources_.signer->SignRead(
                                          SignedTextOfCommit(*request), update.deadline));
  }
  std::optional<uint64_t> shard_number;
  if (update.route == UpdateRoute::kOneShard) shard_number = shards_.WireNumberOf(shard);
  std::string bytes = EncodeForwarded(*request, shard_number, left, span.context(), signature);
  const Duration timeout = FormerLeaderTimeout(*request, bytes.size());
  auto answer =
      co_await calls_.Call(shard, leader, MethodFor(*request, update.route), std::move(bytes), left,
                           timeout, LeaderCalls::IfRetired::kAwaitAnswer);
  span.End(answer.status());
  if (absl::IsUnimplemented(answer.status()) && request->has_condition()) {
    co_return Annotate(
        answer.status(),
        StrCat("node ", leader, ", which leads, refused an update with If-Match or If-None-Match"));
  }
  if (!answer.ok()) co_return ExplainDialectRefusal(*request, leader, answer.status());
  proto::MutationResponse response;
  if (!response.ParseFromString(*answer)) {
    co_return DeadlineExceeded("node ", leader,
                               " sent an answer that could not be decoded; the outcome is unknown");
  }
  co_return response;
}

void UpdateForwarding::Receive(RpcMethod method, std::string_view bytes, RpcEndpoint::Reply reply) {
  const bool names_shard = method == RpcMethod::kMutateShard ||
                           method == RpcMethod::kMutateShardInDialect ||
                           method == RpcMethod::kMutateShardOptimistic;
  if (names_shard && !shards_.stamped())
    return reply(Unavailable("this node has not heard yet that the cluster is elastic"));
  uint64_t number = 0, timeout_ms = 0;
  const bool has_head =
      !names_shard || (GetVarint(&bytes, &number) && GetVarint(&bytes, &timeout_ms));
  const std::optional<ShardRef> shard = names_shard ? shards_.FromWireNumber(number) : ShardRef();
  if (has_head && !shard) return reply(shards_.WireNumberError(number));
  proto::MutationRequest request;
  if (!has_head || !shard ||
      !request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return reply(DataLoss("the forwarded update could not be decoded; nothing was done"));
  }
  PendingUpdate update{.deadline = env_.clock().Now() +
                                   milliseconds(names_shard ? timeout_ms : request.timeout_ms()),
                       .route = names_shard ? UpdateRoute::kOneShard : UpdateRoute::kSystemShard,
                       .shard = *shard};
  tasks_.Spawn(Answer(std::move(request), std::move(update), std::move(reply)));
}

Task<void> UpdateForwarding::Answer(proto::MutationRequest request, PendingUpdate update,
                                    RpcEndpoint::Reply reply) {
  Status signed_by = CheckSignature(request, resources_);
  if (!signed_by.ok()) {
    // The cluster's key may be among the entries that this node has not applied yet.
    const auto fresh = co_await shards_.system().FreshIndex();
    signed_by = fresh.ok() ? CheckSignature(request, resources_) : fresh.status();
  }
  if (!signed_by.ok()) co_return reply(std::move(signed_by));
  trace::Span span(resources_.tracer, TraceOf(request), "forwarded update",
                   trace::SpanKind::kServer);
  PassOn(span.context(), &request);
  update.request = std::make_shared<const proto::MutationRequest>(std::move(request));
  auto response = co_await serve_(update);
  span.End(response.status());
  if (!response.ok()) co_return reply(std::move(response).status());
  reply(response->SerializeAsString());
}

}  // namespace quadraft::node
