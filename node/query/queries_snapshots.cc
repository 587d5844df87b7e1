// The part of Queries that takes a snapshot, and narrows it to what the reader may see.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/unavailable_here.h"
#include "core/rdf/dataset_graph.h"
#include "node/auth/graph_use.h"
#include "node/query/inference.h"
#include "node/query/key_lookups.h"
#include "node/query/query_answering.h"
#include "node/query/read_set.h"
#include "sparql/exec/context.h"

namespace quadraft::node {
namespace {

// A read waits this long for one of several shards that cannot answer.
constexpr Duration kShardsTimeout = seconds(5);

// Only a query has the parameter `consistency`, which other readers must not be advised to use.
Status NotFreshEnough(const Freshness& freshness, const Status& why, bool is_query) {
  // The moment that the request names has not come yet, or is gone.
  if (absl::IsInvalidArgument(why) || absl::IsFailedPrecondition(why)) return why;
  if (IsUnavailableHere(why)) return why;
  if (freshness.consistency == sparql::Consistency::kBounded) {
    return Unavailable("what this node has may be more than ", freshness.bound / milliseconds(1),
                       " ms behind: ", why.message(),
                       "; retry, allow a longer max-staleness, or ask with consistency=local");
  }
  return Unavailable("a linearizable read is not possible now: ", why.message(), "; retry",
                     is_query ? ", or ask with consistency=local for what this node has" : "");
}

bool MayReachOtherDatasets(const sparql::Query& query) {
  return std::ranges::any_of(PatternsReadBy(query), [](const txn::ReadPattern& pattern) {
    return !pattern.graph || rdf::HasDatasetPrefix(*pattern.graph);
  });
}

// Does what Access::Restrict will do once this node has heard of further datasets.
StatusOr<DatasetView> RestrictToFirstDataset(Access& access, DatasetView content,
                                             const PrincipalPtr& by) {
  if (by == nullptr) return RestrictTo(std::move(content), AllRightsIn(""));
  QR_RETURN_IF_ERROR(access.Check(by, auth::kReadData));
  auto rights = std::make_shared<auth::Rights>(*access.RightsOf(*by));
  if (!rights->graphs.dataset()) rights->graphs.ConfineTo("");
  return RestrictTo(std::move(content), std::move(rights));
}

}  // namespace

Task<StatusOr<DatasetView>> Queries::Read(Freshness freshness, MonotonicTime deadline,
                                          PrincipalPtr by, bool opens_all) {
  sparql::QueryLimits limits;
  limits.clock = &env_.clock();
  limits.deadline = deadline;
  co_return co_await ReadFor(std::move(by), freshness, limits, nullptr, WholeDataset(), opens_all,
                             !opens_all);
}

Task<StatusOr<DatasetView>> Queries::ReadPart(std::vector<txn::ReadPattern> read_set,
                                              Freshness freshness, MonotonicTime deadline,
                                              PrincipalPtr by, bool opens_all) {
  const sparql::QueryLimits limits{.clock = &env_.clock(), .deadline = deadline};
  co_return co_await ReadFor(std::move(by), freshness, limits, nullptr, std::move(read_set),
                             opens_all, /*only_view=*/false);
}

bool Queries::BeginsAnew(const Status& status, int snapshots, MonotonicTime deadline) const {
  return sparql::IsShardFailure(status) && snapshots < kSnapshotsMax &&
         env_.clock().Now() < deadline;
}

sparql::QueryLimits Queries::LimitsOver(const DatasetView& dataset, MonotonicTime deadline) {
  // Only gathering takes memory here.
  if (dataset.shards == nullptr) return {.clock = &env_.clock(), .deadline = deadline};
  sparql::QueryLimits limits = resources_.Limits(env_, deadline);
  if (dataset.rights != nullptr) Narrow(dataset.rights->limits, env_.clock(), &limits);
  return limits;
}

Task<StatusOr<DatasetView>> Queries::ReadFor(PrincipalPtr by, Freshness freshness,
                                             const sparql::QueryLimits& limits,
                                             std::shared_ptr<Wakeup> wakeup,
                                             std::vector<txn::ReadPattern> read_set, bool opens_all,
                                             bool only_view, const sparql::Query* query,
                                             std::vector<txn::ReadPattern> selective,
                                             KeyLookupsAt key_lookups) {
  const auto request = [&](std::vector<txn::ReadPattern> patterns) {
    return ReadRequest{.read_set = std::move(patterns),
                       .freshness = freshness,
                       .deadline = limits.deadline,
                       .retry_timeout = kShardsTimeout,
                       .cancelled = limits.cancelled,
                       .wakeup = wakeup,
                       .opens_all = opens_all,
                       .only_view = only_view};
  };
  const bool local = freshness.consistency == sparql::Consistency::kLocal;
  ReadRequest read = request(std::move(read_set));
  read.selective = std::move(selective);
  read.key_lookups = std::move(key_lookups);
  auto snapshot = co_await snapshots_.Take(std::move(read));
  if (absl::IsCancelled(snapshot.status())) QR_CO_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
  Access& access = *resources_.access;
  if (!snapshot.ok() && by != nullptr)
    QR_CO_RETURN_IF_ERROR(snapshots_.ErrorInDataset(access.DatasetIdOf(by).value_or(""), freshness,
                                                    snapshot.status()));
  if (!snapshot.ok() && (local || !snapshots_.has_data())) co_return snapshot.status();
  if (!snapshot.ok()) co_return NotFreshEnough(freshness, snapshot.status(), query != nullptr);
  if (!local && env_.clock().Now() >= limits.deadline)
    co_return DeadlineExceeded("the query's time was over before it could begin");
  // With one shard, the read barrier has brought the settings too.
  if (by == nullptr && snapshots_.uses_read_set())
    QR_CO_RETURN_IF_ERROR(co_await snapshots_.AwaitOpenAccess(freshness, limits.deadline));
  if (by == nullptr && access.required()) {
    co_return Status(absl::StatusCode::kUnauthenticated,
                     "this request needs a login");  // This node had not heard of it.
  }
  if (DatasetView& whole = snapshot->dataset; whole.exact && whole.view != nullptr)
    whole.version = whole.digest;
  if (by != nullptr)
    QR_CO_RETURN_IF_ERROR(
        co_await snapshots_.AwaitAccounts(request(std::vector<txn::ReadPattern>()), snapshot->at));
  if (by != nullptr && !by->dataset.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const std::string id, access.DatasetIdOf(by));
    QR_CO_RETURN_IF_ERROR(snapshots_.FitToDataset(id, freshness, only_view, &*snapshot));
  }
  if (freshness.consistency != sparql::Consistency::kLinearizable && !access.has_datasets() &&
      snapshots_.MayShowUnknownDatasets(snapshot->dataset, opens_all) &&
      (query == nullptr || MayReachOtherDatasets(*query)))
    co_return RestrictToFirstDataset(access, std::move(snapshot->dataset), by);
  co_return access.Restrict(std::move(snapshot->dataset), by);
}

