#include "core/search/posting_table.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"

namespace quadraft::search {
namespace {

constexpr size_t kFirstSlots = 64;

std::string_view Piece(const std::string& all, const std::vector<size_t>& ends, size_t number) {
  const size_t begin = number == 0 ? 0 : ends[number - 1];
  return {all.data() + begin, ends[number] - begin};
}

// Returns a number that orders keys as their first eight bytes do.
uint64_t HeadOf(std::string_view key) {
  std::array<char, sizeof(uint64_t)> head{};
  key.copy(head.data(), head.size());
  return LoadBigEndian64(head.data());
}

}  // namespace

std::string_view PostingTable::Builder::KeyAt(uint32_t number) const {
  return Piece(keys_, key_ends_, number);
}

uint32_t PostingTable::Builder::NumberOf(std::string_view key) {
  const auto find = [this](std::string_view wanted) {
    size_t slot = Fingerprint64(wanted) & (slots_.size() - 1);
    while (slots_[slot] != 0 && KeyAt(slots_[slot] - 1) != wanted)
      slot = (slot + 1) & (slots_.size() - 1);
    return &slots_[slot];
  };
  if (2 * key_ends_.size() >= slots_.size()) {
    slots_.assign(std::max(kFirstSlots, 2 * slots_.size()), 0);
    for (uint32_t number = 0; number < key_ends_.size(); ++number)
      *find(KeyAt(number)) = number + 1;
  }
  uint32_t* const slot = find(key);
  if (*slot == 0) {
    keys_.append(key);
    key_ends_.push_back(keys_.size());
    *slot = static_cast<uint32_t>(key_ends_.size());
  }
  return *slot - 1;
}

void PostingTable::Builder::Add(std::string_view key, TermId id, std::string_view payload) {
  QR_CHECK(payload.size() == payload_bytes_ && postings_.size() < UINT32_MAX);
  postings_.push_back({id, NumberOf(key), static_cast<uint32_t>(postings_.size())});
  payloads_.append(payload);
}

size_t PostingTable::Builder::bytes() const {
  return keys_.size() + payloads_.size() + key_ends_.size() * sizeof(size_t) +
         slots_.size() * sizeof(uint32_t) + postings_.size() * sizeof(Posting);
}

std::vector<uint32_t> PostingTable::Builder::SortedKeys() const {
  std::vector<std::pair<uint64_t, uint32_t>> heads(key_ends_.size());
  for (uint32_t key = 0; key < heads.size(); ++key) heads[key] = {HeadOf(KeyAt(key)), key};
  std::ranges::sort(heads, [this](const auto& a, const auto& b) {
    return a.first != b.first ? a.first < b.first : KeyAt(a.second) < KeyAt(b.second);
  });
  std::vector<uint32_t> sorted;
  sorted.reserve(heads.size());
  for (const auto& [head, key] : heads) sorted.push_back(key);
  return sorted;
}

// A counting sort by key keeps the order of arrival, in which the ids mostly ascend already.
std::unique_ptr<PostingTable> PostingTable::Builder::Finish() && {
  const std::vector<uint32_t> order = SortedKeys();
  std::vector<size_t> next(order.size(), 0);
  for (const Posting& posting : postings_) ++next[posting.key];
  size_t start = 0;
  for (const uint32_t key : order) start += std::exchange(next[key], start);
  std::vector<Posting> sorted(postings_.size());
  for (const Posting& posting : postings_) sorted[next[posting.key]++] = posting;
  postings_ = {};

  auto table = std::make_unique<PostingTable>(payload_bytes_);
  table->ids_.reserve(sorted.size());
  table->payloads_.reserve(payloads_.size());
  size_t begin = 0;
  for (const uint32_t key : order) {
    const std::span<Posting> list(sorted.data() + begin, next[key] - begin);
    begin = next[key];
    if (!std::ranges::is_sorted(list, {}, &Posting::id))
      std::ranges::stable_sort(list, {}, &Posting::id);
    for (size_t i = 0; i < list.size(); ++i) {
      if (i > 0 && list[i].id == list[i - 1].id) continue;
      table->ids_.push_back(list[i].id);
      table->payloads_.append(payloads_.data() + list[i].number * payload_bytes_, payload_bytes_);
    }
    table->keys_.append(KeyAt(key));
    table->key_ends_.push_back(table->keys_.size());
    table->list_ends_.push_back(table->ids_.size());
  }
  return table;
}

void PostingTable::Append(const PostingList& list) {
  if (list.ids.empty()) return;
  if (key_ends_.empty() || KeyAt(key_count() - 1) != list.key) {
    keys_.append(list.key);
    key_ends_.push_back(keys_.size());
    list_ends_.emplace_back();
  }
  ids_.insert(ids_.end(), list.ids.begin(), list.ids.end());
  payloads_.append(list.payloads, list.ids.size() * payload_bytes_);
  list_ends_.back() = ids_.size();
}

size_t PostingTable::bytes() const {
  return keys_.size() + payloads_.size() + 2 * key_count() * sizeof(size_t) +
         ids_.size() * sizeof(TermId);
}

std::string_view PostingTable::KeyAt(size_t number) const {
  return Piece(keys_, key_ends_, number);
}

PostingList PostingTable::ListAt(size_t number) const {
  const size_t begin = number == 0 ? 0 : list_ends_[number - 1];
  return {.key = KeyAt(number),
          .ids = std::span(ids_).subspan(begin, list_ends_[number] - begin),
          .payloads = payloads_.data() + begin * payload_bytes_,
          .payload_bytes = payload_bytes_};
}

Status PostingTable::VisitSome(const KeyRange& range, KeyTest wanted, PostingVisitor visit) const {
  size_t first = 0;
  for (size_t end = key_count(); first < end;) {
    const size_t middle = std::midpoint(first, end);
    if (KeyAt(middle) < range.low) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  for (size_t number = first; number < key_count(); ++number) {
    const std::string_view key = KeyAt(number);
    if (range.high && key >= *range.high) break;
    if (wanted(key)) QR_RETURN_IF_ERROR(visit(ListAt(number)));
  }
  return OkStatus();
}

}  // namespace quadraft::search
