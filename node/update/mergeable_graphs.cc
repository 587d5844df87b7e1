#include "node/update/mergeable_graphs.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "node/cluster/cluster_metadata.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kMergeableGraphRecords = "merge/graph/";
// node/cluster/state_kinds.cc leaves these out of a restored cluster.
constexpr std::string_view kMergeLineageRecords = "merge/lineage/";

StatusOr<MergeableGraph> DecodeMergeableGraph(std::string_view key, std::string_view bytes) {
  MergeableGraph graph;
  if (!graph.record.ParseFromString(std::string(bytes))) return DataLoss("it is malformed");
  graph.name = {std::string(rdf::SplitDatasetKey(key).dataset), graph.record.iri()};
  if (graph.name.Key() != key) return DataLoss("it names another graph");
  QR_ASSIGN_OR_RETURN(const merge::Policies policies, PoliciesOf(graph.record.policies()));
  QR_ASSIGN_OR_RETURN(graph.shared, merge::Definition::Make(graph.name.iri, policies));
  const std::string_view dots = rdf::SplitInternalGraph(graph.shared.dot_family).name;
  graph.definition = {graph.name.Stored(), rdf::InternalGraphIn(graph.name.dataset, dots),
                      policies};
  graph.fence = rdf::StoredGraph(graph.name.dataset, FenceOf(graph.iri()));
  graph.fingerprint = Fingerprint(bytes);
  return graph;
}

}  // namespace

Status MergeableGraph::CheckUsable() const {
  if (record.state() == proto::MergeableGraphRecord::LEAVING) {
    // Only the code of an error passes from a shard's leader to the node that was asked.
    return AlreadyExists("nothing was done: this site is removing its copy of <", iri(),
                         ">; if `quadraft merge leave` or `rejoin` was interrupted, run it again");
  }
  if (restored)
    return Unavailable("this site was restored, and is drawing a new name for <", iri(), ">");
  if (record.state() == proto::MergeableGraphRecord::STARTING)
    return Unavailable("the mergeable graph <", iri(), "> is being created");
  return OkStatus();
}

StatusOr<merge::Policies> PoliciesOf(const proto::MergePolicies& policies) {
  return merge::Policies::Make({policies.last().begin(), policies.last().end()},
                               {policies.sum().begin(), policies.sum().end()});
}

proto::MergePolicies ProtoOf(const merge::Policies& policies) {
  proto::MergePolicies encoded;
  for (const std::string& iri : policies.last()) encoded.add_last(iri);
  for (const std::string& iri : policies.sum()) encoded.add_sum(iri);
  return encoded;
}

txn::ReadPattern PatternOfCreations() { return {.graph = rdf::InternalGraph("merge/creations")}; }

rdf::Quad QuadOfCreation(std::string_view iri, merge::SiteName site, std::string_view dataset) {
  return {FenceOf(iri), rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "merge/site")),
          rdf::Term::Literal(merge::HexOf(site)), rdf::InternalGraphIn(dataset, "merge/creations")};
}

rdf::Term FenceOf(std::string_view iri) {
  return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "merge/", merge::GraphIdOf(iri)));
}

MergeableGraphs::MergeableGraphs(const txn::RecordTable& records, bool with_dropped)
    : records_(records),
      with_dropped_(with_dropped),
      stored_(records, kMergeableGraphRecords, DecodeMergeableGraph) {}

std::string MergeableGraphs::Lineage() const {
  const std::string* const cluster = records_.Find(kClusterRecord);
  const std::string* const recovery = records_.Find(kRecoveryRecord);
  return StrCat(cluster == nullptr ? "" : *cluster, "/", recovery == nullptr ? "" : *recovery);
}

MergeableGraphs::Ptr MergeableGraphs::WithLineage(const MergeableGraph& stored) const {
  using Record = proto::MergeableGraphRecord;
  auto graph = std::make_shared<MergeableGraph>(stored);
  Record& record = graph->record;
  const std::string* const lineage = records_.Find(StrCat(kMergeLineageRecords, stored.name.Key()));
  graph->restored = lineage == nullptr && !QR_MUTANT("restored-site-keeps-name");
  const bool recovered =
      lineage != nullptr && *lineage != Lineage() && !QR_MUTANT("sync-after-recovery");
  graph->settled = !graph->restored && !recovered;
  if (recovered) record.set_state_before_leaving(Record::STOPPED);
  if (recovered && (record.state() == Record::ACTIVE || record.state() == Record::PAUSED)) {
    record.set_state(Record::STOPPED);
    record.set_reason(
        "it was recovered from the loss of a majority, and may have lost dots that it has reported "
        "as seen");
  }
  return graph;
}

