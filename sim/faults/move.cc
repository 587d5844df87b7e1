// move: the operator moves replicas to other nodes, one after the other, and cancels some moves.
//
// crash-in-move: the same, and nodes crash within a few events after they have taken a step of any
// move or of the cluster's growth.
#include <map>
#include <memory>
#include <optional>

#include "sim/faults/lookout.h"

namespace quadraft::sim {
namespace {

constexpr int64_t kMoveGapMaxMs = 200, kDownMaxMs = 400;
constexpr uint64_t kCancelsOneIn = 8;
// A crash follows its step by at most this many events of the node, which covers a short snapshot.
constexpr int64_t kEventsAfterStepMax = 40;

class Moves : public std::enable_shared_from_this<Moves> {
 public:
  explicit Moves(FaultContext& context)
      : context_(context), placement_(*context.placement), random_(*context.random) {}

  // A move counts as an effect once the directory has it.
  void Next(bool counts) {
    if (over_) return;
    if (asked_ && placement_.Find(*asked_).moving) {
      if (counts) ++*context_.effects;
      if (random_.OneIn(kCancelsOneIn)) placement_.CancelMove(*asked_);
    } else if (const size_t shards = placement_.CountShards(); shards > 0) {
      Ask(random_.Below(shards));
    }
    context_.world->After(milliseconds(random_.Between(5, kMoveGapMaxMs)),
                          [self = shared_from_this(), counts] { self->Next(counts); });
  }

  void End() { over_ = true; }

 private:
  void Ask(size_t shard) {
    const ShardPlace place = placement_.Find(shard);
    if (place.moving || place.targets.empty()) return;
    const NodeId from = place.voters[random_.Below(place.voters.size())];
    placement_.Move(shard, from, place.targets[random_.Below(place.targets.size())]);
    asked_ = shard;
  }

  FaultContext& context_;
  Placement& placement_;
  Random& random_;
  std::optional<size_t> asked_;
  bool over_ = false;
};

class CrashesAtSteps : public std::enable_shared_from_this<CrashesAtSteps> {
 public:
  explicit CrashesAtSteps(FaultContext& context)
      : context_(context), random_(*context.random), one_in_(uint64_t{4} << random_.Below(4)) {}

  void Begin() {
    for (const NodeId node : context_.nodes) {
      watched_[node].step = context_.placement->StepOf(node);
      lookout_.Begin(context_, {node}, [self = shared_from_this(), node] { self->Look(node); });
    }
  }

  void End() { lookout_.End(); }

 private:
  struct Watched {
    uint64_t step = 0;
    // The node crashes when this is zero. It is negative if no crash is planned.
    int64_t events_left = -1;
  };

  void Look(NodeId node) {
    Watched& watched = watched_[node];
    const uint64_t before = std::exchange(watched.step, context_.placement->StepOf(node));
    const bool stepped = before != 0 && watched.step != before;
    if (stepped && watched.events_left < 0 && random_.OneIn(one_in_))
      watched.events_left = random_.OneIn(2) ? 0 : random_.Between(1, kEventsAfterStepMax);
    if (watched.events_left < 0 || watched.events_left-- > 0) return;
    watched.step = 0;
    ++*context_.effects;
    context_.world->process(node).Crash(random_.OneIn(3) ? CrashKind::kKill : CrashKind::kPower);
    context_.restart(node, milliseconds(random_.Between(1, kDownMaxMs)));
  }

  FaultContext& context_;
  Random& random_;
  // A node crashes after one of so many steps.
  const uint64_t one_in_;
  std::map<NodeId, Watched> watched_;
  Lookout lookout_;
};

}  // namespace

Closure BeginMove(FaultContext& context) {
  if (context.placement == nullptr) return nullptr;
  auto moves = std::make_shared<Moves>(context);
  moves->Next(/*counts=*/true);
  return [moves] { moves->End(); };
}

Closure BeginCrashInMove(FaultContext& context) {
  if (context.placement == nullptr) return nullptr;
  auto moves = std::make_shared<Moves>(context);
  auto crashes = std::make_shared<CrashesAtSteps>(context);
  moves->Next(/*counts=*/false);
  crashes->Begin();
  return [moves, crashes] {
    moves->End();
    crashes->End();
  };
}

}  // namespace quadraft::sim
