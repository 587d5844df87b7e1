#include "store/seal/keyring.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/env/replace_file.h"
#include "store/seal/frame_index.h"

namespace quadraft::seal {
namespace {

constexpr std::string_view kKeyringMagic = "QRKEYRNG";
constexpr uint32_t kKeyringVersion = 1;
constexpr size_t kDataKeyBytes = 8 + 8 + crypto::kKeyBytes;

bool GetDataKey(std::string_view* in, DataKey* key) {
  if (!GetFixed(in, &key->id) || key->id == kNoKey || !GetFixed(in, &key->created_s) ||
      in->size() < crypto::kKeyBytes) {
    return false;
  }
  key->key = *crypto::Key::FromBytes(in->substr(0, crypto::kKeyBytes));
  in->remove_prefix(crypto::kKeyBytes);
  return true;
}

bool ParseContent(std::string_view in, Keyring* keyring) {
  std::string_view former;
  uint64_t count = 0;
  if (!GetFixed(&in, &keyring->rotation) || !GetLengthPrefixed(&in, &former) ||
      !GetVarint(&in, &count) || count == 0 || count > kDataKeysMax) {
    return false;
  }
  keyring->former_master = former;
  keyring->data_keys.resize(count);
  for (DataKey& key : keyring->data_keys) {
    if (!GetDataKey(&in, &key)) return false;
  }
  return in.empty();
}

StatusOr<LockedKeyring> ReadKeyringFile(Disk& disk, std::string_view path) {
  QR_ASSIGN_OR_RETURN(const auto file, disk.Open(path, OpenMode::kRead));
  const size_t length = std::min<uint64_t>(file->size(), kKeyringBytesMax);
  QR_ASSIGN_OR_RETURN(const std::string bytes, ReadTwice(*file, path, 0, length));
  return ParseKeyring(bytes);
}

}  // namespace

FileKeys Keyring::ForFiles() const {
  FileKeys keys;
  for (const DataKey& key : data_keys) keys.known.emplace(key.id, key.key);
  keys.current = phase == Phase::kUnsealing ? kNoKey : data_keys.back().id;
  keys.accepts_plain = phase != Phase::kSealed;
  return keys;
}

std::string EncodeKeyring(const Keyring& keyring, std::string_view nonce) {
  std::string bytes(kKeyringMagic), content;
  PutFixed<uint32_t>(&bytes, kKeyringVersion);
  PutFixed<uint64_t>(&bytes, keyring.generation);
  PutFixed<uint8_t>(&bytes, static_cast<uint8_t>(keyring.phase));
  PutLengthPrefixed(&bytes, keys::EncodeWrappedKey(keyring.wrapped));
  PutFixed<uint64_t>(&content, keyring.rotation);
  PutLengthPrefixed(&content, keyring.former_master);
  PutVarint(&content, keyring.data_keys.size());
  // A string that grows would leave keys behind in freed memory.
  content.reserve(content.size() + keyring.data_keys.size() * kDataKeyBytes);
  for (const DataKey& key : keyring.data_keys) {
    PutFixed<uint64_t>(&content, key.id);
    PutFixed<uint64_t>(&content, key.created_s);
    content.append(key.key.bytes());
  }
  const std::string box = crypto::Aead(keyring.ring_key).SealBox(nonce, content, bytes);
  crypto::Wipe(&content);
  bytes += box;
  PutFixed<uint32_t>(&bytes, Crc32c(bytes));
  return bytes;
}

StatusOr<LockedKeyring> ParseKeyring(std::string_view bytes) {
  if (bytes.size() < kKeyringMagic.size() + 8 || !bytes.starts_with(kKeyringMagic))
    return DataLoss("it is no keyring");
  const std::string_view checked = bytes.substr(0, bytes.size() - 4);
  if (Crc32c(checked) != LoadFixed<uint32_t>(bytes.data() + checked.size()))
    return DataLoss("its checksum is wrong");
  std::string_view in = checked.substr(kKeyringMagic.size()), wrapped;
  uint32_t version = 0;
  if (GetFixed(&in, &version) && version != kKeyringVersion) {
    return FailedPrecondition("the keyring has format ", version, ", and this program knows only ",
                              kKeyringVersion, ": start the newer program again");
  }
  LockedKeyring locked;
  uint8_t phase = 0;
  if (!GetFixed(&in, &locked.generation) || !GetFixed(&in, &phase) ||
      phase < static_cast<uint8_t>(Phase::kSealing) ||
      phase > static_cast<uint8_t>(Phase::kUnsealing) || !GetLengthPrefixed(&in, &wrapped)) {
    return DataLoss("it is malformed");
  }
  locked.phase = static_cast<Phase>(phase);
  QR_ASSIGN_OR_RETURN(locked.wrapped, keys::DecodeWrappedKey(wrapped));
  locked.prefix = checked.substr(0, checked.size() - in.size());
  locked.box = in;
  return locked;
}

StatusOr<Keyring> UnlockKeyring(const LockedKeyring& locked, const crypto::Key& ring_key) {
  std::optional<std::string> content = crypto::Aead(ring_key).OpenBox(locked.box, locked.prefix);
  if (!content) return DataLoss("it was altered");
  Keyring keyring;
  keyring.generation = locked.generation;
  keyring.phase = locked.phase;
  keyring.wrapped = locked.wrapped;
  keyring.ring_key = ring_key;
  const bool parsed = ParseContent(*content, &keyring);
  crypto::Wipe(&*content);
  if (!parsed) return DataLoss("its keys are malformed");
  return keyring;
}

bool HasKeyringFile(Disk& disk) {
  return std::ranges::any_of(kKeyringFiles,
                             [&](std::string_view path) { return disk.Exists(path); });
}

// Either copy is enough, because nothing depends on a keyring before both copies have it.
StatusOr<std::vector<LockedKeyring>> ReadKeyrings(Disk& disk) {
  std::vector<LockedKeyring> copies;
  std::string problems;
  Status disk_error;
  for (const std::string_view path : kKeyringFiles) {
    StatusOr<LockedKeyring> copy = ReadKeyringFile(disk, path);
    if (copy.ok()) {
      copies.push_back(*std::move(copy));
      continue;
    }
    if (absl::IsFailedPrecondition(copy.status())) return copy.status();
    const bool missing = absl::IsNotFound(copy.status());
    if (!missing && !absl::IsDataLoss(copy.status())) disk_error = copy.status();
    StrAppend(&problems, problems.empty() ? "" : "; ", "`", path,
              "`: ", missing ? "it is missing" : Message(copy.status()));
  }
  std::ranges::stable_sort(copies, std::greater<>(), &LockedKeyring::generation);
  if (!copies.empty()) return copies;
  QR_RETURN_IF_ERROR(disk_error);
  return FailedPrecondition(
      "the folder is encrypted, but both copies of its keyring are lost (", problems,
      "). Nothing was changed: put one of the two files back. Without it this folder cannot be "
      "read, so replace the node (`quadraft member replace`) or restore a backup");
}

Status WriteKeyring(Disk& disk, std::string_view bytes) {
  for (const std::string_view path : kKeyringFiles)
    QR_RETURN_IF_ERROR(ReplaceFile(disk, "", std::string(path), bytes).status());
  return OkStatus();
}

Status RemoveKeyring(Disk& disk) {
  for (const std::string_view path : kKeyringFiles) {
    for (const std::string& name : {StrCat(path, kCopySuffix), std::string(path)}) {
      if (disk.Exists(name)) QR_RETURN_IF_ERROR(disk.Remove(name));
    }
  }
  return disk.SyncDirectory("");
}

}  // namespace quadraft::seal
