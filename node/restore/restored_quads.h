// The quads of a state that is being restored, as the source of a selection
// (core/privacy/selection.h). It also finds the terms that an erasure list has only as hashes.
#ifndef QUADRAFT_NODE_RESTORE_RESTORED_QUADS_H_
#define QUADRAFT_NODE_RESTORE_RESTORED_QUADS_H_

#include <functional>
#include <utility>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"
#include "node/merge/mergeable_copies.h"
#include "store/read/read_view.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

class RestoredQuads : public privacy::QuadSource {
 public:
  // The state may lose quads while this object is used, but must not gain users' quads.
  explicit RestoredQuads(const store::GraphState& state, MergeableCopies copies = {})
      : state_(state), copies_(std::move(copies)) {}

  // Hashes every IRI and blank node of the users' quads, and returns those that are erased. This
  // must come before AddNested, which then finds the triple terms and the erased datatypes.
  StatusOr<privacy::TermSet> FindErased(const privacy::ErasedTerms& erased);

  Task<Status> AddMatches(std::vector<txn::ReadPattern> patterns,
                          privacy::Selection* selection) override;
  Task<Status> AddNested(privacy::Selection* selection) override;

  // Returns the quads of an internal graph.
  StatusOr<std::vector<rdf::Quad>> InternalQuads(const rdf::Term& graph) const;
  // Visits them instead, grouped by subject. `after_batch` may change the state, which the visit
  // does not see.
  Task<Status> VisitInternalQuads(rdf::Term graph, std::function<Status(rdf::Quad)> visit,
                                  std::function<Task<Status>()> after_batch) const;

 private:
  std::shared_ptr<const store::ReadView> View() const;
  Status AddTo(privacy::Selection* selection, rdf::Quad stored) const;

  const store::GraphState& state_;
  const MergeableCopies copies_;
  // These objects may have an erased term inside.
  std::vector<TermId> nesting_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RESTORE_RESTORED_QUADS_H_
