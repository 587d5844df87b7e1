#include "node/txn/oracle_relay.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {

std::string EncodeTimestampGrant(const TimestampGrant& grant) {
  std::string bytes;
  PutVarint(&bytes, grant.at.value());
  const bool has_marks = grant.marks.as_of != Timestamp();
  if (grant.commit != LogIndex() || has_marks) PutVarint(&bytes, grant.commit.value());
  if (has_marks) {
    PutVarint(&bytes, grant.unconfirmed.value());
    PutQuietChanges(&bytes, grant.marks);
  }
  return bytes;
}

std::optional<TimestampGrant> DecodeTimestampGrant(std::string_view bytes) {
  uint64_t at = 0, commit = 0, term = 0;
  QuietChanges marks;
  if (!GetVarint(&bytes, &at) || (!bytes.empty() && !GetVarint(&bytes, &commit)) ||
      (!bytes.empty() && !(GetVarint(&bytes, &term) && GetQuietChanges(bytes, &marks))))
    return std::nullopt;
  return TimestampGrant{Timestamp(at), LogIndex(commit), RaftTerm(term), std::move(marks)};
}

OracleRelay::OracleRelay(Env& env, NodeId self, RpcEndpoint& rpc, TaskScope& tasks,
                         Upstream upstream)
    : env_(env), self_(self), rpc_(rpc), tasks_(tasks), upstream_(std::move(upstream)) {
  rpc_.HandleRepeatable(RpcMethod::kRelayGrant,
                        [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                          Enqueue(request, std::move(reply));
                        });
}

std::optional<NodeId> OracleRelay::Choose(const raft::Configuration& members) {
  const raft::NodeSet& learners = members.state().learners;
  const std::vector<NodeId>& nodes = learners.empty() ? members.voters() : learners.nodes();
  const auto own = std::ranges::lower_bound(nodes, self_);
  if (own == nodes.end() || *own != self_) return std::nullopt;
  size_t circles = 1;
  while ((circles + 1) * (circles + 1) <= nodes.size()) ++circles;
  pause_ = kPausePerCircle * static_cast<int64_t>(circles);
  // A circle has the nodes whose positions are equal modulo the number of circles.
  const size_t first = static_cast<size_t>(own - nodes.begin()) % circles;
  const size_t size = (nodes.size() - first + circles - 1) / circles;
  const auto turn = static_cast<size_t>(microseconds(env_.clock().WallNow().unix_us) / kTurn);
  for (size_t i = 0; i < size; ++i) {
    const NodeId relay = nodes[first + (turn + i) % size * circles];
    const auto failed = failed_.find(relay);
    if (failed == failed_.end()) return relay;
    if (env_.clock().Now() < failed->second) continue;
    failed->second = env_.clock().Now() + kProbeInterval;
    tasks_.Spawn(Probe(relay));
  }
  return std::nullopt;
}

Task<void> OracleRelay::Probe(NodeId relay) {
  const StatusOr<Timestamp> granted = co_await Ask(relay, kTimeout);
  if (granted.ok()) failed_.erase(relay);
}

Task<StatusOr<Timestamp>> OracleRelay::Ask(NodeId relay, Duration timeout) {
  // The epoch is a text. A zero byte and a timestamp follow it if the node wants marks.
  std::string request = upstream_.epoch();
  if (marks() != nullptr) PutVarint(&(request += '\0'), marks()->as_of().value());
  auto send = [&](auto done) {
    if (relay == self_) return Enqueue(request, std::move(done));
    rpc_.Call(relay, RpcMethod::kRelayGrant, std::move(request), timeout, std::move(done));
  };
  const auto answer = co_await Callback<StatusOr<std::string>>(std::move(send));
  if (!answer.ok()) {
    failed_[relay] = env_.clock().Now() + kProbeInterval;
    co_return Unavailable("relay ", relay, ": ", answer.status().message());
  }
  const std::optional<TimestampGrant> grant = DecodeTimestampGrant(*answer);
  if (!grant) co_return Unavailable("relay ", relay, " sent a timestamp that could not be decoded");
  if (upstream_.note != nullptr) upstream_.note(*grant);
  co_return grant->at;
}

void OracleRelay::Enqueue(std::string_view request, RpcEndpoint::Reply reply) {
  if (waiting_.size() >= kWaitingMax)
    return reply(ResourceExhausted(kWaitingMax, " requests wait for a timestamp"));
  const std::string_view epoch = request.substr(0, request.find('\0'));
  request.remove_prefix(std::min(epoch.size() + 1, request.size()));
  uint64_t as_of = 0;
  if (!GetVarint(&request, &as_of)) as_of = 0;
  waiting_.push_back({std::string(epoch), Timestamp(as_of), std::move(reply)});
  if (!std::exchange(serving_, true)) tasks_.Spawn(ServeWaiting());
}

Task<void> OracleRelay::ServeWaiting() {
  // The requests of one poll of the event loop share the first answer.
  co_await Sleep(env_.executor(), Duration(0));
  while (!waiting_.empty()) {
    std::vector<Request> batch = std::exchange(waiting_, {});
    SIM_SOMETIMES(batch.size() > 1, "relay-shared-timestamp");
    const MonotonicTime next = env_.clock().Now() + pause_;
    const std::string epoch = upstream_.epoch();
    const StatusOr<Timestamp> granted = co_await upstream_.ask(kTimeout);
    if (QR_MUTANT("relay-answers-late-requests")) {
      // A slow relay is harmless by itself, and gives the bug its chance.
      co_await Sleep(env_.executor(), kTurn);
      std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(batch));
    }
    TimestampGrant grant{.at = granted.value_or(Timestamp())};
    if (upstream_.commit_at != nullptr) grant.commit = upstream_.commit_at(grant.at);
    // The leader has checked only this node's epoch.
    const bool unchanged = epoch == upstream_.epoch();
    for (Request& request : batch) {
      if (!granted.ok()) {
        request.reply(granted.status());
      } else if (!unchanged || request.epoch != epoch) {
        request.reply(Unavailable("the relay or the asking node is behind with the directory"));
      } else {
        if (marks() != nullptr) grant.marks = marks()->ChangesSince(request.marks_as_of);
        request.reply(EncodeTimestampGrant(grant));
      }
    }
    co_await Sleep(env_.executor(), std::max(next - env_.clock().Now(), Duration(0)));
  }
  serving_ = false;
}

}  // namespace quadraft::node
