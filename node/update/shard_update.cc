#include "node/update/shard_update.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/request_signer.h"
#include "node/update/update_dialect.h"
#include "node/update/update_parts.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

constexpr Duration kGivesWayMax = seconds(1);  // To updates of several shards, all together.
constexpr Duration kPatience = seconds(1);     // With a node that led the shard a moment ago.
// A worker destroys the decoded quads of a write set that is longer than this.
constexpr size_t kFreedAsideBytes = 256u << 10;

std::string EncodeRequest(size_t shard, const proto::MutationRequest& request,
                          std::string_view signature, Duration timeout) {
  std::string bytes;
  PutVarint(&bytes, shard);
  PutVarint(&bytes, static_cast<uint64_t>(std::max(timeout / milliseconds(1), int64_t{1})));
  bytes += request.SerializeAsString();
  if (signature.empty()) return bytes;
  proto::MutationRequest more;  // Reads as one message.
  more.mutable_by()->set_signature(std::string(signature));
  return bytes + more.SerializeAsString();
}

std::shared_ptr<const txn::Footprint> LocksOf(const Evaluated& done) {
  auto locks = done.footprint != nullptr ? done.footprint : std::make_shared<txn::Footprint>();
  if (done.footprint == nullptr) locks->AddWrites(done.effect.writes);
  locks->AddReads(done.effect.reads);
  return locks;
}

}  // namespace

ShardUpdates::ShardUpdates(Env& env, NodeId self, Shards& shards, Transactions& transactions,
                           RpcEndpoint& rpc, TaskScope& tasks, Metrics& metrics,
                           UpdateEvaluation& evaluation, const QueryResources& resources)
    : env_(env),
      self_(self),
      shards_(shards),
      transactions_(transactions),
      tasks_(tasks),
      metrics_(metrics),
      evaluation_(evaluation),
      resources_(resources),
      calls_(env, rpc, tasks) {
  for (const RpcMethod method : {RpcMethod::kMutateShard, RpcMethod::kMutateShardInDialect}) {
    rpc.Handle(method, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
      OnRequest(bytes, std::move(reply));
    });
  }
}

std::optional<size_t> ShardUpdates::OneShardOf(
    const Change& change, const std::vector<txn::ReadPattern>& read_set) const {
  if (change.clear || change.request->has_session() || change.request->has_condition())
    return std::nullopt;
  // A forwarded update travels as text, so the shard's leader would lack the fetched data.
  if (change.fetched) return std::nullopt;
  std::optional<size_t> only;
  for (const txn::ReadPattern& pattern : read_set) {
    if (!pattern.subject) return std::nullopt;
    // A blank node of the text gets its name, and so its shard, when it is written.
    if (pattern.subject->is_blank() && !change.update.operations.empty()) return std::nullopt;
    const size_t shard = shards_.map().Of(*pattern.subject);
    if (only && *only != shard) return std::nullopt;
    only = shard;
  }
  return only;
}

Task<StatusOr<proto::MutationResponse>> ShardUpdates::Run(size_t shard, ChangePtr change,
                                                          MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(
      CheckPartSize(change->request->write_set(), transactions_.options().part_bytes_max));
  const std::optional<NodeId> leader = shards_[shard].leader();
  if (!leader) {
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
    co_return Unavailable("nothing was done: shard ", shards_.part(shard).id, " has no leader now");
  }
  if (leader == self_) co_return co_await RunHere(shard, std::move(change), deadline);
  metrics_.updates_forwarded_total.Add();
  std::string signature;
  QR_CO_RETURN_IF_ERROR(co_await resources_.signer->Sign(*change->request, &signature, deadline));
  const Duration left = deadline - env_.clock().Now();
  const RpcMethod method =
      change->request->has_dialect() ? RpcMethod::kMutateShardInDialect : RpcMethod::kMutateShard;
  const auto answer = co_await calls_.Call(shards_[shard], *leader, method,
                                           EncodeRequest(shard, *change->request, signature, left),
                                           left, kPatience);
  if (!answer.ok()) co_return ExplainDialectRefusal(*change->request, *leader, answer.status());
  proto::MutationResponse response;
  if (!response.ParseFromString(*answer)) {
    co_return DeadlineExceeded("node ", *leader,
                               " sent an answer that could not be decoded; the outcome is unknown");
  }
  co_return response;
}

