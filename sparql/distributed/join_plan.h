// Plans the steps of a distributed join (docs/adr/0031-distributed-joins.md).
//
// The planner is a pure function of the query and of the results of the finished steps. The caller
// runs the first unfinished step and plans again. The finished steps come out as before, because
// each was chosen from the results before it, and the remaining ones follow the real sizes.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/stage_table.h"
#include "sparql/fragment/demand.h"
#include "sparql/fragment/page_order.h"
#include "sparql/fragment/stages.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

// Says at which site each row of a relation lies.
struct RowPlacement {
  // Rows with equal keys lie at the same site. Without keys, a row may lie at any one site.
  VarSet keys;
  // If this is set, the only key is a subject, and the site has its quads of this family.
  // Otherwise the hash of the keys decides.
  std::optional<uint32_t> family;

  // Returns true if rows that agree in these variables lie together.
  bool Groups(const VarSet& variables) const { return !keys.empty() && IsSubset(keys, variables); }
  friend bool operator==(const RowPlacement&, const RowPlacement&) = default;
};

// Stands in a pattern for rows that the asking node does not have. No engine reads it.
class PlannedTable : public SolutionTable {
 public:
  // Returns the table of a node, if it is of this class.
  static const PlannedTable* Of(const Pattern& pattern) {
    return dynamic_cast<const PlannedTable*>(pattern.table.get());
  }

  double ExpectedRows() const override { return expected.rows; }
  double DistinctValues(size_t column) const override { return expected.distinct[column]; }
  bool IsAlwaysBound(size_t column) const override {
    return column < bound.size() && bound[column];
  }
  size_t batch_count() const override { return 1; }
  Status ReadBatch(size_t, Batch*) const override { return Internal("the table is only planned"); }
  void Describe(ReportedOperator*) const override {}

  // The rows are those of this fragment, or else the output of `step`.
  const Stage* stage = nullptr;
  size_t step = 0;
  // Each site reads all partitions of the output instead of its own.
  bool broadcast = false;
  StageEstimate expected;
  std::vector<bool> bound;
};

struct JoinStep {
  enum class Kind : uint8_t {
    // The asking node evaluates the pattern over its tables, and partitions the rows for the sites.
    kUpload,
    // Each site evaluates the pattern, and partitions the rows for the sites.
    kShuffle,
    // Each site evaluates the pattern, and the asking node fetches the rows into a table.
    kCollect,
  };

  Kind kind = Kind::kShuffle;
  OwnedPattern pattern;
  VarSet columns;
  RowPlacement placement;
  StageEstimate expected;
  // The sites apply a final GROUP BY, DISTINCT or ORDER BY to the output, and so need all of it.
  bool is_read_whole = false;
  // Only a step of the kind kCollect has these. The first two are as in Stage.
  std::optional<uint64_t> enough_rows;
  bool distinct_rows = false;
  // If there are any, each site's rows are sorted, and their merge is the query's answer.
  std::vector<MergeKey> sorted_by;
};

struct StepResult {
  double rows = 0, bytes = 0;
  // Only a step of the kind kCollect has this.
  std::shared_ptr<StageTable> table;
};

struct JoinPlan {
  std::vector<JoinStep> steps;
  // The asking node evaluates this when all steps have finished.
  OwnedPattern residual;
  std::vector<std::string> variables;
  // These are the costs of the steps, and of filling the tables on the asking node instead.
  double cost = 0, central_cost = 0;
};

struct JoinSetting {
  Partitioner partitioner;
  size_t sites = 1;
  JoinStrategy strategy = JoinStrategy::kByCost;
  std::span<const StepResult> finished;
  // With this (FastPaths), rows are grouped early even if they are few.
  bool eager = false;
};

// `query` is a residual query that reads no quads, with a PlannedTable for each unfilled stage.
JoinPlan PlanDistributedJoin(const Query& query, const JoinSetting& setting);

// Returns the ORDER BY of a query whose answer may be a merge of sorted rows, and otherwise null.
Pattern* MergeableOrderOf(const Query& query);

// If one operand of a sorted and limited join has all sort keys, this returns a copy of the join
// with only that operand's first rows. All other solutions sort after the copy's, so it has the
// answer if it reaches the limit. Returns null if that is unlikely.
OwnedPattern WithLeadingRows(const LimitedInput& limited, bool eager);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_
