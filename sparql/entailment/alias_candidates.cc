#include "sparql/entailment/alias_candidates.h"

#include <algorithm>
#include <vector>

#include "core/base/mutant.h"
#include "sparql/entailment/rule_instance.h"

namespace quadraft::sparql {
namespace {

// The first query after each write reads at most so many triples, which takes a millisecond.
constexpr size_t kOriginTriplesMax = 4096;

class OriginFinder {
 public:
  explicit OriginFinder(const Ontology& ontology) : ontology_(ontology) {}

  StatusOr<std::shared_ptr<const AliasOrigins>> Run(ExecContext* context) {
    const Ontology::Names& names = ontology_.names();
    for (const size_t position : {0, 2}) Reach(names.same, position);
    bool is_bounded = true;
    while (!open_.empty() && is_bounded) {
      const auto [predicate, position] = open_.back();
      open_.pop_back();
      const IdTriple pattern = {store::kNoTerm, predicate, store::kNoTerm};
      for (const IdTriple& axiom : ontology_.Match(pattern)) out_.terms.insert(axiom[position]);
      const auto take = [&](const RuleInstance& instance) {
        return is_bounded = Take(instance, instance.rule.head[position]);
      };
      for (const DemandRule& rule : ontology_.rules()) {
        RuleInstance instance{rule};
        if (is_bounded && instance.Unify(rule.head, pattern))
          QR_RETURN_IF_ERROR(ForEachInstance(ontology_, instance, context, take));
      }
      if (predicate == names.stored_same_as) out_.positions.emplace(names.same_as, position);
    }
    return is_bounded ? std::make_shared<const AliasOrigins>(std::move(out_)) : nullptr;
  }

 private:
  void Reach(TermId predicate, size_t position) {
    if (out_.positions.emplace(predicate, position).second) open_.emplace_back(predicate, position);
  }

  // Follows the term in `slot` to one premise that names it. Returns false if only a type does.
  bool Take(const RuleInstance& instance, const Slot& slot) {
    if (instance.FreeVariableOf(slot) < 0) {
      if (!QR_MUTANT("value-of-axiom-has-no-alias")) out_.terms.insert(instance.ValueOf(slot));
      return true;
    }
    const Ontology::Names& names = ontology_.names();
    bool needs_alias_of_predicate = false;
    for (const Atom* const premise : instance.DataPremises()) {
      const IdTriple pattern = instance.PatternOf(*premise);
      needs_alias_of_predicate |=
          pattern[1] == names.same && pattern[2] == instance.ValueOf(instance.rule.head[1]);
      if (pattern[1] == store::kNoTerm || pattern[1] == names.type) continue;
      for (const size_t position : {0, 2}) {
        if ((*premise)[position].variable != slot.variable) continue;
        Reach(pattern[1], position);
        return true;
      }
    }
    // NoteAliasCandidates gives up if one of the predicates is itself a candidate.
    return needs_alias_of_predicate;
  }

  const Ontology& ontology_;
  AliasOrigins out_;
  std::vector<std::pair<TermId, size_t>> open_;
};

// Appends the nodes in one position of a predicate's triples. Returns false once it has read more
// triples than *triples_left.
StatusOr<bool> AddNodes(TermId predicate, size_t position, StoredTriples* triples,
                        size_t* triples_left, std::vector<TermId>* nodes) {
  const auto scan = triples->Scan(GraphMerge::All(), {store::kNoTerm, predicate}, /*first=*/1);
  for (store::ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0 || rows > *triples_left) return rows == 0;
    *triples_left -= rows;
    // The columns are the object and the subject.
    const auto column = std::span(batch.columns[position == 0 ? 1 : 0]).first(rows);
    std::ranges::copy_if(column, std::back_inserter(*nodes), IsNodeId);
  }
}

}  // namespace

StatusOr<std::shared_ptr<const AliasOrigins>> FindAliasOrigins(const Ontology& ontology,
                                                               ExecContext* context) {
  return OriginFinder(ontology).Run(context);
}

StatusOr<std::shared_ptr<const Ontology>> NoteAliasCandidates(
    std::shared_ptr<const Ontology> ontology, StoredTriples* triples) {
  const AliasOrigins* const origins = ontology->alias_origins();
  if (origins == nullptr || !ontology->HasRulesOfEquality()) return ontology;
  OntologyTerms& terms = triples->TermsOf(ontology);
  std::vector<TermId> nodes;
  size_t triples_left = kOriginTriplesMax;
  for (const auto& [own, position] : origins->positions) {
    if (store::TagOf(own) != store::IdTag::kIri || ontology->IsUnused(own)) continue;
    QR_ASSIGN_OR_RETURN(const TermId predicate, terms.FromOntology(own));
    QR_ASSIGN_OR_RETURN(const bool are_few,
                        AddNodes(predicate, position, triples, &triples_left, &nodes));
    if (!are_few) return ontology;
  }
  std::vector<uint64_t> keys;
  for (const TermId own : origins->terms) {
    if (IsNodeId(own)) keys.push_back(AliasKeyOf(ontology->TermOf(own)));
  }
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  for (const TermId node : nodes) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, triples->terms().Lookup(node));
    keys.push_back(AliasKeyOf(term));
  }
  std::ranges::sort(keys);
  // The alias of such a predicate would have further triples that make aliases.
  for (const auto& [own, position] : origins->positions) {
    if (IsNodeId(own) && std::ranges::binary_search(keys, AliasKeyOf(ontology->TermOf(own))))
      return ontology;
  }
  return std::make_shared<const Ontology>(ontology->WithAliasCandidates(std::move(keys)));
}

}  // namespace quadraft::sparql