Task<StatusOr<DatasetView>> Queries::SnapshotFor(const sparql::Query& query, bool lookup,
                                                 Answering& a) {
  // A stream reaches its last shard only when its client has read all others.
  const bool opens_all = snapshots_.uses_read_set() && !lookup && sparql::IsStreamed(query);
  a.transaction = TransactionOf(a.writer);
  if (a.transaction != nullptr)
    return a.transaction->Read(PatternsReadBy(query), a.request.freshness, a.limits.deadline,
                               opens_all);
  std::vector<txn::ReadPattern> patterns;
  if (snapshots_.uses_read_set()) patterns = PatternsReadBy(query);
  std::vector<txn::ReadPattern> read_set = SubjectsOf(patterns, snapshots_.shard_count());
  if (!lookup) snapshots_.CountJoin(snapshots_.has_families() ? patterns : read_set);
  const bool infers = sparql::IsOnDemand(query.entailment);  // It needs the digest, too.
  KeyLookupsAt key_lookups = KeyLookupsOf(query, a.request, patterns);
  // EXPLAIN shows what the query does if it finds many quads.
  if (opens_all || a.request.explain) patterns.clear();
  return ReadFor(a.request.by, a.request.freshness, a.limits, a.running.wakeup, std::move(read_set),
                 opens_all, !opens_all && !infers, &query,
                 SelectivePatternsOf(query, std::move(patterns)), std::move(key_lookups));
}

KeyLookupsAt Queries::KeyLookupsOf(const sparql::Query& query, const QueryRequest& request,
                                   const std::vector<txn::ReadPattern>& patterns) {
  const auto has_subject = [](const txn::ReadPattern& one) { return one.subject.has_value(); };
  if (std::ranges::all_of(patterns, has_subject) || key_indexes_.InUse() == nullptr) return nullptr;
  return [this, &query, patterns, by = request.by, explains = request.explain](Timestamp at) {
    Access& access = *resources_.access;
    KeyLookups lookups;
    lookups.hides_misses = by != nullptr && !access.RightsOf(*by)->graphs.Everywhere(auth::kRead);
    const std::shared_ptr<const KeyBuilds>& builds = key_indexes_.InUse();
    const StatusOr<std::string> dataset = access.DatasetIdOf(by);
    // A plan names the shards that were asked, and so would show that a hidden quad has the key.
    if (builds != nullptr && dataset.ok() && !(explains && lookups.hides_misses))
      lookups.keys = KeysToLocate(query, *builds, *dataset, at);
    if (!lookups.keys.empty() && !explains)
      lookups.selective = PatternsToCopy(patterns, lookups.keys);
    return lookups;
  };
}

void Queries::NoteSnapshot(const sparql::Query& query, const DatasetView& content, bool plans,
                           Answering& a) {
  if (a.writer.notes().audited) a.writer.notes().read = GraphsReadBy(query, content.rights.get());
  a.at = content.at;
  a.copied_bytes += content.copied_bytes;
  a.moment = content.moment;
  // A transaction's own writes must stay out of the node's caches.
  if (std::exchange(a.transaction, nullptr) != nullptr) return;
  if (sparql::IsOnDemand(query.entailment))
    a.limits.ontologies = OntologiesOf(resources_.ontologies, content);
  if (plans && a.request.learns) a.limits.plan_memory = resources_.PlanMemoryFor(query, content);
}

void Queries::CompleteLimits(const DatasetView& content, sparql::QueryLimits* limits) const {
  limits->now = env_.clock().WallNow();
  // The read barrier may have brought another catalog.
  if (limits->indexes != resources_.indexes) limits->indexes = resources_.indexes;
  limits->has_older_nodes = resources_.has_older_nodes;
  UseIndexesOfDataset(content.rights.get(), limits);
}

}  // namespace quadraft::node
