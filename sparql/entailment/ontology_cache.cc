#include "sparql/entailment/ontology_cache.h"

#include <algorithm>
#include <numeric>

#include "absl/container/flat_hash_set.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "sparql/entailment/axioms.h"
#include "sparql/entailment/stored_triples.h"
#include "sparql/exec/fetching_view.h"

namespace quadraft::sparql {
namespace {

// This covers a triple's ids, its positions, and its share of the tables of terms.
constexpr size_t kBytesPerReadTriple = 160;

class OntologyReader {
 public:
  explicit OntologyReader(StoredTriples* stored) : stored_(stored), charge_(stored->context()) {}

  StatusOr<StoredOntology> Read(Entailment regime) {
    const OntologyVocabulary vocabulary = VocabularyOf(regime);
    // The lists come first, so that the objects so far are their heads.
    for (const std::string_view name : vocabulary.list_predicates)
      QR_RETURN_IF_ERROR(Add(name, {}));
    if (!triples_.empty()) QR_RETURN_IF_ERROR(AddLists());
    for (const std::string_view name : vocabulary.predicates) QR_RETURN_IF_ERROR(Add(name, {}));
    for (const std::string_view name : vocabulary.classes) QR_RETURN_IF_ERROR(Add("a", name));
    StoredOntology ontology{.regime = regime};
    if (regime == Entailment::kOwlRlOnDemand) {
      QR_ASSIGN_OR_RETURN(const TermId same_as, Id("owl:sameAs"));
      QR_ASSIGN_OR_RETURN(const auto any,
                          stored_->AnyOf(all_, {store::kNoTerm, same_as, store::kNoTerm}));
      ontology.has_same_as = any.has_value();
    }
    const FetchingView* const fetching = FetchingView::Of(*stored_->terms().base());
    if (fetching != nullptr && fetching->misses() > 0)
      return Aborted("the run needs the ontology before it can go on");
    QR_RETURN_IF_ERROR(Spell(&ontology));
    return ontology;
  }

 private:
  StatusOr<TermId> Id(std::string_view name) {
    if (name.empty()) return store::kNoTerm;
    return stored_->terms().Intern(NameOf(name));
  }

  Status Add(const IdTriple& pattern) {
    return stored_->ForEach(all_, pattern, [this](const IdTriple& triple) {
      triples_.push_back(triple);
      return charge_.Add(kBytesPerReadTriple);
    });
  }

  Status Add(std::string_view predicate, std::string_view object) {
    IdTriple pattern{};
    QR_ASSIGN_OR_RETURN(pattern[1], Id(predicate));
    QR_ASSIGN_OR_RETURN(pattern[2], Id(object));
    return Add(pattern);
  }

  // Each cell is read once, so a list with a cycle ends, too.
  Status AddLists() {
    QR_ASSIGN_OR_RETURN(const TermId first, Id("rdf:first"));
    QR_ASSIGN_OR_RETURN(const TermId rest, Id("rdf:rest"));
    absl::flat_hash_set<TermId> seen;
    // NOLINTNEXTLINE(modernize-loop-convert): the loop appends to triples_.
    for (size_t i = 0; i < triples_.size(); ++i) {
      const TermId cell = triples_[i][2];
      if (triples_[i][1] == first || !IsNodeId(cell) || !seen.insert(cell).second) continue;
      QR_RETURN_IF_ERROR(Add({cell, first, store::kNoTerm}));
      QR_RETURN_IF_ERROR(Add({cell, rest, store::kNoTerm}));
    }
    return OkStatus();
  }

  // The result does not depend on the ids, which differ between views.
  Status Spell(StoredOntology* out) {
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
    return OkStatus();
  }

