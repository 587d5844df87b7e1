#include "sparql/exec/top_texts.h"

#include <algorithm>

#include "sparql/exec/row_sorter.h"
#include "sparql/functions/cell.h"

namespace quadraft::sparql {
namespace {

bool MayBeText(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  return tag == store::IdTag::kIri || tag == store::IdTag::kBlank || tag == store::IdTag::kLiteral;
}

}  // namespace

void TopTexts::Reset(const Batch& batch) {
  batch_ = &batch;
  ids_ = batch.columns[column_];
  std::replace_if(ids_.begin(), ids_.end(), [](TermId id) { return !MayBeText(id); }, kNoTerm);
  terms_.Reset(ids_);
  keys_.resize(ids_.size());
  late_.assign(ids_.size(), 0);
}

void TopTexts::SetRank(TermId id, Key* key) {
  const rdf::TermView& term = key->term;
  key->rank = Rank::kUnranked;
  if (term.is_blank() || term.is_iri()) {
    key->rank = term.is_iri() ? Rank::kIri : Rank::kBlank;
  } else if (term.is_literal() && term.datatype.empty()) {
    key->rank = term.language.empty() ? Rank::kString : Rank::kLangString;
  } else if (term.datatype == rdf::kXsdDateTime) {
    const Cell cell = CellOfTerm(term, id);
    if (cell.is_time()) key->rank = Rank::kTime;
    key->nanoseconds = cell.number;
  }
}

TopTexts::Key TopTexts::KeyOfValue(const Value& value) {
  const rdf::TermView texts{.value = value.text, .language = value.extra};
  if (value.kind == ValueKind::kBlank) return {texts, Rank::kBlank};
  if (value.kind == ValueKind::kIri) return {texts, Rank::kIri};
  if (value.is_string()) return {texts, value.extra.empty() ? Rank::kString : Rank::kLangString};
  const Cell cell = CellOfValue(value);
  return {{}, cell.is_time() ? Rank::kTime : Rank::kUnranked, cell.number};
}

bool TopTexts::Before(const Key& a, const Key& b) const {
  if (a.rank != b.rank) return (a.rank < b.rank) != descending_;
  if (a.rank == Rank::kTime)
    return descending_ ? a.nanoseconds > b.nanoseconds : a.nanoseconds < b.nanoseconds;
  int order = a.term.value.compare(b.term.value);
  if (order == 0) order = a.term.language.compare(b.term.language);
  return descending_ ? order > 0 : order < 0;
}

StatusOr<size_t> TopTexts::Judge(size_t first, const std::optional<Value>& last_wanted) {
  QR_ASSIGN_OR_RETURN(const size_t end, terms_.Load(first));
  const Key last = last_wanted ? KeyOfValue(*last_wanted) : Key();
  candidates_.clear();
  size_t work = 0;
  for (size_t row = first; row < end; ++row) {
    if (!HasTerm(row)) continue;
    Key& key = keys_[row];
    QR_RETURN_IF_ERROR(terms_.Read(row, &key.term));
    work += key.term.value.size();
    if (limit_ == kNoLimit) continue;
    SetRank(ids_[row], &key);
    if (key.rank == Rank::kUnranked) continue;
    if (last.rank != Rank::kUnranked && Before(last, key)) {
      late_[row] = 1;
    } else {
      candidates_.push_back(static_cast<uint32_t>(row));
    }
  }
  QR_RETURN_IF_ERROR(context_->CountWork(work));
  if (limit_ > 0 && candidates_.size() / 2 >= limit_) QR_RETURN_IF_ERROR(CompareCandidates());
  return end;
}

// Rows often come in the order in which their terms were written, and then all of them may beat the
// earlier ones. So they are also compared with each other.
Status TopTexts::CompareCandidates() {
  counted_ = candidates_;
  // Any row may stand for its duplicates, because the first of them in the order is no later.
  if (distinct_)
    QR_RETURN_IF_ERROR(
        KeepDistinctRows(context_, batch_->columns, *distinct_, SIZE_MAX, &counted_));
  if (counted_.size() < limit_) return OkStatus();
  const auto before = [this](uint32_t a, uint32_t b) { return Before(keys_[a], keys_[b]); };
  const auto cut = counted_.begin() + static_cast<ptrdiff_t>(limit_ - 1);
  std::nth_element(counted_.begin(), cut, counted_.end(), before);
  for (const uint32_t row : candidates_) late_[row] = before(*cut, row) ? 1 : 0;
  return OkStatus();
}

Value TopTexts::ValueOf(size_t row) const {
  Value value = ValueFromTerm(keys_[row].term.ToTerm());
  value.id = ids_[row];
  return value;
}

}  // namespace quadraft::sparql
