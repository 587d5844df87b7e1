#include "node/cluster/shard_agreement.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/txn/stamp.h"
#include "core/txn/transaction.h"
#include "node/cluster/node_calls.h"
#include "node/cluster/upgrade.h"

namespace quadraft::node {
namespace {

Task<StatusOr<std::string>> CallAboutShards(RpcEndpoint& rpc, NodeId peer, RpcMethod method,
                                            std::string request) {
  return CallNode(rpc, peer, method, std::move(request), ShardAgreement::kAskTimeout);
}

// An update of `shard` with a syntax error. An older program answers it at once and changes
// nothing: with Unimplemented when it has one shard, with DataLoss when it lacks that shard, and
// with InvalidArgument otherwise.
std::string ShardProbe(uint32_t shard) {
  proto::MutationRequest request;
  request.set_update("?");
  std::string bytes;
  PutVarint(&bytes, shard);
  PutVarint(&bytes, 1);  // The timeout in milliseconds.
  return bytes + request.SerializeAsString();
}

// Finds the number of shards of a program without RpcMethod::kShardCount, by binary search.
Task<StatusOr<ShardCount>> ProbeShardCount(RpcEndpoint& rpc, NodeId peer) {
  constexpr uint32_t kShardsMaxOfOlderPrograms = 4096;
  uint32_t least = 1, most = kShardsMaxOfOlderPrograms;
  while (least < most) {
    const uint32_t shard = least + (most - least) / 2;
    const auto answer =
        co_await CallAboutShards(rpc, peer, RpcMethod::kMutateShard, ShardProbe(shard));
    if (absl::IsUnimplemented(answer.status())) co_return ShardCount{.shards = 1};
    if (absl::IsInvalidArgument(answer.status())) {
      least = shard + 1;
    } else if (absl::IsDataLoss(answer.status())) {
      most = shard;
    } else {
      co_return Unavailable("node ", peer, " did not say how many shards it has");
    }
  }
  // Only the elected leader of the map's group grants a timestamp.
  const auto granted = co_await CallAboutShards(rpc, peer, RpcMethod::kGrant, std::string());
  co_return ShardCount{.shards = least, .committed = granted.ok()};
}

std::string ShardsText(uint32_t shards) {
  const uint32_t count = shards % kFoundedElastic;
  return StrCat(count, count == 1 ? " shard" : " shards",
                count == shards ? "" : " with --replicas");
}

std::string ReplaceNodeAdvice(NodeId node) {
  return StrCat("remove it with `quadraft member remove ", node,
                "`, and let it join again with an empty folder. If it has been the leader, look "
                "for quads in the wrong shard with `quadraft fsck` on another node's folder "
                "(docs/upgrading.md)");
}

// `member add` cannot ask a node that is started later, so its messages are checked too. Release
// 3195bf9c tolerated older members after its finalization, and an upgrade must not drop them.
bool MissesFinalizedFormats(const replica::ReplicaHost& replicas, const Storage& storage,
                            NodeId peer) {
  const uint32_t speaks = replicas.Speaks(peer);
  if (speaks == 0 || speaks >= replicas.formats() || storage.is_witness()) return false;
  return Upgrade::FormatsIn(storage.state(meta::MetaData::kFirstGroup), 0) >
         replica::kWireVersionElastic;
}

}  // namespace

Task<StatusOr<ShardCount>> AskShardCount(RpcEndpoint& rpc, NodeId peer) {
  const auto answer = co_await CallAboutShards(rpc, peer, RpcMethod::kShardCount, std::string());
  if (absl::IsUnimplemented(answer.status())) co_return co_await ProbeShardCount(rpc, peer);
  if (!answer.ok()) co_return answer.status();
  std::string_view in = *answer;
  uint64_t shards = 0, committed = 0, elastic = 0, dense = 0;
  if (!GetVarint(&in, &shards) || !GetVarint(&in, &committed) || shards % kFoundedElastic == 0 ||
      shards % kFoundedElastic > meta::kShardsMax || shards >= 2 * uint64_t{kFoundedElastic}) {
    co_return DataLoss("node ", peer, " sent a number of shards that could not be decoded");
  }
  // Older programs end their answer here.
  GetVarint(&in, &elastic);
  GetVarint(&in, &dense);
  co_return ShardCount{.shards = static_cast<uint32_t>(shards),
                       .committed = committed != 0,
                       .elastic = elastic != 0,
                       .dense = dense != 0};
}

bool IsOfSeveralShards(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal || entry.payload_bytes() == 0) return false;
  std::string_view payload = *entry.payload;
  return txn::IsTransactionEntry(payload) || txn::TakeStamp(&payload).has_value();
}

