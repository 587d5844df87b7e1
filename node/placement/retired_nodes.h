// Remembers the numbers of decommissioned nodes, so that no new node gets one. A number that came
// back on an empty folder would lack the votes that it once cast in the groups of its shards.
#ifndef QUADRAFT_NODE_PLACEMENT_RETIRED_NODES_H_
#define QUADRAFT_NODE_PLACEMENT_RETIRED_NODES_H_

#include <cstddef>
#include <string_view>

#include "core/base/ids.h"
#include "core/txn/records.h"

namespace quadraft::node {

// This record holds the numbers in decimal, oldest first, with a space between them. A node is
// listed just before it leaves, so one that was recommissioned then is listed and still a member.
inline constexpr std::string_view kRetiredNodesRecord = "placement/retired";
// Older numbers are forgotten.
inline constexpr size_t kRetiredNodesMax = 1024;

bool IsRetired(const txn::RecordTable& records, NodeId node);
// Returns the change that adds `node` to the record.
txn::RecordChange Retirement(const txn::RecordTable& records, NodeId node);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_RETIRED_NODES_H_
