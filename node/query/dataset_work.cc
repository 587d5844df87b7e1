#include "node/query/dataset_work.h"

#include "core/search/definition.h"
#include "node/auth/readable_graphs.h"

namespace quadraft::node {

void UseIndexesOfDataset(const auth::Rights* rights, sparql::QueryLimits* limits) {
  const std::string_view dataset = DatasetIdIn(rights);
  if (dataset.empty() || limits->indexes == nullptr) return;
  const auto& catalogs = limits->indexes->of_datasets;
  const auto own = catalogs.find(dataset);
  // A catalog has no further ones, so a second call would otherwise lose it.
  if (limits->indexes->dataset != dataset)
    limits->indexes = own == catalogs.end() ? nullptr : own->second;
}

sparql::GatherOptions GatherOptionsOf(Env& env, Metrics* metrics, const DatasetView& dataset,
                                      sparql::QueryLimits limits) {
  sparql::GatherOptions options{.executor = &env.executor(),
                                .shards = dataset.shards,
                                .limits = std::move(limits),
                                .pushes = dataset.allows_fragments,
                                .searches_at_shards = dataset.allows_searches};
  if (dataset.rights != nullptr && !dataset.rights->graphs.SeesStoreAsItIs()) {
    options.grants = dataset.rights->graphs.ForShards();
  }
  if (metrics == nullptr) return options;
  options.report = [metrics](const sparql::GatherCounts& counts) {
    metrics->gathered_quads_total.Add(counts.quads);
    metrics->gathered_bytes_total.Add(counts.bytes);
    metrics->gather_rounds_total.Add(counts.rounds);
    metrics->gather_sent_bytes_total.Add(counts.sent_bytes);
    metrics->fragment_rows_total.Add(counts.rows);
    metrics->fragment_units_total.Add(counts.units);
    metrics->fragment_restarts_total.Add(counts.restarts);
    metrics->distributed_joins_total.Add(counts.joins);
    metrics->distributed_join_failures_total.Add(counts.failed_joins);
  };
  return options;
}

}  // namespace quadraft::node
