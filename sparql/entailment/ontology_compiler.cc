// Defines Ontology::Compile of ontology.h.
#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

#include "absl/functional/function_ref.h"
#include "sparql/entailment/axioms.h"
#include "sparql/entailment/ontology.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBytesPerOntologyTerm = 200;
// One match of a premise counts as this much work (ExecContext::CountWork).
constexpr size_t kWorkPerPremise = 16;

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
// Without its first premise, prp-one would search all neighbours of a term for its aliases.
constexpr Rule kGuardedSingleValue = {
    "prp-one", "?p q:single ?p, ?x q:atMostOne ?p, ?x ?p ?y, ?x ?p ?z -> ?y q:same ?z"};
// Through eq-ref, eq-same would need the types of a term, and so those of its neighbours.
constexpr Rule kStoredEquality = {"eq-same", "?x q:storedSameAs ?y -> ?x q:same ?y"};

// Any class or property of the data gets a few axioms under RDFS. These rules add what rdfs5 and
// rdfs11 make of them, and what RDFS says about rdf:_1, rdf:_2 and so on.
constexpr Rule kClassOfData = {
    "data-class", "?c a rdfs:Class, rdfs:Resource rdfs:subClassOf ?d -> ?c rdfs:subClassOf ?d"};
constexpr Rule kMembership = {"membership",
                              "?x ?p ?y, rdfs:member rdfs:subPropertyOf ?q -> ?x ?q ?y, ?p "
                              "rdfs:subPropertyOf ?q, ?p a rdfs:ContainerMembershipProperty"};
// The axioms that these rules derive from data need no further rule.
constexpr std::string_view kHarmlessRules[] = {"rdfs6", "rdfs8", "rdfs10", "data-class",
                                               "membership"};

// See DemandRule::keeps_chains.
constexpr std::string_view kChainKeepingRules[] = {"prp-spo1", "prp-inv1", "prp-symp",
                                                   "eq-rep-s", "eq-rep-p", "eq-rep-o"};

constexpr std::string_view kRulePredicatesOfOntology[] = {"q:single", "q:has", "q:some",
                                                          "q:belowAll", "q:allBelow"};

TermId BoundTo(const Slot& slot, const RuleBindings& bindings) {
  return slot.variable < 0 ? slot.constant : bindings[static_cast<size_t>(slot.variable)];
}

IdTriple PatternOf(const Atom& atom, const RuleBindings& bindings) {
  return {BoundTo(atom[0], bindings), BoundTo(atom[1], bindings), BoundTo(atom[2], bindings)};
}

bool IsSameAtom(const Atom& a, const Atom& b, const RuleBindings& bindings) {
  for (size_t i = 0; i < 3; ++i) {
    const TermId value = BoundTo(a[i], bindings);
    if (value != BoundTo(b[i], bindings)) return false;
    if (value == store::kNoTerm && a[i].variable != b[i].variable) return false;
  }
  return true;
}

// Returns "0" or "1" for any way to write these cardinalities, and otherwise an empty name.
std::string_view NameOfCardinality(const rdf::Term& term) {
  if (!term.is_literal()) return {};
  std::string_view digits = term.value;
  if (digits.starts_with('+')) digits.remove_prefix(1);
  while (digits.size() > 1 && digits.starts_with('0')) digits.remove_prefix(1);
  return digits == "0" ? "0" : digits == "1" ? "1" : "";
}

}  // namespace

class OntologyCompiler {
 public:
  OntologyCompiler(const StoredOntology& stored, ExecContext* context, Ontology* out)
      : stored_(stored), context_(context), charge_(context), out_(*out) {}

