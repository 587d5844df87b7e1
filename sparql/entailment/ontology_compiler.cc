#include "sparql/entailment/ontology_compiler.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sparql/entailment/axioms.h"
#include "sparql/entailment/unfolding.h"

namespace quadraft::sparql {
namespace {

// These include a term's node and a triple's share of the tables in ClassMerger.
constexpr size_t kBytesPerOntologyTerm = 300, kBytesPerOntologyTriple = 80;

// These mark the properties of which a subject may have only one value. The mark is not a type,
// because an ontology may draw conclusions from any rdf:type.
constexpr Rule kSingleValueRules[] = {
    {"single-fp", "?p a owl:FunctionalProperty -> ?p q:single ?p"},
    {"single-maxc", "?r owl:maxCardinality 1, ?r owl:onProperty ?p -> ?p q:single ?p"},
    {"single-card", "?r owl:cardinality 1, ?r owl:onProperty ?p -> ?p q:single ?p"},
    {"single-avf",
     "?r owl:allValuesFrom ?c, ?c owl:oneOf ?l, ?l rdf:rest rdf:nil, ?r owl:onProperty ?p -> ?p "
     "q:single ?p"},
};

// The closure leaves out the pairs of subclasses of disjoint classes, which are quadratically many.
// This rule draws the only conclusion that another rule would draw from them.
constexpr std::string_view kInheritedDisjointness = "+cax-dw-sub";
constexpr Rule kBelowComplement[] = {{"+cls-com-above",
                                      "?n owl:complementOf ?d, ?d rdfs:subClassOf ?e, ?c "
                                      "owl:disjointWith ?e -> ?c rdfs:subClassOf ?n"}};

constexpr std::string_view kRulePredicatesOfOntology[] = {"q:single", "q:has", "q:some",
                                                          "q:belowAll", "q:allBelow"};

// Returns "0" or "1" for any way to write these cardinalities, and otherwise an empty name.
std::string_view NameOfCardinality(const rdf::Term& term) {
  if (!term.is_literal()) return {};
  std::string_view digits = term.value;
  if (digits.starts_with('+')) digits.remove_prefix(1);
  while (digits.size() > 1 && digits.starts_with('0')) digits.remove_prefix(1);
  return digits == "0" ? "0" : digits == "1" ? "1" : "";
}

void SortThreeTimes(const std::vector<IdTriple>& triples,
                    std::array<std::vector<IdTriple>, 3>* orders) {
  for (size_t first = 0; first < 3; ++first) {
    std::vector<IdTriple>& sorted = (*orders)[first] = triples;
    std::ranges::sort(sorted, {}, [first](const IdTriple& triple) {
      return std::tuple(triple[first], triple[(first + 1) % 3], triple[(first + 2) % 3]);
    });
    sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
  }
}

}  // namespace

StatusOr<std::shared_ptr<const Ontology>> OntologyCompiler::Continue(ExecContext* query) {
  MemoryCharge borrowed(query);
  const auto check = [&]() -> Status {
    QR_RETURN_IF_ERROR(borrowed.Set(own_.used_bytes()));
    return query->CheckInterrupted();
  };
  if (!listener_) QR_RETURN_IF_ERROR(Begin());
  while (closure_) {
    QR_RETURN_IF_ERROR(borrowed.Set(own_.used_bytes()));
    QR_RETURN_IF_ERROR(closure_->Run(check));
    QR_RETURN_IF_ERROR(merger_ && !merger_->done() ? merger_->AddNextStage(&*closure_)
                                                   : SortClosure());
  }
  QR_RETURN_IF_ERROR(borrowed.Set(own_.used_bytes()));
  QR_RETURN_IF_ERROR(FindLiveRules(query));
  out_.unfoldings_ = std::make_shared<UnfoldingCache>();
  return std::make_shared<const Ontology>(out_);
}

TermId OntologyCompiler::Append(store::IdTag tag, rdf::Term term) {
  tables_.terms.push_back(std::move(term));
  return store::MakeTermId(tag, tables_.terms.size());
}

TermId OntologyCompiler::Intern(const rdf::Term& term) {
  const auto [known, fresh] = tables_.ids.try_emplace(rdf::EncodeTerm(term));
  const store::IdTag tag = term.is_iri()     ? store::IdTag::kIri
                           : term.is_blank() ? store::IdTag::kBlank
                                             : store::IdTag::kLiteral;
  if (fresh) known->second = Append(tag, term);
  return known->second;
}

// The cardinalities in rules are their own terms, because data may write a number in many ways.
TermId OntologyCompiler::Name(std::string_view name) {
  const auto [known, fresh] = tables_.ids_of_names.try_emplace(std::string(name));
  if (!fresh) return known->second;
  const bool only_in_rules = name.starts_with("q:") || name == "0" || name == "1";
  known->second = only_in_rules ? Append(store::IdTag::kLocal, NameOf(name)) : Intern(NameOf(name));
  tables_.axiom_terms.insert(known->second);
  return known->second;
}

void OntologyCompiler::InternVocabulary() {
  out_.names_ = {.type = Name("a"),
                 .same_as = Name("owl:sameAs"),
                 .same = Name("q:same"),
                 .stored_same_as = Name("q:storedSameAs"),
                 .sub_class = Name("rdfs:subClassOf"),
                 .sub_property = Name("rdfs:subPropertyOf"),
                 .domain = Name("rdfs:domain"),
                 .range = Name("rdfs:range"),
                 .membership_class = Name("rdfs:ContainerMembershipProperty")};
  const OntologyVocabulary vocabulary = VocabularyOf(stored_.regime);
  for (const std::string_view name : vocabulary.predicates) {
    predicates_.insert(Name(name));
    if (name.ends_with("ardinality")) cardinalities_.insert(Name(name));
  }
  for (const std::string_view name : vocabulary.list_predicates) predicates_.insert(Name(name));
  for (const std::string_view name : vocabulary.classes) classes_.push_back(Name(name));
  if (!is_owl()) return;
  for (const std::string_view name : kRulePredicatesOfOntology) predicates_.insert(Name(name));
  list_predicates_ = {Name("rdf:first"), Name("rdf:rest")};
}

bool OntologyCompiler::IsAxiomForm(const IdTriple& pattern) const {
  if (pattern[1] != out_.names_.type) return predicates_.contains(pattern[1]);
  return std::ranges::count(classes_, pattern[2]) > 0 || IsRuleId(pattern[2]);
}

// Rules read only those lists that belong to axioms.
bool OntologyCompiler::IsReadFromClosure(const IdTriple& pattern) const {
  return IsAxiomForm(pattern) || list_predicates_.contains(pattern[1]);
}

Status OntologyCompiler::InternTriples() {
  QR_RETURN_IF_ERROR(charge_.Set(stored_.terms.size() * kBytesPerOntologyTerm +
                                 stored_.triples.size() * kBytesPerOntologyTriple));
  std::vector<TermId> ids;
  for (const std::string& encoded : stored_.terms) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(encoded));
    ids.push_back(Intern(term));
  }
  InternVocabulary();
  const TermId stored_alias = out_.IdOf(NameOf("q:same"));
  for (const auto& [s, p, o] : stored_.triples) {
    const TermId predicate = ids[p] == stored_alias ? out_.names_.same : ids[p];
    triples_.push_back({ids[s], predicate, ids[o]});
    const std::string_view number =
        cardinalities_.contains(predicate) ? NameOfCardinality(out_.TermOf(ids[o])) : "";
    if (!number.empty()) triples_.push_back({ids[s], predicate, Name(number)});
  }
  for (const auto table :
       {is_owl() ? kOwlAxioms : kRdfAxioms, is_owl() ? std::span<const Axiom>() : kRdfsAxioms}) {
    for (const auto& [subject, predicate, object] : table)
      triples_.push_back({Name(subject), Name(predicate), Name(object)});
  }
  return OkStatus();
}

