#include "node/shard/leader_call.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {

Task<StatusOr<std::string>> LeaderCalls::Call(const Shard& shard, NodeId leader, RpcMethod method,
                                              std::string bytes, Duration timeout, Duration grace,
                                              IfRetired if_retired) {
  co_return co_await Callback<StatusOr<std::string>>([&](auto done) {
    // The leader's answer or the loss of its leadership ends the call, whichever comes first.
    auto once = std::make_shared<Callback<StatusOr<std::string>>::Done>(std::move(done));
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
  if (call.grace > Duration(0) && env_.network().CheckPeer(call.leader).ok()) {
    call.grace -= Shard::kLeaderPollInterval;
    return;
  }
  SIM_SOMETIMES(true, "forward-ended-by-election");
  auto done = std::exchange(*call.once, nullptr);
  if (QR_MUTANT("unknown-reported-as-failed")) return done(Aborted("nothing was done"));
  done(DeadlineExceeded("node ", call.leader,
                        " had the update when it stopped leading; the outcome is unknown"));
}

}  // namespace quadraft::node
