// What must hold for any bytes that a client sends as a write set: no crash, and whatever is
// accepted is what the N-Quads reader makes of the same quads. The reverse must hold, too: whatever
// that reader accepts is accepted as a write set. Each input is tried as a body, and as N-Quads
// whose write set is tried intact and with single bytes changed.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/rdf/testing.h"
#include "core/txn/client_write_set.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {
namespace {

constexpr std::string_view kPrefix = "d7x";
constexpr uint64_t kChangedBytes = 4;

// Returns true if `body` was accepted.
bool CheckBody(const std::string& body) {
  const StatusOr<std::string> accepted = AcceptClientWriteSet(body, kPrefix);
  if (!accepted.ok()) {
    QR_CHECK(Message(accepted.status()).starts_with("write set")) << ToString(accepted.status());
    return false;
  }
  const StatusOr<WriteSet> sent = DecodeWriteSet(body);
  const StatusOr<WriteSet> stored = DecodeWriteSet(*accepted);
  QR_CHECK(sent.ok() && stored.ok() && stored->deletes.empty());
  const rdf::Parsed read = rdf::Parse(rdf::Write(sent->inserts), rdf::Syntax::kNQuads,
                                      {.blank_prefix = std::string(kPrefix)});
  QR_CHECK(read.status.ok()) << ToString(read.status);
  QR_CHECK(read.quads == stored->inserts) << "the reader makes other quads of them";
  const StatusOr<WriteSetParts> parts = ParseWriteSet(*accepted);
  const std::string canonical = EncodeWriteSet(*stored);
  const StatusOr<WriteSetParts> canonical_parts = ParseWriteSet(canonical);
  QR_CHECK(parts.ok() && canonical_parts.ok());
  QR_CHECK(std::ranges::is_permutation(parts->terms, canonical_parts->terms))
      << "a term has a second encoding";
  return true;
}

void CheckOne(std::string_view input) {
  CheckBody(std::string(input));
  const std::string body =
      EncodeWriteSet({.inserts = rdf::Parse(input, rdf::Syntax::kNQuads, {}).quads});
  QR_CHECK(CheckBody(body)) << "what the reader accepts was refused";
  for (uint64_t i = 0; i < kChangedBytes; ++i) {
    const uint64_t choice = Fingerprint64(input, i);
    std::string changed = body;
    changed[(choice >> 8) % changed.size()] = static_cast<char>(choice);
    CheckBody(changed);
  }
}

}  // namespace
}  // namespace quadraft::txn

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::txn::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
