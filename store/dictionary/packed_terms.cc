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

}  // namespace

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
