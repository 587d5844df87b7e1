// Stores the entries of a cluster's log as they are committed. After a restart, or when a node
// ends, it goes on behind what is stored.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_LOG_ARCHIVE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_LOG_ARCHIVE_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/store.h"

namespace quadraft::cli {

class LogArchive {
 public:
  // `say` gets a line for the operator.
  LogArchive(Env& env, BackupStore& store, std::vector<std::string> endpoints,
             std::function<void(const std::string&)> say)
      : env_(env), store_(store), endpoints_(std::move(endpoints)), say_(std::move(say)) {}

  // Ends only when the cluster's log cannot be archived at all.
  Task<void> Run();
  // Whether Run has chosen its first entry, or failed to. A backup that begins from now on leaves
  // no gap before the archive.
  bool has_begun() const { return has_begun_; }
  // Waits, while Run goes on, until everything that the nodes have committed by now is stored.
  // DeadlineExceeded says what is missing.
  Task<Status> Drain(MonotonicTime deadline);

 private:
  Task<Status> Follow();
  Task<Status> Stream(const std::string& source);
  Task<StatusOr<LogIndex>> CommitIndexOf(std::string endpoint);
  Status TakeRecords();
  Task<Status> StorePiece();

  Env& env_;
  BackupStore& store_;
  const std::vector<std::string> endpoints_;
  const std::function<void(const std::string&)> say_;
  std::string received_;  // Bytes of the stream that are not parsed yet.
  std::string untimed_;   // Records that no time record follows yet.
  std::string records_;   // The next piece, which ends with a time record or is empty.
  LogIndex received_through_;
  LogIndex timed_through_;   // The last entry in `records_`, or `stored_through_`.
  LogIndex stored_through_;  // The next piece begins behind this entry.
  MonotonicTime piece_begun_;
  // Where the stored log ended when the stream began, until the stream has sent its first time.
  std::optional<LogEnd> resumed_at_;
  // This is noted in the store together with the next piece.
  std::optional<LogInterruption> interruption_;
  bool has_begun_ = false, has_gap_ = false, draining_ = false, ended_ = false;
  std::string said_;  // The last error, which is not repeated.
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_LOG_ARCHIVE_H_
