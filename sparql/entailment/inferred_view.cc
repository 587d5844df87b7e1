#include "sparql/entailment/inferred_view.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/entailment/derivation.h"
#include "sparql/entailment/graph_ontology.h"
#include "sparql/entailment/regimes.h"
#include "sparql/entailment/stored_triples.h"
#include "store/read/companion_request.h"

namespace quadraft::sparql {
namespace {

// The ids of a subject, a predicate, an object and a graph.
using IdQuadruple = std::array<TermId, 4>;

// An estimate adds up the stored triples of at most this many subclasses or subproperties.
constexpr size_t kEstimatedSourcesMax = 32;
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

// Collects its rows at the first call, and sorts them.
class CollectedScan : public store::QuadScan {
 public:
  using Add = absl::FunctionRef<Status(const IdTriple&, TermId graph)>;
  using Collect = std::function<Status(Add)>;

  // `sample` may be null. It adds at most one row, which is returned before the others are sought.
  CollectedScan(const store::ScanSpec& spec, ExecContext* context, Collect collect, Collect sample)
      : columns_(store::PermutationColumns(spec.permutation)),
        prefix_(spec.prefix.size()),
        charge_(context),
        collect_(std::move(collect)),
        sample_(std::move(sample)) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    if (sample_ != nullptr) {
      QR_RETURN_IF_ERROR(Run(std::exchange(sample_, nullptr)));
      if (!rows_.empty()) sampled_ = rows_.front();
    }
    if (next_ == rows_.size()) QR_RETURN_IF_ERROR(CollectOnce());
    const size_t rows = std::min(rows_.size() - next_, store::kBatchRows);
    batch->columns.resize(4 - prefix_);
    for (size_t i = 0; i < batch->columns.size(); ++i) {
      batch->columns[i].resize(rows);
      for (size_t row = 0; row < rows; ++row) batch->columns[i][row] = rows_[next_ + row][i];
    }
    next_ += rows;
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    sample_ = nullptr;
    QR_RETURN_IF_ERROR(CollectOnce());
    IdQuadruple least{};
    std::copy_n(key.begin(), std::min(key.size(), least.size()), least.begin());
    next_ = std::max(next_,
                     static_cast<size_t>(std::ranges::lower_bound(rows_, least) - rows_.begin()));
    return OkStatus();
  }

 private:
  Status CollectOnce() {
    if (collect_ != nullptr) status_ = Run(std::exchange(collect_, nullptr));
    return status_;
  }

  Status Run(const Collect& collect) {
    rows_.clear();
    next_ = 0;
    QR_RETURN_IF_ERROR(collect([this](const IdTriple& triple, TermId graph) {
      const IdQuadruple quad = {triple[0], triple[1], triple[2], graph};
      IdQuadruple row{};
      for (size_t i = prefix_; i < 4; ++i)
        row[i - prefix_] = quad[static_cast<size_t>(columns_[i])];
      if (row != sampled_) rows_.push_back(row);
      const size_t bytes = rows_.capacity() * sizeof(IdQuadruple);
      return bytes == charge_.bytes() ? OkStatus() : charge_.Set(bytes);
    }));
    std::ranges::sort(rows_);
    return OkStatus();
  }

