#include "sparql/entailment/entailment.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/entailment/axioms.h"
#include "sparql/entailment/class_expressions.h"
#include "sparql/entailment/closure.h"
#include "sparql/entailment/meanings.h"
#include "sparql/entailment/regimes.h"
#include "sparql/update/overlay_view.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBytesPerAddedQuad = (1 + store::kPermutationCount) * sizeof(OverlayView::Key);

// The terms of a store without its quads.
class TermsOfView : public store::RowScanView {
 public:
  explicit TermsOfView(std::shared_ptr<const store::ReadView> base) : RowScanView(std::move(base)) {}
  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec&) const override { return std::make_unique<NoQuads>(); }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec&) const override { return 0; }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec&) const override { return std::optional<uint64_t>(); }
  bool is_gathered() const override { return false; }
  // The sets of the base describe quads that this view does not have.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

 private:
  struct NoQuads : store::QuadScan {
    StatusOr<size_t> Next(store::ColumnBatch*) override { return 0; }
    Status SeekTo(const std::vector<TermId>&) override { return OkStatus(); }
  };
};

// Holds the ids of terms that the store lacks, which the view needs.
class EntailedView : public store::ForwardingView {
 public:
  EntailedView(std::shared_ptr<const OverlayTerms> terms, const std::vector<OverlayView::Key>& added)
      : ForwardingView(OverlayView::WithAdded(terms.get(), added)), terms_(std::move(terms)) {}

  // The sets of the stored quads lack the entailed types and predicates.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

 private:
  const std::shared_ptr<const OverlayTerms> terms_;
};

class Maker {
 public:
  // `recognized`: when there are any, or under OWL, the view has what follows in the place of the data, not on top of it: each
  // value once, and no class without a name.
  Maker(std::shared_ptr<const store::ReadView> view, Entailment regime, std::vector<const Datatype*> recognized, bool about_graph,
        const QueryLimits& limits)
      : base_(view),
        regime_(regime),
        replaces_(!recognized.empty() || regime == Entailment::kOwlDirect),
        about_graph_(about_graph),
        context_(view, limits),
        terms_(std::make_shared<OverlayTerms>(replaces_ ? std::make_shared<TermsOfView>(view) : view)),
        meanings_(terms_.get(), &context_, std::move(recognized), about_graph && regime != Entailment::kSimple) {}

  StatusOr<std::shared_ptr<const store::ReadView>> Make(Query* query) {
    if (regime_ == Entailment::kOwlDirect) QR_RETURN_IF_ERROR(expressions_.TakeFrom(query));
    QR_RETURN_IF_ERROR(InternNames());
    QR_RETURN_IF_ERROR(InternExpressions());
    if (about_graph_ && HasSchema()) QR_RETURN_IF_ERROR(AddResourcesOf(query));
    QR_ASSIGN_OR_RETURN(const std::vector<TermId> graphs, Graphs(query->dataset));
    for (const TermId graph : graphs) {
      const bool merges = graph == store::kDefaultGraphId && query->dataset.MergesAll();
      QR_RETURN_IF_ERROR(AddGraph(graph, merges ? std::span(graphs) : std::span(&graph, 1)));
    }
    if (query->dataset.set && query->dataset.default_graphs.size() > 1) QR_RETURN_IF_ERROR(AddMergeOfFrom(&query->dataset));
    if (replaces_) QR_RETURN_IF_ERROR(UseMeanings(query));
    return std::shared_ptr<const store::ReadView>(std::make_shared<EntailedView>(terms_, added_));
  }

 private:
  struct PredicateUse {
    bool is_membership = false, describes = false;
  };

  bool HasSchema() const { return regime_ == Entailment::kRdfs || regime_ == Entailment::kDatatypes; }

  StatusOr<TermId> Id(std::string_view name) {
    QR_ASSIGN_OR_RETURN(const TermId id, terms_->Intern(NameOf(name)));
    if (name.starts_with("q:")) internal_.insert(id);
    return meanings_.Of(id);
  }

