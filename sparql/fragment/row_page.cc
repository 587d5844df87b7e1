#include "sparql/fragment/row_page.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "core/base/bytes.h"
#include "store/read/dictionary_version.h"

namespace quadraft::sparql {
namespace {

constexpr uint64_t kUnboundCell = 0, kInlineCell = 1, kNewTermCell = 2, kKnownTermCell = 3;
// A decoded page may be this many times as large as the size at which a page is full.
constexpr size_t kDecodedGrowthMax = 8;
constexpr size_t kDecodedTextBytesMax = size_t{256} << 20;
// The numbers of one cell take at most this many bytes.
constexpr size_t kCellHeadBytesMax = 21;

// Only a string's id has a length, which code that reads it trusts. Its other bytes are zero.
bool IsSoundInlineId(TermId id) {
  if (store::TagOf(id) != store::IdTag::kString) return IsPortableId(id);
  const uint64_t value = store::IdValueOf(id), size = value >> 8 * store::kInlineStringBytes;
  return size <= store::kInlineStringBytes && value << 8 << 8 * size == 0;
}

// Writes what PutVarint appends, and returns the end of it.
inline char* WriteCellNumber(char* out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out = static_cast<char>(value);
  return out + 1;
}

// This is GetVarint, without a call or a branch between numbers of one and two bytes.
inline bool ReadCellNumber(std::string_view* in, uint64_t* value) {
  const uint64_t pair = in->size() < 2 ? 0x8080 : LoadFixed<uint16_t>(in->data());
  if ((pair & 0x8080) == 0x8080) return GetVarint(in, value);
  const uint64_t continues = pair >> 7 & 1;
  *value = (pair & 0x7f) | (pair >> 8 << 7) * continues;
  in->remove_prefix(1 + continues);
  return true;
}

size_t SharedPrefixBytes(std::string_view a, std::string_view b) {
  const size_t end = std::min(a.size(), b.size());
  size_t at = 0;
  for (; at + sizeof(uint64_t) <= end; at += sizeof(uint64_t)) {
    const uint64_t differing = LoadFixed<uint64_t>(&a[at]) ^ LoadFixed<uint64_t>(&b[at]);
    if (differing != 0) return at + std::countr_zero(differing) / 8;
  }
  while (at < end && a[at] == b[at]) ++at;
  return at;
}

// A new term is the beginning of an earlier one in the decoded text, followed by `rest`.
struct FrontCodedTerm {
  size_t earlier_offset = 0;
  std::string_view rest;
};

std::string ExpandTerms(const std::vector<FrontCodedTerm>& terms,
                        const std::vector<size_t>& offsets) {
  std::string text(offsets.back(), '\0');
  for (size_t i = 0; i < terms.size(); ++i) {
    const auto& [earlier_offset, rest] = terms[i];
    const size_t rest_offset = offsets[i + 1] - rest.size();
    std::memcpy(&text[offsets[i]], &text[earlier_offset], rest_offset - offsets[i]);
    std::memcpy(&text[rest_offset], rest.data(), rest.size());
  }
  return text;
}

}  // namespace

inline char* RowPageWriter::RoomFor(size_t bytes) {
  // The string doubles its capacity by itself, and small steps leave the unused part untouched.
  constexpr size_t kStepBytesMax = 4096;
  if (cell_bytes_ + bytes > cells_.size())
    cells_.resize(cell_bytes_ + bytes + std::min(cell_bytes_, kStepBytesMax));
  return cells_.data() + cell_bytes_;
}

void RowPageWriter::SendIdsOf(uint64_t dictionary, const std::vector<bool>& columns) {
  dictionary_ = dictionary;
  for (size_t column = 0; column < columns.size(); ++column)
    previous_[column].takes_ids = columns[column];
}

bool RowPageWriter::TryAdd(size_t column, TermId id) {
  Previous& previous = previous_[column];
  char* out = RoomFor(kCellHeadBytesMax);
  if (id == store::kNoTerm) {
    out = WriteCellNumber(out, kUnboundCell);
  } else if (const bool as_id = previous.takes_ids && store::IsDictionaryId(id);
             as_id || IsPortableId(id)) {
    has_ids_ |= as_id;
    out = WriteCellNumber(out, kInlineCell);
    out = WriteCellNumber(out, id.value() ^ std::exchange(previous.id, id.value()));
  } else {
    if (id != std::exchange(previous.numbered, id)) {
      const auto [number, added] = numbers_.Add(id);
      previous.number = number;
      if (added) return false;
    }
    out = WriteCellNumber(out, kKnownTermCell + numbers_.size() - 1 - previous.number);
  }
  cell_bytes_ = out - cells_.data();
  return true;
}

void RowPageWriter::AddTerm(size_t column, std::string_view encoded) {
  std::string& previous = previous_[column].term;
  const size_t shared = SharedPrefixBytes(encoded, previous), rest = encoded.size() - shared;
  char* out = WriteCellNumber(RoomFor(kCellHeadBytesMax + rest), kNewTermCell);
  out = WriteCellNumber(WriteCellNumber(out, shared), rest);
  cell_bytes_ = out - cells_.data() + encoded.copy(out, rest, shared);
  if (previous.size() != encoded.size()) previous.resize(encoded.size());
  encoded.copy(previous.data(), encoded.size());
  term_bytes_ += encoded.size();
}

bool RowPageWriter::IsFull(size_t bytes) const {
  return cell_bytes_ >= bytes || term_bytes_ >= kDecodedGrowthMax * bytes || rows_ >= kPageRowsMax;
}

std::string RowPageWriter::Finish() const {
  std::string page;
  PutVarint(&page, rows_);
  page.append(cells_, 0, cell_bytes_);
  if (has_ids_) PutFixed(&page, dictionary_);
  return page;
}

StatusOr<RowPage> RowPage::Decode(std::string_view bytes, size_t columns) {
  StatusOr<RowPage> page = DecodeWithIds(bytes, columns);
  if (page.ok() && page->dictionary_) return DataLoss("a page of rows has ids of another node");
  return page;
}

StatusOr<RowPage> RowPage::DecodeWithIds(std::string_view bytes, size_t columns) {
  struct Previous {
    uint64_t id = 0;
    size_t term_offset = 0, term_bytes = 0;
  };
  const auto malformed = [bytes] {
    return DataLoss("a page of rows with ", bytes.size(), " bytes is malformed");
  };
  std::string_view in = bytes;
  uint64_t rows = 0;
  if (!GetVarint(&in, &rows) || rows > (columns == 0 ? kPageRowsMax : bytes.size() / columns))
    return malformed();
  RowPage page;
  page.columns_ = columns;
  page.rows_ = rows;
  page.cells_.resize(rows * columns);
  std::vector<Previous> previous_cells(columns);
  std::vector<FrontCodedTerm> terms;
  // A new term takes at least three bytes. Room that stays unused is never touched.
  terms.reserve(std::min({page.cells_.size(), in.size() / 3, kPageRowsMax}));
  page.offsets_.reserve(terms.capacity() + 1);
  for (size_t column = 0; TermId& cell : page.cells_) {
    Previous& previous = previous_cells[column];
    if (++column == columns) column = 0;
    const size_t known = page.term_count();
    uint64_t kind = 0, change = 0, shared = 0, rest = 0;
    if (!ReadCellNumber(&in, &kind) || kind > kNewTermCell + known) return malformed();
    if (kind >= kKnownTermCell) {
      cell = store::MakeTermId(store::IdTag::kLocal, known - 1 - (kind - kKnownTermCell));
    } else if (kind == kInlineCell) {
      if (!ReadCellNumber(&in, &change)) return malformed();
      cell = TermId(previous.id ^= change);
      if (store::IsDictionaryId(cell)) {
        page.dictionary_ = 0;
      } else if (!IsSoundInlineId(cell)) {
        return malformed();
      }
    } else if (kind == kNewTermCell) {
      if (!ReadCellNumber(&in, &shared) || !ReadCellNumber(&in, &rest) ||
          shared > previous.term_bytes || rest > in.size())
        return malformed();
      terms.push_back(
          {std::exchange(previous.term_offset, page.offsets_.back()), in.substr(0, rest)});
      in.remove_prefix(rest);
      previous.term_bytes = shared + rest;
      page.offsets_.push_back(previous.term_offset + previous.term_bytes);
      cell = store::MakeTermId(store::IdTag::kLocal, known);
    }
  }
  if (page.dictionary_ && !GetFixed(&in, &*page.dictionary_)) return malformed();
  if (!in.empty() || page.offsets_.back() > kDecodedTextBytesMax) return malformed();
  page.text_ = ExpandTerms(terms, page.offsets_);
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
