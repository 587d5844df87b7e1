#include "store/backup/sealed_place.h"

#include <iterator>

#include "core/base/mutant.h"

namespace quadraft::store {
namespace {

// An object is written at most this often, because another command deletes its key each time.
constexpr int kSealingTriesMax = 3;

Protection ProtectionBy(const BackupKeys& providers) {
  if (providers.current != nullptr) return Protection::kSealed;
  return providers.allows_plain ? Protection::kPlainOnPurpose : Protection::kPlain;
}

bool SkipsSealing(std::string_view name) {
  return QR_MUTANT("archive-in-plain") && !BackupFolderOf(name);
}

// Returns the keys that are older than the one under which the oldest backup was begun.
PlaceKeys::Stored KeysWithoutBackups(const ObjectSizes& names, const PlaceKeys::Stored& stored) {
  for (const auto& [name, size] : names) {
    const std::optional<uint64_t> oldest = BackupFolderOf(name);
    if (!oldest || IsStoredKeyName(name)) continue;
    const auto later = stored.upper_bound(*oldest);
    if (later == stored.begin()) break;
    return PlaceKeys::Stored(stored.begin(), std::prev(later));
  }
  return {};
}

}  // namespace

SealedPlace::SealedPlace(Env& env, std::unique_ptr<ObjectStore> objects, BackupKeys providers)
    : env_(env), objects_(std::move(objects)), protection_(ProtectionBy(providers)) {
  if (protection_ == Protection::kSealed) keys_.emplace(env, *objects_, std::move(providers));
}

Task<StatusOr<ObjectSizes>> SealedPlace::List() {
  if (keys_) {
    QR_CO_ASSIGN_OR_RETURN(ObjectSizes names, co_await keys_->Refresh());
    std::erase_if(names, [](const auto& row) { return IsStoredKeyName(row.first); });
    co_return names;
  }
  QR_CO_ASSIGN_OR_RETURN(ObjectSizes names, co_await objects_->List());
  for (auto it = names.rbegin(); it != names.rend(); ++it) {
    if (IsStoredKeyName(it->first)) co_return co_await RefuseSealedPlace(it->first);
  }
  co_return names;
}

Task<Status> SealedPlace::RefuseSealedPlace(std::string key_name) {
  const StatusOr<std::string> bytes = co_await objects_->Get(key_name);
  const StatusOr<StoredKey> key =
      DecodeStoredKey(bytes.value_or(""), BackupFolderOf(key_name).value_or(0));
  co_return keys::WrongKey(StrCat("the place is sealed, so it needs --backup-key",
                                  key.ok() ? " with the master key " + key->wrapped.master : ""));
}

Task<StatusOr<std::string>> SealedPlace::Get(std::string name) {
  if (keys_ && !keys_->has_listed()) {
    const StatusOr<ObjectSizes> names = co_await keys_->Refresh();
    QR_CO_RETURN_IF_ERROR(names.status());
  }
  for (bool has_refreshed = false;; has_refreshed = true) {
    QR_CO_ASSIGN_OR_RETURN(std::string stored, co_await objects_->Get(name));
    const std::optional<uint64_t> number = SealingKeyNumber(stored);
    if (!number && (!keys_ || SkipsSealing(name))) co_return std::move(stored);
    if (!number) co_return DataLoss(name, " is damaged, or was put into a sealed place unsealed");
    if (keys_ && keys_->stored().contains(*number))
      co_return co_await Open(keys_->stored().at(*number), name, stored);
    // Damage may have changed the number, or made a plain piece look sealed.
    QR_CO_RETURN_IF_ERROR(Annotate(CheckSealedObject(stored), name));
    if (!keys_) co_return co_await RefuseSealedPlace(StoredKeyName(*number));
    if (has_refreshed)
      co_return DataLoss(name, " is sealed under ", StoredKeyName(*number), ", which is missing");
    // Another command may have begun the key, or sealed the object anew and deleted the key.
    const StatusOr<ObjectSizes> names = co_await keys_->Refresh();
    QR_CO_RETURN_IF_ERROR(names.status());
  }
}

Task<StatusOr<std::string>> SealedPlace::Open(StatusOr<StoredKey> key, const std::string& name,
                                              const std::string& stored) {
  if (!key.ok()) co_return Annotate(key.status(), name);
  QR_CO_ASSIGN_OR_RETURN(const auto sealer, co_await keys_->SealerOf(*key));
  StatusOr<std::string> content = sealer->Open(name, stored);
  if (!content.ok()) co_return Annotate(content.status(), name);
  co_return std::move(content);
}

Task<Status> SealedPlace::Write(std::string name, std::string bytes, bool only_new) {
  const auto put = [&](std::string stored) {
    return only_new ? objects_->PutNew(name, std::move(stored))
                    : objects_->Put(name, std::move(stored));
  };
  if (!keys_ || SkipsSealing(name)) co_return co_await put(std::move(bytes));
  for (int tries = 0; tries < kSealingTriesMax; ++tries) {
    QR_CO_ASSIGN_OR_RETURN(const StoredKey key, co_await keys_->KeyForWriting());
    QR_CO_ASSIGN_OR_RETURN(const auto sealer, co_await keys_->SealerOf(key));
    std::string stored = sealer->Seal(name, bytes, env_.Secret(crypto::kNonceBytes));
    QR_CO_RETURN_IF_ERROR(co_await put(std::move(stored)));
    // The object is stored, so an error of this look must not make the caller write it again.
    const StatusOr<bool> has_key = co_await keys_->IsStillStored(key);
    if (has_key.value_or(true)) co_return OkStatus();
    only_new = false;
  }
  co_return FailedPrecondition(name, ": other commands keep deleting the key that seals it");
}

Task<Status> SealedPlace::BeginFullBackup(uint64_t number) {
  if (!keys_) co_return OkStatus();
  co_return co_await keys_->Begin(number);
}

// Moves the objects that are not in `seen` from the `retiring` keys to the newest. If an object
// does not open, its key leaves `retiring`, because the operator may still repair one of the two.
Task<Status> SealedPlace::SealAnew(ObjectSizes* seen, PlaceKeys::Stored* retiring, Status* damage) {
  QR_CO_ASSIGN_OR_RETURN(const ObjectSizes names, co_await objects_->List());
  for (const auto& [name, size] : names) {
    const bool is_new = std::exchange((*seen)[name], size) != size;
    if (!is_new || size < kSealedHeadBytes || IsStoredKeyName(name)) continue;
    StatusOr<std::string> stored = co_await objects_->GetHead(name, kSealedHeadBytes);
    const auto is_retiring = [&] {
      return stored.ok() && retiring->contains(SealingKeyNumber(*stored).value_or(UINT64_MAX));
    };
    if (is_retiring()) stored = co_await objects_->GetHead(name, size);
    if (!stored.ok() && !absl::IsNotFound(stored.status())) co_return stored.status();
    if (!is_retiring()) continue;
    const uint64_t number = SealingKeyNumber(*stored).value_or(0);
    StatusOr<std::string> content = co_await Open(retiring->at(number), name, *stored);
    if (absl::IsDataLoss(content.status())) {
      damage->Update(Annotate(content.status(), StoredKeyName(number) + " is still needed"));
      retiring->erase(number);
      continue;
    }
    QR_CO_RETURN_IF_ERROR(content.status());
    QR_CO_RETURN_IF_ERROR(co_await Put(name, *std::move(content)));
  }
  co_return OkStatus();
}

Task<Status> SealedPlace::RemoveUnusedKeys() {
  if (!keys_) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const ObjectSizes names, co_await keys_->Refresh());
  PlaceKeys::Stored retiring = KeysWithoutBackups(names, keys_->stored());
  if (retiring.empty()) co_return OkStatus();
  Status damage;
  // The first pass is long, so a writer may add objects during it. The second one sees those before
  // the key is gone, and the third sees what came between the second and the deletion.
  ObjectSizes seen;
  QR_CO_RETURN_IF_ERROR(co_await SealAnew(&seen, &retiring, &damage));
  QR_CO_RETURN_IF_ERROR(co_await SealAnew(&seen, &retiring, &damage));
  for (const auto& [number, key] : retiring)
    QR_CO_RETURN_IF_ERROR(co_await objects_->RemoveDurably(StoredKeyName(number)));
  QR_CO_RETURN_IF_ERROR(co_await SealAnew(&seen, &retiring, &damage));
  co_return damage;
}

std::set<std::string> SealedPlace::MasterKeyNames() const {
  std::set<std::string> names;
  if (!keys_) return names;
  for (const auto& [number, key] : keys_->stored()) {
    if (key.ok()) names.insert(key->wrapped.master);
  }
  return names;
}

}  // namespace quadraft::store
