// Combines the samples of all members into the series of charts, for GET /cluster/history.
//
// Each node turns its own counters into rates, so that a restart of one is no jump in their sum.
// The node that is asked adds the rates up, and takes percentiles from the summed buckets of a
// histogram. The newest sample of each node counts as taken now, so their clocks need not agree.
#ifndef QUADRAFT_NODE_OPERATIONS_CHARTS_H_
#define QUADRAFT_NODE_OPERATIONS_CHARTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "node/operations/member_calls.h"

namespace quadraft::node {

struct ChartRequest {
  static constexpr size_t kNamesMax = 32;

  Duration length = seconds(3600);
  // A histogram is named without the suffixes of its series.
  std::vector<std::string> names;
  // If this is not zero, only that node is asked.
  NodeId node;
  // If this is true, each node has series of its own in place of the totals.
  bool by_node = false;
};

class Charts {
 public:
  static constexpr int64_t kPointsMax = 120;

  Charts(const OperationsContext& context, MemberCalls& calls);

  // Returns the JSON of the schema ClusterHistory.
  Task<StatusOr<std::string>> Page(ChartRequest request);

 private:
  Task<MemberCalls::Reply> OwnSeries(MemberCalls::Request request) const;

  const OperationsContext& context_;
  MemberCalls& calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_CHARTS_H_
