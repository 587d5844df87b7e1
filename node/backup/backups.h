// Serves what `quadraft backup` reads from a node (store/backup/record.h): a snapshot of the state,
// and the log as it grows.
//
// - GET /backup sends everything. With ?base=HEX&cluster=ID, it sends what has changed since the
//   client's last backup.
// - GET /backup/log?from=INDEX sends the committed entries from that index on, until the client
//   disconnects.
// - GET /backup/ranges sends an increment of a stamped cluster (increments.h).
// - GET /backup/times sends the times of such a cluster's timestamps, until the client disconnects.
//
// None has a deadline, so a client may take any time as long as it keeps reading. A worker reads
// the state, and slows down while the node has other work. The state shares the node's bandwidth
// limit with snapshots. A node of an elastic cluster gathers the shards that it does not hold.
#ifndef QUADRAFT_NODE_BACKUP_BACKUPS_H_
#define QUADRAFT_NODE_BACKUP_BACKUPS_H_

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/cluster/state_kinds.h"
#include "node/shard/shards.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {

class BackupSource;
class Increments;
class RangeService;
class RemoteShards;

struct BackupRequest {
  std::string base, cluster;
  LogIndex from{1};
  // These three are those of Increments::Request.
  Timestamp since, until;
  uint32_t bucket = 0;
};
// Decodes a query string. InvalidArgument says which parameter is wrong, and why.
StatusOr<BackupRequest> DecodeBackupRequest(std::string_view query);

class Backups {
 public:
  static constexpr size_t kRunningMax = 8;
  static constexpr Duration kBarrierTimeout = seconds(30);

  // While the node serves other requests, it reads the state for a tenth of the time.
  static constexpr int kPausesPerReading = 9;
  static constexpr Duration kPauseMax = seconds(1);

  // `chunk_bytes` is how much is read and sent at once. `requests` returns how many requests the
  // node has had.
  Backups(Env& env, Shards& shards, const replica::ReplicaHost& replicas, ReadSnapshots& snapshots,
          size_t chunk_bytes, std::function<uint64_t()> requests)
      : env_(env),
        shards_(shards),
        replicas_(replicas),
        snapshots_(snapshots),
        chunk_bytes_(chunk_bytes),
        requests_(std::move(requests)) {}

  // Both must outlive this object. Without this call there is no bandwidth limit, and only the
  // sessions of the system shard are backed up.
  void Use(RemoteShards& remote_shards, replica::Throttle& throttle) {
    remote_shards_ = &remote_shards;
    throttle_ = &throttle;
  }

  // With this, GET /backup refuses a stamped cluster that has internal quads, which no view shows.
  void Use(RangeService& ranges) { ranges_ = &ranges; }
  void Use(const StateKinds& kinds) { kinds_ = kinds; }
  // Without this call the node sends no increments.
  void Use(std::shared_ptr<Increments> increments) { increments_ = std::move(increments); }
  // Returns Unimplemented unless the cluster is stamped and its upgrade is finalized.
  Status CheckHasIncrements() const;
  // Returns the lowest timestamp whose versions this node's replicas must keep for backups.
  std::optional<Timestamp> HeldFrom() const;

  // Sends the state, and always responds. `base` identifies the client's last backup and `cluster`
  // the cluster that it came from. `base` is empty if the client has no backup. `codings` is the
  // client's Accept-Encoding; the response is compressed if that has zstd.
  Task<void> SendState(std::string base, std::string cluster, std::string accept,
                       http::ResponseWriter writer, std::string codings = {});
  Task<void> SendLog(LogIndex from, std::string accept, http::ResponseWriter writer);
  Task<void> SendRanges(BackupRequest request, std::string accept, http::ResponseWriter writer,
                        std::string codings);
  Task<void> SendTimes(std::string accept, http::ResponseWriter writer);
  // From now on, SendTimes ends its stream, and SendLog ends its own once it has sent all
  // committed entries.
  void EndLogStreams() { ends_log_streams_ = true; }
  // One backup, or archive of the log, that a client reads from this node.
  struct Sending {
    // True for the log or the times, and false for the state.
    bool log = false;
    MonotonicTime since;
    // The bytes that were handed to the connection so far.
    uint64_t bytes = 0;
    // An estimate of the share of the state that was sent, or zero if it is not known.
    double share = 0;
    // The first entry of the log that the client still lacks. It is zero for the state.
    LogIndex next;
    // True if only the times of timestamps are sent.
    bool times = false;
  };
  // A node that is idle keeps its log this long if it may be archived, so that an archiving client
  // can restart, or change to this node, without a gap.
  static constexpr Duration kArchiveRetention = seconds(3600);
  // This is its released name.
  static constexpr Duration kArchivePatience = kArchiveRetention;
  // Implements replica::Options::may_cut_log.
  bool MayCutLog(GroupId group, LogIndex point, Duration waited) const;
  // Returns the running transfers, oldest first.
  const std::list<const Sending*>& sending() const { return sending_; }
  size_t running() const { return sending_.size(); }
  // Returns the id of the cluster that the backups belong to. It is empty while older programs may
  // still have to read the log, because the cluster has no id until then.
  std::string ClusterId() const;

 private:
  class Place;
  using Source = std::shared_ptr<BackupSource>;
  Status CheckRoom() const;
  // Begins the response with the records `head`, and sends the chunks of `source`. Returns its
  // error, or Cancelled if the client has gone. The caller ends the response.
  Task<Status> SendChunks(std::string head, Source source, bool compresses, Place& place,
                          http::ResponseWriter& writer);
  // Returns a count of the work that this node has done for clients and for the leader.
  uint64_t Work() const;
  Task<StatusOr<Source>> Open(std::string base, std::string cluster);
  Task<StatusOr<Source>> OpenShards(ReadSnapshot snapshot, MonotonicTime deadline);
  Status CheckLog(LogIndex from) const;
  // Returns the entries from `*next` on, with the time. The result is empty if there is nothing
  // new.
  std::string NewEntries(LogIndex* next) const;

  Env& env_;
  Shards& shards_;
  const replica::ReplicaHost& replicas_;
  ReadSnapshots& snapshots_;
  const size_t chunk_bytes_;
  const std::function<uint64_t()> requests_;
  RemoteShards* remote_shards_ = nullptr;
  replica::Throttle* throttle_ = nullptr;
  RangeService* ranges_ = nullptr;
  StateKinds kinds_;
  std::shared_ptr<Increments> increments_;
  std::list<const Sending*> sending_;
  bool ends_log_streams_ = false;
  bool was_asked_ = false;  // A client has asked this node for a backup or for its log.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_BACKUPS_H_
