// Reads the shards that lie on other nodes, each from any of its replicas (shard_read_service.h).
//
//   const auto reading = remote.Begin(at, read_set, positions);
//   dataset.shards = remote.SourceOf(reading, std::move(local_views), at);
//
// All requests of a reading carry one timestamp, so a replica that dies or loses the shard is
// replaced by another that serves the same quads. A reading also keeps the shards' ranges as they
// were when it began. After a split or a merge, a node that has all buckets of such a range serves
// it from the new shards, so each bucket is still read once. Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_REMOTE_SHARDS_H_
#define QUADRAFT_NODE_TXN_REMOTE_SHARDS_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "node/txn/shard_read_service.h"
#include "sparql/gather/shard_source.h"

namespace quadraft::node {

struct ReadMoment;

// What key indexes have said at the timestamp of a snapshot.
struct KeyLocations {
  // The buckets are those of the partitioner of this generation.
  uint64_t generation = 0;
  sparql::LocatedKeys buckets;
};

class RemoteShards {
 public:
  // The time that a replica gets for the first attempt of a request. It doubles with each timeout,
  // because a busy node is slow, too.
  static constexpr Duration kFirstAttemptTimeout = seconds(1);
  // No further attempt begins after this time.
  static constexpr Duration kRetryTimeout = seconds(5);
  // The pause after every replica has been tried.
  static constexpr Duration kRetryDelay = milliseconds(20);
  // A node that has not answered is asked last for this long, and then until it answers a probe.
  static constexpr Duration kAvoidedFor = seconds(3);
  // How often ended readings are released, and how often the others are renewed.
  static constexpr Duration kReleaseInterval = milliseconds(100), kRenewInterval = seconds(3);

  // One reader's snapshot. The replicas keep its views while any pointer to it exists, and the last
  // pointer may be dropped on any thread.
  struct RemoteRead;
  using RemoteReadPtr = std::shared_ptr<RemoteRead>;
  // These are the names of release 3195bf9c.
  using Reading = RemoteRead;
  using ReadingPtr = RemoteReadPtr;

  // Tables starts over at most this often because shards split or merge.
  static constexpr int kSessionsAttemptsMax = 16;

  // The references must outlive this object, and `tasks` must be destroyed before it.
  RemoteShards(Env& env, NodeId self, Shards& shards, Transactions& transactions, RpcEndpoint& rpc,
               TaskScope& tasks);

  void SetSignatures(ReadSignatures signatures) { signatures_ = std::move(signatures); }
  const ReadSignatures& signatures() const { return signatures_; }

  // Begins a reading of what `read_set` matches. At timestamp zero, each replica serves what it
  // has. The reading has one part for each of `positions`, which ascend from zero. A part reaches
  // up to the next position, and must be a single shard if it is read.
  RemoteReadPtr Begin(Timestamp at, const std::vector<txn::ReadPattern>& read_set,
                      const std::vector<size_t>& positions);

  // What a reading may differ in.
  struct ReadOptions {
    // No other timestamp would do, so replicas that no longer keep it give HistoryGone (changes.h).
    bool past = false;
    // The replicas are likely to have the timestamp closed, so the leader is not preferred.
    bool stale = false;
    // A reading without a timestamp reports here what it has seen.
    std::shared_ptr<ReadMoment> moment = nullptr;
    std::shared_ptr<const KeyLocations> located = nullptr;
  };
  static void SetOptions(RemoteRead& reading, ReadOptions options);
  // Returns the highest timestamp that the replicas of some shard have refused as too old.
  Timestamp refused_as_old() const { return refused_as_old_; }

  // Has every replica of the shard close `at`, so that each can serve it without the leader.
  // Returns true if any did.
  Task<bool> CloseOnReplicas(ShardRef shard, Timestamp at);

  // Opens the shards at once, and returns the sum of their summaries. Returns Unavailable if one of
  // them is split or merged first.
  Task<StatusOr<ShardSummary>> OpenAll(RemoteReadPtr reading, std::vector<ShardRef> shards);

  // Returns the quads of `shards` that match `patterns`, with one request to each node of a cover.
  // Returns nullopt if a node has too many (ShardReadService::kCopiedQuadsMax), or does not answer
  // within `timeout`. It tries no other replica, and leaves nothing open. It adds the size of
  // what it has exchanged with other nodes to *moved_bytes, even if it returns nullopt.
  Task<std::optional<std::vector<rdf::Quad>>> CopyQuads(
      const std::vector<ShardRef>& shards, const std::vector<txn::ReadPattern>& patterns,
      Timestamp at, Duration timeout, uint64_t* moved_bytes);

  // An older program evaluates some expressions differently, so the reader accepts only its quads
  // and never its rows. Until the upgrade is finalized, a reader therefore opens its shards first,
  // and plans without fragments if such a program has answered.
  bool may_have_older_replicas() const;
  static bool HasOlderReplica(const RemoteRead& reading);

