#include "sparql/planner/filter_samples.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "sparql/functions/term_orders.h"
#include "sparql/functions/value_range.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kSampledObjects = 96, kSampledObjectsMin = 8;
// Further filters on one object keep their guessed selectivity.
constexpr size_t kSampledFiltersMax = 8;

bool CanSample(const PendingFilter& pending, Var object) {
  const PlannedFilter& filter = pending.filter;
  return pending.movable && filter.selectivity < 0 && filter.scope.substitution == nullptr &&
         pending.needed == VarSet{object} && !HasExists(*filter.expression);
}

std::vector<TermId> SampleObjects(const store::ReadView& view, const QuadPattern& quad) {
  for (const store::Permutation permutation : UsablePermutations(quad)) {
    const store::ScanSpec spec = SpecFor(quad, permutation);
    if (store::PermutationColumns(permutation)[spec.prefix.size()] == store::Position::kObject)
      return view.SampleKeys(spec, kSampledObjects);
  }
  return {};
}

void SetTermRanges(Var var, EvaluationEnvironment* env, std::vector<PendingFilter>* filters) {
  size_t tried = 0;
  for (PendingFilter& pending : *filters) {
    PlannedFilter& filter = pending.filter;
    if (!CanSample(pending, var) || ++tried > kSampledFiltersMax || filter.range != nullptr)
      continue;
    if (std::optional<store::TermRange> range = TermRangeOf(*filter.expression, var, env)) {
      filter.range = std::make_shared<const store::TermRange>(*std::move(range));
      filter.ranged_var = var;
    }
  }
}

}  // namespace

Status SampleFilters(ExecContext* context, const QuadPattern& quad,
                     std::vector<PendingFilter>* filters) {
  const QuadSlot& object = quad.slots[2];
  if (object.id != kNoTerm || !object.var.has_value()) return OkStatus();
  const Var var = *object.var;
  const auto can_sample = [var](const PendingFilter& pending) { return CanSample(pending, var); };
  if (std::ranges::none_of(*filters, can_sample)) return OkStatus();
  Batch sample{{SampleObjects(context->view(), quad)}};
  sample.rows = sample.columns[0].size();
  if (sample.rows < kSampledObjectsMin) sample.rows = 0;
  const bool may_index = quad.slots[0].id == kNoTerm && quad.slots[1].id != kNoTerm;
  if (sample.rows == 0 && !may_index) return OkStatus();
  const bool stored =
      sample.rows > 0 && store::TagOf(sample.columns[0][sample.rows / 2]) == store::IdTag::kLiteral;

  EvaluationEnvironment env(context);
  if (may_index) SetTermRanges(var, &env, filters);
  std::vector<uint32_t> kept;
  size_t sampled = 0;
  for (PendingFilter& pending : *filters) {
    if (sample.rows == 0 || !can_sample(pending) || ++sampled > kSampledFiltersMax) continue;
    PlannedFilter& filter = pending.filter;
    const auto condition =
        BoundExpression::Bind(*filter.expression, {.env = &env, .columns = {var}});
    if (!condition.ok()) break;  // The operator will report it.
    kept.clear();
    for (uint32_t row = 0; row < sample.rows; ++row) {
      if ((*condition)->Test(sample, row).value_or(false)) kept.push_back(row);
    }
    // If none passes, some rows between two of the sample still may.
    filter.selectivity =
        std::max(0.3, static_cast<double>(kept.size())) / static_cast<double>(sample.rows);
    filter.reads_terms = stored;
    if (!stored && ValueRanges().Add(*filter.expression, var)) filter.seeks_on = var;
    // Inline dates are ordered by their ids, and need no value index.
    if (filter.seeks_on) filter.range = nullptr;
    sample.Keep(kept);
  }
  // A sampled value may pass a limit, or be a pattern that is not supported, although no solution
  // has that value. Any other failure is one of a read.
  const Status& failure = env.status();
  if (!absl::IsResourceExhausted(failure) && !absl::IsUnimplemented(failure))
    QR_RETURN_IF_ERROR(failure);
  return context->CheckInterrupted();
}

}  // namespace quadraft::sparql
