// Turns a backup into the folder of the first node of a new cluster. That cluster has the same
// quads, sessions and metadata, and an identity of its own. The folder of `env` must be empty.
//
//   QR_ASSIGN_OR_RETURN(auto restore, Restore::Begin(env, {.id = NodeId{1}}));
//   for (record of the backup, in order) QR_RETURN_IF_ERROR(restore->Add(record));
//   QR_CO_ASSIGN_OR_RETURN(const Restored done, co_await restore->Finish());
//
// Afterwards, `quadraft start --data FOLDER` starts the node. Before Finish, no node would accept
// the folder as its own.
#ifndef QUADRAFT_NODE_BACKUP_RESTORE_H_
#define QUADRAFT_NODE_BACKUP_RESTORE_H_

#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/cluster/state_kinds.h"
#include "node/shard/storage.h"
#include "store/backup/record.h"

namespace quadraft::node {

struct RestoreOptions {
  NodeId id{1};
  store::KvOptions kv;
  // The last entry, and the latest time, to take from an archived log.
  LogIndex until{std::numeric_limits<uint64_t>::max()};
  int64_t until_unix_ms = std::numeric_limits<int64_t>::max();
  // Whether to stop where entries are missing in the archived log, instead of failing there.
  bool stop_at_gap = false;
  // A backup with any other keyed table is refused with FailedPrecondition.
  store::KeyedTableKinds keyed_tables = store::kProductTables;
  // A program with further features adds their rows.
  StateKinds kinds = {};
};

// What the erasure list and the expiry rules have changed in a restored state.
struct ErasuresApplied {
  // The erasures after the restored moment, and the quads that they have removed.
  uint64_t erasures = 0, erased_quads = 0;
  // The unfinished sagas that named an erased IRI.
  uint64_t cancelled_sagas = 0;
  uint64_t expired_graphs = 0;
  // The erasures before that moment which were repeated, because they concern a copy's name.
  uint64_t earlier_in_copies = 0;
};

struct Restored {
  // The index in the old cluster's log that the restored state corresponds to.
  LogIndex index;
  uint64_t quads = 0;
  Hash128 digest;
  // The new cluster's id.
  std::string cluster;
  // True if the archived log ended before the requested point.
  bool log_ended = false;
  // If the log ended early, this is the last time that it contains. It is zero if no log was read.
  int64_t last_time_ms = 0;
  // The first archived entry behind the gap at which the restore stopped, or zero without a gap.
  LogIndex behind_gap;
  // True if there are users or tokens, but the cluster's settings leave `auth` to each node.
  bool needs_auth_flag = false;
  ErasuresApplied erasures = {};
  // True if the cluster's settings turn encryption on, so that every node needs a master key.
  bool needs_master_key = false;
};

class Restore {
 public:
  static StatusOr<std::unique_ptr<Restore>> Begin(Env& env, const RestoreOptions& options);

  // Takes any records of the first backup in advance, because its metadata follows its quads. If
  // they say that the cluster was finalized, the quads are stored in the formats that it allowed.
  // Like Result and Finish, it returns FailedPrecondition if this program lacks those formats.
  Status Preview(const store::BackupRecord& record);
  // Returns DataLoss if the backup is damaged or records are missing before this one. Returns
  // FailedPrecondition if the archived log cannot tell what was committed at `until_unix_ms`.
  Status Add(const store::BackupRecord& record);
  // Returns true once the entries up to the requested point are applied, so that no more are
  // needed.
  bool reached() const { return reached_; }
  Task<StatusOr<Restored>> Finish();
  // Describes what was restored, with an id for the new cluster. It is for callers that go on with
  // the state instead of this folder (reshard.h).
  StatusOr<Restored> Result() const;

  // These two change the restored state, as erasures need (node/restore/restore_erasures.h). Each
  // raises its index. Write applies the payload of a log entry, and returns that entry's error.
  Status Write(std::string payload);
  // Replaces the side tables, and raises the index to at least `index`.
  Status ReplaceTables(const store::SideTables& tables, LogIndex index);

  const store::GraphState& state() const { return storage_->state(kGroup); }

 private:
  static constexpr GroupId kGroup = meta::MetaData::kFirstGroup;

  explicit Restore(Env& env, const RestoreOptions& options) : env_(env), options_(options) {}
  Status AddChunk(std::string_view chunk);
  Status AddEntry(const store::BackupEntry& entry);
  Status AddTime(const store::BackupTime& time);
  Status Apply(const raft::Entry& entry);
  // Raises the applied index without changing anything else.
  Status SkipTo(LogIndex index);
  // Gives the state the new cluster's only member and its id.
  Status MakeOwn(const std::string& cluster);

  Env& env_;
  const RestoreOptions options_;
  std::unique_ptr<Storage> storage_;
  // The writer of the current stream.
  std::unique_ptr<replica::SnapshotWriter> writer_;
  // True if the stream has the same index as the state, because nothing was written between two
  // backups.
  bool nothing_new_ = false;
  // True once some stream was complete.
  bool whole_ = false;
  // These entries wait until a time record shows that they belong to the restore.
  std::vector<raft::Entry> waiting_;
  // The pieces of a long proposal so far.
  std::string pieces_;
  // The term of those pieces. All pieces of a proposal have the same term.
  RaftTerm pieces_term_;
  LogIndex last_entry_;
  LogIndex behind_gap_;
  // True if the archive was not running before the waiting entries.
  bool interrupted_ = false;
  bool reached_ = false;
  int64_t last_time_ms_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_RESTORE_H_
