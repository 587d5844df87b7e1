// What must hold for any bytes that say that they are a client's first message: what is handed on
// to GSSAPI lies within them and is Kerberos' own.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "net/login/spnego.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto offer = quadraft::net::ReadOffer(bytes);
  if (!offer.ok()) return 0;
  QR_CHECK(offer->token.data() >= bytes.data() &&
           offer->token.data() + offer->token.size() <= bytes.data() + size);
  QR_CHECK(offer->token.substr(0, 32).find("\x2a\x86\x48\x86\xf7\x12\x01\x02\x02") !=
           offer->token.npos);
  const std::string answer = quadraft::net::WriteAnswer(*offer, "reply");
  QR_CHECK(offer->mechanism.empty() ? answer == "reply"
                                    : answer[0] == '\xa1' && answer.ends_with("reply"));
  return 0;
}