Status OntologyCompiler::Begin() {
  out_.regime_ = stored_.regime;
  QR_RETURN_IF_ERROR(InternTriples());
  const auto id_of = [this](std::string_view name) { return Name(name); };
  // An axiom about owl:disjointWith itself may draw any conclusion from those pairs.
  const TermId disjoint = out_.IdOfName("owl:disjointWith");
  defers_disjointness_ = std::ranges::none_of(triples_, [disjoint](const IdTriple& triple) {
    return triple[0] == disjoint || triple[2] == disjoint;
  });
  for (const auto table : RuleTablesOf(stored_.regime)) {
    for (const Rule& rule : table) {
      if (defers_disjointness_ && rule.name == kInheritedDisjointness) continue;
      QR_RETURN_IF_ERROR(rules_.Add({&rule, 1}, id_of));
    }
  }
  closure_.emplace(&own_, &rules_, &listener_.emplace(out_.names_.same), /*any_subject=*/false);
  if (!is_owl()) {
    for (const IdTriple& triple : triples_) QR_RETURN_IF_ERROR(closure_->Add(triple));
    return OkStatus();
  }
  QR_RETURN_IF_ERROR(rules_.Add(kSingleValueRules, id_of));
  QR_RETURN_IF_ERROR(rules_.Add(kBelowComplement, id_of));
  merger_.emplace(triples_, id_of, [this](TermId term) { return out_.IsAxiomTerm(term); });
  return OkStatus();
}

Status OntologyCompiler::SortClosure() {
  std::vector<IdTriple> all = closure_->all();
  if (merger_ && !(merger_->copies().empty() && merger_->substitutes().empty())) {
    const absl::flat_hash_set<IdTriple> substitutes(merger_->substitutes().begin(),
                                                    merger_->substitutes().end());
    std::vector<IdTriple> premises = all;
    std::erase_if(all, [&](const IdTriple& triple) { return substitutes.contains(triple); });
    all.insert(all.end(), triples_.begin(), triples_.end());
    const TermId copies = Name("q:copies"), owl_class = Name("owl:Class"), type = out_.names_.type;
    for (const auto& [copy, representative] : merger_->copies()) {
      premises.push_back({copy, copies, representative});
      premises.push_back({copy, out_.names_.sub_class, representative});
      if (closure_->Has({representative, type, owl_class})) all.push_back({copy, type, owl_class});
    }
    SortThreeTimes(premises, &tables_.premises);
  }
  closure_.reset();
  SortThreeTimes(all, &tables_.sorted);
  const TermId item = out_.IdOfName("q:has"), value = out_.IdOfName("owl:hasValue");
  for (const IdTriple& triple : all) {
    if (!IsReadFromClosure(triple)) continue;
    tables_.axiom_terms.insert(triple[0]);
    // The objects of the other predicates may be individuals.
    if (IsAxiomForm(triple) && triple[1] != item && triple[1] != value)
      tables_.axiom_terms.insert(triple[2]);
  }
  return charge_.Add(3 * (all.size() + tables_.premises[0].size()) * sizeof(IdTriple));
}

StatusOr<std::shared_ptr<const Ontology>> Ontology::Compile(const StoredOntology& stored,
                                                            ExecContext* context) {
  return OntologyCompiler(stored).Continue(context);
}

}  // namespace quadraft::sparql
