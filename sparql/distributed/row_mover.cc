#include "sparql/distributed/row_mover.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

// This is about what a cell with a new IRI takes in a page.
constexpr double kMovedCellBytes = 12;
// A request and its plan take a site as long as 4,000 such cells, and a fetch as long as 400.
constexpr double kSiteRequestBytes = 48'000, kFetchBytes = 4800;
// If the partitioner keeps linked subjects together, this share of the links leaves its site.
constexpr double kOutwardLinkShare = 0.25;
// A closure is expected to take so many rounds, and so is a pattern that gathers.
constexpr double kExpectedRounds = 5;
// These nanoseconds are typical of nodes on one local network.
constexpr double kQueryNs = 300'000, kCostByteNs = 4, kTouchedRowNs = 10, kPredictedNsMax = 1e18;
// A fragment is given up if it has this many times the rows that the asking node would have
// fetched. It is then taken to have so many times the rows that have come.
constexpr double kFetchExcessMax = 8, kGivenUpGrowth = 4;

bool HasTable(const Pattern& pattern) {
  return AnyPattern(pattern, [](const Pattern& part) { return part.table != nullptr; });
}

// Returns the share of all pairs of rows that the most selective equality keeps.
std::optional<double> ShareOfEqualities(const Operands& operands) {
  std::optional<double> share;
  for (const auto& [a, b] : operands.equalities) {
    if (!Contains(InScope(*operands.left.pattern), a) ||
        !Contains(InScope(*operands.right.pattern), b))
      continue;
    const double values = std::max(operands.left.DistinctOf(a), operands.right.DistinctOf(b));
    share = std::min(share.value_or(1), 1 / values);
  }
  return share;
}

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

bool Operands::IsProduct() const { return Keys().empty() && !ShareOfEqualities(*this); }

double Operands::JoinedRows() const {
  // The bound keeps the costs of many cross products finite.
  constexpr double kRowsMax = 1e18;
  const VarSet keys = Keys();
  const double share = std::min(ShareOfEqualities(*this).value_or(1),
                                1 / std::max(left.GroupsBy(keys), right.GroupsBy(keys)));
  return std::min(kRowsMax, left.rows * right.rows * share);
}

double RowMover::StepCost() const { return sites() * (kSiteRequestBytes + sites() * kFetchBytes); }

bool RowMover::SendsKeys() const {
  return setting_.estimate != nullptr && (setting_.strategy == JoinStrategy::kByCost ||
                                          setting_.strategy == JoinStrategy::kCentral);
}

bool RowMover::HasRun() const {
  return !setting_.pretends && plan_->steps.size() <= setting_.finished.size();
}

Duration RowMover::TimeOf(const JoinPlan& plan, size_t sites) {
  // The sites work at the same time.
  const double work = kCostByteNs * plan.cost + kTouchedRowNs * plan.touched_rows;
  const double time = kQueryNs + work / static_cast<double>(std::max<size_t>(1, sites));
  return Duration(static_cast<int64_t>(std::min(kPredictedNsMax, time)));
}

// A fragment needs no sites, fails over shard by shard, and may come from the cache.
bool RowMover::IsFetched(const Relation& relation) const {
  return setting_.estimate != nullptr && !HasTable(*relation.pattern);
}

// Returns how many rows the asking node would receive.
double RowMover::CollectedRows(const Relation& relation, const Demand& demand) const {
  const bool has_keys = IsFetched(relation) && !relation.needs_keys;
  const double rows = relation.rows * (has_keys ? ShareOfKeys(relation.keys) : 1);
  if (demand.duplicates) return rows;
  double groups = sites();
  for (const Var variable : Intersection(InScope(*relation.pattern), demand.variables)) {
    const auto keys = relation.keys.find(variable);
    groups *= relation.DistinctOf(variable) *
              (has_keys && keys != relation.keys.end() ? keys->second.share : 1);
  }
  return std::min(rows, groups);
}

double RowMover::CostToCollect(const Relation& relation, const Demand& demand) const {
  if (relation.central) return 0;
  const double share = CollectedRows(relation, demand) / std::max(1.0, relation.rows);
  return kCentralWeight * relation.BytesOf(demand.variables) * share +
         (IsFetched(relation) ? sites() * kSiteRequestBytes : StepCost());
}

// Two evaluations on the asking node would draw the same random numbers and blank nodes.
bool RowMover::RunsBeforeResidual(const Pattern& pattern) {
  const auto is_service = [](const Pattern& part) { return part.kind == PatternKind::kService; };
  return IsDeterministic(pattern) && !ReadsQuads(pattern) && !AnyPattern(pattern, is_service);
}

