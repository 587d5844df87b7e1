#include "sparql/distributed/row_mover.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

// This is about what a cell with a new IRI takes in a page.
constexpr double kMovedCellBytes = 12;
// A request and its plan take a site as long as 500 such cells, and a fetch as long as 100.
constexpr double kSiteRequestBytes = 6000, kFetchBytes = 1200;

// Returns the share of a relation's rows that are expected to have a partner.
double MatchedShare(const Relation& relation, const Relation& partner, const VarSet& keys) {
  return std::min(1.0, partner.GroupsBy(keys) / relation.GroupsBy(keys));
}

bool IsStepOutput(const Relation& relation) {
  return !relation.central && PlannedTable::Of(*relation.pattern) != nullptr;
}

}  // namespace

double Relation::DistinctOf(Var variable) const {
  const auto found = distinct.find(variable);
  return std::max(1.0, found == distinct.end() ? rows : std::min(rows, found->second));
}

double Relation::GroupsBy(const VarSet& variables) const {
  double groups = 1;
  for (const Var variable : variables) groups = std::min(groups * DistinctOf(variable), rows);
  return std::max(1.0, groups);
}

double Relation::BytesOf(const VarSet& variables) const {
  const size_t columns = std::max<size_t>(1, Intersection(InScope(*pattern), variables).size());
  return std::max(measured_bytes, rows * static_cast<double>(columns) * kMovedCellBytes);
}

double Operands::JoinedRows() const {
  // The bound keeps the costs of many cross products finite.
  constexpr double kRowsMax = 1e18;
  const VarSet keys = Keys();
  return std::min(kRowsMax,
                  left.rows * right.rows / std::max(left.GroupsBy(keys), right.GroupsBy(keys)));
}

double RowMover::StepCost() const { return sites() * (kSiteRequestBytes + sites() * kFetchBytes); }

// Two evaluations on the asking node would draw the same random numbers and blank nodes.
bool RowMover::CanMove(const Relation& relation, const Demand& demand) {
  return !relation.central || (relation.BytesOf(demand.variables) <= kUploadedBytesMax &&
                               IsDeterministic(*relation.pattern));
}

RowMover::Choice RowMover::Choose(const Operands& operands, bool may_restrict) const {
  using Kind = Choice::Kind;
  const Relation &left = operands.left, &right = operands.right;
  const VarSet keys = operands.Keys();
  if ((left.central && right.central) ||
      (left.placement.Groups(keys) && left.placement == right.placement))
    return {};
  const double left_bytes = left.BytesOf(operands.of_left.variables),
               right_bytes = right.BytesOf(operands.of_right.variables);
  const bool left_moves = CanMove(left, operands.of_left),
             right_moves = CanMove(right, operands.of_right);
  Choice best{.kind = Kind::kCollect};
  if (!left.central) best.cost += kCentralWeight * left_bytes + StepCost();
  if (!right.central) best.cost += kCentralWeight * right_bytes + StepCost();
  bool forced = false;
  const auto offer = [&](JoinStrategy strategy, Choice choice) {
    const bool wanted =
        strategy == setting_.strategy || setting_.strategy == JoinStrategy::kNeverCentral;
    if (wanted == forced ? choice.cost >= best.cost : forced) return;
    best = std::move(choice);
    forced = wanted;
  };
  const RowPlacement hashed{.keys = keys};
  for (const bool of_right : {true, false}) {
    const Relation &moved = of_right ? right : left, &fixed = of_right ? left : right;
    const double bytes = of_right ? right_bytes : left_bytes;
    if (fixed.central || !(of_right ? right_moves : left_moves)) continue;
    if (fixed.placement.Groups(keys)) {
      offer(fixed.placement.family ? JoinStrategy::kOwner : JoinStrategy::kHash,
            {Kind::kMove, of_right, fixed.placement, bytes + StepCost()});
    }
    if (operands.outer && !of_right) continue;
    // A broadcast reads a hashed output whole. So the choice can change once its size is known.
    offer(JoinStrategy::kBroadcast,
          IsStepOutput(moved)
              ? Choice{Kind::kBroadcast, of_right, {}, bytes * (sites() - 1)}
              : Choice{Kind::kMove, of_right, hashed, bytes * sites() + StepCost()});
  }
  if (keys.empty() || !left_moves || !right_moves) return best;
  if (left.placement != hashed && right.placement != hashed) {
    offer(JoinStrategy::kHash, {Kind::kMove, right_bytes < left_bytes, hashed,
                                left_bytes + right_bytes + 2 * StepCost()});
  }
  if (operands.outer && may_restrict && !right.central && !IsStepOutput(right)) {
    const double bytes = left_bytes * (1 + sites()) + right_bytes * MatchedShare(right, left, keys);
    offer(JoinStrategy::kOwner, {Kind::kRestrictRight, false, hashed, bytes + 2 * StepCost()});
  }
  return best;
}