  // `local` has one element for each part of the reading, which has no view if the part is
  // read through `reading`. The reading and its fragments end with the source.
  std::shared_ptr<sparql::ShardSource> SourceOf(RemoteReadPtr reading, std::vector<ShardView> local,
                                                Timestamp written);

  // Returns the answer that the session of `update` has for it, once every transaction that may
  // have committed at or below `at` is decided in the session's home shard. That may be local.
  Task<StatusOr<std::optional<txn::SessionResult>>> KnownAnswer(txn::SessionCommand update,
                                                                Timestamp at);

  // Returns the side tables of all shards that a backup holds, with at least the writes up to `at`.
  Task<StatusOr<store::SideTables>> Tables(Timestamp at);
  // Returns only the sessions among them.
  Task<StatusOr<txn::SessionTable>> Sessions(Timestamp at);

  // Returns one of the nearest among `nodes` that are not known to fail, or nullopt. For a `key`
  // other than zero, all nodes of a region make the same choice (rendezvous hashing).
  std::optional<NodeId> ChooseHealthy(std::vector<NodeId> nodes, uint64_t key);
  // Asks a node that has not answered last, until it answers a probe.
  void Avoid(NodeId node) { avoided_until_[node] = env_.clock().Now() + kAvoidedFor; }

  ShardReadService& service() { return service_; }

 private:
  class Source;
  // What this node has to release and to renew for one reading.
  struct Lease {
    std::weak_ptr<RemoteRead> reading;
    std::set<NodeId> nodes;
    MonotonicTime renewed;
    // The replicas drop the reading by themselves (ShardReadService::kBriefIdleMax).
    bool brief = false;
  };
  using Answer = StatusOr<proto::ShardReadAnswer>;

  // A shard as a reading knows it.
  struct Addressee {
    ShardRef ref;
    BucketRange buckets;
    static Addressee Of(const Shards::Part& part) { return {part.ref(), part.buckets}; }
  };
  // Names the shard in a request, with its quiet mark for `at`.
  void Address(const Addressee& to, Timestamp at, proto::ShardRead* read) const;

  // Returns Unavailable if no replica answered.
  Task<Answer> Ask(RemoteReadPtr reading, Addressee to, proto::ShardRead read);
  // Decides after a round in which no replica has answered. Returns the error of the read, or OK if
  // it is to go on. It has been without progress since `begun`.
  struct ReplicaFailures;
  Status CheckMayRetry(const RemoteRead& reading, ShardId shard, const ReplicaFailures& failed,
                       const Status& last, MonotonicTime begun);
  Task<Answer> AskNode(NodeId node, proto::ShardRead read, Duration timeout);
  // Returns the answer of a replica, or an error if the reader must not see it.
  Answer Accept(const RemoteRead& reading, Answer answer) const;
  std::vector<NodeId> ReplicasToAsk(const RemoteRead& reading, const Addressee& to) const;
  // Returns those of them that are not known to fail, or none if the shard has no majority.
  std::vector<NodeId> HealthyReplicas(const RemoteRead& reading, const Addressee& to);
  // Drops the nodes that are farther away than the first one.
  void KeepNearest(std::vector<NodeId>* nodes) const;
  struct Copy;
  Task<void> CopyFrom(NodeId node, proto::ShardRead read, Duration timeout,
                      std::shared_ptr<Copy> copy);
  void ProbeIfAvoided(NodeId node);
  Task<void> Probe(NodeId node);
  const placement::Locality& LocalityOf(NodeId node) const;
  // Returns 0 for a node of this zone, 1 for another of this region, and otherwise 2.
  int DistanceTo(NodeId node) const;
  // Grows with the questions that the node has not answered yet, and ignores small differences.
  size_t BacklogOf(NodeId node) const;
  void PreferNearAndIdle(std::span<NodeId> nodes) const;
  Task<Status> AddSessions(Addressee of, Timestamp at, txn::SessionTable* all);
  Task<Status> AddKeyedRows(Addressee of, Timestamp at, store::SideTables* all);
  void NoteUse(const RemoteReadPtr& reading, NodeId node);
  Task<void> Deliver(RemoteReadPtr reading, Addressee to, proto::ShardRead read,
                     absl::AnyInvocable<void(Answer)> done);
  Task<void> DeliverToSite(RemoteReadPtr reading, NodeId node, proto::ShardRead read,
                           sparql::ShardSource::Done done);
  Task<void> KeepLeases();

  Env& env_;
  const NodeId self_;
  Shards& shards_;
  const Transactions& transactions_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  Random& random_;
  ReadSignatures signatures_;
  ShardReadService service_;
  std::map<uint64_t, Lease> leases_;
  // The nodes that are asked last, with the earliest times of their next probes.
  std::map<NodeId, MonotonicTime> avoided_until_;
  // The number of this node's questions that each node has not answered yet, unless it is zero.
  std::map<NodeId, size_t> open_questions_;
  Timestamp refused_as_old_;
  // KeepLeases is running.
  bool keeps_leases_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_REMOTE_SHARDS_H_
