// A backup becomes the folder of a node: the first of a new cluster, with the same quads, sessions and records, and an identity of its own.
//
//   QR_ASSIGN_OR_RETURN(auto restore, Restore::Begin(env, {.id = NodeId{1}}));       // The folder of `env` is empty.
//   for (record of the backup, in order) QR_RETURN_IF_ERROR(restore->Add(record));
//   QR_CO_ASSIGN_OR_RETURN(const Restored done, co_await restore->Finish());        // Then `quadraft start --data FOLDER` goes on.
//
// Until Finish the folder is nothing that a node would start with as its own.
#ifndef QUADRAFT_NODE_BACKUP_RESTORE_H_
#define QUADRAFT_NODE_BACKUP_RESTORE_H_

#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/shard/storage.h"
#include "store/backup/record.h"

namespace quadraft::node {

struct RestoreOptions {
  NodeId id{1};
  store::KvOptions kv;
  // The last entry, and the last moment, that is taken from an archived log.
  LogIndex until{std::numeric_limits<uint64_t>::max()};
  int64_t until_unix_ms = std::numeric_limits<int64_t>::max();
  // Whether to stop where entries are missing in the archived log, instead of failing there.
  bool stop_at_gap = false;
};

struct Restored {
  LogIndex index;  // Of the old cluster's log: the state is that of this moment.
  uint64_t quads = 0;
  Hash128 digest;
  std::string cluster;       // The new one's number.
  bool log_ended = false;    // Before the moment that was wanted;
  int64_t last_time_ms = 0;  // then this is the last one that it knows. Zero: no log was read.
  // The first archived entry behind the gap at which the restore stopped, or zero without a gap.
  LogIndex behind_gap;
};

class Restore {
 public:
  static StatusOr<std::unique_ptr<Restore>> Begin(Env& env, const RestoreOptions& options);

  // DataLoss: the backup is damaged, or records are missing before this one.
  // FailedPrecondition: the archived log cannot tell what was committed at `until_unix_ms`.
  Status Add(const store::BackupRecord& record);
  // Entries are applied up to here, and there is no use for more.
  bool reached() const { return reached_; }
  Task<StatusOr<Restored>> Finish();
  // What has come, and a number for its new cluster: for who goes on with the state instead of this folder (distribute.h).
  StatusOr<Restored> Result() const;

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
  // The new cluster's own: its one member, and its number.
  Status MakeOwn(const std::string& cluster);

  Env& env_;
  const RestoreOptions options_;
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<replica::SnapshotWriter> writer_;  // Of the stream at hand.
  bool nothing_new_ =
      false;  // The stream is of the index that the state has: nobody wrote between two backups.
  bool whole_ = false;                // Some stream was.
  std::vector<raft::Entry> waiting_;  // Until a time says that they belong to it.
  std::string pieces_;                // Of a long proposal,
  RaftTerm pieces_term_;              // which is of one term.
  LogIndex last_entry_;
  LogIndex behind_gap_;
  bool interrupted_ = false;  // The archive was not running before the waiting entries.
  bool reached_ = false;
  int64_t last_time_ms_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_RESTORE_H_
