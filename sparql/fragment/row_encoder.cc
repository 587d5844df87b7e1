#include "sparql/fragment/row_encoder.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>

#include "sparql/exec/term_column.h"
#include "store/read/dictionary_version.h"

namespace quadraft::sparql {
namespace {

// The windows of a query that is short of memory hold this much text together.
constexpr size_t kScarceWindowBytes = 64u << 10;
constexpr size_t kWindowShrinkFactor = 4;
// Terms whose ids differ only in so many low bits are stored close together.
constexpr int kNeighbourBits = 6;
// The texts of one look-up are still in the processor's cache when they are copied.
constexpr size_t kLookedUpTermsMax = 256;
// What a row will need is prefetched this many rows earlier.
constexpr size_t kPrefetchedRows = 8;

bool HasTextInView(TermId id) {
  return id != kNoTerm && !IsPortableId(id) && store::TagOf(id) != store::IdTag::kLocal;
}

// Returns the indexes of the ids in an order that brings neighbours together (a counting sort).
std::vector<uint32_t> OrderByNeighbours(const std::vector<TermId>& ids) {
  const size_t groups = std::bit_ceil(ids.size());
  // Blocks that share a group differ in their low bits, by which the dictionary remembers them.
  const auto group_of = [groups, bits = std::countr_zero(groups)](TermId id) {
    const uint64_t block = id.value() >> kNeighbourBits;
    return (block + (block >> bits)) & (groups - 1);
  };
  std::vector<uint32_t> starts(groups + 1), order(ids.size());
  for (const TermId id : ids) ++starts[group_of(id) + 1];
  std::partial_sum(starts.begin(), starts.end(), starts.begin());
  for (uint32_t index = 0; const TermId id : ids) order[starts[group_of(id)]++] = index++;
  return order;
}

}  // namespace

Status WideBatches::Next(Batch* batch, uint64_t enough_rows) {
  if (ended_) {
    batch->Reset(batch->columns.size());
    return OkStatus();
  }
  QR_RETURN_IF_ERROR(solutions_->Next(batch).status());
  ended_ = batch->rows == 0;
  const size_t columns = batch->columns.size();
  if (columns == 0 || !solutions_->context().HasRoomFor(kTermBatchBytesMax)) return OkStatus();
  while (!ended_ && batch->rows < enough_rows && batch->rows * columns < kWideBatchCells) {
    QR_RETURN_IF_ERROR(solutions_->Next(&part_).status());
    ended_ = part_.rows == 0;
    batch->rows += part_.rows;
    for (size_t column = 0; column < columns; ++column) {
      std::vector<TermId>& ids = batch->columns[column];
      if (batch->rows > kBatchRows) ids.reserve(kWideBatchCells / columns + kBatchRows);
      ids.insert(ids.end(), part_.columns[column].begin(), part_.columns[column].end());
    }
  }
  return OkStatus();
}

Status RowEncoder::AddRow(size_t row, RowPageWriter* page) {
  for (size_t column = 0, columns = windows_.size(); column < columns; ++column) {
    const std::vector<TermId>& ids = batch_->columns[column];
    const size_t ahead = row + kPrefetchedRows;
    if (ahead < ids.size() && ids[ahead] != ids[ahead - 1]) page->Prefetch(ids[ahead]);
    if (page->TryAdd(column, ids[row])) continue;
    QR_RETURN_IF_ERROR(Encode(column, row));
    page->AddTerm(column, encoded_);
  }
  page->EndRow();
  return OkStatus();
}

Status RowEncoder::Encode(size_t column, size_t row) {
  const TermId id = batch_->columns[column][row];
  if (HasTextInView(id)) {
    Window& window = windows_[column];
    if (store::IsDictionaryId(id) && !std::exchange(window.has_dictionary_terms, true))
      window.numbers.clear();
    if (row < window.first_row || row - window.first_row >= window.numbers.size())
      QR_RETURN_IF_ERROR(MoveWindow(column, row));
    const auto numbers = std::span(window.numbers).subspan(row - window.first_row);
    if (numbers.size() > 2 * kPrefetchedRows) {
      __builtin_prefetch(&window.extents[numbers[2 * kPrefetchedRows]]);
      __builtin_prefetch(&window.text[window.extents[numbers[kPrefetchedRows]].offset]);
    }
    const auto [offset, size] = window.extents[numbers[0]];
    encoded_ = {window.text.data() + offset, size};
    return OkStatus();
  }
  if (id != computed_id_) {
    QR_ASSIGN_OR_RETURN(const rdf::Term* const term, context_->TermOf(id));
    computed_.clear();
    rdf::AppendTerm(&computed_, *term);
    computed_id_ = id;
  }
  encoded_ = computed_;
  return OkStatus();
}

// The loop ends, because the text of a single row always fits.
Status RowEncoder::MoveWindow(size_t column, size_t row) {
  const size_t bytes_max =
      std::min(context_->HasRoomFor(kTermBatchBytesMax) ? kTermBatchBytesMax : kScarceWindowBytes,
               context_->caches()->bytes_max()) /
      windows_.size();
  Window& window = windows_[column];
  window.first_row = row;
  while (true) {
    const size_t rows = std::min(window.rows_max, batch_->rows - row);
    const StatusOr<bool> fits =
        FillWindow(std::span(batch_->columns[column]).subspan(row, rows), bytes_max, &window);
    if (fits.value_or(false)) {
      if (window.text.size() < bytes_max / kWindowShrinkFactor)
        window.rows_max = std::max(window.rows_max, 2 * rows);
      return OkStatus();
    }
    window.numbers.clear();
    QR_RETURN_IF_ERROR(fits.status());
    window.rows_max = std::max<size_t>(1, rows / kWindowShrinkFactor);
  }
}

StatusOr<bool> RowEncoder::FillWindow(std::span<const TermId> ids, size_t bytes_max,
                                      Window* window) {
  distinct_.Reset(ids.size());
  window->numbers.resize(ids.size());
  uint32_t number = 0;
  for (size_t row = 0; row < ids.size(); ++row) {
    if ((row == 0 || ids[row] != ids[row - 1]) && HasTextInView(ids[row]) &&
        (window->has_dictionary_terms || !store::IsDictionaryId(ids[row])))
      number = distinct_.Add(ids[row]).first;
    window->numbers[row] = number;
  }
  const std::vector<uint32_t> order = OrderByNeighbours(distinct_.keys());
  std::vector<TermId> ordered(order.size());
  for (size_t i = 0; i < order.size(); ++i) ordered[i] = distinct_.keys()[order[i]];

  window->extents.resize(order.size());
  window->text.clear();
  store::EncodedTerms found;
  found.bytes_max = bytes_max;
  for (size_t done = 0; done < order.size();) {
    const size_t count = std::min(kLookedUpTermsMax, order.size() - done);
    QR_RETURN_IF_ERROR(context_->view().LookupAll(std::span(ordered).subspan(done, count), &found));
    if (done == 0)
      window->text.reserve(std::min(bytes_max, order.size() * found.terms[0].size() * 5 / 4));
    for (const std::string_view term : found.terms) {
      if (window->text.size() > bytes_max) return false;
      window->extents[order[done++]] = {static_cast<uint32_t>(window->text.size()),
                                        static_cast<uint32_t>(term.size())};
      window->text += term;
    }
  }
  return true;
}

}  // namespace quadraft::sparql
