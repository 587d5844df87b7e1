#include "sparql/dialect/dialect.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "sparql/algebra/graph_sets.h"
#include "sparql/dialect/visit.h"
#include "sparql/entailment/regimes.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kImplicitGraph = "http://www.ontotext.com/implicit";

// Translates the special graph names of one request, and keeps the first error.
class NameTranslator {
 public:
  explicit NameTranslator(Vendor vendor) : vendor_(vendor) {}

  // Returns whether any name was special.
  StatusOr<bool> result() const {
    QR_RETURN_IF_ERROR(status_);
    return changed_;
  }

  void TranslateWhere(Pattern* where, Dataset* dataset, bool infers) {
    Note(TranslateDataset(vendor_, dataset));
    const bool has_default = !dataset->set || dataset->default_graphs == std::vector{rdf::Term()};
    VisitPatterns(where, [&](Pattern* pattern) {
      auto* const graph = std::get_if<rdf::Term>(&pattern->graph);
      if (pattern->kind != PatternKind::kGraph || graph == nullptr) {
        return pattern->kind != PatternKind::kService;
      }
      if (infers && graph->is_iri() && graph->value == kExplicitGraph) return true;
      Translate(GraphUse::kMatch, graph);
      if (graph->is_default_graph() && !has_default) {
        status_.Update(Unimplemented(
            "GRAPH with a name of the default graph is not supported together with FROM or USING; "
            "write the pattern outside GRAPH"));
      }
      return true;
    });
  }

  void TranslateOperation(UpdateOperation* operation) {
    const UpdateKind kind = operation->kind;
    if (kind == UpdateKind::kModify)
      TranslateWhere(operation->where.get(), &operation->dataset,
                     IsOnDemand(operation->entailment));
    TranslateTemplates(GraphUse::kDelete, &operation->deletes);
    TranslateTemplates(GraphUse::kInsert, &operation->inserts);
    const bool removes =
        kind == UpdateKind::kDeleteData || kind == UpdateKind::kClear || kind == UpdateKind::kDrop;
    const GraphUse use = removes ? GraphUse::kDelete : GraphUse::kInsert;
    for (rdf::Quad& quad : operation->quads) Translate(use, &quad.graph);
    Translate(use, &operation->destination);
    if (kind != UpdateKind::kLoad) Translate(GraphUse::kRead, &operation->source);
  }

 private:
  void Note(const StatusOr<bool>& translated) {
    status_.Update(translated.status());
    changed_ |= translated.value_or(false);
  }

  void Translate(GraphUse use, rdf::Term* graph) { Note(TranslateGraphName(vendor_, use, graph)); }

  void TranslateTemplates(GraphUse use, std::vector<QuadTemplate>* templates) {
    for (QuadTemplate& quad : *templates) {
      if (auto* const graph = std::get_if<rdf::Term>(&quad.graph)) Translate(use, graph);
    }
  }

  const Vendor vendor_;
  Status status_;
  bool changed_ = false;
};

// Makes deletions without a graph apply to every graph, and returns whether there were any. Such a
// DELETE DATA has to look the graphs up, so it becomes a DELETE with an empty WHERE.
bool DeleteFromEveryGraph(UpdateOperation* operation) {
  const auto has_no_graph = [](const rdf::Quad& quad) { return quad.graph.is_default_graph(); };
  if (operation->kind == UpdateKind::kDeleteData &&
      std::any_of(operation->quads.begin(), operation->quads.end(), has_no_graph)) {
    for (rdf::Quad& quad : std::exchange(operation->quads, {})) {
      operation->deletes.push_back({std::move(quad.subject),
                                    std::move(quad.predicate),
                                    std::move(quad.object),
                                    std::move(quad.graph),
                                    {}});
    }
    operation->kind = UpdateKind::kModify;
    operation->where = std::make_unique<Pattern>();
    operation->where->kind = PatternKind::kBasic;
  }
  bool changed = false;
  for (QuadTemplate& quad : operation->deletes) {
    auto* const graph = std::get_if<rdf::Term>(&quad.graph);
    if (graph == nullptr || !graph->is_default_graph()) continue;
    *graph = EveryGraph();
    changed = true;
  }
  return changed;
}

