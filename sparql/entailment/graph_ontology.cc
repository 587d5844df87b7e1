// Also defines FindOntology of ontology_cache.h.
#include "sparql/entailment/graph_ontology.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "sparql/entailment/alias_candidates.h"
#include "sparql/entailment/derivation.h"
#include "sparql/entailment/ontology_compiler.h"
#include "sparql/entailment/ontology_reader.h"
#include "sparql/exec/fetching_view.h"

namespace quadraft::sparql {
namespace {

using OntologyPtr = std::shared_ptr<const Ontology>;

// Showing that no graph yields an axiom may take this many facts, which is some milliseconds of
// work. Beyond that, a query examines only the graphs that it reads.
constexpr size_t kFactsOfAllGraphsMax = 10'000;

Hash128 ContentKeyOf(const StoredOntology& stored, const OntologySource& source) {
  std::string bytes = StrCat(static_cast<int>(stored.regime), " ", stored.has_same_as, " ",
                             source.scope.size(), " ", source.scope, stored.terms.size());
  for (const std::string& term : stored.terms) StrAppend(&bytes, " ", term.size(), " ", term);
  for (const auto& triple : stored.triples) {
    for (const uint32_t position : triple) PutFixed(&bytes, position);
  }
  return Fingerprint(bytes);
}

// `part` tells apart the ontologies of one version. The wrapper of a gathered view has no key,
// because it does not say whether a run has missed triples. Nor has a part over remote shards,
// because only the page that derived it would fetch its triples, and so get another order of rows.
std::optional<Hash128> VersionKeyOf(Entailment regime, std::string_view part,
                                    const OntologySource* source, StoredTriples* triples) {
  if (source == nullptr || source->cache == nullptr || !source->version) return std::nullopt;
  const store::ReadView& view = *triples->terms().base();
  if (view.is_gathered() && (FetchingView::Of(view) == nullptr || !part.empty()))
    return std::nullopt;
  std::string bytes = StrCat(static_cast<int>(regime));
  PutLengthPrefixed(&bytes, source->scope);
  PutLengthPrefixed(&bytes, part);
  if (!QR_MUTANT("schema-outlives-change")) bytes += source->version->ToHex();
  if (!QR_MUTANT("hidden-premise-used")) bytes += source->rights;
  return Fingerprint(bytes);
}

// A run that has missed triples does not count, and neither does its ontology.
void KeepForVersion(const std::optional<Hash128>& version, OntologyPtr ontology,
                    const OntologySource* source, StoredTriples* triples) {
  const FetchingView* const fetching = FetchingView::Of(*triples->terms().base());
  if (fetching != nullptr && fetching->misses() > 0 && !QR_MUTANT("ontology-of-missed-run-kept"))
    return;
  if (version) source->cache->AddVersion(*version, std::move(ontology));
}

StatusOr<OntologyPtr> CompileOrFind(StoredOntology stored, const OntologySource* source,
                                    ExecContext* context) {
  OntologyCache* const cache = source == nullptr ? nullptr : source->cache.get();
  if (cache == nullptr) return Ontology::Compile(stored, context);
  const Hash128 content = ContentKeyOf(stored, *source);
  if (OntologyPtr known = cache->OfContent(content)) return known;
  std::shared_ptr<OntologyCompiler> compiler = cache->TakeUnfinished(content);
  if (compiler == nullptr) compiler = std::make_shared<OntologyCompiler>(std::move(stored));
  StatusOr<OntologyPtr> compiled = compiler->Continue(context);
  if (compiled.ok()) cache->Add(content, std::nullopt, *compiled);
  if (absl::IsDeadlineExceeded(compiled.status()) || absl::IsCancelled(compiled.status()))
    cache->KeepUnfinished(content, std::move(compiler));
  return compiled;
}

// Any functional property or key makes a query seek the aliases of each term that it meets, unless
// the property is known to have no triples. A reader that `locks` what it scans takes a predicate
// with a higher estimate for used, because its lock would conflict with every write of it.
StatusOr<OntologyPtr> NoteAliasPredicates(OntologyPtr ontology, bool has_same_as, bool locks,
                                          StoredTriples* triples) {
  if (ontology->alias_predicates().empty() || (locks && has_same_as)) return ontology;
  OntologyTerms& terms = triples->TermsOf(ontology);
  QR_ASSIGN_OR_RETURN(const TermId same_as, terms.FromOntology(ontology->names().same_as));
  std::vector<TermId> used;
  for (const TermId own : ontology->alias_predicates()) {
    QR_ASSIGN_OR_RETURN(const TermId predicate, terms.FromOntology(own));
    const IdTriple uses[] = {{store::kNoTerm, predicate, store::kNoTerm},
                             {predicate, same_as, store::kNoTerm},
                             {store::kNoTerm, same_as, predicate}};
    // A gathered view estimates at least one row.
    QR_ASSIGN_OR_RETURN(const uint64_t expected,
                        locks ? triples->Estimate(GraphMerge::All(), uses[0]) : uint64_t{0});
    bool is_used = expected > 1;
    for (const IdTriple& use : std::span(uses).first(has_same_as ? 3 : 1)) {
      if (is_used) break;
      QR_ASSIGN_OR_RETURN(const auto any, triples->AnyOf(GraphMerge::All(), use));
      is_used = any && !QR_MUTANT("stored-key-taken-for-unused");
    }
    if (is_used) used.push_back(own);
  }
  return std::make_shared<const Ontology>(ontology->WithAliasPredicates(used));
}

// The view of a transaction calls itself gathered, and has no version.
StatusOr<OntologyPtr> ReadOntology(OntologyReader* reader, bool has_version,
                                   const OntologySource* source, StoredTriples* triples) {
  QR_ASSIGN_OR_RETURN(StoredOntology stored, reader->Read());
  const bool has_same_as = stored.has_same_as;
  QR_ASSIGN_OR_RETURN(OntologyPtr ontology,
                      CompileOrFind(std::move(stored), source, triples->context()));
  const bool is_gathered = triples->terms().base()->is_gathered();
  const bool locks = triples->remembers_reads() || (is_gathered && !has_version);
  QR_ASSIGN_OR_RETURN(ontology,
                      NoteAliasPredicates(std::move(ontology), has_same_as, locks, triples));
  if (locks || is_gathered) return ontology;
  return NoteAliasCandidates(std::move(ontology), triples);
}

// The ids of graphs differ between the views of one version.
StatusOr<std::string> NameOfMerge(const GraphMerge& graphs, StoredTriples* triples) {
  std::vector<std::string> names;
  for (const TermId graph : graphs.listed) {
    QR_ASSIGN_OR_RETURN(const rdf::Term name, triples->terms().Lookup(graph));
    names.push_back(rdf::EncodeTerm(name));
  }
  std::ranges::sort(names);
  std::string bytes = graphs.all_named ? "all" : "listed";
  for (const std::string& name : names) PutLengthPrefixed(&bytes, name);
  return QR_MUTANT("axiom-of-other-graph-used") ? std::string("all") : bytes;
}

}  // namespace

StatusOr<OntologyPtr> FindOntology(Entailment regime, const OntologySource* source,
                                   StoredTriples* triples) {
  const std::optional<Hash128> version = VersionKeyOf(regime, {}, source, triples);
  if (OntologyPtr known = version ? source->cache->OfVersion(*version) : nullptr) return known;
  OntologyReader reader(regime, triples);
  QR_ASSIGN_OR_RETURN(OntologyPtr ontology,
                      ReadOntology(&reader, version.has_value(), source, triples));
  if (ontology->depends_on_data()) {
    // Whatever follows in one graph also follows in the merge of all.
    Derivation derivation(triples, ontology, GraphMerge::All());
    const auto axioms = derivation.NewAxioms(kFactsOfAllGraphsMax);
    if (!absl::IsOutOfRange(axioms.status())) QR_RETURN_IF_ERROR(axioms.status());
    if (axioms.ok() && axioms->empty() && !derivation.has_met_new_alias())
      ontology = std::make_shared<const Ontology>(ontology->WithoutAxiomSources());
  }
  KeepForVersion(version, ontology, source, triples);
  return ontology;
}

// Each round adds an axiom, and there are only so many over the terms of the graph.
StatusOr<OntologyPtr> CompleteOntology(OntologyPtr ontology, const GraphMerge& graphs,
                                       bool seeks_aliases, const OntologySource* source,
                                       StoredTriples* triples) {
  if (!ontology->depends_on_data() && !seeks_aliases) return ontology;
  QR_ASSIGN_OR_RETURN(const std::string name, NameOfMerge(graphs, triples));
  const std::optional<Hash128> version =
      VersionKeyOf(ontology->regime(), StrCat(seeks_aliases, name), source, triples);
  if (OntologyPtr known = version ? source->cache->OfVersion(*version) : nullptr) return known;
  OntologyReader reader(ontology->regime(), triples);
  while (true) {
    Derivation derivation(triples, ontology, graphs);
    QR_ASSIGN_OR_RETURN(std::vector<IdTriple> axioms, derivation.NewAxioms());
    seeks_aliases |= derivation.has_met_new_alias();
    if (seeks_aliases) {
      QR_ASSIGN_OR_RETURN(const std::vector<IdTriple> aliases, derivation.NewAliases());
      axioms.insert(axioms.end(), aliases.begin(), aliases.end());
    }
    if (axioms.empty()) break;
    const auto facts = [&](const IdTriple& pattern, StoredTriples::Use use) {
      return derivation.ForEach(pattern, use);
    };
    QR_RETURN_IF_ERROR(reader.AddDerived(axioms, facts));
    QR_ASSIGN_OR_RETURN(ontology, ReadOntology(&reader, version.has_value(), source, triples));
    if (QR_MUTANT("derived-axiom-derives-none")) break;
  }
  KeepForVersion(version, ontology, source, triples);
  return ontology;
}

}  // namespace quadraft::sparql
