#include "node/update/update_evaluation.h"

#include <iterator>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/sim_points.h"
#include "node/auth/write_rights.h"
#include "node/base/traces.h"
#include "node/query/dataset_work.h"
#include "node/query/system_graph_name.h"
#include "node/update/clear_update.h"
#include "node/update/update_text.h"
#include "sparql/federation/virtual_graph.h"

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
StatusOr<Evaluated> Together(StatusOr<sparql::UpdateEffect> effect, const Change& change) {
  QR_RETURN_IF_ERROR(effect.status());
  Evaluated done{.effect = *std::move(effect), .clear = change.clear};
  txn::WriteSet& writes = done.effect.writes;
  if (const std::string& added = change.request->write_set(); !added.empty()) {
    QR_ASSIGN_OR_RETURN(txn::WriteSet more, txn::DecodeWriteSet(added));
    if (!more.deletes.empty())
      return InvalidArgument("a write set after an update can only insert");
    writes.inserts.insert(writes.inserts.end(), std::make_move_iterator(more.inserts.begin()),
                          std::make_move_iterator(more.inserts.end()));
  }
  done.encoded = txn::EncodeWriteSet(writes);
  done.footprint = FootprintOf(writes, change.clear);
  if (change.clear) done.encoded = txn::EncodeClear(*change.clear, done.encoded);
  return done;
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
StatusOr<Evaluated> AsItCame(const Change& change, QuadsNeeded needed) {
  const std::string& encoded = change.request->write_set();
  if (encoded.empty()) return Together(sparql::UpdateEffect(), change);
  Evaluated done{.encoded = change.clear ? txn::EncodeClear(*change.clear, encoded) : encoded,
                 .clear = change.clear};
  if (needed == QuadsNeeded::kRepresentatives &&
      (encoded.size() >= kAbridgedBytesMin || SIM_MAYBE("few-writes-abridged"))) {
    QR_RETURN_IF_ERROR(Abridge(encoded, &done));
    return done;
  }
  QR_ASSIGN_OR_RETURN(done.effect.writes, txn::DecodeWriteSet(encoded));
  done.footprint = FootprintOf(done.effect.writes, change.clear);
  return done;
}

}  // namespace

bool IsShortData(const Change& change) {
  const proto::MutationRequest& request = *change.request;
  return !change.clear && !change.fetched && !request.has_condition() &&
         IsDataOnly(change.update) &&
         request.update().size() + request.write_set().size() <= kShortDataBytesMax;
}

bool ReadsDataset(const Change& change) {
  return !change.update.operations.empty() || change.request->has_condition();
}

StatusOr<Evaluated> EvaluateChange(const Change& change, const DatasetView& dataset,
                                   std::string_view blank_prefix, const sparql::QueryLimits& limits,
                                   QuadsNeeded needed) {
  std::vector<txn::ReadPattern> reads;
  QR_RETURN_IF_ERROR(CheckCondition(change.request->condition(), dataset, &reads));
  auto done =
      change.update.operations.empty()
          ? AsItCame(change, needed)
          : Together(sparql::EvaluateUpdate(change.update, dataset.view, blank_prefix, limits),
                     change);
  QR_RETURN_IF_ERROR(done.status());
  // Loads and restores pass, because the data of earlier releases may have a graph of that name.
  for (const rdf::Quad& quad : done->effect.writes.inserts) {
    if (!change.update.operations.empty() && quad.graph.value == kSystemGraph)
      return SystemGraphInUpdate();
  }
  if (dataset.rights != nullptr)
    QR_RETURN_IF_ERROR(CheckWrites(done->effect.writes, change.clear, dataset.rights->graphs));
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
                                   const QueryResources& resources)
    : env_(env),
      shards_(shards),
      remote_(remote),
      resources_(resources),
      blank_random_(env.random("blank")),
      query_random_(env.random("query")) {}

Task<StatusOr<ChangePtr>> UpdateEvaluation::Prepare(
    std::shared_ptr<const proto::MutationRequest> request, MonotonicTime deadline) {
  const auto change = std::make_shared<Change>(Change{.request = request});
  if (request->update().empty()) co_return change;
  QR_CO_ASSIGN_OR_RETURN(change->update, ParseRequest(*request));
  for (const sparql::UpdateOperation& operation : change->update.operations) {
    if (sparql::NamesGraph(operation.where.get(), operation.dataset, kSystemGraph))
      co_return SystemGraphInUpdate();
  }
  if (AsksOthers(change->update)) {
    change->fetched = true;
    sparql::QueryLimits limits = Limits(deadline);
    const trace::Context traced = TraceOf(*request);
    QR_CO_RETURN_IF_ERROR(co_await remote_.Prepare(
        std::shared_ptr<sparql::Update>(change, &change->update), std::move(limits), &traced));
  }
  auto rights = resources_.access->RightsFor(*request);
  if (!rights.ok()) {
    // This node may not have applied the latest accounts yet.
    QR_CO_RETURN_IF_ERROR(co_await shards_.system().Freshen(deadline));
    rights = resources_.access->RightsFor(*request);
  }
  QR_CO_RETURN_IF_ERROR(rights.status());
  // Every program that knows several shards can empty graphs in the state.
  const bool known = shards_.stamped() || shards_.system().AllSpeak(replica::kWireVersionPieces);
  if (known && MayClear(*rights)) change->clear = TakeClear(&change->update);
  if (!change->clear) co_return change;
  // The size of a remote shard is checked when the update is cut into parts.
  for (const Shards::Part& part : shards_.all()) {
    if (part.shard->is_local())
      QR_CO_RETURN_IF_ERROR(CheckClear(*change->clear, part.shard->state()));
  }
  co_return change;
}

Task<StatusOr<Evaluated>> UpdateEvaluation::Evaluate(ChangePtr change, DatasetView dataset,
                                                     MonotonicTime deadline, QuadsNeeded needed) {
  const std::string prefix = change->update.operations.empty() ? std::string() : FreshBlankPrefix();
  if (!ReadsDataset(*change)) dataset.shards = nullptr;
  if (IsShortData(*change) && dataset.shards == nullptr) {
    sparql::QueryLimits limits;
    if (!change->update.operations.empty()) limits.now = env_.clock().WallNow();
    co_return EvaluateChange(*change, dataset, prefix, limits, needed);
  }
  sparql::QueryLimits limits = Limits(deadline);
  if (dataset.rights != nullptr) Narrow(dataset.rights->limits, env_.clock(), &limits);
  DatasetWork<Evaluated> evaluate = [change = std::move(change), prefix, needed](
                                        const DatasetView& content,
                                        const sparql::QueryLimits& allowed) {
    return EvaluateChange(*change, content, prefix, allowed, needed);
  };
  StatusOr<Evaluated> done = co_await RunOverDataset<Evaluated>(
      env_, resources_.metrics, std::move(dataset), std::move(limits), std::move(evaluate));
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
  std::string bytes;
  PutFixed<uint64_t>(&bytes, blank_random_.Next());
  PutFixed<uint64_t>(&bytes, blank_random_.Next());
  return StrCat("b", HexEncode(bytes), "x");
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