bool RowMover::CanMove(const Relation& relation, const Demand& demand) {
  return !relation.central || (relation.BytesOf(demand.variables) <= kUploadedBytesMax &&
                               RunsBeforeResidual(*relation.pattern));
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
  Choice best{
      .kind = Kind::kCollect,
      .cost = CostToCollect(left, operands.of_left) + CostToCollect(right, operands.of_right)};
  if (setting_.strategy == JoinStrategy::kCentral) return best;
  // The result of a join at the sites takes a step of its own, even if few of its rows are needed.
  double result_cost = setting_.estimate == nullptr ? 0 : StepCost();
  if (operands.is_answer) {
    result_cost += kCentralWeight * operands.JoinedRows() * (left_bytes + right_bytes) /
                   std::max(1.0, left.rows + right.rows);
  }
  bool forced = false;
  const auto offer = [&](JoinStrategy strategy, Choice choice) {
    choice.cost += result_cost;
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
      const bool stays = fixed.placement.family && setting_.partitioner.groups_subjects();
      const double share = stays ? kOutwardLinkShare : 1;
      offer(fixed.placement.family ? JoinStrategy::kOwner : JoinStrategy::kHash,
            {Kind::kMove, of_right, fixed.placement, bytes * share + StepCost()});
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
        return CollectBoth(operands);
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

// The values of the side that comes first restrict the other.
void RowMover::CollectBoth(const Operands& operands) {
  const bool swaps = !operands.outer && operands.right.rows < operands.left.rows;
  Relation& first = swaps ? operands.right : operands.left;
  Relation& second = swaps ? operands.left : operands.right;
  Collect(&first, swaps ? operands.of_right : operands.of_left);
  if (SendsKeys() && !second.central && !second.needs_keys) {
    KeySources keys = KeysFor(KeysOfTables(*first.pattern), Certain(*second.pattern));
    for (auto& [variable, source] : keys)
      source.share = std::min(1.0, std::max(1.0, source.count) / second.DistinctOf(variable));
    NarrowKeys(keys, &second.keys);
  }
  Collect(&second, swaps ? operands.of_left : operands.of_right);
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

void RowMover::Move(Relation* relation, const Demand& demand, const RowPlacement& to) {
  AddStep(relation->central ? JoinStep::Kind::kUpload : JoinStep::Kind::kShuffle, relation, demand,
          to);
}

void RowMover::Collect(Relation* relation, const Demand& demand) {
  if (relation->central) return;
  AddStep(IsFetched(*relation) ? JoinStep::Kind::kFetch : JoinStep::Kind::kCollect, relation,
          demand, {});
}

bool RowMover::CollectIfSmall(Relation* relation, const Demand& demand) {
  if (relation->central || !SendsKeys()) return relation->central;
  const double rows = CollectedRows(*relation, demand);
  const bool has_sites = setting_.strategy != JoinStrategy::kCentral;
  if (has_sites && !relation->needs_keys && rows > setting_.fetched_rows_max) return false;
  if (!has_sites || !IsFetched(*relation)) {
    Collect(relation, demand);
    return true;
  }
  Relation fetched{ClonePattern(*relation->pattern), false, relation->placement, relation->rows,
                   relation->distinct};
  fetched.keys = relation->keys;
  fetched.needs_keys = relation->needs_keys;
  Collect(&fetched, demand);
  plan_->steps.back().rows_max = kFetchExcessMax * std::max(rows, setting_.fetched_rows_max);
  if (!HasRun() || setting_.finished[plan_->steps.size() - 1].table != nullptr) {
    *relation = std::move(fetched);
    return true;
  }
  // Estimates miss skew. The rows stay at the sites, which can join them with the keys' table.
  const bool counts_keys = std::exchange(relation->needs_keys, false);
  relation->rows = kGivenUpGrowth * fetched.rows / ShareOfKeys(relation->keys);
  for (const auto& [variable, source] : relation->keys) {
    if (counts_keys) relation->distinct[variable] = source.count / source.share;
  }
  return false;
}

void RowMover::Evaluate(Relation* relation, const Demand& demand) {
  if (relation->pattern->table == nullptr && RunsBeforeResidual(*relation->pattern))
    AddStep(JoinStep::Kind::kEvaluate, relation, demand, {});
}

void RowMover::FetchFirstValues(Relation* star, Var variable, Var position, uint64_t count) {
  star->pattern = NewPattern(
      PatternKind::kSlice,
      NewPattern(PatternKind::kDistinct, NewProjection(std::move(star->pattern), {variable})));
  star->pattern->limit = count;
  star->rows = static_cast<double>(count);
  star->distinct.clear();
  AddOwnStep({.kind = JoinStep::Kind::kFetch,
              .columns = {variable},
              .enough_rows = count,
              .position = position},
             star);
}

void RowMover::CollectSorted(Relation* relation, const Demand& demand, const Pattern& order) {
  relation->pattern = SortedLike(std::move(relation->pattern), &order);
  AddStep(JoinStep::Kind::kCollect, relation, demand, {});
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
                    bytes + 2 * StepCost() + kCentralWeight * bytes * collected_share <
                        CostToCollect(*relation, demand);
  if (relation->central) return;
  if (keys.empty() || !pays || relation->needs_keys || setting_.strategy == JoinStrategy::kCentral)
    return Collect(relation, demand);
  Move(relation, demand, {.keys = keys});
}

void RowMover::AddStep(JoinStep::Kind kind, Relation* relation, const Demand& demand,
                       const RowPlacement& to) {
  const VarSet scope = InScope(*relation->pattern);
  VarSet columns = Union(Intersection(scope, demand.variables), to.keys);
  const bool needs_one_row = columns.empty() && !demand.duplicates;
  // Rows that may go to disk need a column.
  if (columns.empty() && !scope.empty()) columns = {scope.front()};
  const double share = relation->needs_keys ? ShareOfKeys(relation->keys) : 1;
  JoinStep step{.kind = kind, .columns = columns, .placement = to};
  if (kind == JoinStep::Kind::kFetch) {
    step.rows_without_keys = relation->rows / share;
    relation->rows = CollectedRows(*relation, demand);
    step.keys = KeysFor(std::move(relation->keys), columns);
  }
  if (!demand.duplicates)
    relation->rows = std::min(relation->rows, sites() * relation->GroupsBy(columns));
  const PatternKind top = relation->pattern->kind;
  const bool is_whole = columns == scope;
  // A shard plans for the first rows of a LIMIT only if that is at the top.
  if (top != PatternKind::kSlice || !is_whole)
    relation->pattern = NewProjection(std::move(relation->pattern), columns);
  if (needs_one_row) {
    relation->pattern = NewPattern(PatternKind::kSlice, std::move(relation->pattern));
    relation->pattern->limit = 1;
    relation->rows = std::min(relation->rows, sites());
    if (kind == JoinStep::Kind::kFetch) step.enough_rows = 1;
  } else if (!demand.duplicates &&
             !(is_whole && (top == PatternKind::kDistinct || top == PatternKind::kBasic))) {
    relation->pattern = NewPattern(PatternKind::kDistinct, std::move(relation->pattern));
  }
  AddOwnStep(std::move(step), relation);
}

void RowMover::AddOwnStep(JoinStep step, Relation* relation) {
  using enum JoinStep::Kind;
  const double bytes = relation->BytesOf(step.columns);
  const double request = sites() * kSiteRequestBytes;
  if (step.kind == kShuffle) plan_->site_rows += relation->rows;
  if (step.kind == kShuffle) plan_->cost += bytes + StepCost();
  if (step.kind == kUpload || step.kind == kCollect)
    plan_->cost += kCentralWeight * bytes + StepCost();
  if (step.kind == kFetch) plan_->cost += kCentralWeight * bytes + request;
  if (step.kind >= kClosure) plan_->cost += kCentralWeight * bytes + kExpectedRounds * request;
  for (const auto& [variable, source] : step.keys)
    plan_->cost += kCentralWeight * kMovedCellBytes * source.count;

  const auto table = std::make_shared<PlannedTable>();
  const VarSet certain = Certain(*relation->pattern);
  VarSet columns = step.columns;
  if (step.position) columns.push_back(*step.position);
  table->step = plan_->steps.size();
  table->expected.rows = relation->rows;
  for (const Var column : columns) {
    table->expected.distinct.push_back(relation->DistinctOf(column));
    table->bound.push_back(Contains(certain, column) || column == step.position);
  }
  relation->central = step.kind >= kCollect;
  relation->placement = step.placement;
  relation->keys.clear();
  relation->needs_keys = false;
  step.expected = table->expected;
  step.pattern = std::exchange(relation->pattern, NewPattern(PatternKind::kValues));
  plan_->steps.push_back(std::move(step));
  relation->pattern->value_variables = columns;
  relation->pattern->table = table;
  if (table->step >= setting_.finished.size()) return;
  const StepResult& result = setting_.finished[table->step];
  relation->rows = result.rows;
  relation->measured_bytes = result.bytes;
  if (result.table == nullptr) return;
  relation->pattern->table = result.table;
  for (size_t i = 0; i < columns.size(); ++i)
    relation->distinct[columns[i]] = result.table->DistinctValues(i);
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
