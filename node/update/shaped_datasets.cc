#include "node/update/shaped_datasets.h"

#include <utility>
#include <vector>

#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/query/dataset_work.h"
#include "sparql/shacl/commit/graph_views.h"
#include "sparql/shacl/commit/shapes_root.h"

namespace quadraft::node {
namespace {

// The value is the lineage in which the list is complete.
constexpr std::string_view kShapesSurveyRecord = "shapes/surveyed";

std::string RecordOfShaped(std::string_view dataset_id) {
  return StrCat("shapes/used/", dataset_id, "/");
}

bool AreShapesSurveyed(const txn::RecordTable& records, Hash128 lineage) {
  const std::string* const surveyed = records.Find(kShapesSurveyRecord);
  return surveyed != nullptr && *surveyed == lineage.ToHex();
}

StatusOr<bool> HasShapesGraph(const store::ReadView& store, std::string_view dataset_id) {
  const rdf::Term root = rdf::StoredGraph(dataset_id, rdf::Term::Iri(sparql::shacl::kShapesRoot));
  Status scan = sparql::shacl::ForEachQuad(
      store, {.graph = root}, [](const rdf::Quad&) { return AlreadyExists("one quad is enough"); });
  if (scan.ok() || absl::IsAlreadyExists(scan)) return !scan.ok();
  return scan;
}

}  // namespace

// A digest may be all that a recovery has left of the shapes.
bool IsWithoutShapes(const txn::RecordTable& records, std::string_view dataset_id,
                     Hash128 lineage) {
  return AreShapesSurveyed(records, lineage) &&
         records.Find(RecordOfShaped(dataset_id)) == nullptr &&
         records.Find(StrCat(kDatasetShapesRecords, dataset_id, "/")) == nullptr;
}

Task<Status> ListAsShaped(const SchemaCache::Parts& parts, std::string dataset_id,
                          MonotonicTime deadline) {
  const txn::RecordTable& records = parts.shards.system().state().records();
  const std::string name = RecordOfShaped(dataset_id);
  if (records.Find(name) != nullptr) co_return OkStatus();
  std::vector<txn::RecordChange> changes = {{name, "yes"}};
  const Status set = co_await parts.metadata->Change(std::move(changes), deadline);
  if (records.Find(name) != nullptr) co_return OkStatus();
  co_return Unavailable("nothing was done: shapes could not be turned on (", set.message(), ")");
}

Task<Status> SurveyShapes(const SchemaCache::Parts& parts, DatasetView store, Hash128 lineage,
                          MonotonicTime deadline) {
  using Ids = std::vector<std::string>;
  const txn::RecordTable& records = parts.shards.system().state().records();
  if (AreShapesSurveyed(records, lineage)) co_return OkStatus();
  // Any dataset that is newer than the lineage lists itself.
  DatasetWork<Ids> find = [names = DatasetNamesIn(records)](
                              const DatasetView& all, const sparql::QueryLimits&) -> StatusOr<Ids> {
    Ids shaped;
    for (const auto& [id, name] : names) {
      QR_ASSIGN_OR_RETURN(const bool has_shapes, HasShapesGraph(*all.view, id));
      if (has_shapes) shaped.push_back(id);
    }
    return shaped;
  };
  sparql::QueryLimits limits = parts.resources.Limits(parts.env, deadline);
  QR_CO_ASSIGN_OR_RETURN(const Ids shaped, co_await RunOverDataset<Ids>(
                                               parts.env, parts.resources.metrics, std::move(store),
                                               std::move(limits), std::move(find)));
  for (const std::string& id : shaped)
    QR_CO_RETURN_IF_ERROR(co_await ListAsShaped(parts, id, deadline));
  std::vector<txn::RecordChange> changes = {{std::string(kShapesSurveyRecord), lineage.ToHex()}};
  co_return co_await parts.metadata->Change(std::move(changes), deadline);
}

}  // namespace quadraft::node
