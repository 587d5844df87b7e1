#include "node/privacy/plain_quads.h"

#include <utility>

#include "node/cluster/cluster_metadata.h"
#include "node/privacy/cluster_quads.h"

namespace quadraft::node {
namespace {

// A graph of the whole cluster counts as one of `ds`.
std::vector<rdf::Term> PlainGraphsOf(const StateKinds& kinds, std::string_view dataset) {
  std::vector<rdf::Term> graphs;
  for (const StateKind& row : kinds.rows()) {
    if (row.holder == Holder::kPlainQuads && (row.owner == StateKind::kDataset || dataset.empty()))
      graphs.push_back(rdf::InternalGraphIn(dataset, row.name));
  }
  return graphs;
}

}  // namespace

// No pattern finds a nested term, so the commit reads these graphs as a whole.
Task<Status> PlainQuads::AddToErasure(ErasureAttempt& attempt) {
  std::vector<txn::ReadPattern> graphs;
  for (const std::string& dataset : attempt.datasets) {
    for (rdf::Term& graph : PlainGraphsOf(attempt.context.metadata.kinds(), dataset))
      graphs.emplace_back().graph = std::move(graph);
  }
  OptimisticCommit& commit = attempt.commit;
  commit.reads.insert(commit.reads.end(), graphs.begin(), graphs.end());
  const auto is_erased = [&](const rdf::Term& node) {
    return attempt.selected.terms.contains(node);
  };
  InternalQuads::Visitor examine = [&](const rdf::Quad& quad) {
    if (privacy::AnyNodeIn(quad, is_erased)) commit.internal_writes.deletes.push_back(quad);
    if (commit.internal_writes.deletes.size() <= ClusterQuads::kQuadsMax) return OkStatus();
    return FailedPrecondition("nothing was erased: more than ", ClusterQuads::kQuadsMax,
                              " internal quads name that IRI; remove some through their feature");
  };
  const InternalQuads quads(attempt.context);
  co_return co_await quads.Visit(QuadsAt(std::move(graphs), commit.snapshot), std::move(examine));
}

Task<Status> EraseFromRestoredPlainQuads(RestoredDataset& dataset) {
  const auto is_erased = [&dataset](const rdf::Term& node) {
    return dataset.selected.contains(node) || dataset.later.Contains(node);
  };
  const RestoredDataset::Visitor examine = [&](rdf::Quad quad) {
    if (privacy::AnyNodeIn(quad, is_erased)) dataset.writes.deletes.push_back(std::move(quad));
    return OkStatus();
  };
  for (const rdf::Term& graph : PlainGraphsOf(dataset.kinds, dataset.id))
    QR_CO_RETURN_IF_ERROR(co_await dataset.visit(graph, examine));
  co_return OkStatus();
}

}  // namespace quadraft::node
