// repartition: the operator changes the partitioner and the number of shards, again and again, and
// cancels some of the changes. The pauses between them leave room for cuts.
#include <memory>
#include <utility>

#include "sim/faults/fault.h"

namespace quadraft::sim {
namespace {

constexpr int64_t kRepartitionLookMaxMs = 200, kRepartitionPauseMaxMs = 1200;
constexpr int64_t kRepartitionShardsMax = 4;
constexpr uint64_t kRepartitionCancelsOneIn = 6;

class Repartitions : public std::enable_shared_from_this<Repartitions> {
 public:
  explicit Repartitions(FaultContext& context)
      : context_(context), placement_(*context.placement), generation_(placement_.Generation()) {}

  void Next() {
    if (over_) return;
    Random& random = *context_.random;
    int64_t pause_max_ms = kRepartitionLookMaxMs;
    if (CountIfChanged()) {
      pause_max_ms = kRepartitionPauseMaxMs;
    } else if (placement_.IsRepartitioning()) {
      if (cancels_) placement_.CancelRepartition();
    } else if (placement_.CountShards() > 0) {
      const uint64_t choice = random.Next();
      // With as many shards as before, only the generation tells the new ranges from the old ones.
      auto shards = static_cast<int64_t>(placement_.CountShards());
      if (shards > kRepartitionShardsMax || random.OneIn(2))
        shards = random.Between(1, kRepartitionShardsMax);
      placement_.Repartition(choice, static_cast<size_t>(shards));
      cancels_ = random.OneIn(kRepartitionCancelsOneIn);
    }
    context_.world->After(milliseconds(random.Between(5, pause_max_ms)),
                          [self = shared_from_this()] { self->Next(); });
  }

  void End() {
    over_ = true;
    CountIfChanged();
  }

 private:
  bool CountIfChanged() {
    const uint64_t now = placement_.Generation();
    if (std::exchange(generation_, now) == now) return false;
    ++*context_.effects;
    return true;
  }

  FaultContext& context_;
  Placement& placement_;
  uint64_t generation_;
  // The change that was asked for last is cancelled if it is still under way at the next look.
  bool cancels_ = false;
  bool over_ = false;
};

}  // namespace

Closure BeginRepartition(FaultContext& context) {
  if (context.placement == nullptr) return nullptr;
  auto changes = std::make_shared<Repartitions>(context);
  changes->Next();
  return [changes] { changes->End(); };
}

}  // namespace quadraft::sim
