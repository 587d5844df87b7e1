// No datagram may crash the reader of multicast DNS, and every answer to one must be well-formed.
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "tools/cli/discovery/mdns_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using quadraft::cli::MdnsMessage;
  const auto message = MdnsMessage::Parse({reinterpret_cast<const char*>(data), size});
  if (!message) return 0;
  QR_CHECK(message->questions.empty() || message->peers.empty());
  const quadraft::cli::MdnsInstance own{.label = "n1", .port = 7001, .texts = {"cluster=c"}};
  for (const bool legacy : {false, true}) {
    const std::string answer = MdnsAnswer(*message, own, legacy);
    QR_CHECK(answer.empty() || MdnsMessage::Parse(answer)->peers.size() == 1);
  }
  return 0;
}
