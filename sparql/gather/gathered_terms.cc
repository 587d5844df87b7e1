#include "sparql/gather/gathered_terms.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/bytes.h"
#include "core/rdf/term_view.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kTermPageBytes = 8u << 10;
// The entries of ids_ and places_, with the room that both keep free.
constexpr size_t kIndexBytesPerTerm = 50;
// The ids of the dictionary are remembered only while the query has this much memory to spare.
constexpr size_t kSpareBytesMin = 1u << 20;
// The cache misses of so many searches overlap, here and in the dictionary.
constexpr size_t kInternedTogether = 256;

}  // namespace

StatusOr<std::optional<TermId>> GatheredTerms::Find(const rdf::Term& term) const {
  if (const std::optional<TermId> id = store::InlineId(term)) return id;
  // The read's own ids come first, because the dictionary may have learnt the term since.
  if (const auto own = ids_.fingerprints.Find(rdf::TermFingerprint(term)))
    return std::optional<TermId>(ids_.ids[*own]);
  if (dictionary_ == nullptr) return std::optional<TermId>();
  return dictionary_->Find(term);
}

StatusOr<TermId> GatheredTerms::Intern(const rdf::Term& term, bool assumed) {
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> known, Find(term));
  if (known) return *known;
  const std::string encoded = rdf::EncodeTerm(term);
  return Add(encoded, Fingerprint(encoded), assumed, &ids_);
}

StatusOr<TermId> GatheredTerms::InternEncoded(std::string_view encoded) {
  TermId id;
  QR_RETURN_IF_ERROR(InternAll({&encoded, 1}, /*carried=*/false, {&id, 1}));
  return id;
}

Status GatheredTerms::InternAll(std::span<const std::string_view> encoded, bool carried,
                                std::span<TermId> ids) {
  return InternIn(carried ? &carried_ids_ : &ids_, /*searches=*/!carried, encoded, ids);
}

Status GatheredTerms::InternForeign(std::span<const std::string_view> encoded,
                                    std::span<TermId> ids) {
  return InternIn(&ids_, /*searches=*/false, encoded, ids);
}

Status GatheredTerms::InternIn(Ids* known, bool searches, std::span<const std::string_view> encoded,
                               std::span<TermId> ids) {
  for (size_t first = 0; first < encoded.size(); first += kInternedTogether) {
    const size_t count = std::min(kInternedTogether, encoded.size() - first);
    QR_RETURN_IF_ERROR(
        InternSome(known, searches, encoded.subspan(first, count), ids.subspan(first, count)));
  }
  return OkStatus();
}

Status GatheredTerms::InternSome(Ids* known, bool searches,
                                 std::span<const std::string_view> encoded, std::span<TermId> ids) {
  fingerprints_.clear();
  for (const std::string_view term : encoded)
    known->fingerprints.PrefetchSlot(fingerprints_.emplace_back(Fingerprint(term)));
  for (const Hash128& fingerprint : fingerprints_) known->fingerprints.PrefetchKey(fingerprint);
  unknown_.clear();
  for (size_t i = 0; i < encoded.size(); ++i) {
    const auto own = known->fingerprints.Find(fingerprints_[i]);
    ids[i] = own ? known->ids[*own] : kNoTerm;
    if (own) continue;
    rdf::TermView checked;
    QR_RETURN_IF_ERROR(rdf::DecodeTermView(unknown_.emplace_back(encoded[i]), &checked));
  }
  stored_.assign(unknown_.size(), kNoTerm);
  if (dictionary_ != nullptr && searches && !unknown_.empty())
    QR_RETURN_IF_ERROR(dictionary_->FindAll(unknown_, stored_));
  for (size_t i = 0, next = 0; next < stored_.size(); ++i) {
    if (ids[i] != kNoTerm) continue;
    ids[i] = stored_[next++];
    // The term may have come earlier in `encoded`.
    if (const auto own = known->fingerprints.Find(fingerprints_[i])) {
      ids[i] = known->ids[*own];
    } else if (ids[i] == kNoTerm) {
      QR_ASSIGN_OR_RETURN(ids[i], Add(encoded[i], fingerprints_[i], /*assumed=*/false, known));
    } else if (context_->HasRoomFor(kSpareBytesMin)) {
      // Many shards send the same term. If there is no room for its id, it is searched for again.
      Remember(fingerprints_[i], ids[i], known).IgnoreError();
    }
  }
  return OkStatus();
}

Status GatheredTerms::Remember(const Hash128& fingerprint, TermId id, Ids* ids) {
  if (ids->ids.size() == Numbering<Hash128>::kKeysMax)
    return ResourceExhausted("a query may gather at most ", ids->ids.size(), " different terms");
  QR_RETURN_IF_ERROR(charge_.Add(kIndexBytesPerTerm));
  ids->fingerprints.Add(fingerprint);
  ids->ids.push_back(id);
  return OkStatus();
}

