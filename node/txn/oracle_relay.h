// Spares the oracle's leader a request from every node of a large cluster. The N members form about
// sqrt(N) circles, and one node of each circle, its relay, asks the leader for all of them.
//
//   if (const std::optional<NodeId> node = relay.Choose(members))
//     granted = co_await relay.Ask(*node, timeout);  // If this fails, ask the leader.
//
// A relay shares an answer only among the requests that it had received before its own left. So
// every timestamp is still allocated after its caller asked for it (oracle.h).
//
// The nodes of a circle take turns by the wall clock, so that none does more work than the others.
// Any node relays at any time, and clocks that disagree only make the batches smaller. Use this on
// the event loop only.
#ifndef QUADRAFT_NODE_TXN_ORACLE_RELAY_H_
#define QUADRAFT_NODE_TXN_ORACLE_RELAY_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/raft/configuration.h"
#include "node/base/rpc.h"
#include "node/txn/quiet_marks.h"

namespace quadraft::node {

// The answer to a request for a timestamp.
struct TimestampGrant {
  Timestamp at;
  // The system group had committed no further when `at` was allocated. Zero says nothing. Older
  // programs refuse an answer that has this index.
  LogIndex commit;
  // Unless this is zero, the grant holds only if the voters that the asker has named have followed
  // the leader in this term. Only an answer with marks can have one.
  RaftTerm unconfirmed;
  QuietChanges marks;
};
std::string EncodeTimestampGrant(const TimestampGrant& grant);
std::optional<TimestampGrant> DecodeTimestampGrant(std::string_view bytes);

class OracleRelay {
 public:
  // An elastic cluster uses relays from this many members on.
  static constexpr size_t kNodesMin = 50;
  // How long one node is the relay of its circle.
  static constexpr Duration kTurn = milliseconds(10);
  // A relay's requests are this far apart for each circle of the cluster. The leader therefore gets
  // about the same number of requests at any size.
  static constexpr Duration kPausePerCircle = microseconds(125);
  // A relay that has failed is passed over until it answers a probe, which it gets this often.
  static constexpr Duration kProbeInterval = seconds(1);
  // How long a relay waits for the leader, and a probe for the relay.
  static constexpr Duration kTimeout = milliseconds(300);
  // The most requests that wait at a relay. Further ones get ResourceExhausted.
  static constexpr size_t kWaitingMax = 4096;

  struct Upstream {
    // Asks the leader once.
    std::function<Task<StatusOr<Timestamp>>(Duration timeout)> ask;
    // Returns what two nodes must agree on to share a timestamp. A former value never returns.
    std::function<std::string()> epoch;
    // These may be null. One returns TimestampGrant::commit for a timestamp that `ask` has just
    // returned, and the other gets each answer of a relay.
    std::function<LogIndex(Timestamp)> commit_at;
    std::function<void(const TimestampGrant&)> note;
    // This may be null, and returns null while timestamps come without marks. The epoch must say
    // which of the two holds.
    std::function<const QuietTable*()> marks;
  };

  // The references must outlive this object, and `tasks` must be destroyed before it.
  OracleRelay(Env& env, NodeId self, RpcEndpoint& rpc, TaskScope& tasks, Upstream upstream);
  OracleRelay(const OracleRelay&) = delete;
  OracleRelay& operator=(const OracleRelay&) = delete;

  // Returns the present relay of this node's circle, which may be this node. The voters of the
  // system group belong to no circle and get nullopt, unless the group has no learners.
  std::optional<NodeId> Choose(const raft::Configuration& members);

  // Returns an error if the relay or the leader has not answered, or if the epochs differ.
  Task<StatusOr<Timestamp>> Ask(NodeId relay, Duration timeout);

 private:
  struct Request {
    std::string epoch;
    // The timestamp that the asker's marks are as of.
    Timestamp marks_as_of;
    RpcEndpoint::Reply reply;
  };

  const QuietTable* marks() const { return upstream_.marks ? upstream_.marks() : nullptr; }
  void Enqueue(std::string_view request, RpcEndpoint::Reply reply);
  Task<void> ServeWaiting();
  Task<void> Probe(NodeId relay);

  Env& env_;
  const NodeId self_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  const Upstream upstream_;
  std::vector<Request> waiting_;
  // ServeWaiting is running.
  bool serving_ = false;
  // The shortest time between two requests to the leader, as of the last call of Choose.
  Duration pause_ = kPausePerCircle;
  // The relays that have failed, each with the time of its next probe.
  std::map<NodeId, MonotonicTime> failed_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_ORACLE_RELAY_H_
