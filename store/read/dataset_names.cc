#include "store/read/dataset_names.h"

#include "core/rdf/dataset_graph.h"
#include "store/read/dictionary_version.h"

namespace quadraft::store {
namespace {

// Overlays and gathered views have other values in the upper bits (gathered_ids.h).
constexpr uint64_t kAliasMark = uint64_t{0x3ffd} << 46 | kMadeUpIdBit;

bool IsNodeId(TermId id) { return TagOf(id) == IdTag::kIri || TagOf(id) == IdTag::kBlank; }

}  // namespace

bool DatasetNames::IsAlias(TermId id) {
  return IsNodeId(id) && (IdValueOf(id) & ~(kMadeUpIdBit - 1)) == kAliasMark;
}

StatusOr<std::optional<TermId>> DatasetNames::Find(const rdf::Term& term) {
  if (!renames() || (!term.is_iri() && !term.is_blank())) return dictionary_->Find(term);
  const rdf::Term stored = rdf::StoredGraph(dataset_, term);
  const std::lock_guard lock(mutex_);
  // The aliases come first, because the dictionary may have learnt the term since.
  if (const auto alias = aliases_.find(stored.value); alias != aliases_.end())
    return std::optional(alias->second);
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, dictionary_->Find(term));
  if (id) return id;
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> graph, dictionary_->Find(stored));
  if (!graph) return graph;
  const TermId alias =
      MakeTermId(term.is_iri() ? IdTag::kIri : IdTag::kBlank, kAliasMark | aliased_.size());
  aliased_.push_back(term);
  aliases_.emplace(stored.value, alias);
  return std::optional(alias);
}

StatusOr<rdf::Term> DatasetNames::Lookup(TermId id) {
  if (!IsAlias(id)) return dictionary_->Lookup(id);
  const std::lock_guard lock(mutex_);
  const uint64_t number = id.value() & (kMadeUpIdBit - 1);
  if (number >= aliased_.size()) return DataLoss("no term has the id ", id);
  return aliased_[number];
}

StatusOr<TermId> DatasetNames::OwnId(TermId stored) {
  if (!renames()) return stored;
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = own_ids_.find(stored); known != own_ids_.end()) return known->second;
  }
  QR_ASSIGN_OR_RETURN(const rdf::Term name, dictionary_->Lookup(stored));
  const rdf::Term own = rdf::OwnGraphName(name);
  std::optional<TermId> id = kDefaultGraphId;
  if (!own.is_default_graph()) {
    QR_ASSIGN_OR_RETURN(id, Find(own));
  }
  if (!id) return DataLoss("the dictionary has lost the graph with the id ", stored);
  const std::lock_guard lock(mutex_);
  stored_ids_.emplace(*id, stored);
  return own_ids_.emplace(stored, *id).first->second;
}

StatusOr<TermId> DatasetNames::StoredId(TermId own) {
  if (own == kDefaultGraphId && !renames()) return own;
  if (own != kDefaultGraphId && !IsNodeId(own)) return kNoTerm;
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = stored_ids_.find(own); known != stored_ids_.end()) return known->second;
  }
  const StatusOr<rdf::Term> name = own == kDefaultGraphId ? rdf::Term::DefaultGraph() : Lookup(own);
  // A view above this one may have ids of its own.
  if (!name.ok() && (own.value() & kMadeUpIdBit) != 0) return kNoTerm;
  QR_RETURN_IF_ERROR(name.status());
  std::optional<TermId> stored;
  if (renames()) {
    QR_ASSIGN_OR_RETURN(stored, dictionary_->Find(rdf::StoredGraph(dataset_, *name)));
  } else if (!rdf::HasDatasetPrefix(*name)) {
    stored = own;
  }
  // A graph that is missing is not remembered, because a join may ask for any number of terms.
  if (!stored) return kNoTerm;
  const std::lock_guard lock(mutex_);
  return stored_ids_.emplace(own, *stored).first->second;
}

}  // namespace quadraft::store