bool IsOfSeveralShards(const store::GraphState& state) {
  const txn::TransactionSummary& transactions = state.transactions().summary();
  return transactions.count > 0 || transactions.oldest_grant != Timestamp{};
}

Task<Status> FoundShardMap(Env& env, replica::ReplicaHost& replicas, Storage& storage) {
  constexpr GroupId kGroup = meta::MetaData::kMetaGroup;
  constexpr Duration kPollInterval = milliseconds(200);
  const meta::MetaData& map = storage.meta().data();
  const auto count = static_cast<uint32_t>(storage.shards().size());
  while (map.shards().empty()) {
    if (storage.elastic()) co_return OkStatus();
    if (replicas.is_leader(kGroup)) {
      // The loop sees the outcome in the map.
      (void)co_await Callback<StatusOr<replica::ProposalResult>>(
          [&](auto done) { replicas.Propose(kGroup, meta::EncodeFound(count), std::move(done)); });
    }
    co_await Sleep(env.executor(), kPollInterval);
  }
  if (map.shards() == storage.shards()) co_return OkStatus();
  co_return FailedPrecondition("the cluster has ", map.shards().size(),
                               " shards, and this node was started with --shards=", count,
                               ": start it with an empty folder and the same number");
}

Status FolderLacksShards(NodeId node) {
  return FailedPrecondition("node ", node,
                            " was started without --shards in a cluster with several shards, and "
                            "its folder holds only the first: ",
                            ReplaceNodeAdvice(node));
}

ShardAgreement::ShardAgreement(Env& env, NodeId self, std::vector<NodeId> founders,
                               const Storage& storage, const replica::ReplicaHost& replicas,
                               RpcEndpoint& rpc, TaskScope& tasks, Stop stop)
    : env_(env),
      self_(self),
      founders_(std::move(founders)),
      storage_(storage),
      replicas_(replicas),
      rpc_(rpc),
      tasks_(tasks),
      stop_(std::move(stop)) {
  rpc_.Handle(RpcMethod::kShardCount, [this](NodeId, std::string_view, RpcEndpoint::Reply reply) {
    const ShardCount own = Own();
    std::string answer;
    PutVarint(&answer, own.shards);
    PutVarint(&answer, own.committed ? 1 : 0);
    PutVarint(&answer, own.elastic ? 1 : 0);
    PutVarint(&answer, own.dense ? 1 : 0);
    reply(std::move(answer));
  });
}

bool ShardAgreement::HasDirectory() const {
  return storage_.elastic() && storage_.state(meta::MetaData::kFirstGroup).growth().has_value();
}

// A cluster that was just founded or restored is dense before it is finalized, unless an older
// program is among its founders.
bool ShardAgreement::AllowsDense() const {
  if (!storage_.allows_dense()) return false;
  if (replicas_.formats() >= kFormatsWithDenseLayout) return true;
  const raft::NodeSet members =
      replicas_.raft(meta::MetaData::kFirstGroup).configuration().Members();
  return std::none_of(members.begin(), members.end(), [this](NodeId node) {
    const uint32_t version = replicas_.Speaks(node);
    return node != self_ && version != 0 && version < kFormatsWithDenseLayout;
  });
}

ShardCount ShardAgreement::Own() const {
  const bool has_map =
      storage_.has_several() && storage_.meta().data().shards() == storage_.shards();
  return {.shards = storage_.founding_number(),
          .committed = has_map || HasDirectory(),
          .elastic = storage_.elastic(),
          .dense = AllowsDense()};
}

