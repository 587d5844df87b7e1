// Turns the forecasts of all members into the answer of GET /forecast. The function is pure.
#ifndef QUADRAFT_NODE_OPERATIONS_FORECAST_PAGE_H_
#define QUADRAFT_NODE_OPERATIONS_FORECAST_PAGE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/capacity/trend.h"
#include "core/placement/observations.h"
#include "node/operations/member_calls.h"

namespace quadraft::node {

struct ForecastCluster {
  placement::Policy policy;
  // This is zero if no leader has said it.
  uint64_t nodes_wanted = 0;
};

// Returns when the trend of a resource reaches `limit`, or nullopt if that is not in sight.
std::optional<capacity::RunOut> RunOutOf(const proto::ResourceUse& use, double limit);

// `added` is as in Forecasts::Page.
std::string ForecastJson(const MemberCalls::Replies& replies, const ForecastCluster& cluster,
                         uint64_t added);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_FORECAST_PAGE_H_
