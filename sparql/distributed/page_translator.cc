#include "sparql/distributed/page_translator.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "sparql/fragment/fragment_limits.h"
#include "store/read/forwarding_view.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

// The texts of one look-up are still in the processor's cache when they are copied.
constexpr size_t kTextsPerLookup = 256;
// The translations exceed the processor's caches, so those of later rows are fetched early.
constexpr size_t kPrefetchedRows = 16;

class ViewOfVersion : public store::ForwardingView {
 public:
  ViewOfVersion(const store::DictionaryVersion& version, std::shared_ptr<const ReadView> view)
      : ForwardingView(std::move(view)), version_(version) {}

  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, base()->Find(term));
    return id && IsNewer(*id) ? std::nullopt : id;
  }
  Status FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const override {
    QR_RETURN_IF_ERROR(base()->FindAll(encoded, ids));
    std::ranges::replace_if(ids, [this](TermId id) { return IsNewer(id); }, kNoTerm);
    return OkStatus();
  }

 private:
  bool IsNewer(TermId id) const { return store::IsDictionaryId(id) && !version_.Covers(id); }

  const store::DictionaryVersion version_;
};

std::vector<std::string_view> TermsOfPage(const RowPage& page) {
  std::vector<std::string_view> terms(page.term_count());
  for (size_t number = 0; number < terms.size(); ++number)
    terms[number] = page.encoded_term(number);
  return terms;
}

}  // namespace

std::shared_ptr<const store::ReadView> WithTermsOf(const store::DictionaryVersion& version,
                                                   std::shared_ptr<const store::ReadView> view) {
  return std::make_shared<ViewOfVersion>(version, std::move(view));
}

StatusOr<std::string> TextsOfIds(std::span<const TermId> ids, const store::ReadView& view) {
  RowPageWriter page(1);
  store::EncodedTerms found;
  found.bytes_max = kFragmentPageBytesMax;
  while (page.rows() < ids.size() && !page.IsFull(kFragmentPageBytesMax)) {
    const auto rest = ids.subspan(page.rows());
    QR_RETURN_IF_ERROR(view.LookupAll(rest.first(std::min(kTextsPerLookup, rest.size())), &found));
    for (const std::string_view term : found.terms) {
      page.AddTerm(0, term);
      page.EndRow();
    }
  }
  std::string bytes = page.Finish();
  QR_RETURN_IF_ERROR(CheckPageSize(bytes));
  return bytes;
}

void PageTranslator::Texts::Add(TermId id, std::string_view text) {
  ids.push_back(id);
  bytes += text;
  ends.push_back(bytes.size());
}

std::vector<std::string_view> PageTranslator::Texts::Views() const {
  std::vector<std::string_view> views;
  views.reserve(ends.size());
  for (size_t begin = 0; const size_t end : ends) {
    views.emplace_back(bytes.data() + begin, end - begin);
    begin = end;
  }
  return views;
}

// A dataset has ids for the names of its graphs, even if the dictionary lacks them.
PageTranslator::PageTranslator(const SiteDictionary& dictionary, std::string_view dataset,
                               GatheredTerms* terms, StageTable* table, size_t columns)
    : dictionary_(dictionary),
      state_(Fingerprint64(dataset, dictionary.version.next_sequence) | 1),
      terms_(terms),
      table_(table),
      columns_(columns) {}

Status PageTranslator::AddPage(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::DecodeWithIds(bytes, columns_));
  if (!peer_) peer_ = page.dictionary();
  if (page.dictionary() && page.dictionary() != peer_)
    return DataLoss("the pages of one site have the ids of two dictionaries");
  std::vector<TermId> ids_of_texts(page.term_count());
  QR_RETURN_IF_ERROR(terms_->InternAll(TermsOfPage(page), /*carried=*/false, ids_of_texts));
  return Translate(page, ids_of_texts, &waiting_.emplace_back());
}

