#include "sparql/fragment/row_page.h"

#include <algorithm>
#include <utility>

#include "sparql/fragment/fields.h"

namespace quadraft::sparql {
namespace {

constexpr uint64_t kUnboundCell = 0, kInlineCell = 1, kNewTermCell = 2, kKnownTermCell = 3;
// A decoded page may be this many times as large as the size at which a page is full.
constexpr size_t kDecodedGrowthMax = 8;
constexpr size_t kDecodedTextBytesMax = size_t{256} << 20;

// Only a string's id has a length, which code that reads it trusts.
bool IsSoundInlineId(TermId id) {
  return store::TagOf(id) == store::IdTag::kString ? store::InlineTerm(id).has_value()
                                                   : IsPortableId(id);
}

}  // namespace

bool RowPageWriter::TryAdd(size_t column, TermId id) {
  if (id == store::kNoTerm) {
    PutVarint(&cells_, kUnboundCell);
  } else if (IsPortableId(id)) {
    PutVarint(&cells_, kInlineCell);
    PutVarint(&cells_, id.value() ^ std::exchange(previous_[column].id, id.value()));
  } else {
    const auto [known, added] = numbers_.try_emplace(id, static_cast<uint32_t>(numbers_.size()));
    if (added) return false;
    PutVarint(&cells_, kKnownTermCell + numbers_.size() - 1 - known->second);
  }
  return true;
}

void RowPageWriter::AddTerm(size_t column, std::string_view encoded) {
  std::string& previous = previous_[column].term;
  const auto shared =
      static_cast<size_t>(std::ranges::mismatch(encoded, previous).in1 - encoded.begin());
  PutVarint(&cells_, kNewTermCell);
  PutVarint(&cells_, shared);
  PutLengthPrefixed(&cells_, encoded.substr(shared));
  previous = encoded;
  term_bytes_ += encoded.size();
}

bool RowPageWriter::IsFull(size_t bytes) const {
  return cells_.size() >= bytes || term_bytes_ >= kDecodedGrowthMax * bytes ||
         rows_ >= kPageRowsMax;
}

std::string RowPageWriter::Finish() const {
  std::string page;
  PutVarint(&page, rows_);
  page += cells_;
  return page;
}

StatusOr<RowPage> RowPage::Decode(std::string_view bytes, size_t columns) {
  FieldReader in(bytes);
  RowPage page;
  page.columns_ = columns;
  page.rows_ = in.Number(columns == 0 ? kPageRowsMax : bytes.size() / columns);
  page.cells_.resize(page.rows_ * columns);
  std::vector<uint64_t> previous_ids(columns);
  std::vector<std::string> previous_terms(columns);
  for (size_t i = 0, column = 0; i < page.cells_.size() && in.ok(); ++i) {
    const size_t terms = page.term_count();
    const uint64_t kind = in.Number(kNewTermCell + terms);
    if (kind == kInlineCell) {
      page.cells_[i] = TermId(previous_ids[column] ^= in.Number());
      in.Require(IsSoundInlineId(page.cells_[i]));
    } else if (kind == kNewTermCell) {
      std::string& term = previous_terms[column];
      term.resize(in.Number(term.size()));
      term += in.Bytes();
      page.text_ += term;
      page.offsets_.push_back(page.text_.size());
      in.Require(page.text_.size() <= kDecodedTextBytesMax);
      page.cells_[i] = store::MakeTermId(store::IdTag::kLocal, terms);
    } else if (kind != kUnboundCell) {
      page.cells_[i] = store::MakeTermId(store::IdTag::kLocal, terms - 1 - (kind - kKnownTermCell));
    }
    if (++column == columns) column = 0;
  }
  if (!in.ended()) return DataLoss("a page of rows with ", bytes.size(), " bytes is malformed");
  return page;
}

Status RowPage::Read(TermId cell, rdf::Term* scratch, rdf::TermView* term) const {
  if (!IsPortableId(cell)) return rdf::DecodeTermView(encoded_term(store::IdValueOf(cell)), term);
  std::optional<rdf::Term> value = store::InlineTerm(cell);
  if (!value) return DataLoss("no term has the id ", cell);
  *scratch = *std::move(value);
  *term = rdf::TermView::Of(*scratch);
  return OkStatus();
}

}  // namespace quadraft::sparql
