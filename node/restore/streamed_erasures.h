// Applies the newest erasure list to a backup that is streamed into a running cluster, so that the
// erased text never reaches that cluster and the backup need not fit on one disk.
//
//   StreamedErasures erasures(scratch, options);
//   QR_CO_ASSIGN_OR_RETURN(const Restored expected, co_await erasures.Prepare(into, backup));
//   ...                                          // Begin the restore of `expected`.
//   QR_CO_RETURN_IF_ERROR(co_await erasures.Send(backup, cluster));
//
// Prepare reads the backup, and holds back the quads that an erasure can concern: those with a
// listed IRI or with any blank node, the internal ones, and those of expired graphs. It puts them
// into a state in the scratch folder, and applies the list there (restore_erasures.h). Send reads
// the backup again, and passes on all other quads and then what is left of that state.
//
// The expected count and digest are the backup's, corrected by what the erasures have changed. The
// cluster's comparison therefore still checks every quad of the backup.
#ifndef QUADRAFT_NODE_RESTORE_STREAMED_ERASURES_H_
#define QUADRAFT_NODE_RESTORE_STREAMED_ERASURES_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/privacy/selection.h"
#include "node/restore/restore_erasures.h"
#include "store/state/side_tables.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::node {

struct ChunkSink {
  ChunkTaker add;
  // This is called before chunks whose quads may replace earlier ones.
  std::function<Task<Status>()> flush;
};
// Passes the snapshot chunks of a backup to the sink, and the same ones on every call.
using ChunkSource = std::function<Task<Status>(ChunkSink sink)>;

class StreamedErasures {
 public:
  // The folder of `scratch` must be empty. The options must outlive this object.
  StreamedErasures(Env& scratch, const RestoreErasureOptions& options)
      : env_(scratch), options_(options), listed_(options.newest) {}

  // Returns the index, the count and the digest of what Send will send.
  Task<StatusOr<Restored>> Prepare(RestoreOptions options, ChunkSource backup);
  Task<Status> Send(ChunkSource backup, ChunkSink cluster);

 private:
  bool IsHeldBack(const rdf::Term& term) const;
  // Returns the encoded writes of the quads that are held back, or of the others. It is empty if
  // there are none.
  StatusOr<std::string> Divide(std::string_view writes, bool held) const;
  Task<Status> HoldBack(const ChunkSource& backup);
  Task<Status> Hold(std::string_view chunk);
  Task<Status> BeginStream();
  Status TakeTables(std::string_view chunk);
  Task<Status> Pass(std::string_view chunk, const ChunkSink& cluster);

  Env& env_;
  const RestoreErasureOptions& options_;
  const privacy::ErasedTerms listed_;
  privacy::TermSet expired_graphs_;
  std::unique_ptr<Restore> held_;
  // The tables of the stream at hand, and its end if that has come.
  std::optional<store::SideTables> tables_;
  std::optional<store::SnapshotEnd> end_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RESTORE_STREAMED_ERASURES_H_
