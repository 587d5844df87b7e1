#include "node/feature/write_hints.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/cluster/node_calls.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// A transaction may commit below the newest timestamp, and two writes may leave the digest as it
// was, so both count. A new term counts too, because the old leader may have died before its hint.
using WriteMark = std::tuple<Timestamp, Hash128, RaftTerm>;

WriteMark WriteMarkOf(const store::GraphState& state) {
  return {state.newest(), state.content_digest(), state.applied_term()};
}

}  // namespace

WriteHints::WriteHints(Env& env, TaskScope& tasks, RpcEndpoint& rpc, Shards& shards)
    : env_(env), tasks_(tasks), rpc_(rpc), shards_(shards), hinted_(env), led_(env) {
  rpc_.Handle(RpcMethod::kFeed, [this](NodeId, std::string_view known, RpcEndpoint::Reply reply) {
    tasks_.Spawn(Answer(std::string(known), std::move(reply)));
  });
}

Task<void> WriteHints::After(uint64_t seen, MonotonicTime deadline) {
  Use();
  const std::shared_ptr<bool> waiter = waiting_;
  if (count() == seen) AskPeers();
  // A timer cannot be set for the end of time.
  while (count() == seen && env_.clock().Now() < deadline)
    co_await hinted_.After(seen, std::min(deadline, env_.clock().Now() + seconds(86'400)));
  Use();
}

void WriteHints::Use() {
  used_until_ = env_.clock().Now() + kLinger;
  if (std::exchange(active_, true)) return;
  if (incarnation_ == 0) incarnation_ = env_.random("feed/hints").Next() | 1;
  ObserveShards();
  // Any shard may have written while nothing was observed.
  hinted_.Notify();
  led_.Notify();
}

bool WriteHints::InUse() const {
  return waiting_.use_count() > 1 || env_.clock().Now() < used_until_;
}

void WriteHints::ObserveShards() {
  std::erase_if(observed_, [this](GroupId group) { return shards_.OfGroup(group) == nullptr; });
  for (const Shards::Part& part : shards_.all()) {
    Shard& shard = *part.shard;
    if (!observed_.insert(shard.group()).second) continue;
    shard.OnChange([this, &shard, last = WriteMark()]() mutable {
      if (!active_ || !shard.is_local()) return;
      const WriteMark mark = WriteMarkOf(shard.state());
      if (std::exchange(last, mark) != mark) OnWrite(shard);
    });
  }
}

void WriteHints::OnWrite(const Shard& shard) {
  hinted_.Notify();
  if (shard.leads()) led_.Notify();
  active_ = InUse();
}

void WriteHints::OnShardsChanged() {
  if (!active_) return;
  ObserveShards();
  hinted_.Notify();
  led_.Notify();
}

void WriteHints::StopAnswering() {
  stopping_ = true;
  led_.Notify();
}

std::set<NodeId> WriteHints::RemoteHolders() const {
  std::set<NodeId> holders;
  for (const Shards::Part& part : shards_.all()) {
    if (part.shard->is_current()) continue;
    for (const NodeId node : part.shard->Holders()) holders.insert(node);
  }
  return holders;
}

void WriteHints::AskPeers() {
  if (shards_.system().formats() < kFormatsWithApplications) return;
  const std::set<NodeId> holders = RemoteHolders();
  std::erase_if(peers_, [&](const auto& peer) {
    return !peer.second.asking && !holders.contains(peer.first);
  });
  for (const NodeId node : holders) {
    if (!std::exchange(peers_[node].asking, true)) tasks_.Spawn(Ask(node));
  }
}

// After a hint the next wait asks again, so a leader answers at most once for each wait.
Task<void> WriteHints::Ask(NodeId node) {
  Peer& peer = peers_[node];
  do {
    StatusOr<std::string> version =
        co_await CallNode(rpc_, node, RpcMethod::kFeed, peer.version, kRequestLife + seconds(2));
    if (!version.ok()) {
      co_await Sleep(env_.executor(), kRetryDelay);
    } else if (*version != peer.version) {
      peer.version = *std::move(version);
      hinted_.Notify();
      break;
    }
  } while (waiting_.use_count() > 1 && RemoteHolders().contains(node));
  peer.asking = false;
}

std::string WriteHints::Version() const { return StrCat(incarnation_, " ", led_.count()); }

Task<void> WriteHints::Answer(std::string known, RpcEndpoint::Reply reply) {
  if (stopping_) co_return reply(Unavailable("this node is stopping"));
  Use();
  if (known == Version()) co_await led_.After(led_.count(), env_.clock().Now() + kRequestLife);
  reply(Version());
}

}  // namespace quadraft::node
