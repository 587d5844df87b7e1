#include "store/index/value_index.h"

#include <algorithm>
#include <cstring>

#include "core/base/check.h"
#include "store/read/id_vectors.h"

namespace quadraft::store {
namespace {

// A KeyReader holds about so many bytes of terms, and checks for an interruption after as many.
constexpr size_t kKeyedTermBytesMax = 1u << 20;

// The input is at most ValueIndex::kRowsMax long, so the sort needs no interruption.
std::vector<uint32_t> AscendingOrderOf(std::span<const TermId> ids) {
  std::vector<uint32_t> order;
  OrderByIds(ids, &order, [] { return true; });
  return order;
}

// Returns the indexes of the reader's keys in ascending order of the keys. A radix sort orders the
// first eight bytes that the keys do not all share, and comparisons settle the ties.
std::vector<uint32_t> OrderOfKeys(const KeyReader& keys, size_t count) {
  if (count == 0) return {};
  std::string_view shared = keys.key(0);
  for (size_t i = 1; i < count && !shared.empty(); ++i)
    shared = {shared.begin(), std::ranges::mismatch(shared, keys.key(i)).in1};
  std::vector<TermId> heads(count);
  for (size_t i = 0; i < count; ++i) {
    const std::string_view rest = keys.key(i).substr(shared.size());
    uint64_t bytes = 0;
    std::memcpy(&bytes, rest.data(), std::min(rest.size(), sizeof(bytes)));
    heads[i] = TermId(__builtin_bswap64(bytes));
  }
  std::vector<uint32_t> order = AscendingOrderOf(heads);
  const auto below = [&keys](uint32_t a, uint32_t b) { return keys.key(a) < keys.key(b); };
  for (auto first = order.begin(); first != order.end();) {
    const auto end =
        std::find_if(first, order.end(), [&](uint32_t i) { return heads[i] != heads[*first]; });
    if (!std::is_sorted(first, end, below)) std::stable_sort(first, end, below);
    first = end;
  }
  return order;
}

}  // namespace

Status KeyReader::Read(std::span<const TermId> ids) {
  keys_.clear();
  offsets_.assign(1, 0);
  terms_.bytes_max = kKeyedTermBytesMax;
  rdf::TermView term;
  while (!ids.empty()) {
    if (range_->interrupted) QR_RETURN_IF_ERROR(range_->interrupted());
    QR_RETURN_IF_ERROR(dictionary_->LookupAll(ids, &terms_));
    for (const std::string_view encoded : terms_.terms) {
      QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
      range_->order->append_key(term, &keys_);
      offsets_.push_back(static_cast<uint32_t>(keys_.size()));
    }
    ids = ids.subspan(terms_.terms.size());
  }
  return OkStatus();
}

StatusOr<ValueIndex> ValueIndex::Build(std::span<const TermId> objects, KeyReader* keys) {
  QR_CHECK(objects.size() <= kRowsMax);
  // In the order of the ids, each term and each block of the dictionary is read once.
  const std::vector<uint32_t> by_id = AscendingOrderOf(objects);
  std::vector<TermId> distinct;
  std::vector<size_t> starts;
  for (size_t i = 0; i < by_id.size(); ++i) {
    const TermId id = objects[by_id[i]];
    if (id == (distinct.empty() ? kNoTerm : distinct.back())) continue;
    distinct.push_back(id);
    starts.push_back(i);
  }
  starts.push_back(by_id.size());
  QR_RETURN_IF_ERROR(keys->Read(distinct));

  ValueIndex index;
  index.rows_.reserve(starts.back() - starts.front());
  std::string_view previous;
  for (const uint32_t term : OrderOfKeys(*keys, distinct.size())) {
    if (index.terms_.empty() || keys->key(term) != previous) {
      previous = keys->key(term);
      index.terms_.push_back(distinct[term]);
      index.starts_.push_back(static_cast<uint16_t>(index.rows_.size()));
    }
    for (size_t i = starts[term]; i < starts[term + 1]; ++i)
      index.rows_.push_back(static_cast<uint16_t>(by_id[i]));
  }
  index.starts_.push_back(static_cast<uint16_t>(index.rows_.size()));
  index.terms_.shrink_to_fit();
  index.starts_.shrink_to_fit();
  return index;
}

// The two ends are tried first. They decide if the range is open on this side, and mostly if the
// values were written in ascending order, as timestamps often are.
StatusOr<size_t> ValueIndex::Search(Bound bound, size_t first, KeyReader* keys) const {
  size_t end = terms_.size();
  for (size_t step = 0; first < end; ++step) {
    size_t probe = (first + end) / 2;
    if (step < 2) probe = step == 0 ? first : end - 1;
    QR_RETURN_IF_ERROR(keys->Read({&terms_[probe], 1}));
    if (bound == Bound::kLow ? !keys->IsBelowRange(0) : keys->IsAboveRange(0)) {
      end = probe;
    } else {
      first = probe + 1;
    }
  }
  return first;
}

StatusOr<std::span<const uint16_t>> ValueIndex::RowsInRange(KeyReader* keys) const {
  QR_ASSIGN_OR_RETURN(const size_t first, Search(Bound::kLow, 0, keys));
  QR_ASSIGN_OR_RETURN(const size_t end, Search(Bound::kHigh, first, keys));
  return std::span(rows_).first(starts_[end]).subspan(starts_[first]);
}

size_t ValueIndex::bytes() const {
  return terms_.capacity() * sizeof(TermId) +
         (starts_.capacity() + rows_.capacity()) * sizeof(uint16_t);
}

}  // namespace quadraft::store
