#include "sparql/entailment/unfolded_algebra.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/entailment/regimes.h"
#include "sparql/entailment/unfolded_pattern.h"
#include "sparql/fragment/pattern_builders.h"

namespace quadraft::sparql {
namespace {

// Returns true if the pattern reads the store in another way than by its triples.
bool IsBeyondRewriting(const Pattern& pattern) {
  const auto* const graph = std::get_if<rdf::Term>(&pattern.graph);
  return pattern.kind == PatternKind::kService || pattern.kind == PatternKind::kProcedure ||
         pattern.kind == PatternKind::kSearch ||
         (pattern.kind == PatternKind::kGraph && graph != nullptr &&
          graph->value == kExplicitGraph);
}

// An axiom may name such a predicate, as those of GeoSPARQL do, and then means its stored triples.
bool HasComputedPredicate(const Pattern& pattern) {
  return std::ranges::any_of(pattern.triples, [](const TriplePattern& triple) {
    return SearchFormIn(triple) != SearchForm::kNone || !ComputedPredicatesOf(triple).empty();
  });
}

bool HasConstantSubject(const Pattern& pattern) {
  return std::ranges::any_of(pattern.triples, [](const TriplePattern& triple) {
    return std::holds_alternative<rdf::Term>(triple.subject);
  });
}

class QueryUnfolder {
 public:
  QueryUnfolder(OntologyTerms& terms, StoredTriples* stored, std::vector<std::string> variables)
      : ontology_(terms.ontology()),
        context_(stored->context()),
        variables_(std::move(variables)),
        builder_(terms, stored, &variables_) {}

  StatusOr<bool> Run(Query* query) {
    // The view answers a look-up from the neighbourhood of its subject, without planning a union.
    is_look_up_ =
        !context_->limits().fast_paths.eager && AnyPattern(*query->pattern, HasConstantSubject);
    QR_RETURN_IF_ERROR(Visit(query->pattern.get(), /*in_any_graph=*/false));
    if (!is_possible_) return false;
    QR_RETURN_IF_ERROR(builder_.CountForAxioms());
    for (auto& [slot, replacement] : replacements_) *slot = std::move(*replacement);
    query->variables = std::move(variables_);
    query->entailment = Entailment::kSimple;
    return true;
  }

 private:
  // A triple of a basic graph pattern. It has no unfolding if it matches only stored triples.
  struct Part {
    const TriplePattern* triple;
    std::shared_ptr<const Unfolding> unfolding;
    bool is_implied = false;
  };

  // `in_any_graph` says that the pattern lies within GRAPH ?g. The planner would open each graph by
  // itself for a subquery there, so GRAPH moves into the subqueries or the rewriting gives up.
  Status Visit(Pattern* pattern, bool in_any_graph) {
    const bool is_graph = pattern->kind == PatternKind::kGraph;
    if (is_graph && pattern->children[0]->kind == PatternKind::kBasic)
      return UnfoldGroup(*pattern->children[0], pattern->graph, in_any_graph, pattern);
    if (pattern->kind == PatternKind::kBasic)
      return UnfoldGroup(*pattern, std::nullopt, in_any_graph, pattern);
    in_any_graph = in_any_graph || (is_graph && std::holds_alternative<Var>(pattern->graph));
    for (const OwnedPattern& child : pattern->children)
      QR_RETURN_IF_ERROR(Visit(child.get(), in_any_graph));
    for (const Expression* const expression : ExpressionsOf(*pattern))
      QR_RETURN_IF_ERROR(Visit(*expression, in_any_graph));
    return OkStatus();
  }

  Status Visit(const Expression& expression, bool in_any_graph) {
    for (const OwnedExpression& argument : expression.args)
      QR_RETURN_IF_ERROR(Visit(*argument, in_any_graph));
    return expression.pattern == nullptr ? OkStatus()
                                         : Visit(expression.pattern.get(), in_any_graph);
  }

  // Returns true if the path has only stored links, and never has the length zero.
  bool IsStoredPath(const Path& path) const {
    if (path.kind == PathKind::kLink) return !ontology_.RulesDerive(ontology_.IdOf(path.iri));
    return path.kind != PathKind::kNegatedSet && !MayBeEmpty(path) &&
           std::ranges::all_of(path.args, [this](const auto& step) { return IsStoredPath(*step); });
  }

  static bool MayBeEmpty(const Path& path) {
    return path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kZeroOrOne;
  }

  // Between two variables, the empty path would also match the terms of the ontology.
  bool HasStoredPath(const TriplePattern& triple) const {
    const bool has_constant = std::holds_alternative<rdf::Term>(triple.subject) ||
                              std::holds_alternative<rdf::Term>(triple.object);
    const Path& path = *triple.path;
    return IsStoredPath(has_constant && MayBeEmpty(path) ? *path.args[0] : path);
  }

