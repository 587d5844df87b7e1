// The steps of an update that are the same wherever it commits: preparing the request, and
// evaluating it to the quads that it inserts and deletes.
//
//   QR_CO_ASSIGN_OR_RETURN(ChangePtr change, co_await evaluation.Prepare(request, deadline));
//   StatusOr<Evaluated> done = co_await evaluation.Evaluate(change, dataset, deadline);
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/shard/content_tag.h"
#include "node/shard/shards.h"
#include "node/txn/key_entries.h"
#include "node/txn/schema_guard.h"
#include "node/update/origin.h"
#include "sparql/engine.h"

namespace quadraft::sparql::shacl {
struct Schema;
}  // namespace quadraft::sparql::shacl

namespace quadraft::node {

struct Evaluated {
  sparql::UpdateEffect effect;
  // The payload for the log. It is made with the effect, because that can take long.
  std::string encoded;
  // The graphs that are emptied before the writes. `encoded` includes this.
  std::optional<txn::GraphClear> clear;
  // The hashes of `clear` and the writes. It is null if the writes are few.
  std::shared_ptr<txn::Footprint> footprint;
  // If this is true, `effect.writes` has only the txn::RepresentativeQuads of `encoded`, and
  // `footprint` is not null.
  bool abridged = false;
  // This is true once the result has passed through DotWrites::Complete.
  bool keeps_dots = false;
  // ShapeChecks::Apply sets these two. The schema is null if the update has needed none.
  SchemaClaim claim = {};
  std::shared_ptr<const sparql::shacl::Schema> schema = nullptr;
  // Unless this is null, the parts of the transaction also get the entries of these key indexes.
  std::shared_ptr<const KeyBuilds> key_builds = nullptr;
  // The caller of CountChangesOnShards copies this from the Change.
  bool clears_any_size = false;
};

// What the caller of an evaluation needs of a write set that came encoded.
enum class QuadsNeeded : uint8_t {
  kAll,
  // The bytes go into one shard's log as they are, so a large write set is not decoded.
  kRepresentatives,
};

class DotWrites;
class ShapeChecks;
struct PreparedCommit;

// A prepared update. It empties the graphs of `clear`, does `update`, and then inserts the
// request's write set. Workers share it, since they may outlive the coroutine that waits for them.
struct Change {
  std::shared_ptr<const proto::MutationRequest> request;
  std::optional<txn::GraphClear> clear;
  sparql::Update update;
  // Whether `update` holds what its LOAD and SERVICE fetched, which the text of `request` lacks.
  bool fetched = false;
  // If this is set, it takes the place of `update` and of the write set (prepared_commit.h).
  std::shared_ptr<const PreparedCommit> optimistic = nullptr;
  // Whether the change must stay out of the graphs whose names are reserved for the node.
  bool guards_internal_graphs = false;
  // Its plain data may go to a mergeable graph, in which case it reads dots (dot_writes.h).
  bool names_mergeable_graph = false;
  Exemptions exempt = {};
  // If this is true, CheckClear does not apply.
  bool clears_any_size = false;
};
using ChangePtr = std::shared_ptr<const Change>;

// Returns true for plain data that is small enough to evaluate on the event loop.
bool IsShortData(const Change& change);
// Returns false if EvaluateChange needs no view, as for a write set that came ready.
bool ReadsDataset(const Change& change);

// Returns what the change does to `dataset`. Any thread may call it. The error is
// FailedPrecondition if the request's condition does not hold, and PermissionDenied if the rights
// of `dataset` do not cover the writes.
StatusOr<Evaluated> EvaluateChange(const Change& change, const DatasetView& dataset,
                                   std::string_view blank_prefix, const sparql::QueryLimits& limits,
                                   QuadsNeeded needed = QuadsNeeded::kAll);

// Makes the checks of EvaluateChange for the writes of a client's text. `rights` may be null.
Status CheckClientWrites(const txn::WriteSet& writes, const auth::Rights* rights);

// Decodes a client's write set, unless its quads would need more than `memory_bytes_max`. The
// encoding has each term once, while each decoded quad has its own copies.
StatusOr<txn::WriteSet> DecodeWithin(std::string_view encoded, size_t memory_bytes_max);

// Adds the payload for the log and the footprint to an effect that follows `clear`.
Evaluated WithPayload(sparql::UpdateEffect effect, const std::optional<txn::GraphClear>& clear);

// Runs `work` over write sets of `bytes` in all, on a worker if it would hold up the event loop.
// The closure must own what it touches.
Task<void> RunOverWriteSets(Executor& executor, size_t bytes, Closure work);

class UpdateEvaluation {
 public:
  UpdateEvaluation(Env& env, Shards& shards, Remote& remote, const QueryResources& resources,
                   class Changes* changes = nullptr, ShapeChecks* shapes = nullptr);

  // These are the steps after Evaluate. The second may be null.
  DotWrites& dots() { return *dots_; }
  ShapeChecks* shapes() { return shapes_; }

  // Parses the request, fetches what its LOAD and SERVICE name, and takes a leading CLEAR or DROP
  // off it (clear_update.h). None of this depends on the data.
  Task<StatusOr<ChangePtr>> Prepare(std::shared_ptr<const proto::MutationRequest> request,
                                    MonotonicTime deadline);
  // The same for one update among others, whose CLEAR or DROP stays in its place.
  Task<StatusOr<std::shared_ptr<Change>>> PrepareStep(
      std::shared_ptr<const proto::MutationRequest> request, MonotonicTime deadline);
  // As EvaluateChange, on a worker unless the change is short data. Aborted means that the WHERE
  // part did not finish in time, and Unavailable that a remote shard could not be read.
  Task<StatusOr<Evaluated>> Evaluate(ChangePtr change, DatasetView dataset, MonotonicTime deadline,
                                     QuadsNeeded needed = QuadsNeeded::kAll);

  // Returns a prefix for blank node labels that no other request of any node ever gets.
  std::string FreshBlankPrefix();
  // Returns the node's limits for one evaluation, with a random seed of its own.
  sparql::QueryLimits Limits(MonotonicTime deadline);
  // Destroys large write sets on a worker.
  void Free(std::vector<txn::WriteSet> large);

 private:
  Task<StatusOr<ChangePtr>> PrepareOptimistic(std::shared_ptr<const proto::MutationRequest> request,
                                              MonotonicTime deadline);
  // Returns the graphs that `update` empties at its beginning, if the request's user may empty them
  // without reading them.
  Task<StatusOr<std::optional<txn::GraphClear>>> UnreadClear(const proto::MutationRequest& request,
                                                             const sparql::Update& update,
                                                             MonotonicTime deadline);
  Status AdmitClear(Change& change) const;
  bool GuardsInternalGraphs(const proto::MutationRequest& request) const;
  // Returns a change that has only the request's write set so far.
  std::shared_ptr<Change> NewChange(std::shared_ptr<const proto::MutationRequest> request) const;

  Env& env_;
  Shards& shards_;
  Remote& remote_;
  const QueryResources& resources_;
  Random& blank_random_;
  Random& query_random_;
  const std::shared_ptr<DotWrites> dots_;
  ShapeChecks* const shapes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_
