#include "store/companions/part_writer.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace quadraft::store {
namespace {

// A search for one key decodes a whole block, which has about so many bytes then.
constexpr size_t kDecodedBlockBytes = 32u << 10;
// With fewer postings for each literal, a table would cost more than it saves.
constexpr size_t kTablePostingsPerLiteralMin = 3;

}  // namespace

CompanionPartWriter::CompanionPartWriter(std::unique_ptr<search::PostingTable> postings,
                                         const PartMeta& meta, size_t payload_bytes,
                                         const CompanionLimits& limits)
    : postings_(std::move(postings)),
      payload_bytes_(payload_bytes),
      page_keys_(std::max<size_t>(limits.page_keys, 1)),
      meta_(meta),
      next_value_(meta.first_value) {
  meta_.postings = static_cast<uint32_t>(postings_->postings());
  meta_.pages = static_cast<uint32_t>((postings_->key_count() + page_keys_ - 1) / page_keys_);
  const size_t fitting = kDecodedBlockBytes / (sizeof(TermId) + payload_bytes);
  meta_.block_postings = static_cast<uint32_t>(std::clamp<size_t>(
      std::min<size_t>(fitting, limits.block_postings_max), 1, kBlockPostingsMax));
  if (payload_bytes <= kTablePayloadBytesMax) MakeTable();
}

void CompanionPartWriter::MakeTable() {
  const size_t literals_max =
      std::min<size_t>(kTableLiteralsMax, meta_.postings / kTablePostingsPerLiteralMin);
  // These are the literals in the order of their first postings, with the payloads of those.
  std::vector<std::pair<TermId, uint64_t>> literals;
  uint64_t differing = 0;
  // Until the ranks are known, it has the indexes into `literals` plus one.
  ranks_ = NumbersOfIds(meta_.low, std::min<size_t>(meta_.literals, literals_max));
  for (size_t key = 0; key < postings_->key_count(); ++key) {
    const search::PostingList list = postings_->ListAt(key);
    for (size_t i = 0; i < list.ids.size(); ++i) {
      uint64_t payload = 0;
      std::memcpy(&payload, list.payload(i), payload_bytes_);
      uint32_t& known = ranks_.At(list.ids[i]);
      if (known == 0) {
        literals.emplace_back(list.ids[i], payload);
        known = static_cast<uint32_t>(literals.size());
      }
      differing |= literals[known - 1].second ^ payload;
      if (literals.size() <= literals_max) continue;
      ranks_ = {};
      return;
    }
  }
  for (size_t plane = 0; plane < payload_bytes_; ++plane, differing >>= 8) {
    if (static_cast<uint8_t>(differing) == 0) table_.shared_planes |= 1u << plane;
  }
  std::ranges::sort(literals);
  for (const auto& [id, payload] : literals) {
    ranks_.At(id) = static_cast<uint32_t>(table_.ids.size());
    table_.ids.push_back(id);
    table_.shared.push_back(payload);
  }
  meta_.table_literals = static_cast<uint32_t>(literals.size());
}

std::string CompanionPartWriter::NextValue() {
  const uint32_t number = next_value_++;
  if (number == meta_.first_value) return Directory();
  if (number == meta_.table_value())
    return meta_.table_literals == 0 ? std::string() : EncodeLiteralTable(table_);
  return number < meta_.BlockValue(0) ? Page(number - meta_.PageValue(0)) : NextBlock();
}

std::string CompanionPartWriter::Directory() const {
  KeyPage directory;
  for (size_t first = 0; first < postings_->key_count(); first += page_keys_) {
    size_t postings = 0;
    for (size_t key = first; key < std::min(first + page_keys_, postings_->key_count()); ++key)
      postings += postings_->ListAt(key).ids.size();
    directory.Add(postings_->ListAt(first).key, static_cast<uint32_t>(postings));
  }
  return directory.Encode();
}

std::string CompanionPartWriter::Page(uint32_t number) const {
  KeyPage page;
  const size_t first = number * page_keys_;
  for (size_t key = first; key < std::min(first + page_keys_, postings_->key_count()); ++key) {
    const search::PostingList list = postings_->ListAt(key);
    page.Add(list.key, static_cast<uint32_t>(list.ids.size()));
  }
  return page.Encode();
}

std::string CompanionPartWriter::NextBlock() {
  std::vector<uint64_t> numbers;
  numbers.reserve(meta_.block_postings);
  std::string payloads;
  while (numbers.size() < meta_.block_postings && next_key_ < postings_->key_count()) {
    const search::PostingList list = postings_->ListAt(next_key_);
    const size_t count =
        std::min(list.ids.size() - next_posting_, meta_.block_postings - numbers.size());
    for (const TermId id : list.ids.subspan(next_posting_, count))
      numbers.push_back(meta_.table_literals == 0 ? id.value() : ranks_.Get(id));
    payloads.append(list.payload(next_posting_), count * payload_bytes_);
    next_posting_ += count;
    if (next_posting_ < list.ids.size()) continue;
    ++next_key_;
    next_posting_ = 0;
  }
  return EncodePostingBlock(numbers, payloads, table_.shared_planes);
}

}  // namespace quadraft::store
