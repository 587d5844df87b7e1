// Says when disks, memory and processors run out, what more nodes would give, and which capacity is
// idle, for GET /forecast (docs/capacity.md). Each node fits the trends of its own samples.
//
// Every node of an elastic cluster also samples the cluster's totals, which moves do not change.
// The forecast of the whole cluster is that of the node with the longest history.
#ifndef QUADRAFT_NODE_OPERATIONS_FORECASTS_H_
#define QUADRAFT_NODE_OPERATIONS_FORECASTS_H_

#include <cstdint>
#include <string>

#include "node/operations/local_history.h"
#include "node/operations/member_calls.h"
#include "node/operations/usage_meter.h"

namespace quadraft::node {

class Forecasts {
 public:
  static constexpr uint64_t kAddedNodesMax = 10'000;

  Forecasts(const OperationsContext& context, MemberCalls& calls, LocalHistory& history,
            const UsageMeter& meter);

  // Returns the JSON of the schema Forecast. It describes a cluster with `added` more nodes, or a
  // few such clusters if that is zero.
  Task<StatusOr<std::string>> Page(uint64_t added);

 private:
  Task<MemberCalls::Reply> OwnForecast() const;

  const OperationsContext& context_;
  MemberCalls& calls_;
  LocalHistory& history_;
  const UsageMeter& meter_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_FORECASTS_H_