Relation* RowMover::ShuffledFirst(const Operands& operands) const {
  const Choice choice = Choose(operands, /*may_restrict=*/true);
  Relation& moved = choice.moves_right ? operands.right : operands.left;
  return choice.kind == Choice::Kind::kMove && !moved.central ? &moved : nullptr;
}

// The loop ends, because each side is hashed at most once, and any other move aligns the two.
void RowMover::Align(const Operands& operands) {
  if (!operands.outer) DiscountKeys(operands.Keys(), operands.right, &operands.left);
  DiscountKeys(operands.Keys(), operands.left, &operands.right);
  for (bool may_restrict = true;;) {
    const Choice choice = Choose(operands, may_restrict);
    Relation* const moved = choice.moves_right ? &operands.right : &operands.left;
    const Demand& demand = choice.moves_right ? operands.of_right : operands.of_left;
    switch (choice.kind) {
      case Choice::Kind::kAligned:
        return;
      case Choice::Kind::kBroadcast:
        moved->pattern = Broadcast(*moved);
        if (!choice.moves_right) moved->placement = operands.right.placement;
        return;
      case Choice::Kind::kCollect:
        Collect(&operands.left, operands.of_left);
        return Collect(&operands.right, operands.of_right);
      case Choice::Kind::kRestrictRight:
        if (IsStepOutput(*moved)) {
          RestrictRight(operands);
          may_restrict = false;
          break;
        }
        [[fallthrough]];
      case Choice::Kind::kMove:
        Move(moved, demand, choice.to);
    }
  }
}

// The left side of an outer operator cannot be broadcast, but its keys can. Each comes once, so the
// right side only loses the rows that have no partner.
void RowMover::RestrictRight(const Operands& operands) {
  const VarSet keys = operands.Keys();
  Relation& right = operands.right;
  right.rows *= MatchedShare(right, operands.left, keys);
  right.pattern = JoinPatterns(
      NewPattern(PatternKind::kDistinct, NewProjection(Broadcast(operands.left), keys)),
      std::move(right.pattern));
}

OwnedPattern RowMover::Broadcast(const Relation& output) {
  OwnedPattern whole = ClonePattern(*output.pattern);
  const auto table = std::make_shared<PlannedTable>(*PlannedTable::Of(*whole));
  table->broadcast = true;
  whole->table = table;
  plan_->cost += (sites() - 1) * output.BytesOf(whole->value_variables);
  return whole;
}

// A central join would send the partner's keys to the fragment, and so fetch fewer of its rows.
void RowMover::DiscountKeys(const VarSet& keys, const Relation& partner, Relation* fragment) {
  const double saved =
      std::exchange(fragment->central_cost, 0) * (1 - MatchedShare(*fragment, partner, keys));
  plan_->central_cost -=
      std::max(0.0, saved - kCentralWeight * kMovedCellBytes * partner.GroupsBy(keys));
}

void RowMover::Move(Relation* relation, const Demand& demand, const RowPlacement& to) {
  AddStep(relation->central ? JoinStep::Kind::kUpload : JoinStep::Kind::kShuffle, relation, demand,
          to);
}

