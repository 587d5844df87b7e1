// Shows the changes of a classic cluster's members in /tasks until they are complete, and undoes
// one on request (docs/operations.md).
//
// The leader stores each committed change as a record, so that its successor knows it too. A change
// is complete once all groups have followed it and its new members have caught up, and the leader
// then deletes the record. A cancellation is an ordinary change that gives the same nodes their
// former roles and addresses. It is refused if any other change of the members comes first.
#ifndef QUADRAFT_NODE_OPERATIONS_MEMBER_CHANGES_H_
#define QUADRAFT_NODE_OPERATIONS_MEMBER_CHANGES_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/proto/rpc.pb.h"
#include "node/cluster/leader_job.h"
#include "node/operations/member_calls.h"

namespace quadraft::node {

class MemberChanges {
 public:
  // These records describe one cluster's machines, so their prefix keeps them out of backups.
  static constexpr std::string_view kRecords = "placement/member-change/";
  static constexpr Duration kRecordTimeout = seconds(2), kCancelTimeout = seconds(10);
  static constexpr Duration kSweepInterval = seconds(1);

  MemberChanges(const OperationsContext& context, MemberCalls& calls);

  // On the leader, adds a task for each change.
  void AddTasks(proto::NodeReport* report) const;
  // Has the leader cancel the change. Returns the JSON of the members, or that of the dry run.
  Task<StatusOr<std::string>> Cancel(uint64_t id, bool dry_run);

 private:
  // Deletes the records of the changes that are complete.
  Task<StatusOr<Duration>> Sweep(JobRun& run);
  Task<void> Note(raft::Configuration before, raft::ConfigurationChange change, LogIndex index);
  // Returns the stored changes, including those that a later one has overtaken.
  std::vector<proto::MemberChange> Stored() const;
  bool IsInEffect(const proto::MemberChange& change) const;
  Task<bool> IsComplete(proto::MemberChange change) const;
  Task<MemberCalls::Reply> CancelAsLeader(MemberCalls::Request request) const;

  const OperationsContext& context_;
  MemberCalls& calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_MEMBER_CHANGES_H_
