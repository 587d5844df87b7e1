// Finds out whether a view has given quads.
#ifndef QUADRAFT_NODE_SHARD_QUAD_LOOKUP_H_
#define QUADRAFT_NODE_SHARD_QUAD_LOOKUP_H_

#include <array>
#include <optional>
#include <string_view>

#include "core/rdf/term.h"
#include "store/read/read_view.h"

namespace quadraft::node {

// Returns nullopt for a term that is neither inline nor known to the view.
StatusOr<std::optional<TermId>> FindTermId(const store::ReadView& view, const rdf::Term& term);

// It remembers the last quad, because neighbours share most of their terms.
class QuadLookup {
 public:
  explicit QuadLookup(const store::ReadView& view) : view_(view) {}

  StatusOr<bool> IsThere(const rdf::Quad& quad);

 private:
  const store::ReadView& view_;
  std::array<std::optional<rdf::Term>, 4> last_;
  std::array<std::optional<TermId>, 4> ids_;
};

// Returns true if each quad of the encoded write set occurs once, and would change the view.
StatusOr<bool> IsAllChanges(std::string_view write_set, const store::ReadView& view);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_QUAD_LOOKUP_H_
