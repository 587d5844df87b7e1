#include "store/seal/format.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"

namespace quadraft::seal {
namespace {

constexpr std::string_view kFileMagic = "QRSEALED";
constexpr size_t kCheckedHeaderBytes = kFileMagic.size() + 4 + 8 + kSaltBytes;
constexpr int kOffsetBits = 48;

uint64_t PlaceOf(const Frame& frame) { return frame.offset | frame.length << kOffsetBits; }

}  // namespace

std::string KeyIdText(KeyId id) {
  std::string bytes;
  PutBigEndian64(&bytes, id);
  return absl::BytesToHexString(bytes);
}

std::string EncodeHeaders(const FileHeader& header) {
  std::string sector(kFileMagic);
  PutFixed<uint32_t>(&sector, header.version);
  PutFixed<uint64_t>(&sector, header.key);
  sector += header.salt;
  PutFixed<uint32_t>(&sector, Crc32c(sector));
  sector.resize(kHeaderSectorBytes);
  return sector + sector;
}

std::optional<FileHeader> ParseHeader(std::string_view sector) {
  if (sector.size() < kCheckedHeaderBytes + 4 || !sector.starts_with(kFileMagic))
    return std::nullopt;
  const uint32_t crc = LoadFixed<uint32_t>(sector.data() + kCheckedHeaderBytes);
  if (Crc32c(sector.substr(0, kCheckedHeaderBytes)) != crc) return std::nullopt;
  const char* const fields = sector.data() + kFileMagic.size();
  return FileHeader{.version = LoadFixed<uint32_t>(fields),
                    .key = LoadFixed<uint64_t>(fields + 4),
                    .salt = std::string(fields + 12, kSaltBytes)};
}

std::shared_ptr<const crypto::Aead> FileCipher(const crypto::Key& data_key, std::string_view salt) {
  return std::make_shared<const crypto::Aead>(crypto::DeriveKey(data_key, salt, "quadraft file 1"));
}

uint64_t FrameCount(uint64_t offset, uint64_t length) {
  return length == 0 ? 0 : (offset + length - 1) / kFrameBytes - offset / kFrameBytes + 1;
}

void SealFrames(const crypto::Aead& cipher, uint64_t offset, std::string_view plain,
                std::string_view nonces, std::string* out) {
  out->reserve(out->size() + plain.size() + FrameCount(offset, plain.size()) * kFrameOverheadBytes);
  while (!plain.empty()) {
    const Frame frame{offset, std::min<uint64_t>(plain.size(), kFrameBytes - offset % kFrameBytes)};
    std::string place, nonce(nonces.substr(0, crypto::kNonceBytes));
    PutFixed<uint64_t>(&place, PlaceOf(frame));
    if (QR_MUTANT("nonce-is-offset")) {
      nonce.clear();
      PutFixed<uint64_t>(&nonce, offset);
      nonce.resize(crypto::kNonceBytes);
    }
    out->append(place).append(nonce);
    if (QR_MUTANT("frame-moved")) place.clear();
    cipher.Seal(nonce, plain.substr(0, frame.length), place, out);
    plain.remove_prefix(frame.length);
    nonces.remove_prefix(crypto::kNonceBytes);
    offset = frame.end();
  }
}

std::optional<Frame> ParseFrame(std::string_view stored) {
  if (stored.size() <= kFrameOverheadBytes) return std::nullopt;
  const uint64_t place = LoadFixed<uint64_t>(stored.data());
  const Frame frame{place % kFileBytesMax, place >> kOffsetBits};
  const bool possible =
      frame.length > 0 && frame.offset % kFrameBytes + frame.length <= kFrameBytes;
  if (!possible || frame.stored_bytes() > stored.size()) return std::nullopt;
  return frame;
}

bool OpenFrame(const crypto::Aead& cipher, const Frame& frame, std::string_view stored,
               std::string* out) {
  if (stored.size() < frame.stored_bytes() ||
      LoadFixed<uint64_t>(stored.data()) != PlaceOf(frame)) {
    return false;
  }
  const std::string_view place = stored.substr(0, QR_MUTANT("frame-moved") ? 0 : kFramePlaceBytes);
  return cipher.Open(
      stored.substr(kFramePlaceBytes, crypto::kNonceBytes),
      stored.substr(kFramePlaceBytes + crypto::kNonceBytes, frame.length + crypto::kTagBytes),
      place, out);
}

}  // namespace quadraft::seal
