// Any bytes, as any value of a companion, are refused or make sense. The same bytes also serve as
// postings, whose values must decode to them.
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/search/companion.h"
#include "store/companions/companion_format.h"

namespace quadraft::store {
namespace {

void CheckAnyHead(std::string_view bytes) {
  const StatusOr<CompanionName> name = DecodeCompanionHeadKey(bytes);
  if (name.ok()) QR_CHECK(CompanionHeadKey(*name).substr(1) == bytes.substr(1));
  const StatusOr<CompanionHead> head = DecodeCompanionHead(bytes);
  if (!head.ok()) return;
  QR_CHECK(EncodeCompanionHead(*head) == bytes);
  for (const PartMeta& part : head->parts) QR_CHECK(part.BlockValue(part.blocks()) <= head->values);
}

void CheckAnyPage(std::string_view bytes) {
  const StatusOr<KeyPage> page = KeyPage::Decode(bytes);
  if (!page.ok()) return;
  for (size_t i = 0; i < page->size(); ++i) {
    QR_CHECK(page->key(i).size() <= search::kKeyBytesMax && page->LowerBound(page->key(i)) == i);
    QR_CHECK(page->PostingsBefore(i) < page->PostingsBefore(i + 1));
  }
}

// The first bytes give the sizes that a head would.
void CheckAnyBlock(std::string_view bytes) {
  uint8_t postings = 0, payload_bytes = 0, literals = 0;
  std::string_view of_table;
  if (!GetFixed(&bytes, &postings) || !GetFixed(&bytes, &payload_bytes) ||
      !GetFixed(&bytes, &literals) || !GetLengthPrefixed(&bytes, &of_table)) {
    return;
  }
  const StatusOr<LiteralTable> table = DecodeLiteralTable(of_table, literals);
  const StatusOr<PostingBlock> block =
      DecodePostingBlock(bytes, postings, payload_bytes, table.ok() ? &*table : nullptr);
  if (!block.ok()) return;
  QR_CHECK(block->ids.size() == postings);
  QR_CHECK(block->payloads.size() == size_t{postings} * payload_bytes);
}

void CheckBlockRoundTrip(std::string_view bytes) {
  uint8_t payload_bytes = 0, tag = 0, value = 0;
  if (!GetFixed(&bytes, &payload_bytes)) return;
  payload_bytes %= 2 * kPlanesMax;
  std::vector<uint64_t> numbers;
  std::string payloads;
  while (GetFixed(&bytes, &tag) && GetFixed(&bytes, &value) && bytes.size() >= payload_bytes) {
    numbers.push_back(uint64_t{tag} << 56 | value);
    payloads.append(bytes.substr(0, payload_bytes));
  }
  if (numbers.empty()) return;
  const StatusOr<PostingBlock> block =
      DecodePostingBlock(EncodePostingBlock(numbers, payloads, /*shared_planes=*/0),
                         static_cast<uint32_t>(numbers.size()), payload_bytes, nullptr);
  QR_CHECK(block.ok() && block->payloads == payloads);
  QR_CHECK(std::ranges::equal(block->ids, numbers, {}, &TermId::value));
}

void CheckPageRoundTrip(std::string_view bytes) {
  std::set<std::string_view> keys;
  for (uint8_t size = 0; GetFixed(&bytes, &size);) keys.insert(bytes.substr(0, size));
  if (keys.empty()) return;
  KeyPage page;
  for (const std::string_view key : keys) page.Add(key, static_cast<uint32_t>(key.size() + 1));
  const StatusOr<KeyPage> decoded = KeyPage::Decode(page.Encode());
  QR_CHECK(decoded.ok() && decoded->size() == keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    QR_CHECK(decoded->key(i) == page.key(i) && decoded->LowerBound(page.key(i)) == i);
    QR_CHECK(decoded->PostingsBefore(i + 1) == page.PostingsBefore(i + 1));
  }
}

}  // namespace
}  // namespace quadraft::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::store::CheckAnyHead(bytes);
  quadraft::store::CheckAnyPage(bytes);
  quadraft::store::CheckAnyBlock(bytes);
  quadraft::store::CheckBlockRoundTrip(bytes);
  quadraft::store::CheckPageRoundTrip(bytes);
  return 0;
}
