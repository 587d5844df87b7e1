#include "sparql/exec/top_texts.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

// Returns the place of a term's kind among those that are ordered by their text, as in
// OrderCompare, or kNoText for a term that must be parsed.
constexpr int kNoText = -1;
int TextRank(const rdf::TermView& term) {
  if (term.is_blank()) return 0;
  if (term.is_iri()) return 1;
  if (!term.is_literal() || !term.datatype.empty()) return kNoText;
  return term.language.empty() ? 2 : 3;
}

// Returns the term of a value that has a TextRank.
std::optional<rdf::TermView> TextOf(const Value& value) {
  if (value.kind == ValueKind::kBlank) return rdf::TermView{rdf::TermKind::kBlank, value.text};
  if (value.kind == ValueKind::kIri) return rdf::TermView{rdf::TermKind::kIri, value.text};
  if (!value.is_string()) return std::nullopt;
  return rdf::TermView{rdf::TermKind::kLiteral, value.text, {}, value.extra};
}

bool MayBeText(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  return tag == store::IdTag::kIri || tag == store::IdTag::kBlank || tag == store::IdTag::kLiteral;
}

}  // namespace

void TopTexts::Reset(const Batch& batch) {
  ids_ = batch.columns[column_];
  std::replace_if(
      ids_.begin(), ids_.end(), [](TermId id) { return !MayBeText(id); }, kNoTerm);
  terms_.Reset(ids_);
  views_.resize(ids_.size());
  late_.assign(ids_.size(), 0);
}

bool TopTexts::Before(const rdf::TermView& a, const rdf::TermView& b) const {
  int order = TextRank(a) - TextRank(b);
  if (order == 0) order = a.value.compare(b.value);
  if (order == 0) order = a.language.compare(b.language);
  return descending_ ? order > 0 : order < 0;
}

StatusOr<size_t> TopTexts::Judge(size_t first, const std::optional<Value>& last_wanted) {
  QR_ASSIGN_OR_RETURN(const size_t end, terms_.Load(first));
  const std::optional<rdf::TermView> last = last_wanted ? TextOf(*last_wanted) : std::nullopt;
  candidates_.clear();
  size_t work = 0;
  for (size_t row = first; row < end; ++row) {
    if (!HasTerm(row)) continue;
    QR_RETURN_IF_ERROR(terms_.Read(row, &views_[row]));
    work += views_[row].value.size();
    if (TextRank(views_[row]) == kNoText) continue;
    if (last && Before(*last, views_[row])) {
      late_[row] = 1;
    } else {
      candidates_.push_back(static_cast<uint32_t>(row));
    }
  }
  QR_RETURN_IF_ERROR(context_->CountWork(work));
  if (limit_ == 0 || candidates_.size() / 2 < limit_) return end;
  // Rows often come in the order in which their terms were written, and then all of them may beat
  // the earlier ones. So they are also compared with each other.
  const auto before = [this](uint32_t a, uint32_t b) { return Before(views_[a], views_[b]); };
  const auto cut = candidates_.begin() + static_cast<ptrdiff_t>(limit_ - 1);
  std::nth_element(candidates_.begin(), cut, candidates_.end(), before);
  for (auto row = cut + 1; row != candidates_.end(); ++row)
    late_[*row] = before(*cut, *row) ? 1 : 0;
  return end;
}

Value TopTexts::ValueOf(size_t row) const {
  Value value = ValueFromTerm(views_[row].ToTerm());
  value.id = ids_[row];
  return value;
}

}  // namespace quadraft::sparql
