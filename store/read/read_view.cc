#include "store/read/read_view.h"

#include <algorithm>
#include <utility>

#include "store/read/term_id.h"

namespace quadraft::store {

void EncodedTerms::Clear() {
  terms.clear();
  owners_.clear();
  own_.clear();
  bytes_held_ = 0;
}

void EncodedTerms::Add(std::string encoded) {
  bytes_held_ += encoded.size();
  terms.emplace_back(own_.emplace_back(std::move(encoded)));
}

void EncodedTerms::Hold(std::shared_ptr<const void> owner, size_t bytes) {
  owners_.push_back(std::move(owner));
  bytes_held_ += bytes;
}

Status ReadView::FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const {
  for (size_t i = 0; i < encoded.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, rdf::DecodeTerm(encoded[i]));
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, Find(term));
    ids[i] = id.value_or(kNoTerm);
  }
  return OkStatus();
}

Status ReadView::LookupAll(std::span<const TermId> ids, EncodedTerms* out) const {
  out->Clear();
  for (const TermId id : ids) {
    if (out->full()) break;
    if (id == kNoTerm) {
      out->terms.emplace_back();
      continue;
    }
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    out->Add(rdf::EncodeTerm(term));
  }
  return OkStatus();
}

void ThinOutKeys(size_t count, std::vector<TermId>* keys) {
  std::sort(keys->begin(), keys->end());
  const size_t all = keys->size();
  if (all <= count) return;
  for (size_t i = 0; i < count; ++i) (*keys)[i] = (*keys)[(i + 1) * all / (count + 1)];
  keys->resize(count);
}

StatusOr<uint32_t> ReadView::BucketOfSubject(TermId id) const {
  QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
  return BucketOf(rdf::TermFingerprint(term));
}

}  // namespace quadraft::store
