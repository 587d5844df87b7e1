// Collects what every member of the cluster reports about itself, so that any one node can serve
// /cluster and /tasks.
//
//   tasks.Spawn(view.Serve(std::move(request), std::move(writer)));
//
// All members are asked at once and need not agree, so this works without a quorum, and a dead node
// costs kAskTimeout. Only one round of requests runs at a time, however many clients ask, and its
// answers serve all of them for kSharedFor. In a large cluster, the learners whose recent reports
// the system leader has are not asked, and the verdict rests on those reports instead of a survey.
//
// To report something new, add a field to proto::NodeReport, fill it in Report, and show it in
// AppendReport (cluster_view.cc). Use this on the event loop only.
#ifndef QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_
#define QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/task.h"
#include "core/base/task_group.h"
#include "core/proto/rpc.pb.h"
#include "net/http/server.h"
#include "node/base/signal.h"
#include "node/monitor/health_survey.h"
#include "node/monitor/job_rows.h"
#include "node/monitor/stop_check.h"
#include "node/monitor/verdict.h"
#include "node/monitor/watched_parts.h"

namespace quadraft::node {

class ClusterView {
 public:
  static constexpr Duration kAskTimeout = seconds(1);
  static constexpr Duration kSharedFor = milliseconds(500);
  // A round is shared for this long for each request, so viewers cause at most 100 calls a second.
  static constexpr Duration kSharedForEachNode = milliseconds(10);

  explicit ClusterView(WatchedParts parts);

  // Returns the body of GET /tasks.
  Task<std::string> Tasks(JobsShown jobs);
  // Returns the body of GET /cluster as that user gets it.
  Task<std::string> JsonFor(PrincipalPtr by);
  proto::NodeReport Report() const;
  StopCheck& stop_check() { return stop_check_; }

 private:
  struct Answer {
    bool answers = false;
    // Nodes that run an older program answer without a report.
    std::optional<proto::NodeReport> report;
    // The error for a node that does not answer.
    std::string error;
    // The report came through the system leader, and is older than the round.
    bool forwarded = false;
  };
  struct Round {
    // The requests and steps that have not ended yet.
    TaskGroup open;
    int64_t asked = 0;
    MonotonicTime begun, ended;
    // The answers of the members and of this node.
    std::map<NodeId, Answer> answers;
    Verdict verdict;
  };
  using RoundPtr = std::shared_ptr<Round>;

  Task<RoundPtr> Poll();
  void Ask();
  Task<void> AskForVerdict(RoundPtr round);
  // Takes what it can from the encoded NodeReports, and asks the other members.
  void AskMembers(const RoundPtr& round, const std::string& forwarded);
  void OnAnswer(const RoundPtr& round, NodeId from, StatusOr<std::string> answer);
  // Ends the round if this was its last open request or step.
  void CloseOne(const RoundPtr& round);
  std::string Silence(NodeId node, const RoundPtr& round);

  std::string ClusterJson(const Round& round, bool reads_all) const;
  std::string TasksJson(const Round& round, JobsShown jobs) const;

  const WatchedParts parts_;
  HealthSurvey survey_{parts_};
  StopCheck stop_check_{parts_, survey_};
  // The last complete round, or null if none has ended yet.
  RoundPtr last_;
  bool asking_ = false;
  Signal ended_;
  // For each silent node, the time of the first request that it left unanswered since its last
  // answer.
  std::map<NodeId, MonotonicTime> silent_since_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_
