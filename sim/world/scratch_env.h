// A small world of one process for what is tried beside a run: a disk of its own, time that stands
// still, no network.
//
//   ScratchEnv env(seed);
//   auto restore = node::Restore::Begin(env, {});
//   env.RunUntilIdle();
#ifndef QUADRAFT_SIM_WORLD_SCRATCH_ENV_H_
#define QUADRAFT_SIM_WORLD_SCRATCH_ENV_H_

#include <map>
#include <memory>
#include <string>

#include "core/env/env.h"
#include "sim/world/disk.h"
#include "sim/world/manual_executor.h"

namespace quadraft::sim {

class ScratchEnv : public Env, private Network {
 public:
  explicit ScratchEnv(uint64_t seed) : seed_(seed), disk_(seed, &executor_) {}

  void RunUntilIdle() { executor_.RunUntilIdle(); }
  // Runs the next closure and moves the time to it. Returns false if there is none.
  bool RunOne() { return executor_.RunOne(); }
  SimDisk& sim_disk() { return disk_; }

  Clock& clock() override { return executor_; }
  Executor& executor() override { return executor_; }
  Network& network() override { return *this; }
  Disk& disk() override { return disk_; }
  Random& random(std::string_view name) override {
    return randoms_.try_emplace(std::string(name), seed_, name).first->second;
  }
  void Log(LogLevel, std::string_view) override {}

 private:
  void SetAddress(NodeId, std::string_view) override {}
  void Send(NodeId, Channel, std::string) override {}
  void OnMessage(Channel, MessageHandler) override {}
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view, AcceptHandler) override {
    return Unavailable("there is no network");
  }
  void Connect(std::string_view, ConnectHandler done) override {
    done(Unavailable("there is no network"));
  }

  const uint64_t seed_;
  ManualExecutor executor_;
  SimDisk disk_;
  std::map<std::string, Random, std::less<>> randoms_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORLD_SCRATCH_ENV_H_
