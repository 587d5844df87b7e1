#include "node/update/update_evaluation.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/sim_points.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/readable_graphs.h"
#include "node/auth/write_rights.h"
#include "node/base/service.h"
#include "node/base/traces.h"
#include "node/query/dataset_work.h"
#include "node/query/system_graph_name.h"
#include "node/update/clear_update.h"
#include "node/update/dot_writes.h"
#include "node/update/planned_update.h"
#include "node/update/prepared_commit.h"
#include "node/update/stored_names.h"
#include "node/update/update_text.h"
#include "sparql/federation/virtual_graph.h"
#include "sparql/own_limit.h"

namespace quadraft::node {
namespace {

// Plain data up to this size is evaluated on the event loop.
constexpr size_t kShortDataBytesMax = 64u << 10;
// The event loop scans write sets up to this size itself.
constexpr size_t kScannedOnLoopBytesMax = 256u << 10;
// The terms of at least this many quads are hashed by the thread that has evaluated them.
constexpr size_t kHashedAsideMin = 1000;
// A write set of at least this size is not decoded, if its quads are not needed.
constexpr size_t kAbridgedBytesMin = 32u << 10;

// For the latches, which live on the loop.
std::shared_ptr<txn::Footprint> FootprintOf(const txn::WriteSet& writes,
                                            const std::optional<txn::GraphClear>& clear) {
  const bool many = writes.deletes.size() + writes.inserts.size() >= kHashedAsideMin;
  if (!many && !SIM_MAYBE("footprint-of-few-writes")) return nullptr;
  auto footprint = std::make_shared<txn::Footprint>();
  footprint->AddWrites(writes);
  if (clear) footprint->SetClear(*clear);
  return footprint;
}

// With what `change` does besides the update, whose effect this is. The labels of blank nodes in
// the request's write set are unique already and stay as they are.
StatusOr<Evaluated> Together(StatusOr<sparql::UpdateEffect> effect, const Change& change,
                             size_t memory_bytes_max) {
  QR_RETURN_IF_ERROR(effect.status());
  txn::WriteSet& writes = effect->writes;
  if (const std::string& added = change.request->write_set(); !added.empty()) {
    QR_ASSIGN_OR_RETURN(txn::WriteSet more, DecodeWithin(added, memory_bytes_max));
    if (!more.deletes.empty())
      return InvalidArgument("a write set after an update can only insert");
    writes.inserts.insert(writes.inserts.end(), std::make_move_iterator(more.inserts.begin()),
                          std::make_move_iterator(more.inserts.end()));
  }
  return WithPayload(*std::move(effect), change.clear);
}

// Looks at each term of the write set once, and at its quads only as numbers.
Status Abridge(std::string_view encoded, Evaluated* done) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(encoded));
  QR_ASSIGN_OR_RETURN(done->effect.writes, txn::RepresentativeQuads(parts));
  done->abridged = true;
  done->footprint = std::make_shared<txn::Footprint>();
  if (done->clear) done->footprint->SetClear(*done->clear);
  done->footprint->bulk = std::make_shared<const txn::BulkWrites>(parts);
  return OkStatus();
}

// Without an update: the write set's bytes go into the log as they are.
StatusOr<Evaluated> AsItCame(const Change& change, QuadsNeeded needed, size_t memory_bytes_max) {
  const std::string& encoded = change.request->write_set();
  if (encoded.empty()) return Together(sparql::UpdateEffect(), change, memory_bytes_max);
  Evaluated done{.encoded = change.clear ? txn::EncodeClear(*change.clear, encoded) : encoded,
                 .clear = change.clear};
  if (needed == QuadsNeeded::kRepresentatives &&
      (encoded.size() >= kAbridgedBytesMin || SIM_MAYBE("few-writes-abridged"))) {
    QR_RETURN_IF_ERROR(Abridge(encoded, &done));
    return done;
  }
  QR_ASSIGN_OR_RETURN(done.effect.writes, DecodeWithin(encoded, memory_bytes_max));
  done.footprint = FootprintOf(done.effect.writes, change.clear);
  return done;
}

