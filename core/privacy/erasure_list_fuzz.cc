// Any bytes are tried as an erasure list, as they are and with a correct checksum after them.
// Whatever is accepted must encode to the same bytes.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/privacy/erasure_list.h"

namespace quadraft::privacy {
namespace {

void CheckList(std::string_view text) {
  const StatusOr<ErasureList> list = DecodeErasureList(text);
  if (!list.ok()) {
    QR_CHECK(absl::IsDataLoss(list.status()) || absl::IsUnimplemented(list.status()));
    return;
  }
  QR_CHECK(EncodeErasureList(*list) == text);
  QR_CHECK(MissingErasures(*list, *list).empty());
  QR_CHECK(ErasedTerms(*list).empty() == list->empty());
}

}  // namespace
}  // namespace quadraft::privacy

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  quadraft::privacy::CheckList(input);
  quadraft::privacy::CheckList(
      quadraft::StrCat(input, "end ", quadraft::Fingerprint(input).ToHex(), "\n"));
  return 0;
}
