// The one reader of changes (docs/adr/0033-changes.md). It serves diffs, the validation of long
// transactions, feeds and triggers, and shares its walk over the buckets with backups.
//
//   QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await changes.Now(deadline));
//   ChangesRequest request{.since = last, .until = now, .order = ChangeOrder::kByTimestamp};
//   const std::unique_ptr<ChangeStream> stream = changes.Read(std::move(request));
//   while (true) {
//     QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, co_await stream->Next());
//     if (toggles.empty()) break;
//   }
//
// It works on any node of any kind of cluster, and no shard keeps anything for a reader between two
// streams. It applies no rights. Use it on the event loop only.
#ifndef QUADRAFT_NODE_TXN_CHANGES_H_
#define QUADRAFT_NODE_TXN_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/time.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

// A quad that came or went. Several updates can share a timestamp, and only their net effect
// counts, so a quad has at most one toggle at each timestamp.
struct Toggle {
  Timestamp at;
  bool added = false;
  rdf::Quad quad;
  friend bool operator==(const Toggle&, const Toggle&) = default;
};

enum class ChangeOrder : uint8_t {
  // Every toggle comes once, in any order.
  kAny,
  // Every toggle comes once, and the timestamps ascend. The stream reads all shards before its
  // first batch, and sorts by way of spill files if it must. A batch may end inside a timestamp.
  kByTimestamp,
  // Each quad that differs between `since` and `until` comes once with its last toggle, in any
  // order.
  kNet,
};

struct ChangesRequest {
  // The stream has the toggles in (since, until]. `until` must not be above a result of Now, or
  // another timestamp that the cluster has handed out.
  Timestamp since;
  Timestamp until;
  // If this is true, the stream instead has every quad that exists at `until`, as added at `until`.
  bool from_nothing = false;
  // A quad must match one of these, and only the shards that they name are asked. An internal quad
  // (core/rdf/internal_graph.h) matches only a pattern that names its graph.
  std::vector<txn::ReadPattern> patterns = {{}};
  // If `end_bucket` is not zero, only the buckets in [first_bucket, end_bucket) are read.
  uint32_t first_bucket = 0, end_bucket = 0;
  ChangeOrder order = ChangeOrder::kAny;
  // The stream gives up after this long without an answer from the replicas of a shard.
  Duration shard_timeout = seconds(10);
  // If this has any terms, a stream `from_nothing` may leave out the quads that nest none of them
  // (privacy::NestsAny).
  std::vector<rdf::Term> nested = {};
};

// The caller may drop a stream at any time, except while it awaits Next.
class ChangeStream {
 public:
  virtual ~ChangeStream() = default;

  // Returns the next toggles, which take about a megabyte at most, or none after the last.
  // Unavailable means that a shard could not be read, ResourceExhausted that there was no room to
  // sort, and an error for which OldestLeft has a value that the history is gone. The toggles
  // before an error may be incomplete, except those below the last timestamp with kByTimestamp.
  virtual Task<StatusOr<std::vector<Toggle>>> Next() = 0;
};

// Returns the error, with the HTTP status 410, for a read of `wanted` when the replicas keep only
// the versions from `oldest` on. OldestLeft returns that timestamp, or nullopt for other errors.
Status HistoryGone(Timestamp wanted, Timestamp oldest);
std::optional<Timestamp> OldestLeft(const Status& status);

class Changes {
 public:
  virtual ~Changes() = default;

  // Returns a timestamp that covers every update that was acknowledged before the call. Returns
  // Unavailable if there is none by the deadline.
  virtual Task<StatusOr<Timestamp>> Now(MonotonicTime deadline) = 0;
  // The stream must not outlive this object.
  virtual std::unique_ptr<ChangeStream> Read(ChangesRequest request) = 0;
  // Returns the whole stream, or ResourceExhausted if it has more than `toggles_max` toggles.
  Task<StatusOr<std::vector<Toggle>>> ReadAll(ChangesRequest request, size_t toggles_max);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CHANGES_H_