// A client may delete from a graph with a reserved name, which an earlier release may have made.
Status CheckNotInternal(const txn::WriteSet& writes) {
  const auto refusal = [](const rdf::Term& graph) {
    return InvalidArgument("nothing was done: <", graph.value,
                           "> is among the graph names that are reserved for the cluster's own "
                           "state; choose another name");
  };
  for (const rdf::Quad& quad : writes.inserts) {
    if (rdf::IsInternalGraph(quad.graph) || rdf::IsReservedGraphName(quad.graph))
      return refusal(quad.graph);
  }
  for (const rdf::Quad& quad : writes.deletes) {
    if (rdf::IsInternalGraph(quad.graph)) return refusal(quad.graph);
  }
  return OkStatus();
}

Status CheckEffect(const txn::WriteSet& writes, const Change& change, bool has_text,
                   const auth::Rights* rights) {
  // Loads and restores pass, because the data of earlier releases may have a graph of that name.
  for (const rdf::Quad& quad : writes.inserts) {
    if (has_text && quad.graph.value == kSystemGraph) return SystemGraphInUpdate();
  }
  if (change.guards_internal_graphs) {
    QR_RETURN_IF_ERROR(CheckNotInternal(writes));
    QR_RETURN_IF_ERROR(CheckOwnNames(DatasetIdIn(rights), writes, change.clear));
  }
  return rights == nullptr ? OkStatus() : CheckWrites(writes, change.clear, rights->graphs);
}

Task<StatusOr<sparql::Update>> ParseOnWorker(Env& env,
                                             std::shared_ptr<const proto::MutationRequest> request,
                                             MonotonicTime deadline) {
  const auto parsed = std::make_shared<StatusOr<sparql::Update>>();
  Closure parse = [parsed, request, &clock = env.clock(), deadline] {
    *parsed = ParseRequest(*request, [&] { return CheckReadInTime(clock, deadline); });
  };
  co_await RunOffloaded(env.executor(), std::move(parse));
  co_return std::move(*parsed);
}

}  // namespace

Status CheckClientWrites(const txn::WriteSet& writes, const auth::Rights* rights) {
  return CheckEffect(writes, {.guards_internal_graphs = true}, /*has_text=*/true, rights);
}

StatusOr<txn::WriteSet> DecodeWithin(std::string_view encoded, size_t memory_bytes_max) {
  // Few bytes cannot expand far, and a batch of `quadraft load` must pass under any limit.
  constexpr size_t kUncheckedBytesMax = 8u << 10, kAllowedBytesMin = 384u << 20;
  if (encoded.size() <= kUncheckedBytesMax) return txn::DecodeWriteSet(encoded);
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(encoded));
  size_t bytes = 0;
  for (const auto* quads : {&parts.deletes, &parts.inserts}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      for (const uint32_t term : quad) bytes += sizeof(rdf::Term) + parts.terms[term].size();
    }
  }
  if (bytes <= std::max(memory_bytes_max, kAllowedBytesMin)) return txn::DecodeWriteSet(encoded);
  return sparql::OverOwnLimit("nothing was done: the quads of this update need ", bytes >> 20,
                              " MB of memory; use `quadraft load`, or raise query-memory-mb");
}

Evaluated WithPayload(sparql::UpdateEffect effect, const std::optional<txn::GraphClear>& clear) {
  Evaluated done{.effect = std::move(effect), .clear = clear};
  done.encoded = txn::EncodeWriteSet(done.effect.writes);
  done.footprint = FootprintOf(done.effect.writes, clear);
  if (clear) done.encoded = txn::EncodeClear(*clear, done.encoded);
  return done;
}

bool IsShortData(const Change& change) {
  const proto::MutationRequest& request = *change.request;
  if (change.optimistic != nullptr)
    return !change.clear && !ReadsDataset(change) &&
           request.optimistic().size() <= kShortDataBytesMax;
  return !change.clear && !change.fetched && !request.has_condition() &&
         IsDataOnly(change.update) &&
         request.update().size() + request.write_set().size() <= kShortDataBytesMax;
}

bool ReadsDataset(const Change& change) {
  if (change.optimistic != nullptr) return change.optimistic->ReadsAtCommit();
  return !change.update.operations.empty() || change.request->has_condition();
}

