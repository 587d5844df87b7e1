// Says how the backups and the archived increments of a stamped cluster follow each other, and
// reads such a chain as of one moment.
//
//   std::vector<Link> links = ...;    // The chain of a backup, and LinksAfter that backup.
//   QR_CO_ASSIGN_OR_RETURN(const auto moment, co_await FindMoment(store, links, wanted));
//   QR_CO_RETURN_IF_ERROR(co_await ReadChain(store, links, moment, sink));
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_TIMELINE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_TIMELINE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/backup/chain_reader.h"
#include "tools/cli/backup/catalog.h"

namespace quadraft::cli {

// A finished backup, or a complete archived increment.
struct Link {
  // The number of the backup, or zero.
  uint64_t backup = 0;
  // The link has the toggles above `since`, and leads to the state at `end`.
  uint64_t since = 0;
  store::BackupTime end;
  bool has_gap = false;
  // The names of the pieces, the first of which has the number `first_piece`.
  uint64_t first_piece = 0;
  std::vector<std::string> pieces;
};
Link LinkOf(uint64_t number, const BackupEnd& end);

// Returns the increments that lead from the state at `from` to `wanted`, or as far as any do.
// Numbered backups are among them only with `uses_backups`.
std::vector<Link> LinksAfter(const Catalog& catalog, const store::BackupTime& from,
                             const store::BackupTime& wanted, bool uses_backups);

// The moments between the two ends of a gap cannot be restored.
struct Gap {
  store::BackupTime from, to;
};
// `log_end` is the end of the log that was archived while the cluster had one shard.
std::vector<Gap> GapsIn(const Catalog& catalog, const LogEnd& log_end);
// If an increment after the last backup is missing, this returns the gap from the last moment that
// can be restored to the end of the archive.
std::optional<Gap> UnreachableIncrements(const Catalog& catalog);

// Returns FailedPrecondition if `links` do not reach `wanted`, or cannot tell what was there then.
// `log_end` is as for GapsIn.
Task<StatusOr<store::RestoredMoment>> FindMoment(BackupStore& store, const std::vector<Link>& links,
                                                 store::BackupTime wanted, LogEnd log_end = {});

struct ChainSink {
  // Takes the next chunk of a snapshot of the moment.
  std::function<Task<Status>(std::string_view chunk)> add;
  // If this is set, it is called before chunks whose quads may replace earlier ones.
  std::function<Task<Status>()> flush;
  // If this is set, it is called after each piece.
  std::function<void()> count_piece;
};
Task<Status> ReadChain(BackupStore& store, const std::vector<Link>& links,
                       store::RestoredMoment moment, const ChainSink& sink);

// Passes the records of a stored piece to `take`, until `done` returns true.
Task<Status> ReadPiece(BackupStore& store, std::string name, uint64_t number,
                       std::function<Task<Status>(store::BackupRecord)> take,
                       std::function<bool()> done);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_TIMELINE_H_
