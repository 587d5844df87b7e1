// Serves the reads of nodes that lack a shard (remote_shards.h) from this node's replicas.
//
// A reading is one reader's snapshot. Its first request for a shard opens a view at the reading's
// timestamp, and the node keeps that view until the reader releases it or falls silent. Any replica
// can open the same view, so a reader that loses one goes on with another. A view outlasts a split
// or a merge of its shard, and can then be opened from the shards that have its buckets.
//
// A request for a copy of a few quads belongs to no reading. The event loop answers it, and keeps
// nothing.
#ifndef QUADRAFT_NODE_TXN_SHARD_READ_SERVICE_H_
#define QUADRAFT_NODE_TXN_SHARD_READ_SERVICE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/proto/rpc.pb.h"
#include "node/base/rpc.h"
#include "node/txn/remote_reads.h"
#include "node/txn/shard_views.h"
#include "node/txn/view_estimates.h"
#include "sparql/engine.h"
#include "sparql/gather/shard_source.h"

namespace quadraft::sparql {
class TermTranslations;
}  // namespace quadraft::sparql

namespace quadraft::node {

// Where clients must log in, nodes sign their reads with the cluster's key, so that an outsider who
// can send messages to a node cannot read its quads.
struct ReadSignatures {
  // Returns the signature of `text`, or "" if the cluster needs none.
  std::function<Task<StatusOr<std::string>>(std::string text, MonotonicTime deadline)> sign;
  std::function<bool(std::string_view text, std::string_view signature)> check;
  // Returns true if this node knows that clients must log in.
  std::function<bool()> required = [] { return false; };
};

// Returns the text that the signature of `read` covers.
std::string SignedTextOf(const proto::ShardRead& read);

class ShardReadService {
 public:
  // How long opening a view may take.
  static constexpr Duration kOpenTimeout = kRemoteReadOpenTimeout;
  // A question that takes longer gets an empty answer, and its sender repeats it while the work
  // goes on. So the sender can tell a long fragment from a dead replica.
  static constexpr Duration kAnswerWaitMax = milliseconds(400);
  // A reading is dropped after one to two of these without a request.
  static constexpr Duration kIdleMax = kRemoteReadIdleMax;
  // In a large cluster, this applies to a reading of named subjects instead. Its reader does not
  // release it, since that would take as many messages as the read itself.
  static constexpr Duration kBriefIdleMax = seconds(1);
  // The most readings that a node keeps. Further ones are sent to another replica.
  static constexpr size_t kReadingsMax = 65'536;
  // One answer holds about this much of a shard's sessions, or of one of its keyed tables.
  static constexpr size_t kSessionPageBytes = 256u << 10;
  // One answer copies at most this many quads, whose terms take at most this many bytes. The event
  // loop spends about as long on them as on the first piece of a local look-up.
  static constexpr size_t kCopiedQuadsMax = 128, kCopiedBytesMax = 32u << 10;

  // The references must outlive this object, and `tasks` must be destroyed before it.
  ShardReadService(Env& env, NodeId self, Shards& shards, Transactions& transactions,
                   RpcEndpoint& rpc, TaskScope& tasks, const ReadSignatures& signatures);

  // Ends the fragments that are running.
  ~ShardReadService();

  // All views of this node over several of its shards share these.
  ViewEstimates& estimates() const { return *estimates_; }

  // Sets what gives each fragment its share of this node's memory, disk and threads.
  void LimitFragments(std::function<sparql::QueryLimits()> limits) { limits_ = std::move(limits); }

  // Sets what sends the requests of the kind JOIN_PAGES, with which a site fetches its inputs.
  using PageFetcher = std::function<void(NodeId, proto::ShardRead, sparql::ShardSource::Done)>;
  void SetPageFetcher(PageFetcher fetch) { fetch_pages_ = std::move(fetch); }

  // Answers a request of node `from`, which may be this one. Unavailable means that another
  // replica, or this one later, may succeed. FailedPrecondition means that this replica no longer
  // keeps the timestamp.
  Task<StatusOr<proto::ShardReadAnswer>> Answer(NodeId from, proto::ShardRead read);

  // Handles a request of the kind RENEW.
  void Renew(NodeId from, const proto::ShardRead& read);

  size_t readings() const { return readings_.size(); }
  // Counts the open shards on which a worker is busy, or a fragment waits to send more rows.
  size_t running_fragments() const;

 private:
  struct OpenShard;
  struct OpeningSite;
  using OpenShardPtr = std::shared_ptr<OpenShard>;
  // The key has the buckets of one shard or of a site. That of the reading's join is empty.
  using OpenShards = std::map<std::vector<BucketRange>, OpenShardPtr>;

  Task<void> Reply(NodeId from, proto::ShardRead read, RpcEndpoint::Reply reply);

  Task<StatusOr<OpenShardPtr>> Open(NodeId from, const proto::ShardRead& read);
  Task<StatusOr<OpenShardPtr>> OpenSite(NodeId from, const proto::ShardRead& read);
  Task<void> OpenPart(NodeId from, proto::ShardRead part, std::shared_ptr<OpeningSite> site,
                      size_t number);
  OpenShardPtr NewSite(NodeId from, const proto::ShardRead& read,
                       const std::vector<OpenShardPtr>& shards);
  // Returns null if the reading does not have these shards open.
  OpenShardPtr Find(RemoteReadKey reading, const std::vector<BucketRange>& key);
  Task<StatusOr<std::string>> AskSite(NodeId from, const proto::ShardRead& read);
  // Returns the marks that `read` or its parts have brought, and else those of this node.
  QuietIndexOf QuietIndexesOf(const proto::ShardRead& read) const;
  Status CheckCurrent(ShardId id, const Shard& shard) const;
  // This is in shard_read_copies.cc.
  Task<Status> CopyQuads(const proto::ShardRead& read, proto::ShardReadAnswer* answer);
  Task<StatusOr<ShardView>> ViewFor(const proto::ShardRead& read, BucketRange buckets);
  Task<StatusOr<std::string>> AskReader(OpenShardPtr open, std::string question);
  Task<void> RunReader(OpenShardPtr open, std::string question);
  // Ends the fragments of a shard or a site that was dropped.
  void Close(OpenShardPtr open);
  Duration SweepInterval() const;
  Status ReadSideTable(const proto::ShardRead& read, proto::ShardReadAnswer* answer) const;

  Env& env_;
  const NodeId self_;
  Shards& shards_;
  Transactions& transactions_;
  TaskScope& tasks_;
  const ReadSignatures& signatures_;
  Random& random_;
  const std::shared_ptr<sparql::TermTranslations> translations_;
  const std::shared_ptr<ViewEstimates> estimates_ = std::make_shared<ViewEstimates>();
  RemoteReads<OpenShards> readings_;
  std::function<sparql::QueryLimits()> limits_;
  PageFetcher fetch_pages_;
  // The number of calls of RunReader that are running.
  size_t busy_readers_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SHARD_READ_SERVICE_H_
