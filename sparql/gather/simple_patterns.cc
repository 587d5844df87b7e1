#include "sparql/gather/simple_patterns.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/graph_sets.h"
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
    if (!ComputedPredicatesOf(triple).empty()) return false;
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

// Returns true if the template makes no blank node and no triple term.
bool IsPlainTemplate(const QuadTemplate& quad) {
  for (const VarOrTerm* const slot : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    const rdf::Term* const term = std::get_if<rdf::Term>(slot);
    if (term != nullptr && (term->is_blank() || term->is_triple())) return false;
  }
  return quad.terms.empty();
}

bool CountsAllSolutions(const Expression& aggregate, const std::vector<SimplePattern>& patterns) {
  if (aggregate.function != "COUNT" || aggregate.distinct) return false;
  if (aggregate.args.empty()) return true;
  const Expression& argument = *aggregate.args[0];
  return argument.kind == ExpressionKind::kVariable &&
         std::all_of(patterns.begin(), patterns.end(), [&](const SimplePattern& pattern) {
           const auto& bound = pattern.variables;
           return std::find(bound.begin(), bound.end(), argument.variable) != bound.end();
         });
}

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
  } else if (query.form != QueryForm::kConstruct ||
             !std::all_of(query.construct.begin(), query.construct.end(), &IsPlainTemplate)) {
    return std::nullopt;
  }
  PatternCollector collector(query.dataset);
  if (!collector.Add(*pattern)) return std::nullopt;
  return collector.Take();
}

std::optional<CountedGroup> FindCountedGroup(Query* query) {
  if (query->entailment != Entailment::kSimple || query->pattern == nullptr) return std::nullopt;
  Pattern* group = query->pattern.get();
  while (group->kind != PatternKind::kGroup) {
    // Inside GRAPH or SERVICE the same triples mean other quads.
    const bool elsewhere =
        group->kind == PatternKind::kGraph || group->kind == PatternKind::kService;
    if (elsewhere || group->children.size() != 1) return std::nullopt;
    group = group->children[0].get();
  }
  PatternCollector collector(query->dataset);
  if (!group->group_keys.empty() || !collector.Add(*group->children[0])) return std::nullopt;
  std::vector<SimplePattern> patterns = collector.Take();
  for (const auto& [variable, aggregate] : group->aggregates) {
    if (!CountsAllSolutions(*aggregate, patterns)) return std::nullopt;
  }
  CountedGroup counted{.group = group};
  for (SimplePattern& pattern : patterns) {
    counted.selections.push_back(std::move(pattern.selection));
  }
  return counted;
}

void SetCount(Pattern* group, uint64_t count) {
  Pattern solution{.kind = PatternKind::kValues};
  auto& row = solution.value_rows.emplace_back();
  for (const auto& [variable, aggregate] : group->aggregates) {
    solution.value_variables.push_back(variable);
    row.emplace_back(rdf::Term::Literal(StrCat(count), rdf::kXsdInteger));
  }
  *group = std::move(solution);
}

}  // namespace quadraft::sparql
