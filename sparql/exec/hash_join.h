// Join and left join by hashing (SPARQL 1.1 Query, section 18.5): the right side is built, the left one streams by.
//
// Rows meet by the shared variables that both of them bind (compatible_index.h): unbound is compatible with anything, and the
// result has the bound value. Only where nothing is shared every pair is made. Left join: a left row without a partner that
// passes the conditions comes once, alone; of an anti-join nothing else comes.
//
// What a condition compares by `=` is part of the key too (equality_keys.h): equal values have equal keys, and the condition decides.
//
// A right side that memory does not hold is split by its keys' hash, with the left one, and joined part by part from disk
// (join_partitions.h).
#ifndef QUADRAFT_SPARQL_EXEC_HASH_JOIN_H_
#define QUADRAFT_SPARQL_EXEC_HASH_JOIN_H_

#include <memory>
#include <optional>
#include <vector>

#include "sparql/exec/compatible_index.h"
#include "sparql/exec/conditions.h"
#include "sparql/exec/equality_keys.h"
#include "sparql/exec/join_partitions.h"
#include "sparql/exec/operator.h"
#include "sparql/exec/row_sorter.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// The expressions of `plan.equal`, in its order.
struct JoinEqualities {
  EqualityKeys left, right;
};

// The right side of a join that several operators probe. All shared variables are bound on both
// sides, and the index has them in the order of the left side's columns.
struct JoinTable {
  JoinTable(ExecContext* context, size_t columns) : rows(context, columns), index(context) {}

  RowTable rows;
  JoinIndex index;
};

class HashJoinOperator : public Operator {
 public:
  // `built` outlives it.
  HashJoinOperator(ExecContext* context, const Plan& plan, OperatorPtr left, const JoinTable* built, std::unique_ptr<Conditions> conditions);
  HashJoinOperator(ExecContext* context, const Plan& plan, OperatorPtr left, OperatorPtr right,
                   std::unique_ptr<Conditions> conditions, JoinEqualities equal);

  Status SkipTo(TermId value) override;
  uint64_t compared() const override { return index_->compared(); }
  // Nobody relies on the plan's order: that saves a sort when the join goes by way of the disk.
  void GiveUpOrder() { keep_order_ = false; }

 protected:
  Status Produce(Batch* out) override;

 private:
  void FindColumns(const Plan& plan, const std::vector<Var>& right_vars);
  Status BuildRight();
  // From the right side that is in memory and the batch at hand on, everything goes to disk.
  Status StartSpilling();
  Status SpillLeft();
  // All joined rows go into sorted_, by this column of the left side: the number of its row.
  Status SortJoined(size_t number_column);
  // Replaces *out by the next rows; none only at the end.
  Status NextJoined(Batch* out);
  StatusOr<bool> NextLeftBatch();   // False at the end.
  void StartRow();
  // Up to kBatchRows pairs from the current left batch.
  Status CollectPairs();
  // The same for a whole batch whose rows need only their first partners.
  void CollectFirstPartners();
  // This collects for a semi-join or an anti-join with conditions, in two passes over the batch. The
  // first takes a few partners of each row, and the second all of them for rows that are still unmatched.
  void CollectPairsToTest();
  // Whether the pairs are the rows of the left batch, each once and in order, and nothing else will ask for them.
  bool PairsAreLeftBatch() const;
  void Assemble(Batch* out);
  Status KeepPassing(Batch* out);
  void EmitUnmatched(Batch* out);

  OperatorPtr left_;   // Gone once it is on disk.
  OperatorPtr right_;  // Gone once it is built.
  const std::unique_ptr<Conditions> conditions_;
  const bool optional_;
  const bool anti_;  // No pair comes out, but only left rows: those without a partner,
  const bool semi_;  // or with this set those that have one.
  JoinEqualities equal_;                 // Their keys stand behind each side's columns.
  SharedColumns shared_;                 // Variables and keys of values; the left side probes.
  std::vector<SharedColumn> filled_;     // Variables that the left side may lack and the right one have, by their output columns.
  std::vector<int> right_of_output_;     // For each output column: the right column that it comes from, or -1.
  std::vector<size_t> left_of_output_;   // Else the left column.
  bool late_unmatched_ = false;          // Left join that has conditions, or meets the right side in pieces.

  RowTable table_;
  const RowTable* right_rows_ = &table_;
  std::optional<CompatibleIndex> index_;
  Batch left_batch_;
  std::vector<uint64_t> hashes_;
  std::vector<bool> matched_;
  size_t left_row_ = 0;
  bool row_matched_ = false;
  bool built_ = false;
  // CollectPairsToTest lists the rows with untested partners here, and counts those of left_row_.
  std::vector<uint32_t> postponed_;
  size_t partners_seen_ = 0;
  bool second_pass_ = false;
  bool batch_open_ = false;
  std::vector<uint32_t> pair_left_, pair_right_;

  std::unique_ptr<JoinPartitions> parts_;  // When it goes by way of the disk.
  bool keep_order_;
  // With parts_ and keep_order_: joined rows, whose last column is the number of their left row.
  std::optional<RowSorter> sorted_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_HASH_JOIN_H_
