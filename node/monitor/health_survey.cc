#include "node/monitor/health_survey.h"

#include "core/proto/placement.pb.h"
#include "node/base/detours.h"
#include "node/cluster/node_calls.h"

namespace quadraft::node {
namespace {

void AddAnswer(NodeId node, const StatusOr<std::string>& answer, HealthFacts* facts) {
  if (absl::IsUnimplemented(answer.status())) (*facts)[node].older_program = true;
  proto::NodeHealth health;
  if (!answer.ok() || !health.ParseFromString(*answer)) return;
  NodeFacts& known = (*facts)[node];
  known.out_of_service = health.out_of_service();
  for (const uint64_t peer : health.detoured()) known.detoured.Insert(NodeId(peer));
  for (const proto::ReplicaHealth& replica : health.replicas())
    known.replicas[GroupId(replica.group())] = DecodeReplicaHealth(replica);
}

}  // namespace

HealthSurvey::HealthSurvey(const WatchedParts& parts) : parts_(parts) {
  parts_.rpc.Handle(RpcMethod::kHealth, [this](NodeId, std::string_view, RpcEndpoint::Reply reply) {
    reply(Describe());
  });
}

std::string HealthSurvey::Describe() const {
  proto::NodeHealth health;
  health.set_out_of_service(parts_.lifecycle.leaving || parts_.lifecycle.failed ||
                            IsExhausted(parts_.disk_guard.space()));
  for (const GroupId group : parts_.replicas.groups())
    EncodeReplicaHealth(group, parts_.replicas.status(group), health.add_replicas());
  if (parts_.detours != nullptr) {
    for (const auto& [peer, relay] : parts_.detours->Relays()) health.add_detoured(peer.value());
  }
  return health.SerializeAsString();
}

Task<HealthFacts> HealthSurvey::Ask(raft::NodeSet nodes) {
  HealthFacts facts;
  AddAnswer(parts_.id, Describe(), &facts);
  nodes.Erase(parts_.id);
  const NodeAnswers answers =
      co_await CallEach(parts_.rpc, nodes.nodes(), RpcMethod::kHealth, "", kTimeout);
  for (const auto& [node, answer] : answers) AddAnswer(node, answer, &facts);
  co_return facts;
}

}  // namespace quadraft::node
