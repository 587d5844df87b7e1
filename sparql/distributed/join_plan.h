// Plans the steps of a query over remote shards (docs/adr/0066-ids-on-the-wire.md#one-planner).
//
// The planner is a pure function of the query and of the results of the finished steps. The caller
// runs the first unfinished step and plans again. The finished steps come out as before, because
// each was chosen from the results before it, and the remaining ones follow the real sizes.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_

#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/key_sources.h"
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
    // The asking node runs the following kinds into a table. The first has each shard evaluate the
    // pattern as a fragment, which reads no other step.
    kFetch,
    // It evaluates the pattern over its tables.
    kEvaluate,
    // It has the shards find the edges of a path, level by level (closure_rounds.h).
    kClosure,
    // It evaluates the pattern over gathered quads.
    kGather,
  };

  bool needs_sites() const { return kind <= Kind::kCollect; }

  Kind kind = Kind::kShuffle;
  OwnedPattern pattern;
  VarSet columns;
  RowPlacement placement;
  StageEstimate expected;
  // The sites apply a final GROUP BY, DISTINCT or ORDER BY to the output, and so need all of it.
  bool is_read_whole = false;
  // These two are as in Stage.
  std::optional<uint64_t> enough_rows;
  bool distinct_rows = false;
  // If there are any, each site's rows are sorted, and their merge is the query's answer.
  std::vector<MergeKey> sorted_by;

  // These restrict a fragment, a closure or a gathered pattern.
  KeySources keys;
  // A fragment has so many rows without its keys, and a closure so many edges.
  double rows_without_keys = 0;
  // A fragment with more rows than this is given up, and its result has no table.
  double rows_max = std::numeric_limits<double>::infinity();
  // If this is set, the table of a fragment gets its first different values, and this second
  // column.
  std::optional<Var> position;
  // A closure begins at the subject of its path.
  bool forward = true;
};

struct StepResult {
  double rows = 0, bytes = 0;
  // This is null if the rows lie at the sites.
  std::shared_ptr<StageTable> table;
};

struct JoinPlan {
  std::vector<JoinStep> steps;
  // The asking node evaluates this when all steps have finished.
  OwnedPattern residual;
  std::vector<std::string> variables;
  // This is the cost of the steps (row_mover.h). The second number is no longer computed.
  double cost = 0, central_cost = std::numeric_limits<double>::infinity();
  // The stars have so many rows, the operators touch so many, and the sites join or move so many.
  double input_rows = 0, touched_rows = 0, site_rows = 0;
  // These are the summaries of the stars that have become several fragments.
  std::vector<std::string> split_stars;
  // The caller sets this if no step may run before it has planned again.
  bool is_provisional = false;
};

struct JoinSetting {
  Partitioner partitioner;
  size_t sites = 1;
  JoinStrategy strategy = JoinStrategy::kByCost;
  std::span<const StepResult> finished;
  // With this (FastPaths), rows are grouped early even if they are few.
  bool eager = false;
  // This returns the size of a star, with a column for each variable in scope, if it is known. If
  // it is null, the plan has only steps that need sites.
  std::function<std::optional<StageEstimate>(const Pattern&)> estimate;
  // The asking node fetches an operand with at most so many rows.
  double fetched_rows_max = 0;
  // The results of the finished steps are only estimates.
  bool pretends = false;
};

// `query` is in star form (star_form.h). It may have PlannedTables in the place of its stars.
JoinPlan PlanDistributedJoin(const Query& query, const JoinSetting& setting);

// Returns the ORDER BY of a query whose answer may be a merge of sorted rows, and otherwise null.
Pattern* MergeableOrderOf(const Query& query);

// If one operand of a sorted and limited join has all sort keys, this returns a copy of the join
// with only that operand's first rows. All other solutions sort after the copy's, so it has the
// answer if it reaches the limit. Returns null if that is unlikely.
// third_party/released/stages implements it.
OwnedPattern WithLeadingRows(const LimitedInput& limited, bool eager);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_PLAN_H_
