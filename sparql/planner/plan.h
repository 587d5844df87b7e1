// A physical plan: what the planner decides and the executor runs. Immutable and shared: the join search builds thousands of
// alternatives that share their parts.
//
//   QR_ASSIGN_OR_RETURN(PlanPtr plan, planner.Plan(pattern, scope));
//   std::cout << PrintPlan(*plan, variables);
//
// Invariants: 1. `vars` are distinct and are the operator's columns in order; 2. a variable of `certain` is bound in every
// row; 3. rows come in ascending order of the ids of `order`, lexicographically; 4. constant terms are ids already: one that
// the dictionary does not know is a query-local id, which no quad has.
// Expressions and patterns point into the Query, which outlives the plan.
#ifndef QUADRAFT_SPARQL_PLANNER_PLAN_H_
#define QUADRAFT_SPARQL_PLANNER_PLAN_H_

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/time.h"
#include "sparql/algebra/algebra.h"
#include "sparql/functions/expression.h"
#include "sparql/planner/row_signature.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

enum class PlanKind : uint8_t {
  kUnit,       // One solution without bindings.
  kEmpty,      // No solution.
  kScan,       // quad
  kIndexJoin,  // child[0], and for each of its rows a scan of `quad`; `optional`: left join
  kMergeJoin,  // child[0], child[1], both ordered by order[0]
  kHashJoin,   // child[0] probes, child[1] is built; `optional`: left join with `conditions`, `anti`: anti-join
  kBindJoin,   // child[1] is evaluated for the values that child[0] has, which stand in it as `bindings`; else as kHashJoin
  kBindings,   // Those values: each combination once, ascending
  kLeapfrogJoin,  // All children at once, variable by variable in the order of `vars`
  kPath,       // child[0], and for each of its rows the property path `path`
  kTripleTerm, // child[0], whose triple terms are taken apart, or made of their parts, as `triple_term` says
  kUnion,
  kMinus,      // child[0], child[1]
  kFilter,     // child[0], conditions
  kRestrict,   // child[0], where each variable of `restrictions` is unbound or has that id
  kExtend,     // child[0], extensions in order
  kValues,     // rows
  kGroup,      // child[0], pattern's keys and aggregates
  kOrderBy,    // child[0], pattern's keys; `limit`: only the first rows are wanted
  kProject,    // child[0]
  kDistinct,
  kReduced,
  kSlice,      // offset, limit
  kGraphLoop,  // `pattern` once for each named graph, which `graph_variable` is bound to; child[0], if any: only for those graphs
  kSort,       // child[0], in the order of the ids of order[0]
  kParallel,   // child[0], evaluated in `morsels` parts by several threads (parallel_plans.h)
  kSearch,     // child[0], and for each of its rows the matches of `search`
};

// The graph that patterns match: the default graph, one named graph, each named graph in turn, or the merge of all named graphs.
struct ActiveGraph {
  enum class Kind : uint8_t { kDefault, kNamed, kVariable, kMerged } kind = Kind::kDefault;
  TermId id;  // kNamed
  Var variable;  // kVariable
};

// Where a pattern is planned: its graph, and for EXISTS the solution it is asked for.
struct PlanScope {
  ActiveGraph graph;
  std::shared_ptr<const Substitution> substitution;  // May be null.
};

struct QuadSlot {
  TermId id;                // A constant when not kNoTerm.
  std::optional<Var> var;   // Neither: any value, not kept.
};

using GraphSet = std::shared_ptr<const std::vector<TermId>>;  // Ascending.

// A triple pattern and where it is matched, slots in the order of store::Position.
struct QuadPattern {
  std::array<QuadSlot, 4> slots;
  // Which graphs count when the graph slot is no constant: those of the set, or when there is none every named one (merged: every one).
  GraphSet graphs;
  // FROM, or a default graph of all: they are merged; a triple that several have is one triple.
  bool merge_graphs = false;
  std::shared_ptr<const std::vector<TermId>> excluded_predicates;  // Negated property sets; may be null. Ascending.
};

// `term` is <<( parts )>>.
struct TripleTermSlots {
  Var term;
  std::array<QuadSlot, 3> parts;  // Each a constant or a variable.
  bool stored = true;             // It stands in a quad: one that the dictionary does not know matches nothing.
};

struct Plan;
struct PlannedSearch;  // planned_search.h
using PlanPtr = std::shared_ptr<const Plan>;

