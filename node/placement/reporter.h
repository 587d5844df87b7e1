// Sends this node's report to the leader of the system group at every interval, and at once when
// the node has created a replica for a move. On that leader it receives the reports, and asks for
// fresh ones before a command that shows or uses them.
#ifndef QUADRAFT_NODE_PLACEMENT_REPORTER_H_
#define QUADRAFT_NODE_PLACEMENT_REPORTER_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/task_group.h"
#include "node/placement/context.h"
#include "node/placement/reports.h"

namespace quadraft::node {

class PlacementReporter {
 public:
  // How long Refresh waits for a node. The node's last report counts if it does not answer.
  static constexpr Duration kRefreshTimeout = milliseconds(500);

  // `totals` is what this node answers to reports while it leads.
  PlacementReporter(PlacementContext& context, PlacementReports& reports,
                    const proto::PlacementTotals& totals);

  // Start this once the cluster is elastic or about to be. It never ends.
  Task<void> Run();
  // Makes Run look at the directory again.
  void Wake() { wake_.Notify(); }
  proto::PlacementReport Describe();
  // See PlacementController::ForwardNodeReports.
  void ForwardNodeReports(std::function<std::string()> make) { node_report_ = std::move(make); }
  // On the leader, fetches a report that is newer than this call from every member that is not
  // silent. Concurrent callers share their rounds of requests, so at most one round runs.
  Task<void> Refresh();
  const PlacementSummary& summary() const { return summary_; }

 private:
  // The increase of a counter, in which older parts count exponentially less.
  struct Increase {
    uint64_t count = 0;
    double recent = 0;
    void Update(uint64_t now, double decay);
  };
  struct Rates {
    MonotonicTime at;
    Increase reads, writes;
    // The time for which the replica has been measured, which decays as the increases do. Dividing
    // by it makes the rates of a new replica right from the start.
    double recent_s = 0;
  };

  void DescribeReplica(const Shard& shard, proto::ReplicaReport* out);
  void DescribeLoad(Shard& shard, proto::ReplicaReport* out);
  void DescribeJoins(proto::PlacementReport* report);
  // Returns the moves to this node whose replica exists, or with `created` false is still missing.
  std::set<uint64_t> IncomingMoves(bool created) const;
  Task<Status> Send();
  Task<void> AskWhetherMember();
  void NoteMembership(bool member);
  // This also ends the refusal of requests for the shards that the summary called lost.
  void ForgetSummary();
  Duration NextInterval() const;
  void WarnOfOtherReplicas() const;
  StatusOr<std::string> Receive(NodeId from, std::string_view request);
  void BeginRefresh();
  Task<void> FetchReport(NodeId node);

  PlacementContext& context_;
  PlacementReports& reports_;
  const proto::PlacementTotals& totals_;
  std::function<std::string()> node_report_;
  Signal wake_;
  std::map<GroupId, Rates> rates_;
  // This measures the time of Shards::joins.
  Rates join_rates_{context_.Now()};
  PlacementSummary summary_;
  // When a leader last answered with its totals.
  MonotonicTime summarized_;
  // The number of calls of AskWhetherMember, which asks the members in turn.
  size_t doubts_ = 0;
  // The count of this signal is the number of rounds of Refresh that have ended.
  Signal refreshed_;
  // The reports that the running round still awaits. None is pending if no round runs.
  TaskGroup awaited_reports_;
};

// Returns how many entries the slowest other member lacks. Only a leader knows that.
uint64_t SlowestMemberLag(const replica::GroupStatus& status);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPORTER_H_
