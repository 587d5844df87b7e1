// The bytes of a sealed file (store/FORMAT.md, "Sealed files"). These functions are pure.
//
//   file   := header header frame*          each header fills a sector
//   header := magic version key-id salt CRC
//   frame  := offset(6) length(2) nonce(12) ciphertext(1..4096) tag(16)
//
// The header says everything that is needed to read the file, so there is no registry of files.
#ifndef QUADRAFT_STORE_SEAL_FORMAT_H_
#define QUADRAFT_STORE_SEAL_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/crypto/aead.h"

namespace quadraft::seal {

// The id of a data key is a random number, and never kNoKey.
using KeyId = uint64_t;
inline constexpr KeyId kNoKey = 0;
// Returns 16 hexadecimal digits.
std::string KeyIdText(KeyId id);

inline constexpr uint32_t kFileVersion = 1;
inline constexpr size_t kSaltBytes = 32;
inline constexpr size_t kHeaderSectorBytes = 512;
inline constexpr size_t kHeadersBytes = 2 * kHeaderSectorBytes;

// No frame crosses a multiple of this offset in the plain file.
inline constexpr size_t kFrameBytes = 4096;
inline constexpr size_t kFramePlaceBytes = 8;
inline constexpr size_t kFrameOverheadBytes = kFramePlaceBytes + crypto::kBoxOverheadBytes;
inline constexpr size_t kStoredFrameBytesMax = kFrameBytes + kFrameOverheadBytes;
inline constexpr uint64_t kFileBytesMax = uint64_t{1} << 48;

struct FileHeader {
  uint32_t version = kFileVersion;
  KeyId key = kNoKey;
  std::string salt;
  friend bool operator==(const FileHeader&, const FileHeader&) = default;
};

// Returns both sectors.
std::string EncodeHeaders(const FileHeader& header);
// Returns nothing unless `sector` begins with a header whose checksum is right. It may be of a
// newer version.
std::optional<FileHeader> ParseHeader(std::string_view sector);

std::shared_ptr<const crypto::Aead> FileCipher(const crypto::Key& data_key, std::string_view salt);

// A range of the plain file.
struct Frame {
  uint64_t offset = 0;
  uint64_t length = 0;
  uint64_t end() const { return offset + length; }
  uint64_t stored_bytes() const { return length + kFrameOverheadBytes; }
};

// Returns the number of frames into which one append of `length` bytes at `offset` is divided.
uint64_t FrameCount(uint64_t offset, uint64_t length);

// Appends the frames of `plain`, which begins at `offset`. `nonces` has one for each frame.
void SealFrames(const crypto::Aead& cipher, uint64_t offset, std::string_view plain,
                std::string_view nonces, std::string* out);

// Returns the range that `stored` claims to begin with, if that is a possible frame and `stored`
// holds all of it. Nothing is authenticated yet.
std::optional<Frame> ParseFrame(std::string_view stored);

// Appends the plain bytes to `out`, if `stored` begins with the authentic frame for that range.
bool OpenFrame(const crypto::Aead& cipher, const Frame& frame, std::string_view stored,
               std::string* out);

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_FORMAT_H_
