#include "node/monitor/health_survey.h"

#include <memory>
#include <utility>

#include "core/base/task_group.h"
#include "core/proto/placement.pb.h"
#include "node/base/detours.h"

namespace quadraft::node {
namespace {

struct PendingSurvey {
  HealthFacts facts;
  TaskGroup requests;
  absl::AnyInvocable<void(HealthFacts)> done;
};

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

void HealthSurvey::Ask(const raft::NodeSet& nodes, absl::AnyInvocable<void(HealthFacts)> done) {
  const auto survey = std::make_shared<PendingSurvey>();
  AddAnswer(parts_.id, Describe(), &survey->facts);
  raft::NodeSet others = nodes;
  others.Erase(parts_.id);
  if (others.empty()) return done(std::move(survey->facts));
  survey->requests.Add(others.size());
  survey->done = std::move(done);
  for (const NodeId node : others) {
    parts_.rpc.Call(node, RpcMethod::kHealth, {}, kTimeout,
                    [survey, node](const StatusOr<std::string>& answer) {
                      AddAnswer(node, answer, &survey->facts);
                      if (survey->requests.Finish()) survey->done(std::move(survey->facts));
                    });
  }
}

}  // namespace quadraft::node
