#include "sparql/exec/direct_lookup.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

// The names that stand for several graphs contain spaces (sparql/algebra/graph_sets.h).
const rdf::Term* IriIn(const VarOrTerm& part) {
  const rdf::Term* const term = std::get_if<rdf::Term>(&part);
  return term != nullptr && term->is_iri() && term->value.find(' ') == std::string::npos ? term
                                                                                         : nullptr;
}

}  // namespace

std::optional<DirectLookup> DirectLookup::Of(const Pattern& pattern, const Dataset& dataset,
                                             const std::vector<Var>& columns) {
  const bool projects = pattern.kind == PatternKind::kProject;
  const Pattern* inner = projects ? pattern.children[0].get() : &pattern;
  DirectLookup lookup;
  if (inner->kind == PatternKind::kGraph) {
    lookup.given_[0] = IriIn(inner->graph);
    if (lookup.given_[0] == nullptr) return std::nullopt;
    inner = inner->children[0].get();
  } else if (dataset.MergesAll()) {
    return std::nullopt;
  }
  if (dataset.set || inner->kind != PatternKind::kBasic || inner->triples.size() != 1)
    return std::nullopt;
  const TriplePattern& triple = inner->triples.front();
  lookup.given_[1] = IriIn(triple.subject);
  if (lookup.given_[1] == nullptr || triple.path != nullptr || !triple.terms.empty())
    return std::nullopt;
  std::vector<Var> scanned;
  for (const VarOrTerm* part : {&triple.predicate, &triple.object}) {
    if (const Var* const var = std::get_if<Var>(part)) {
      if (std::ranges::count(scanned, *var) > 0) return std::nullopt;
      scanned.push_back(*var);
    } else if (scanned.empty() && IriIn(*part) != nullptr) {
      lookup.given_.at(lookup.given_count_++) = IriIn(*part);
    } else {
      return std::nullopt;
    }
  }
  lookup.sources_.reserve(columns.size());
  for (const Var column : columns) {
    const auto found = std::ranges::find(scanned, column);
    const bool hidden = projects && std::ranges::count(pattern.variables, column) == 0;
    lookup.sources_.push_back(
        found == scanned.end() || hidden ? -1 : static_cast<int>(found - scanned.begin()));
  }
  return lookup;
}

Status DirectLookup::Open(const store::ReadView& view) {
  store::ScanSpec spec{.permutation = store::Permutation::kGspo};
  spec.prefix.reserve(given_count_);
  for (size_t i = 0; i < given_count_; ++i) {
    std::optional<TermId> id = store::kDefaultGraphId;
    if (given_.at(i) != nullptr) {
      QR_ASSIGN_OR_RETURN(id, view.Find(*given_.at(i)));
    }
    if (!id) return OkStatus();
    spec.prefix.push_back(*id);
  }
  scan_ = view.Scan(spec);
  return OkStatus();
}

StatusOr<size_t> DirectLookup::Next(Batch* batch) {
  batch->Reset(sources_.size());
  if (scan_ == nullptr) return size_t{0};
  QR_ASSIGN_OR_RETURN(batch->rows, scan_->Next(&rows_));
  if (batch->rows == 0) scan_ = nullptr;
  for (size_t c = 0; c < sources_.size() && batch->rows > 0; ++c) {
    if (sources_[c] < 0) {
      batch->columns[c].assign(batch->rows, kNoTerm);
    } else {
      batch->columns[c] = rows_.columns[static_cast<size_t>(sources_[c])];
    }
  }
  return batch->rows;
}

}  // namespace quadraft::sparql