  const std::array<store::Position, 4> columns_;
  const size_t prefix_;
  MemoryCharge charge_;
  Collect collect_, sample_;
  Status status_;
  // These have the columns after the prefix.
  std::vector<IdQuadruple> rows_;
  size_t next_ = 0;
  std::optional<IdQuadruple> sampled_;
};

class OnDemandView : public InferredView {
 public:
  OnDemandView(const std::shared_ptr<const store::ReadView>& view, const InferenceRequest& request,
               const QueryLimits& limits)
      : InferredView(view),
        stored_(view, limits, request.locks),
        locks_(request.locks),
        searches_(request.pattern != nullptr && MaySearch(*request.pattern)) {}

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
    // Asking whether a graph exists must not derive all of it. Such a caller needs no order.
    CollectedScan::Collect sample;
    if (spec.need == store::ScanNeed::kAnyRows && spec.first_rows == 1 && spec.prefix.size() == 1 &&
        pattern.graph != store::kNoTerm && pattern.may_match) {
      sample = [this, graph = pattern.graph](CollectedScan::Add add) -> Status {
        QR_ASSIGN_OR_RETURN(const std::optional<IdTriple> any, stored_.AnyOf(MergeOf(graph), {}));
        return any ? add(*any, graph) : OkStatus();
      };
    }
    CollectedScan::Collect collect = [this, pattern](CollectedScan::Add add) {
      if (!pattern.may_match) return OkStatus();
      return pattern.graph == store::kNoTerm ? CollectAll(pattern.triple, add)
                                             : Collect(pattern.triple, pattern.graph, add);
    };
    return std::make_unique<CollectedScan>(spec, stored_.context(), std::move(collect),
                                           std::move(sample));
  }

  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    const ScannedPattern pattern(spec);
    if (!pattern.may_match) return uint64_t{0};
    const GraphMerge graphs = MergeOf(pattern.graph);
    QR_ASSIGN_OR_RETURN(const uint64_t stored, EstimateStored(graphs, pattern.triple));
    QR_ASSIGN_OR_RETURN(const bool stored_only, IsStoredOnly(pattern));
    if (stored_only) return std::max<uint64_t>(stored, 1);
    if (pattern.triple[0] != store::kNoTerm) return stored + kDerivedRowsOfSubject;
    if (pattern.triple[1] == store::kNoTerm) return 2 * stored + 1;
    QR_ASSIGN_OR_RETURN(const uint64_t derived, EstimateDerived(graphs, pattern.triple));
    return stored + derived + 1;
  }

  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    const ScannedPattern pattern(spec);
    if (!pattern.may_match) return std::optional<uint64_t>();
    if (pattern.graph == store::kNoTerm) return base()->EstimateDistinct(spec);
    return base()->EstimateDistinct(
        StoredTriples::SpecOf(MergeOf(pattern.graph), pattern.triple, pattern.first));
  }

  // The store's indexes serve a search unless its predicates have derived triples.
  Status CompanionsOf(const store::CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    bool stored_only = !request.predicates.empty();
    for (const TermId predicate : request.predicates) {
      QR_ASSIGN_OR_RETURN(const bool derived, MayDerive(predicate, store::kNoTerm));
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
    return &derivations_.try_emplace(graph, &stored_, ontology, graphs).first->second;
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

  StatusOr<bool> IsStoredOnly(const ScannedPattern& pattern) const {
    if (explicit_graph_ == pattern.graph) return true;
    QR_ASSIGN_OR_RETURN(const bool derived, MayDerive(pattern.triple[1], pattern.graph));
    return !derived;
  }

  // A named graph without quads does not exist, so it does not have the ontology's triples either.
  Status Collect(const IdTriple& pattern, TermId graph, CollectedScan::Add add) const {
    QR_ASSIGN_OR_RETURN(Derivation * derivation, DerivationOf(graph));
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
  Status CollectAll(const IdTriple& pattern, CollectedScan::Add add) const {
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

  StatusOr<uint64_t> EstimateStored(const GraphMerge& graphs, const IdTriple& pattern) const {
    return base()->EstimateRows(StoredTriples::SpecOf(graphs, pattern, FirstPositionFor(pattern)));
  }

  // Adds up the stored triples of `shape`, with each subject of the axioms of `link` to `target`
  // in the position `at`.
  StatusOr<uint64_t> EstimateSources(const GraphMerge& graphs, TermId link, TermId target,
                                     IdTriple shape, size_t at) const {
    QR_ASSIGN_OR_RETURN(const TermId own, own_terms_->ToOntology(target));
    if (own == store::kNoTerm || link == store::kNoTerm) return uint64_t{0};
    const auto axioms = ontology_->MatchPremise({store::kNoTerm, link, own});
    const size_t counted = std::min(axioms.size(), kEstimatedSourcesMax);
    uint64_t rows = 0;
    for (const IdTriple& axiom : axioms.first(counted)) {
      if (axiom[0] == own) continue;
      QR_ASSIGN_OR_RETURN(shape[at], own_terms_->FromOntology(axiom[0]));
      QR_ASSIGN_OR_RETURN(const uint64_t more, EstimateStored(graphs, shape));
      rows += more;
    }
    return counted == 0 ? 0 : rows * axioms.size() / counted;
  }

  // The pattern has a predicate and no subject.
  StatusOr<uint64_t> EstimateDerived(const GraphMerge& graphs, const IdTriple& pattern) const {
    const Ontology::Names& names = ontology_->names();
    QR_ASSIGN_OR_RETURN(const TermId predicate, own_terms_->ToOntology(pattern[1]));
    if (predicate != names.type || pattern[2] == store::kNoTerm) {
      const TermId inverse_of = ontology_->IdOfName("owl:inverseOf");
      QR_ASSIGN_OR_RETURN(const uint64_t inverse,
                          EstimateSources(graphs, inverse_of, pattern[1], {pattern[2]}, 1));
      QR_ASSIGN_OR_RETURN(const uint64_t narrower,
                          EstimateSources(graphs, names.sub_property, pattern[1], pattern, 1));
      return inverse + narrower;
    }
    QR_ASSIGN_OR_RETURN(uint64_t rows,
                        EstimateSources(graphs, names.sub_class, pattern[2], pattern, 2));
    for (const TermId link : {names.domain, names.range}) {
      QR_ASSIGN_OR_RETURN(const uint64_t typed, EstimateSources(graphs, link, pattern[2], {}, 1));
      rows += typed;
    }
    return rows;
  }

  mutable StoredTriples stored_;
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