  Status InternNames() {
    MeaningNames names;
    QR_ASSIGN_OR_RETURN(names.type, Id("a"));
    QR_ASSIGN_OR_RETURN(names.same, Id("q:same"));
    QR_ASSIGN_OR_RETURN(names.datatype, Id("rdfs:Datatype"));
    if (HasSchema()) {
      QR_ASSIGN_OR_RETURN(names.proposition, Id("rdfs:Proposition"));
    }
    type_ = names.type;
    QR_ASSIGN_OR_RETURN(container_membership_, Id("rdfs:ContainerMembershipProperty"));
    QR_RETURN_IF_ERROR(meanings_.Start(names));
    if (regime_ == Entailment::kOwlDirect) return AddAxioms(kOwlAxioms);
    if (regime_ != Entailment::kSimple) QR_RETURN_IF_ERROR(AddAxioms(kRdfAxioms));
    return HasSchema() ? AddAxioms(kRdfsAxioms) : OkStatus();
  }

  Status AddAxioms(std::span<const Axiom> axioms) {
    for (const Axiom& axiom : axioms) {
      Closure::Triple& triple = axioms_.emplace_back();
      QR_ASSIGN_OR_RETURN(triple[0], Id(axiom.subject));
      QR_ASSIGN_OR_RETURN(triple[1], Id(axiom.predicate));
      QR_ASSIGN_OR_RETURN(triple[2], Id(axiom.object));
    }
    return OkStatus();
  }

  // Only now, when the data's own ways to write a value were seen: a rule's 1 is then what the data has.
  Status CompileRules() {
    if (std::exchange(compiled_, true)) return OkStatus();
    const auto id_of = [this](std::string_view name) { return Id(name); };
    if (replaces_ && regime_ != Entailment::kSimple) QR_RETURN_IF_ERROR(rules_.Add(kEqualityRules, id_of));
    if (regime_ == Entailment::kOwlDirect) return rules_.Add(kOwlRules, id_of);
    if (regime_ != Entailment::kSimple) QR_RETURN_IF_ERROR(rules_.Add(kRdfRules, id_of));
    return HasSchema() ? rules_.Add(kRdfsRules, id_of) : OkStatus();
  }

  Status InternExpressions() {
    OverlayTerms* const terms = terms_.get();
    for (const auto& definition : expressions_.definitions()) {
      Closure::Triple& triple = definitions_.emplace_back();
      for (size_t i = 0; i < triple.size(); ++i) {
        QR_ASSIGN_OR_RETURN(triple[i], terms->Intern(definition[i]));
      }
    }
    for (const rdf::Term& name : expressions_.classes()) {
      QR_ASSIGN_OR_RETURN(const TermId id, terms->Intern(name));
      asked_classes_.insert(id);
    }
    for (const auto& [predicate, ends] : expressions_.predicates()) {
      QR_ASSIGN_OR_RETURN(const TermId id, terms->Intern(predicate));
      QR_ASSIGN_OR_RETURN(const TermId shown, terms->Intern(ClassExpressions::PredicateFor(predicate, ends)));
      asked_predicates_.emplace(std::pair(id, ends), shown);
    }
    return OkStatus();
  }

  // Every IRI names something, also those that only the other graph has.
  Status AddResourcesOf(Query* query) {
    QR_ASSIGN_OR_RETURN(const TermId resource, Id("rdfs:Resource"));
    return VisitConstants(query, [&](rdf::Term* term) -> Status {
      if (!term->is_iri()) return OkStatus();
      QR_ASSIGN_OR_RETURN(const TermId id, terms_->Intern(*term));
      definitions_.push_back({id, type_, resource});
      return OkStatus();
    });
  }

  // The query's literals as the view writes what they mean. One that is ill-typed is nowhere in data without contradictions.
  Status UseMeanings(Query* query) {
    return VisitConstants(query, [this](rdf::Term* term) -> Status {
      if (!term->is_literal() && !term->is_triple()) return OkStatus();
      QR_ASSIGN_OR_RETURN(const TermId id, terms_->Intern(*term));
      const auto meaning = meanings_.Of(id);
      if (IsInconsistency(meaning.status())) return OkStatus();
      QR_RETURN_IF_ERROR(meaning.status());
      if (*meaning == id) return OkStatus();
      QR_ASSIGN_OR_RETURN(*term, terms_->Lookup(*meaning));
      return OkStatus();
    });
  }

