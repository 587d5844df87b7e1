// Any bytes, as a packed block of terms, are refused or decoded. Their lines also serve as terms,
// whose block must decode to them and must survive a changed byte.
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "store/dictionary/packed_terms.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace store = quadraft::store;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  store::TermBlock block;
  const auto check_any = [&block](std::string_view encoded) {
    const quadraft::Status decoded = store::DecodePackedTerms(encoded, &block);
    QR_CHECK(decoded.ok() ? !block.terms.empty() : absl::IsDataLoss(decoded));
  };
  check_any(bytes);

  std::vector<std::string_view> terms;
  for (size_t at = 0; at <= size && terms.size() < store::kPackedTermsPerBlock;) {
    terms.push_back(bytes.substr(at, bytes.find('\n', at) - at));
    at += terms.back().size() + 1;
  }
  std::string encoded = store::EncodePackedTerms(terms);
  QR_CHECK(store::DecodePackedTerms(encoded, &block).ok() && block.terms == terms);
  const quadraft::Hash128 drawn = quadraft::Fingerprint(bytes);
  encoded[drawn.low % encoded.size()] = static_cast<char>(drawn.high);
  check_any(encoded);
  return 0;
}
