#include "node/shard/leader_call.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

using Done = Callback<StatusOr<std::string>>::Done;

// A former leader is first probed when this much of its grace is left.
constexpr Duration kFirstProbeTimeout = LeaderHint::kLookupTimeout;
constexpr Duration kProbeInterval = milliseconds(100);
// A former leader that has passed a probe is given up this long after the last one that it passed.
constexpr Duration kFormerLeaderSilenceMax = seconds(1);

void EndAsUnknown(NodeId leader, Done& once) {
  SIM_SOMETIMES(true, "forward-ended-by-election");
  auto done = std::exchange(once, nullptr);
  if (QR_MUTANT("unknown-reported-as-failed")) return done(Aborted("nothing was done"));
  done(DeadlineExceeded("node ", leader,
                        " had the update when it stopped leading; the outcome is unknown"));
}

// A former leader that knows the group's present leader will learn what became of its proposals,
// and refuses what it has not proposed. It passes a probe by naming a leader, which a node that is
// dead or cut off from its group cannot do. The call's own timeout still applies.
Task<void> AwaitFormerLeader(Env& env, RpcEndpoint& rpc, NodeId former, GroupId group,
                             Duration grace, std::shared_ptr<Done> once) {
  const Clock& clock = env.clock();
  MonotonicTime until = clock.Now() + grace;
  while (*once && clock.Now() < until && env.network().CheckPeer(former).ok()) {
    const auto leader = co_await LookUpLeader(rpc, former, group, until - clock.Now());
    if (leader) until = clock.Now() + kFormerLeaderSilenceMax;
    const Duration pause = std::min(kProbeInterval, until - clock.Now());
    if (pause > Duration(0)) co_await Sleep(env.executor(), pause);
  }
  if (*once) EndAsUnknown(former, *once);
}

}  // namespace

Task<StatusOr<std::string>> LeaderCalls::Call(const Shard& shard, NodeId leader, RpcMethod method,
                                              std::string bytes, Duration timeout, Duration grace,
                                              IfRetired if_retired) {
  co_return co_await Callback<StatusOr<std::string>>([&](auto done) {
    // The leader's answer or the loss of its leadership ends the call, whichever comes first.
    auto once = std::make_shared<Done>(std::move(done));
    const auto finish = [once](StatusOr<std::string> result) {
      if (*once) std::exchange(*once, nullptr)(std::move(result));
    };
    rpc_.Call(leader, method, std::move(bytes), timeout, finish);
    watched_.push_back({&shard, leader, grace, std::move(once), if_retired, shard.Pin()});
    if (!std::exchange(watching_, true)) tasks_.Spawn(Watch());
  });
}

Task<void> LeaderCalls::Watch() {
  while (!watched_.empty()) {
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
    // A caller whose call ends here may begin the next one at once.
    for (WatchedCall& call : std::exchange(watched_, {})) {
      Poll(call);
      if (*call.once) watched_.push_back(std::move(call));
    }
  }
  watching_ = false;
}

void LeaderCalls::Poll(WatchedCall& call) {
  if (!*call.once) return;
  // Only a lookup shows that the leader of a remote shard was replaced.
  if (++call.polls % kPollsPerLookup == 0) call.shard->DoubtLeader();
  if (!call.shard->retired() || call.if_retired == IfRetired::kEnd)
    call.deposed = call.shard->leader() != call.leader;
  if (!call.deposed) return;
  // A former leader whose connection has ended will not answer.
  if (call.grace <= Duration(0) || !env_.network().CheckPeer(call.leader).ok())
    return EndAsUnknown(call.leader, *call.once);
  // Only a caller that cannot repeat its request gains by waiting beyond the grace.
  if (call.if_retired == IfRetired::kAwaitAnswer && call.grace <= kFirstProbeTimeout) {
    // The empty callback takes the call out of `watched_`.
    Once once = std::exchange(call.once, std::make_shared<Done>());
    tasks_.Spawn(AwaitFormerLeader(env_, rpc_, call.leader, call.shard->group(), call.grace,
                                   std::move(once)));
    return;
  }
  call.grace -= Shard::kLeaderPollInterval;
}

}  // namespace quadraft::node
