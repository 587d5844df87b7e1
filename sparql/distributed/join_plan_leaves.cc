// Plans the patterns that read quads or tables, and estimates their rows.
#include <algorithm>
#include <tuple>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/distributed_planner.h"
#include "sparql/distributed/repeated_step.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/star_branches.h"
#include "sparql/fragment/summary.h"

namespace quadraft::sparql {
namespace {

// So few keys for the subject of a star are sent without an estimate.
constexpr double kUnestimatedKeysMax = 128;
// These stand in for estimates: the rows of a star for one subject, and its subjects.
constexpr double kRowsOfSubject = 4, kUnknownSubjects = 1e6;
// A star stays restricted by outer keys that are expected to leave at most this share of its rows.
constexpr double kOuterKeyShareMax = 0.25;
// A star with more rows is split if two of its branches have so many solutions for each subject.
constexpr double kUnsplitRowsMax = 256, kMultipliedRowsMin = 1.5;
// From one node, a path reaches few others if it ascends a hierarchy, and many if it descends.
constexpr double kAscendedRows = 4, kDescendedRows = 512;
// The keys of a subquery tend to be few, so it goes before operands that are this much smaller.
constexpr double kSubqueryPrecedence = 4;

// Returns the number of nodes at which a path can begin, or nullopt if they are not known.
std::optional<double> StartsAt(const VarOrTerm& end, const KeySources& keys) {
  const Var* const variable = std::get_if<Var>(&end);
  if (variable == nullptr) return 1;
  const auto found = keys.find(*variable);
  if (found == keys.end() || found->second.by_value) return std::nullopt;
  return found->second.count;
}

// Returns the rows of a path that begins at the cheaper of its ends, and true for the subject.
std::optional<std::pair<double, bool>> CheaperEndOf(const TriplePattern& triple,
                                                    const KeySources& keys, bool ascends) {
  std::optional<std::pair<double, bool>> best;
  for (const bool forward : {true, false}) {
    const std::optional<double> starts = StartsAt(forward ? triple.subject : triple.object, keys);
    if (!starts) continue;
    const double rows = *starts * (forward == ascends ? kAscendedRows : kDescendedRows);
    if (!best || rows < best->first) best = {rows, forward};
  }
  return best;
}

bool IsSearch(const Pattern& pattern) {
  return (pattern.kind == PatternKind::kGraph ? *pattern.children[0] : pattern).search != nullptr;
}

}  // namespace

Relation DistributedPlanner::PlanTable(OwnedPattern slot) {
  Relation relation{.rows = static_cast<double>(slot->value_rows.size())};
  if (slot->table != nullptr) {
    relation.rows = slot->table->ExpectedRows();
    for (size_t i = 0; i < slot->value_variables.size(); ++i)
      relation.distinct[slot->value_variables[i]] = slot->table->DistinctValues(i);
  }
  const PlannedTable* const planned = PlannedTable::Of(*slot);
  if (planned == nullptr || planned->stage == nullptr) {
    relation.pattern = std::move(slot);
    relation.central = true;
    return relation;
  }
  const Stage& stage = *planned->stage;
  if (stage.center && stage.family) relation.placement = {{*stage.center}, stage.family};
  // Without its projection the star is as the query had it, and a site can look rows up in it.
  const Pattern* star = stage.pattern.get();
  if (stage.divisible && star->kind == PatternKind::kDistinct) star = star->children[0].get();
  if (stage.divisible) star = star->children[0].get();
  SetPattern(ClonePattern(*star), &relation);
  return relation;
}

Relation DistributedPlanner::SizeOfStar(const Pattern& star, KeySources keys, bool guesses) const {
  Relation relation;
  const std::optional<StarCenter> center = CenterOf(setting_.partitioner, star);
  auto routed = keys.end();
  if (center && center->variable() != nullptr) {
    relation.placement = {{*center->variable()}, center->family};
    routed = keys.find(*center->variable());
  }
  if (const auto subjects = ListedSubjects(setting_.partitioner, star)) {
    relation.rows = kRowsOfSubject * static_cast<double>(subjects->size());
  } else if (routed != keys.end() && routed->second.count <= kUnestimatedKeysMax) {
    relation.rows = kRowsOfSubject * kUnknownSubjects;
    relation.distinct[routed->first] = kUnknownSubjects;
  } else if (guesses) {
    relation.rows = kOpenRows;
    return relation;
  } else {
    const std::optional<StageEstimate> estimate =
        setting_.estimate == nullptr ? std::nullopt : setting_.estimate(star);
    relation.rows = estimate ? estimate->rows : kUnknownSubjects;
    for (size_t column = 0; const Var variable : estimate ? InScope(star) : VarSet())
      relation.distinct[variable] = estimate.value().distinct[column++];
  }
  double outer_share = 1;
  for (auto& [variable, source] : keys) {
    source.share = std::min(1.0, std::max(1.0, source.count) / relation.DistinctOf(variable));
    if (source.is_outer) outer_share = std::min(outer_share, source.share);
  }
  const double share = ShareOfKeys(keys);
  relation.needs_keys = outer_share <= kOuterKeyShareMax ||
                        (share < 1 && relation.rows * share <= setting_.fetched_rows_max);
  if (relation.needs_keys) {
    relation.rows *= share;
    for (const auto& [variable, source] : keys)
      relation.distinct[variable] = std::min(relation.DistinctOf(variable), source.count);
  }
  relation.keys = std::move(keys);
  return relation;
}

Relation DistributedPlanner::PlanStar(OwnedPattern star, KeySources keys) {
  Relation relation = SizeOfStar(*star, std::move(keys));
  AnyPattern(*star, [&](const Pattern& part) {
    plan_->touched_rows += relation.rows * static_cast<double>(part.triples.size());
    return false;
  });
  plan_->input_rows += relation.rows;
  SetPattern(std::move(star), &relation);
  return relation;
}

// The rows of a star such as `?a :knows ?b, ?c` grow with the square of a subject's objects, and
// estimates miss the few subjects that have very many. Its parts are joined where that is cheapest.
bool DistributedPlanner::SplitStar(const Pattern& pattern, const KeySources& keys, OpenJoin* join) {
  if (setting_.estimate == nullptr || !CenterOf(setting_.partitioner, pattern) ||
      ListedSubjects(setting_.partitioner, pattern))
    return false;
  const Relation whole = SizeOfStar(pattern, KeysFor(keys, Certain(pattern)));
  const double rows_of_subject = whole.rows / whole.GroupsBy(whole.placement.keys);
  if (setting_.eager ? rows_of_subject <= 1 && !mover_.SendsKeys()
                     : whole.rows <= kUnsplitRowsMax || rows_of_subject < kMultipliedRowsMin)
    return false;
  std::optional<StarBranches> star = BranchesOfStar(setting_.partitioner, pattern, join->demand);
  if (!star) return false;
  std::vector<bool> apart;
  double largest = 0;
  for (const StarBranch& branch : star->branches) {
    const Relation size = SizeOfStar(*branch.pattern, {}, setting_.eager);
    apart.push_back(size.rows >= kMultipliedRowsMin * size.GroupsBy(size.placement.keys));
    largest = std::max(largest, size.rows);
  }
  // A star with far more rows than each branch has two that multiply, even if it is unclear which.
  if (setting_.eager ||
      (std::ranges::count(apart, true) < 2 && whole.rows >= kMultipliedRowsMin * largest))
    apart.assign(apart.size(), true);
  std::vector<OwnedPattern> parts;
  OwnedPattern rest;
  for (size_t i = 0; i < apart.size(); ++i)
    JoinInto(std::move(star->branches[i].pattern), apart[i] ? &parts.emplace_back() : &rest);
  if (parts.size() < 2) return false;
  JoinInto(std::move(star->rest), rest != nullptr ? &rest : &parts.front());
  if (rest != nullptr) parts.push_back(std::move(rest));
  std::ranges::move(parts, std::back_inserter(join->waiting));
  join->demand = WithVariables(join->demand, star->root);
  if (star->condition != nullptr)
    join->demand = WithVariables(join->demand, VariablesOf(*star->condition));
  TakeConjuncts(std::move(star->condition), &join->conditions);
  plan_->split_stars.push_back(SummaryOf(pattern, plan_->variables));
  return true;
}

Relation DistributedPlanner::PlanGathered(OwnedPattern pattern, KeySources keys,
                                          std::optional<uint64_t> enough_rows) {
  Relation relation{.rows =
                        std::min(FirstRows(*pattern, keys, /*guesses=*/true), kUnknownSubjects)};
  std::erase_if(keys, [&](const auto& one) { return one.second.by_value || IsSearch(*pattern); });
  JoinStep step{.kind = JoinStep::Kind::kGather, .columns = InScope(*pattern)};
  const std::optional<RepeatedStep> repeated =
      RepeatedStep::Of(setting_.partitioner, *pattern, /*forward=*/true);
  if (repeated && CheaperEndOf(*LonePathOf(*pattern), keys, /*ascends=*/true)) {
    const Relation edges = SizeOfStar(*repeated->edges, {});
    const bool ascends =
        edges.DistinctOf(RepeatedStep::kFrom) >= edges.DistinctOf(RepeatedStep::kTo);
    const TriplePattern& triple = *LonePathOf(*pattern);
    std::tie(relation.rows, step.forward) = CheaperEndOf(triple, keys, ascends).value();
    const Var* const start = std::get_if<Var>(step.forward ? &triple.subject : &triple.object);
    step.kind = JoinStep::Kind::kClosure;
    step.keys = KeysFor(std::move(keys), start == nullptr ? VarSet() : VarSet{*start});
    step.rows_without_keys = edges.rows;
    step.enough_rows = enough_rows;
  } else if (!keys.empty()) {
    step.keys.insert(
        *std::ranges::min_element(keys, {}, [](const auto& one) { return one.second.count; }));
  }
  plan_->input_rows += relation.rows;
  relation.pattern = std::move(pattern);
  mover_.AddOwnStep(std::move(step), &relation);
  return relation;
}

// The result exceeds kOpenRows only if the pattern would gather without a node to begin with.
double DistributedPlanner::FirstRows(const Pattern& pattern, const KeySources& offered,
                                     bool guesses) const {
  if (pattern.kind == PatternKind::kValues || !ReadsQuads(pattern) ||
      pattern.kind == PatternKind::kService)
    return 0;
  const KeySources keys = KeysFor(offered, Certain(pattern));
  if (IsDistributive(setting_.partitioner, pattern)) {
    const Relation star = SizeOfStar(pattern, keys, guesses);
    return std::min(kOpenRows, star.rows * (star.needs_keys ? 1 : ShareOfKeys(star.keys)));
  }
  // A search takes no keys and mostly has few rows, so it goes first.
  if (IsSearch(pattern)) return 1;
  if (const TriplePattern* const triple = LonePathOf(pattern)) {
    const auto end = CheaperEndOf(*triple, keys, /*ascends=*/true);
    return end ? std::min(kOpenRows, end->first) : 2 * kOpenRows;
  }
  const auto rows_of = [&](const OwnedPattern& child) { return FirstRows(*child, keys, guesses); };
  double rows = 0;
  switch (pattern.kind) {
    case PatternKind::kBasic:
    case PatternKind::kGraph:
      rows = 2 * kOpenRows;
      for (const auto& [variable, source] : keys)
        rows = std::min(rows, kDescendedRows * source.count);
      return rows;
    case PatternKind::kJoin:
      return std::min(rows_of(pattern.children[0]), rows_of(pattern.children[1]));
    case PatternKind::kUnion:
      for (const OwnedPattern& child : pattern.children) rows = std::max(rows, rows_of(child));
      return rows;
    case PatternKind::kSlice:
      // Nothing can restrict such a subquery, and it may restrict the others.
      return 0;
    case PatternKind::kGroup:
      rows = rows_of(pattern.children[0]);
      return pattern.group_keys.empty() ? 0 : rows > kOpenRows ? rows : rows / kSubqueryPrecedence;
    default:
      return rows_of(pattern.children[0]);
  }
}

}  // namespace quadraft::sparql
