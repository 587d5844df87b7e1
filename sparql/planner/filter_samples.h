// Estimates how many rows of a pattern pass the filters on its object. The filters are evaluated
// for the objects that the index's fences hold, which are an even sample that needs no read.
#ifndef QUADRAFT_SPARQL_PLANNER_FILTER_SAMPLES_H_
#define QUADRAFT_SPARQL_PLANNER_FILTER_SAMPLES_H_

#include <vector>

#include "sparql/planner/join_order.h"

namespace quadraft::sparql {

// Sets the selectivity of each filter that reads only the object of `quad` and has none yet. If
// there are several, each gets its share of what the earlier ones let pass. It also sets their
// ranges (object_ranges.h), which need no sample.
Status SampleFilters(ExecContext* context, const QuadPattern& quad,
                     std::vector<PendingFilter>* filters);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_FILTER_SAMPLES_H_