void ShardUpdates::OnRequest(std::string_view bytes, RpcEndpoint::Reply reply) {
  uint64_t shard = 0, timeout_ms = 0;
  auto request = std::make_shared<proto::MutationRequest>();
  const bool good = GetVarint(&bytes, &shard) && shard < shards_.size() &&
                    GetVarint(&bytes, &timeout_ms) &&
                    request->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  if (!good) return reply(DataLoss("the forwarded update could not be decoded; nothing was done"));
  const auto change = std::make_shared<Change>(Change{.request = request});
  if (!request->update().empty()) {
    auto parsed = ParseRequest(*request);
    if (!parsed.ok()) return reply(parsed.status());
    change->update = *std::move(parsed);
  }
  tasks_.Spawn([](ShardUpdates& self, size_t shard, ChangePtr change, Duration timeout,
                  RpcEndpoint::Reply reply) -> Task<void> {
    const RequestSigner& signer = *self.resources_.signer;
    Status signed_by = signer.Check(*change->request);
    if (!signed_by.ok()) {  // The cluster's key may be among what this node has not applied yet.
      const auto fresh = co_await self.shards_.first().FreshIndex();
      signed_by = fresh.ok() ? signer.Check(*change->request) : fresh.status();
    }
    if (!signed_by.ok()) {
      reply(std::move(signed_by));
      co_return;
    }
    const auto response =
        co_await self.RunHere(shard, std::move(change), self.env_.clock().Now() + timeout);
    if (response.ok()) {
      reply(response->SerializeAsString());
    } else {
      reply(response.status());
    }
  }(*this, shard, change, milliseconds(timeout_ms), std::move(reply)));
}

Task<StatusOr<proto::MutationResponse>> ShardUpdates::RunHere(size_t shard, ChangePtr change,
                                                              MonotonicTime deadline) {
  ShardLeader& leader = transactions_.leader(shard);
  Signal& changed = shards_[shard].changed();
  const MonotonicTime gives_way_until = env_.clock().Now() + kGivesWayMax;
  const auto gives_way = [&] { return env_.clock().Now() < gives_way_until; };
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const ShardLeader::Since since, co_await leader.Begin(deadline));
    if (change->request->has_by())
      QR_CO_RETURN_IF_ERROR(co_await shards_.first().Freshen(deadline));
    QR_CO_ASSIGN_OR_RETURN(Access::RightsPtr rights,
                           resources_.access->RightsFor(*change->request));
    DatasetView content = DatasetView::Of(shards_[shard].state());
    if (rights != nullptr) content = RestrictTo(std::move(content), std::move(rights));
    auto done = co_await evaluation_.EvaluateAt(change, std::move(content), deadline);
    if (!done.ok()) co_return done.status();
    const auto locks = LocksOf(*done);
    if (leader.Holds(since, *locks, gives_way()) && !SIM_MAYBE("update-evaluated-again"))
      co_return co_await Commit(leader, locks, *std::move(done), deadline);
    metrics_.update_conflicts_total.Add();
    // Evaluated again only once nobody is in the way of what it was the last time.
    for (uint64_t seen = changed.count(); !leader.IsFree(*locks, gives_way());
         seen = changed.count()) {
      if (env_.clock().Now() >= deadline) {
        co_return Aborted(
            "nothing was done: other updates kept changing what this one reads; retry");
      }
      co_await changed.After(seen, deadline);
    }
  }
}

Task<StatusOr<proto::MutationResponse>> ShardUpdates::Commit(
    ShardLeader& leader, std::shared_ptr<const txn::Footprint> locks, Evaluated done,
    MonotonicTime deadline) {
  const bool adds = !done.effect.writes.inserts.empty();
  if (done.encoded.size() > kFreedAsideBytes) {
    std::vector<txn::WriteSet> large;
    large.push_back(std::move(done.effect.writes));
    evaluation_.Free(std::move(large));
  }
  QR_CO_RETURN_IF_ERROR(CheckPartSize(done.encoded, transactions_.options().part_bytes_max));
  if (adds && resources_.check_room && !QR_MUTANT("shard-update-ignores-full-disk"))
    QR_CO_RETURN_IF_ERROR(resources_.check_room());
  const MonotonicTime begun = env_.clock().Now();
  const auto written = co_await leader.Write(std::move(locks), std::move(done.encoded), deadline);
  if (!written.ok()) {
    metrics_.ProposalsFailed(written.status().code()).Add();
    co_return written.status();
  }
  metrics_.commit_seconds.Observe(env_.clock().Now() - begun);
  QR_CO_ASSIGN_OR_RETURN(const store::ApplyResult counts,
                         store::DecodeApplyResult(written->result));
  proto::MutationResponse response;
  response.set_log_index(written->at.value());
  response.set_inserted(counts.inserted);
  response.set_deleted(counts.deleted);
  co_return response;
}

}  // namespace quadraft::node
