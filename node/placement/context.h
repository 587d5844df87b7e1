// What all parts of the placement controller share: the node's parts, and a few helpers on them.
#ifndef QUADRAFT_NODE_PLACEMENT_CONTEXT_H_
#define QUADRAFT_NODE_PLACEMENT_CONTEXT_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/placement/directory.h"
#include "core/proto/placement.pb.h"
#include "node/base/service.h"
#include "node/base/signal.h"
#include "node/placement/controller.h"

namespace quadraft::node {

class PlacementContext : public PlacementController::Parts {
 public:
  // The timeout of one request to another node, and of one change of the directory.
  static constexpr Duration kCallTimeout = seconds(2);
  static constexpr Duration kRetryDelay = milliseconds(20);

  explicit PlacementContext(PlacementController::Parts parts)
      : PlacementController::Parts(std::move(parts)), wake_leader(env), edited_(env) {}

  MonotonicTime Now() const { return env.clock().Now(); }
  int64_t UnixSeconds() const { return env.clock().WallNow().unix_us / 1'000'000; }
  void Log(std::string_view line) const { env.Log(LogLevel::kInfo, StrCat("placement: ", line)); }

  const raft::Raft& system() const { return replicas.raft(kSystemGroup); }
  const txn::RecordTable& records() const { return shards.system().state().records(); }
  bool leads() const { return replicas.is_leader(kSystemGroup); }
  bool LeadsIn(RaftTerm term) const { return leads() && system().term() == term; }
  // Returns true until a cluster that was started with --replicas has its directory.
  bool founding() const { return founding_shards != 0 && !shards.elastic(); }

  // The errors are those of RpcEndpoint::Call.
  Task<StatusOr<std::string>> Call(NodeId to, RpcMethod method, std::string request,
                                   Duration timeout = kCallTimeout);
  // Asks another node for its report. The errors are those of Call.
  Task<StatusOr<proto::PlacementReport>> AskForReport(NodeId node, Duration timeout = kCallTimeout);
  // The errors are those of ReplicaHost::ChangeMembership.
  Task<Status> ChangeMembership(GroupId group, raft::ConfigurationChange change);
  // Answers another node's request with the result of `work`.
  void Answer(Task<StatusOr<std::string>> work, RpcEndpoint::Reply reply);

  // Applies `edit` to the newest directory and logs the difference, if there is any. Edits run one
  // at a time, and only on the leader. If `edit` fails, nothing changes. `others` may be null. It
  // holds changes of other records, which `edit` may fill in, and which go into the same entry.
  using DirectoryEdit = absl::AnyInvocable<Status(placement::Directory&)>;
  Task<Status> Edit(DirectoryEdit edit, const std::vector<txn::RecordChange>* others = nullptr);
  bool editing() const { return editing_; }
  // Removes what an older program could not read, unless the upgrade has been finalized.
  void FitToFormats(placement::Directory* directory) const;

  // Notifying this makes the leader plan before its next interval.
  Signal wake_leader;
  // See PlacementController::SetProcessorShare.
  std::optional<double> processor_share;

 private:
  Task<Status> EditAlone(DirectoryEdit edit, const std::vector<txn::RecordChange>* others,
                         MonotonicTime deadline);

  bool editing_ = false;
  Signal edited_;
};

// Returns the shard's row, or null. It is valid until the caller's next wait.
template <typename Directory>
auto FindRow(Directory& directory, ShardId shard) -> decltype(directory.shards.data()) {
  for (auto& row : directory.shards) {
    if (row.id == shard) return &row;
  }
  return nullptr;
}

// Returns true if the group's last configuration is committed and not joint.
bool HasSettledMembers(const raft::Raft& raft);
// Returns a message without voters if the replica knows no such configuration.
proto::GroupMembers CommittedMembers(const raft::Raft& raft);
std::vector<NodeId> NodesOf(const google::protobuf::RepeatedField<uint64_t>& ids);
// Writes `members` into the row, unless the row has newer ones.
void AdoptMembers(const proto::GroupMembers& members, placement::ShardRow* row);
placement::Locality LocalityOf(const proto::PlacementReport& report);

// The FailedPrecondition with which a node refuses one that has left the cluster.
Status NotMemberError(NodeId node);

// Returns InvalidArgument if `bytes` is not such a message.
template <typename Message>
StatusOr<Message> ParsePlacementMessage(std::string_view bytes) {
  Message message;
  if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
  return InvalidArgument("a message about placement of ", bytes.size(), " bytes is malformed");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_CONTEXT_H_