StatusOr<Evaluated> EvaluateChange(const Change& change, const DatasetView& dataset,
                                   std::string_view blank_prefix, const sparql::QueryLimits& limits,
                                   QuadsNeeded needed) {
  if (change.optimistic != nullptr) {
    if (change.clear && !change.exempt.rights)
      QR_RETURN_IF_ERROR(CheckOwnNames({}, {}, change.clear));
    return EvaluateCommit(change, dataset, blank_prefix, limits);
  }
  std::vector<txn::ReadPattern> reads;
  QR_RETURN_IF_ERROR(CheckCondition(change.request->condition(), dataset, &reads));
  auto done =
      change.update.operations.empty()
          ? AsItCame(change, needed, limits.memory_bytes_max)
          : Together(sparql::EvaluateUpdate(change.update, dataset.view, blank_prefix, limits),
                     change, limits.memory_bytes_max);
  QR_RETURN_IF_ERROR(done.status());
  QR_RETURN_IF_ERROR(CheckEffect(done->effect.writes, change, !change.update.operations.empty(),
                                 dataset.rights.get()));
  done->effect.reads.insert(done->effect.reads.end(), reads.begin(), reads.end());
  return done;
}

Task<void> RunOverWriteSets(Executor& executor, size_t bytes, Closure work) {
  if (bytes > kScannedOnLoopBytesMax) {
    co_await RunOffloaded(executor, std::move(work));
  } else {
    work();
  }
}

UpdateEvaluation::UpdateEvaluation(Env& env, Shards& shards, Remote& remote,
                                   const QueryResources& resources, Changes* changes,
                                   ShapeChecks* shapes)
    : env_(env),
      shards_(shards),
      remote_(remote),
      resources_(resources),
      blank_random_(env.random("blank")),
      query_random_(env.random("query")),
      dots_(std::make_shared<DotWrites>(env, shards, changes)),
      shapes_(shapes) {}

bool UpdateEvaluation::GuardsInternalGraphs(const proto::MutationRequest& request) const {
  return shards_.system().formats() >= kFormatsWithApplications && !request.restores();
}

std::shared_ptr<Change> UpdateEvaluation::NewChange(
    std::shared_ptr<const proto::MutationRequest> request) const {
  const bool guards = GuardsInternalGraphs(*request);
  auto change = std::make_shared<Change>(
      Change{.request = std::move(request), .guards_internal_graphs = guards});
  change->names_mergeable_graph = guards && DataNamesMergeableGraph(*change);
  return change;
}

Task<StatusOr<std::shared_ptr<Change>>> UpdateEvaluation::PrepareStep(
    std::shared_ptr<const proto::MutationRequest> request, MonotonicTime deadline) {
  const std::shared_ptr<Change> change = NewChange(request);
  if (request->update().empty()) co_return change;
  if (request->update().size() <= UpdateText::kLongBytes) {
    QR_CO_ASSIGN_OR_RETURN(change->update, ParseRequest(*request));
  } else {
    QR_CO_ASSIGN_OR_RETURN(change->update, co_await ParseOnWorker(env_, request, deadline));
  }
  for (const sparql::UpdateOperation& operation : change->update.operations) {
    if (sparql::NamesGraph(operation.where.get(), operation.dataset, kSystemGraph))
      co_return SystemGraphInUpdate();
    if (dots_->HasGraphs() &&
        sparql::NamesGraph(operation.where.get(), operation.dataset, kConflictsGraph)) {
      co_return InvalidArgument("nothing was done: only a query can read the graph <",
                                kConflictsGraph,
                                ">; query it first, and then write the values that should stay");
    }
  }
  if (AsksOthers(change->update)) {
    change->fetched = true;
    sparql::QueryLimits limits = Limits(deadline);
    const trace::Context traced = TraceOf(*request);
    QR_CO_RETURN_IF_ERROR(co_await remote_.Prepare(
        std::shared_ptr<sparql::Update>(change, &change->update), std::move(limits), &traced));
  }
  change->names_mergeable_graph =
      change->guards_internal_graphs && DataNamesMergeableGraph(*change);
  co_return change;
}

