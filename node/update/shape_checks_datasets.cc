// Defines the methods of ShapeChecks that keep the schemas of all datasets, and survey them for the
// doctor.
#include <map>
#include <optional>
#include <string>

#include "node/cluster/dataset_records.h"
#include "node/update/shape_checks.h"
#include "sparql/shacl/commit/commit_check.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kUnreadShapes =
    "the shapes could not be read, so they were not examined; run the doctor again";

// The result names no term of the shapes, because an operator need not be allowed to read them.
std::optional<std::string> UnenforcedPartOf(const sparql::shacl::Schema& schema) {
  for (const sparql::shacl::Scope& scope : schema.scopes) {
    const sparql::shacl::Shapes& shapes = *scope.compiled->shapes;
    if (!shapes.unenforced.ok()) return std::string(Message(shapes.unenforced));
    if (shapes.needs_owl_class_axiom)
      return "a shape that is an owl:Class does not target its instances";
  }
  return std::nullopt;
}

}  // namespace

Task<StatusOr<bool>> ShapeChecks::AnyDamaged(MonotonicTime deadline) {
  if (!enabled() || !parts_.shards.CheckServesData().ok()) co_return false;
  // No copy is this new. An older one might miss a repair through another node.
  const Timestamp newest(UINT64_MAX);
  const auto datasets = DatasetNamesIn(parts_.shards.system().state().records());
  for (const auto& dataset : datasets) {
    const std::shared_ptr<SchemaCache> cache = CacheOf(dataset.first);
    if (!cache->IsInDoubt()) continue;
    QR_CO_ASSIGN_OR_RETURN(const SchemaCache::Ptr known, co_await cache->AsOf(newest, deadline));
    if (known->damaged) co_return true;
  }
  co_return false;
}

Task<std::map<std::string, std::string>> ShapeChecks::Unenforced(MonotonicTime deadline) {
  std::map<std::string, std::string> parts;
  if (!enabled() || !parts_.shards.CheckServesData().ok()) co_return parts;
  const auto datasets = DatasetNamesIn(parts_.shards.system().state().records());
  for (const auto& dataset : datasets) {
    const std::shared_ptr<SchemaCache> cache = CacheOf(dataset.first);
    StatusOr<SchemaCache::Ptr> known = DeadlineExceeded("no time is left");
    if (parts_.env.clock().Now() < deadline)
      known = co_await cache->AsOf(Timestamp(UINT64_MAX), deadline);
    const auto part = known.ok() ? UnenforcedPartOf(*(*known)->schema) : std::string(kUnreadShapes);
    if (part) parts[dataset.second] = *part;
  }
  co_return parts;
}

void ShapeChecks::ForgetSchema() {
  for (const auto& [dataset, cache] : caches_) cache->Forget();
}

std::shared_ptr<SchemaCache> ShapeChecks::CacheOf(const std::string& dataset_id) {
  // The schemas of dropped datasets go whenever the number of caches has doubled.
  if (caches_.size() > 2 * caches_kept_) {
    const auto present = DatasetNamesIn(parts_.shards.system().state().records());
    std::erase_if(caches_, [&present](const auto& one) { return !present.contains(one.first); });
    caches_kept_ = caches_.size();
  }
  std::shared_ptr<SchemaCache>& cache = caches_[dataset_id];
  if (cache == nullptr) cache = std::make_shared<SchemaCache>(parts_, dataset_id);
  return cache;
}

}  // namespace quadraft::node
