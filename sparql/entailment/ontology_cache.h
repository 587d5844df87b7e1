// Finds the compiled ontology of a view (docs/adr/0054-inference-on-demand.md).
//
// A cache has two keys. The first is the version of the view's whole content, which spares all
// reading. After any write, or without a version, the query reads the ontology's triples, and
// their fingerprint is the second key. So no writer has to tell the cache anything.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_CACHE_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_CACHE_H_

#include <cstddef>
#include <memory>
#include <mutex>  // lint: allow determinism: the workers of a node share the cache
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "sparql/entailment/ontology.h"

namespace quadraft::sparql {

class OntologyCompiler;
class StoredTriples;

// Any thread may use it.
class OntologyCache {
 public:
  // The cache drops the ontologies that were used longest ago, but keeps the newest at any size.
  static constexpr size_t kOntologiesMax = 256, kTriplesMax = 2'000'000;
  static constexpr size_t kVersionsMax = 256;

  // Both return null for an unknown key.
  std::shared_ptr<const Ontology> OfVersion(const Hash128& version);
  std::shared_ptr<const Ontology> OfContent(const Hash128& content);
  // Adds the ontology unless `content` is known, and lets `version` lead to it.
  void Add(const Hash128& content, const std::optional<Hash128>& version,
           std::shared_ptr<const Ontology> ontology);
  // Lets `version` lead to a copy of a cached ontology that was fitted to that version's facts.
  void AddVersion(const Hash128& version, std::shared_ptr<const Ontology> ontology);
  // The cache holds one compilation whose query was interrupted, so that the next query goes on
  // with it. The first method returns null unless that compilation has this content.
  std::shared_ptr<OntologyCompiler> TakeUnfinished(const Hash128& content);
  void KeepUnfinished(const Hash128& content, std::shared_ptr<OntologyCompiler> compiler);
  // Drops everything, because it may have terms that were erased.
  void Clear();

 private:
  struct Version {
    Hash128 key, content;
    std::shared_ptr<const Ontology> ontology;
  };

  std::shared_ptr<const Ontology> Touch(const Hash128& content);
  void AppendVersion(Version version);

  std::mutex mutex_;
  // In both lists the newest entry is the last. A version is dropped with its content.
  std::vector<std::pair<Hash128, std::shared_ptr<const Ontology>>> ontologies_;
  std::vector<Version> versions_;
  Hash128 unfinished_content_;
  std::shared_ptr<OntologyCompiler> unfinished_;
};

// Two views with equal `scope`, `rights` and `version` must have equal quads.
struct OntologySource {
  std::shared_ptr<OntologyCache> cache;
  // This tells apart the datasets that the caller makes of one store. Its text has no meaning.
  std::string scope;
  // This stands for the graphs that the user may read. Its text has no meaning either.
  std::string rights;
  // This stands for all quads of the store, if the caller knows such a value.
  std::optional<Hash128> version;
};

// Returns the ontology of all graphs of the view. `source` may be null. A run of a gatherer that
// has missed some of the triples gets Aborted.
StatusOr<std::shared_ptr<const Ontology>> FindOntology(Entailment regime,
                                                       const OntologySource* source,
                                                       StoredTriples* triples);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_CACHE_H_
