#include "node/update/clear_update.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "node/update/update_text.h"
#include "sparql/algebra/graph_sets.h"
#include "node/update/stored_names.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

using Target = txn::GraphClear::Target;

// DELETE { ?s ?p ?o } WHERE { ?s ?p ?o }, with the same GRAPH around both or none: how many clients empty a graph.
std::optional<txn::GraphClear> DeletesAll(const sparql::UpdateOperation& operation) {
  if (!operation.inserts.empty() || operation.deletes.size() != 1 || operation.dataset.set) return std::nullopt;
  const sparql::Pattern* where = operation.where.get();
  sparql::VarOrTerm graph = rdf::Term::DefaultGraph();
  if (where->kind == sparql::PatternKind::kGraph) {
    graph = where->graph;
    where = where->children[0].get();
  } else if (operation.dataset.MergesAll() && operation.deletes[0].graph == sparql::VarOrTerm(sparql::EveryGraph())) {
    graph = sparql::EveryGraph();
  }
  if (where->kind != sparql::PatternKind::kBasic || where->triples.size() != 1) return std::nullopt;
  const sparql::TriplePattern& found = where->triples[0];
  const sparql::QuadTemplate& deleted = operation.deletes[0];
  const sparql::VarOrTerm slots[] = {found.subject, found.predicate, found.object, graph};
  const sparql::VarOrTerm same[] = {deleted.subject, deleted.predicate, deleted.object, deleted.graph};
  if (found.path != nullptr || !found.terms.empty() || !deleted.terms.empty()) return std::nullopt;  // Not any object, but triple terms of a form.
  if (!std::equal(std::begin(slots), std::end(slots), std::begin(same))) return std::nullopt;
  for (size_t i = 0; i < 3; ++i) {
    const bool again = std::find(slots + i + 1, std::end(slots), slots[i]) != std::end(slots);
    if (again || !std::holds_alternative<sparql::Var>(slots[i])) return std::nullopt;
  }
  const rdf::Term* const name = std::get_if<rdf::Term>(&graph);
  if (name == nullptr) return txn::GraphClear{.target = Target::kNamed};
  if (sparql::IsEveryGraph(*name)) return txn::GraphClear{.target = Target::kAll};
  return txn::GraphClear{.target = Target::kGraph, .graph = *name};
}

std::optional<txn::GraphClear> ClearOf(const sparql::UpdateOperation& operation) {
  if (operation.kind == sparql::UpdateKind::kModify) return DeletesAll(operation);
  if (operation.kind != sparql::UpdateKind::kClear && operation.kind != sparql::UpdateKind::kDrop) return std::nullopt;
  switch (operation.target) {
    case sparql::GraphTarget::kOne:
      return txn::GraphClear{.target = Target::kGraph, .graph = operation.destination};
    case sparql::GraphTarget::kDefault:
      return txn::GraphClear{.target = Target::kGraph, .graph = rdf::Term::DefaultGraph()};
    case sparql::GraphTarget::kNamed:
      return txn::GraphClear{.target = Target::kNamed};
    case sparql::GraphTarget::kAll:
      break;
  }
  return txn::GraphClear{.target = Target::kAll};
}

}  // namespace

std::optional<txn::GraphClear> TakeClear(sparql::Update* update) {
  auto& operations = update->operations;
  if (operations.empty()) return std::nullopt;
  auto clear = ClearOf(operations.front());
  if (!clear || !std::all_of(operations.begin() + 1, operations.end(), IsData)) return std::nullopt;
  operations.erase(operations.begin());
  return clear;
}

std::optional<txn::GraphClear> LeadingClear(const sparql::Update& update) {
  return update.operations.empty() ? std::nullopt : ClearOf(update.operations.front());
}

bool EmptiesMergeableGraph(const sparql::Update& update) {
  const auto clear = LeadingClear(update);
  return clear && IsStoredMergeableGraph(clear->graph);
}

Status CheckClear(const txn::GraphClear& clear, const store::GraphState& state) {
  QR_ASSIGN_OR_RETURN(const uint64_t quads, state.QuadsIn(clear));
  return CheckClear(quads, state.quad_count() - quads);
}

Status CheckRoomForClear(uint64_t rows, const DiskSpace& space) {
  // This covers a packed row in four orders, and its copy during a merge.
  constexpr uint64_t kRowBytes = 40;
  constexpr int kInsufficientStorage = 507;
  if (HasRoomFor(space, rows * kRowBytes)) return OkStatus();
  return sparql::WithHttpStatus(
      ResourceExhausted("nothing was done: emptying these graphs at once needs about ", rows * kRowBytes >> 20,
                        " MB, and this node's disk has ", space.free_bytes >> 20, " MB free; enlarge it, or delete the quads in parts"),
      kInsufficientStorage);
}

bool IsClearTooLarge(const Status& status) {
  return absl::IsInvalidArgument(status) && absl::StrContains(status.message(), " that one transaction deletes; ");
}

Status CheckClear(uint64_t quads, uint64_t others) {
  if (std::min(quads, others) <= kClearedQuadsMax) return OkStatus();
  return InvalidArgument("nothing was done: about ", quads, " quads, with ", others, " beside them, are more than the ", kClearedQuadsMax,
                         " that one transaction deletes; do it in parts: DELETE { GRAPH ?g { ?s ?p ?o } } WHERE { SELECT * { GRAPH ?g { ?s ?p ?o } } LIMIT 500000 }");
}

}  // namespace quadraft::node