Status PageTranslator::Translate(const RowPage& page, std::span<const TermId> ids_of_texts,
                                 Batch* batch) {
  const store::DictionaryVersion& version = dictionary_.version;
  const bool ignores_version = QR_MUTANT("foreign-term-two-ids");
  const bool ignores_state = QR_MUTANT("absence-cached");
  // The texts are copied, because interning them may write to the disk, and must not hold the lock.
  Texts absent, unchecked;
  std::optional<TermTranslations::Reader> known;
  if (peer_ && peer_ != version.incarnation)
    known.emplace(*dictionary_.translations, *peer_, version);
  const auto translate = [&](TermId id) {
    if (store::TagOf(id) == store::IdTag::kLocal) return ids_of_texts[store::IdValueOf(id)];
    if (!known || !store::IsDictionaryId(id)) return id;
    const Translation cached = known->Find(id);
    if (cached.own != kNoTerm && (version.Covers(cached.own) || ignores_version)) return cached.own;
    const auto [number, added] = open_.Add(id);
    if (added && cached.encoded.empty()) {
      unknown_.push_back(id);
    } else if (added) {
      (cached.absent_in == state_ || ignores_state ? absent : unchecked).Add(id, cached.encoded);
    }
    return store::MakeTermId(store::IdTag::kLocal, number);
  };
  batch->Reset(columns_);
  batch->rows = page.rows();
  for (size_t column = 0; column < columns_; ++column) {
    std::vector<TermId>& ids = batch->columns[column];
    ids.resize(page.rows());
    for (size_t row = 0; row < ids.size(); ++row) {
      const TermId ahead = page.cell(std::min(row + kPrefetchedRows, ids.size() - 1), column);
      if (known && store::IsDictionaryId(ahead)) known->Prefetch(ahead);
      ids[row] = translate(page.cell(row, column));
    }
  }
  known.reset();
  resolved_.resize(open_.size());
  QR_RETURN_IF_ERROR(Resolve(absent.ids, absent.Views(), /*absent=*/true));
  return Resolve(unchecked.ids, unchecked.Views(), /*absent=*/false);
}

Status PageTranslator::Resolve(std::span<const TermId> ids, std::span<const std::string_view> texts,
                               bool absent) {
  if (ids.empty()) return OkStatus();
  std::vector<TermId> own(ids.size());
  QR_RETURN_IF_ERROR(absent ? terms_->InternForeign(texts, own)
                            : terms_->InternAll(texts, /*carried=*/false, own));
  for (size_t i = 0; i < ids.size(); ++i) resolved_[open_.Find(ids[i]).value()] = own[i];
  if (absent) return OkStatus();
  std::vector<Translation> learnt(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) {
    learnt[i] = store::IsDictionaryId(own[i])
                    ? Translation{.own = own[i]}
                    : Translation{.encoded = texts[i],
                                  .absent_in = store::IsGatheredId(own[i]) ? state_ : 0};
  }
  dictionary_.translations->Add(peer_.value(), dictionary_.version, ids, learnt);
  return OkStatus();
}

StatusOr<std::vector<TermId>> PageTranslator::Advance() {
  // In this order, the sender reads each block of its dictionary once.
  if (answered_ == 0) std::ranges::sort(unknown_);
  const auto rest = std::span(unknown_).subspan(answered_);
  const auto asked = rest.first(std::min(rest.size(), kAskedTextsMax));
  if (!asked.empty()) return std::vector<TermId>(asked.begin(), asked.end());
  for (Batch& batch : std::exchange(waiting_, {})) {
    for (size_t column = 0; !resolved_.empty() && column < columns_; ++column) {
      for (TermId& id : batch.columns[column]) {
        if (store::TagOf(id) == store::IdTag::kLocal) id = resolved_[store::IdValueOf(id)];
      }
    }
    QR_RETURN_IF_ERROR(table_->AddBatch(batch));
  }
  open_ = {};
  resolved_.clear();
  unknown_.clear();
  answered_ = 0;
  return std::vector<TermId>();
}

Status PageTranslator::AddTexts(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, 1));
  if (page.term_count() != page.rows() || page.rows() > unknown_.size() - answered_)
    return DataLoss("a site of a distributed join has sent other texts than were asked for");
  const auto ids = std::span(unknown_).subspan(answered_, page.rows());
  answered_ += ids.size();
  return Resolve(ids, TermsOfPage(page), /*absent=*/false);
}

}  // namespace quadraft::sparql
