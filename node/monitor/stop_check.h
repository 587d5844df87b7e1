// Decides whether a node can stop without costing any group its majority, for GET /stopz.
//
//   const Status safe = co_await stop_check.Check(NodeId{2});
//
// Each answer rests on a survey that began after the question, so a node that stopped a moment ago
// counts. The path needs no login, so its cost is bounded: one survey runs at a time and serves all
// questions that waited for it, and it asks only the voters of the groups concerned, unless one of
// them knows of a broken link.
#ifndef QUADRAFT_NODE_MONITOR_STOP_CHECK_H_
#define QUADRAFT_NODE_MONITOR_STOP_CHECK_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "node/base/signal.h"
#include "node/monitor/health_survey.h"

namespace quadraft::node {

class Keys;

class StopCheck {
 public:
  // The next survey waits this long for each call of the last one. Clients therefore cause at most
  // 100 calls a second.
  static constexpr Duration kPauseForEachNode = milliseconds(10);
  // Further questions are refused while so many wait.
  static constexpr size_t kQuestionsMax = 256;

  // Both must outlive this object.
  StopCheck(const WatchedParts& parts, HealthSurvey& survey) : parts_(parts), survey_(survey) {}

  // From now on, a node whose master key fails cannot stop, because it would not start again.
  void Consult(Keys& keys) { keys_ = &keys; }

  // Returns OK if every group in which `node` votes has a majority of other voters that are live
  // and have caught up, and no majority depends on it as a relay. Returns FailedPrecondition, with
  // a line for each obstacle, if not. Returns Unavailable if this node cannot tell.
  Task<Status> Check(NodeId node);

 private:
  struct Batch {
    explicit Batch(Env& env) : ended(env) {}
    raft::NodeSet subjects;
    size_t questions = 0;
    // These three are set when `ended` is notified.
    std::vector<KnownGroup> groups;
    HealthFacts facts;
    std::map<NodeId, std::string> failing_keys;
    Signal ended;
  };

  Task<void> RunBatches();
  raft::NodeSet NodesToAsk(const Batch& batch) const;
  Status Judge(NodeId node, const Batch& batch) const;

  const WatchedParts& parts_;
  HealthSurvey& survey_;
  Keys* keys_ = nullptr;
  // The questions that wait for the next survey, or null if there are none.
  std::shared_ptr<Batch> next_;
  bool running_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_STOP_CHECK_H_
