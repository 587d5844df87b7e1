// Join of several inputs at once, one variable after the other: leapfrog triejoin (Veldhuizen, ICDT 2014). For patterns whose joins form
// a cycle, as triangles: joined two by two they pass through many more rows than come out in the end.
//
// Every input is read whole and sorted by its variables in the order in which the join binds them. For each variable the inputs that
// have it leap over one another to the next value that all of them have; rows with that value are a range in each, within which the
// next variable is sought. Rows come in ascending order of all variables. Every variable is bound in every row of the inputs.
#ifndef QUADRAFT_SPARQL_EXEC_LEAPFROG_JOIN_H_
#define QUADRAFT_SPARQL_EXEC_LEAPFROG_JOIN_H_

#include <deque>
#include <vector>

#include "sparql/exec/operator.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

class LeapfrogJoinOperator : public Operator {
 public:
  // `plan.vars`: in the order in which they are bound.
  LeapfrogJoinOperator(ExecContext* context, const Plan& plan, std::vector<OperatorPtr> inputs);

 protected:
  Status Produce(Batch* out) override;

 private:
  // A column of a sorted input, within the rows that have the values chosen for the columns before it.
  struct Cursor {
    const std::vector<TermId>* values = nullptr;
    const Cursor* before = nullptr;   // Of the column before; null for the first.
    size_t at = 0, end = 0;           // Rows that are left.
    size_t behind = 0;                // Those with the value at `at` end here.
    bool last = false;                // Of its input.
    // An input's first column may be searched anew for each value of the earlier variables. It then has this table, in which
    // entry i is the first row whose value exceeds the lowest by at least i << shift.
    std::vector<uint32_t> starts;
    int shift = 0;

    // Moves to the first row whose value is not below `wanted`, or to `end`.
    void SeekTo(TermId wanted);
  };

  Status ReadInputs();
  Status ReadInput(size_t index);
  Status AddStarts(Cursor* cursor);
  void OpenLevel(size_t level);
  // To the next value that all cursors of the level have; false at the end.
  bool FindCommon(size_t level);
  void StepBehind(size_t level);
  // The next combination of all variables; how often it comes is in copies_.
  StatusOr<bool> FindRow();

  std::vector<OperatorPtr> inputs_;  // Gone once they are read.
  std::vector<double> expected_rows_;
  MemoryCharge starts_charge_;
  std::deque<RowTable> tables_;
  std::deque<Cursor> cursors_;
  std::vector<std::vector<Cursor*>> levels_;  // By variable.
  size_t level_ = 0;       // Where the search goes on.
  bool started_ = false;
  bool done_ = false;
  uint64_t copies_ = 0;    // Of the row that was found, still to come.
  size_t steps_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_LEAPFROG_JOIN_H_