  // Subjects and objects of patterns.
  static Status VisitConstants(Query* query, const std::function<Status(rdf::Term*)>& visit) {
    return VisitBasicPatterns(query->pattern.get(), [&visit](Pattern* basic) -> Status {
      std::vector<VarOrTerm*> places;
      for (TriplePattern& triple : basic->triples) {
        places.insert(places.end(), {&triple.subject, &triple.object});
        for (TripleTermPattern& term : triple.terms) places.insert(places.end(), {&term.subject, &term.object});
      }
      for (VarOrTerm* const place : places) {
        if (auto* const term = std::get_if<rdf::Term>(place)) QR_RETURN_IF_ERROR(visit(term));
      }
      return OkStatus();
    });
  }

  // The default graph first: it is there even when it is empty.
  StatusOr<std::vector<TermId>> Graphs(const Dataset& dataset) {
    std::vector<TermId> graphs;
    if (dataset.set) {
      for (const auto* named : {&dataset.default_graphs, &dataset.named_graphs}) {
        for (const rdf::Term& graph : *named) {
          QR_ASSIGN_OR_RETURN(graphs.emplace_back(), terms_->Intern(graph));
        }
      }
      std::sort(graphs.begin(), graphs.end());
      graphs.erase(std::unique(graphs.begin(), graphs.end()), graphs.end());
      return graphs;
    }
    graphs.push_back(store::kDefaultGraphId);
    const auto scan = base_->Scan({.permutation = store::Permutation::kGspo, .need = store::ScanNeed::kEachGraph});
    store::ColumnBatch batch;
    while (true) {
      QR_RETURN_IF_ERROR(context_.CheckInterrupted());
      QR_RETURN_IF_ERROR(scan->SeekTo({TermId(graphs.back().value() + 1)}));
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return graphs;
      for (const TermId graph : batch.columns[0]) {
        if (graph > graphs.back()) graphs.push_back(graph);
      }
    }
  }

  // What follows from several FROM graphs together goes into one more of them.
  Status AddMergeOfFrom(Dataset* dataset) {
    std::vector<TermId> sources;
    for (const rdf::Term& graph : dataset->default_graphs) {
      QR_ASSIGN_OR_RETURN(sources.emplace_back(), terms_->Intern(graph));
    }
    // No parser produces an IRI with spaces.
    dataset->default_graphs.push_back(rdf::Term::Iri("merge of the FROM graphs"));
    QR_ASSIGN_OR_RETURN(const TermId merge, terms_->Intern(dataset->default_graphs.back()));
    return AddGraph(merge, sources);
  }

