// What an operator asks of the members of the data group: who they are, and changes (core/replica/replica_host.h,
// ChangeMembership). GET and POST /members:
//
//   /members?add=4@10.0.0.4:7001     a learner, and where the others reach it: it gets the log and does not vote
//   /members?witness=4@10.0.0.4:7001  the same, and it keeps the log and no data, also once it is promoted
//   /members?update=4@10.0.0.9:7001  it is reached there now
//   /members?add=4@10.0.0.2:7001&vacate=2  node 4 takes the address of node 2, which it replaces
//   /members?promote=4               a learner that has caught up becomes a voter
//   /members?demote=2, remove=2      a voter becomes a learner, or leaves
//   /members?transfer=3              another voter leads
//
// A node that lost its disk is replaced by another one: add=4@..., then promote=4&remove=2, as one. add=4 alone leaves the
// address to what the nodes know from their flags.
// Several changes in one request are made as one, jointly, and answered once the old configuration is left. Only the leader
// takes a change; others answer 503 and name it.
#ifndef QUADRAFT_NODE_CLUSTER_MEMBERS_H_
#define QUADRAFT_NODE_CLUSTER_MEMBERS_H_

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/cluster/same_members.h"

namespace quadraft::node {

struct MembersRequest {
  raft::ConfigurationChange change;
  std::vector<NodeId> added;  // Must not be members yet.
  NodeId transfer_to;  // Zero: none; else the only thing asked for.
  // This member gives its address to a node that is added. It may be zero.
  NodeId vacating;
  // The query string that the request was decoded from.
  std::string query;
  // Unless this is zero, the change is made only if the last configuration has this index.
  LogIndex expected_index;
};
// Of a query string. InvalidArgument says which parameter and why.
StatusOr<MembersRequest> DecodeMembersRequest(std::string_view query);

class Members {
 public:
  // `same`: of a cluster with several groups, which follow this one; else null.
  // `address` is where this node listens for other nodes, if that is known.
  Members(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas, SameMembers* same, std::string address = {})
      : env_(env), self_(self), group_(group), replicas_(replicas), same_(same), address_(std::move(address)) {}

  // {"node": 1, "leader": 1, "index": 9, "committed": true, "joint": false, "removed": false, "members": [{"id": 1, "votes":
  // true, "address": "10.0.0.1:7001", "match": 9}, ...]}; "witness": true of a witness; "match" at the leader only, "address" when it is known.
  std::string Json() const;

  // Does it and waits until it is done, until `deadline` at most: DeadlineExceeded then, and it may yet happen.
  Task<Status> Run(MembersRequest request, MonotonicTime deadline);

  // While `applies` returns true, the leader leaves every change but a transfer to `run`. An
  // elastic cluster gives the requests its own meaning in this way. While `forwards` returns true,
  // another node passes the query string to the leader with `forward`, and does not refuse it.
  struct Delegate {
    std::function<bool()> applies;
    std::function<Task<Status>(MembersRequest, MonotonicTime)> run;
    std::function<bool()> forwards;
    std::function<Task<Status>(std::string, MonotonicTime)> forward;
  };
  void SetDelegate(Delegate delegate) { delegate_ = std::move(delegate); }
  bool is_delegated() const { return delegate_.applies && delegate_.applies(); }

  // The leader makes no change that `check` refuses (newcomers.h).
  using Check = std::function<Task<Status>(const MembersRequest&)>;
  void CheckWith(Check check) { check_ = std::move(check); }

  // In a classic cluster, the leader awaits `note` once it has committed a change. The arguments are
  // the configuration before the change, the change, and its index.
  using Note = std::function<Task<void>(raft::Configuration, raft::ConfigurationChange, LogIndex)>;
  void NoteWith(Note note) { note_ = std::move(note); }

 private:
  Task<Status> Change(raft::ConfigurationChange change, MonotonicTime deadline);
  Task<Status> Transfer(NodeId to, MonotonicTime deadline);
  Status NotLeading() const;
  Status CheckAreNew(const std::vector<NodeId>& nodes) const;
  Status SettleAddresses(MembersRequest* request) const;

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  replica::ReplicaHost& replicas_;
  SameMembers* const same_;
  const std::string address_;
  Delegate delegate_;
  Check check_;
  Note note_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_MEMBERS_H_
