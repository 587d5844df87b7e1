#include "sparql/entailment/inferred_view.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/entailment/axiom_costs.h"
#include "sparql/entailment/collected_scan.h"
#include "sparql/entailment/derivation.h"
#include "sparql/entailment/graph_ontology.h"
#include "sparql/entailment/regimes.h"
#include "sparql/entailment/stored_triples.h"
#include "sparql/entailment/unfolded_algebra.h"
#include "sparql/entailment/unfolded_goal.h"
#include "sparql/exec/fetching_view.h"
#include "store/read/companion_request.h"

namespace quadraft::sparql {
namespace {

// Deriving the triples of one alias costs about as much as deriving so many stored ones.
constexpr uint64_t kRowsPerAlias = 8;
// A subject is taken to have this many derived triples.
constexpr uint64_t kDerivedRowsOfSubject = 2;

// A scan's pattern, and the position with which its order of triples begins.
struct ScannedPattern {
  IdTriple triple{};
  TermId graph;
  size_t first = 0;
  // This is false if the scan has a term that only the query knows.
  bool may_match = true;

  explicit ScannedPattern(const store::ScanSpec& spec) {
    const auto columns = store::PermutationColumns(spec.permutation);
    first = static_cast<size_t>(columns[columns[0] == store::Position::kGraph ? 1 : 0]);
    for (size_t i = 0; i < spec.prefix.size(); ++i) {
      (columns[i] == store::Position::kGraph ? graph : triple[static_cast<size_t>(columns[i])]) =
          spec.prefix[i];
      may_match = may_match && !IsRuleId(spec.prefix[i]) && spec.prefix[i] != store::kNoTerm;
    }
  }
};

bool IsPage(const Pattern& pattern) {
  return pattern.kind == PatternKind::kSlice && (pattern.offset > 0 || pattern.limit > 1);
}

class OnDemandView : public InferredView {
 public:
  OnDemandView(const std::shared_ptr<const store::ReadView>& view, const InferenceRequest& request,
               const QueryLimits& limits)
      : InferredView(view),
        stored_(view, limits, request.locks),
        locks_(request.locks),
        searches_(request.pattern != nullptr && MaySearch(*request.pattern)) {
    // The quads that a run has fetched depend on its OFFSET and LIMIT, so the pages of an answer
    // would not fit together if they began with those.
    const FetchingView* const fetching = FetchingView::Of(*view);
    if (fetching == nullptr || request.pattern == nullptr || !AnyPattern(*request.pattern, IsPage))
      return;
    if (const auto local = fetching->LocalPart()) first_of_pages_.emplace(local, limits, false);
  }

  Status Prepare(const InferenceRequest& request, Dataset* dataset,
                 std::shared_ptr<const OntologySource> source) {
    QR_RETURN_IF_ERROR(TakeGraphs(dataset));
    if (request.pattern != nullptr) QR_RETURN_IF_ERROR(CheckGraphNames(*request.pattern));
    // An update must read the ontology in order to lock it.
    if (locks_ && source != nullptr)
      source = std::make_shared<const OntologySource>(OntologySource{source->cache, source->scope});
    source_ = std::move(source);
    QR_ASSIGN_OR_RETURN(ontology_, FindOntology(request.regime, source_.get(), &stored_));
    own_terms_ = &stored_.TermsOf(ontology_);
    return OkStatus();
  }

  StatusOr<std::vector<txn::ReadPattern>> Reads() const override { return stored_.Reads(); }

  StatusOr<bool> UnfoldInto(Query* query) const override {
    return UnfoldIntoAlgebra(*own_terms_, &stored_, query);
  }

  void DescribeAxioms(ReportedOperator* parent) const override {
    ReportCostliestAxioms(&stored_, parent);
  }

  bool is_gathered() const override { return true; }
  bool HasOrder(store::Permutation order) const override {
    return static_cast<int>(order) < store::kPermutationCount;
  }
  // The sets of the stored quads lack the derived types and predicates.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

