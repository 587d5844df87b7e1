#include "node/placement/context.h"

#include <algorithm>

#include "absl/cleanup/cleanup.h"
#include "node/cluster/node_calls.h"

namespace quadraft::node {

Task<StatusOr<std::string>> PlacementContext::Call(NodeId to, RpcMethod method, std::string request,
                                                   Duration timeout) {
  return CallNode(rpc, to, method, std::move(request), timeout);
}

Task<StatusOr<proto::PlacementReport>> PlacementContext::AskForReport(NodeId node,
                                                                      Duration timeout) {
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::REPORT);
  const StatusOr<std::string> answer =
      co_await Call(node, RpcMethod::kPlacementCommand, command.SerializeAsString(), timeout);
  QR_CO_RETURN_IF_ERROR(answer.status());
  co_return ParsePlacementMessage<proto::PlacementReport>(*answer);
}

Task<Status> PlacementContext::ChangeMembership(GroupId group, raft::ConfigurationChange change) {
  auto start = [&](auto done) {
    replicas.ChangeMembership(group, std::move(change), std::move(done));
  };
  const auto changed = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(start));
  co_return changed.status();
}

void PlacementContext::Answer(Task<StatusOr<std::string>> work, RpcEndpoint::Reply reply) {
  tasks.Spawn(ReplyWhenDone(std::move(work), std::move(reply)));
}

Task<Status> PlacementContext::Edit(DirectoryEdit edit,
                                    const std::vector<txn::RecordChange>* others) {
  const MonotonicTime deadline = Now() + kCallTimeout;
  while (editing_) {
    if (Now() >= deadline)
      co_return Unavailable("other changes of the directory come first: retry");
    co_await edited_.After(edited_.count(), deadline);
  }
  editing_ = true;
  // The caller's coroutine may be destroyed during the wait, as that of a replaced compaction is.
  absl::Cleanup end_edit = [this] { editing_ = false; };
  const Status done = co_await EditAlone(std::move(edit), others, Now() + kCallTimeout);
  std::move(end_edit).Invoke();
  edited_.Notify();
  co_return done;
}

Task<Status> PlacementContext::EditAlone(DirectoryEdit edit,
                                         const std::vector<txn::RecordChange>* others,
                                         MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await shards.system().WaitUntilReady(deadline));
  QR_CO_ASSIGN_OR_RETURN(placement::Directory directory, placement::ReadDirectory(records()));
  QR_CO_RETURN_IF_ERROR(edit(directory));
  std::vector<txn::RecordChange> changes = placement::ChangesTo(directory, records());
  if (others != nullptr) changes.insert(changes.end(), others->begin(), others->end());
  if (changes.empty()) co_return OkStatus();
  co_return co_await metadata.ChangeAsLeader(changes, deadline);
}

bool HasSettledMembers(const raft::Raft& raft) {
  return raft.configuration_index() <= raft.commit() && !raft.configuration().joint();
}

proto::GroupMembers CommittedMembers(const raft::Raft& raft) {
  proto::GroupMembers members;
  const std::vector<raft::ConfigurationAt>& all = raft.configurations();
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const raft::ConfigurationAt& at) {
    return at.index <= raft.commit() && !at.configuration.joint();
  });
  if (found == all.rend()) return members;
  const raft::ConfigurationState& state = found->configuration.state();
  members.set_index(found->index.value());
  for (const NodeId node : found->configuration.voters()) members.add_voters(node.value());
  for (const NodeId node : state.learners) members.add_learners(node.value());
  if (raft.role() != raft::Role::kLeader) return members;
  for (const auto& [node, contact] : state.contacts) {
    if (contact.address.empty()) continue;
    proto::GroupMembers::Address* const address = members.add_addresses();
    address->set_node(node.value());
    address->set_address(contact.address);
  }
  return members;
}

std::vector<NodeId> NodesOf(const google::protobuf::RepeatedField<uint64_t>& ids) {
  std::vector<NodeId> nodes;
  nodes.reserve(static_cast<size_t>(ids.size()));
  for (const uint64_t id : ids) nodes.emplace_back(id);
  return nodes;
}

void AdoptMembers(const proto::GroupMembers& members, placement::ShardRow* row) {
  if (members.voters().empty() || LogIndex(members.index()) <= row->configuration_index) return;
  row->configuration_index = LogIndex(members.index());
  row->voters = NodesOf(members.voters());
  row->learners = NodesOf(members.learners());
}

Status NotMemberError(NodeId node) {
  return FailedPrecondition("node ", node,
                            " is not a member of the cluster any more: ask another node");
}

placement::Locality LocalityOf(const proto::PlacementReport& report) {
  return {.zone = report.zone(),
          .rack = report.rack(),
          .weight = report.weight(),
          .region = report.region()};
}

void PlacementContext::FitToFormats(placement::Directory* directory) const {
  if (replicas.formats() >= kFormatsWithApplications) return;
  for (auto& [node, row] : directory->nodes) row.locality.region.clear();
}

}  // namespace quadraft::node
