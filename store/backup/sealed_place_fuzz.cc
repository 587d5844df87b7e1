// Takes any bytes as a piece, a note and a key of a sealed place. It tries them as they are, with a
// valid fingerprint or checksum, and as a mask over a sound object. The reader must return the
// original content or an error, and must never blame the master key for a damaged piece or note.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/hash.h"
#include "store/backup/place_testing.h"
#include "store/backup/record.h"

namespace quadraft::store {
namespace {

constexpr size_t kFingerprintAt = 24, kFingerprintBytes = 16;
constexpr char kFuzzedPiece[] = "000001/00000000.piece", kFuzzedNote[] = "000001/end.json",
               kFuzzedKey[] = "000001/key";

std::string Masked(std::string sound, std::string_view mask) {
  for (size_t i = 0; i < sound.size() && i < mask.size(); ++i)
    sound[i] = static_cast<char>(sound[i] ^ mask[i]);
  return sound;
}

std::string WithFingerprint(std::string object) {
  if (object.size() < kFingerprintAt + kFingerprintBytes) return object;
  Hash128 sum = Fingerprint(object.substr(0, kFingerprintAt));
  sum.Add(Fingerprint(object.substr(kFingerprintAt + kFingerprintBytes)));
  std::string bytes;
  PutFixed(&bytes, sum.high);
  PutFixed(&bytes, sum.low);
  return object.replace(kFingerprintAt, kFingerprintBytes, bytes);
}

std::string WithChecksum(std::string key) {
  PutFixed<uint32_t>(&key, Crc32c(key));
  return key;
}

void CheckReplacement(PlaceBed& bed, const std::string& name, std::string bytes) {
  std::swap(bed.objects[name], bytes);
  const Status read = PlaceBed::ReadAll(*bed.Open("first"));
  QR_CHECK(!absl::IsInternal(read));
  if (name != kFuzzedKey && bed.objects[name] != bytes)
    QR_CHECK(absl::IsDataLoss(read) || absl::IsUnimplemented(read));
  DecodeBackupPiece(bed.objects[name], 0).IgnoreError();
  bed.objects[name] = bytes;
}

void CheckSealedPlace(const std::string& input) {
  PlaceBed bed;
  const auto place = bed.Open("first");
  QR_CHECK(PlaceBed::Add(*place, kFuzzedPiece).ok() && PlaceBed::Add(*place, kFuzzedNote).ok());
  for (const char* const name : {kFuzzedPiece, kFuzzedNote, kFuzzedKey}) {
    CheckReplacement(bed, name, input);
    CheckReplacement(bed, name, Masked(bed.objects[name], input));
  }
  const std::string piece = bed.objects[kFuzzedPiece], key = bed.objects[kFuzzedKey];
  CheckReplacement(bed, kFuzzedPiece, WithFingerprint(Masked(piece, input)));
  const std::string forged = WithFingerprint(piece.substr(0, kFingerprintAt) + input);
  CheckReplacement(bed, kFuzzedPiece, forged);
  CheckReplacement(bed, kFuzzedNote,
                   StrCat(R"({"format": 2, "sealed": ")", HexEncode(forged), "\"}\n"));
  CheckReplacement(bed, kFuzzedKey, WithChecksum(Masked(key.substr(0, key.size() - 4), input)));
  CheckReplacement(bed, kFuzzedKey, WithChecksum(key.substr(0, 13) + input));
  for (const char* const name : {"log/1.piece", "top.json"}) {
    QR_CHECK(keys::AtOnce(place->Put(name, input)).ok());
    QR_CHECK(keys::AtOnce(place->Get(name)).value() == input);
  }
}

}  // namespace
}  // namespace quadraft::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::store::CheckSealedPlace(std::string(reinterpret_cast<const char*>(data), size));
  return 0;
}
