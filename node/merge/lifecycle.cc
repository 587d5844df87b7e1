#include "node/merge/lifecycle.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/merge/limits.h"
#include "node/cluster/cluster_metadata.h"
#include "node/merge/site_erasures.h"
#include "node/shard/shard.h"
#include "node/update/clear_update.h"

namespace quadraft::node::merging {
namespace {

// An earlier program would take the record of such a graph for one of `ds`.
constexpr uint32_t kFormatsWithMergesInDatasets = 17;

Status KeepsChanging(std::string_view iri) {
  return Aborted("other requests keep changing the mergeable graph <", iri, ">; retry");
}

txn::ReadPattern PatternOfCreation(const MergeableGraph& graph) {
  const rdf::Quad quad = QuadOfCreation(graph.iri(), graph.site(), graph.name.dataset);
  return {quad.subject, quad.predicate, std::nullopt, quad.graph};
}

// A site takes any change of the cluster's id for a recovery, so the cluster must have one before
// the site draws a name. An idle cluster, or one that was founded for a restore, may still lack it.
Task<Status> PrepareLineage(const FeatureContext& context) {
  QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context));
  co_return co_await FreshenGraphs(context);
}

OptimisticCommit WithDrop(OptimisticCommit commit, const rdf::Term& graph) {
  commit.tail.emplace_back().set_update(StrCat("DROP SILENT GRAPH <", graph.value, ">"));
  return commit;
}

}  // namespace

Status CheckSamePolicies(const merge::Definition& here, const merge::Policies& other,
                         std::string_view whose) {
  if (here.policies == other || QR_MUTANT("policies-not-compared")) return OkStatus();
  return Conflict(
      StrCat("nothing was done: <", here.graph.value, "> has the policies ", here.policies.Text(),
             " at this site, and ", whose, " has ", other.Text(),
             "; policies are fixed at creation, so use another name, or leave the graph first"));
}

Status SameName(merge::SiteName site) {
  return Conflict(
      StrCat("both sites have the name ", merge::HexOf(site),
             ", so the peer is this site itself, or one is a copy of the other's folder; "
             "name another peer, or run `quadraft merge rejoin` on the copy"));
}

Task<Status> Lifecycle::Replace(GraphPtr old, GraphRecord record) {
  co_return co_await context_.metadata.Change(GraphsOf(context_).Replacement(old.get(), record),
                                              context_.Deadline());
}

Task<StatusOr<GraphPtr>> Lifecycle::Modify(MergeableName name, Change change) {
  RecordPlan plan = [&]() -> StatusOr<RecordChanges> {
    QR_ASSIGN_OR_RETURN(const GraphPtr old, FindGraph(context_, name));
    GraphRecord record = old->record;
    QR_RETURN_IF_ERROR(change(record));
    if (record.SerializeAsString() == old->record.SerializeAsString()) return RecordChanges();
    return GraphsOf(context_).Replacement(old.get(), record);
  };
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  QR_CO_RETURN_IF_ERROR(co_await ChangeRecords(context_, std::move(plan)));
  co_return co_await FindFresh(context_, name);
}

Task<StatusOr<bool>> Lifecycle::Create(MergeableName name, merge::Policies policies) {
  QR_CO_ASSIGN_OR_RETURN(const auto definition,
                         merge::Definition::Make(name.iri, std::move(policies)));
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  if (!name.dataset.empty()) {
    QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(context_.system.formats(),
                                                  "mergeable graphs in further datasets",
                                                  kFormatsWithMergesInDatasets));
  }
  QR_CO_RETURN_IF_ERROR(co_await PrepareLineage(context_));
  QR_CO_RETURN_IF_ERROR(GraphsOf(context_).CheckIntact(name));
  bool created = false;
  if (GraphsOf(context_).Find(name.Stored().value) == nullptr) {
    if (GraphsOf(context_).All().size() >= merge::kGraphsMax)
      co_return Conflict(
          StrCat("nothing was done: a site has at most ", merge::kGraphsMax, " mergeable graphs"));
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context_.changes.Now(context_.Deadline()));
    const auto stream = context_.changes.Read(SiteStore::AllOf(name.Stored(), now));
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> quads, co_await stream->Next());
    if (!quads.empty() && GraphsOf(context_).Find(name.Stored().value) == nullptr) {
      co_return Conflict(
          StrCat("nothing was done: an ordinary graph <", name.iri,
                 "> has quads; move them to another graph, and insert them after the creation"));
    }
    GraphRecord record;
    record.set_iri(name.iri);
    *record.mutable_policies() = ProtoOf(definition.policies);
    record.set_site(DrawName(context_));
    // Aborted means that another request was first.
    const Status made = co_await context_.metadata.Change(
        GraphsOf(context_).Replacement(nullptr, record, name.dataset), context_.Deadline());
    if (!made.ok() && !absl::IsAborted(made)) co_return made;
    created = made.ok();
  }
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context_, name));
  QR_CO_RETURN_IF_ERROR(CheckSamePolicies(graph->shared, definition.policies, "the request"));
  if (graph->record.state() == GraphRecord::LEAVING) co_return graph->CheckUsable();
  QR_CO_RETURN_IF_ERROR(co_await Settle(name));
  co_return created;
}

