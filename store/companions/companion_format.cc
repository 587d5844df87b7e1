#include "store/companions/companion_format.h"

#include <algorithm>
#include <array>
#include <numeric>

#include "core/base/bytes.h"
#include "core/search/companion.h"
#include "store/runs/bit_packing.h"

namespace quadraft::store {
namespace {

constexpr uint8_t kCompanionFormat = 1;
constexpr size_t kHeadKeyBytes = 1 + sizeof(SpaceId) + sizeof(RunId) + sizeof(uint64_t);
// A packed group of 128 numbers takes at least a byte, and each key of a page has three numbers.
constexpr size_t kKeysPerByteMax = 43;
constexpr int kBitsPerByte = 8;

std::string KeyOfKind(char kind, const CompanionName& name) {
  std::string key = RunPrefix(kind, name.run.space, name.run.run);
  PutBigEndian64(&key, name.serial);
  return key;
}

// Returns a number that orders keys as their first eight bytes do.
uint64_t LeadingWordOf(std::string_view key) {
  uint64_t word = 0;
  for (size_t i = 0; i < std::min(key.size(), sizeof(word)); ++i)
    word |= uint64_t{static_cast<uint8_t>(key[i])} << (kBitsPerByte * (sizeof(word) - 1 - i));
  return word;
}

bool GetPart(std::string_view* in, const CompanionHead& head, PartMeta* part) {
  uint64_t low = 0, high = 0;
  if (!GetFixed(in, &low) || !GetFixed(in, &high) || low > high) return false;
  part->low = TermId(low);
  part->high = TermId(high);
  for (uint32_t* const number :
       {&part->literals, &part->postings, &part->pages, &part->block_postings,
        &part->table_literals, &part->first_value}) {
    if (!GetFixed(in, number)) return false;
  }
  if (part->literals == 0 || part->pages == 0 || part->pages > part->postings ||
      part->block_postings == 0 || part->block_postings > kBlockPostingsMax ||
      part->table_literals > kTableLiteralsMax ||
      (part->table_literals > 0 && head.payload_bytes > kTablePayloadBytesMax)) {
    return false;
  }
  return uint64_t{part->first_value} + 2 + part->pages + part->blocks() <= head.values;
}

bool IsShared(uint8_t shared_planes, size_t plane) {
  return plane < kTablePayloadBytesMax && (shared_planes >> plane & 1) != 0;
}

// Cuts the numbers into ascending stretches, and packs their lengths, first numbers and gaps.
void PackStretches(std::span<const uint64_t> numbers, std::string* out) {
  std::vector<uint64_t> lengths, firsts, gaps;
  gaps.reserve(numbers.size());
  for (size_t i = 0; i < numbers.size(); ++i) {
    if (i > 0 && numbers[i] > numbers[i - 1]) {
      ++lengths.back();
      gaps.push_back(numbers[i] - numbers[i - 1] - 1);
    } else {
      lengths.push_back(0);
      firsts.push_back(numbers[i]);
    }
  }
  PutVarint(out, lengths.size());
  PackNumbers(lengths, out);
  PackNumbers(firsts, out);
  PackNumbers(gaps, out);
}

bool UnpackStretches(std::string_view* in, std::span<uint64_t> numbers) {
  uint64_t count = 0;
  if (!GetVarint(in, &count) || count > numbers.size()) return false;
  std::vector<uint64_t> lengths(count), firsts(count);
  // The gaps are unpacked behind the numbers that are made of them.
  size_t at = 0, gap = count;
  if (!UnpackNumbers(in, lengths) || !UnpackNumbers(in, firsts) ||
      !UnpackNumbers(in, numbers.subspan(gap))) {
    return false;
  }
  for (size_t stretch = 0; stretch < count; ++stretch) {
    if (lengths[stretch] > numbers.size() - gap) return false;
    uint64_t number = numbers[at++] = firsts[stretch];
    for (uint64_t left = lengths[stretch]; left > 0; --left)
      numbers[at++] = number += numbers[gap++] + 1;
  }
  return at == numbers.size();
}

bool UnpackPlanes(std::string_view* in, std::span<const uint64_t> ranks, size_t payload_bytes,
                  const LiteralTable* table, std::string* payloads) {
  payloads->resize(ranks.size() * payload_bytes);
  std::vector<uint64_t> values(ranks.size());
  for (size_t plane = 0; plane < payload_bytes; ++plane) {
    if (table != nullptr && IsShared(table->shared_planes, plane)) {
      for (size_t i = 0; i < ranks.size(); ++i)
        values[i] = table->shared[ranks[i]] >> (kBitsPerByte * plane);
    } else if (!UnpackNumbers(in, values)) {
      return false;
    }
    char* const bytes = payloads->data() + plane;
    for (size_t i = 0; i < ranks.size(); ++i)
      bytes[i * payload_bytes] = static_cast<char>(values[i]);
  }
  return true;
}

}  // namespace

std::string CompanionHeadKey(const CompanionName& name) {
  return KeyOfKind(kCompanionHeadKind, name);
}

std::string CompanionValueKey(const CompanionName& name, uint32_t number) {
  std::string key = KeyOfKind(kCompanionValueKind, name);
  PutBigEndian32(&key, number);
  return key;
}

StatusOr<CompanionName> DecodeCompanionHeadKey(std::string_view key) {
  if (key.size() != kHeadKeyBytes) return DataLoss("state: malformed key of a companion");
  const char* const space = key.data() + 1;
  const char* const run = space + sizeof(SpaceId);
  return CompanionName{{LoadBigEndian32(space), LoadBigEndian32(run)},
                       LoadBigEndian64(run + sizeof(RunId))};
}

std::string EncodeCompanionHead(const CompanionHead& head) {
  std::string out = {static_cast<char>(kCompanionFormat), static_cast<char>(head.finished)};
  PutFixed(&out, head.values);
  PutFixed(&out, head.fingerprint.high);
  PutFixed(&out, head.fingerprint.low);
  PutFixed(&out, head.payload_bytes);
  PutFixed(&out, head.stored_bytes);
  PutFixed(&out, static_cast<uint32_t>(head.parts.size()));
  for (const PartMeta& part : head.parts) {
    PutFixed(&out, part.low.value());
    PutFixed(&out, part.high.value());
    for (const uint32_t number : {part.literals, part.postings, part.pages, part.block_postings,
                                  part.table_literals, part.first_value}) {
      PutFixed(&out, number);
    }
  }
  return out;
}

StatusOr<CompanionHead> DecodeCompanionHead(std::string_view bytes) {
  CompanionHead head;
  uint8_t format = 0, finished = 0;
  uint32_t parts = 0;
  bool sound = GetFixed(&bytes, &format) && format == kCompanionFormat &&
               GetFixed(&bytes, &finished) && finished <= 1 && GetFixed(&bytes, &head.values) &&
               GetFixed(&bytes, &head.fingerprint.high) &&
               GetFixed(&bytes, &head.fingerprint.low) && GetFixed(&bytes, &head.payload_bytes) &&
               head.payload_bytes <= kPayloadBytesMax && GetFixed(&bytes, &head.stored_bytes) &&
               GetFixed(&bytes, &parts);
  for (PartMeta part; sound && head.parts.size() < parts; head.parts.push_back(part))
    sound =
        GetPart(&bytes, head, &part) && (head.parts.empty() || head.parts.back().high < part.low);
  if (!sound || !bytes.empty()) return DataLoss("malformed head");
  head.finished = finished == 1;
  return head;
}

void KeyPage::Add(std::string_view key, uint32_t postings) {
  keys_.append(key);
  heads_.push_back(LeadingWordOf(key));
  starts_.push_back({static_cast<uint32_t>(keys_.size()), starts_.back().postings + postings});
}

size_t KeyPage::LowerBound(std::string_view wanted) const {
  const uint64_t head = LeadingWordOf(wanted);
  size_t first = 0;
  for (size_t end = size(); first < end;) {
    const size_t middle = std::midpoint(first, end);
    if (heads_[middle] != head ? heads_[middle] < head : key(middle) < wanted) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return first;
}

size_t KeyPage::bytes() const {
  return keys_.capacity() + size() * (sizeof(uint64_t) + sizeof(Start));
}

std::string KeyPage::Encode() const {
  std::vector<uint64_t> kept(size()), added(size()), postings(size());
  std::string out, suffixes;
  std::string_view previous;
  for (size_t i = 0; i < size(); previous = key(i++)) {
    kept[i] = static_cast<size_t>(std::ranges::mismatch(previous, key(i)).in1 - previous.begin());
    added[i] = key(i).size() - kept[i];
    postings[i] = PostingsBefore(i + 1) - PostingsBefore(i) - 1;
    suffixes.append(key(i).substr(kept[i]));
  }
  PutVarint(&out, size());
  PackNumbers(kept, &out);
  PackNumbers(added, &out);
  PackNumbers(postings, &out);
  return out + suffixes;
}

StatusOr<KeyPage> KeyPage::Decode(std::string_view bytes) {
  const auto malformed = [] { return DataLoss("malformed page of keys"); };
  uint64_t count = 0;
  if (!GetVarint(&bytes, &count) || count == 0 || count > kKeysPerByteMax * bytes.size() ||
      count > UINT32_MAX / search::kKeyBytesMax) {
    return malformed();
  }
  std::vector<uint64_t> kept(count), added(count), postings(count);
  if (!UnpackNumbers(&bytes, kept) || !UnpackNumbers(&bytes, added) ||
      !UnpackNumbers(&bytes, postings)) {
    return malformed();
  }
  KeyPage page;
  page.heads_.reserve(count);
  page.starts_.reserve(count + 1);
  std::string key;
  for (size_t i = 0; i < count; ++i) {
    if (kept[i] > key.size() || added[i] > std::min(bytes.size(), search::kKeyBytesMax - kept[i]) ||
        postings[i] >= UINT32_MAX - page.PostingsBefore(i)) {
      return malformed();
    }
    const std::string_view suffix = bytes.substr(0, added[i]);
    if (i > 0 && suffix <= std::string_view(key).substr(kept[i])) return malformed();
    key.resize(kept[i]);
    page.Add(key.append(suffix), static_cast<uint32_t>(postings[i] + 1));
    bytes.remove_prefix(suffix.size());
  }
  if (!bytes.empty()) return malformed();
  return page;
}

std::string EncodeLiteralTable(const LiteralTable& table) {
  std::string out(1, static_cast<char>(table.shared_planes));
  std::vector<uint64_t> numbers(table.ids.size());
  std::ranges::transform(table.ids, numbers.begin(), &TermId::value);
  PackStretches(numbers, &out);
  for (size_t plane = 0; plane < kTablePayloadBytesMax; ++plane) {
    if (!IsShared(table.shared_planes, plane)) continue;
    for (size_t i = 0; i < numbers.size(); ++i)
      numbers[i] = static_cast<uint8_t>(table.shared[i] >> (kBitsPerByte * plane));
    PackNumbers(numbers, &out);
  }
  return out;
}

StatusOr<LiteralTable> DecodeLiteralTable(std::string_view bytes, uint32_t literals) {
  LiteralTable table;
  std::vector<uint64_t> numbers(literals);
  bool sound = GetFixed(&bytes, &table.shared_planes) && UnpackStretches(&bytes, numbers);
  table.ids = std::vector<TermId>(numbers.begin(), numbers.end());
  table.shared.resize(literals);
  for (size_t plane = 0; sound && plane < kTablePayloadBytesMax; ++plane) {
    if (!IsShared(table.shared_planes, plane)) continue;
    sound = UnpackNumbers(&bytes, numbers);
    for (size_t i = 0; i < literals; ++i)
      table.shared[i] |= uint64_t{static_cast<uint8_t>(numbers[i])} << (kBitsPerByte * plane);
  }
  if (!sound || !bytes.empty()) return DataLoss("malformed table of literals");
  return table;
}

std::string EncodePostingBlock(std::span<const uint64_t> numbers, std::string_view payloads,
                               uint8_t shared_planes) {
  std::string out;
  PackStretches(numbers, &out);
  const size_t payload_bytes = payloads.size() / numbers.size();
  if (payload_bytes > kPlanesMax) return out.append(payloads);
  std::vector<uint64_t> values(numbers.size());
  for (size_t plane = 0; plane < payload_bytes; ++plane) {
    if (IsShared(shared_planes, plane)) continue;
    for (size_t i = 0; i < values.size(); ++i)
      values[i] = static_cast<uint8_t>(payloads[i * payload_bytes + plane]);
    PackNumbers(values, &out);
  }
  return out;
}

StatusOr<PostingBlock> DecodePostingBlock(std::string_view bytes, uint32_t postings,
                                          uint32_t payload_bytes, const LiteralTable* table) {
  const auto malformed = [] { return DataLoss("malformed block of postings"); };
  std::vector<uint64_t> numbers(postings);
  if (!UnpackStretches(&bytes, numbers)) return malformed();
  PostingBlock block;
  block.ids = std::vector<TermId>(numbers.begin(), numbers.end());
  for (size_t i = 0; table != nullptr && i < postings; ++i) {
    if (numbers[i] >= table->ids.size()) return malformed();
    block.ids[i] = table->ids[numbers[i]];
  }
  if (payload_bytes > kPlanesMax) {
    if (bytes.size() != size_t{postings} * payload_bytes) return malformed();
    block.payloads = bytes;
  } else if (!UnpackPlanes(&bytes, numbers, payload_bytes, table, &block.payloads) ||
             !bytes.empty()) {
    return malformed();
  }
  return block;
}

}  // namespace quadraft::store