StatusOr<TermId> GatheredTerms::Add(std::string_view encoded, const Hash128& fingerprint,
                                    bool assumed, Ids* ids) {
  if (!open_page_.empty() && open_page_.size() + encoded.size() > kTermPageBytes) {
    // The page is copied, so that its terms stay readable after an error.
    QR_ASSIGN_OR_RETURN(const uint32_t number, pages_->Add(open_page_));
    page_numbers_.push_back(number);
    open_page_.clear();
    if (open_page_.capacity() > 2 * kTermPageBytes) open_page_.shrink_to_fit();
  }
  const TermId id = store::MakeGatheredId(store::TagOfEncoded(encoded), assumed, places_.size());
  QR_RETURN_IF_ERROR(Remember(fingerprint, id, ids));
  places_.push_back(
      {static_cast<uint32_t>(page_numbers_.size()), static_cast<uint32_t>(open_page_.size())});
  PutLengthPrefixed(&open_page_, encoded);
  return id;
}

StatusOr<rdf::Term> GatheredTerms::Lookup(TermId id) const {
  if (!store::IsGatheredId(id)) {
    if (std::optional<rdf::Term> term = store::InlineTerm(id)) return *std::move(term);
    if (dictionary_ != nullptr) return dictionary_->Lookup(id);
  }
  PageStore::Bytes holder;
  QR_ASSIGN_OR_RETURN(const std::string_view encoded, Encoded(id, &holder));
  return rdf::DecodeTerm(encoded);
}

Status GatheredTerms::LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const {
  if (dictionary_ == nullptr) {
    out->Clear();
    out->terms.resize(ids.size());
  } else {
    if (std::ranges::none_of(ids, &store::IsGatheredId)) return dictionary_->LookupAll(ids, out);
    std::vector<TermId> stored(ids.begin(), ids.end());
    std::ranges::replace_if(stored, &store::IsGatheredId, kNoTerm);
    QR_RETURN_IF_ERROR(dictionary_->LookupAll(stored, out));
  }
  // The missing texts are copied into one buffer, because their pages may change or be spilled.
  const auto text = std::make_shared<std::string>();
  std::vector<size_t> sizes(out->terms.size());
  PageStore::Bytes holder;
  for (size_t i = 0; i < out->terms.size(); ++i) {
    if (ids[i] == kNoTerm || !out->terms[i].empty()) continue;
    QR_ASSIGN_OR_RETURN(const std::string_view encoded, Encoded(ids[i], &holder));
    *text += encoded;
    sizes[i] = encoded.size();
    if (text->size() >= out->bytes_max) out->terms.resize(i + 1);
  }
  for (size_t i = 0, offset = 0; i < out->terms.size(); offset += sizes[i++]) {
    if (sizes[i] > 0) out->terms[i] = {text->data() + offset, sizes[i]};
  }
  out->Hold(text, text->size());
  return OkStatus();
}

StatusOr<uint32_t> GatheredTerms::BucketOfSubject(TermId id) const {
  if (dictionary_ != nullptr && !store::IsGatheredId(id)) return dictionary_->BucketOfSubject(id);
  PageStore::Bytes holder;
  QR_ASSIGN_OR_RETURN(const std::string_view encoded, Encoded(id, &holder));
  return store::BucketOf(Fingerprint(encoded));
}

StatusOr<std::string_view> GatheredTerms::Encoded(TermId id, PageStore::Bytes* holder) const {
  if (!store::IsGatheredId(id)) {
    const std::optional<rdf::Term> term = store::InlineTerm(id);
    if (!term) return DataLoss("no term has the id ", id);
    *holder = std::make_shared<const std::string>(rdf::EncodeTerm(*term));
    return std::string_view(**holder);
  }
  const uint64_t number = store::NumberOfGatheredId(id);
  if (number >= places_.size()) return DataLoss("no term has the id ", id);
  const Place place = places_[number];
  const std::string* page = place.page < page_numbers_.size()
                                ? pages_->FindInMemory(page_numbers_[place.page])
                                : &open_page_;
  if (page == nullptr) {
    QR_ASSIGN_OR_RETURN(*holder, pages_->Get(page_numbers_[place.page]));
    page = holder->get();
  }
  std::string_view rest = *page;
  rest.remove_prefix(place.offset);
  std::string_view encoded;
  if (!GetLengthPrefixed(&rest, &encoded)) return DataLoss("the term with the id ", id, " is cut");
  return encoded;
}

}  // namespace quadraft::sparql
