// A sender repeats a message across a network partition. The same seed gives the same run.
#include <cstdint>
#include <iostream>
#include <memory>
#include <string_view>

#include "core/env/env.h"
#include "sim/world/world.h"

using quadraft::Channel;
using quadraft::Env;
using quadraft::NodeId;
using quadraft::seconds;
namespace sim = quadraft::sim;

constexpr NodeId kSender{1};
constexpr NodeId kReceiver{2};

// The code under test reaches the clock, the network and the disk only through its Env.
void SendEverySecond(Env& env) {
  env.network().Send(kReceiver, Channel::kRpc, "ping");
  env.executor().RunAfter(seconds(1), [&env] { SendEverySecond(env); });
}

struct Outcome {
  int received = 0;
  quadraft::Hash128 hash;  // The world hashes every event of the run.
};

Outcome Simulate(uint64_t seed) {
  Outcome outcome;
  sim::World world(seed);
  sim::Process& receiver = world.AddProcess(kReceiver, "receiver", [&outcome](Env& env) {
    env.network().OnMessage(Channel::kRpc,
                            [&outcome](NodeId, std::string_view) { ++outcome.received; });
    return std::make_unique<sim::Program>();
  });
  sim::Process& sender = world.AddProcess(kSender, "sender", [](Env& env) {
    SendEverySecond(env);
    return std::make_unique<sim::Program>();
  });
  receiver.Start();
  sender.Start();

  world.RunFor(quadraft::milliseconds(2500));
  world.network().Cut(kSender, kReceiver);
  world.RunFor(seconds(4));
  world.network().Heal(kSender, kReceiver);
  world.RunFor(seconds(3));
  outcome.hash = world.hash();
  return outcome;
}

int main() {
  const Outcome first = Simulate(/*seed=*/42);
  const Outcome second = Simulate(/*seed=*/42);
  std::cout << first.received << " of 10 messages arrived\n"
            << "the second run is " << (first.hash == second.hash ? "identical" : "different")
            << "\n";
}
