#include "node/shard/leader_call.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {

Task<StatusOr<std::string>> LeaderCalls::Call(const Shard& shard, NodeId leader, RpcMethod method,
                                              std::string bytes, Duration timeout,
                                              Duration patience) {
  co_return co_await Callback<StatusOr<std::string>>([&](auto done) {
    // Whoever is first answers: the leader, or the news that it leads no more.
    auto once = std::make_shared<Callback<StatusOr<std::string>>::Done>(std::move(done));
    const auto finish = [once](StatusOr<std::string> result) {
      if (*once) std::exchange(*once, nullptr)(std::move(result));
    };
    rpc_.Call(leader, method, std::move(bytes), timeout, finish);
    tasks_.Spawn(Watch(shard, leader, patience, once));
  });
}

Task<void> LeaderCalls::Watch(const Shard& shard, NodeId leader, Duration patience, Once once) {
  while (*once) {
    co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
    if (!*once || shard.leader() == leader) continue;
    if (patience > Duration(0)) {
      patience -= Shard::kLeaderPollInterval;
      continue;
    }
    SIM_SOMETIMES(true, "forward-ended-by-election");
    if (QR_MUTANT("unknown-reported-as-failed")) {
      co_return std::exchange(*once, nullptr)(Aborted("nothing was done"));
    }
    std::exchange(*once, nullptr)(DeadlineExceeded(
        "node ", leader, " had the update when it stopped leading; the outcome is unknown"));
  }
}

}  // namespace quadraft::node