  Status ReadGraph(TermId graph, Closure* closure, std::vector<TermId>* memberships) {
    const auto scan = base_->Scan({store::Permutation::kGspo, {graph}});
    store::ColumnBatch batch;
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return OkStatus();
      for (size_t row = 0; row < rows; ++row) {
        const TermId subject = batch.columns[0][row], predicate = batch.columns[1][row];
        QR_ASSIGN_OR_RETURN(const TermId object, meanings_.Of(batch.columns[2][row]));
        QR_RETURN_IF_ERROR(closure->Add({subject, predicate, object}));
        QR_ASSIGN_OR_RETURN(const PredicateUse use, UseOf(predicate));
        if (use.is_membership && (memberships->empty() || memberships->back() != predicate)) memberships->push_back(predicate);
        if (use.describes && store::TagOf(subject) == store::IdTag::kBlank) anonymous_classes_.insert(subject);
      }
    }
  }

  // Adds what follows from the merge of `sources` to `graph`.
  Status AddGraph(TermId graph, std::span<const TermId> sources) {
    meanings_.StartGraph();
    anonymous_classes_.clear();
    Closure closure(&context_, &rules_, &meanings_, replaces_ || about_graph_);
    std::vector<TermId> memberships;
    for (const TermId source : sources) QR_RETURN_IF_ERROR(ReadGraph(source, &closure, &memberships));
    const size_t given = replaces_ ? 0 : closure.all().size();
    for (const Closure::Triple& axiom : axioms_) QR_RETURN_IF_ERROR(closure.Add(axiom));
    for (const auto& [subject, predicate, object] : definitions_) {
      QR_ASSIGN_OR_RETURN(const TermId meaning, meanings_.Of(object));
      QR_RETURN_IF_ERROR(closure.Add({subject, predicate, meaning}));
    }
    for (const TermId predicate : memberships) QR_RETURN_IF_ERROR(closure.Add({predicate, type_, container_membership_}));
    QR_RETURN_IF_ERROR(CompileRules());
    QR_RETURN_IF_ERROR(closure.Run());
    for (size_t i = given; i < closure.all().size(); ++i) Show(closure.all()[i], graph);
    return charge_.Set(added_.size() * kBytesPerAddedQuad);
  }

  // Into the view, unless it is no triple of RDF (a subproperty may lead to a blank node as the predicate), speaks of what only
  // rules know, or of a class without a name under OWL.
  void Show(const Closure::Triple& triple, TermId graph) {
    auto [subject, predicate, object] = triple;
    const store::IdTag tag = store::TagOf(subject);
    if (store::TagOf(predicate) != store::IdTag::kIri || internal_.contains(predicate) || internal_.contains(object)) return;
    if (tag != store::IdTag::kIri && tag != store::IdTag::kBlank && !about_graph_) return;
    if (anonymous_classes_.contains(subject) || anonymous_classes_.contains(object)) return;
    const int ends = int{asked_classes_.contains(subject)} + int{asked_classes_.contains(object)};
    if (ends > 0) {
      const auto asked = asked_predicates_.find({predicate, ends});
      if (asked == asked_predicates_.end()) return;
      predicate = asked->second;
    }
    added_.push_back({subject, predicate, object, graph});
  }

  // rdf:_1, rdf:_2, ...: RDFS says something of each, which matters where the graph uses it.
  StatusOr<PredicateUse> UseOf(TermId predicate) {
    if (!HasSchema() && regime_ != Entailment::kOwlDirect) return PredicateUse();
    const auto [place, fresh] = uses_.try_emplace(predicate);
    if (fresh) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(predicate));
      place->second.is_membership = HasSchema() && IsMembershipProperty(term);
      place->second.describes = regime_ == Entailment::kOwlDirect && DescribesExpression(term.value);
    }
    return place->second;
  }

  const std::shared_ptr<const store::ReadView> base_;
  const Entailment regime_;
  const bool replaces_, about_graph_;
  ExecContext context_;
  const std::shared_ptr<OverlayTerms> terms_;
  Meanings meanings_;
  ClassExpressions expressions_;  // Of the query.
  RuleSet rules_;
  bool compiled_ = false;
  TermId type_, container_membership_;
  std::vector<Closure::Triple> axioms_, definitions_;
  // None is ever iterated.
  absl::flat_hash_set<TermId> internal_, anonymous_classes_, asked_classes_;
  absl::flat_hash_map<std::pair<TermId, int>, TermId> asked_predicates_;
  absl::flat_hash_map<TermId, PredicateUse> uses_;
  std::vector<OverlayView::Key> added_;
  MemoryCharge charge_{&context_};  // Of what the view will hold.
};

}  // namespace

StatusOr<std::shared_ptr<const store::ReadView>> Entail(std::shared_ptr<const store::ReadView> view, Query* query,
                                                        const QueryLimits& limits, const EntailOptions& options) {
  std::vector<const Datatype*> recognized;
  if (query->entailment == Entailment::kDatatypes || query->entailment == Entailment::kOwlDirect) {
    for (const Datatype& datatype : KnownDatatypes()) recognized.push_back(&datatype);
  }
  std::vector<std::string> datatypes = options.datatypes;
  // Those two are in every interpretation of RDF.
  if (options.about_graph && query->entailment != Entailment::kSimple) {
    datatypes.insert(datatypes.end(), {std::string(rdf::kXsdString), std::string(rdf::kRdfLangString)});
  }
  for (const std::string& iri : datatypes) {
    const Datatype* const datatype = FindDatatype(iri);
    if (datatype == nullptr) return Unimplemented("entailment that recognizes the datatype <", iri, ">");
    if (std::find(recognized.begin(), recognized.end(), datatype) == recognized.end()) recognized.push_back(datatype);
  }
  return Maker(std::move(view), query->entailment, std::move(recognized), options.about_graph, limits).Make(query);
}

}  // namespace quadraft::sparql
