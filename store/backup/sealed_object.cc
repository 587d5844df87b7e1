#include "store/backup/sealed_object.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"

namespace quadraft::store {
namespace {

// The magic bytes of a piece, and the format of sealed objects.
constexpr std::string_view kSealedMagic = "QRBK\x03";
// The encryption, which is AES-256-GCM-SIV, and two bytes that are unused.
constexpr std::string_view kSealedCipher("\x01\0\0", 3);
constexpr size_t kKeyNumberOffset = 8, kObjectHeadBytes = 24, kBoxOffset = 40;

constexpr std::string_view kNoteOpening = R"({"format": 2, "sealed": ")", kNoteClosing = "\"}\n";
static_assert(kNoteOpening.size() + 2 * (kKeyNumberOffset + sizeof(uint64_t)) <= kSealedHeadBytes);
static_assert(kSealedHeadBytes <= kBoxOffset + crypto::kBoxOverheadBytes);

constexpr std::string_view kStoredKeyMagic = "QRKY";
constexpr uint8_t kStoredKeyFormat = 1;
constexpr size_t kFolderDigits = 6;

// Returns the bytes of lower-case hexadecimal digits, or an empty string for any other text.
std::string BytesOfDigits(std::string_view digits) {
  if (digits.size() % 2 != 0 || digits.find_first_not_of("0123456789abcdef") != digits.npos)
    return {};
  return absl::HexStringToBytes(Absl(digits));
}

Hash128 FingerprintOfSealed(std::string_view object) {
  Hash128 sum = Fingerprint(object.substr(0, kObjectHeadBytes));
  sum.Add(Fingerprint(object.substr(kBoxOffset)));
  return sum;
}

// Returns the binary object, which `buffer` holds if the stored one is a note.
StatusOr<std::string_view> CheckedObject(std::string_view stored, std::string* buffer) {
  if (stored.starts_with(kNoteOpening)) {
    stored.remove_prefix(kNoteOpening.size());
    if (!stored.ends_with(kNoteClosing)) return DataLoss("a sealed note is cut short");
    stored.remove_suffix(kNoteClosing.size());
    *buffer = BytesOfDigits(stored);
    stored = *buffer;
  }
  if (!stored.starts_with(kSealedMagic) || stored.size() < kBoxOffset + crypto::kBoxOverheadBytes)
    return DataLoss("a sealed object is damaged or cut short");
  const Hash128 sum{LoadFixed<uint64_t>(stored.data() + kObjectHeadBytes),
                    LoadFixed<uint64_t>(stored.data() + kObjectHeadBytes + sizeof(uint64_t))};
  if (FingerprintOfSealed(stored) != sum)
    return DataLoss("a sealed object is damaged: its fingerprint does not match");
  if (stored.substr(kSealedMagic.size(), kSealedCipher.size()) != kSealedCipher)
    return Unimplemented("a sealed object has an unknown encryption: a newer program wrote it");
  return stored;
}

}  // namespace

std::optional<uint64_t> SealingKeyNumber(std::string_view stored) {
  constexpr size_t kNeeded = kKeyNumberOffset + sizeof(uint64_t);
  const std::string head = stored.starts_with(kNoteOpening)
                               ? BytesOfDigits(stored.substr(kNoteOpening.size(), 2 * kNeeded))
                               : std::string(stored.substr(0, kNeeded));
  if (head.size() < kNeeded || !head.starts_with(kSealedMagic)) return std::nullopt;
  return LoadFixed<uint64_t>(head.data() + kKeyNumberOffset);
}

Status CheckSealedObject(std::string_view stored) {
  std::string buffer;
  return CheckedObject(stored, &buffer).status();
}

ObjectSealer::ObjectSealer(std::string place, uint64_t key_number, const crypto::Key& key)
    : place_(std::move(place)),
      key_number_(key_number),
      aead_(crypto::DeriveKey(key, "", "quadraft backup object 1")) {}

std::string ObjectSealer::AssociatedData(std::string_view head, std::string_view name) const {
  if (QR_MUTANT("piece-swapped")) return std::string(head);
  return StrCat(head, place_, name);
}

