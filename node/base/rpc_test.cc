#include "node/base/rpc.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr NodeId kCaller{1}, kServer{2};

// Counts how often each request was done, outside of any process: it outlives crashes.
struct Ledger {
  std::map<std::string, int> done;
};

Status Refusal() {
  Status refusal = InvalidArgument("refused");
  refusal.SetPayload("why", absl::Cord("because"));
  return refusal;
}

struct Server : sim::Program {
  Server(Env& env, Ledger& ledger) : rpc(env, {kCaller}) {
    rpc.Handle(RpcMethod::kMutate, [&ledger](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
      ++ledger.done[std::string(request)];
      if (request == "refuse") return reply(Refusal());
      reply(StrCat("did ", request));
    });
  }
  RpcEndpoint rpc;
};

struct Caller : sim::Program {
  explicit Caller(Env& env) : rpc(env, {kServer}) {}
  RpcEndpoint rpc;
};

class RpcTest : public testing::Test {
 protected:
  void Build(uint64_t seed, sim::WorldOptions options = {}) {
    world = std::make_unique<sim::World>(seed, options);
    world->AddProcess(kServer, "server", [this](Env& env) { return std::make_unique<Server>(env, ledger); }).Start();
    world->AddProcess(kCaller, "caller", [this](Env& env) {
      auto program = std::make_unique<Caller>(env);
      caller = program.get();
      return program;
    }).Start();
    world->RunFor(seconds(1));
  }

  StatusOr<std::string> Call(std::string request) {
    std::optional<StatusOr<std::string>> answer;
    caller->rpc.Call(kServer, RpcMethod::kMutate, std::move(request), seconds(2),
                     [&](StatusOr<std::string> result) { answer = std::move(result); });
    world->RunFor(seconds(5));
    return answer.has_value() ? *answer : Internal("no answer at all");
  }

  Ledger ledger;
  std::unique_ptr<sim::World> world;
  Caller* caller = nullptr;
};

TEST_F(RpcTest, AnswersAndErrorsComeBack) {
  Build(1);
  EXPECT_EQ(*Call("a"), "did a");
  EXPECT_EQ(Call("refuse").status(), Refusal());
}

TEST_F(RpcTest, EachRequestIsDoneAtMostOnceOnANetworkThatDoublesAndLoses) {
  int answered = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    sim::WorldOptions options;
    options.network.base.duplicate_ppm = 300'000;
    options.network.base.loss_ppm = 100'000;
    options.network.base.spike_ppm = 100'000;
    options.network.base.spike_max = seconds(1);
    Build(seed, options);
    for (int i = 0; i < 20; ++i) {
      const std::string request = StrCat(seed, "/", i);
      const auto answer = Call(request);
      EXPECT_TRUE(answer.ok() || absl::IsDeadlineExceeded(answer.status())) << answer.status();
      answered += answer.ok();
      EXPECT_LE(ledger.done[request], 1);
      if (answer.ok()) {
        EXPECT_EQ(ledger.done[request], 1);
      }
    }
    world.reset();
  }
  EXPECT_GT(answered, 200);
}

TEST_F(RpcTest, ARequestMeantForAnEarlierLifeIsNotDoneByTheNext) {
  Build(7);
  EXPECT_TRUE(Call("first").ok());
  // The caller does not hear the hello of the next life.
  world->network().Cut(kServer, kCaller);
  world->process(kServer).Crash();
  world->process(kServer).Start();
  world->RunFor(seconds(1));
  world->network().Heal(kServer, kCaller);
  const auto answer = Call("second");
  EXPECT_TRUE(absl::IsDeadlineExceeded(answer.status())) << answer.status();  // Unknown, for all that the caller can tell.
  EXPECT_EQ(ledger.done["second"], 0);
  EXPECT_EQ(*Call("third"), "did third");
}

// Found by the simulator: the caller's next life made the server forget the calls of the last one.
TEST_F(RpcTest, ACopyThatOutlivesItsCallerIsNotDoneAgain) {
  Build(1);
  std::vector<std::string> sent;
  const uint64_t tap =
      world->network().AddTap([&](NodeId from, NodeId, Channel channel, std::string_view payload) {
        if (from == kCaller && channel == Channel::kRpc) sent.emplace_back(payload);
      });
  EXPECT_EQ(*Call("a"), "did a");
  world->network().RemoveTap(tap);
  for (int life = 0; life < 3; ++life) {
    world->process(kCaller).Crash(sim::CrashKind::kKill);
    world->process(kCaller).Start();
    world->RunFor(seconds(1));
    EXPECT_EQ(*Call(StrCat("b", life)), StrCat("did b", life));
    for (const std::string& copy : sent) world->network().Replay(kCaller, kServer, Channel::kRpc, copy);
    world->RunFor(seconds(1));
    EXPECT_EQ(ledger.done["a"], 1) << life;
    EXPECT_EQ(*Call(StrCat("c", life)), StrCat("did c", life));
  }
}

TEST_F(RpcTest, NoAnswerIsAnUnknownOutcome) {
  Build(3);
  EXPECT_TRUE(Call("warm").ok());
  world->network().Cut(kServer, kCaller);
  EXPECT_TRUE(absl::IsDeadlineExceeded(Call("lost answer").status()));
  EXPECT_EQ(ledger.done["lost answer"], 1);
}

}  // namespace
}  // namespace quadraft::node
