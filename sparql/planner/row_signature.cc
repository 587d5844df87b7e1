#include "sparql/planner/row_signature.h"

#include <algorithm>
#include <cmath>

#include "sparql/planner/learned_rows.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {
namespace {

// A scale stays within these bounds, so that a float holds it.
constexpr double kScaleMin = 1e-30, kScaleMax = 1e30;
// The hash of a long IN list stops after so many operands.
constexpr size_t kHashedOperandsMax = 4;

// Ignores the constants and the order of the operands.
uint64_t ConditionHash(const Expression& expression) {
  uint64_t operands = expression.variable.index + expression.function.size();
  for (size_t i = 0; i < std::min(expression.args.size(), kHashedOperandsMax); ++i)
    operands += ConditionHash(*expression.args[i]);
  return MixHash(static_cast<uint64_t>(expression.kind), operands);
}

uint64_t FilterBits(uint64_t hash) {
  constexpr uint64_t kOne = 1;
  return kOne << (hash & 63) | kOne << (hash >> 6 & 63) | kOne << (hash >> 12 & 63);
}

}  // namespace

void RowSignature::Scale(double factor) {
  scale = std::clamp(scale * factor, kScaleMin, kScaleMax);
}

void RowSignature::Join(const RowSignature& other) {
  items += other.items;
  filters |= other.filters;
  Scale(other.scale);
  if (corrections == nullptr) corrections = other.corrections;
}

void RowSignature::Filter(const Expression& condition, double selectivity) {
  filters |= FilterBits(ConditionHash(condition));
  if (selectivity > 0) Scale(selectivity);
}

void RowSignature::Equate(const Expression& left, const Expression& right) {
  filters |= FilterBits(MixHash(static_cast<uint64_t>(ExpressionKind::kEqual),
                                ConditionHash(left) + ConditionHash(right)));
}

void RowSignature::Derive(uint64_t operation) {
  items = MixHash(key(), operation);
  filters = 0;
}

void RowSignature::LeftJoin(const RowSignature& right) {
  Derive(right.key());
  if (corrections == nullptr) corrections = right.corrections;
}

double RowSignature::LookUp(double estimate) const {
  // An estimate of zero comes from an exact count.
  const Observations* const seen = estimate > 0 ? corrections->learned->Find(key()) : nullptr;
  return seen == nullptr ? estimate : seen->Predict(corrections->instance, scale, estimate);
}

RowSignature InheritedSignature(const Plan& plan) {
  if (plan.children.empty()) return {};
  RowSignature signature = plan.children[0]->signature;
  switch (plan.kind) {
    case PlanKind::kMergeJoin:
    case PlanKind::kLeapfrogJoin:
      for (size_t i = 1; i < plan.children.size(); ++i) signature.Join(plan.children[i]->signature);
      break;
    case PlanKind::kUnion:
    case PlanKind::kMinus:
      for (size_t i = 1; i < plan.children.size(); ++i) {
        signature.LeftJoin(plan.children[i]->signature);
        if (plan.kind == PlanKind::kUnion) signature.scale += plan.children[i]->signature.scale;
      }
      [[fallthrough]];
    case PlanKind::kGroup:
    case PlanKind::kDistinct:
    case PlanKind::kReduced:
    case PlanKind::kSlice:
    case PlanKind::kTripleTerm:
    case PlanKind::kGraphLoop:
      signature.Derive(static_cast<uint64_t>(plan.kind));
      break;
    default:
      break;
  }
  return signature;
}

RowSignature PatternSignature(const Plan& plan, double rows) {
  const auto& [subject, predicate, object, graph] = plan.quad.slots;
  RowSignature signature{.items = predicate.id.value()};
  for (const QuadSlot& slot : plan.quad.slots)
    signature.items = MixHash(signature.items, slot.var ? slot.var->index + 1 : 0);
  rows = std::max(1.0, rows);
  if (subject.id != kNoTerm || object.id != kNoTerm) {
    signature.Scale(rows);
  } else {
    // What was learned no longer applies once the predicate has doubled or halved.
    signature.items = MixHash(signature.items, static_cast<uint64_t>(std::ilogb(rows)));
  }
  return signature;
}

RowSignature TableSignature(const Plan& plan) {
  RowSignature signature;
  for (const Var var : plan.vars) signature.items = MixHash(signature.items, var.index);
  signature.Scale(std::max(1.0, plan.rows));
  return signature;
}

void CorrectRows(Plan* plan, double row_cost) {
  const double rows = plan->signature.Corrected(plan->rows);
  if (rows == plan->rows) return;
  plan->cost = std::max(0.0, plan->cost + row_cost * (rows - plan->rows));
  plan->rows = rows;
  for (double& values : plan->distinct) values = std::min(values, rows);
}

}  // namespace quadraft::sparql