Task<Status> Lifecycle::Stop(GraphPtr graph, std::string reason) {
  Change stop = [&](GraphRecord& record) {
    const bool runs =
        record.state() == GraphRecord::ACTIVE || record.state() == GraphRecord::PAUSED;
    if (record.site() != graph->site() || !runs) return OkStatus();
    record.set_state(GraphRecord::STOPPED);
    record.set_reason(reason);
    return OkStatus();
  };
  context_.env.Log(LogLevel::kWarning,
                   StrCat("this site stops merging <", graph->iri(), ">, because ", reason));
  co_return (co_await Modify(graph->name, std::move(stop))).status();
}

bool Lifecycle::IsUnsettled(const MergeableGraph& graph) {
  const GraphRecord::State state = graph.record.state();
  return state == GraphRecord::STARTING || (!graph.settled && state != GraphRecord::LEAVING);
}

Task<Status> Lifecycle::Settle(MergeableName name) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context_, name));
    if (!IsUnsettled(*graph)) co_return OkStatus();
    Task<Status> step = graph->restored  ? Rename(graph)
                        : graph->settled ? Activate(graph)
                                         : Replace(graph, graph->record);
    // Aborted means that another node has taken the step.
    const Status done = co_await std::move(step);
    if (!done.ok() && !absl::IsAborted(done)) co_return done;
  }
  co_return KeepsChanging(name.iri);
}

Task<Status> Lifecycle::Activate(GraphPtr graph) {
  const SiteStore store(context_, graph);
  // The records of a backup can be older than its quads, so a restore may leave dots without a
  // graph.
  QR_CO_RETURN_IF_ERROR((co_await DeleteAll(graph, store.dot_family(), nullptr)).status());
  OptimisticCommit commit = store.NewCommit();
  commit.internal_writes.inserts.push_back(
      QuadOfCreation(graph->iri(), graph->site(), graph->name.dataset));
  QR_CO_RETURN_IF_ERROR((co_await store.Commit(commit)).status());
  GraphRecord record = graph->record;
  record.set_state(GraphRecord::ACTIVE);
  co_return co_await Replace(graph, std::move(record));
}

