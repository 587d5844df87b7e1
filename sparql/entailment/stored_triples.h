// Reads the stored triples of one graph or of a merge of graphs, for one query under inference. It
// can remember all that it was asked for, which an update must lock.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_STORED_TRIPLES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_STORED_TRIPLES_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/txn/write_set.h"
#include "sparql/entailment/ontology.h"
#include "sparql/exec/context.h"
#include "sparql/update/overlay_view.h"

namespace quadraft::sparql {

struct GraphMerge {
  // These ascend.
  std::vector<TermId> listed;
  bool all_named = false;

  static GraphMerge All() { return {{store::kDefaultGraphId}, true}; }
  // Returns kNoTerm unless the merge has exactly one graph.
  TermId only() const { return listed.size() == 1 && !all_named ? listed[0] : store::kNoTerm; }
  bool Has(TermId graph) const;
};

// Returns what stands for a term in Ontology::alias_candidates. Two terms may have the same key.
inline uint64_t AliasKeyOf(const rdf::Term& term) { return Fingerprint(term.value).low; }

// Translates between the ids of an ontology and those of a view.
class OntologyTerms {
 public:
  // Both pointers outlive this object.
  OntologyTerms(std::shared_ptr<const Ontology> ontology, OverlayTerms* terms, ExecContext* context)
      : ontology_(std::move(ontology)), terms_(terms), charge_(context) {}

  const Ontology& ontology() const { return *ontology_; }
  StatusOr<TermId> FromOntology(TermId id);
  // Returns kNoTerm if the ontology lacks the term.
  StatusOr<TermId> ToOntology(TermId id);
  // Returns false if the node with this id of the view is known to equal no other one.
  StatusOr<bool> MayHaveAlias(TermId node);

 private:
  const std::shared_ptr<const Ontology> ontology_;
  OverlayTerms* const terms_;
  MemoryCharge charge_;
  // None of these is ever iterated.
  absl::flat_hash_map<TermId, TermId> from_ontology_, to_ontology_;
  absl::flat_hash_map<TermId, bool> may_have_alias_;
};

class StoredTriples {
 public:
  using Use = absl::FunctionRef<Status(const IdTriple&)>;

  StoredTriples(const std::shared_ptr<const store::ReadView>& view, const QueryLimits& limits,
                bool remembers_reads)
      : context_(view, limits),
        terms_(OverlayTerms::Above(view)),
        remembers_reads_(remembers_reads),
        counts_axioms_(limits.measure) {}

  // All memory of the inference is charged here.
  ExecContext* context() { return &context_; }
  // These terms include those that the view lacks.
  OverlayTerms& terms() { return terms_; }

  // Returns the scan of the view that has the triples of `pattern` in the order that begins with
  // the position `first`. Its last column is the graph, unless the merge has only one.
  static store::ScanSpec SpecOf(const GraphMerge& graphs, const IdTriple& pattern, size_t first);
  // Returns each triple once, as the columns that follow the given positions in that order.
  std::unique_ptr<store::QuadScan> Scan(const GraphMerge& graphs, const IdTriple& pattern,
                                        size_t first, size_t first_rows = store::kBatchRows,
                                        store::ScanNeed need = store::ScanNeed::kAllRows);
  Status ForEach(const GraphMerge& graphs, const IdTriple& pattern, Use use);
  // Returns one of the matching triples, if there is any.
  StatusOr<std::optional<IdTriple>> AnyOf(const GraphMerge& graphs, const IdTriple& pattern);
  StatusOr<uint64_t> Estimate(const GraphMerge& graphs, const IdTriple& pattern) const {
    return terms_.base()->EstimateRows(SpecOf(graphs, pattern, FirstPositionFor(pattern)));
  }
  // Appends the graphs that have a triple with this term, in any order and maybe several times.
  Status AddGraphsWith(TermId term, std::vector<TermId>* graphs);

  // The caller has scanned the view itself. With kNoTerm for `graph`, it has read all graphs.
  void NoteRead(const IdTriple& pattern, TermId graph);
  // Returns patterns for all reads so far. Too many become one pattern that matches every quad.
  StatusOr<std::vector<txn::ReadPattern>> Reads() const;

  bool remembers_reads() const { return remembers_reads_; }

  // If the query is measured, this counts triples that were read or derived because of an axiom,
  // which has the ids of the ontology. It ignores an axiom that users cannot have written.
  Status CountForAxiom(OntologyTerms& terms, const IdTriple& axiom, uint64_t triples);
  // These have the ids of the view.
  const std::map<IdTriple, uint64_t>& axiom_counts() const { return axiom_counts_; }

  // The result lives as long as this object.
  OntologyTerms& TermsOf(const std::shared_ptr<const Ontology>& ontology) {
    return translations_.try_emplace(ontology.get(), ontology, &terms_, &context_).first->second;
  }

 private:
  ExecContext context_;
  OverlayTerms terms_;
  const bool remembers_reads_, counts_axioms_;
  std::set<std::array<TermId, 4>> reads_;
  std::map<IdTriple, uint64_t> axiom_counts_;
  // This is never iterated.
  std::map<const Ontology*, OntologyTerms> translations_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_STORED_TRIPLES_H_
