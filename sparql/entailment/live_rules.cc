// Defines the methods of OntologyCompiler that find the rules which can still fire with data.
#include <algorithm>
#include <bit>
#include <utility>

#include "sparql/entailment/alias_candidates.h"
#include "sparql/entailment/ontology_compiler.h"

namespace quadraft::sparql {
namespace {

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

// With an alias of a word of the rules, facts may be axioms. The rules of equality derive these
// triples, too, but their instances are not known in advance.
constexpr Rule kAliasedVocabularyRules[] = {
    {"alias-predicate", "?p q:same ?q, ?x ?p ?y -> ?x ?q ?y"},
    {"alias-class", "?c q:same ?d, ?x a ?c -> ?x a ?d"}};

// These read only the closure. A class need not be its own subclass, so there are three.
constexpr std::string_view kDisjointnessRules[] = {
    "?c owl:disjointWith ?d, ?s rdfs:subClassOf ?c -> ?s owl:disjointWith ?d",
    "?c owl:disjointWith ?d, ?t rdfs:subClassOf ?d -> ?c owl:disjointWith ?t",
    "?c owl:disjointWith ?d, ?s rdfs:subClassOf ?c, ?t rdfs:subClassOf ?d -> ?s owl:disjointWith "
    "?t"};

bool IsSameAtom(const Atom& a, const Atom& b, const RuleInstance& instance) {
  for (size_t i = 0; i < 3; ++i) {
    const TermId value = instance.ValueOf(a[i]);
    if (value != instance.ValueOf(b[i])) return false;
    if (value == store::kNoTerm && a[i].variable != b[i].variable) return false;
  }
  return true;
}

// These rules concern all triples, so they are kept only if terms may be equal.
bool IsRuleOfEquality(std::string_view name) {
  return name.starts_with("eq-") && name != "eq-ref" && !name.starts_with("eq-diff");
}

// Each member of an enumeration equals itself in the closure, which gives it no alias.
bool HasTriplesOf(const Ontology& closure, TermId predicate) {
  return std::ranges::any_of(closure.Match({store::kNoTerm, predicate, store::kNoTerm}),
                             [&](const IdTriple& triple) {
                               return predicate != closure.names().same || triple[0] != triple[2];
                             });
}

}  // namespace

Status OntologyCompiler::FindLiveRules(ExecContext* query) {
  // An earlier call may have been interrupted.
  out_.rules_.clear();
  tables_.axiom_sources.clear();
  tables_.derived_predicates.clear();
  dependencies_.clear();
  QR_RETURN_IF_ERROR(KeepRulesBesidesEquality(query));
  std::erase_if(out_.rules_, [this](const DemandRule& rule) {
    for (size_t i = 0; i < rule.body.size(); ++i) {
      const TermId predicate = rule.body[i][1].constant;
      if ((rule.ontology_premises >> i & 1) != 0 || !IsRuleId(predicate)) continue;
      if (!tables_.derived_predicates.contains(predicate)) return true;
    }
    return false;
  });
  if (is_owl() && defers_disjointness_) QR_RETURN_IF_ERROR(KeepRulesOfDisjointness());
  tables_.rules_besides_equality = out_.rules_.size();
  if (is_owl()) QR_RETURN_IF_ERROR(KeepRulesOfEquality(query));
  for (const IdTriple& triple : tables_.sorted[0]) tables_.derived_predicates.insert(triple[1]);
  out_.depends_on_data_ = !tables_.axiom_sources.empty();
  if (!out_.HasRulesOfEquality()) return OkStatus();
  QR_ASSIGN_OR_RETURN(tables_.alias_origins, FindAliasOrigins(out_, query));
  return OkStatus();
}

StatusOr<std::vector<OntologyCompiler::NamedRule>> OntologyCompiler::RulesOf(
    const Rule& rule, bool reads_only_first) {
  const auto id_of = [this](std::string_view name) { return Name(name); };
  QR_ASSIGN_OR_RETURN(const ParsedRule parsed, ParseRule(rule, id_of));
  uint32_t of_ontology = reads_only_first ? 1 : 0;
  for (size_t i = 0; !reads_only_first && i < parsed.body.size(); ++i) {
    const auto& [subject, predicate, object] = parsed.body[i];
    if (IsReadFromClosure({subject.constant, predicate.constant, object.constant}))
      of_ontology |= 1u << i;
  }
  std::vector<NamedRule> rules;
  if (static_cast<size_t>(std::popcount(of_ontology)) == parsed.body.size()) return rules;
  for (const Atom& head : parsed.head) {
    rules.push_back(
        {rule.name,
         {head, parsed.body, of_ontology, rule.name == kMembership.name, rule.name == "prp-trp",
          std::ranges::count(kChainKeepingRules, rule.name) > 0}});
  }
  return rules;
}

Status OntologyCompiler::KeepRulesBesidesEquality(ExecContext* query) {
  const auto keep_if_live = [&](const Rule& rule, bool reads_only_first = false) -> Status {
    QR_ASSIGN_OR_RETURN(const std::vector<NamedRule> rules, RulesOf(rule, reads_only_first));
    for (const NamedRule& named : rules) {
      QR_ASSIGN_OR_RETURN(const bool is_live, NoteInstances(named, query));
      if (is_live) out_.rules_.push_back(named.rule);
    }
    return OkStatus();
  };
  for (const auto table : RuleTablesOf(stored_.regime)) {
    for (const Rule& rule : table) {
      if (IsRuleOfEquality(rule.name)) continue;
      QR_RETURN_IF_ERROR(
          keep_if_live(rule.name == kGuardedSingleValue.name ? kGuardedSingleValue : rule));
    }
  }
  if (!is_owl()) {
    QR_RETURN_IF_ERROR(keep_if_live(kClassOfData));
    return keep_if_live(kMembership);
  }
  // The closure has only the triples of a representative, and these rules give them to its copies.
  const auto copy = [&](std::string_view from, std::string_view predicate, std::string_view to,
                        std::string_view conclusion_from, std::string_view conclusion_to) {
    const std::string text = StrCat("?copy q:copies ?c, ", from, " ", predicate, " ", to, " -> ",
                                    conclusion_from, " ", predicate, " ", conclusion_to);
    return keep_if_live({"copy", text}, /*reads_only_first=*/true);
  };
  if (merger_->copies().empty()) return OkStatus();
  for (const std::string_view predicate : kPredicatesBetweenClasses) {
    QR_RETURN_IF_ERROR(copy("?c", predicate, "?x", "?copy", "?x"));
    QR_RETURN_IF_ERROR(copy("?x", predicate, "?c", "?x", "?copy"));
  }
  for (const std::string_view predicate : kPredicatesToClasses)
    QR_RETURN_IF_ERROR(copy("?x", predicate, "?c", "?x", "?copy"));
  return OkStatus();
}

Status OntologyCompiler::KeepRulesOfDisjointness() {
  if (out_.Match({store::kNoTerm, Name("owl:disjointWith"), store::kNoTerm}).empty())
    return OkStatus();
  const auto id_of = [this](std::string_view name) { return Name(name); };
  for (const std::string_view text : kDisjointnessRules) {
    QR_ASSIGN_OR_RETURN(const ParsedRule parsed, ParseRule({"disjoint", text}, id_of));
    out_.rules_.push_back({parsed.head.front(), parsed.body, (1u << parsed.body.size()) - 1});
  }
  return OkStatus();
}

Status OntologyCompiler::KeepRulesOfEquality(ExecContext* query) {
  const Ontology::Names& names = out_.names_;
  const bool derives_same_as = std::ranges::any_of(
      dependencies_, [&](const auto& dependency) { return dependency.derived == names.same_as; });
  const bool has_aliases = stored_.has_same_as || derives_same_as || HasTriplesOf(out_, names.same);
  if (has_aliases) dependencies_.insert({.derived = names.same});
  KeepDependenciesOfAliases();
  if (!has_aliases && !tables_.derived_predicates.contains(names.same)) return OkStatus();
  for (const auto table : RuleTablesOf(stored_.regime)) {
    for (const Rule& rule : table) {
      if (!IsRuleOfEquality(rule.name)) continue;
      const bool stored_only = rule.name == kStoredEquality.name && !derives_same_as;
      QR_ASSIGN_OR_RETURN(const auto rules, RulesOf(stored_only ? kStoredEquality : rule));
      for (const NamedRule& named : rules) out_.rules_.push_back(named.rule);
    }
  }
  for (const Rule& rule : kAliasedVocabularyRules) {
    QR_ASSIGN_OR_RETURN(const auto rules, RulesOf(rule, /*reads_only_first=*/true));
    QR_RETURN_IF_ERROR(NoteInstances(rules.front(), query).status());
  }
  return OkStatus();
}

StatusOr<bool> OntologyCompiler::NoteInstances(const NamedRule& named, ExecContext* query) {
  bool is_live = false;
  const auto note = [&](const RuleInstance& instance) {
    is_live |= NoteInstance(named.name, instance);
    return true;
  };
  QR_RETURN_IF_ERROR(ForEachInstance(out_, {named.rule}, query, note));
  return is_live;
}

// Notes what one instance of a rule may derive, and from what.
bool OntologyCompiler::NoteInstance(std::string_view name, const RuleInstance& instance) {
  const DemandRule& rule = instance.rule;
  const auto is_conclusion = [&](const Atom& atom) {
    return IsSameAtom(atom, rule.head, instance);
  };
  if (std::ranges::any_of(rule.body, is_conclusion)) return false;
  const IdTriple head = instance.PatternOf(rule.head);
  const TermId type = out_.names_.type;
  tables_.derived_predicates.insert(head[1]);
  // Under OWL, the closure has all axioms, and so all that follows from them alone.
  bool reads_data = !is_owl();
  // Any graph is taken to have types, and eq-ref makes no two terms equal.
  const bool may_lead_to_aliases = is_owl() && head[1] != type && name != "eq-ref";
  Ontology::Dependency dependency{.derived = head[1]};
  for (size_t i = 0; i < rule.body.size(); ++i) {
    if ((rule.ontology_premises >> i & 1) != 0) continue;
    const IdTriple premise = instance.PatternOf(rule.body[i]);
    reads_data |= !IsAxiomForm(premise);
    if (may_lead_to_aliases && premise[1] != type) dependency.premises.push_back(premise[1]);
  }
  if (may_lead_to_aliases) dependencies_.insert(std::move(dependency));

  const bool harmless = std::ranges::count(kHarmlessRules, name) > 0;
  // An instance of kMembership may still derive types, through a superproperty of rdfs:member.
  const bool of_members = rule.needs_membership && rule.head[1].variable >= 0;
  if (reads_data && (!harmless || of_members)) NoteAxiomSource(instance);
  return true;
}

// A subproperty of rdf:type is a source only for the few classes that make axioms.
void OntologyCompiler::NoteAxiomSource(const RuleInstance& instance) {
  const DemandRule& rule = instance.rule;
  RuleBindings bindings = instance.bindings;
  const IdTriple head = instance.PatternOf(rule.head);
  if (IsReadFromClosure(head)) return tables_.axiom_sources.push_back({rule, bindings});
  if (head[1] != out_.names_.type || head[2] != store::kNoTerm) return;
  for (const TermId axiom_class : classes_) {
    bindings[static_cast<size_t>(rule.head[2].variable)] = axiom_class;
    tables_.axiom_sources.push_back({rule, bindings});
  }
}

void OntologyCompiler::KeepDependenciesOfAliases() {
  tables_.alias_dependencies.clear();
  std::vector<TermId>& reached = tables_.alias_predicates = {out_.names_.same};
  absl::flat_hash_set<TermId> seen(reached.begin(), reached.end());
  // A chain would otherwise be followed through all triples of its first property, although a later
  // one has none.
  for (const auto& [derived, premises] : dependencies_) {
    const bool is_chain = premises.size() == 2 && premises[0] != premises[1];
    if (is_chain && seen.insert(derived).second) reached.push_back(derived);
  }
  // NOLINTNEXTLINE(modernize-loop-convert): the loop appends to `reached`.
  for (size_t i = 0; i < reached.size(); ++i) {
    const TermId derived = reached[i];
    // The closure's own triples are in every graph.
    if (HasTriplesOf(out_, derived)) dependencies_.insert({.derived = derived});
    for (auto dependency = dependencies_.lower_bound({.derived = derived});
         dependency != dependencies_.end() && dependency->derived == derived; ++dependency) {
      tables_.alias_dependencies.push_back(*dependency);
      for (const TermId premise : dependency->premises) {
        if (seen.insert(premise).second) reached.push_back(premise);
      }
    }
  }
  std::erase_if(reached, [](TermId id) { return store::TagOf(id) != store::IdTag::kIri; });
}

}  // namespace quadraft::sparql
