// Chooses how the rows of a query move between nodes, and adds the steps for that to its plan.
//
// A cost is the number of bytes that nodes encode and decode, and a round trip counts as the bytes
// that take as long.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_ROW_MOVER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_ROW_MOVER_H_

#include <map>
#include <optional>
#include <span>
#include <utility>

#include "sparql/distributed/join_plan.h"
#include "sparql/fragment/demand.h"

namespace quadraft::sparql {

// Rows that a plan can compute without a further step.
struct Relation {
  double DistinctOf(Var variable) const;
  // Returns the expected number of different combinations of these variables.
  double GroupsBy(const VarSet& variables) const;
  double BytesOf(const VarSet& variables) const;

  // Each site evaluates this, and the relation has the rows of all. If `central` is set, only the
  // asking node does.
  OwnedPattern pattern;
  bool central = false;
  RowPlacement placement;
  double rows = 1;
  std::map<Var, double> distinct;
  // If the relation is the output of a finished step, this is its real size.
  double measured_bytes = 0;
  // This is no longer computed.
  double central_cost = 0;
  // These restrict the relation if the asking node fetches it as a fragment.
  KeySources keys;
  // The sizes above count only the rows that match the keys, so it must be fetched.
  bool needs_keys = false;
};

// The operands of a binary operator, and what it needs of each.
struct Operands {
  Relation &left, &right;
  Demand of_left, of_right;
  // Each left row must meet all its partners at one site, as for OPTIONAL, MINUS and EXISTS.
  bool outer = false;
  // Conditions require each pair of variables to be equal.
  std::span<const std::pair<Var, Var>> equalities;
  // All joined rows will go to the asking node.
  bool is_answer = false;

  // Returns the variables that both sides always bind.
  VarSet Keys() const { return Intersection(Certain(*left.pattern), Certain(*right.pattern)); }
  // Returns true if neither keys nor an equality connect the two.
  bool IsProduct() const;
  double JoinedRows() const;
};

class RowMover {
 public:
  // The asking node works alone and receives texts, so its bytes count this many times.
  static constexpr double kCentralWeight = 4;
  // The rows of the asking node travel inside requests, so a plan uploads at most so many bytes.
  static constexpr double kUploadedBytesMax = 4 << 20;

  RowMover(const JoinSetting& setting, JoinPlan* plan) : setting_(setting), plan_(plan) {}

  // Moves rows until each site, or else the asking node, can apply the operator to what it has.
  // The placement of the left side is then that of the result.
  void Align(const Operands& operands);
  double CostToAlign(const Operands& operands) const { return Choose(operands, true).cost; }
  // Returns the operand whose rows Align would first send from site to site, or null.
  Relation* ShuffledFirst(const Operands& operands) const;

  // Returns true if the asking node can evaluate a central pattern in a step.
  static bool RunsBeforeResidual(const Pattern& pattern);
  static bool CanMove(const Relation& relation, const Demand& demand);
  void Move(Relation* relation, const Demand& demand, const RowPlacement& to);
  // Does nothing if the relation is central.
  void Collect(Relation* relation, const Demand& demand);
  // Collects the relation if it has few rows, or if no sites may join it. Returns true if it is
  // then central.
  bool CollectIfSmall(Relation* relation, const Demand& demand);
  // Turns a central relation into a table, unless it is one or must run in the residual query.
  void Evaluate(Relation* relation, const Demand& demand);
  // Fetches the first different values that a star has for a variable, with their positions.
  void FetchFirstValues(Relation* star, Var variable, Var position, uint64_t count);
  // Adds a step that has the relation's pattern, and makes the relation its table.
  void AddOwnStep(JoinStep step, Relation* relation);
  // Has the sites sort by the keys of `order`, which are variables, for a merge on the asking node.
  void CollectSorted(Relation* relation, const Demand& demand, const Pattern& order);
  // Brings rows with equal keys together, at the sites or on the asking node. `collected_share` is
  // the part of the rows that the asking node will need in any case.
  void Regroup(Relation* relation, const Demand& demand, const VarSet& keys,
               double collected_share);

  // Returns true if the values of the asking node's tables restrict later fragments.
  bool SendsKeys() const;
  // Returns true if all steps so far have run, so that the sizes of their results are true.
  bool HasRun() const;
  static Duration TimeOf(const JoinPlan& plan, size_t sites);

 private:
  struct Choice {
    enum class Kind : uint8_t { kAligned, kMove, kBroadcast, kRestrictRight, kCollect };

    Kind kind = Kind::kAligned;
    bool moves_right = false;
    RowPlacement to;
    double cost = 0;
  };

  double sites() const { return static_cast<double>(setting_.sites); }
  double StepCost() const;
  bool IsFetched(const Relation& relation) const;
  double CollectedRows(const Relation& relation, const Demand& demand) const;
  double CostToCollect(const Relation& relation, const Demand& demand) const;
  void CollectBoth(const Operands& operands);
  Choice Choose(const Operands& operands, bool may_restrict) const;
  void AddStep(JoinStep::Kind kind, Relation* relation, const Demand& demand,
               const RowPlacement& to);
  OwnedPattern Broadcast(const Relation& output);
  void RestrictRight(const Operands& operands);

  const JoinSetting& setting_;
  JoinPlan* const plan_;
};

// Joins two patterns. A table goes beside the triples of the other one, where the planner of a site
// can look its values up.
OwnedPattern JoinPatterns(OwnedPattern a, OwnedPattern b);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_ROW_MOVER_H_