void RowMover::Collect(Relation* relation, const Demand& demand) {
  if (!relation->central) AddStep(JoinStep::Kind::kCollect, relation, demand, {});
}

// A central join would have to sort these rows, which takes about as long as moving them.
void RowMover::CollectSorted(Relation* relation, const Demand& demand, const Pattern& order) {
  plan_->central_cost += kCentralWeight * relation->BytesOf(demand.variables);
  relation->pattern = SortedLike(std::move(relation->pattern), &order);
  Collect(relation, demand);
  JoinStep& step = plan_->steps.back();
  for (const OrderKey& key : order.order) {
    const auto column = std::ranges::find(step.columns, key.expression->variable);
    step.sorted_by.push_back({static_cast<size_t>(column - step.columns.begin()), key.descending});
  }
}

void RowMover::Regroup(Relation* relation, const Demand& demand, const VarSet& keys,
                       double collected_share) {
  const double bytes = relation->BytesOf(demand.variables);
  const bool pays = setting_.strategy != JoinStrategy::kByCost ||
                    bytes + StepCost() < kCentralWeight * bytes * (1 - collected_share);
  if (keys.empty() || !pays) return Collect(relation, demand);
  Move(relation, demand, {.keys = keys});
}

void RowMover::AddStep(JoinStep::Kind kind, Relation* relation, const Demand& demand,
                       const RowPlacement& to) {
  const VarSet scope = InScope(*relation->pattern), certain = Certain(*relation->pattern);
  VarSet columns = Union(Intersection(scope, demand.variables), to.keys);
  // Rows that may go to disk need a column.
  if (columns.empty() && !scope.empty()) columns = {scope.front()};
  if (!demand.duplicates)
    relation->rows = std::min(relation->rows, sites() * relation->GroupsBy(columns));
  const bool collects = kind == JoinStep::Kind::kCollect;
  plan_->cost +=
      (kind == JoinStep::Kind::kShuffle ? 1 : kCentralWeight) * relation->BytesOf(columns) +
      StepCost();

  const auto table = std::make_shared<PlannedTable>();
  table->step = plan_->steps.size();
  table->expected.rows = relation->rows;
  for (const Var column : columns) {
    table->expected.distinct.push_back(relation->DistinctOf(column));
    table->bound.push_back(Contains(certain, column));
  }
  const bool is_distinct = relation->pattern->kind == PatternKind::kDistinct && columns == scope;
  OwnedPattern pattern = NewProjection(std::move(relation->pattern), columns);
  if (!demand.duplicates && !is_distinct)
    pattern = NewPattern(PatternKind::kDistinct, std::move(pattern));
  plan_->steps.push_back({kind, std::move(pattern), columns, to, table->expected});

  relation->pattern = NewPattern(PatternKind::kValues);
  relation->pattern->value_variables = std::move(columns);
  relation->pattern->table = table;
  relation->central = collects;
  relation->placement = to;
  if (table->step >= setting_.finished.size()) return;
  const StepResult& result = setting_.finished[table->step];
  relation->rows = result.rows;
  relation->measured_bytes = result.bytes;
  if (collects) relation->pattern->table = result.table;
}

OwnedPattern JoinPatterns(OwnedPattern a, OwnedPattern b) {
  if (ReadsQuads(*a)) std::swap(a, b);
  const VarSet bound = InScope(*a);
  const auto commutes = [&bound](const Pattern& node) {
    return (node.kind == PatternKind::kFilter || node.kind == PatternKind::kExtend ||
            node.kind == PatternKind::kLeftJoin || node.kind == PatternKind::kMinus) &&
           ReadsQuads(node) &&
           IsSubset(Intersection(bound, Mentioned(node)), Certain(*node.children[0]));
  };
  OwnedPattern* place = &b;
  while (commutes(**place)) place = &(*place)->children.front();
  *place = NewPattern(PatternKind::kJoin, std::move(a), std::move(*place));
  return b;
}

}  // namespace quadraft::sparql
