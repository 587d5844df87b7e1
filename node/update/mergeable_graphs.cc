#include "node/update/mergeable_graphs.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "node/cluster/cluster_metadata.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kMergeableGraphRecords = "merge/graph/";
// node/backup/portable_records.h leaves these out of a restored cluster.
constexpr std::string_view kMergeLineageRecords = "merge/lineage/";

std::string MergeRecordName(std::string_view folder, std::string_view iri) {
  return StrCat(folder, merge::GraphIdOf(iri));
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

rdf::Quad QuadOfCreation(std::string_view iri, merge::SiteName site) {
  return {FenceOf(iri), rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "merge/site")),
          rdf::Term::Literal(merge::HexOf(site)), rdf::InternalGraph("merge/creations")};
}

rdf::Term FenceOf(std::string_view iri) {
  return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "merge/", merge::GraphIdOf(iri)));
}

std::string MergeableGraphs::Lineage() const {
  const std::string* const cluster = records_.Find(kClusterRecord);
  const std::string* const recovery = records_.Find(kRecoveryRecord);
  return StrCat(cluster == nullptr ? "" : *cluster, "/", recovery == nullptr ? "" : *recovery);
}

MergeableGraphs::Ptr MergeableGraphs::Decode(const std::string& bytes) const {
  using Record = proto::MergeableGraphRecord;
  auto graph = std::make_shared<MergeableGraph>();
  Record& record = graph->record;
  if (!record.ParseFromString(bytes)) return nullptr;
  StatusOr<merge::Policies> policies = PoliciesOf(record.policies());
  if (!policies.ok()) return nullptr;
  StatusOr<merge::Definition> definition =
      merge::Definition::Make(record.iri(), *std::move(policies));
  if (!definition.ok()) return nullptr;
  graph->definition = *std::move(definition);
  graph->fence = FenceOf(record.iri());
  graph->fingerprint = Fingerprint(bytes);
  const std::string* const lineage =
      records_.Find(MergeRecordName(kMergeLineageRecords, record.iri()));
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
  const txn::RecordTable::Records& all = records_.records();
  for (auto record = all.lower_bound(kMergeableGraphRecords);
       record != all.end() && record->first.starts_with(kMergeableGraphRecords); ++record) {
    if (Ptr graph = Decode(record->second)) graphs_[graph->iri()] = graph;
  }
  return graphs_;
}

MergeableGraphs::Ptr MergeableGraphs::Find(std::string_view iri) {
  const Map& all = All();
  const auto found = all.find(iri);
  return found == all.end() ? nullptr : found->second;
}

std::vector<txn::RecordChange> MergeableGraphs::Replacement(
    const MergeableGraph* old, const proto::MergeableGraphRecord& record) const {
  std::vector<txn::RecordChange> changes;
  changes.push_back({MergeRecordName(kMergeableGraphRecords, record.iri()),
                     record.SerializeAsString(),
                     old == nullptr ? Fingerprint("") : old->fingerprint});
  // A recovery since `old` was read must stay visible, so the lineage is written only by a caller
  // that has seen it change, or that gives the site a new name.
  const bool renames = old == nullptr || old->site() != record.site();
  if (renames || (!old->settled && !old->restored))
    changes.push_back({MergeRecordName(kMergeLineageRecords, record.iri()), Lineage()});
  return changes;
}

std::vector<txn::RecordChange> MergeableGraphs::Removal(const MergeableGraph& old) {
  return {{MergeRecordName(kMergeableGraphRecords, old.iri()), std::nullopt, old.fingerprint},
          {MergeRecordName(kMergeLineageRecords, old.iri()), std::nullopt}};
}

}  // namespace quadraft::node
