// Implements IndexView::ListGraphs. A run never changes, so the first query that asks sorts its
// graphs by dataset, and leaves the result with the run.
#include <algorithm>
#include <functional>
#include <map>
#include <mutex>  // lint: allow determinism: Offload workers read the store, too
#include <string>
#include <vector>

#include "core/rdf/dataset_graph.h"
#include "store/index/index_view.h"
#include "store/runs/run_cursor.h"

namespace quadraft::store {

struct RunGraphs {
  bool complete = false;
  size_t count = 0;
  std::map<std::string, std::vector<TermId>, std::less<>> by_dataset;
};

namespace {

// A run with more graphs is not listed. Each costs the first query a seek and a look-up.
constexpr size_t kGraphsOfRunMax = 1u << 15;

StatusOr<RunGraphs> ReadGraphsOfRun(RunCursor cursor, const Dictionary& dictionary) {
  cursor.IgnoreBuckets();
  std::vector<TermId> ids;
  for (uint64_t next = 0;; next = ids.back().value() + 1) {
    QR_RETURN_IF_ERROR(cursor.SeekTo({&next, 1}));
    if (cursor.row() == nullptr) break;
    if (ids.size() == kGraphsOfRunMax) return RunGraphs();
    ids.emplace_back(cursor.row()->ids[0]);
  }
  RunGraphs graphs{.complete = true, .count = ids.size()};
  for (const TermId id : ids) {
    // No view may show the graph's rows, so a missing name must not fail the query.
    const StatusOr<rdf::Term> name = dictionary.Lookup(id);
    if (!name.ok()) return RunGraphs();
    const std::string_view dataset = rdf::DatasetOfGraph(*name);
    if (!dataset.empty() || !rdf::HasDatasetPrefix(*name))
      graphs.by_dataset[std::string(dataset)].push_back(id);
  }
  return graphs;
}

// Fills an empty `slot` with `read`, and returns its content. That lives as long as the run.
const RunGraphs* CachedGraphs(std::shared_ptr<const RunGraphs>& slot,
                              std::shared_ptr<const RunGraphs> read = nullptr) {
  static std::mutex mutex;  // lint: allow determinism: a lock carries no state between nodes
  const std::lock_guard lock(mutex);
  if (slot == nullptr) slot = std::move(read);
  return slot.get();
}

}  // namespace

StatusOr<bool> IndexView::ListGraphs(std::string_view dataset, DatasetGraphs* out) const {
  const auto add = [&](const auto& run, const auto&... snapshot) -> StatusOr<bool> {
    const RunGraphs* graphs = CachedGraphs(run.graphs);
    if (graphs == nullptr) {
      RunCursor cursor(run, snapshot..., Permutation::kGspo, KeyPrefix());
      QR_ASSIGN_OR_RETURN(RunGraphs read, ReadGraphsOfRun(std::move(cursor), *dictionary_));
      graphs = CachedGraphs(run.graphs, std::make_shared<const RunGraphs>(std::move(read)));
    }
    std::span<const TermId> own;
    if (const auto found = graphs->by_dataset.find(dataset); found != graphs->by_dataset.end())
      own = found->second;
    out->others = std::max(out->others, graphs->count - own.size());
    for (const TermId graph : own) {
      const auto place = std::ranges::lower_bound(out->own, graph);
      if (place == out->own.end() || *place != graph) out->own.insert(place, graph);
      if (out->own.size() > DatasetGraphs::kOwnMax) return false;
    }
    return graphs->complete;
  };
  for (const auto& run : place_.runs->stored) {
    QR_ASSIGN_OR_RETURN(const bool listed, add(*run, *snapshot_));
    if (!listed) return false;
  }
  for (const auto& run : place_.runs->recent) {
    QR_ASSIGN_OR_RETURN(const bool listed, add(*run));
    if (!listed) return false;
  }
  return true;
}

}  // namespace quadraft::store
