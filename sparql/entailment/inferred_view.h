// A view in which each graph is its closure together with the ontology of all graphs. It derives
// the triples of a pattern when the pattern is scanned (docs/adr/0054-inference-on-demand.md).
//
//   QR_ASSIGN_OR_RETURN(view, InferredView::Open(view, {regime, pattern}, &query.dataset, limits));
//
// It belongs to one query, and calls itself gathered, because a scan costs as much as all of its
// rows and no estimate is exact. A bound graph must be in a scan's prefix.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_INFERRED_VIEW_H_
#define QUADRAFT_SPARQL_ENTAILMENT_INFERRED_VIEW_H_

#include <memory>
#include <vector>

#include "core/txn/write_set.h"
#include "sparql/engine.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

struct InferenceRequest {
  // IsOnDemand must hold for it.
  Entailment regime;
  // The pattern that will be evaluated over the view. It may be null.
  const Pattern* pattern = nullptr;
  // The caller will ask for Reads.
  bool locks = false;
};

class InferredView : public store::RowScanView {
 public:
  // Finds the ontology, and changes *dataset so that it names the view's default graph, which is
  // the merge that *dataset described. Unimplemented means a special name in GRAPH.
  static StatusOr<std::shared_ptr<const InferredView>> Open(
      const std::shared_ptr<const store::ReadView>& view, const InferenceRequest& request,
      Dataset* dataset, const QueryLimits& limits);

  // Returns patterns for all stored quads that have decided the ontology and the scans so far.
  virtual StatusOr<std::vector<txn::ReadPattern>> Reads() const = 0;
  // Tries to rewrite the query for which the view was opened, so that it has the same answer over
  // the view's base, with the dataset that it had before Open. Returns false if it is unchanged.
  virtual StatusOr<bool> UnfoldInto(Query* query) const { return false; }
  // If its limits had `measure`, this adds a line for each of the axioms that have cost most.
  virtual void DescribeAxioms(ReportedOperator* parent) const {}

 protected:
  using RowScanView::RowScanView;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_INFERRED_VIEW_H_