  // Returns null for a triple that stays as it is, and also if the rewriting gives up.
  StatusOr<std::shared_ptr<const Unfolding>> UnfoldingOf(const TriplePattern& triple) {
    const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
    if (triple.path != nullptr || predicate == nullptr) {
      is_possible_ = is_possible_ && triple.path != nullptr && HasStoredPath(triple);
      return nullptr;
    }
    RuleRelation relation{ontology_.IdOf(*predicate)};
    if (!is_possible_ || !ontology_.RulesDerive(relation.predicate)) return nullptr;
    const auto* const object = std::get_if<rdf::Term>(&triple.object);
    const bool has_members = relation.predicate == ontology_.names().type;
    if (has_members && object != nullptr && object->is_iri()) {
      relation.other = ontology_.IdOf(*object);
      if (relation.other == store::kNoTerm) relation.other = kClassOutsideOntology;
    }
    std::shared_ptr<const Unfolding> unfolding;
    if ((has_members ? relation.other : relation.predicate) != store::kNoTerm) {
      QR_ASSIGN_OR_RETURN(unfolding, Unfold(ontology_, relation, context_));
    }
    const bool is_stored = unfolding != nullptr && unfolding->automaton == nullptr &&
                           unfolding->unions.size() == 1 && unfolding->unions[0].joins.empty() &&
                           unfolding->unions[0].sources.size() == 1;
    if (is_stored) return nullptr;
    is_possible_ =
        unfolding != nullptr && !unfolding->unions.empty() && triple.terms.empty() && !is_look_up_;
    return unfolding;
  }

  // Returns true if each match of `other` makes the subject of `part` a member of its class, as
  // long as that subject is no literal.
  bool Implies(const TriplePattern& other, const Part& part) const {
    const auto* const predicate = std::get_if<rdf::Term>(&other.predicate);
    if (other.path != nullptr || predicate == nullptr) return false;
    const TermId own = ontology_.IdOf(*predicate);
    return std::ranges::any_of(part.unfolding->unions[0].sources, [&](const auto& source) {
      const RuleRelation& relation = source.relation;
      const VarOrTerm& member = relation.inverted ? other.object : other.subject;
      if (relation.predicate != own || relation.between_nodes) return false;
      if (member != part.triple->subject && !QR_MUTANT("class-implied-by-other-term")) return false;
      const auto* const end =
          std::get_if<rdf::Term>(relation.inverted ? &other.subject : &other.object);
      return relation.other == store::kNoTerm ||
             (end != nullptr && ontology_.IdOf(*end) == relation.other);
    });
  }

  bool IsOfClass(const TriplePattern& triple) const {
    return ontology_.IdOf(std::get<rdf::Term>(triple.predicate)) == ontology_.names().type;
  }

  // `graph` is that of a GRAPH right above the group. *slot is then that GRAPH, and else the group.
  Status UnfoldGroup(const Pattern& group, const std::optional<VarOrTerm>& graph, bool in_any_graph,
                     Pattern* slot) {
    std::vector<Part> parts;
    bool changes = false;
    for (const TriplePattern& triple : group.triples) {
      QR_ASSIGN_OR_RETURN(auto unfolding, UnfoldingOf(triple));
      changes = changes || unfolding != nullptr;
      parts.push_back({&triple, std::move(unfolding)});
    }
    if (changes && (in_any_graph || group.hint != JoinHint())) is_possible_ = false;
    if (!changes || !is_possible_) return OkStatus();

    builder_.set_graph(graph);
    OwnedPattern stored = ClonePattern(group), unions;
    std::vector<TriplePattern> copies = std::exchange(stored->triples, {});
    OwnedExpression condition;
    for (Part& part : parts) {
      if (part.unfolding == nullptr) {
        stored->triples.push_back(std::move(copies[static_cast<size_t>(&part - parts.data())]));
        continue;
      }
      const bool of_class = IsOfClass(*part.triple);
      const auto implies = [&](const Part& other) {
        return &other != &part && !other.is_implied && Implies(*other.triple, part);
      };
      part.is_implied = of_class && std::ranges::any_of(parts, implies);
      if (part.is_implied) {
        const auto shows_node = [&](const Part& other) {
          return !other.is_implied && other.triple->path == nullptr &&
                 other.triple->subject == part.triple->subject;
        };
        // Of several such triples, the last one that is implied adds the test.
        if (std::ranges::none_of(parts, shows_node)) AddNodeTest(part.triple->subject, &condition);
        continue;
      }
      OwnedPattern unfolded = of_class ? builder_.Members(*part.unfolding, *part.triple)
                                       : builder_.Pairs(*part.unfolding, *part.triple);
      is_possible_ = unfolded != nullptr && !AnyPattern(*unfolded, HasComputedPredicate);
      if (!is_possible_) return OkStatus();
      unions = Conjoin(std::move(unions), std::move(unfolded));
    }
    if (!stored->triples.empty()) stored = builder_.InGraph(std::move(stored));
    replacements_.emplace_back(
        slot, NewFilter(Conjoin(std::move(stored), std::move(unions)), std::move(condition)));
    return OkStatus();
  }

  const Ontology& ontology_;
  ExecContext* const context_;
  std::vector<std::string> variables_;
  UnfoldedPatternBuilder builder_;
  bool is_look_up_ = false, is_possible_ = true;
  // No slot lies within another one.
  std::vector<std::pair<Pattern*, OwnedPattern>> replacements_;
};

}  // namespace

StatusOr<bool> UnfoldIntoAlgebra(OntologyTerms& terms, StoredTriples* stored, Query* query) {
  const Ontology& ontology = terms.ontology();
  if (ontology.depends_on_data() || ontology.HasRulesOfEquality() ||
      query->form == QueryForm::kDescribe || query->pattern == nullptr ||
      MaySearch(*query->pattern) || AnyPattern(*query->pattern, IsBeyondRewriting)) {
    return false;
  }
  return QueryUnfolder(terms, stored, query->variables).Run(query);
}

}  // namespace quadraft::sparql
