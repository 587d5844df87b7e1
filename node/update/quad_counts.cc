#include "node/update/quad_counts.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sparql/exec/context.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

// How many quads are looked up between two checks of the limits.
constexpr uint64_t kQuadsBetweenChecks = 1024;

StatusOr<std::optional<TermId>> IdOf(const store::ReadView& view, const rdf::Term& term) {
  if (const auto id = store::InlineId(term)) return id;
  return view.Find(term);
}

// Looks up many quads. It remembers the last one, because neighbours share most of their terms.
class Lookup {
 public:
  Lookup(const store::ReadView& view, const sparql::QueryLimits& limits)
      : view_(view), limits_(limits) {}

  StatusOr<bool> IsThere(const rdf::Quad& quad) {
    if (++looked_up_ % kQuadsBetweenChecks == 0)
      QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits_));
    const rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    std::vector<TermId> ids(4);
    for (size_t i = 0; i < 4; ++i) {
      if (!known_[i] || last_[i] != *terms[i]) {
        QR_ASSIGN_OR_RETURN(ids_[i], IdOf(view_, *terms[i]));
        last_[i] = *terms[i];
        known_[i] = true;
      }
      if (!ids_[i]) return false;
      ids[i] = *ids_[i];
    }
    store::ColumnBatch batch;
    const auto scan =
        view_.Scan({.permutation = store::Permutation::kSpog, .prefix = std::move(ids)});
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    return rows > 0;
  }

 private:
  const store::ReadView& view_;
  const sparql::QueryLimits& limits_;
  uint64_t looked_up_ = 0;
  rdf::Term last_[4];
  std::optional<TermId> ids_[4];
  bool known_[4] = {};
};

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

StatusOr<uint64_t> CountCleared(const store::ReadView& view, const txn::GraphClear& clear,
                                const sparql::QueryLimits& limits) {
  using Target = txn::GraphClear::Target;
  if (clear.target == Target::kGraph) {
    QR_ASSIGN_OR_RETURN(const auto graph, IdOf(view, clear.graph));
    return graph ? CountRows(view, {*graph}, limits) : StatusOr<uint64_t>(uint64_t{0});
  }
  QR_ASSIGN_OR_RETURN(const uint64_t all, CountRows(view, {}, limits));
  if (clear.target == Target::kAll) return all;
  QR_ASSIGN_OR_RETURN(const uint64_t others, CountRows(view, {store::kDefaultGraphId}, limits));
  return all - others;
}

}  // namespace

StatusOr<QuadCounts> CountChanges(const Evaluated& evaluated, const store::ReadView& view,
                                  const sparql::QueryLimits& limits) {
  QuadCounts counts;
  Lookup lookup(view, limits);
  const auto& clear = evaluated.clear;
  absl::flat_hash_set<Hash128> inserted, deleted;
  if (clear) {
    QR_ASSIGN_OR_RETURN(counts.deleted, CountCleared(view, *clear, limits));
  }
  for (const rdf::Quad& quad : evaluated.effect.writes.inserts) {
    if (!inserted.insert(rdf::QuadFingerprint(quad)).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, lookup.IsThere(quad));
    counts.inserted += !there;
    if (there && clear && clear->Empties(quad.graph)) --counts.deleted;
  }
  for (const rdf::Quad& quad : evaluated.effect.writes.deletes) {
    if (clear && clear->Empties(quad.graph)) continue;
    const Hash128 fingerprint = rdf::QuadFingerprint(quad);
    if (inserted.contains(fingerprint) || !deleted.insert(fingerprint).second) continue;
    QR_ASSIGN_OR_RETURN(const bool there, lookup.IsThere(quad));
    counts.deleted += there;
  }
  return counts;
}

}  // namespace quadraft::node
