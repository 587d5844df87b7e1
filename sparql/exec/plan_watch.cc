#include "sparql/exec/plan_watch.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "sparql/planner/filter_costs.h"
#include "sparql/planner/parallel_plans.h"
#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {
namespace {

// A row costs about this much if its consumer reads only ids, and if it reads terms.
constexpr double kPlainRowCost = 2, kTermRowCost = 20;

// The index knows the rows of a scan, and those of the other operators follow from their inputs.
bool IsWatched(const Plan& plan, bool in_morsels) {
  switch (plan.kind) {
    case PlanKind::kIndexJoin:
    case PlanKind::kMergeJoin:
    case PlanKind::kHashJoin:
    case PlanKind::kBindJoin:
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kPath:
    case PlanKind::kSearch:
    case PlanKind::kMinus:
    case PlanKind::kFilter:
    case PlanKind::kParallel:
      return true;
    case PlanKind::kGroup:
    case PlanKind::kDistinct:
    case PlanKind::kReduced:
      return plan.sorted_input || !in_morsels;
    default:
      return false;
  }
}

// Returns what `plan` spends on each row of its first input.
double InputRowCost(const Plan& plan) {
  if (plan.kind == PlanKind::kIndexJoin) return plan.columnar ? kLookupCost : kSeekCost;
  if (plan.kind == PlanKind::kBindJoin || plan.kind == PlanKind::kPath) return kSeekCost;
  return std::ranges::any_of(plan.conditions, IsCostly) ? kTermRowCost : kPlainRowCost;
}

}  // namespace

class PlanWatch::Counting : public Operator {
 public:
  Counting(ExecContext* context, OperatorPtr child, PlanWatch* watch, size_t index)
      : Operator(context, child->vars()),
        child_(std::move(child)),
        watch_(watch),
        count_(&watch->counts_[index]),
        row_cost_(static_cast<uint64_t>(watch->places_[index].row_cost)) {
    ++count_->opened;
  }

  uint64_t compared() const override { return child_->compared(); }
  Status SkipTo(TermId value) override {
    settled_ = true;
    return child_->SkipTo(value);
  }

 protected:
  Status Produce(Batch* out) override {
    QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(out));
    count_->rows += rows;
    if (rows == 0 && !std::exchange(settled_, true)) ++count_->ended;
    return watch_->AddWork(rows * row_cost_, &context());
  }

 private:
  const OperatorPtr child_;
  PlanWatch* const watch_;
  Count* const count_;
  const uint64_t row_cost_;
  bool settled_ = false;  // It has ended or skipped rows.
};

PlanWatch::PlanWatch(const Plan& plan, double budget, bool counts_batches, Review review)
    : counts_batches_(counts_batches), review_(std::move(review)), budget_(budget) {
  Collect({.plan = &plan, .row_cost = kPlainRowCost});
  counts_ = std::vector<Count>(places_.size());
}

void PlanWatch::Collect(Place place) {
  const Plan& plan = *place.plan;
  const size_t index = places_.size();
  if (index == kLearnedResultsMax) return;
  const bool watched = IsWatched(plan, place.morsels != kNoRepeater);
  if (watched) places_.push_back(place);
  for (size_t i = 0; i < plan.children.size(); ++i) {
    Place below = place;
    below.plan = plan.children[i].get();
    if (watched) below.row_cost = i == 0 ? InputRowCost(plan) : kPlainRowCost;
    if (plan.kind == PlanKind::kOrderBy) below.row_cost = kPlainRowCost;
    if (plan.kind == PlanKind::kBindJoin && i == 1) below.rounds = index;
    if (plan.kind == PlanKind::kParallel) below.morsels = index;
    if (IsSharedInput(plan, i)) below.morsels = kNoRepeater;
    Collect(below);
  }
}

OperatorPtr PlanWatch::Wrap(const Plan& plan, ExecContext* context, OperatorPtr built) {
  const auto found = std::ranges::find(places_, &plan, &Place::plan);
  if (found == places_.end()) return built;
  return std::make_unique<Counting>(context, std::move(built), this,
                                    static_cast<size_t>(found - places_.begin()));
}

Status PlanWatch::AddWork(uint64_t work, ExecContext* context) {
  const auto total = static_cast<double>(work_ += counts_batches_ ? 1 : work);
  double budget = budget_;
  if (total > budget &&
      budget_.compare_exchange_strong(budget, std::numeric_limits<double>::infinity())) {
    QR_ASSIGN_OR_RETURN(abandoned_, review_(context));
    if (!abandoned_) budget_ = 2 * total;
  }
  return abandoned_ ? absl::AbortedError("the query's plan is being replaced") : OkStatus();
}

bool PlanWatch::IsComplete(size_t index) const {
  const Place& place = places_[index];
  const Count& count = counts_[index];
  const size_t repeater = place.morsels != kNoRepeater ? place.morsels : place.rounds;
  if (count.opened == 0 || count.ended != count.opened) return false;
  return repeater == kNoRepeater ? count.opened == 1 : IsComplete(repeater);
}

double PlanWatch::MostRows() const {
  double most = 0;
  for (size_t i = 0; i < places_.size(); ++i)
    most = std::max({most, places_[i].plan->rows, static_cast<double>(counts_[i].rows)});
  return most;
}

std::vector<ObservedRows> PlanWatch::Observed(uint32_t instance, double growth) const {
  std::vector<ObservedRows> observed;
  for (size_t i = 0; i < places_.size(); ++i) {
    const Plan& plan = *places_[i].plan;
    const bool complete = IsComplete(i);
    const auto rows = static_cast<double>(counts_[i].rows);
    if (plan.kind == PlanKind::kParallel || plan.rows == 0 || (!complete && rows <= plan.rows))
      continue;
    // A join by an equality shares its signature with the filter above it, which has the last word.
    const uint64_t key = plan.signature.key();
    if (!observed.empty() && observed.back().key == key) continue;
    observed.push_back({key,
                        {.instance = instance,
                         .scale = static_cast<float>(plan.signature.scale),
                         .value = static_cast<float>(complete ? rows : rows * growth),
                         .at_least = !complete}});
  }
  return observed;
}

}  // namespace quadraft::sparql
