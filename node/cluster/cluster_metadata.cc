#include "node/cluster/cluster_metadata.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/replica/codec.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr Duration kLeaderTimeout = seconds(5);  // Of one request that is passed on.
// A change is small: what an old leader did not answer at once has an unknown outcome.
constexpr Duration kOldLeaderTimeout{0};

}  // namespace

std::optional<uint32_t> RecordedFormats(const txn::RecordTable& records) {
  const std::string* const text = records.Find(kFormatsRecord);
  uint32_t formats = 0;
  if (text == nullptr || !absl::SimpleAtoi(*text, &formats)) return std::nullopt;
  return formats;
}

std::string NewClusterId(Env& env) {
  Random& random = env.random("cluster/id");
  const Hash128 id{random.Next(), random.Next()};
  return id.ToHex();
}

ClusterMetadata::ClusterMetadata(Env& env, NodeId self, Shard& shard,
                                 replica::ReplicaHost& replicas, RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env),
      self_(self),
      shard_(shard),
      replicas_(replicas),
      tasks_(tasks),
      calls_(env, rpc, tasks),
      audit_heads_(env, std::bind_front(&ClusterMetadata::ChangeAsLeader, this)) {
  rpc.Handle(
      RpcMethod::kRecords, [this](NodeId, std::string_view payload, RpcEndpoint::Reply reply) {
        tasks_.Spawn(
            [](ClusterMetadata& self, std::string payload, RpcEndpoint::Reply reply) -> Task<void> {
              const Status done =
                  co_await self.Serve(std::move(payload), self.env_.clock().Now() + kLeaderTimeout);
              if (done.ok()) {
                reply(std::string());
              } else {
                reply(done);
              }
            }(*this, std::string(payload), std::move(reply)));
      });
}

Status ClusterMetadata::MayWrite(const std::vector<txn::RecordChange>& changes) const {
  constexpr uint32_t kNeeded = replica::kWireVersionRecords;
  // A repeated finalization changes nothing, so it succeeds even while a member is down.
  const std::string* const formats = shard_.state().records().Find(kFormatsRecord);
  const bool says_formats = std::ranges::any_of(changes, [formats](const auto& change) {
    return change.name == kFormatsRecord && (formats == nullptr || change.value != *formats);
  });
  // Once there are records the log holds what no older program reads. That a member is down, and
  // has said nothing to a new leader, is no reason then: somebody's rights may have to be taken
  // back.
  if (shard_.state().records().summary().count > 0 && !says_formats) return OkStatus();
  // No released program without records knows several shards, either.
  if (replicas_.groups().size() > 1 && !says_formats) return OkStatus();
  if (!replicas_.MembersSpeak(shard_.group(), says_formats ? replica::kWireVersion : kNeeded)) {
    return FailedPrecondition(
        "a member runs an older program, or has not answered yet: `quadraft upgrade status` shows "
        "which");
  }
  if (says_formats || replicas_.AllSpeak(shard_.group(), kNeeded)) return OkStatus();
  return FailedPrecondition(
      "the cluster still writes only what the previous program can read: run `quadraft upgrade "
      "finalize` first");
}

Task<Status> ClusterMetadata::Serve(std::string payload, MonotonicTime deadline) {
  auto changes = txn::DecodeRecordChanges(payload);
  const bool is_head =
      changes.ok() && changes->size() == 1 && changes->front().name.starts_with(kAuditHeadRecords);
  if (is_head && shard_.leads() &&
      replicas_.raft(shard_.group()).configuration().Members().size() >= Shards::kManyNodes) {
    return audit_heads_.Add(std::move(changes->front()), deadline);
  }
  return Propose(std::move(payload), deadline);
}

Task<Status> ClusterMetadata::Propose(std::string payload, MonotonicTime deadline) {
  auto changes = txn::DecodeRecordChanges(payload);
  if (!changes.ok()) co_return changes.status();
  QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  for (const Amend& amend : amendments_) QR_CO_RETURN_IF_ERROR(co_await amend(&*changes, deadline));
  // A repeated finalization must not replace the cluster's id, which nodes may have adopted.
  const auto sets_id = [](const auto& change) { return change.name == kClusterRecord; };
  if (std::ranges::any_of(*changes, sets_id)) {
    QR_CO_RETURN_IF_ERROR(co_await shard_.WaitForRecords(deadline));
    if (shard_.state().records().Find(kClusterRecord) != nullptr) std::erase_if(*changes, sets_id);
  }
  payload = txn::EncodeRecordChanges(*changes);
  QR_CO_RETURN_IF_ERROR(MayWrite(*changes));
  const bool of_rights = std::ranges::any_of(*changes, [this](const txn::RecordChange& change) {
    return kinds_.OfRecord(change.name).updates == StateKind::kRights;
  });
  std::optional<Shard::RecordChange> under_way;
  if (of_rights) under_way.emplace(shard_);
  const auto applied = co_await Callback<StatusOr<replica::ProposalResult>>(
      [&](auto done) { shard_.Propose(std::move(payload), std::move(done)); });
  if (!applied.ok()) co_return applied.status();
  co_return OkStatus();
}

Task<Status> ClusterMetadata::Forward(NodeId leader, std::string payload, MonotonicTime deadline) {
  const Duration timeout = std::min<Duration>(kLeaderTimeout, deadline - env_.clock().Now());
  const auto answer = co_await calls_.Call(shard_, leader, RpcMethod::kRecords, std::move(payload),
                                           timeout, kOldLeaderTimeout);
  if (absl::IsUnimplemented(answer.status()))
    co_return FailedPrecondition("node ", leader,
                                 ", which leads, runs an older program: upgrade it first");
  QR_CO_RETURN_IF_ERROR(answer.status());
  // It is done, whatever comes now: nobody is to send it again, or to be told that it is not.
  while (!shard_.is_witness()) {
    auto barrier = [&](auto done) { shard_.ReadBarrier(std::move(done), deadline); };
    const Status applied = co_await Callback<Status>(std::move(barrier));
    if (!absl::IsUnavailable(applied)) co_return applied;
    if (env_.clock().Now() >= deadline)
      co_return DeadlineExceeded("the change is made, and not known on this node yet: ",
                                 applied.message());
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
  }
  co_return OkStatus();
}

Task<Status> ClusterMetadata::Change(std::vector<txn::RecordChange> changes,
                                     MonotonicTime deadline) {
  const std::string payload = txn::EncodeRecordChanges(changes);
  Status last = Unavailable("no leader is known");
  while (env_.clock().Now() < deadline) {
    if (const auto leader = shard_.leader()) {
      if (leader == self_) {
        last = co_await Propose(payload, deadline);
      } else {
        last = co_await Forward(*leader, payload, deadline);
      }
      if (!absl::IsUnavailable(last)) co_return last;
    }
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
  }
  co_return Unavailable("nothing was done: ", last.message(),
                        "; retry, and check that a majority of the nodes runs");
}

}  // namespace quadraft::node