Task<StatusOr<std::optional<txn::GraphClear>>> UpdateEvaluation::UnreadClear(
    const proto::MutationRequest& request, const sparql::Update& update, MonotonicTime deadline) {
  auto rights = resources_.access->RightsFor(request);
  if (!rights.ok()) {
    // This node may not have applied the latest accounts yet.
    QR_CO_RETURN_IF_ERROR(co_await shards_.system().Freshen(deadline));
    rights = resources_.access->RightsFor(request);
  }
  QR_CO_RETURN_IF_ERROR(rights.status());
  // Every program that knows several shards can empty graphs in the state.
  const bool known = shards_.stamped() || shards_.system().AllSpeak(replica::kWireVersionPieces);
  std::optional<txn::GraphClear> clear = LeadingClear(update);
  if (!known || !clear || !MayClear(*rights)) co_return std::nullopt;
  if (StaysInDataset(*rights, *clear)) co_return clear;
  if (shards_.system().formats() < kFormatsWithStagedClears) co_return std::nullopt;
  clear->in_one_dataset = true;
  co_return clear;
}

// The size of a remote shard is checked when the update is cut into parts.
Status UpdateEvaluation::AdmitClear(Change& change) const {
  // A shard applies nothing else meanwhile, so the cluster's own jobs rather delete in parts.
  change.clears_any_size =
      !change.exempt.rights && shards_.system().formats() >= kFormatsWithStagedClears;
  txn::GraphClear clear = change.clear.value_or(txn::GraphClear());
  if (const std::string& name = change.request->by().dataset(); !name.empty()) {
    const auto record = FindDataset(shards_.system().state().records(), name);
    if (!record) return NoSuchDataset(name);
    clear.graph = rdf::StoredGraph(record->id, clear.graph);
  }
  uint64_t rows = 0;
  for (const Shards::Part& part : shards_.all()) {
    if (!part.shard->is_local()) continue;
    QR_ASSIGN_OR_RETURN(const uint64_t quads, part.shard->state().QuadsIn(clear));
    const uint64_t others = part.shard->state().quad_count() - quads;
    const Status bounded = CheckClear(quads, others);
    if (!change.clears_any_size) QR_RETURN_IF_ERROR(bounded);
    // A smaller update is never refused for want of space, because it may be what frees the disk.
    if (!bounded.ok()) rows += std::min(quads, others);
  }
  if (rows == 0) return OkStatus();
  const StatusOr<DiskSpace> space = SpaceOn(env_.disk());
  return space.ok() ? CheckRoomForClear(rows, *space) : OkStatus();
}

Task<StatusOr<ChangePtr>> UpdateEvaluation::Prepare(
    std::shared_ptr<const proto::MutationRequest> request, MonotonicTime deadline) {
  if (!request->optimistic().empty())
    co_return co_await PrepareOptimistic(std::move(request), deadline);
  if (request->update().empty()) co_return NewChange(std::move(request));
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Change> change,
                         co_await PrepareStep(request, deadline));
  QR_CO_ASSIGN_OR_RETURN(std::optional<txn::GraphClear> clear,
                         co_await UnreadClear(*request, change->update, deadline));
  if (clear && !EmptiesMergeableGraph(change->update) && TakeClear(&change->update))
    change->clear = std::move(clear);
  if (change->clear) QR_CO_RETURN_IF_ERROR(AdmitClear(*change));
  co_return change;
}

Task<StatusOr<ChangePtr>> UpdateEvaluation::PrepareOptimistic(
    std::shared_ptr<const proto::MutationRequest> request, MonotonicTime deadline) {
  const auto decoded = std::make_shared<StatusOr<OptimisticCommit>>();
  Closure decode = [decoded, request] { *decoded = OptimisticCommitOf(*request); };
  co_await RunOverWriteSets(env_.executor(), request->optimistic().size(), std::move(decode));
  QR_CO_RETURN_IF_ERROR(decoded->status());
  const auto prepared = std::make_shared<PreparedCommit>();
  const auto change = std::make_shared<Change>(Change{.request = request, .optimistic = prepared});
  std::vector<proto::MutationRequest> tail = std::exchange((*decoded)->tail, {});
  prepared->commit = *std::move(*decoded);
  change->exempt = ExemptionsOf(prepared->commit.origin());
  QR_CO_ASSIGN_OR_RETURN(prepared->requirement, ParseRequirement(prepared->commit.requirement));
  std::shared_ptr<Change> first;
  bool only_data_follows = true;
  for (proto::MutationRequest& one : tail) {
    auto shared = std::make_shared<const proto::MutationRequest>(std::move(one));
    QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Change> step,
                           co_await PrepareStep(std::move(shared), deadline));
    change->fetched |= step->fetched;
    // An erasure deletes quads of all datasets under their stored names.
    if (change->exempt.rights) step->guards_internal_graphs = false;
    only_data_follows &= first == nullptr || IsDataOnly(step->update);
    if (first == nullptr) first = step;
    prepared->tail.push_back(step);
  }
  if (first == nullptr) co_return change;
  std::optional<txn::GraphClear> clear = LeadingClear(first->update);
  if (!change->exempt.rights) {
    QR_CO_ASSIGN_OR_RETURN(clear, co_await UnreadClear(*request, first->update, deadline));
  }
  const bool may_clear = clear && (change->exempt.dots || !EmptiesMergeableGraph(first->update));
  if (may_clear && only_data_follows && prepared->commit.writes.empty() && !prepared->requirement &&
      TakeClear(&first->update))
    change->clear = std::move(clear);
  if (change->clear) QR_CO_RETURN_IF_ERROR(AdmitClear(*change));
  co_return change;
}

