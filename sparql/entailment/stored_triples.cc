#include "sparql/entailment/stored_triples.h"

#include <algorithm>
#include <utility>

namespace quadraft::sparql {
namespace {

// An update that has read more patterns than this locks every quad.
constexpr size_t kRememberedReadsMax = 1024;
constexpr size_t kBytesPerTranslation = 48;

// Drops the graph from rows that end with it, and with that all rows of other graphs and repeats.
class MergedGraphsScan : public store::QuadScan {
 public:
  MergedGraphsScan(std::unique_ptr<store::QuadScan> quads, GraphMerge graphs, size_t width,
                   const ExecContext* context)
      : quads_(std::move(quads)), graphs_(std::move(graphs)), width_(width), context_(context) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    batch->columns.resize(width_);
    for (auto& column : batch->columns) column.clear();
    for (size_t kept = 0;;) {
      QR_RETURN_IF_ERROR(context_->CheckInterrupted());
      QR_ASSIGN_OR_RETURN(const size_t rows, quads_->Next(&read_));
      for (size_t row = 0; row < rows; ++row) {
        IdTriple key{};
        for (size_t i = 0; i < width_; ++i) key[i] = read_.columns[i][row];
        if (key == last_ || !graphs_.Has(read_.columns[width_][row])) continue;
        last_ = key;
        for (size_t i = 0; i < width_; ++i) batch->columns[i].push_back(key[i]);
        ++kept;
      }
      if (kept > 0 || rows == 0) return kept;
    }
  }

  Status SeekTo(const std::vector<TermId>& key) override { return quads_->SeekTo(key); }

 private:
  const std::unique_ptr<store::QuadScan> quads_;
  const GraphMerge graphs_;
  const size_t width_;
  const ExecContext* const context_;
  store::ColumnBatch read_;
  std::optional<IdTriple> last_;
};

IdTriple TripleAt(IdTriple pattern, size_t first, const store::ColumnBatch& batch, size_t row) {
  for (size_t i = first, column = 0; i < first + 3; ++i) {
    if (pattern[i % 3] == store::kNoTerm) pattern[i % 3] = batch.columns[column++][row];
  }
  return pattern;
}

}  // namespace

bool GraphMerge::Has(TermId graph) const {
  return (all_named && graph != store::kDefaultGraphId) ||
         std::ranges::binary_search(listed, graph);
}

store::ScanSpec StoredTriples::SpecOf(const GraphMerge& graphs, const IdTriple& pattern,
                                      size_t first) {
  using enum store::Permutation;
  constexpr store::Permutation kGraphLast[] = {kSpog, kPosg, kOspg},
                               kGraphFirst[] = {kGspo, kGpos, kGosp};
  const TermId only = graphs.only();
  store::ScanSpec spec{.permutation =
                           only == store::kNoTerm ? kGraphLast[first] : kGraphFirst[first]};
  spec.prefix.reserve(4);
  if (only != store::kNoTerm) spec.prefix.push_back(only);
  for (size_t i = first; i < first + 3 && pattern[i % 3] != store::kNoTerm; ++i)
    spec.prefix.push_back(pattern[i % 3]);
  return spec;
}

std::unique_ptr<store::QuadScan> StoredTriples::Scan(const GraphMerge& graphs,
                                                     const IdTriple& pattern, size_t first,
                                                     size_t first_rows, store::ScanNeed need) {
  NoteRead(pattern, graphs.only());
  store::ScanSpec spec = SpecOf(graphs, pattern, first);
  spec.first_rows = first_rows;
  spec.need = need;
  std::unique_ptr<store::QuadScan> quads = terms_.base()->Scan(spec);
  if (graphs.only() != store::kNoTerm) return quads;
  return std::make_unique<MergedGraphsScan>(std::move(quads), graphs, 3 - spec.prefix.size(),
                                            &context_);
}

Status StoredTriples::ForEach(const GraphMerge& graphs, const IdTriple& pattern, Use use) {
  const size_t first = FirstPositionFor(pattern);
  const auto scan = Scan(graphs, pattern, first);
  for (store::ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return OkStatus();
    QR_RETURN_IF_ERROR(context_.CheckInterrupted());
    for (size_t row = 0; row < rows; ++row)
      QR_RETURN_IF_ERROR(use(TripleAt(pattern, first, batch, row)));
  }
}

