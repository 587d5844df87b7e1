#include "sparql/distributed/solution_writer.h"

#include <algorithm>

#include "core/rdf/portable_labels.h"

namespace quadraft::sparql {
namespace {

// As in the engine, CONSTRUCT remembers this many triples so as not to write them twice.
constexpr size_t kDistinctTriplesMax = 1u << 20;
constexpr size_t kBytesPerDistinctTriple = 40;

bool IsPlainTemplate(const QuadTemplate& quad) {
  for (const VarOrTerm* const slot : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    const rdf::Term* const term = std::get_if<rdf::Term>(slot);
    if (term != nullptr && (term->is_blank() || term->is_triple())) return false;
  }
  return quad.terms.empty();
}

// Returns null if the variable is unbound.
const rdf::TermView* ValueIn(std::span<const SolutionWriter::Binding> solution, Var variable) {
  const auto found = std::ranges::find(solution, variable, &SolutionWriter::Binding::variable);
  return found == solution.end() ? nullptr : &found->term;
}

}  // namespace

bool SolutionWriter::CanWrite(const Query& query) {
  return query.form == QueryForm::kSelect ||
         (query.form == QueryForm::kConstruct &&
          std::ranges::all_of(query.construct, IsPlainTemplate));
}

Status SolutionWriter::Open(ResultFormat format) {
  QR_ASSIGN_OR_RETURN(writer_, ResultWriter::New(format, query_.form, &out_));
  std::vector<std::string> names;
  if (query_.form == QueryForm::kSelect) {
    for (const Var variable : query_.projection) names.push_back(query_.variables[variable.index]);
  }
  writer_->Begin(names);
  return OkStatus();
}

Status SolutionWriter::Write(std::span<Binding> solution) {
  if (QueryProgress* const progress = context_.limits().progress)
    progress->rows.fetch_add(1, std::memory_order_relaxed);
  if (renamed_.size() < solution.size()) renamed_.resize(solution.size());
  for (size_t i = 0; i < solution.size(); ++i) {
    if (!rdf::MayNeedPortableLabels(solution[i].term)) continue;
    renamed_[i] = solution[i].term.ToTerm();
    rdf::MakeLabelsPortable(&renamed_[i]);
    solution[i].term = rdf::TermView::Of(renamed_[i]);
  }
  if (query_.form == QueryForm::kSelect) {
    row_.clear();
    for (const Var variable : query_.projection) row_.push_back(ValueIn(solution, variable));
    writer_->RowOfViews(row_);
    return writer_->status();
  }
  for (const QuadTemplate& shape : query_.construct) QR_RETURN_IF_ERROR(Construct(shape, solution));
  return OkStatus();
}

Status SolutionWriter::Construct(const QuadTemplate& shape, std::span<const Binding> solution) {
  bool bound = true;
  const auto fill = [&](const VarOrTerm& slot) {
    if (const rdf::Term* const constant = std::get_if<rdf::Term>(&slot)) return *constant;
    const rdf::TermView* const value = ValueIn(solution, std::get<Var>(slot));
    bound = bound && value != nullptr;
    return bound ? value->ToTerm() : rdf::Term();
  };
  const rdf::Quad made{fill(shape.subject), fill(shape.predicate), fill(shape.object),
                       fill(shape.graph)};
  if (!bound || !(made.subject.is_iri() || made.subject.is_blank()) || !made.predicate.is_iri())
    return OkStatus();
  if (made.graph.is_literal() || made.graph.is_triple()) return OkStatus();
  const Hash128 fingerprint = rdf::QuadFingerprint(made);
  if (written_.contains(fingerprint)) return OkStatus();
  // A triple that is not remembered may come again, which is the same graph.
  if (written_.size() < kDistinctTriplesMax && context_.HasRoomFor(kBytesPerDistinctTriple) &&
      charge_.Add(kBytesPerDistinctTriple).ok()) {
    written_.insert(fingerprint);
  }
  return writer_->Triple(made);
}

}  // namespace quadraft::sparql