std::string ObjectSealer::Seal(std::string_view name, std::string_view content,
                               std::string_view nonce) const {
  std::string object = StrCat(kSealedMagic, kSealedCipher);
  object.reserve(kBoxOffset + content.size() + crypto::kBoxOverheadBytes);
  PutFixed<uint64_t>(&object, key_number_);
  PutFixed<uint64_t>(&object, content.size());
  const std::string associated = AssociatedData(object, name);
  object.resize(kBoxOffset);
  object += nonce;
  aead_.Seal(nonce, content, associated, &object);
  const Hash128 sum = FingerprintOfSealed(object);
  std::string fingerprint;
  PutFixed<uint64_t>(&fingerprint, sum.high);
  PutFixed<uint64_t>(&fingerprint, sum.low);
  object.replace(kObjectHeadBytes, fingerprint.size(), fingerprint);
  if (name.ends_with(".json")) return StrCat(kNoteOpening, HexEncode(object), kNoteClosing);
  return object;
}

StatusOr<std::string> ObjectSealer::Open(std::string_view name, std::string_view stored) const {
  std::string buffer;
  QR_ASSIGN_OR_RETURN(const std::string_view object, CheckedObject(stored, &buffer));
  std::optional<std::string> content = aead_.OpenBox(
      object.substr(kBoxOffset), AssociatedData(object.substr(0, kObjectHeadBytes), name));
  if (content) return *std::move(content);
  return DataLoss("a sealed object was altered, renamed or copied from another place");
}

std::string EncodeStoredKey(const StoredKey& key) {
  std::string bytes(kStoredKeyMagic);
  PutFixed<uint8_t>(&bytes, kStoredKeyFormat);
  PutFixed<uint64_t>(&bytes, key.number);
  StrAppend(&bytes, key.place, keys::EncodeWrappedKey(key.wrapped));
  PutFixed<uint32_t>(&bytes, Crc32c(bytes));
  return bytes;
}

StatusOr<StoredKey> DecodeStoredKey(std::string_view bytes, uint64_t number) {
  if (!bytes.starts_with(kStoredKeyMagic) || bytes.size() <= kStoredKeyMagic.size() + 4)
    return DataLoss("this is not the key of a backup");
  const auto checksum = LoadFixed<uint32_t>(bytes.data() + bytes.size() - 4);
  bytes.remove_suffix(4);
  if (Crc32c(bytes) != checksum) return DataLoss("the key is damaged: its checksum does not match");
  bytes.remove_prefix(kStoredKeyMagic.size());
  uint8_t format = 0;
  if (!GetFixed(&bytes, &format) || format != kStoredKeyFormat) {
    return Unimplemented("the key has format ", static_cast<int>(format),
                         ": a newer program wrote it");
  }
  StoredKey key;
  if (!GetFixed(&bytes, &key.number) || bytes.size() < kPlaceIdBytes)
    return DataLoss("the key is cut short");
  if (key.number != number) return DataLoss("this is key ", key.number, ", and not ", number);
  key.place = bytes.substr(0, kPlaceIdBytes);
  QR_ASSIGN_OR_RETURN(key.wrapped, keys::DecodeWrappedKey(bytes.substr(kPlaceIdBytes)));
  return key;
}

std::string StoredKeyName(uint64_t number) {
  const std::string digits = StrCat(number);
  return StrCat(std::string(kFolderDigits - std::min(kFolderDigits, digits.size()), '0'), digits,
                "/key");
}

std::optional<uint64_t> BackupFolderOf(std::string_view name) {
  uint64_t number = 0;
  if (name.find_first_not_of("0123456789") != kFolderDigits || name[kFolderDigits] != '/' ||
      !absl::SimpleAtoi(Absl(name.substr(0, kFolderDigits)), &number))
    return std::nullopt;
  return number;
}

bool IsStoredKeyName(std::string_view name) {
  const std::optional<uint64_t> number = BackupFolderOf(name);
  return number && name == StoredKeyName(*number);
}

}  // namespace quadraft::store