const MergeableGraphs::Map& MergeableGraphs::All() {
  if (std::exchange(seen_, records_.summary()) == records_.summary()) return graphs_;
  graphs_.clear();
  damaged_.clear();
  for (const auto& [key, stored] : stored_.all()) {
    const std::string dropped = StrCat(kDroppedDatasetRecords, rdf::SplitDatasetKey(key).dataset);
    if (!with_dropped_ && records_.Find(dropped) != nullptr) continue;
    if (stored.ok()) {
      graphs_[stored->definition.graph.value] = WithLineage(*stored);
      continue;
    }
    damaged_[key] =
        DataLoss("a mergeable graph is damaged: ", stored.status().message(),
                 "; export the graph, run `quadraft merge leave --force`, and join it again");
  }
  return graphs_;
}

const MergeableGraphs::Errors& MergeableGraphs::Damaged() {
  All();
  return damaged_;
}

Status MergeableGraphs::CheckIntact(const MergeableName& name) {
  const auto found = Damaged().find(name.Key());
  return found == damaged_.end() ? OkStatus() : found->second;
}

Status MergeableGraphs::CheckAllIntact(std::optional<std::string_view> dataset) {
  for (const auto& [key, error] : Damaged()) {
    if (!dataset || rdf::SplitDatasetKey(key).dataset == *dataset) return error;
  }
  return OkStatus();
}

MergeableGraphs::Ptr MergeableGraphs::Find(std::string_view iri) {
  const Map& all = All();
  const auto found = all.find(iri);
  return found == all.end() ? nullptr : found->second;
}

std::vector<txn::RecordChange> MergeableGraphs::Replacement(
    const MergeableGraph* old, const proto::MergeableGraphRecord& record,
    std::string_view dataset) const {
  const MergeableName name{old != nullptr ? old->name.dataset : std::string(dataset), record.iri()};
  QR_CHECK(old == nullptr || old->name.iri.empty() || old->name.iri == name.iri)
      << "a mergeable graph changes its IRI";
  std::vector<txn::RecordChange> changes;
  changes.push_back({StrCat(kMergeableGraphRecords, name.Key()), record.SerializeAsString(),
                     old == nullptr ? Fingerprint("") : old->fingerprint});
  // A recovery since `old` was read must stay visible, so the lineage is written only by a caller
  // that has seen it change, or that gives the site a new name.
  const bool renames = old == nullptr || old->site() != record.site();
  QR_CHECK(renames || record.removing() || !old->record.removing())
      << "a site keeps its name for a copy that it has begun to remove";
  if (renames || (!old->settled && !old->restored))
    changes.push_back({StrCat(kMergeLineageRecords, name.Key()), Lineage()});
  return changes;
}

std::vector<txn::RecordChange> MergeableGraphs::Abandonment(const MergeableName& name,
                                                            merge::SiteName site) const {
  proto::MergeableGraphRecord record;
  record.set_iri(name.iri);
  record.set_site(site);
  record.set_state(proto::MergeableGraphRecord::LEAVING);
  record.set_removing(true);
  std::vector<txn::RecordChange> changes = Replacement(nullptr, record, name.dataset);
  const std::string stored = stored_.NameOf(name.Key());
  changes.front() = {stored, record.SerializeAsString(), records_.FingerprintOf(stored)};
  return changes;
}

std::vector<txn::RecordChange> MergeableGraphs::Removal(const MergeableGraph& old) {
  const std::string key = MergeableName{old.name.dataset, old.iri()}.Key();
  return {{StrCat(kMergeableGraphRecords, key), std::nullopt, old.fingerprint},
          {StrCat(kMergeLineageRecords, key), std::nullopt}};
}

}  // namespace quadraft::node
