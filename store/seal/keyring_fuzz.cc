// Takes any bytes as a keyring's file, as its fields under a right checksum, and as the content of
// its box under the right key. The readers must refuse them, or return what encodes again.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "store/seal/keyring.h"

namespace quadraft::seal {
namespace {

void CheckKeyringFile(std::string_view bytes) {
  const StatusOr<LockedKeyring> locked = ParseKeyring(bytes);
  if (locked.ok()) {
    QR_CHECK(bytes.starts_with(locked->prefix + locked->box));
    QR_CHECK(absl::IsDataLoss(UnlockKeyring(*locked, crypto::Key()).status()));
  } else {
    QR_CHECK(absl::IsDataLoss(locked.status()) || absl::IsFailedPrecondition(locked.status()));
  }
}

void CheckKeyringContent(std::string_view content) {
  const std::string nonce(crypto::kNonceBytes, 'n');
  LockedKeyring locked;
  locked.wrapped.check = keys::KeyCheckValue(crypto::Key());
  locked.box = crypto::Aead(crypto::Key()).SealBox(nonce, content, "");
  const StatusOr<Keyring> keyring = UnlockKeyring(locked, crypto::Key());
  if (!keyring.ok()) {
    QR_CHECK(absl::IsDataLoss(keyring.status()));
    return;
  }
  const FileKeys keys = keyring->ForFiles();
  QR_CHECK(keys.current != kNoKey && keys.known.contains(keys.current));
  const std::string encoded = EncodeKeyring(*keyring, nonce);
  const Keyring again = UnlockKeyring(ParseKeyring(encoded).value(), crypto::Key()).value();
  QR_CHECK(EncodeKeyring(again, nonce) == encoded);
}

}  // namespace
}  // namespace quadraft::seal

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::seal::CheckKeyringFile(bytes);
  std::string checked(bytes);
  quadraft::PutFixed<uint32_t>(&checked, quadraft::Crc32c(bytes));
  quadraft::seal::CheckKeyringFile(checked);
  quadraft::seal::CheckKeyringContent(bytes);
  return 0;
}