Task<StatusOr<Evaluated>> UpdateEvaluation::Evaluate(ChangePtr change, DatasetView dataset,
                                                     MonotonicTime deadline, QuadsNeeded needed) {
  const bool has_text = !change->update.operations.empty() ||
                        (change->optimistic != nullptr && change->optimistic->ReadsAtCommit());
  const std::string prefix = has_text ? FreshBlankPrefix() : std::string();
  if (!ReadsDataset(*change)) dataset.shards = nullptr;
  if (IsShortData(*change) && dataset.shards == nullptr) {
    sparql::QueryLimits limits;
    if (has_text) limits.now = env_.clock().WallNow();
    co_return EvaluateChange(*change, dataset, prefix, limits, needed);
  }
  sparql::QueryLimits limits = Limits(deadline);
  if (dataset.rights != nullptr) Narrow(dataset.rights->limits, env_.clock(), &limits);
  DatasetWork<Evaluated> evaluate = [change, prefix, needed](const DatasetView& content,
                                                             const sparql::QueryLimits& allowed) {
    return EvaluateChange(*change, content, prefix, allowed, needed);
  };
  Task<StatusOr<Evaluated>> evaluation =
      HasPlannedWhere(*change, dataset)
          ? EvaluatePlanned(env_, resources_, change, std::move(dataset), prefix, std::move(limits))
          : RunOverDataset<Evaluated>(env_, resources_.metrics, std::move(dataset),
                                      std::move(limits), std::move(evaluate));
  StatusOr<Evaluated> done = co_await std::move(evaluation);
  // DeadlineExceeded would say that the outcome is unknown, and nothing was proposed.
  if (const std::optional<uint64_t> shard = sparql::AwaitedShardOf(done.status()))
    co_return Unavailable("nothing was done: shard ", *shard, " did not answer in time");
  if (absl::IsDeadlineExceeded(done.status())) {
    co_return Aborted(
        "nothing was done: the update did not finish reading in time; raise `timeout`, or narrow "
        "its WHERE part");
  }
  co_return done;
}

std::string UpdateEvaluation::FreshBlankPrefix() {
  // 128 random bits in a shape that N-Triples allows as the start of a label.
  // Every update needs one, so the digits are written in place.
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string prefix(2 + 4 * sizeof(uint64_t), 'x');
  char* out = prefix.data();
  *out++ = 'b';
  for (uint64_t bits : {blank_random_.Next(), blank_random_.Next()}) {
    for (size_t i = 0; i < sizeof(bits); ++i, bits >>= 8) {
      *out++ = kDigits[(bits >> 4) & 15];
      *out++ = kDigits[bits & 15];
    }
  }
  return prefix;
}

sparql::QueryLimits UpdateEvaluation::Limits(MonotonicTime deadline) {
  sparql::QueryLimits limits = resources_.Limits(env_, deadline);
  resources_.Seed(query_random_.Next(), &limits);
  return limits;
}

void UpdateEvaluation::Free(std::vector<txn::WriteSet> large) {
  if (large.empty()) return;
  env_.executor().Offload([large = std::move(large)]() mutable { large.clear(); }, [] {});
}

}  // namespace quadraft::node