// The old name stays in the vector, up to the newest timestamp that the backup shows of it. That
// covers every dot which the old site had sent or kept by then, and none that it wrote later.
Task<Status> Lifecycle::Rename(GraphPtr graph) {
  QR_CO_RETURN_IF_ERROR(co_await PrepareLineage(context_));
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(SiteState state, co_await store.ReadState(now));
  SiteStore::BatchVisitor find_newest = [&](std::vector<Toggle> dots) -> Task<StatusOr<bool>> {
    for (Toggle& toggle : dots) {
      if (merge::SiteOfDot(toggle.quad.graph, store.shared_family()) != graph->site()) continue;
      QR_CO_ASSIGN_OR_RETURN(const merge::Dot dot,
                             merge::DotOf(std::move(toggle.quad), store.shared_family()));
      state.head.at = std::max(state.head.at, dot.at);
    }
    co_return true;
  };
  QR_CO_RETURN_IF_ERROR((co_await store.VisitShared(SiteStore::AllOf(store.dot_family(), now),
                                                    std::move(find_newest)))
                            .status());
  if (state.head.at != Timestamp())
    QR_CO_RETURN_IF_ERROR(state.vector.Raise(graph->site(), state.head));
  GraphRecord record = graph->record;
  record.set_site(DrawName(context_));
  if (record.state() == GraphRecord::ACTIVE && !record.peers().empty()) {
    record.set_state(GraphRecord::PAUSED);
    record.set_reason("it was restored from a backup; `quadraft merge sync` resumes its rounds");
  }
  OptimisticCommit commit = store.NewCommit();
  commit.internal_writes.inserts.push_back(store.VectorQuad(record.site(), 1, state.vector));
  QR_CO_RETURN_IF_ERROR((co_await store.Commit(commit)).status());
  QR_CO_RETURN_IF_ERROR(co_await Replace(graph, std::move(record)));
  // What the old name leaves behind is only a waste of space, so a failure does not matter.
  const std::string old = SiteStore::NameAt(graph->site(), "").value;
  const std::function<bool(const rdf::Quad&)> is_old = [old](const rdf::Quad& quad) {
    return quad.subject.value.starts_with(old);
  };
  (co_await DeleteAll(graph, store.StateGraph(), is_old)).IgnoreError();
  (co_await DeleteAll(graph, store.HeadFamily(), is_old)).IgnoreError();
  co_return OkStatus();
}

// A restored site deletes only what belongs to its old name, which needs no guard. Otherwise the
// snapshot comes before the look at the record. A site inserts its quad of creation after it
// has changed the record, and before it uses the graph. So either step notices a later use.
Task<StatusOr<OptimisticCommit>> Lifecycle::RemovalOf(GraphPtr graph) {
  OptimisticCommit commit = SiteStore(context_, graph).NewCommit(Origin::kLeavingSite);
  commit.reads.push_back(PatternOfCreation(*graph));
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await context_.changes.Now(context_.Deadline()));
  if (graph->restored && graph->record.state() != GraphRecord::LEAVING) co_return commit;
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr now, co_await FindFresh(context_, graph->name));
  if (now->site() != graph->site() || now->record.state() != graph->record.state())
    co_return KeepsChanging(graph->iri());
  co_return commit;
}

Task<StatusOr<uint64_t>> Lifecycle::DeleteAll(GraphPtr graph, rdf::Term from,
                                              std::function<bool(const rdf::Quad&)> only) {
  const SiteStore store(context_, graph);
  uint64_t deleted = 0;
  SiteStore::Deletion deletion{
      .part_quads = kQuadsPerRemoval, .only = std::move(only), .deleted = &deleted};
  QR_CO_ASSIGN_OR_RETURN(deletion.commit, co_await RemovalOf(graph));
  ChangesRequest all = SiteStore::AllOf(from, deletion.commit.snapshot);
  QR_CO_RETURN_IF_ERROR(co_await store.DeleteInParts(std::move(all), std::move(deletion)));
  co_return deleted;
}

Status Lifecycle::BeginLeaving(GraphRecord& record) {
  if (record.state() != GraphRecord::LEAVING) record.set_state_before_leaving(record.state());
  record.set_state(GraphRecord::LEAVING);
  return OkStatus();
}

Task<Status> Lifecycle::Reopen(MergeableName name) {
  Change reopen = [](GraphRecord& record) {
    if (record.state() == GraphRecord::LEAVING && !record.removing())
      record.set_state(record.state_before_leaving());
    return OkStatus();
  };
  co_return (co_await Modify(std::move(name), std::move(reopen))).status();
}

