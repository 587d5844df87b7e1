#include "sparql/gather/gathered_terms.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/rdf/term_view.h"
#include "store/read/gathered_ids.h"
#include "store/read/mixed_lookup.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kTermPageBytes = 8u << 10;
// The entries of ids_ and places_, with the room that both keep free.
constexpr size_t kIndexBytesPerTerm = 50;

store::IdTag TagOfKind(rdf::TermKind kind) {
  if (kind == rdf::TermKind::kIri) return store::IdTag::kIri;
  if (kind == rdf::TermKind::kBlank) return store::IdTag::kBlank;
  return kind == rdf::TermKind::kTriple ? store::IdTag::kTriple : store::IdTag::kLiteral;
}

}  // namespace

StatusOr<std::optional<TermId>> GatheredTerms::Find(const rdf::Term& term) const {
  if (const std::optional<TermId> id = store::InlineId(term)) return id;
  // The read's own ids come first, because the dictionary may have learnt the term since.
  const auto own = ids_.find(rdf::TermFingerprint(term));
  if (own != ids_.end()) return std::optional<TermId>(own->second);
  if (dictionary_ == nullptr) return std::optional<TermId>();
  return dictionary_->Find(term);
}

StatusOr<TermId> GatheredTerms::Intern(const rdf::Term& term, bool assumed) {
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> known, Find(term));
  if (known) return *known;
  return Add(term.kind, rdf::EncodeTerm(term), assumed, &ids_);
}

StatusOr<TermId> GatheredTerms::InternEncoded(std::string_view encoded) {
  if (const auto own = ids_.find(Fingerprint(encoded)); own != ids_.end()) return own->second;
  rdf::TermView term;
  QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
  if (dictionary_ != nullptr) return Intern(term.ToTerm(), /*assumed=*/false);
  return Add(term.kind, encoded, /*assumed=*/false, &ids_);
}

StatusOr<TermId> GatheredTerms::InternCarried(std::string_view encoded) {
  const auto own = carried_ids_.find(Fingerprint(encoded));
  if (own != carried_ids_.end()) return own->second;
  rdf::TermView term;
  QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
  return Add(term.kind, encoded, /*assumed=*/false, &carried_ids_);
}

StatusOr<TermId> GatheredTerms::Add(rdf::TermKind kind, std::string_view encoded, bool assumed,
                                    Ids* ids) {
  QR_RETURN_IF_ERROR(charge_.Add(kIndexBytesPerTerm));
  if (!open_page_.empty() && open_page_.size() + encoded.size() > kTermPageBytes) {
    // The page is copied, so that its terms stay readable after an error.
    QR_ASSIGN_OR_RETURN(const uint32_t number, pages_->Add(open_page_));
    page_numbers_.push_back(number);
    open_page_ = std::string();
  }
  const TermId id = store::MakeGatheredId(TagOfKind(kind), assumed, places_.size());
  places_.push_back(
      {static_cast<uint32_t>(page_numbers_.size()), static_cast<uint32_t>(open_page_.size())});
  PutLengthPrefixed(&open_page_, encoded);
  ids->emplace(Fingerprint(encoded), id);
  return id;
}

StatusOr<rdf::Term> GatheredTerms::Lookup(TermId id) const {
  if (!store::IsGatheredId(id)) {
    if (std::optional<rdf::Term> term = store::InlineTerm(id)) return *std::move(term);
    if (dictionary_ != nullptr) return dictionary_->Lookup(id);
  }
  QR_ASSIGN_OR_RETURN(const std::string encoded, Encoded(id));
  return rdf::DecodeTerm(encoded);
}

Status GatheredTerms::LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const {
  const auto encode = [this](TermId id) { return Encoded(id); };
  if (dictionary_ != nullptr) {
    return store::LookupAllMixed(*dictionary_, ids, &store::IsGatheredId, encode, out);
  }
  out->Clear();
  for (size_t i = 0; i < ids.size() && !out->full(); ++i) {
    QR_ASSIGN_OR_RETURN(std::string encoded, ids[i] == kNoTerm ? std::string() : encode(ids[i]));
    out->Add(std::move(encoded));
  }
  return OkStatus();
}

StatusOr<uint32_t> GatheredTerms::BucketOfSubject(TermId id) const {
  if (dictionary_ != nullptr && !store::IsGatheredId(id)) return dictionary_->BucketOfSubject(id);
  QR_ASSIGN_OR_RETURN(const std::string encoded, Encoded(id));
  return store::BucketOf(Fingerprint(encoded));
}

StatusOr<std::string> GatheredTerms::Encoded(TermId id) const {
  if (!store::IsGatheredId(id)) {
    if (const std::optional<rdf::Term> term = store::InlineTerm(id)) return rdf::EncodeTerm(*term);
    return DataLoss("no term has the id ", id);
  }
  const uint64_t number = store::NumberOfGatheredId(id);
  if (number >= places_.size()) return DataLoss("no term has the id ", id);
  const Place place = places_[number];
  PageStore::Bytes page;
  if (place.page < page_numbers_.size()) {
    QR_ASSIGN_OR_RETURN(page, pages_->Get(page_numbers_[place.page]));
  }
  std::string_view rest = page != nullptr ? *page : open_page_;
  rest.remove_prefix(place.offset);
  std::string_view encoded;
  if (!GetLengthPrefixed(&rest, &encoded)) return DataLoss("the term with the id ", id, " is cut");
  return std::string(encoded);
}

}  // namespace quadraft::sparql
