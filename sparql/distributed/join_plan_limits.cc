// Plans LIMIT and ASK.
//
// A large join runs in growing SLICES until it has enough rows. With ORDER BY, a slice has the
// first rows of the operand that has all sort keys. Otherwise it has the first subjects of one
// star, the DRIVER. Each slice contains the one before it, and the last one is the whole join.
//
// The rows of a page are sorted by the position of their subject in the driver, and then by their
// values. No OFFSET, LIMIT or way to join changes that order.
#include <algorithm>
#include <cmath>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/distributed_planner.h"
#include "sparql/distributed/repeated_step.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

// A join that moves fewer rows than this runs whole.
constexpr double kUnslicedRowsMax = 1024;
// A slice should have so many times the rows that are needed, and has at least so many inputs.
constexpr double kSliceMargin = 2, kSliceInputsMin = 16, kEagerSliceInputs = 2;
// Each slice is at least so many times larger than the one before it.
constexpr double kSliceGrowthMin = 4;
// The last slice before the whole join has at most this share of the driver, and so many inputs.
constexpr double kSliceShareMax = 1.0 / 16, kSliceInputsMax = 16'384;
constexpr double kSortedSliceShareMax = 1.0 / 8;
// The driver of a page is chosen for so many rows, whatever its LIMIT is.
constexpr double kTypicalPageRows = 100;

// Appends the stars of which each solution of the pattern extends exactly one row.
void CollectDrivingStars(const Partitioner& partitioner, Pattern* pattern,
                         std::vector<Pattern*>* stars) {
  using enum PatternKind;
  const PatternKind kind = pattern->kind;
  if (IsDistributive(partitioner, *pattern)) return stars->push_back(pattern);
  if (kind != kJoin && kind != kLeftJoin && kind != kMinus && kind != kFilter && kind != kExtend)
    return;
  CollectDrivingStars(partitioner, pattern->children[0].get(), stars);
  if (kind == kJoin) CollectDrivingStars(partitioner, pattern->children[1].get(), stars);
}

OwnedPattern Limited(OwnedPattern pattern, double rows) {
  pattern = NewPattern(PatternKind::kSlice, std::move(pattern));
  pattern->limit = static_cast<uint64_t>(rows);
  return pattern;
}

double InputsFor(double rows, double yield) {
  return std::ceil(kSliceInputsMin + kSliceMargin * rows / yield);
}

// The last slice has found so many of the rows.
double NextInputs(double inputs, double found, double rows) {
  return std::ceil(inputs * std::max(kSliceGrowthMin, kSliceMargin * rows / std::max(1.0, found)));
}

}  // namespace

Relation DistributedPlanner::PlanSlice(OwnedPattern slice, const Demand& demand, bool is_page) {
  // The last page may have no LIMIT, and must still have the order of the others.
  if (is_page && !slice->limit && slice->offset <= kAllRows / 2) slice->limit = kAllRows / 2;
  const std::optional<LimitedInput> limited = MatchLimit(setting_.partitioner, slice.get(), demand);
  if (!limited) return PlanUnary(std::move(slice), demand, {}, /*is_answer=*/false);
  Relation rows =
      limited->order != nullptr ? PlanSorted(*limited) : PlanUnsorted(*limited, is_page);
  rows.rows = std::min(rows.rows, static_cast<double>(limited->rows));
  return Below(std::move(slice), limited->input, std::move(rows));
}

// Each site applies DISTINCT, ORDER BY and LIMIT first. The asking node must apply them again.
Relation DistributedPlanner::PlanWhole(OwnedPattern pattern, const LimitedInput& limited) {
  Relation input = PlanPattern(std::move(pattern), limited.demand);
  if (input.central) return input;
  const VarSet columns = Intersection(InScope(*input.pattern), limited.demand.variables);
  OwnedPattern first = SortedLike(std::move(input.pattern), limited.order);
  if (!columns.empty()) first = NewProjection(std::move(first), columns);
  if (limited.distinct) first = NewPattern(PatternKind::kDistinct, std::move(first));
  SetPattern(NewPattern(PatternKind::kSlice, std::move(first)), &input);
  input.pattern->limit = limited.rows;
  input.rows = std::min(input.rows, static_cast<double>(limited.rows) * sites());
  mover_.Collect(&input, limited.demand);
  if (limited.order == nullptr) plan_->steps.back().enough_rows = limited.rows;
  plan_->steps.back().distinct_rows = limited.distinct;
  return input;
}