  StoredTriples* const stored_;
  MemoryCharge charge_;
  const GraphMerge all_ = GraphMerge::All();
  std::vector<IdTriple> triples_;
};

Hash128 ContentKeyOf(const StoredOntology& stored, const OntologySource& source) {
  std::string bytes = StrCat(static_cast<int>(stored.regime), " ", stored.has_same_as, " ",
                             source.scope.size(), " ", source.scope, stored.terms.size());
  for (const std::string& term : stored.terms) StrAppend(&bytes, " ", term.size(), " ", term);
  for (const auto& triple : stored.triples) {
    for (const uint32_t position : triple) PutFixed(&bytes, position);
  }
  return Fingerprint(bytes);
}

std::optional<Hash128> VersionKeyOf(Entailment regime, const OntologySource& source) {
  if (!source.version) return std::nullopt;
  std::string bytes = StrCat(static_cast<int>(regime), " ", source.scope.size(), " ", source.scope);
  if (!QR_MUTANT("schema-outlives-change")) bytes += source.version->ToHex();
  if (!QR_MUTANT("hidden-premise-used")) bytes += source.rights;
  return Fingerprint(bytes);
}

}  // namespace

std::shared_ptr<const Ontology> OntologyCache::Touch(const Hash128& content) {
  const auto found = std::find_if(ontologies_.rbegin(), ontologies_.rend(),
                                  [&](const auto& one) { return one.first == content; });
  if (found == ontologies_.rend()) return nullptr;
  std::rotate(found.base() - 1, found.base(), ontologies_.end());
  return ontologies_.back().second;
}

std::shared_ptr<const Ontology> OntologyCache::OfVersion(const Hash128& version) {
  const std::lock_guard lock(mutex_);
  const auto found = std::find_if(versions_.rbegin(), versions_.rend(),
                                  [&](const auto& one) { return one.first == version; });
  return found == versions_.rend() ? nullptr : Touch(found->second);
}

std::shared_ptr<const Ontology> OntologyCache::OfContent(const Hash128& content) {
  const std::lock_guard lock(mutex_);
  return Touch(content);
}

void OntologyCache::Add(const Hash128& content, const std::optional<Hash128>& version,
                        std::shared_ptr<const Ontology> ontology) {
  const std::lock_guard lock(mutex_);
  if (version) {
    if (versions_.size() == kVersionsMax) versions_.erase(versions_.begin());
    versions_.emplace_back(*version, content);
  }
  if (Touch(content) != nullptr) return;
  ontologies_.emplace_back(content, std::move(ontology));
  size_t triples = 0;
  for (const auto& [key, one] : ontologies_) triples += one->size();
  while (ontologies_.size() > kOntologiesMax || (triples > kTriplesMax && ontologies_.size() > 1)) {
    triples -= ontologies_.front().second->size();
    ontologies_.erase(ontologies_.begin());
  }
}

void OntologyCache::Clear() {
  const std::lock_guard lock(mutex_);
  ontologies_.clear();
  versions_.clear();
}

StatusOr<std::shared_ptr<const Ontology>> FindOntology(Entailment regime,
                                                       const OntologySource* source,
                                                       StoredTriples* triples) {
  OntologyCache* const cache = source == nullptr ? nullptr : source->cache.get();
  // A gathered view may lack triples in a run that does not count.
  const bool has_version = cache != nullptr && !triples->terms().base()->is_gathered();
  const std::optional<Hash128> version = has_version ? VersionKeyOf(regime, *source) : std::nullopt;
  if (auto known = version ? cache->OfVersion(*version) : nullptr) return known;
  OntologyReader reader(triples);
  QR_ASSIGN_OR_RETURN(const StoredOntology stored, reader.Read(regime));
  if (cache == nullptr) return Ontology::Compile(stored, triples->context());
  const Hash128 content = ContentKeyOf(stored, *source);
  std::shared_ptr<const Ontology> ontology = cache->OfContent(content);
  if (ontology == nullptr) {
    QR_ASSIGN_OR_RETURN(ontology, Ontology::Compile(stored, triples->context()));
  }
  cache->Add(content, version, ontology);
  return ontology;
}

}  // namespace quadraft::sparql