  Status Compile() {
    out_.regime_ = stored_.regime;
    QR_RETURN_IF_ERROR(charge_.Set(stored_.terms.size() * kBytesPerOntologyTerm));
    for (const std::string& encoded : stored_.terms) {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(encoded));
      stored_ids_.push_back(Intern(term));
    }
    mentions_same_as_ = out_.IdOf(NameOf("owl:sameAs")) != store::kNoTerm;
    InternVocabulary();
    QR_RETURN_IF_ERROR(Close());
    QR_RETURN_IF_ERROR(ListRules());
    QR_RETURN_IF_ERROR(KeepLiveRules());
    NoteTermsOfClosure();
    return OkStatus();
  }

 private:
  struct NamedRule {
    std::string_view name;
    DemandRule rule;
  };
  using Visitor = absl::FunctionRef<void(const RuleBindings&)>;

  bool is_owl() const { return stored_.regime == Entailment::kOwlRlOnDemand; }

  TermId Append(store::IdTag tag, rdf::Term term) {
    out_.terms_.push_back(std::move(term));
    return store::MakeTermId(tag, out_.terms_.size());
  }

  TermId Intern(const rdf::Term& term) {
    const auto [known, fresh] = out_.ids_.try_emplace(rdf::EncodeTerm(term));
    const store::IdTag tag = term.is_iri()     ? store::IdTag::kIri
                             : term.is_blank() ? store::IdTag::kBlank
                                               : store::IdTag::kLiteral;
    if (fresh) known->second = Append(tag, term);
    return known->second;
  }

  // The cardinalities in rules are their own terms, because data may write a number in many ways.
  TermId Name(std::string_view name) {
    const auto [known, fresh] = out_.ids_of_names_.try_emplace(std::string(name));
    if (!fresh) return known->second;
    const bool only_in_rules = name.starts_with("q:") || name == "0" || name == "1";
    known->second =
        only_in_rules ? Append(store::IdTag::kLocal, NameOf(name)) : Intern(NameOf(name));
    out_.axiom_terms_.insert(known->second);
    return known->second;
  }

  void InternVocabulary() {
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
    for (const std::string_view name : vocabulary.classes) classes_.insert(Name(name));
    if (!is_owl()) return;
    for (const std::string_view name : kRulePredicatesOfOntology) predicates_.insert(Name(name));
    list_predicates_ = {Name("rdf:first"), Name("rdf:rest")};
  }

  // Returns true if the closure has all triples of this form.
  bool IsAxiomForm(const IdTriple& pattern) const {
    if (pattern[1] != out_.names_.type) return predicates_.contains(pattern[1]);
    return classes_.contains(pattern[2]) || IsRuleId(pattern[2]);
  }

  // Rules read only those lists that belong to axioms.
  bool IsReadFromClosure(const IdTriple& pattern) const {
    return IsAxiomForm(pattern) || list_predicates_.contains(pattern[1]);
  }

  Status AddAxioms(std::span<const Axiom> axioms, Closure* closure) {
    for (const auto& [subject, predicate, object] : axioms) {
      QR_RETURN_IF_ERROR(closure->Add({Name(subject), Name(predicate), Name(object)}));
    }
    return OkStatus();
  }

  Status Close() {
    RuleSet rules;
    const auto id_of = [this](std::string_view name) -> StatusOr<TermId> { return Name(name); };
    for (const auto table : RuleTablesOf(stored_.regime))
      QR_RETURN_IF_ERROR(rules.Add(table, id_of));
    if (is_owl()) QR_RETURN_IF_ERROR(rules.Add(kSingleValueRules, id_of));
    LenientListener listener(out_.names_.same);
    Closure closure(context_, &rules, &listener, /*any_subject=*/false);
    for (const auto& [s, p, o] : stored_.triples) {
      IdTriple triple = {stored_ids_[s], stored_ids_[p], stored_ids_[o]};
      QR_RETURN_IF_ERROR(closure.Add(triple));
      const std::string_view number =
          cardinalities_.contains(triple[1]) ? NameOfCardinality(out_.TermOf(triple[2])) : "";
      if (number.empty()) continue;
      triple[2] = Name(number);
      QR_RETURN_IF_ERROR(closure.Add(triple));
    }
    QR_RETURN_IF_ERROR(AddAxioms(is_owl() ? kOwlAxioms : kRdfAxioms, &closure));
    if (!is_owl()) QR_RETURN_IF_ERROR(AddAxioms(kRdfsAxioms, &closure));
    QR_RETURN_IF_ERROR(closure.Run());
    QR_RETURN_IF_ERROR(charge_.Add(3 * closure.all().size() * sizeof(IdTriple)));
    for (size_t first = 0; first < 3; ++first) {
      out_.sorted_[first] = closure.all();
      std::ranges::sort(out_.sorted_[first], {}, [first](const IdTriple& triple) {
        return std::tuple(triple[first], triple[(first + 1) % 3], triple[(first + 2) % 3]);
      });
    }
    return OkStatus();
  }

  Status ListRule(const Rule& rule) {
    const auto id_of = [this](std::string_view name) -> StatusOr<TermId> { return Name(name); };
    QR_ASSIGN_OR_RETURN(const ParsedRule parsed, ParseRule(rule, id_of));
    uint32_t of_ontology = 0;
    for (size_t i = 0; i < parsed.body.size(); ++i) {
      if (IsReadFromClosure(PatternOf(parsed.body[i], {}))) of_ontology |= 1u << i;
    }
    if (static_cast<size_t>(std::popcount(of_ontology)) == parsed.body.size()) return OkStatus();
    for (const Atom& head : parsed.head) {
      listed_.push_back(
          {rule.name,
           {head, parsed.body, of_ontology, rule.name == kMembership.name, rule.name == "prp-trp",
            std::ranges::count(kChainKeepingRules, rule.name) > 0}});
    }
    return OkStatus();
  }

  Status ListRules() {
    for (const auto table : RuleTablesOf(stored_.regime)) {
      for (const Rule& rule : table) {
        const bool stored_only = rule.name == kStoredEquality.name && !mentions_same_as_;
        const bool guarded = rule.name == kGuardedSingleValue.name;
        QR_RETURN_IF_ERROR(ListRule(stored_only ? kStoredEquality
                                    : guarded   ? kGuardedSingleValue
                                                : rule));
      }
    }
    if (is_owl()) return OkStatus();
    QR_RETURN_IF_ERROR(ListRule(kClassOfData));
    return ListRule(kMembership);
  }

  // Visits each match of the premises in `open`. It is as deep as a rule's body is long.
  Status ForEachInstance(const DemandRule& rule, uint32_t open, const RuleBindings& bindings,
                         Visitor visit) {
    if (open == 0) {
      visit(bindings);
      return OkStatus();
    }
    size_t best = rule.body.size();
    std::span<const IdTriple> matches;
    for (size_t i = 0; i < rule.body.size(); ++i) {
      if ((open >> i & 1) == 0) continue;
      const auto found = out_.Match(PatternOf(rule.body[i], bindings));
      if (best < rule.body.size() && found.size() >= matches.size()) continue;
      best = i;
      matches = found;
    }
    for (const IdTriple& triple : matches) {
      QR_RETURN_IF_ERROR(context_->CountWork(kWorkPerPremise));
      RuleBindings deeper = bindings;
      for (size_t i = 0; i < 3; ++i) {
        const int variable = rule.body[best][i].variable;
        if (variable >= 0) deeper[static_cast<size_t>(variable)] = triple[i];
      }
      QR_RETURN_IF_ERROR(ForEachInstance(rule, open & ~(1u << best), deeper, visit));
    }
    return OkStatus();
  }

  // Notes what one instance of a rule may derive. Returns false if it derives nothing that the
  // closure lacks.
  bool NoteInstance(const NamedRule& named, const RuleBindings& bindings) {
    const DemandRule& rule = named.rule;
    // Under OWL, the closure has all axioms, and so all that follows from them alone.
    bool reads_data = !is_owl();
    for (const Atom& premise : rule.body) {
      if (IsSameAtom(premise, rule.head, bindings)) return false;
    }
    for (size_t i = 0; i < rule.body.size(); ++i) {
      if ((rule.ontology_premises >> i & 1) == 0)
        reads_data |= !IsAxiomForm(PatternOf(rule.body[i], bindings));
    }
    const IdTriple head = PatternOf(rule.head, bindings);
    out_.derived_predicates_.insert(head[1]);
    const bool any_type = head[1] == out_.names_.type && head[2] == store::kNoTerm;
    const bool harmless = std::ranges::find(kHarmlessRules, named.name) != std::end(kHarmlessRules);
    // An instance of kMembership may still derive types, through a superproperty of rdfs:member.
    const bool of_members = rule.needs_membership && rule.head[1].variable >= 0;
    if (reads_data && (!harmless || of_members) && (any_type || IsReadFromClosure(head)))
      out_.depends_on_data_ = true;
    return true;
  }

  // Returns true if a premise has a predicate of the rules that nothing derives.
  bool IsStarved(const DemandRule& rule) const {
    for (size_t i = 0; i < rule.body.size(); ++i) {
      const TermId predicate = rule.body[i][1].constant;
      if ((rule.ontology_premises >> i & 1) != 0 || !IsRuleId(predicate)) continue;
      if (!out_.derived_predicates_.contains(predicate)) return true;
    }
    return false;
  }

  Status KeepIfLive(const NamedRule& named) {
    bool live = false;
    const auto note = [&](const RuleBindings& bindings) { live |= NoteInstance(named, bindings); };
    QR_RETURN_IF_ERROR(ForEachInstance(named.rule, named.rule.ontology_premises, {}, note));
    if (live) out_.rules_.push_back(named.rule);
    return OkStatus();
  }

  // The rules of equality are kept only if terms may be equal, because they concern all triples.
  Status KeepLiveRules() {
    const auto of_equality = [](const NamedRule& named) {
      return named.name.starts_with("eq-") && named.name != "eq-ref" &&
             !named.name.starts_with("eq-diff");
    };
    for (const NamedRule& named : listed_) {
      if (!of_equality(named)) QR_RETURN_IF_ERROR(KeepIfLive(named));
    }
    std::erase_if(out_.rules_, [this](const DemandRule& rule) { return IsStarved(rule); });
    const bool may_be_equal = stored_.has_same_as || mentions_same_as_ ||
                              out_.derived_predicates_.contains(out_.names_.same);
    const bool has_equality = is_owl() && may_be_equal;
    for (const NamedRule& named : listed_) {
      if (has_equality && of_equality(named)) out_.rules_.push_back(named.rule);
    }
    out_.derives_any_ = has_equality || out_.depends_on_data_;
    return OkStatus();
  }

  void NoteTermsOfClosure() {
    const TermId item = out_.IdOfName("q:has"), value = out_.IdOfName("owl:hasValue");
    for (const IdTriple& triple : out_.sorted_[0]) {
      out_.derived_predicates_.insert(triple[1]);
      if (!IsReadFromClosure(triple)) continue;
      out_.axiom_terms_.insert(triple[0]);
      // The objects of the other predicates may be individuals.
      if (IsAxiomForm(triple) && triple[1] != item && triple[1] != value)
        out_.axiom_terms_.insert(triple[2]);
    }
  }

  const StoredOntology& stored_;
  ExecContext* const context_;
  MemoryCharge charge_;
  Ontology& out_;
  std::vector<TermId> stored_ids_;
  bool mentions_same_as_ = false;
  std::vector<NamedRule> listed_;
  // None of these is ever iterated.
  absl::flat_hash_set<TermId> predicates_, list_predicates_, classes_, cardinalities_;
};

StatusOr<std::shared_ptr<const Ontology>> Ontology::Compile(const StoredOntology& stored,
                                                            ExecContext* context) {
  auto ontology = std::make_shared<Ontology>();
  QR_RETURN_IF_ERROR(OntologyCompiler(stored, context, ontology.get()).Compile());
  return std::shared_ptr<const Ontology>(std::move(ontology));
}

}  // namespace quadraft::sparql
