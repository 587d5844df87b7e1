// Sends questions to shards and waits for their pages, within the limits of one read.
//
// A shard that this node holds is answered by a ShardReader on a worker, so counts and streams
// treat all shards alike. Use a link on the event loop, for one call of Ask at a time.
#ifndef QUADRAFT_SPARQL_GATHER_SHARD_LINK_H_
#define QUADRAFT_SPARQL_GATHER_SHARD_LINK_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/auth/grants.h"
#include "core/base/task.h"
#include "core/env/executor.h"
#include "sparql/engine.h"
#include "sparql/gather/messages.h"
#include "sparql/gather/shard_reader.h"
#include "sparql/gather/shard_source.h"

namespace quadraft::sparql {

class EstimateCache;
class FragmentCache;

// What a read has taken from other nodes since its last report.
struct GatherCounts {
  uint64_t quads = 0, bytes = 0, rounds = 0;
  // The rows that fragments have sent, and the bytes of all questions.
  uint64_t rows = 0, sent_bytes = 0;
  // The units of fragments that have ended, local ones included, and how often one began anew.
  uint64_t units = 0, restarts = 0;
  // The distributed joins that have finished, and the attempts that have not.
  uint64_t joins = 0, failed_joins = 0;
};

// Says where the rows of different subjects are joined (docs/adr/0031-distributed-joins.md).
enum class JoinStrategy : uint8_t {
  kByCost,
  // The asking node joins all rows.
  kCentral,
  // These three distribute every join, and use one way to move rows wherever that is possible.
  kOwner,
  kHash,
  kBroadcast,
  // A central join did not fit, so the costs choose only among those three. No setting has this.
  kNeverCentral,
};
// These are the values of the setting `query-joins`, in the order of JoinStrategy.
inline constexpr std::string_view kJoinStrategyNames[] = {"auto", "central", "owner", "hash",
                                                          "broadcast"};

// Everything that a read of a dataset with remote shards needs.
struct GatherOptions {
  Executor* executor = nullptr;
  std::shared_ptr<ShardSource> shards;
  // The read sees only the graphs that these grants allow reading. Nullopt hides nothing.
  std::optional<std::vector<auth::Grant>> grants;
  QueryLimits limits;
  // Keeps alive what `limits` point to, since a worker may outlive the coroutine that waits for it.
  std::shared_ptr<const void> owner;
  // This is called on the event loop. It may be null.
  std::function<void(const GatherCounts&)> report;
  // If this is false, a query has no fragments, and gathers all quads that it reads.
  bool pushes = true;
  // This may be null.
  std::shared_ptr<FragmentCache> cache;
  JoinStrategy joins = JoinStrategy::kByCost;
  // Callers of the released CutIntoStages pass this on. The planner ignores it.
  bool gathers_first_rows = true;
  // The estimates of a query learn here, if this is set. The memory in `limits` should then be
  // null.
  std::shared_ptr<PlanMemory> plan_memory;
  // If this is false, some replica is too old to search, and a search gathers its predicates.
  bool searches_at_shards = true;
  // This may be null.
  std::shared_ptr<EstimateCache> estimates;
};

// A question to a shard, or its page.
struct ShardMessage {
  size_t shard = 0;
  std::string bytes;
  // Only a page has this.
  ShardSource::Route route;
  // If this is set, the question goes to a site, of which `shard` is the first. The failure of a
  // site is no error, and leaves its page empty.
  std::shared_ptr<const ShardSource::Site> site;
};

// A read gives up when the requests to one shard have begun anew this often.
inline constexpr int kRestartsMax = 32;

// Returns the Unavailable error for a shard that cannot be read at the timestamp of the source.
// `id` is the result of ShardSource::IdOf.
Status ShardFailure(uint64_t id, std::string_view why);
// Returns true for such an error. The read may succeed if it begins anew with a new snapshot.
bool IsShardFailure(const Status& status);
// If a read has run past its deadline while it waited for a shard of another node, this returns the
// id of that shard from the read's DeadlineExceeded error.
std::optional<uint64_t> AwaitedShardOf(const Status& status);

// Returns the shards that may hold quads of the selection, in ascending order.
std::vector<size_t> ShardsOfSelection(const ShardSource& shards, const QuadSelection& selection);

class ShardLink {
 public:
  // A wait notices a cancellation or the deadline within this time.
  static constexpr Duration kInterruptPoll = milliseconds(20);

  explicit ShardLink(GatherOptions options) : options_(std::move(options)) {}
  ShardLink(ShardLink&&) = default;
  // Ends the fragments that still run on local shards.
  ~ShardLink();

  const GatherOptions& options() const { return options_; }
  void Report(const GatherCounts& counts) const {
    reported_quads_ += counts.quads;
    if (options_.report) options_.report(counts);
  }
  // Makes Ask fail with ResourceExhausted once so many further quads have been reported.
  void LimitQuads(uint64_t quads) { quads_max_ = reported_quads_ + quads; }

  // Has the source choose a node for each shard (ShardSource::ChooseNodes), unless it has already.
  const std::vector<uint64_t>& ChooseNodes();
  // Returns that choice, in which Ask replaces each node that fails by zero. It is empty before the
  // first call of ChooseNodes. A worker may read it between calls of Ask.
  const std::vector<uint64_t>& nodes() const { return nodes_; }

  // Asks different shards in parallel, and returns their pages in the order of the questions. After
  // an error, questions may still be open, so the source must not be asked again.
  Task<StatusOr<std::vector<ShardMessage>>> Ask(std::vector<ShardMessage> questions);

 private:
  struct Wave;

  void Send(ShardMessage question, const std::shared_ptr<Wave>& wave);
  std::shared_ptr<ShardReader> LocalReaderOf(const ShardMessage& question);

  GatherOptions options_;
  mutable uint64_t reported_quads_ = 0;
  uint64_t quads_max_ = UINT64_MAX;
  std::vector<uint64_t> nodes_;
  // The readers of local shards and sites, by their shards.
  std::map<std::vector<size_t>, std::shared_ptr<ShardReader>> readers_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_SHARD_LINK_H_
