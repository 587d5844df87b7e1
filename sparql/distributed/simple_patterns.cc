#include "sparql/distributed/simple_patterns.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/distributed/solution_writer.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {
namespace {

// A stream reads its patterns one after the other, so the engine is faster for many of them.
constexpr size_t kSimplePatternsMax = 16;

// Collects the simple patterns of a union. Each method returns false if it meets anything else.
class PatternCollector {
 public:
  explicit PatternCollector(const Dataset& dataset) : dataset_(dataset) {}

  std::vector<SimplePattern> Take() { return std::move(found_); }

  bool Add(const Pattern& pattern) {
    switch (pattern.kind) {
      case PatternKind::kUnion:
        return std::all_of(pattern.children.begin(), pattern.children.end(),
                           [this](const auto& child) { return Add(*child); });
      case PatternKind::kBasic:
        return AddInDefaultGraph(pattern);
      case PatternKind::kGraph:
        return AddInGraph(pattern, std::get_if<rdf::Term>(&pattern.graph));
      case PatternKind::kJoin:
        return AddInListedGraphs(*pattern.children[0], *pattern.children[1]);
      default:
        return false;
    }
  }

 private:
  bool AddInDefaultGraph(const Pattern& basic) {
    SimplePattern simple;
    std::optional<rdf::Term>& graph = simple.selection.terms[kGraphAt];
    if (dataset_.MergesAll()) {
      simple.selection.graphs = GraphScope::kMerged;
    } else if (!dataset_.set) {
      graph = rdf::Term::DefaultGraph();
    } else if (dataset_.default_graphs.size() == 1 &&
               !IsMergedNamedGraphs(dataset_.default_graphs[0])) {
      graph = dataset_.default_graphs[0];
    } else {
      return false;
    }
    return AddTriple(basic, std::move(simple));
  }

  // `name` is null for every named graph.
  bool AddInGraph(const Pattern& graph, const rdf::Term* name) {
    if (dataset_.set || (name != nullptr && !name->is_iri())) return false;
    if (name != nullptr && IsMergedNamedGraphs(*name)) return false;
    SimplePattern simple;
    if (const Var* const variable = std::get_if<Var>(&graph.graph)) {
      simple.variables[kGraphAt] = *variable;
    }
    if (name != nullptr) {
      simple.selection.terms[kGraphAt] = *name;
    } else {
      simple.selection.graphs = GraphScope::kNamed;
    }
    return AddTriple(*graph.children[0], std::move(simple));
  }

  // Takes `VALUES ?g { ... } GRAPH ?g { ... }`.
  bool AddInListedGraphs(const Pattern& values, const Pattern& graph) {
    if (values.kind != PatternKind::kValues || graph.kind != PatternKind::kGraph) return false;
    const Var* const variable = std::get_if<Var>(&graph.graph);
    if (variable == nullptr || values.value_variables != std::vector<Var>{*variable}) return false;
    return std::all_of(values.value_rows.begin(), values.value_rows.end(), [&](const auto& row) {
      const std::optional<rdf::Term>& name = row.front();
      return name.has_value() && AddInGraph(graph, &*name);
    });
  }

  bool AddTriple(const Pattern& basic, SimplePattern simple) {
    if (basic.kind != PatternKind::kBasic || basic.triples.size() != 1) return false;
    const TriplePattern& triple = basic.triples[0];
    if (triple.path != nullptr || !triple.terms.empty()) return false;
    if (!ComputedPredicatesOf(triple).empty() || SearchFormOf(triple) != SearchForm::kNone)
      return false;
    const std::array<const VarOrTerm*, 3> slots = {&triple.subject, &triple.predicate,
                                                   &triple.object};
    for (size_t i = 0; i < slots.size(); ++i) {
      if (const Var* const variable = std::get_if<Var>(slots[i])) {
        if (std::count(simple.variables.begin(), simple.variables.end(), *variable) > 0) {
          return false;
        }
        simple.variables[i] = *variable;
      } else {
        simple.selection.terms[i] = std::get<rdf::Term>(*slots[i]);
      }
    }
    found_.push_back(std::move(simple));
    return found_.size() <= kSimplePatternsMax;
  }

  const Dataset& dataset_;
  std::vector<SimplePattern> found_;
};

}  // namespace

std::optional<std::vector<SimplePattern>> StreamedPatterns(const Query& query) {
  if (query.entailment != Entailment::kSimple || query.pattern == nullptr) return std::nullopt;
  const Pattern* pattern = query.pattern.get();
  if (pattern->kind == PatternKind::kSlice) pattern = pattern->children[0].get();
  if (query.form == QueryForm::kSelect) {
    if (pattern->kind != PatternKind::kProject) return std::nullopt;
    const std::set<Var> kept(pattern->variables.begin(), pattern->variables.end());
    if (kept != std::set<Var>(query.projection.begin(), query.projection.end())) {
      return std::nullopt;
    }
    pattern = pattern->children[0].get();
  } else if (!SolutionWriter::CanWrite(query)) {
    return std::nullopt;
  }
  PatternCollector collector(query.dataset);
  if (!collector.Add(*pattern)) return std::nullopt;
  return collector.Take();
}

}  // namespace quadraft::sparql