Status ShardAgreement::CheckFolder(const store::GraphState& first) const {
  if (storage_.has_several() || storage_.elastic() || QR_MUTANT("joiner-assumes-one-shard"))
    return OkStatus();
  bool several = IsOfSeveralShards(first);
  const auto& log = replicas_.raft(meta::MetaData::kFirstGroup).log();
  for (LogIndex index = log.last_index(); !several && index > log.snapshot_index();
       index = index.Previous()) {
    several = IsOfSeveralShards(log.at(index));
  }
  return several ? FolderLacksShards(self_) : OkStatus();
}

bool ShardAgreement::Admits(NodeId peer, uint64_t disk, uint32_t shards) {
  const uint32_t own = storage_.founding_number();
  const bool too_old = MissesFinalizedFormats(replicas_, storage_, peer);
  if (!too_old &&
      (shards == own || (shards != 0 && HasDirectory()) || QR_MUTANT("joiner-assumes-one-shard"))) {
    peers_.erase(peer);
    return true;
  }
  Peer& known = peers_[peer];
  // Only programs that know no elastic cluster leave the number out.
  if (too_old || HasDirectory()) {
    if (std::exchange(known.ask_from, MonotonicTime::max()) != MonotonicTime::max()) {
      env_.Log(LogLevel::kError, StrCat("node ", peer, " runs a program that is too old for ",
                                        too_old ? "the cluster's formats" : "an elastic cluster",
                                        ", so its messages are ignored: upgrade it"));
    }
    return false;
  }
  if (shards == 0 && known.disk == disk && known.shards == own) return true;
  if (env_.clock().Now() >= known.ask_from) {
    known.ask_from = MonotonicTime::max();
    tasks_.Spawn(Ask(peer, disk));
  }
  return false;
}

Task<void> ShardAgreement::Ask(NodeId peer, uint64_t disk) {
  const StatusOr<ShardCount> other = co_await AskShardCount(rpc_, peer);
  Peer& known = peers_[peer];
  known.ask_from = env_.clock().Now() + (other.ok() ? kAskAgainDelay : kRetryDelay);
  if (!other.ok()) co_return;
  const bool news = std::exchange(known.shards, other->shards) != other->shards;
  known.disk = disk;
  const uint32_t own = Own().shards;
  if (other->shards == own) co_return;
  if (IsWrong(*other)) {
    stop_(Refusal(peer, other->shards));
  } else if (news) {
    env_.Log(LogLevel::kError,
             StrCat("node ", peer, " has ", ShardsText(other->shards), " and this node has ",
                    own % kFoundedElastic, own < kFoundedElastic ? "" : " with --replicas",
                    ", so its messages are ignored. All founders need the same --shards; a member "
                    "with the wrong number has to be removed (docs/shards.md)"));
  }
}

bool ShardAgreement::HoldsNothing() const {
  const std::vector<GroupId> groups = replicas_.groups();
  return std::all_of(groups.begin(), groups.end(),
                     [this](GroupId group) { return replicas_.last_index(group) == LogIndex{}; });
}

bool ShardAgreement::IsWrong(const ShardCount& other) const {
  if (Own().committed) return false;
  if (other.committed) return true;
  if (!HoldsNothing()) return false;
  size_t votes = 0;
  for (const NodeId founder : founders_) {
    const auto found = peers_.find(founder);
    if (found != peers_.end() && found->second.shards == other.shards) ++votes;
  }
  return founders_.empty() || 2 * votes > founders_.size();
}

Status ShardAgreement::Refusal(NodeId peer, uint32_t shards) const {
  std::string next = ReplaceNodeAdvice(self_);
  // Such a node had the cluster's data, so its flags are not at fault.
  if (replicas_.raft(meta::MetaData::kFirstGroup).repairing()) {
    return DataLoss("the cluster has ", ShardsText(shards), ", as node ", peer,
                    " says, and this node's damaged folder has lost that number: ", next);
  }
  if (HoldsNothing()) {
    next = founders_.empty()
               ? std::string("start it with an empty folder and without --shards")
               : StrCat("start it with an empty folder and --shards=", shards % kFoundedElastic,
                        shards < kFoundedElastic ? "" : " and --replicas");
  }
  return FailedPrecondition("the cluster has ", ShardsText(shards), ", as node ", peer,
                            " says, and this node has ", Own().shards % kFoundedElastic,
                            Own().shards < kFoundedElastic ? "" : " with --replicas", ": ", next);
}

}  // namespace quadraft::node
