// The mergeable graphs of this cluster, as this node has applied the cluster metadata.
//
//   const MergeableGraphs::Ptr graph = graphs.Find("urn:quadraft:merge:stock");
//   proto::MergeableGraphRecord record = graph->record;
//   record.set_state(proto::MergeableGraphRecord::LEAVING);
//   co_await metadata.Change(graphs.Replacement(graph.get(), record), deadline);
//
// Each graph has two records. One holds its definition, the site's name and its peers. The other
// names the cluster and its last recovery, and a restore drops it. So the records alone show that a
// site was restored or recovered, before it serves any client. Use this on the event loop only.
#ifndef QUADRAFT_NODE_UPDATE_MERGEABLE_GRAPHS_H_
#define QUADRAFT_NODE_UPDATE_MERGEABLE_GRAPHS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/merge/policies.h"
#include "core/proto/merge.pb.h"
#include "core/txn/records.h"
#include "core/txn/write_set.h"
#include "node/cluster/record_cache.h"

namespace quadraft::node {

// Several datasets may have a mergeable graph with the same IRI.
struct MergeableName {
  // The id of the dataset, and the graph's name in it.
  std::string dataset, iri;

  static MergeableName OfStored(const rdf::Term& graph) {
    return {std::string(rdf::DatasetOfGraph(graph)), rdf::OwnGraphName(graph).value};
  }
  rdf::Term Stored() const { return rdf::StoredGraph(dataset, rdf::Term::Iri(iri)); }
  // Returns what follows the folder in the names of the graph's records.
  std::string Key() const { return rdf::KeyInDataset(dataset, merge::GraphIdOf(iri)); }
};

// It is immutable, so workers may share it.
struct MergeableGraph {
  // It has the stored names.
  merge::Definition definition;
  // Its state is STOPPED after a recovery, even if the stored record does not say so yet.
  proto::MergeableGraphRecord record;
  // The site was restored from a backup, and must draw a new name before it does anything else.
  bool restored = false;
  // The stored records say all of the above.
  bool settled = true;
  rdf::Term fence;
  // This is the fingerprint of the stored record.
  Hash128 fingerprint;
  MergeableName name = {};
  // It has the names of `ds`, which other sites see whatever dataset either site uses.
  merge::Definition shared = {};

  const std::string& iri() const {
    return name.dataset.empty() ? definition.graph.value : name.iri;
  }
  merge::SiteName site() const { return record.site(); }
  // Returns Unavailable while the graph starts or the site renames itself, and an error with the
  // HTTP status 409 while the site leaves.
  Status CheckUsable() const;
};

StatusOr<merge::Policies> PoliciesOf(const proto::MergePolicies& policies);
proto::MergePolicies ProtoOf(const merge::Policies& policies);

// Records are not part of transactions, so two conflicts keep commits in step with them.
//
// A site inserts this quad before it first uses a graph. An update that empties all named graphs
// reads the pattern, so it cannot commit with an outdated list of the graphs that it must spare.
rdf::Quad QuadOfCreation(std::string_view iri, merge::SiteName site, std::string_view dataset = {});
txn::ReadPattern PatternOfCreations();
// Every write to a mergeable graph reads this graph, which is always empty. A site that has begun
// to leave drops it, after which no write that has found the graph usable can commit.
rdf::Term FenceOf(std::string_view iri);

class MergeableGraphs {
 public:
  using Ptr = std::shared_ptr<const MergeableGraph>;
  using Map = std::map<std::string, Ptr, std::less<>>;

  // `records` are those of the system group, and must outlive this object. The graphs of dropped
  // datasets keep their records until they are swept, and count only `with_dropped`.
  explicit MergeableGraphs(const txn::RecordTable& records, bool with_dropped = false);

  // Returns the graphs by their stored IRIs. The reference is valid until the caller waits.
  const Map& All();
  // Returns null if there is no such graph.
  Ptr Find(std::string_view iri);

  // Returns the errors of the records that cannot be read, by MergeableName::Key. All lacks those
  // graphs, but they have dots, so nothing may treat them as ordinary ones.
  using Errors = std::map<std::string, Status>;
  const Errors& Damaged();
  // These return such an error of one graph, or of any graph in a dataset or in the cluster.
  Status CheckIntact(const MergeableName& name);
  Status CheckAllIntact(std::optional<std::string_view> dataset = std::nullopt);

  // These changes get Aborted if the graph has changed since `old`, which is null for a new graph.
  // The record of a restored site stays marked as such, unless it gets a new name. Only a new graph
  // needs `dataset`.
  std::vector<txn::RecordChange> Replacement(const MergeableGraph* old,
                                             const proto::MergeableGraphRecord& record,
                                             std::string_view dataset = {}) const;
  // Turns a damaged record into that of a site that is removing its copy.
  std::vector<txn::RecordChange> Abandonment(const MergeableName& name, merge::SiteName site) const;
  static std::vector<txn::RecordChange> Removal(const MergeableGraph& old);

 private:
  std::string Lineage() const;
  Ptr WithLineage(const MergeableGraph& stored) const;

  const txn::RecordTable& records_;
  const bool with_dropped_;
  const RecordCache<MergeableGraph> stored_;
  txn::RecordSummary seen_;
  Map graphs_;
  Errors damaged_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_MERGEABLE_GRAPHS_H_
