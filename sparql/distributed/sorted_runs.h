// Merges the rows that the sites of a distributed join have sorted into the answer. Their terms get
// no ids, so the asking node needs memory for only one page of each site.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_SORTED_RUNS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_SORTED_RUNS_H_

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/distributed/join_plan.h"
#include "sparql/gather/page_store.h"

namespace quadraft::sparql {

struct SortedRuns {
  // The pages spill when they take this part of the query's memory.
  static constexpr size_t kMemoryShare = 8;

  // `context` must outlive the object.
  SortedRuns(ExecContext* context, const JoinStep& step, size_t sites)
      : budget(context),
        columns(step.columns),
        keys(step.sorted_by),
        pages(context, context->limits().memory_bytes_max / kMemoryShare),
        runs(sites) {}

  Status AddPage(size_t site, std::string_view page);

  ExecContext* const budget;
  const VarSet columns;
  const std::vector<MergeKey> keys;
  PageStore pages;
  // These are the numbers of each site's pages.
  std::vector<std::vector<uint32_t>> runs;
};

// `query` and `runs` must outlive the result.
StatusOr<std::unique_ptr<RunningQuery>> StartMerge(const Query& query, SortedRuns* runs,
                                                   ResultFormat format, const QueryLimits& limits);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_SORTED_RUNS_H_