// Returns the expected rows of the whole input, unless it is small or cannot run twice.
std::optional<double> DistributedPlanner::RowsIfWorthSlicing(const LimitedInput& limited) const {
  // A second evaluation would double the steps of an inner limit, at each level of nesting.
  const auto limits = [](const Pattern& part) { return part.limit.has_value(); };
  const Pattern& input = *limited.input;
  if (setting_.estimate == nullptr || IsDistributive(setting_.partitioner, input) ||
      !IsDeterministic(input) || AnyPattern(input, limits))
    return std::nullopt;
  JoinSetting unstarted = setting_;
  unstarted.finished = {};
  JoinPlan whole{.variables = plan_->variables};
  const Relation all =
      DistributedPlanner(unstarted, &whole).PlanPattern(ClonePattern(input), limited.demand);
  double moved = all.central ? 0 : all.rows;
  for (const JoinStep& step : whole.steps) moved += step.expected.rows;
  // The asking node must count the rows of a slice before the residual query runs.
  if ((all.central && !RowMover::RunsBeforeResidual(*all.pattern)) ||
      (moved <= kUnslicedRowsMax && !setting_.eager))
    return std::nullopt;
  return std::max(1.0, all.rows);
}

// All solutions outside a slice sort after those in it, so it has the answer if it has enough rows.
Relation DistributedPlanner::PlanSorted(const LimitedInput& limited) {
  const VarSet keys = WithExpressionsOf(*limited.order, {}).variables;
  const auto sorted_star_in = [&](Pattern* input) -> Pattern* {
    std::vector<Pattern*> stars;
    CollectDrivingStars(setting_.partitioner, input, &stars);
    std::erase_if(stars, [&keys](const Pattern* star) { return !IsSubset(keys, Certain(*star)); });
    return stars.empty() || limited.distinct ? nullptr : stars.front();
  };
  const Pattern* const star = sorted_star_in(limited.input);
  const std::optional<double> all = star == nullptr ? std::nullopt : RowsIfWorthSlicing(limited);
  if (!all) return PlanWhole(TakeNode(limited.input), limited);
  const auto rows = static_cast<double>(limited.rows);
  const double star_rows = std::max(1.0, SizeOfStar(*star, {}).rows);
  const double inputs = setting_.eager ? kEagerSliceInputs : InputsFor(rows, *all / star_rows);
  // Each slice would sort the whole star again, so there is only one.
  if (setting_.eager || inputs <= std::min(kSliceInputsMax, kSortedSliceShareMax * star_rows)) {
    OwnedPattern join = ClonePattern(*limited.input);
    Pattern* const operand = sorted_star_in(join.get());
    *operand = std::move(*Limited(SortedLike(TakeNode(operand), limited.order), inputs));
    Relation slice = PlanWhole(std::move(join), limited);
    mover_.Evaluate(&slice, limited.demand);
    if (!mover_.HasRun() || slice.rows >= rows) return slice;
  }
  return PlanWhole(TakeNode(limited.input), limited);
}

std::optional<DistributedPlanner::Driver> DistributedPlanner::ChooseDriver(
    const LimitedInput& limited, bool is_page) const {
  std::vector<Pattern*> stars;
  if (mover_.SendsKeys()) CollectDrivingStars(setting_.partitioner, limited.input, &stars);
  const std::optional<double> all = stars.empty() ? std::nullopt : RowsIfWorthSlicing(limited);
  if (!all) return std::nullopt;
  const double rows = is_page ? kTypicalPageRows : static_cast<double>(limited.rows);
  std::optional<Driver> best;
  double least = 0;
  for (const Pattern* const star : stars) {
    const Relation size = SizeOfStar(*star, {});
    if (!size.placement.Groups(Certain(*star))) continue;
    const double values = size.GroupsBy(size.placement.keys), yield = *all / values;
    const double work = std::min(values, InputsFor(rows, yield)) * (1 + yield);
    if (best && work >= least) continue;
    best = {star, size.placement.keys.front(), values, yield};
    least = work;
  }
  return best;
}