struct PlannedFilter {
  const Expression* expression = nullptr;
  PlanScope scope;  // Of EXISTS inside.
  // A sample of the index gives these (filter_samples.h). The first is the share of rows that pass,
  // or negative if it is not known.
  double selectivity = -1;
  bool reads_terms = false;        // The values are literals of the dictionary.
  std::optional<Var> seeks_on;     // A scan in the order of this variable can seek past failing rows.
  // If this is set, the filter passes only values of `ranged_var` in the range (object_ranges.h).
  std::shared_ptr<const store::TermRange> range;
  Var ranged_var;
};

// How a group computes one of its aggregates.
struct PlannedAggregate {
  enum class Role : uint8_t {
    kAsWritten,
    kCountRows,     // Every row counts, so no column is read.
    kSumOfAverage,  // An average is not yet divided.
    kMerge,         // The rows are partial results, which stand in `partial`.
  };

  const Expression* expression = nullptr;
  Role role = Role::kAsWritten;
  Var partial, partial_count;  // The second belongs to the sum of an average.
};

// `left` = `right` as values, each decided by one of the two sides of a join.
struct EqualSides {
  const Expression* left;
  const Expression* right;
  PlanScope scope;
};

struct Plan {
  PlanKind kind = PlanKind::kUnit;
  std::vector<PlanPtr> children;
  std::vector<Var> vars;
  std::vector<Var> certain;
  std::vector<Var> order;
  std::vector<double> distinct;  // Estimated different values, for each of vars.
  double rows = 1;               // Estimated.
  double cost = 0;               // Of everything below too, in rows touched.

  QuadPattern quad;
  store::Permutation permutation = store::Permutation::kSpog;  // kScan
  bool gathered = false;           // kScan: its rows may come from other nodes, all at once.
  bool optional = false;
  bool anti = false;               // kHashJoin, with `optional`: only the rows without a partner.
  std::vector<EqualSides> equal;    // kHashJoin: what its conditions, or a filter above it, ask for; found by hashing too.
  PlanPtr bindings;                // kBindJoin: the node of that kind somewhere in child[1].
  std::vector<PlannedFilter> conditions;
  std::vector<std::pair<Var, TermId>> restrictions;
  std::vector<std::pair<Var, const Expression*>> extensions;
  std::vector<std::vector<TermId>> value_rows;
  const SolutionTable* table = nullptr;  // kValues: if it is set, it has the rows.
  const Pattern* pattern = nullptr;  // kGroup, kOrderBy, kGraphLoop
  const Path* path = nullptr;
  TripleTermSlots triple_term;
  uint64_t offset = 0;
  std::optional<uint64_t> limit;
  Var graph_variable;
  PlanScope scope;

  // A join with `optional` and `semi` yields each left row that has a partner once, without the
  // partner's values. A merge join may have `optional`, `anti` and `semi`, but no conditions.
  bool semi = false;
  bool columnar = false;      // It has scans that read by column, which costs less for each row.
  bool by_value = false;      // The rows still have the order that an ORDER BY gave them.
  bool sorted_input = false;  // kGroup, kReduced: there is one key, by which the child is ordered.
  bool partial = false;       // kGroup: another group merges its results, so no rows give none.
  // If it is not zero, the plan passes SkipTo on to all of its so many scans.
  uint32_t skipping_scans = 0;
  uint32_t morsels = 0;  // kParallel
  // kOrderBy: if it is set, rows that agree in these variables count once toward `limit`.
  const std::vector<Var>* distinct_on = nullptr;
  // kGroup: they make the last columns. If there are none, the pattern's are taken as written.
  std::vector<PlannedAggregate> aggregates;
  // These plans have the same solutions in other orders (ordered_plans.h).
  std::vector<PlanPtr> alternatives;
  RowSignature signature;
  std::shared_ptr<const PlannedSearch> search;  // kSearch

  bool Has(Var var) const;
  bool IsCertain(Var var) const;
};

// What a plan's operator did while it ran.
struct PlanMeasure {
  uint64_t rows = 0;
  uint64_t compared = 0;  // Rows that it looked at to find partners for others.
  Duration time{0};       // Its children's included.
};

// Returns true if a plan's child may not be read to its end. `early` says the same of the plan.
bool ChildStopsEarly(const Plan& plan, size_t child, bool early);

std::string_view PlanKindName(const Plan& plan);
// What it works on: columns, index, quad pattern, order. `term_name` prints constants.
std::string PlanDetails(const Plan& plan, const std::vector<std::string>& variables,
                        const std::function<std::string(TermId)>& term_name);

// One line per operator, children indented: "hash join [?a ?b] rows~12 cost~90".
std::string PrintPlan(const Plan& plan, const std::vector<std::string>& variables);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLAN_H_
