// The planner behind PlanDistributedJoin. It turns each pattern into a relation (row_mover.h), and
// passes the keys of the relations that the asking node has down to the patterns that follow.
//
// join_plan.cc has the operators with one input, join_plan_joins.cc those with two,
// join_plan_leaves.cc the patterns that read quads, and join_plan_limits.cc LIMIT and ASK.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_PLANNER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_PLANNER_H_

#include <optional>
#include <utility>
#include <vector>

#include "sparql/distributed/row_mover.h"

namespace quadraft::sparql {

class DistributedPlanner {
 public:
  DistributedPlanner(const JoinSetting& setting, JoinPlan* plan)
      : setting_(setting), plan_(plan), mover_(setting, plan) {}

  OwnedPattern PlanQuery(const Query& query);

 private:
  using Conjuncts = std::vector<OwnedExpression>;
  using Equalities = std::vector<std::pair<Var, Var>>;

  // A condition between stars is taken to keep this share of the rows.
  static constexpr double kConditionShare = 0.5;
  // This stands for the rows of a path or a graph for which no node is known to begin with.
  static constexpr double kOpenRows = 1e12;

  // A group directly above a join, whose aggregates one operand may compute in part before it
  // moves.
  struct GroupAbove {
    // Both change when the group is split. The hole is its child, which the join will fill.
    Pattern *node = nullptr, *hole = nullptr;
    bool is_split = false;
  };

  // What becomes of the solutions of a join.
  struct JoinUse {
    // All of them go to the asking node.
    bool is_answer = false;
    // They are an operand, or must move for another reason.
    bool moves = false;
    GroupAbove* group = nullptr;
  };

  // A join while its operands are planned.
  struct OpenJoin {
    std::vector<OwnedPattern> waiting;
    std::vector<Relation> relations;
    Conjuncts conditions;
    // This is the demand on the operands.
    Demand demand;
    KeySources keys;
  };

  // The variable whose first values restrict the slices of a join below LIMIT.
  struct Driver {
    const Pattern* star = nullptr;
    Var variable;
    // The star has so many values, and the join so many rows for each.
    double values = 0, yield = 0;
  };

  // Leaves a node that must be assigned again.
  static OwnedPattern TakeNode(Pattern* node) {
    return std::make_unique<Pattern>(std::move(*node));
  }
  // Makes the relation that of `pattern`, which contains its former pattern.
  static void SetPattern(OwnedPattern pattern, Relation* relation);
  // Puts the relation into `hole`, which is a node below `top`.
  static Relation Below(OwnedPattern top, Pattern* hole, Relation relation);
  static Demand WithVariables(Demand demand, const VarSet& more);
  static KeySources AsOuter(KeySources keys);

  // With `is_answer`, all solutions of the pattern will go to the asking node.
  Relation PlanPattern(OwnedPattern pattern, const Demand& demand, KeySources keys = {},
                       bool is_answer = false);
  OwnedPattern PlanSortedAnswer(Query query, const Demand& demand);
  Relation PlanUnary(OwnedPattern node, const Demand& demand, KeySources keys, bool is_answer);
  Relation PlanUnion(OwnedPattern node, const Demand& demand, const KeySources& keys);
  Relation PlanGroup(OwnedPattern top, const Demand& demand, KeySources keys, bool is_answer);
  void GroupInPart(const VarSet& keys, GroupAbove* group, Relation* input);
  bool GroupBeforeMove(const VarSet& joined, GroupAbove* group, Relation* moved);
  bool RunsAtSites(const Expression& expression) const;
  bool ExpressionsRunAtSites(const Pattern& node) const;
  bool RunsAtSites(const Pattern& node) const;
  void ReadWhole(const Relation& relation);
  double sites() const { return static_cast<double>(setting_.sites); }

  Relation PlanOuter(OwnedPattern node, const Demand& above, KeySources keys);
  Relation PlanRightSide(OwnedPattern right, const Demand& of_right, const Expression* condition,
                         bool at_sites, const Demand& of_left, KeySources keys, Relation* left);
  void PlanExists(Pattern* tested, const Demand& of_left, KeySources keys, Relation* left);
  Relation PlanFilteredJoin(OwnedPattern node, Demand demand, KeySources keys, JoinUse use);
  void PlanOperands(bool moves, OpenJoin* join);
  bool SuppliesNothing(const Relation& relation, const OpenJoin& join) const;
  size_t NextOperand(const OpenJoin& join, const KeySources& keys) const;
  void SupplyOperands(size_t number, OpenJoin* join);
  void Supply(const VarSet& wanted, const Demand& demand, Relation* central, KeySources* keys,
              Conjuncts* conditions = nullptr);
  // Moves conditions into the relation: all of them, or those whose variables it always binds.
  static void ApplyConditions(bool all, Conjuncts* conditions, Relation* relation);
  Relation JoinOperands(Demand demand, JoinUse use, OpenJoin join);
  std::pair<size_t, size_t> CheapestPair(const Demand& demand, const Equalities& equalities,
                                         std::vector<Relation>* relations) const;
  void JoinIntoLeft(const Operands& pair);

  Relation PlanTable(OwnedPattern slot);
  Relation PlanStar(OwnedPattern star, KeySources keys);
  // With `guesses`, no estimate is asked for, and a star that would need one has kOpenRows.
  Relation SizeOfStar(const Pattern& star, KeySources keys, bool guesses = false) const;
  bool SplitStar(const Pattern& star, const KeySources& keys, OpenJoin* join);
  Relation PlanGathered(OwnedPattern pattern, KeySources keys,
                        std::optional<uint64_t> enough_rows = std::nullopt);
  // Returns how many rows a pattern is expected to begin with.
  double FirstRows(const Pattern& pattern, const KeySources& offered, bool guesses) const;

  // With `is_page`, the order of the rows must not depend on the OFFSET and the LIMIT.
  Relation PlanSlice(OwnedPattern slice, const Demand& demand, bool is_page);
  Relation PlanWhole(OwnedPattern input, const LimitedInput& limited);
  std::optional<double> RowsIfWorthSlicing(const LimitedInput& limited) const;
  Relation PlanSorted(const LimitedInput& limited);
  Relation PlanUnsorted(const LimitedInput& limited, bool is_page);
  std::optional<Driver> ChooseDriver(const LimitedInput& limited, bool is_page) const;
  Relation PlanFirstRows(OwnedPattern input, const LimitedInput& limited, bool is_page,
                         std::optional<Var> position);

  const JoinSetting& setting_;
  JoinPlan* const plan_;
  RowMover mover_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_PLANNER_H_