Relation DistributedPlanner::PlanUnsorted(const LimitedInput& limited, bool is_page) {
  const Pattern& input = *limited.input;
  // Both the shards of a fragment and the levels of a path are read in a fixed order.
  if (LonePathOf(input) != nullptr && !IsDistributive(setting_.partitioner, input))
    return PlanGathered(TakeNode(limited.input), {},
                        limited.distinct ? std::nullopt : std::optional(limited.rows));
  // The rows keep the order of a sorted subquery.
  is_page = is_page && !IsDistributive(setting_.partitioner, input) &&
            !AnyPattern(input, [](const Pattern& part) { return !part.order.empty(); });
  const std::optional<Driver> driver = ChooseDriver(limited, is_page);
  if (!driver) return PlanFirstRows(TakeNode(limited.input), limited, is_page, std::nullopt);
  const auto rows = static_cast<double>(limited.rows);
  const double most = setting_.eager
                          ? kSliceGrowthMin * kEagerSliceInputs
                          : std::clamp(std::floor(kSliceShareMax * driver->values),
                                       kSliceGrowthMin * kSliceInputsMin, kSliceInputsMax);
  const Var position = AddHiddenVariable(&plan_->variables);
  const auto first_subjects = [&](double count) {
    Relation subjects = PlanStar(ClonePattern(*driver->star), {});
    mover_.FetchFirstValues(&subjects, driver->variable, position, static_cast<uint64_t>(count));
    return subjects;
  };
  for (double inputs = setting_.eager ? kEagerSliceInputs : InputsFor(rows, driver->yield);;) {
    // Such a slice is unlikely to be enough.
    const bool is_futile = !setting_.eager && inputs > kSliceGrowthMin * most;
    if (is_futile && !is_page) break;
    inputs = std::min(inputs, most);
    const Relation subjects = first_subjects(inputs);
    if (!is_futile) {
      Relation slice = PlanFirstRows(
          NewPattern(PatternKind::kJoin, ClonePattern(*subjects.pattern), ClonePattern(input)),
          limited, is_page, position);
      mover_.Evaluate(&slice, limited.demand);
      if (!mover_.HasRun() || slice.rows >= rows || subjects.rows < inputs) return slice;
      if (inputs < most) {
        inputs = NextInputs(inputs, slice.rows, rows);
        continue;
      }
    }
    if (!is_page) break;
    return PlanFirstRows(
        NewPattern(PatternKind::kLeftJoin, ClonePattern(input), ClonePattern(*subjects.pattern)),
        limited, is_page, position);
  }
  return PlanWhole(TakeNode(limited.input), limited);
}

// Returns the rows of the input after DISTINCT and LIMIT, which for a page are sorted.
Relation DistributedPlanner::PlanFirstRows(OwnedPattern input, const LimitedInput& limited,
                                           bool is_page, std::optional<Var> position) {
  if (!is_page && !position) return PlanWhole(std::move(input), limited);
  const VarSet columns = Intersection(InScope(*input), limited.demand.variables);
  if (is_page && (position || !columns.empty())) {
    input = NewPattern(PatternKind::kOrderBy, std::move(input));
    // The positions are negative, so that the rows without one come last.
    if (position) input->order.push_back({NewVariable(*position), /*descending=*/true});
    for (const Var column : columns) input->order.push_back({NewVariable(column)});
  }
  if (!columns.empty()) input = NewProjection(std::move(input), columns);
  if (limited.distinct) input = NewPattern(PatternKind::kDistinct, std::move(input));
  OwnedPattern slice = NewPattern(PatternKind::kSlice, std::move(input));
  slice->limit = limited.rows;
  const auto first = MatchLimit(setting_.partitioner, slice.get(), limited.demand);
  if (!first) return PlanUnary(std::move(slice), limited.demand, {}, /*is_answer=*/false);
  Relation rows = PlanWhole(TakeNode(first->input), *first);
  return Below(std::move(slice), first->input, std::move(rows));
}

}  // namespace quadraft::sparql