  // An update must scan for unknown terms, too, or it would not lock their premises. A blank node
  // is the exception, because only its missing id shows that the update has made it.
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> known, stored_.terms().Find(term));
    if (known || (!(locks_ && !term.is_blank()) && ontology_->IdOf(term) == store::kNoTerm))
      return known;
    QR_RETURN_IF_ERROR(stored_.context()->Charge(2 * (sizeof(term) + term.value.size())));
    QR_ASSIGN_OR_RETURN(const TermId id, stored_.terms().Intern(term));
    return std::optional(id);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return stored_.terms().Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return stored_.terms().LookupAll(ids, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return stored_.terms().BucketOfSubject(id);
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    const ScannedPattern pattern(spec);
    // The scan below reports an error of IsStoredOnly, because it meets the same one.
    const bool stored_only = pattern.may_match && IsStoredOnly(pattern).value_or(false);
    if (stored_only && pattern.graph != store::kNoTerm)
      return stored_.Scan(MergeOf(pattern.graph), pattern.triple, pattern.first, spec.first_rows,
                          spec.need);
    if (spec.need == store::ScanNeed::kEachGraph || (stored_only && !(searches_ && merges()))) {
      stored_.NoteRead(pattern.triple, store::kNoTerm);
      return base()->Scan(spec);
    }
    // A search reads a merged default graph without naming it, so the base's rows do not serve it.
    const bool has_stored_rows =
        pattern.may_match && (pattern.graph != store::kNoTerm || !(searches_ && merges()));
    const auto stored_rows = [&](StoredTriples& source) {
      if (pattern.graph != store::kNoTerm)
        return source.Scan(MergeOf(pattern.graph), pattern.triple, pattern.first, spec.first_rows,
                           spec.need);
      source.NoteRead(pattern.triple, store::kNoTerm);
      return source.terms().base()->Scan(spec);
    };
    // ASK and LIMIT need no order, and derive nothing if the stored triples are enough for them.
    const bool stops_early = has_stored_rows && spec.need == store::ScanNeed::kAnyRows;
    if (has_stored_rows && !stops_early && HasFewAliases(pattern).value_or(false)) {
      CollectQuads of_aliases = [this, pattern](AddQuad add) {
        return CollectOfAliases(pattern, add);
      };
      return NewMergedScan(spec, stored_.context(), std::move(of_aliases), stored_rows(stored_));
    }
    CollectQuads collect = [this, pattern](AddQuad add) {
      return pattern.may_match ? CollectIn(pattern.graph, pattern.triple, add) : OkStatus();
    };
    return NewCollectedScan(
        spec, stored_.context(), std::move(collect),
        stops_early ? stored_rows(first_of_pages_ ? *first_of_pages_ : stored_) : nullptr);
  }

  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    const ScannedPattern pattern(spec);
    if (!pattern.may_match) return uint64_t{0};
    const GraphMerge graphs = MergeOf(pattern.graph);
    QR_ASSIGN_OR_RETURN(const uint64_t stored, stored_.Estimate(graphs, pattern.triple));
    QR_ASSIGN_OR_RETURN(const bool stored_only, IsStoredOnly(pattern));
    if (stored_only) return std::max<uint64_t>(stored, 1);
    if (pattern.triple[0] != store::kNoTerm) return stored + kDerivedRowsOfSubject;
    if (pattern.triple[1] == store::kNoTerm) return 2 * stored + 1;
    QR_ASSIGN_OR_RETURN(const uint64_t derived,
                        EstimateDerived(*own_terms_, stored_, graphs, pattern.triple));
    return stored + derived + 1;
  }

  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    const ScannedPattern pattern(spec);
    if (!pattern.may_match) return std::optional<uint64_t>();
    if (pattern.graph == store::kNoTerm) return base()->EstimateDistinct(spec);
    return base()->EstimateDistinct(
        StoredTriples::SpecOf(MergeOf(pattern.graph), pattern.triple, pattern.first));
  }

  // The store's indexes serve a search unless its predicates have literals that are not stored.
  Status CompanionsOf(const store::CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    bool stored_only = !request.predicates.empty();
    for (const TermId predicate : request.predicates) {
      QR_ASSIGN_OR_RETURN(const bool derived, MayDeriveLiterals(predicate));
      stored_only = stored_only && !derived;
      stored_.NoteRead({store::kNoTerm, predicate, store::kNoTerm}, store::kNoTerm);
    }
    return stored_only ? base()->CompanionsOf(request, out)
                       : InferredView::CompanionsOf(request, out);
  }

 private:
  bool merges() const { return default_graph_.only() != store::kDefaultGraphId; }

  StatusOr<GraphMerge> Resolve(const std::vector<rdf::Term>& names) {
    GraphMerge graphs;
    for (const rdf::Term& name : names) {
      graphs.all_named |= IsMergedNamedGraphs(name);
      if (IsMergedNamedGraphs(name)) continue;
      QR_ASSIGN_OR_RETURN(graphs.listed.emplace_back(), stored_.terms().Intern(name));
    }
    std::ranges::sort(graphs.listed);
    graphs.listed.erase(std::unique(graphs.listed.begin(), graphs.listed.end()),
                        graphs.listed.end());
    return graphs;
  }

  Status TakeGraphs(Dataset* dataset) {
    default_graph_.all_named = dataset->MergesAll();
    dataset->union_default_graph = false;
    if (!dataset->set) return OkStatus();
    QR_ASSIGN_OR_RETURN(named_graphs_, Resolve(dataset->named_graphs));
    QR_ASSIGN_OR_RETURN(default_graph_, Resolve(dataset->default_graphs));
    if (!dataset->default_graphs.empty()) dataset->default_graphs = {rdf::Term::DefaultGraph()};
    return OkStatus();
  }

  Status CheckGraphNames(const Pattern& root) {
    bool names_explicit = false;
    const bool special = AnyPattern(root, [&](const Pattern& pattern) {
      const auto* const name = std::get_if<rdf::Term>(&pattern.graph);
      if (pattern.kind != PatternKind::kGraph || name == nullptr) return false;
      names_explicit |= name->value == kExplicitGraph;
      return IsMergedNamedGraphs(*name) || (name->is_default_graph() && merges());
    });
    if (special || (names_explicit && named_graphs_)) {
      return Unimplemented(
          "inference is not supported with this special name in GRAPH; name the graphs in FROM, or "
          "send infer=false");
    }
    if (!names_explicit) return OkStatus();
    QR_ASSIGN_OR_RETURN(explicit_graph_, stored_.terms().Intern(rdf::Term::Iri(kExplicitGraph)));
    return OkStatus();
  }

  // Returns the stored graphs behind a graph of this view, or all of them for kNoTerm.
  GraphMerge MergeOf(TermId graph) const {
    if (graph == store::kNoTerm) return GraphMerge::All();
    return graph == store::kDefaultGraphId || graph == explicit_graph_ ? default_graph_
                                                                       : GraphMerge{{graph}};
  }

  // Returns the derivation of a graph, with the ontology that the graph's facts complete. With
  // `seeks_aliases`, it replaces the one that there was.
  StatusOr<Derivation*> DerivationOf(TermId graph, bool seeks_aliases = false) const {
    const auto known = derivations_.find(graph);
    if (known != derivations_.end() && !seeks_aliases) return &known->second;
    const GraphMerge graphs = MergeOf(graph);
    QR_ASSIGN_OR_RETURN(const auto ontology, CompleteOntology(ontology_, graphs, seeks_aliases,
                                                              source_.get(), &stored_));
    // The query holds the ontologies of all its graphs, even after the cache has dropped them.
    const size_t own_triples = ontology->SharesClosureWith(*ontology_) ? 0 : ontology->size();
    QR_RETURN_IF_ERROR(
        stored_.context()->Charge(sizeof(Derivation) + 3 * own_triples * sizeof(IdTriple)));
    derivations_.erase(graph);
    return &derivations_.try_emplace(graph, &stored_, ontology, graphs, /*merges_aliases=*/true)
                .first->second;
  }

  // With kNoTerm for `graph`, the answer holds for all graphs.
  StatusOr<bool> MayDerive(TermId predicate, TermId graph) const {
    if (predicate == store::kNoTerm) return true;
    OntologyTerms* terms = own_terms_;
    if (ontology_->depends_on_data()) {
      if (graph == store::kNoTerm) return true;
      QR_ASSIGN_OR_RETURN(const Derivation* const derivation, DerivationOf(graph));
      terms = &derivation->terms();
    }
    QR_ASSIGN_OR_RETURN(const TermId own, terms->ToOntology(predicate));
    return terms->ontology().RulesDerive(own);
  }

  // The alias of a subject gets only literals that the predicate has already. What follows in any
  // graph also follows in the merge of all.
  StatusOr<bool> MayDeriveLiterals(TermId predicate) const {
    QR_ASSIGN_OR_RETURN(const bool derived, MayDerive(predicate, store::kNoTerm));
    if (!derived) return false;
    QR_ASSIGN_OR_RETURN(Derivation* const all, DerivationOf(store::kNoTerm));
    QR_ASSIGN_OR_RETURN(const TermId own, all->terms().ToOntology(predicate));
    if (all->terms().ontology().DerivesBesidesEquality(own)) return true;
    return all->HasAlias(predicate);
  }

  // Returns true if only aliases of subjects and objects add matches to the stored ones, and if it
  // is cheaper to start from all aliases than from all of those matches.
  StatusOr<bool> HasFewAliases(const ScannedPattern& pattern) const {
    const IdTriple& triple = pattern.triple;
    if (triple[0] != store::kNoTerm || triple[1] == store::kNoTerm || locks_ ||
        !ontology_->HasRulesOfEquality() || ontology_->depends_on_data()) {
      return false;
    }
    const GraphMerge graphs = MergeOf(pattern.graph);
    QR_ASSIGN_OR_RETURN(const uint64_t rows, stored_.Estimate(graphs, triple));
    const bool is_eager = stored_.context()->limits().fast_paths.eager;
    if (!is_eager && rows < kRowsPerAlias * ontology_->alias_predicates().size()) return false;
    uint64_t links = 0;
    std::vector<TermId> predicates = {ontology_->names().same_as};
    predicates.append_range(ontology_->alias_predicates());
    for (const TermId own : predicates) {
      QR_ASSIGN_OR_RETURN(const TermId predicate, own_terms_->FromOntology(own));
      QR_ASSIGN_OR_RETURN(const uint64_t more,
                          stored_.Estimate(GraphMerge::All(), {store::kNoTerm, predicate}));
      links += more;
    }
    if (!is_eager && rows < kRowsPerAlias * links) return false;
    QR_ASSIGN_OR_RETURN(const bool derived, MayDeriveLiterals(triple[1]));
    if (derived) return false;
    QR_ASSIGN_OR_RETURN(Derivation* const all, DerivationOf(store::kNoTerm));
    if (!aliased_) {
      QR_ASSIGN_OR_RETURN(aliased_, all->TermsWithAliases());
    }
    return !all->has_met_new_alias();
  }

  // Adds the matches that are not stored. Their subject or object has an alias in some graph.
  Status CollectOfAliases(const ScannedPattern& pattern, AddQuad add_new) const {
    const auto add = [&](const IdTriple& triple, TermId graph) -> Status {
      const GraphMerge graphs =
          pattern.graph == store::kNoTerm ? GraphMerge{{graph}} : MergeOf(graph);
      QR_ASSIGN_OR_RETURN(const std::optional<IdTriple> stored, stored_.AnyOf(graphs, triple));
      return stored ? OkStatus() : add_new(triple, graph);
    };
    const auto [subject, predicate, object] = pattern.triple;
    for (const TermId term : *aliased_) {
      QR_RETURN_IF_ERROR(CollectIn(pattern.graph, {term, predicate, object}, add));
      if (object == store::kNoTerm || object == term)
        QR_RETURN_IF_ERROR(CollectIn(pattern.graph, {subject, predicate, term}, add));
    }
    return OkStatus();
  }

  Status CollectIn(TermId graph, const IdTriple& pattern, AddQuad add) const {
    return graph == store::kNoTerm ? CollectAll(pattern, add) : Collect(pattern, graph, add);
  }

  StatusOr<bool> IsStoredOnly(const ScannedPattern& pattern) const {
    if (explicit_graph_ == pattern.graph) return true;
    QR_ASSIGN_OR_RETURN(const bool derived, MayDerive(pattern.triple[1], pattern.graph));
    return !derived;
  }

  // Returns false if the pattern needs a derivation.
  StatusOr<bool> CollectUnfolded(const IdTriple& pattern, TermId graph, OntologyTerms& terms,
                                 AddQuad add) const {
    if (store::TagOf(pattern[1]) != store::IdTag::kIri || terms.ontology().HasRulesOfEquality())
      return false;
    RuleRelation relation;
    QR_ASSIGN_OR_RETURN(relation.predicate, terms.ToOntology(pattern[1]));
    const bool has_members = relation.predicate == terms.ontology().names().type;
    if (has_members && pattern[2] != store::kNoTerm) {
      QR_ASSIGN_OR_RETURN(relation.other, terms.ToOntology(pattern[2]));
    }
    if ((has_members ? relation.other : relation.predicate) == store::kNoTerm) return false;
    const auto [known, is_new] = unfolded_.try_emplace({graph, relation});
    std::optional<UnfoldedGoal>& goal = known->second;
    if (is_new) {
      QR_RETURN_IF_ERROR(stored_.context()->Charge(sizeof(*known)));
      QR_ASSIGN_OR_RETURN(auto unfolding, Unfold(terms.ontology(), relation, stored_.context()));
      if (unfolding != nullptr) goal.emplace(std::move(unfolding), &stored_, terms, MergeOf(graph));
    }
    if (!goal) return false;
    const auto use = [&](const IdTriple& triple) { return add(triple, graph); };
    if (has_members) return goal->ForEachMember(pattern, use);
    QR_RETURN_IF_ERROR(goal->ForEachPair(pattern, use));
    return true;
  }

  // A named graph without quads does not exist, so it does not have the ontology's triples either.
  Status Collect(const IdTriple& pattern, TermId graph, AddQuad add) const {
    QR_ASSIGN_OR_RETURN(Derivation * derivation, DerivationOf(graph));
    QR_ASSIGN_OR_RETURN(const bool unfolded,
                        CollectUnfolded(pattern, graph, derivation->terms(), add));
    if (unfolded) return OkStatus();
    QR_RETURN_IF_ERROR(derivation->Solve(pattern));
    if (derivation->has_met_new_alias()) {
      QR_ASSIGN_OR_RETURN(derivation, DerivationOf(graph, /*seeks_aliases=*/true));
    }
    std::optional<bool> exists;
    const auto use = [&](const IdTriple& triple) -> Status {
      if (graph == store::kDefaultGraphId || derivation->has_read_any()) return add(triple, graph);
      if (!exists) {
        QR_ASSIGN_OR_RETURN(const std::optional<IdTriple> any, stored_.AnyOf(MergeOf(graph), {}));
        exists = any.has_value();
      }
      return *exists ? add(triple, graph) : OkStatus();
    };
    if (QR_MUTANT("inferred-twice"))
      QR_RETURN_IF_ERROR(stored_.ForEach(MergeOf(graph), pattern, use));
    return derivation->ForEach(pattern, use);
  }

  // Only searches read the default graph without naming it. Other callers get its stored triples.
  Status CollectAll(const IdTriple& pattern, AddQuad add) const {
    QR_ASSIGN_OR_RETURN(std::vector<TermId> graphs, CandidateGraphs(pattern));
    std::ranges::sort(graphs);
    graphs.erase(std::unique(graphs.begin(), graphs.end()), graphs.end());
    for (const TermId graph : graphs) {
      const bool named =
          graph != store::kDefaultGraphId && (!named_graphs_ || named_graphs_->Has(graph));
      if (named) QR_RETURN_IF_ERROR(Collect(pattern, graph, add));
    }
    if (searches_) return Collect(pattern, store::kDefaultGraphId, add);
    if (pattern[1] == store::kNoTerm) return OkStatus();
    const auto use = [&](const IdTriple& triple) { return add(triple, store::kDefaultGraphId); };
    return stored_.ForEach({{store::kDefaultGraphId}}, pattern, use);
  }

  // Rules invent no terms, so a derived triple has only terms of its graph and of the ontology.
  StatusOr<std::vector<TermId>> CandidateGraphs(const IdTriple& pattern) const {
    if (named_graphs_ && !named_graphs_->all_named) return named_graphs_->listed;
    std::vector<TermId> graphs;
    for (const TermId term : {pattern[0], pattern[2]}) {
      if (term == store::kNoTerm) continue;
      QR_ASSIGN_OR_RETURN(const TermId own, own_terms_->ToOntology(term));
      if (own != store::kNoTerm) continue;
      QR_RETURN_IF_ERROR(stored_.AddGraphsWith(term, &graphs));
      return graphs;
    }
    stored_.NoteRead({}, store::kNoTerm);
    const auto scan = base()->Scan(
        {.permutation = store::Permutation::kGspo, .need = store::ScanNeed::kEachGraph});
    store::ColumnBatch batch;
    for (TermId last = store::kDefaultGraphId;;) {
      QR_RETURN_IF_ERROR(stored_.context()->CheckInterrupted());
      QR_RETURN_IF_ERROR(scan->SeekTo({last.Next()}));
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return graphs;
      for (const TermId graph : batch.columns[0]) {
        if (graph > last) graphs.push_back(last = graph);
      }
    }
  }

  mutable StoredTriples stored_;
  // A page over remote shards begins with these triples of the local shards, not with all stored.
  mutable std::optional<StoredTriples> first_of_pages_;
  const bool locks_, searches_;
  std::shared_ptr<const OntologySource> source_;
  // This has the stored axioms of all graphs. The facts of a graph may add further ones.
  std::shared_ptr<const Ontology> ontology_;
  OntologyTerms* own_terms_ = nullptr;
  GraphMerge default_graph_{{store::kDefaultGraphId}};
  // This is set if the dataset lists its named graphs.
  std::optional<GraphMerge> named_graphs_;
  // This is set if the pattern names kExplicitGraph.
  std::optional<TermId> explicit_graph_;
  mutable std::map<TermId, Derivation> derivations_;
  // HasFewAliases sets this to the terms that have an alias in the merge of all graphs.
  mutable std::optional<std::vector<TermId>> aliased_;
  // These are by graph and relation. A relation that cannot be unfolded has nullopt.
  mutable std::map<std::pair<TermId, RuleRelation>, std::optional<UnfoldedGoal>> unfolded_;
};

}  // namespace

StatusOr<std::shared_ptr<const InferredView>> InferredView::Open(
    const std::shared_ptr<const store::ReadView>& view, const InferenceRequest& request,
    Dataset* dataset, const QueryLimits& limits) {
  auto inferred = std::make_shared<OnDemandView>(view, request, limits);
  QR_RETURN_IF_ERROR(inferred->Prepare(request, dataset, limits.ontologies));
  return std::shared_ptr<const InferredView>(std::move(inferred));
}

}  // namespace quadraft::sparql
