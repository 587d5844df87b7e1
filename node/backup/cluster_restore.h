// The steps with which `quadraft backup restore --into` fills a running, empty elastic cluster.
// Any node takes any step, and each step may be repeated. The client takes them in this order:
//
// 1. Begin marks the cluster (node/shard/restore_mark.h), which then serves no data.
// 2. The quads are written as ordinary updates of one shard, each after CheckTakesQuads.
// 3. Verify compares the cluster's count and digest with the backup's. No quad is taken afterwards.
// 4. ImportSessions brings each session to its home shard. An outcome must never describe data that
//    the cluster lacks, so this comes after Verify, and the restore can no longer be cancelled.
//    The rows of keyed tables reach their shards in the same step.
// 5. Finish writes the accounts and the other records, and removes the mark. It is a single entry
//    and the last one, because the restored accounts may lock the client out.
//
// All progress is in the mark, so a node keeps nothing. Use this on the event loop only.
#ifndef QUADRAFT_NODE_BACKUP_CLUSTER_RESTORE_H_
#define QUADRAFT_NODE_BACKUP_CLUSTER_RESTORE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/live_settings.h"
#include "node/shard/leader_call.h"
#include "node/shard/shards.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {

class Changes;
class RangeService;

// Identifies the state that is being restored.
struct RestoredContent {
  // The backup's log index or timestamp.
  uint64_t index = 0;
  uint64_t quads = 0;
  // The digest of the quads, in hexadecimal. Like their number, it includes the internal ones.
  std::string digest;
};

class ClusterRestore {
 public:
  // The time that one step may take.
  static constexpr Duration kStepTimeout = seconds(30);
  // Indexes and session numbers raise the oracle, which must keep room above them.
  static constexpr uint64_t kIndexMax = uint64_t{1} << 56;

  struct Parts {
    Env& env;
    TaskScope& tasks;
    RpcEndpoint& rpc;
    Shards& shards;
    ReadSnapshots& snapshots;
    ClusterMetadata& metadata;
    LiveSettings& settings;
    // Without this, only the quads of users are counted.
    RangeService* ranges = nullptr;
    // This must be set if `ranges` is.
    Changes* changes = nullptr;
  };
  explicit ClusterRestore(Parts parts);
  ClusterRestore(const ClusterRestore&) = delete;
  ClusterRestore& operator=(const ClusterRestore&) = delete;

  // Every step returns FailedPrecondition if the cluster is not elastic, or is not at that step of
  // a restore of `content`. After Unavailable or DeadlineExceeded the caller repeats the step.

  // Shapes leave their version behind when they are dropped. If the cluster has nothing else, this
  // returns those quads, which the caller deletes before Begin.
  Task<StatusOr<std::vector<rdf::Quad>>> LeftoverQuads(RestoredContent content);
  // Returns true if an earlier attempt has passed Verify. Refuses a cluster that has quads, unless
  // they come from an unfinished restore of the same content.
  Task<StatusOr<bool>> Begin(RestoredContent content);
  Task<Status> CheckTakesQuads(RestoredContent content);
  Task<Status> Verify(RestoredContent content);
  // `sessions` is the output of txn::EncodeSessionImport or of store::EncodeTableImport.
  Task<Status> ImportSessions(RestoredContent content, std::string sessions);
  // `records` is the output of txn::EncodeRecordChanges. They replace the cluster's records of the
  // same names. Those that describe the old cluster's nodes are skipped.
  Task<Status> Finish(RestoredContent content, std::string records);
  // Removes the mark of a restore that has not passed Verify, and leaves its quads in place.
  Task<Status> Cancel();

 private:
  enum class Phase : uint8_t { kNone, kLoading, kVerified, kFinished };

  // Reads the mark behind a read barrier. Returns FailedPrecondition if it names other content.
  Task<StatusOr<Phase>> PhaseOf(RestoredContent content);
  Task<Status> Expect(RestoredContent content, Phase expected);
  Task<Status> CheckEmpty();
  Task<StatusOr<std::string>> DescribeInternalState(Timestamp at);
  Task<StatusOr<ReadSnapshot>> ReadDataset();
  Task<StatusOr<store::ContentSum>> WholeContentOf(const ReadSnapshot& snapshot);
  // Returns the change that sets the mark, or removes it, unless it has changed in the meantime.
  txn::RecordChange MarkAs(std::optional<std::string> value) const;
  Task<Status> Change(std::vector<txn::RecordChange> changes);
  // Does what Change does, and in the same entry makes all later timestamps higher than `floor`.
  Task<Status> ChangeAndRaiseTimestamps(std::vector<txn::RecordChange> changes, uint64_t floor);
  bool IsRestored(std::string_view record, std::string_view value) const;
  Task<Status> ImportKeyedRows(std::string body);
  Task<Status> SendImport(ShardRef ref, std::string payload);
  Task<Status> ProposeImport(ShardRef ref, std::string payload);
  Task<void> AnswerImport(std::string request, RpcEndpoint::Reply reply);
  const txn::RecordTable& records() const { return parts_.shards.system().state().records(); }
  MonotonicTime Deadline() const { return parts_.env.clock().Now() + kStepTimeout; }

  const Parts parts_;
  LeaderCalls calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_CLUSTER_RESTORE_H_
