#include "sparql/entailment/ontology_reader.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "sparql/entailment/axioms.h"
#include "sparql/exec/fetching_view.h"

namespace quadraft::sparql {
namespace {

// This covers a triple's ids, its positions, and its share of the tables of terms.
constexpr size_t kBytesPerReadTriple = 160;

}  // namespace

StatusOr<StoredOntology> OntologyReader::Read() {
  if (!std::exchange(has_read_, true)) QR_RETURN_IF_ERROR(ReadStored());
  const FetchingView* const fetching = FetchingView::Of(*stored_->terms().base());
  if (fetching != nullptr && fetching->misses() > 0)
    return Aborted("the run needs the ontology before it can go on");
  StoredOntology ontology{.regime = regime_, .has_same_as = has_same_as_};
  QR_RETURN_IF_ERROR(Spell(&ontology));
  return ontology;
}

Status OntologyReader::AddDerived(std::span<const IdTriple> axioms, Source facts) {
  const size_t begin = triples_.size();
  QR_RETURN_IF_ERROR(charge_.Add(axioms.size() * kBytesPerReadTriple));
  QR_ASSIGN_OR_RETURN(const TermId same, Id("q:same"));
  for (const auto& [subject, predicate, object] : axioms)
    triples_.push_back({subject, IsRuleId(predicate) ? same : predicate, object});
  return AddLists(begin, facts);
}

Status OntologyReader::ReadStored() {
  const GraphMerge all = GraphMerge::All();
  const auto stored = [&](const IdTriple& pattern, StoredTriples::Use use) {
    return stored_->ForEach(all, pattern, use);
  };
  const auto add = [&](std::string_view predicate, std::string_view object) -> Status {
    IdTriple pattern{};
    QR_ASSIGN_OR_RETURN(pattern[1], Id(predicate));
    QR_ASSIGN_OR_RETURN(pattern[2], Id(object));
    return Add(pattern, stored);
  };
  const OntologyVocabulary vocabulary = VocabularyOf(regime_);
  const size_t begin = triples_.size();
  for (const std::string_view name : vocabulary.list_predicates) QR_RETURN_IF_ERROR(add(name, {}));
  QR_RETURN_IF_ERROR(AddLists(begin, stored));
  for (const std::string_view name : vocabulary.predicates) QR_RETURN_IF_ERROR(add(name, {}));
  for (const std::string_view name : vocabulary.classes) QR_RETURN_IF_ERROR(add("a", name));
  if (regime_ != Entailment::kOwlRlOnDemand) return OkStatus();
  QR_ASSIGN_OR_RETURN(const TermId same_as, Id("owl:sameAs"));
  QR_ASSIGN_OR_RETURN(const auto any,
                      stored_->AnyOf(all, {store::kNoTerm, same_as, store::kNoTerm}));
  has_same_as_ = any.has_value();
  return OkStatus();
}

StatusOr<TermId> OntologyReader::Id(std::string_view name) {
  if (name.empty()) return store::kNoTerm;
  return stored_->terms().Intern(NameOf(name));
}

Status OntologyReader::Add(const IdTriple& pattern, Source source) {
  return source(pattern, [this](const IdTriple& triple) {
    triples_.push_back(triple);
    return charge_.Add(kBytesPerReadTriple);
  });
}

// Each cell is read once, so a list with a cycle ends, too.
Status OntologyReader::AddLists(size_t begin, Source source) {
  if (begin == triples_.size() || regime_ != Entailment::kOwlRlOnDemand) return OkStatus();
  QR_ASSIGN_OR_RETURN(const TermId first, Id("rdf:first"));
  QR_ASSIGN_OR_RETURN(const TermId rest, Id("rdf:rest"));
  std::vector<TermId> to_lists = {rest};
  for (const std::string_view name : VocabularyOf(regime_).list_predicates) {
    QR_ASSIGN_OR_RETURN(to_lists.emplace_back(), Id(name));
  }
  absl::flat_hash_set<TermId> seen;
  for (size_t i = begin; i < triples_.size(); ++i) {
    const auto [subject, predicate, cell] = triples_[i];
    if (std::ranges::count(to_lists, predicate) == 0 || !IsNodeId(cell)) continue;
    if (!seen.insert(cell).second) continue;
    QR_RETURN_IF_ERROR(Add({cell, first, store::kNoTerm}, source));
    QR_RETURN_IF_ERROR(Add({cell, rest, store::kNoTerm}, source));
  }
  return OkStatus();
}

// The result does not depend on the ids, which differ between views.
Status OntologyReader::Spell(StoredOntology* out) {
  std::vector<TermId> ids;
  for (const IdTriple& triple : triples_) ids.insert(ids.end(), triple.begin(), triple.end());
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  store::EncodedTerms encoded;
  QR_RETURN_IF_ERROR(stored_->terms().LookupAll(ids, &encoded));
  std::vector<uint32_t> order(ids.size()), position(ids.size());
  std::iota(order.begin(), order.end(), 0u);
  std::ranges::sort(order, {}, [&](uint32_t i) { return encoded.terms[i]; });
  for (const uint32_t i : order) {
    QR_RETURN_IF_ERROR(charge_.Add(encoded.terms[i].size()));
    position[i] = static_cast<uint32_t>(out->terms.size());
    out->terms.emplace_back(encoded.terms[i]);
  }
  const auto position_of = [&](TermId id) {
    return position[static_cast<size_t>(std::ranges::lower_bound(ids, id) - ids.begin())];
  };
  for (const auto& [s, p, o] : triples_)
    out->triples.push_back({position_of(s), position_of(p), position_of(o)});
  std::ranges::sort(out->triples);
  out->triples.erase(std::unique(out->triples.begin(), out->triples.end()), out->triples.end());
  return OkStatus();
}

}  // namespace quadraft::sparql
