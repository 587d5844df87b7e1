// Runs this site's rounds with the peers that it has joined, on request and by their timers. The
// joining site makes all requests, for a pull as for a push, so it can be behind a firewall.
//
// The leader of the system group runs the timed rounds. Nothing relies on that, because any number
// of nodes may drive rounds at once.
#ifndef QUADRAFT_NODE_MERGE_PEERS_H_
#define QUADRAFT_NODE_MERGE_PEERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/fifo_lock.h"
#include "node/cluster/leader_job.h"
#include "node/merge/round.h"

namespace quadraft::node::merging {

struct RoundReport {
  std::string graph, peer;
  bool pushes = false, pull_only = false;
  RoundCounts counts = {};
  uint64_t bytes = 0;
  Duration took = {};
  // This site's timestamp in the round.
  Timestamp own_at = {};
  Status status = {};
  bool unreachable = false;
};

class Peers {
 public:
  // The jobs begin this late, so that the command which has caused their work can do and report it.
  // They also look this often whether a restore has ended.
  static constexpr Duration kTick = milliseconds(100);
  // After a failure, the next timed round or step of settling waits at least this long.
  static constexpr Duration kRetryPause = seconds(1);

  Peers(const FeatureContext& context, Site& site, Lifecycle& lifecycle, Meetings& meetings);

  // Pulls from the peer, and then pushes unless `peer` is only for pulling or the pull has failed.
  Task<std::vector<RoundReport>> Sync(GraphPtr graph, proto::MergePeer peer);
  // Drops what this node keeps for peers that the site no longer has.
  void ForgetFormerPeers();
  // Drops the subjects that this node remembers of earlier rounds.
  void ForgetHints();

  uint64_t rounds() const { return rounds_; }
  uint64_t failed_rounds() const { return failed_rounds_; }

 private:
  // What this node keeps for one graph and peer.
  struct Link {
    explicit Link(Executor& executor) : lock(executor) {}
    FifoLock lock;
    // The hint is that of a pull between the sites with these names.
    std::optional<Hint> hint;
    std::pair<merge::SiteName, merge::SiteName> sites;
  };
  using LinkPtr = std::shared_ptr<Link>;

  LinkPtr LinkOf(const std::string& graph, const std::string& url);
  Task<void> RunRound(const GraphPtr& graph, Link& link, Endpoint& own, Endpoint& peer,
                      RoundReport* report);
  Task<void> Note(GraphPtr graph, merge::SiteName peer, const std::vector<RoundReport>& reports);
  void Audit(const MergeableGraph& graph, const RoundReport& report);
  Task<StatusOr<Duration>> SyncByTimer(JobRun& run);
  Task<StatusOr<Duration>> Settle(JobRun& run);

  const FeatureContext& context_;
  Site& site_;
  Lifecycle& lifecycle_;
  Meetings& meetings_;
  std::map<std::pair<std::string, std::string>, LinkPtr> links_;
  uint64_t rounds_ = 0, failed_rounds_ = 0;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_PEERS_H_
