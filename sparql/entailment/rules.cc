#include "sparql/entailment/rules.h"

#include <algorithm>
#include <string>
#include <utility>


namespace quadraft::sparql {
namespace {

// RDF 1.2 Semantics, section 8.1.1.
constexpr Rule kRdf[] = {{"rdfD2", "?x ?p ?y -> ?p a rdf:Property"}};

// Section 9.2.1; rdfs1 is in entailment.cc, as it needs to know the datatypes.
constexpr Rule kRdfs[] = {
    {"rdfs2", "?x ?p ?y, ?p rdfs:domain ?c -> ?x a ?c"},
    {"rdfs3", "?x ?p ?y, ?p rdfs:range ?c -> ?y a ?c"},
    {"rdfs4", "?x ?p ?y -> ?x a rdfs:Resource, ?y a rdfs:Resource"},
    {"rdfs5", "?p rdfs:subPropertyOf ?q, ?q rdfs:subPropertyOf ?r -> ?p rdfs:subPropertyOf ?r"},
    {"rdfs6", "?p a rdf:Property -> ?p rdfs:subPropertyOf ?p"},
    {"rdfs7", "?x ?p ?y, ?p rdfs:subPropertyOf ?q -> ?x ?q ?y"},
    {"rdfs8", "?c a rdfs:Class -> ?c rdfs:subClassOf rdfs:Resource"},
    {"rdfs9", "?x a ?c, ?c rdfs:subClassOf ?d -> ?x a ?d"},
    {"rdfs10", "?c a rdfs:Class -> ?c rdfs:subClassOf ?c"},
    {"rdfs11", "?c rdfs:subClassOf ?d, ?d rdfs:subClassOf ?e -> ?c rdfs:subClassOf ?e"},
    {"rdfs12", "?p a rdfs:ContainerMembershipProperty -> ?p rdfs:subPropertyOf rdfs:member"},
    {"rdfs13", "?d a rdfs:Datatype -> ?d rdfs:subClassOf rdfs:Literal"},
};

// What is the same has the same said of it (OWL 2 Profiles, section 4.3, table 4).
constexpr Rule kEquality[] = {
    {"eq-sym", "?x q:same ?y -> ?y q:same ?x"},
    {"eq-rep-s", "?x ?p ?o, ?x q:same ?y -> ?y ?p ?o"},
    {"eq-rep-p", "?x ?p ?o, ?p q:same ?q -> ?x ?q ?o"},
    {"eq-rep-o", "?x ?p ?o, ?o q:same ?y -> ?x ?p ?y"},
};

using Names = std::vector<std::string_view>;  // Of variables, by number.

std::vector<std::string_view> Split(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (size_t at = text.find(separator); at != std::string_view::npos; at = text.find(separator)) {
    parts.push_back(text.substr(0, at));
    text.remove_prefix(at + separator.size());
  }
  parts.push_back(text);
  return parts;
}

StatusOr<std::vector<Atom>> ParseAtoms(std::string_view text, Names* names,
                                       absl::FunctionRef<StatusOr<TermId>(std::string_view)> id_of) {
  std::vector<Atom> atoms;
  for (const std::string_view triple : Split(text, ", ")) {
    const auto words = Split(triple, " ");
    if (words.size() != 3) return Internal("a rule's triple has not three terms: '", triple, "'");
    Atom& atom = atoms.emplace_back();
    for (size_t i = 0; i < 3; ++i) {
      if (!words[i].starts_with('?')) {
        QR_ASSIGN_OR_RETURN(atom[i].constant, id_of(words[i]));
        continue;
      }
      const auto known = std::find(names->begin(), names->end(), words[i]);
      atom[i].variable = static_cast<int>(known - names->begin());
      if (known == names->end()) names->push_back(words[i]);
    }
  }
  return atoms;
}

using Bound = std::array<bool, kRuleVariablesMax>;

bool IsBound(const Slot& slot, const Bound& bound) { return slot.variable < 0 || bound[static_cast<size_t>(slot.variable)]; }

bool SharesVariable(const Atom& atom, const Bound& bound) {
  return std::ranges::any_of(atom, [&bound](const Slot& slot) { return slot.variable >= 0 && IsBound(slot, bound); });
}

void Bind(const Atom& atom, Bound* bound) {
  for (const Slot& slot : atom) {
    if (slot.variable >= 0) (*bound)[static_cast<size_t>(slot.variable)] = true;
  }
}

Access AccessOf(const Atom& atom, const Bound& bound) {
  const bool subject = IsBound(atom[0], bound), predicate = IsBound(atom[1], bound), object = IsBound(atom[2], bound);
  if (predicate && subject && object) return Access::kKnown;
  if (predicate) return subject ? Access::kPredicateSubject : object ? Access::kPredicateObject : Access::kPredicate;
  return subject ? Access::kSubject : object ? Access::kObject : Access::kAll;
}

// The fewer triples an access gives, the earlier it comes.
int CostOf(Access access) {
  switch (access) {
    case Access::kKnown: return 0;
    case Access::kPredicateSubject: return 1;
    case Access::kPredicateObject: return 2;
    case Access::kSubject: return 3;
    case Access::kObject: return 4;
    case Access::kPredicate: return 5;
    case Access::kAll: return 6;
  }
  return 6;
}

}  // namespace

const std::span<const Rule> kRdfRules = kRdf, kRdfsRules = kRdfs, kEqualityRules = kEquality;

StatusOr<ParsedRule> ParseRule(const Rule& rule, absl::FunctionRef<StatusOr<TermId>(std::string_view)> id_of) {
  const auto sides = Split(rule.text, " -> ");
  if (sides.size() != 2) return Internal("the rule ", rule.name, " has not one '->'");
  Names names;
  ParsedRule parsed;
  QR_ASSIGN_OR_RETURN(parsed.body, ParseAtoms(sides[0], &names, id_of));
  const size_t bound = names.size();
  if (sides[1] != "false") {
    QR_ASSIGN_OR_RETURN(parsed.head, ParseAtoms(sides[1], &names, id_of));
  }
  if (names.size() > bound || bound > kRuleVariablesMax) {
    return Internal("the rule ", rule.name, " has too many variables, or one in its head alone");
  }
  return parsed;
}

Status RuleSet::Add(std::span<const Rule> rules, absl::FunctionRef<StatusOr<TermId>(std::string_view)> id_of) {
  for (const Rule& rule : rules) {
    QR_ASSIGN_OR_RETURN(const ParsedRule parsed, ParseRule(rule, id_of));
    AddPlans(rule.name, parsed.body, parsed.head);
  }
  return OkStatus();
}

void RuleSet::AddPlans(std::string_view name, const std::vector<Atom>& body, const std::vector<Atom>& head) {
  for (size_t first = 0; first < body.size(); ++first) {
    RulePlan plan{name, body[first], {}, head};
    Bound bound{};
    Bind(body[first], &bound);
    std::vector<Atom> rest = body;
    rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(first));
    while (!rest.empty()) {
      const auto next = std::ranges::min_element(rest, {}, [&bound](const Atom& atom) {
        // An atom such as `?l a q:All` has two given terms, but as many matches as there are lists.
        return std::pair(!SharesVariable(atom, bound), CostOf(AccessOf(atom, bound)));
      });
      const Access access = AccessOf(*next, bound);
      if (static_cast<size_t>(access) < kIndexes) {
        const Slot& looked_for = (*next)[1];
        (looked_for.variable < 0 ? indexes_[looked_for.constant] : indexes_of_any_) |= static_cast<uint8_t>(1u << static_cast<size_t>(access));
      }
      plan.steps.push_back({*next, access});
      Bind(*next, &bound);
      rest.erase(next);
    }
    const Slot& predicate = body[first][1];
    (predicate.variable < 0 ? by_predicate_[predicate.constant] : any_).push_back(std::move(plan));
  }
}

std::span<const RulePlan> RuleSet::PlansFor(TermId predicate) const {
  const auto found = by_predicate_.find(predicate);
  return found == by_predicate_.end() ? std::span<const RulePlan>() : std::span<const RulePlan>(found->second);
}

}  // namespace quadraft::sparql
