// What every member of the cluster says of itself, for whoever looks at one node: /cluster and /tasks.
//
//   tasks.Spawn(view.Serve(std::move(request), std::move(writer)));
//
// All are asked at once, and nobody has to agree with anybody: so it works without a quorum, and a dead node costs kAskTimeout. However many
// look, there is one round of questions at a time, and its answers serve everybody for kSharedFor.
//
// Something new that a node says of itself: a field of proto::NodeReport, filled in by Report and shown by AppendReport (cluster_view.cc).
// Loop only.
#ifndef QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_
#define QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/task.h"
#include "core/proto/rpc.pb.h"
#include "net/http/server.h"
#include "node/base/signal.h"
#include "node/monitor/watched_parts.h"

namespace quadraft::node {

class ClusterView {
 public:
  static constexpr Duration kAskTimeout = seconds(1);
  static constexpr Duration kSharedFor = milliseconds(500);

  explicit ClusterView(WatchedParts parts);

  // GET /cluster and GET /tasks.
  Task<void> Serve(http::Request request, http::ResponseWriter writer);

 private:
  struct Answer {
    bool answers = false;
    std::optional<proto::NodeReport> report;  // Nodes of an older program answer without one.
    std::string error;                        // Of a node that does not answer.
  };
  struct Round {
    size_t open = 0;  // Questions without an answer.
    MonotonicTime begun, ended;
    std::map<NodeId, Answer> answers;  // Of the members and this node.
  };
  using RoundPtr = std::shared_ptr<Round>;

  proto::NodeReport Report() const;
  Task<RoundPtr> Look();
  void Ask();
  void OnAnswer(const RoundPtr& round, NodeId from, StatusOr<std::string> answer);
  void End(const RoundPtr& round);
  std::string Silence(NodeId node, const RoundPtr& round);

  std::string ClusterJson(const Round& round, bool reads_all) const;
  std::string TasksJson(const Round& round) const;

  const WatchedParts parts_;
  RoundPtr last_;  // Null: none has ended yet.
  bool asking_ = false;
  Signal ended_;
  std::map<NodeId, MonotonicTime>
      silent_since_;  // The first question that each left open since its last answer.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_CLUSTER_VIEW_H_
