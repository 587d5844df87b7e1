// Collects what a node tells the doctor about itself (core/diagnosis): its recent samples beside
// their baselines, the loads of its shards, its longest query, and what it finds when it calls its
// peers.
#ifndef QUADRAFT_NODE_OPERATIONS_NODE_SIGNS_H_
#define QUADRAFT_NODE_OPERATIONS_NODE_SIGNS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "node/operations/member_calls.h"
#include "node/operations/usage_meter.h"

namespace quadraft::node {

class NodeSigns {
 public:
  // The baselines are learned from the samples of this time, and those of shards from
  // kShardSamples.
  static constexpr Duration kLearnedOver = seconds(6 * 3600);
  static constexpr size_t kShardSamples = 360;
  // A node calls so many of the members that follow it by number, and waits this long for each.
  static constexpr size_t kPeersCalledMax = 64;
  static constexpr Duration kPeerTimeout = seconds(2);

  NodeSigns(const OperationsContext& context, MemberCalls& calls, const UsageMeter& meter);

  // Call this once in every kSampleInterval.
  void SampleShards();

 private:
  struct ShardSamples {
    GroupId group;
    uint64_t requests = 0;
    // These are requests per second, with the newest last.
    std::vector<double> rates;
  };

  Task<MemberCalls::Reply> Collect();
  Task<proto::NodeSigns::Peer> CallPeer(NodeId node);
  void AddPresentState(proto::NodeSigns* signs) const;

  const OperationsContext& context_;
  MemberCalls& calls_;
  const UsageMeter& meter_;
  std::map<ShardId, ShardSamples> shards_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_NODE_SIGNS_H_