Task<StatusOr<GraphPtr>> Lifecycle::Close(MergeableName name,
                                          std::optional<Timestamp> unchanged_since) {
  Change begin = BeginLeaving;
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await Modify(name, std::move(begin)));
  if (graph->record.state() != GraphRecord::LEAVING) co_return KeepsChanging(name.iri);
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(OptimisticCommit removal, co_await RemovalOf(graph));
  const OptimisticCommit fence = WithDrop(std::move(removal), graph->fence);
  QR_CO_RETURN_IF_ERROR((co_await store.Commit(fence)).status());
  if (graph->record.removing()) co_return graph;
  bool unchanged = true;
  if (unchanged_since) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
    QR_CO_ASSIGN_OR_RETURN(const auto none,
                           co_await store.ReadFew(store.ChangedDots(*unchanged_since, now), 0));
    unchanged = none && *unchanged_since <= now;
  }
  if (unchanged) {
    GraphRecord record = graph->record;
    record.set_removing(true);
    QR_CO_RETURN_IF_ERROR(co_await Replace(graph, std::move(record)));
    co_return co_await FindFresh(context_, name);
  }
  QR_CO_RETURN_IF_ERROR(co_await Reopen(name));
  co_return Aborted("nothing was done: <", name.iri,
                    "> has changed in the meantime, and those changes would be lost; "
                    "stop the applications that write to it, and repeat the command");
}

Task<StatusOr<uint64_t>> Lifecycle::Purge(GraphPtr graph) {
  if (!graph->record.removing()) co_return KeepsChanging(graph->iri());
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(OptimisticCommit removal, co_await RemovalOf(graph));
  const OptimisticCommit drop = WithDrop(std::move(removal), graph->definition.graph);
  const StatusOr<proto::MutationResponse> dropped = co_await store.Run(MutationOf(drop));
  uint64_t quads = 0;
  if (IsClearTooLarge(dropped.status())) {
    QR_CO_ASSIGN_OR_RETURN(quads, co_await DeleteAll(graph, graph->definition.graph, nullptr));
  } else {
    QR_CO_RETURN_IF_ERROR(dropped.status());
    quads = dropped->deleted();
  }
  const std::vector<rdf::Term> internal = {store.dot_family(), store.StateGraph(),
                                           store.HeadFamily()};
  for (const rdf::Term& from : internal)
    QR_CO_RETURN_IF_ERROR((co_await DeleteAll(graph, from, nullptr)).status());
  QR_CO_ASSIGN_OR_RETURN(removal, co_await RemovalOf(graph));
  QR_CO_ASSIGN_OR_RETURN(
      removal.internal_writes.deletes,
      co_await store.Read(PatternOfCreation(*graph), removal.snapshot, merge::kSitesMax));
  QR_CO_RETURN_IF_ERROR((co_await store.Commit(removal)).status());
  co_return quads;
}

Task<StatusOr<uint64_t>> Lifecycle::Leave(MergeableName name,
                                          std::optional<Timestamp> unchanged_since) {
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await Close(name, unchanged_since));
  QR_CO_ASSIGN_OR_RETURN(const uint64_t quads, co_await Purge(graph));
  // A site that rejoins keeps the erasures instead, so that it need not perform them again.
  const SharedErasures erasures(name);
  QR_CO_RETURN_IF_ERROR((co_await DeleteAll(graph, erasures.graph(), nullptr)).status());
  QR_CO_RETURN_IF_ERROR(
      co_await context_.metadata.Change(MergeableGraphs::Removal(*graph), context_.Deadline()));
  co_return quads;
}

Task<Status> Lifecycle::AbandonIfDamaged(MergeableName name) {
  RecordPlan plan = [&]() -> StatusOr<RecordChanges> {
    if (!absl::IsDataLoss(FindGraph(context_, name).status())) return RecordChanges();
    return GraphsOf(context_).Abandonment(name, DrawName(context_));
  };
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  co_return co_await ChangeRecords(context_, std::move(plan));
}

Task<Status> Lifecycle::StartAnew(MergeableName name, std::optional<Timestamp> unchanged_since) {
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await Close(name, unchanged_since));
  QR_CO_RETURN_IF_ERROR((co_await Purge(graph)).status());
  const SiteStore store(context_, graph);
  QR_CO_RETURN_IF_ERROR(co_await SiteErasures::Recount(store));
  GraphRecord record = graph->record;
  record.set_site(DrawName(context_));
  record.set_state(GraphRecord::STARTING);
  record.clear_reason();
  record.clear_removing();
  record.set_rejoined(true);
  QR_CO_RETURN_IF_ERROR(co_await Replace(graph, std::move(record)));
  co_return co_await Settle(name);
}

}  // namespace quadraft::node::merging
