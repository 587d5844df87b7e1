#include "core/privacy/anonymizer.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "core/base/mutant.h"
#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"

namespace quadraft::privacy {

rdf::Term Anonymizer::Pseudonym(const rdf::Term& node) const {
  const std::string hash = KeyedHashOfTerm(key_, node).ToHex();
  if (node.is_blank()) return rdf::Term::Blank(StrCat("b", hash));
  return node.is_iri() ? rdf::Term::Iri(StrCat(kPseudonymPrefix, hash)) : rdf::Term::Literal(hash);
}

rdf::Term Anonymizer::ExportedNode(const rdf::Term& node) const {
  const auto covers = [&node](const std::string& prefix) { return node.value.starts_with(prefix); };
  const bool is_public = node.is_iri() && std::ranges::any_of(rules_.public_prefixes, covers);
  return is_public || node.is_default_graph() ? node : Pseudonym(node);
}

std::optional<rdf::Term> Anonymizer::ExportedObject(const rdf::Term& predicate,
                                                    const rdf::Term& object) {
  const auto found = rules_.predicates.find(predicate.value);
  if (found == rules_.predicates.end()) {
    if (QR_MUTANT("unruled-predicate-exported")) return object;
    ++counts_.without_rule;
    return std::nullopt;
  }
  used_rules_.insert(found->first);
  const PredicateRule& rule = found->second;
  if (rule.action == PredicateRule::Action::kHash) return Pseudonym(object);
  if (rule.action != PredicateRule::Action::kKeep) {
    std::optional<rdf::Term> coarse = rule.action == PredicateRule::Action::kDate
                                          ? CoarsenDate(object, rule.unit)
                                          : CoarsenNumber(object, rule.step);
    if (!coarse) ++counts_.unfit;
    return coarse;
  }
  if (object.is_literal()) return object;
  if (!object.is_triple()) {
    rdf::Term node = ExportedNode(object);
    if (object.is_iri() && node != object) ++counts_.kept_as_pseudonym;
    return node;
  }
  const rdf::TripleParts parts = object.Parts();
  const std::optional<rdf::Term> inner = ExportedObject(parts.predicate, parts.object);
  if (!inner) return std::nullopt;
  return rdf::Term::Triple(ExportedNode(parts.subject), parts.predicate, *inner);
}

StatusOr<std::optional<rdf::Quad>> Anonymizer::Add(const rdf::Quad& quad) {
  ++counts_.read;
  std::optional<rdf::Term> object = ExportedObject(quad.predicate, quad.object);
  if (!object) return std::optional<rdf::Quad>();
  rdf::Quad anonymized{ExportedNode(quad.subject), quad.predicate, *std::move(object),
                       ExportedNode(quad.graph)};
  NoteFacts(anonymized);
  if (facts_.size() <= kIdentifyingValuesMax) return std::optional(std::move(anonymized));
  return ResourceExhausted("the dataset has more than ", kIdentifyingValuesMax,
                           " identifying values; name fewer predicates as identifying");
}

void Anonymizer::NoteFacts(const rdf::Quad& anonymized) {
  rdf::TripleParts triple{anonymized.subject, anonymized.predicate, anonymized.object};
  while (true) {
    const auto rule = rules_.predicates.find(triple.predicate.value);
    if (rule != rules_.predicates.end() && rule->second.identifying) {
      Fact& fact = facts_.emplace_back();
      fact.subject = rdf::TermFingerprint(triple.subject);
      fact.value = rdf::QuadFingerprint({{}, triple.predicate, triple.object, {}});
      AnyNodeIn(anonymized, [&fact](const rdf::Term& node) {
        fact.nodes.push_back(rdf::TermFingerprint(node));
        return false;
      });
    }
    if (!triple.object.is_triple()) return;
    triple = triple.object.Parts();
  }
}

// The facts are sorted, so a subject's facts and the copies of a fact follow each other.
bool Anonymizer::SuppressSmallGroups() {
  // Each pair is a subject and the sum of its distinct values.
  std::vector<std::pair<Hash128, Hash128>> subjects;
  const Fact* previous = nullptr;
  for (const Fact& fact : facts_) {
    const bool same_subject = previous != nullptr && previous->subject == fact.subject;
    if (!same_subject) subjects.emplace_back(fact.subject, Hash128());
    if (!same_subject || previous->value != fact.value) subjects.back().second.Add(fact.value);
    previous = &fact;
  }
  std::map<Hash128, uint64_t> group_sizes;
  for (const auto& [subject, values] : subjects) ++group_sizes[values];
  const size_t before = suppressed_.size();
  for (const auto& [subject, values] : subjects) {
    if (group_sizes[values] < rules_.k) suppressed_.insert(subject);
  }
  const auto is_suppressed = [this](const Hash128& node) { return suppressed_.contains(node); };
  std::erase_if(facts_,
                [&](const Fact& fact) { return std::ranges::any_of(fact.nodes, is_suppressed); });
  return suppressed_.size() > before;
}

// Each round but the last suppresses a subject, so their number bounds the rounds.
void Anonymizer::Finish() {
  counts_.identifying_values = facts_.size();
  std::ranges::sort(facts_, [](const Fact& a, const Fact& b) {
    return std::tie(a.subject, a.value) < std::tie(b.subject, b.value);
  });
  while (SuppressSmallGroups()) counts_.suppressed_subjects = suppressed_.size();
  facts_ = {};
}

Status Anonymizer::CheckGroups() const {
  if (rules_.k <= 1 || counts_.identifying_values > 0 || used_rules_.empty()) return OkStatus();
  return FailedPrecondition("no subject has a value that fits an identifying rule, so `k ",
                            rules_.k,
                            "` would protect nobody; check the predicates of those rules");
}

std::vector<std::string> Anonymizer::UnusedRules() const {
  std::vector<std::string> unused;
  for (const auto& [predicate, rule] : rules_.predicates) {
    if (!used_rules_.contains(predicate)) unused.push_back(predicate);
  }
  return unused;
}

bool Anonymizer::IsSuppressed(const rdf::Quad& anonymized) const {
  return !suppressed_.empty() && AnyNodeIn(anonymized, [this](const rdf::Term& node) {
    return suppressed_.contains(rdf::TermFingerprint(node));
  });
}

}  // namespace quadraft::privacy
