// Fits each kind of partitioner to a sample of the data, and predicts how well it does.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/shard/partitioner.h"
#include "tools/cli/partition/data_sample.h"
#include "tools/cli/partition/predicate_sets.h"
#include "tools/cli/partition/subject_graph.h"
#include "tools/cli/partition/workload.h"

namespace quadraft::cli {

struct PlanningInput {
  // The sample must be finished, and not empty.
  const DataSample& sample;
  const Workload& workload;
  // The cluster is founded with this many shards, which is at least two.
  uint32_t shards = 0;
  // Without a number of segments, the planner tries several.
  std::optional<uint32_t> segments;
  // The plans that need one of these fail without it.
  const SubjectGraph* subjects = nullptr;
  const PredicateSets* predicates = nullptr;
};

// These are the ways to make a plan. The first six are the kinds of partitioners in their order.
// `families` makes a hybrid partitioner, and the last three make a table of subjects.
inline constexpr std::string_view kPlanMethods[] = {
    "hash",   "prefix",   "range",       "locality",   "predicate",
    "hybrid", "families", "communities", "similarity", "classes"};

struct PlannedPartitioner {
  // A plan counts as balanced up to this value of `balance`.
  static constexpr double kBalanceMax = 1.25;

  // Hashing stays balanced whatever data comes later, so another kind must cost this much less. A
  // table knows only today's subjects, so it must gain as much again over every other plan.
  static constexpr double kGainMin = 0.1;

  // Lower is better. Any balanced plan is better than any other.
  double Cost() const;

  Partitioner partitioner;
  // This is the size of the largest shard, divided by the mean size.
  double balance = 1;
  // This is the share of all quads in the largest bucket, which cannot be split.
  double largest_bucket = 0;
  // These are the shares of joins that cross shards: from an object to its own quads, and between
  // two predicates of one subject.
  double link_cut = 0, star_cut = 0;
  // This is true for a locality plan whose prefixes are whole subjects for most quads. A table of
  // subjects does the same in less space, and without IRIs.
  bool lists_subjects = false;
  // PlanByMethod sets this.
  std::string method;
  // These lines tell the user what the plan does not show.
  std::string notes;
};

PlannedPartitioner PredictPartitioner(const PlanningInput& input, const Partitioner& partitioner);

// Returns FailedPrecondition if the data gives this kind nothing to work with.
StatusOr<PlannedPartitioner> PlanPartitioner(const PlanningInput& input, PartitionPlan::Kind kind);
// Does the same for one of kPlanMethods.
StatusOr<PlannedPartitioner> PlanByMethod(const PlanningInput& input, std::string_view method);

// Returns the plan to recommend. The first of `plans` must be that of the hash partitioner.
const PlannedPartitioner& BestPlan(std::span<const PlannedPartitioner> plans);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_
