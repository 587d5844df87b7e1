#include "store/dictionary/packed_terms.h"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::store {
namespace {

constexpr char kPlainTerms = 0, kCompressedTerms = 1;
constexpr int kTermsZstdLevel = 1;
// Zstandard spends at least three bytes on each 128 KiB, so no valid frame expands further.
constexpr uint64_t kExpansionMax = 48u << 10;

struct FreeZstdContext {
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

// A new context would cost as much as the block. No result depends on its earlier uses.
template <typename Context, Context* (*kCreate)()>
Context* ContextOfThisThread() {
  // lint: allow determinism: Offload workers read the dictionary, too
  thread_local const std::unique_ptr<Context, FreeZstdContext> context(kCreate());
  QR_CHECK(context != nullptr) << "no memory for Zstandard";
  return context.get();
}

std::string FrontCoded(std::span<const std::string_view> terms) {
  std::string out, suffixes;
  PutVarint(&out, terms.size());
  std::string_view last;
  for (const std::string_view term : terms) {
    const auto shared = static_cast<size_t>(std::ranges::mismatch(term, last).in1 - term.begin());
    PutVarint(&out, shared);
    PutVarint(&out, term.size() - shared);
    suffixes += term.substr(shared);
    if (!term.empty()) last = term;
  }
  return out += suffixes;
}

bool ReadFrontCoded(std::string_view in, TermBlock* block) {
  uint64_t count = 0;
  if (!GetVarint(&in, &count) || count == 0 || count > kPackedTermsPerBlock) return false;
  std::array<uint64_t, kPackedTermsPerBlock> shared{}, own{};
  uint64_t last_size = 0, all_own = 0, all = 0;
  for (size_t i = 0; i < count; ++i) {
    if (!GetVarint(&in, &shared[i]) || !GetVarint(&in, &own[i])) return false;
    if (shared[i] > last_size || own[i] > in.size()) return false;
    if (shared[i] + own[i] > 0) last_size = shared[i] + own[i];
    all_own += own[i];
    all += shared[i] + own[i];
  }
  if (all_own != in.size()) return false;
  block->bytes.resize(all);
  block->terms.clear();
  block->terms.reserve(count);
  char* at = block->bytes.data();
  const char* last = at;
  for (size_t i = 0; i < count; ++i) {
    const size_t size = shared[i] + own[i];
    std::memcpy(at, last, shared[i]);
    std::memcpy(at + shared[i], in.data(), own[i]);
    in.remove_prefix(own[i]);
    block->terms.emplace_back(at, size);
    if (size > 0 && (i == 0 || !QR_MUTANT("term-prefix-of-first"))) last = at;
    at += size;
  }
  return true;
}

// ComparableTerms has a count of one byte, one of these for each term, and the terms' suffixes.
struct ComparableSlot {
  // The offset at which the suffix ends. It begins where that of the previous slot ends.
  uint16_t end = 0;
  // The term shares so many bytes with that of the earlier slot `base`, which shares fewer.
  uint8_t shared = 0, base = 0;
};
// Neighbouring terms are often of different kinds, so a base is chosen among several.
constexpr size_t kTriedBasesMax = 4;
// A further base costs the comparison a cache miss, which must save at least so many bytes.
constexpr size_t kSharedGainMin = 4;

ComparableSlot SlotAt(const char* comparable, size_t slot) {
  ComparableSlot result;
  std::memcpy(&result, comparable + 1 + slot * sizeof(result), sizeof(result));
  return result;
}

std::string_view SuffixAt(const char* comparable, size_t slot) {
  const size_t count = static_cast<uint8_t>(comparable[0]);
  const size_t begin =
      slot == 0 ? 1 + count * sizeof(ComparableSlot) : SlotAt(comparable, slot - 1).end;
  return {comparable + begin, SlotAt(comparable, slot).end - begin};
}

uint8_t SharedBytes(std::string_view a, std::string_view b) {
  constexpr size_t kWord = sizeof(uint64_t);
  const size_t limit = std::min({a.size(), b.size(), size_t{UINT8_MAX}});
  size_t at = 0;
  while (at + kWord <= limit && std::memcmp(&a[at], &b[at], kWord) == 0) at += kWord;
  while (at < limit && a[at] == b[at]) ++at;
  return static_cast<uint8_t>(at);
}

ComparableSlot ChooseBase(std::span<const std::string_view> terms,
                          std::span<const ComparableSlot> earlier) {
  const size_t own = earlier.size();
  ComparableSlot slot;
  for (size_t base = own - std::min(own, kTriedBasesMax); base < own; ++base) {
    const uint8_t shared = SharedBytes(terms[own], terms[base]);
    if (shared > slot.shared) slot = {.shared = shared, .base = static_cast<uint8_t>(base)};
  }
  while (slot.shared > 0 && slot.shared < earlier[slot.base].shared + kSharedGainMin) {
    slot.shared = std::min(slot.shared, earlier[slot.base].shared);
    slot.base = earlier[slot.base].base;
  }
  return slot;
}

}  // namespace

ComparableTerms MakeComparable(std::span<const std::string_view> terms) {
  QR_CHECK(terms.size() <= kPackedTermsPerBlock) << terms.size();
  std::array<ComparableSlot, kPackedTermsPerBlock> slots;
  size_t size = 1 + terms.size() * sizeof(ComparableSlot);
  for (size_t i = 0; i < terms.size(); ++i) {
    slots[i] = ChooseBase(terms, std::span(slots).first(i));
    size += terms[i].size() - slots[i].shared;
    if (size > UINT16_MAX) return {};
    slots[i].end = static_cast<uint16_t>(size);
  }
  const auto bytes = std::make_shared<char[]>(size);
  bytes[0] = static_cast<char>(terms.size());
  std::memcpy(bytes.get() + 1, slots.data(), terms.size() * sizeof(ComparableSlot));
  for (size_t i = 0; i < terms.size(); ++i) {
    const std::string_view suffix = terms[i].substr(slots[i].shared);
    suffix.copy(bytes.get() + slots[i].end - suffix.size(), suffix.size());
  }
  return {bytes, size};
}

std::optional<bool> HasTermAt(const char* comparable, size_t slot, std::string_view term) {
  const size_t count = static_cast<uint8_t>(comparable[0]);
  if (slot >= count) return std::nullopt;
  for (bool whole = true; whole || !term.empty(); whole = false) {
    const ComparableSlot entry = SlotAt(comparable, slot);
    const std::string_view suffix = SuffixAt(comparable, slot);
    if (whole && term.size() != entry.shared + suffix.size()) return false;
    if (!suffix.starts_with(term.substr(entry.shared))) return false;
    term = term.substr(0, entry.shared);
    slot = entry.base;
  }
  return true;
}

std::string_view CachedTerms::At(size_t slot, std::string* scratch) const {
  if (decoded != nullptr) return decoded->terms[slot];
  const char* const block = comparable.get();
  scratch->resize(SlotAt(block, slot).shared + SuffixAt(block, slot).size());
  for (size_t missing = scratch->size(); missing > 0;) {
    const ComparableSlot entry = SlotAt(block, slot);
    SuffixAt(block, slot).copy(scratch->data() + entry.shared, missing - entry.shared);
    missing = entry.shared;
    slot = entry.base;
  }
  return *scratch;
}

// Most terms take their prefix from one of the first terms.
void CachedTerms::PrefetchSlot(size_t slot) const {
  constexpr size_t kUsualPrefixBytes = 40;
  const char* const slots = comparable.get() + 1;
  __builtin_prefetch(slots + slot * sizeof(ComparableSlot));
  __builtin_prefetch(slots + size() * sizeof(ComparableSlot));
  __builtin_prefetch(slots + size() * sizeof(ComparableSlot) + kUsualPrefixBytes);
}

void CachedTerms::PrefetchTerm(size_t slot) const {
  const std::string_view suffix = SuffixAt(comparable.get(), slot);
  __builtin_prefetch(suffix.data());
  __builtin_prefetch(suffix.data() + suffix.size());
  __builtin_prefetch(comparable.get() + 1 +
                     SlotAt(comparable.get(), slot).base * sizeof(ComparableSlot));
}

std::string EncodePackedTerms(std::span<const std::string_view> terms) {
  QR_CHECK(!terms.empty() && terms.size() <= kPackedTermsPerBlock) << terms.size();
  const std::string plain = FrontCoded(terms);
  std::string out(1 + ZSTD_compressBound(plain.size()), kCompressedTerms);
  const size_t size =
      ZSTD_compressCCtx(ContextOfThisThread<ZSTD_CCtx, ZSTD_createCCtx>(), out.data() + 1,
                        out.size() - 1, plain.data(), plain.size(), kTermsZstdLevel);
  if (ZSTD_isError(size) != 0 || size >= plain.size()) return kPlainTerms + plain;
  out.resize(1 + size);
  return out;
}

Status DecodePackedTerms(std::string_view bytes, TermBlock* block) {
  char form = 0;
  if (!GetFixed(&bytes, &form) || (form != kPlainTerms && form != kCompressedTerms))
    return DataLoss("block of terms: unknown form");
  std::string plain;
  if (form == kCompressedTerms) {
    // The two codes for an unknown and a malformed size are above every bound.
    const uint64_t size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
    if (size > bytes.size() * kExpansionMax) return DataLoss("block of terms: malformed size");
    plain.resize(size);
    if (ZSTD_decompressDCtx(ContextOfThisThread<ZSTD_DCtx, ZSTD_createDCtx>(), plain.data(),
                            plain.size(), bytes.data(), bytes.size()) != size) {
      return DataLoss("block of terms: it does not decompress");
    }
    bytes = plain;
  }
  return ReadFrontCoded(bytes, block) ? OkStatus() : DataLoss("block of terms: malformed");
}

}  // namespace quadraft::store