StatusOr<std::optional<IdTriple>> StoredTriples::AnyOf(const GraphMerge& graphs,
                                                       const IdTriple& pattern) {
  const size_t first = FirstPositionFor(pattern);
  const auto scan = Scan(graphs, pattern, first, /*first_rows=*/1, store::ScanNeed::kAnyRows);
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  return rows == 0 ? std::nullopt : std::optional(TripleAt(pattern, first, batch, 0));
}

Status StoredTriples::AddGraphsWith(TermId term, std::vector<TermId>* graphs) {
  MemoryCharge charge(&context_);
  for (size_t position = 0; position < 3; ++position) {
    IdTriple pattern{};
    pattern[position] = term;
    NoteRead(pattern, store::kNoTerm);
    const auto scan = terms_.base()->Scan(SpecOf(GraphMerge::All(), pattern, position));
    for (store::ColumnBatch batch;;) {
      QR_RETURN_IF_ERROR(context_.CheckInterrupted());
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) break;
      for (const TermId graph : batch.columns[2]) {
        if (graphs->empty() || graphs->back() != graph) graphs->push_back(graph);
      }
      QR_RETURN_IF_ERROR(charge.Set(graphs->size() * sizeof(TermId)));
    }
  }
  return OkStatus();
}

void StoredTriples::NoteRead(const IdTriple& pattern, TermId graph) {
  if (remembers_reads_ && reads_.size() <= kRememberedReadsMax)
    reads_.insert({pattern[0], pattern[1], pattern[2], graph});
}

StatusOr<std::vector<txn::ReadPattern>> StoredTriples::Reads() const {
  if (reads_.size() > kRememberedReadsMax) return std::vector<txn::ReadPattern>(1);
  std::vector<txn::ReadPattern> patterns;
  for (const std::array<TermId, 4>& ids : reads_) {
    txn::ReadPattern& pattern = patterns.emplace_back();
    const std::array parts = {&pattern.subject, &pattern.predicate, &pattern.object,
                              &pattern.graph};
    for (size_t i = 0; i < ids.size(); ++i) {
      if (ids[i] == store::kNoTerm) continue;
      QR_ASSIGN_OR_RETURN(*parts[i], terms_.Lookup(ids[i]));
    }
  }
  return patterns;
}

Status StoredTriples::CountForAxiom(OntologyTerms& terms, const IdTriple& axiom, uint64_t triples) {
  if (!counts_axioms_ || triples == 0 || axiom[1] == store::kNoTerm ||
      std::ranges::any_of(axiom, IsRuleId)) {
    return OkStatus();
  }
  IdTriple in_view;
  for (size_t i = 0; i < 3; ++i) {
    QR_ASSIGN_OR_RETURN(in_view[i], terms.FromOntology(axiom[i]));
  }
  axiom_counts_[in_view] += triples;
  return OkStatus();
}

StatusOr<TermId> OntologyTerms::FromOntology(TermId id) {
  if (IsRuleId(id)) return id;
  if (const auto known = from_ontology_.find(id); known != from_ontology_.end())
    return known->second;
  QR_RETURN_IF_ERROR(charge_.Add(2 * kBytesPerTranslation));
  QR_ASSIGN_OR_RETURN(const TermId in_view, terms_->Intern(ontology_->TermOf(id)));
  from_ontology_[id] = in_view;
  to_ontology_[in_view] = id;
  return in_view;
}

StatusOr<TermId> OntologyTerms::ToOntology(TermId id) {
  if (IsRuleId(id)) return id;
  if (const auto known = to_ontology_.find(id); known != to_ontology_.end()) return known->second;
  QR_RETURN_IF_ERROR(charge_.Add(2 * kBytesPerTranslation));
  QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(id));
  const TermId own = ontology_->IdOf(term);
  to_ontology_[id] = own;
  if (own != store::kNoTerm) from_ontology_[own] = id;
  return own;
}

StatusOr<bool> OntologyTerms::MayHaveAlias(TermId node) {
  const std::vector<uint64_t>* const candidates = ontology_->alias_candidates();
  if (candidates == nullptr) return true;
  if (const auto known = may_have_alias_.find(node); known != may_have_alias_.end())
    return known->second;
  QR_RETURN_IF_ERROR(charge_.Add(kBytesPerTranslation));
  QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(node));
  return may_have_alias_[node] = std::ranges::binary_search(*candidates, AliasKeyOf(term));
}

}  // namespace quadraft::sparql
