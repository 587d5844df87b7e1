// The records that say when nodes have left an elastic cluster. A node takes its audit log with it,
// so a report about an earlier time is incomplete.
#ifndef QUADRAFT_NODE_CLUSTER_DEPARTURES_H_
#define QUADRAFT_NODE_CLUSTER_DEPARTURES_H_

#include <chrono>
#include <string_view>

#include "core/env/time.h"

namespace quadraft::node {

// The name ends with the node's number, and the value is a time as audit::TimeText writes it.
inline constexpr std::string_view kDepartureRecords = "audit/left/";
// The leader removes a node only while its record is at most this old.
inline constexpr Duration kDepartureAgeMax = std::chrono::minutes(1);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_DEPARTURES_H_
