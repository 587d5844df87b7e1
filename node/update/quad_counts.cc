#include "node/update/quad_counts.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/unchanged_quads.h"
#include "node/shard/quad_lookup.h"
#include "node/update/clear_update.h"
#include "sparql/exec/context.h"
#include "sparql/gather/id_patterns.h"
#include "sparql/gather/shard_counts.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

// How many quads are looked up between two checks of the limits.
constexpr uint64_t kQuadsBetweenChecks = 1024;

StatusOr<uint64_t> CountRows(const store::ReadView& view, std::vector<TermId> graph,
                             const sparql::QueryLimits& limits) {
  const auto scan =
      view.Scan({.permutation = store::Permutation::kGspo, .prefix = std::move(graph)});
  store::ColumnBatch batch;
  for (uint64_t quads = 0;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return quads;
    quads += rows;
    QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
  }
}

// Looks up the name of every graph.
StatusOr<uint64_t> CountClearedByName(const store::ReadView& view, const txn::GraphClear& clear,
                                      const sparql::QueryLimits& limits) {
  const auto scan = view.Scan({.permutation = store::Permutation::kGspo});
  store::ColumnBatch batch;
  TermId graph = store::kNoTerm;
  bool emptied = false;
  for (uint64_t quads = 0;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return quads;
    for (const TermId next : std::span(batch.columns[0]).first(rows)) {
      if (std::exchange(graph, next) != next) {
        QR_ASSIGN_OR_RETURN(const rdf::Term name, view.Lookup(graph));
        emptied = clear.Empties(name);
      }
      quads += emptied;
    }
    if (!emptied) QR_RETURN_IF_ERROR(scan->SeekTo({graph.Next()}));
    QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
  }
}

StatusOr<uint64_t> CountCleared(const store::ReadView& view, const txn::GraphClear& clear,
                                const sparql::QueryLimits& limits) {
  using Target = txn::GraphClear::Target;
  if (clear.in_one_dataset || !clear.spared.empty()) return CountClearedByName(view, clear, limits);
  if (clear.target == Target::kGraph) {
    QR_ASSIGN_OR_RETURN(const auto graph, FindTermId(view, clear.graph));
    return graph ? CountRows(view, {*graph}, limits) : StatusOr<uint64_t>(uint64_t{0});
  }
  QR_ASSIGN_OR_RETURN(const uint64_t all, CountRows(view, {}, limits));
  if (clear.target == Target::kAll) return all;
  QR_ASSIGN_OR_RETURN(const uint64_t others, CountRows(view, {store::kDefaultGraphId}, limits));
  return all - others;
}

// Numbers the quads of a write set, inserts first.
const rdf::Quad& WrittenQuad(const txn::WriteSet& writes, size_t number) {
  const size_t inserts = writes.inserts.size();
  return number < inserts ? writes.inserts[number] : writes.deletes[number - inserts];
}

// `cleared` is the number of quads in the emptied graphs. `is_there` tells whether the dataset has
// the WrittenQuad with that number.
StatusOr<QuadCounts> Tally(const Evaluated& evaluated, uint64_t cleared,
                           absl::FunctionRef<StatusOr<bool>(size_t)> is_there) {
  QuadCounts counts{.deleted = cleared};
  const auto& clear = evaluated.clear;
  const txn::WriteSet& writes = evaluated.effect.writes;
  absl::flat_hash_set<Hash128> inserted, deleted;
  const bool lists = !clear && writes.inserts.size() + writes.deletes.size() <= txn::kBatchQuadsMax;
  std::vector<uint32_t> unchanged_inserts;
  for (size_t i = 0; i < writes.inserts.size(); ++i) {
    const rdf::Quad& quad = writes.inserts[i];
    if (rdf::IsInternalGraph(quad.graph)) continue;
    if (!inserted.insert(rdf::QuadFingerprint(quad)).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, is_there(i));
    counts.inserted += !there;
    if (lists && there)
      unchanged_inserts.push_back(static_cast<uint32_t>(writes.deletes.size() + i));
    if (there && clear && clear->Empties(quad.graph)) --counts.deleted;
  }
  for (size_t i = 0; i < writes.deletes.size(); ++i) {
    const rdf::Quad& quad = writes.deletes[i];
    if (rdf::IsInternalGraph(quad.graph) || (clear && clear->Empties(quad.graph))) continue;
    const Hash128 fingerprint = rdf::QuadFingerprint(quad);
    if (inserted.contains(fingerprint) || !deleted.insert(fingerprint).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, is_there(writes.inserts.size() + i));
    counts.deleted += there;
    if (lists && !there) counts.unchanged.push_back(static_cast<uint32_t>(i));
  }
  counts.unchanged.insert(counts.unchanged.end(), unchanged_inserts.begin(),
                          unchanged_inserts.end());
  return counts;
}

