#include "node/shutdown.h"

#include <algorithm>
#include <utility>

#include "node/cluster/handover.h"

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

Task<void> HandOverAll(ShutdownParts parts, MonotonicTime until) {
  for (const GroupId group : parts.replicas.groups())
    co_await HandOver(parts.env, parts.replicas, group, until);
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
  co_await HandOverAll(parts, clock.Now() + grace / 2);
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
  // The node may have been elected again.
  co_await HandOverAll(parts, until);
  if (parts.audit != nullptr)
    co_await parts.audit->Flush(std::max(until, clock.Now() + kLastRecords));
  while (parts.rpc.answering() > 0 && clock.Now() < until) co_await Sleep(executor, kPollInterval);
  co_await Sleep(executor, kLastMessages);
  done();
}

}  // namespace quadraft::node
