// Graphs with a time to live. Any node sets a rule, and the leader of the system group carries it
// out.
//
// One wrong clock must not delete data. So both steps ask the voters of the system group for their
// wall clocks. A rule counts from a time that the clocks of a majority have not passed, and is due
// once the clocks of a majority have reached its end. The transaction that drops the graph reads
// the rule, so it cannot follow a change or a cancellation.
//
// The rules are quads, and the leader learns of a change from kExpiryRecord. A writer changes that
// record before its commit and again after it. In case it dies in between, the leader reads the
// rules once more when that commit can no longer be running.
#ifndef QUADRAFT_NODE_PRIVACY_EXPIRY_H_
#define QUADRAFT_NODE_PRIVACY_EXPIRY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/privacy/eraser.h"
#include "node/privacy/privacy_store.h"

namespace quadraft::node {

class Expiry {
 public:
  static constexpr Duration kLifetimeMax = seconds(int64_t{100} * 366 * 24 * 60 * 60);
  static constexpr Duration kClockTimeout = seconds(2);
  // While there are rules, the leader compares the clocks at least this often.
  static constexpr Duration kLookInterval = seconds(300);
  // The leader waits at most this long after a failure.
  static constexpr Duration kRetryPause = seconds(10);
  // The erasure of a graph waits only briefly for sagas, because other graphs may be due.
  static constexpr Duration kSagaWait = milliseconds(500);
  // A compaction rewrites every node's store, so one leader begins at most one in this time.
  static constexpr Duration kCompactionInterval = seconds(3600);
  static constexpr Duration kSettleTime = 2 * PrivacyStore::kCommitTimeout;

  Expiry(PrivacyStore& store, Eraser& eraser);

  // Sets or replaces the rule of a graph, whose IRI the caller has checked. `dataset` is an id.
  Task<StatusOr<ExpiryRule>> Set(std::string dataset, std::string graph, Duration lifetime,
                                 bool erase);
  // Returns NotFound if the graph has no rule.
  Task<Status> Cancel(std::string dataset, std::string graph);
  Task<StatusOr<std::vector<ExpiryRule>>> List(std::string dataset);

  // Makes the leader read the rules again, and look for erasures that wait for a compaction.
  Task<Status> Announce();
  // The service calls this at the start, and whenever the records have changed.
  void Review();

  // These count the graphs that this node has dropped, and those that it fails to drop now.
  uint64_t expired() const { return expired_; }
  uint64_t overdue() const { return job_.Find() != nullptr ? overdue_ : 0; }

 private:
  // The clocks of a majority have reached the first, and those of a majority have not passed the
  // second.
  struct AgreedTime {
    WallTime reached, not_passed;
  };
  // What the leader knows of the rules during one term.
  struct Watch {
    std::string announced;
    // The rules must be read now, or at that time.
    bool stale = false;
    std::optional<MonotonicTime> reread_at;
    // These are the kExpiryRulesMax earliest rules of all datasets.
    std::vector<ExpiryRule> rules;
  };

  Task<StatusOr<AgreedTime>> AskClocks();
  Task<Status> Replace(txn::ReadPattern old, std::optional<ExpiryRule> rule);
  Task<Status> TryReplace(const txn::ReadPattern& old, const std::optional<ExpiryRule>& rule);

  // Returns how long the leader may wait.
  Task<StatusOr<Duration>> Look(JobRun& run);
  Task<Status> ReadRules(Watch& watch);
  Task<StatusOr<Timestamp>> Drop(const ExpiryRule& rule, bool ends_rule);
  Task<Status> Expire(ExpiryRule rule);
  Task<void> CompactIfWanted();

  PrivacyStore& store_;
  Eraser& eraser_;
  LeaderJob& job_;
  // The value of kExpiryRecord, which is empty if the cluster has never had a rule.
  std::string announced_;
  // The traces of an expired graph, or of another site's erasure, wait for a compaction, which may
  // begin from that time on.
  bool wants_compaction_ = false;
  MonotonicTime compact_from_;
  // Another site's erasure has left traces, and the settings allow no compaction for it.
  bool awaits_consent_ = false;
  uint64_t expired_ = 0, overdue_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_EXPIRY_H_