Task<StatusOr<uint64_t>> CountClearedOnShards(txn::GraphClear clear, bool any_size,
                                              sparql::GatherOptions options) {
  using Target = txn::GraphClear::Target;
  // A dry run has the rights of its user, and the dataset's own names. A commit has neither.
  if (clear.in_one_dataset && !options.grants) {
    auth::GraphRights whole_dataset({auth::Grant{.actions = auth::kRead}});
    whole_dataset.ConfineTo(std::string(rdf::DatasetOfGraph(clear.graph)));
    options.grants = whole_dataset.ForShards();
    for (rdf::Term& graph : clear.spared) graph = rdf::OwnGraphName(graph);
  }
  sparql::QuadSelection emptied;
  if (clear.target == Target::kGraph) emptied.terms[sparql::kGraphAt] = clear.graph;
  if (clear.target == Target::kNamed) emptied.graphs = sparql::GraphScope::kNamed;
  QR_CO_ASSIGN_OR_RETURN(std::vector<uint64_t> quads,
                         co_await sparql::CountByShard(options, emptied));
  for (const rdf::Term& graph : clear.spared) {
    sparql::QuadSelection kept;
    kept.terms[sparql::kGraphAt] = graph;
    QR_CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> spared,
                           co_await sparql::CountByShard(options, kept));
    for (size_t shard = 0; shard < spared.size(); ++shard) quads[shard] -= spared[shard];
  }
  const bool many = *std::max_element(quads.begin(), quads.end()) > kClearedQuadsMax;
  if (many && !any_size && (clear.target != Target::kAll || !clear.spared.empty())) {
    const sparql::QuadSelection everything;
    QR_CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> all,
                           co_await sparql::CountByShard(options, everything));
    for (size_t shard = 0; shard < all.size(); ++shard) {
      QR_CO_RETURN_IF_ERROR(CheckClear(quads[shard], all[shard] - quads[shard]));
    }
  }
  co_return std::accumulate(quads.begin(), quads.end(), uint64_t{0});
}

}  // namespace

StatusOr<QuadCounts> CountChanges(const Evaluated& evaluated, const store::ReadView& view,
                                  const sparql::QueryLimits& limits) {
  uint64_t cleared = 0;
  if (evaluated.clear) {
    QR_ASSIGN_OR_RETURN(cleared, CountCleared(view, *evaluated.clear, limits));
  }
  QuadLookup lookup(view);
  return Tally(evaluated, cleared, [&](size_t number) -> StatusOr<bool> {
    if ((number + 1) % kQuadsBetweenChecks == 0)
      QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits));
    return lookup.IsThere(WrittenQuad(evaluated.effect.writes, number));
  });
}

Task<StatusOr<QuadCounts>> CountChangesOnShards(std::shared_ptr<const Evaluated> evaluated,
                                                sparql::GatherOptions options) {
  uint64_t cleared = 0;
  if (const std::optional<txn::GraphClear>& clear = evaluated->clear) {
    QR_CO_ASSIGN_OR_RETURN(
        cleared, co_await CountClearedOnShards(*clear, evaluated->clears_any_size, options));
  }
  const txn::WriteSet& writes = evaluated->effect.writes;
  std::vector<bool> present(writes.inserts.size() + writes.deletes.size());
  const auto asked = std::make_shared<std::vector<size_t>>();
  for (size_t number = 0; number < present.size(); ++number) {
    if (!rdf::IsInternalGraph(WrittenQuad(writes, number).graph)) asked->push_back(number);
  }
  std::function<const rdf::Quad&(size_t)> quad_at = [evaluated,
                                                     asked](size_t i) -> const rdf::Quad& {
    return WrittenQuad(evaluated->effect.writes, (*asked)[i]);
  };
  QR_CO_ASSIGN_OR_RETURN(const std::vector<bool> found,
                         co_await sparql::FindPresent(options, asked->size(), std::move(quad_at)));
  for (size_t i = 0; i < found.size(); ++i) present[(*asked)[i]] = found[i];
  const auto counts = std::make_shared<StatusOr<QuadCounts>>();
  Closure tally = [counts, evaluated, cleared, present = std::move(present)] {
    *counts = Tally(*evaluated, cleared,
                    [&](size_t number) -> StatusOr<bool> { return present[number]; });
  };
  co_await RunOverWriteSets(*options.executor, evaluated->encoded.size(), std::move(tally));
  co_return *counts;
}

}  // namespace quadraft::node
