#include "node/shutdown.h"

#include <algorithm>
#include <utility>

#include "node/cluster/handover.h"
#include "node/shard/leader_hint.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// How long the services together may finish their work, such as open transactions.
constexpr Duration kServicesDrainMax = seconds(10);
// How long the node goes on answering on the connections that are open.
constexpr Duration kLastAnswers = milliseconds(500);
// How long the last audit records get to reach the disk.
constexpr Duration kLastRecords = seconds(1);
// How long the last messages to other nodes get to leave.
constexpr Duration kLastMessages = milliseconds(20);
constexpr Duration kPollInterval = milliseconds(5);
// How long updates may still arrive at a former leader. A node without a replica of the shard
// trusts its hint for kConfirmedFor, and the confirmation and the update add one round trip.
constexpr Duration kLinger = LeaderHint::kConfirmedFor + LeaderHint::kLookupTimeout;
// Nodes that stop together hand their groups to each other, so a linger begins again only so often.
constexpr int kLingerRestartsMax = 2;

Task<void> HandOverAll(ShutdownParts parts, MonotonicTime until) {
  for (const GroupId group : parts.replicas.groups())
    co_await HandOver(parts.env, parts.replicas, group, until);
}

// Returns a number that changes whenever this node begins or ceases to lead a group.
uint64_t CountLeadershipChanges(const replica::ReplicaHost& replicas) {
  uint64_t changes = 0;
  for (const GroupId group : replicas.groups()) {
    const raft::Counters& counters = replicas.raft(group).counters();
    changes += counters.elections_won + counters.step_downs;
  }
  return changes;
}

// Other nodes still send updates to a former leader for a while. If it runs, it refuses them and
// they go to its successor. If it has ended, their senders cannot tell whether it has executed
// them. A stopping node therefore lingers, and begins again if it has led in the meantime.
struct Linger {
  uint64_t leadership_changes;
  MonotonicTime end;
};

Linger BeginLinger(const ShutdownParts& parts) {
  const bool alone = parts.replicas.raft(kSystemGroup).configuration().Members().size() <= 1;
  const Duration time = alone ? Duration(0) : kLinger;
  return {CountLeadershipChanges(parts.replicas), parts.env.clock().Now() + time};
}

Task<void> FinishRequestsOfNodes(ShutdownParts parts, MonotonicTime until) {
  Executor& executor = parts.env.executor();
  const Clock& clock = parts.env.clock();
  if (parts.audit != nullptr)
    co_await parts.audit->Flush(std::max(until, clock.Now() + kLastRecords));
  const auto answers = [&parts] {
    const auto of_service = [](const auto& service) { return service->IsAnsweringNodes(); };
    return parts.rpc.answering() > 0 ||
           (parts.services != nullptr && std::ranges::any_of(*parts.services, of_service));
  };
  while (answers() && clock.Now() < until) co_await Sleep(executor, kPollInterval);
  co_await Sleep(executor, kLastMessages);
}

// Returns once no other node should take this one for a leader, and its requests are answered.
Task<void> LeavePeers(ShutdownParts parts, Linger linger, MonotonicTime until) {
  const Clock& clock = parts.env.clock();
  const auto has_led = [&] {
    return CountLeadershipChanges(parts.replicas) != linger.leadership_changes;
  };
  for (int round = 0;; ++round) {
    // The node may have been elected again.
    co_await HandOverAll(parts, until);
    if (has_led() && round < kLingerRestartsMax) linger = BeginLinger(parts);
    const Duration left = std::min(linger.end, until) - clock.Now();
    if (left > Duration(0)) co_await Sleep(parts.env.executor(), left);
    co_await FinishRequestsOfNodes(parts, until);
    if (!has_led() || round == kLingerRestartsMax || clock.Now() >= until) co_return;
  }
}

}  // namespace

Task<void> ShutDown(ShutdownParts parts, Duration delay, Duration grace,
                    absl::AnyInvocable<void()> done) {
  Executor& executor = parts.env.executor();
  const Clock& clock = parts.env.clock();
  if (delay > Duration(0)) co_await Sleep(executor, delay);
  const Services none;
  const Services& services = parts.services != nullptr ? *parts.services : none;
  const MonotonicTime drained = clock.Now() + kServicesDrainMax;
  for (const auto& service : services) co_await service->Drain(drained);
  const MonotonicTime until = clock.Now() + grace;
  // A node that leads nothing would otherwise be the first choice for balancing leaders.
  parts.replicas.SetPriority(0);
  co_await HandOverAll(parts, clock.Now() + grace / 2);
  const Linger linger = BeginLinger(parts);
  // Closing a connection while its next request is on the way leaves the client in doubt, so the
  // responses first say that the connection ends.
  const MonotonicTime told = std::min(until, clock.Now() + kLastAnswers);
  while (parts.server.stats().connections_open > 0 && clock.Now() < told)
    co_await Sleep(executor, kPollInterval);
  if (parts.backups != nullptr) parts.backups->EndLogStreams();
  for (const auto& service : services) service->EndStreams();
  co_await Callback<bool>([&](auto stopped) {
    parts.server.Stop(std::max(until - clock.Now(), Duration(0)),
                      [stopped = std::move(stopped)]() mutable { stopped(true); });
  });
  co_await LeavePeers(parts, linger, until);
  done();
}

}  // namespace quadraft::node