// Returns what GraphDB's pseudo-graphs in FROM or USING leave of a regime on demand. They are
// ordinary names on other paths than RDF4J's, as long as inference is off.
StatusOr<Entailment> RegimeLeftBy(Vendor vendor, Entailment regime, Dataset* dataset) {
  std::vector<rdf::Term>& graphs = dataset->default_graphs;
  const auto has = [&graphs](std::string_view iri) {
    return std::ranges::count(graphs, rdf::Term::Iri(iri)) > 0;
  };
  if (has(kImplicitGraph)) {
    return Unimplemented("<", kImplicitGraph,
                         "> is not supported in FROM or USING; to match only inferred triples, "
                         "write { ?s ?p ?o MINUS { GRAPH <",
                         kExplicitGraph, "> { ?s ?p ?o } } }");
  }
  if (!has(kExplicitGraph)) {
    if (regime != Entailment::kOwlRlOnDemand || !has("http://www.ontotext.com/disable-sameAs"))
      return regime;
    return Unimplemented("owl2-rl cannot be used without owl:sameAs; use entailment=rdfs or FROM <",
                         kExplicitGraph, ">");
  }
  if (vendor == Vendor::kRdf4j) return Entailment::kSimple;
  std::erase(graphs, rdf::Term::Iri(kExplicitGraph));
  if (graphs.empty() && dataset->named_graphs.empty()) dataset->set = false;
  if (graphs.empty() && dataset->set) graphs.push_back(rdf::Term::DefaultGraph());
  return Entailment::kSimple;
}

bool MatchesTriples(const UpdateOperation& operation) {
  const Pattern* const where = operation.where.get();
  return where != nullptr && (where->kind != PatternKind::kBasic || !where->triples.empty());
}

}  // namespace

Status ApplyDialect(const Dialect& dialect, Query* query) {
  query->dataset.union_default_graph = dialect.union_default_graph;
  if (IsOnDemand(query->entailment)) {
    QR_ASSIGN_OR_RETURN(query->entailment,
                        RegimeLeftBy(dialect.vendor, query->entailment, &query->dataset));
  }
  QR_RETURN_IF_ERROR(BindVariables(dialect.bindings, query));
  QR_RETURN_IF_ERROR(ApplyResultWindow(dialect.window, query));
  if (dialect.vendor == Vendor::kNone) return OkStatus();
  NameTranslator translator(dialect.vendor);
  translator.TranslateWhere(query->pattern.get(), &query->dataset, IsOnDemand(query->entailment));
  QR_ASSIGN_OR_RETURN(const bool special, translator.result());
  if (special && query->entailment != Entailment::kSimple && !IsOnDemand(query->entailment)) {
    return Unimplemented("ENTAILMENT is not supported together with special graph names");
  }
  const std::vector<rdf::Term>& from = query->dataset.default_graphs;
  if (query->form == QueryForm::kDescribe &&
      std::any_of(from.begin(), from.end(), IsMergedNamedGraphs)) {
    return Unimplemented(
        "DESCRIBE is not supported over the merge of all named graphs; use the parameter "
        "union-default-graph=true instead of FROM");
  }
  return OkStatus();
}

StatusOr<bool> ApplyDialect(const Dialect& dialect, Update* update) {
  if (dialect.window != ResultWindow()) {
    return Unimplemented(
        "the parameters distinct, limit and offset are not supported for an update; use a subquery "
        "in its WHERE");
  }
  QR_RETURN_IF_ERROR(BindVariables(dialect.bindings, update));
  bool changed = !dialect.bindings.empty();
  NameTranslator translator(dialect.vendor);
  for (UpdateOperation& operation : update->operations) {
    // This comes first: a DELETE that names the default graph, as rdf4j:nil, stays in that graph.
    if (dialect.vendor == Vendor::kRdf4j) changed |= DeleteFromEveryGraph(&operation);
    // Jena lets CREATE pass for a graph that exists, and rdflib's Dataset relies on that.
    if (dialect.vendor == Vendor::kFuseki && operation.kind == UpdateKind::kCreate)
      changed |= !std::exchange(operation.silent, true);
    if (IsOnDemand(dialect.entailment) && MatchesTriples(operation)) {
      QR_ASSIGN_OR_RETURN(operation.entailment,
                          RegimeLeftBy(dialect.vendor, dialect.entailment, &operation.dataset));
      changed = true;
    }
    if (dialect.vendor != Vendor::kNone) translator.TranslateOperation(&operation);
    if (dialect.union_default_graph && MatchesOnlyDefaultGraph(operation)) {
      operation.dataset.union_default_graph = true;
      changed = true;
    }
  }
  QR_ASSIGN_OR_RETURN(const bool special, translator.result());
  return changed || special;
}

bool MatchesOnlyDefaultGraph(const UpdateOperation& operation) {
  if (operation.dataset.set || operation.dataset.union_default_graph) return false;
  bool matches = false;
  VisitPatterns(operation.where.get(), [&matches](Pattern* pattern) {
    matches |= !pattern->triples.empty();
    return pattern->kind != PatternKind::kGraph && pattern->kind != PatternKind::kService;
  });
  return matches;
}

}  // namespace quadraft::sparql
