#include "node/shard/quad_lookup.h"

#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/write_set.h"
#include "store/read/term_id.h"

namespace quadraft::node {

StatusOr<std::optional<TermId>> FindTermId(const store::ReadView& view, const rdf::Term& term) {
  if (const auto id = store::InlineId(term)) return id;
  return view.Find(term);
}

StatusOr<bool> QuadLookup::IsThere(const rdf::Quad& quad) {
  const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
  std::vector<TermId> ids;
  for (size_t i = 0; i < terms.size(); ++i) {
    if (last_[i] != *terms[i]) {
      QR_ASSIGN_OR_RETURN(ids_[i], FindTermId(view_, *terms[i]));
      last_[i] = *terms[i];
    }
    const std::optional<TermId> id = ids_[i];
    if (!id) return false;
    ids.push_back(*id);
  }
  store::ColumnBatch batch;
  const auto scan =
      view_.Scan({.permutation = store::Permutation::kSpog, .prefix = std::move(ids)});
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  return rows > 0;
}

StatusOr<bool> IsAllChanges(std::string_view write_set, const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSet writes, txn::DecodeWriteSet(write_set));
  QuadLookup lookup(view);
  absl::flat_hash_set<Hash128> seen;
  for (const bool deletes : {true, false}) {
    for (const rdf::Quad& quad : deletes ? writes.deletes : writes.inserts) {
      if (rdf::IsInternalGraph(quad.graph)) continue;  // No response counts it.
      QR_ASSIGN_OR_RETURN(const bool there, lookup.IsThere(quad));
      if (there != deletes || !seen.insert(rdf::QuadFingerprint(quad)).second) return false;
    }
  }
  return true;
}

}  // namespace quadraft::node
