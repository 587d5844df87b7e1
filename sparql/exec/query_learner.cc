#include "sparql/exec/query_learner.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quadraft::sparql {
namespace {

// A plan is reviewed once it has done so many times its expected work, and at least some
// milliseconds' worth, which pays for planning again.
constexpr double kOverrunFactor = 4, kReviewedWorkMin = 500'000;
// A review assumes that an operator beyond its estimate will make so many times its rows so far.
constexpr double kAssumedGrowth = 4;
// A new plan takes over if all of it should cost at most this share of what the old one has spent.
constexpr double kReplacementShareMax = 0.5;
// With FastPaths::eager, any plan is replaced after fewer batches than this.
constexpr uint64_t kEagerBatchesMax = 8;
// A query with fewer rows and less time than this does not push another shape out of the memory.
constexpr double kLearnedRowsMin = 16;
constexpr Duration kLearnedTimeMin = microseconds(200);

uint64_t OperatorsHash(const Plan& plan) {
  uint64_t hash = MixHash(plan.signature.key(), static_cast<uint64_t>(plan.kind));
  for (const PlanPtr& child : plan.children) hash = MixHash(hash, OperatorsHash(*child));
  return hash;
}

}  // namespace

QueryLearner::QueryLearner(ExecContext* context, const QueryTraits& traits, size_t width,
                           TrialPlanner trial)
    : context_(context),
      memory_(*context->limits().plan_memory),
      traits_(traits),
      trial_(std::move(trial)),
      learned_(traits.pins_plan ? nullptr : memory_.RowsOf(traits.shape)),
      corrections_{learned_.get(), traits.instance},
      delivered_(context, width, traits.resumable ? kDeliveredBytesMax : 0) {}

void QueryLearner::Watch(const Plan& chosen, const Plan& running) {
  const QueryLimits& limits = context_->limits();
  if (traits_.pins_plan || limits.estimate_only) return;
  plan_hash_ = OperatorsHash(chosen);
  const bool eager = limits.fast_paths.eager;
  const double budget =
      eager ? abandoned_work_ +
                  static_cast<double>(MixHash(limits.random_seed, traits_.shape) % kEagerBatchesMax)
            : std::max({kReviewedWorkMin, kOverrunFactor * chosen.cost, abandoned_work_});
  const auto review = [this](ExecContext* context) { return Review(*context->watch(), context); };
  context_->set_watch(&watch_.emplace(running, budget, eager, review));
}

StatusOr<bool> QueryLearner::Review(const PlanWatch& watch, ExecContext* context) {
  if (replaced_plans_ == kReplacedPlansMax || !delivered_.complete()) return false;
  const double work = watch.work();
  const std::vector<ObservedRows> observed = watch.Observed(traits_.instance, kAssumedGrowth);
  auto learned = std::make_shared<LearnedRows>(learned_ == nullptr ? LearnedRows() : *learned_);
  for (const ObservedRows& one : observed) learned->Add(one.key, one.rows);
  const RowCorrections corrections{learned.get(), traits_.instance};
  const StatusOr<PlanPtr> plan = trial_(context, &corrections);
  // The running plan may hold the memory that planning needs.
  if (absl::IsResourceExhausted(plan.status())) return false;
  QR_RETURN_IF_ERROR(plan.status());
  const bool pays =
      OperatorsHash(**plan) != plan_hash_ && (*plan)->cost <= kReplacementShareMax * work;
  if (!pays && !context->limits().fast_paths.eager) return false;
  memory_.Learn(traits_.shape, observed, std::nullopt);
  learned_ = std::move(learned);
  corrections_ = corrections;
  abandoned_work_ += work;
  return true;
}

Status QueryLearner::Restart() {
  ++replaced_plans_;
  context_->set_watch(nullptr);
  watch_.reset();
  return delivered_.Restart();
}

void QueryLearner::Finish(double modelled_ns, Duration time) {
  if (std::exchange(finished_, true)) return;
  std::vector<ObservedRows> observed;
  if (watch_ && (learned_ != nullptr || watch_->MostRows() >= kLearnedRowsMin))
    observed = watch_->Observed(traits_.instance, 1);
  if (observed.empty() && time < kLearnedTimeMin) return;
  const Observation timed{.instance = traits_.instance,
                          .scale = static_cast<float>(modelled_ns),
                          .value = static_cast<float>(time.count())};
  memory_.Learn(traits_.shape, observed, time > Duration(0) ? std::optional(timed) : std::nullopt);
}

double QueryLearner::ExpectedNanoseconds(double modelled_ns) const {
  return memory_.TimesOf(traits_.shape).Predict(traits_.instance, modelled_ns, modelled_ns);
}

}  // namespace quadraft::sparql
