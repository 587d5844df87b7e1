// Coordinates `quadraft compact` over all members. The node that gets the command asks every member
// to check that it can take part, collects a fence for each group from its leader, and then polls
// the members until each has compacted its own disk up to those fences (local_compaction.h).
//
//   proto::CompactionReport begun = compaction.Start({.erase = true});
//   StatusOr<proto::CompactionReport> later = co_await compaction.Report();  // On any member.
//
// An erasure counts only if no member received a snapshot or a replica while it ran, and the
// members stayed the same. Otherwise a node that had finished might have been sent old versions by
// one that had not, and the erasure begins again.
//
// An erasure first takes a timestamp, and waits until the named feeds have acknowledged their
// changes up to it. The replicas keep the later versions, so current consumers of the feed go on.
//
// Nothing of this is stored. A restart of a node fails the compaction, and a new compaction
// replaces one that is running.
#ifndef QUADRAFT_NODE_CLUSTER_COMPACTION_H_
#define QUADRAFT_NODE_CLUSTER_COMPACTION_H_

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/proto/compaction.pb.h"
#include "node/base/rpc.h"
#include "node/base/service.h"
#include "node/cluster/local_compaction.h"

namespace quadraft::node {

struct CompactionOptions {
  bool erase = false;
  // How long a query, a backup, a transaction or a lagging replica may hold up a node.
  Duration blocked_timeout = seconds(60);
  // An erasure then does not wait for feeds and sagas that still need the data.
  bool force = false;
};

class Compaction {
 public:
  static constexpr uint32_t kAttemptsMax = 3;
  // A member that does not answer for this long fails the compaction.
  static constexpr Duration kSilenceMax = seconds(10);

  // Removes the terms that the cluster has copied into its metadata, as far as this node has
  // applied it. Returns true if there were any. An attempt calls it before it takes its timestamp,
  // and then with a `blocked_timeout` of zero both before and after the replicas erase.
  using RedactMetadata = std::function<Task<StatusOr<bool>>(const ErasureRequest&)>;

  Compaction(const LocalCompaction::Parts& parts, RpcEndpoint& rpc, RedactMetadata redact);

  // `await_feeds` returns the timestamp up to which an erasure gives up versions, or zero for all.
  using AwaitFeeds = std::function<Task<StatusOr<Timestamp>>(ErasureRequest)>;
  void AwaitFeedsWith(AwaitFeeds await_feeds) { await_feeds_ = std::move(await_feeds); }

  // The coordinator of an erasure calls `begins` before its first attempt, and `succeeded` before
  // it reports that it is done. An error of either fails the erasure.
  struct ErasureObserver {
    std::function<Task<Status>()> begins, succeeded;
  };
  void ObserveErasures(ErasureObserver observer) { observer_ = std::move(observer); }

  proto::CompactionReport Start(const CompactionOptions& options);
  // Returns the state of the last compaction that this node took part in, from its coordinator.
  Task<StatusOr<proto::CompactionReport>> Report();

  const LocalCompaction& local() const { return local_; }

 private:
  void Serve(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply);
  Task<void> Coordinate(CompactionOptions options);
  Task<Status> AttemptUntilOneCounts(const CompactionOptions& options);
  // Returns false if the attempt does not count.
  Task<StatusOr<bool>> Attempt(const CompactionOptions& options);
  Task<StatusOr<Timestamp>> PrepareErasure(const CompactionOptions& options,
                                           ReportLoss report_loss);
  Task<StatusOr<Timestamp>> PrepareErasureElsewhere(const CompactionOptions& options,
                                                    ReportLoss report_loss);
  Task<void> PrepareForWitness(CompactionOptions options, RpcEndpoint::Reply reply);
  Task<Status> CollectFences(proto::CompactionRequest* request, Duration timeout);
  // Puts the answers into the report. Returns the first error of a member.
  Task<Status> AskAll(const proto::CompactionRequest& request);
  Task<StatusOr<proto::NodeCompaction>> Ask(NodeId node, const proto::CompactionRequest& request);
  std::vector<NodeId> Members() const;
  uint64_t DrawNumber();

  const LocalCompaction::Parts parts_;
  RpcEndpoint& rpc_;
  const RedactMetadata redact_;
  // This may be null.
  AwaitFeeds await_feeds_;
  // Its functions may be null.
  ErasureObserver observer_;
  LocalCompaction local_;
  // The node that began the last compaction, or zero.
  NodeId coordinator_;
  // The last compaction that this node coordinated.
  proto::CompactionReport report_;
  TaskScope tasks_;
  // This has the preparations on behalf of a witness.
  TaskScope witness_tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_COMPACTION_H_
