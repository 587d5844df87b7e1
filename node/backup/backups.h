// What `quadraft backup` reads from a node (store/backup/record.h): the state at one moment, and the log as it grows.
//
//   GET /backup                          everything, or with ?base=HEX&cluster=ID what has changed since what the client has
//   GET /backup/log?from=INDEX           committed entries from there on, until the client goes
//
// Neither has a deadline: a client may take as long as it likes, as long as it goes on reading. The state is read off the loop, and slowly
// while others want something of this node.
#ifndef QUADRAFT_NODE_BACKUP_BACKUPS_H_
#define QUADRAFT_NODE_BACKUP_BACKUPS_H_

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/shard/shards.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {

struct BackupRequest {
  std::string base, cluster;
  LogIndex from{1};
};
// Of a query string. InvalidArgument says which parameter and why.
StatusOr<BackupRequest> DecodeBackupRequest(std::string_view query);

class Backups {
 public:
  static constexpr size_t kRunningMax = 8;
  static constexpr Duration kBarrierTimeout = seconds(30);

  // While others are served the state is read for a tenth of the time.
  static constexpr int kPausesPerReading = 9;
  static constexpr Duration kPauseMax = seconds(1);

  // `chunk_bytes`: that are read and sent together. `requests`: how many there have been.
  Backups(Env& env, Shards& shards, const replica::ReplicaHost& replicas, ReadSnapshots& snapshots,
          size_t chunk_bytes, std::function<uint64_t()> requests)
      : env_(env),
        shards_(shards),
        replicas_(replicas),
        snapshots_(snapshots),
        chunk_bytes_(chunk_bytes),
        requests_(std::move(requests)) {}

  // `base`: of the client's last backup, which `cluster` was the cluster of; empty: it has none. Always answers.
  Task<void> SendState(std::string base, std::string cluster, std::string accept,
                       http::ResponseWriter writer);
  Task<void> SendLog(LogIndex from, std::string accept, http::ResponseWriter writer);
  // One backup, or archive of the log, that a client reads from this node.
  struct Sending {
    bool log = false;  // The log; else the state.
    MonotonicTime since;
    uint64_t bytes = 0;  // Handed to the connection so far.
    double share = 0;    // An estimate of how much of the state was sent. Zero: not known.
  };
  const std::list<const Sending*>& sending() const { return sending_; }  // Oldest first.
  size_t running() const { return sending_.size(); }
  // Which cluster's backups these are; empty: older programs may still have to read the log, and there is no number yet.
  std::string ClusterId() const;

 private:
  using Reader = std::shared_ptr<replica::SnapshotReader>;
  // What this node has done for others: clients, and the leader.
  uint64_t Work() const { return requests_() + shards_.system().state().applied_index().value(); }
  Task<StatusOr<Reader>> Open(std::string base, std::string cluster);
  Status CheckLog(LogIndex from) const;
  // Entries from *next on, and the time; empty: there is nothing new.
  std::string NewEntries(LogIndex* next) const;

  Env& env_;
  Shards& shards_;
  const replica::ReplicaHost& replicas_;
  ReadSnapshots& snapshots_;
  const size_t chunk_bytes_;
  const std::function<uint64_t()> requests_;
  std::list<const Sending*> sending_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_BACKUPS_H_
