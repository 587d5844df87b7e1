#include "store/backup/place_keys.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace quadraft::store {
namespace {

// A writer looks this often for a key that other commands have not deleted meanwhile.
constexpr int kKeyLookupsMax = 4;

std::optional<StoredKey> NewestSoundKey(const PlaceKeys::Stored& stored) {
  for (auto it = stored.rbegin(); it != stored.rend(); ++it) {
    if (it->second.ok()) return *it->second;
  }
  return std::nullopt;
}

Status AsErrorOfCommand(const Status& status) {
  if (!absl::IsUnavailable(status)) return status;
  return FailedPrecondition("the provider of the backup key does not answer: ", Message(status));
}

Status CheckKeysShareOnePlace(const PlaceKeys::Stored& stored) {
  const std::optional<StoredKey> newest = NewestSoundKey(stored);
  for (const auto& [number, key] : stored) {
    if (!key.ok() || key->place == newest->place) continue;
    return FailedPrecondition(StoredKeyName(number), " and ", StoredKeyName(newest->number),
                              " come from different places; move the backups of the other place "
                              "into a folder of their own");
  }
  return OkStatus();
}

}  // namespace

Task<StatusOr<ObjectSizes>> PlaceKeys::Refresh() {
  const uint64_t serial = ++refreshes_begun_;
  QR_CO_ASSIGN_OR_RETURN(ObjectSizes names, co_await objects_.List());
  QR_CO_ASSIGN_OR_RETURN(Stored found, co_await Read(names));
  QR_CO_RETURN_IF_ERROR(CheckKeysShareOnePlace(found));
  if (found.empty()) {
    QR_CO_RETURN_IF_ERROR(co_await CheckPlaceWithoutKeys(names));
  } else {
    const std::optional<StoredKey> newest = NewestSoundKey(found);
    if (!newest) {
      co_return DataLoss(Message(found.rbegin()->second.status()),
                         "; the place has no other key, so put this one back from a copy, or take "
                         "a backup in a new place");
    }
    const auto sealer = co_await SealerOf(*newest);
    QR_CO_RETURN_IF_ERROR(sealer.status());
  }
  if (serial > refresh_in_force_) {
    refresh_in_force_ = serial;
    stored_ = std::move(found);
    std::erase_if(sealers_, [this](const auto& row) { return !stored_.contains(row.first); });
  }
  has_listed_ = true;
  co_return names;
}

Task<StatusOr<PlaceKeys::Stored>> PlaceKeys::Read(const ObjectSizes& names) {
  Stored found;
  for (const auto& [name, size] : names) {
    if (!IsStoredKeyName(name)) continue;
    const uint64_t number = BackupFolderOf(name).value_or(0);
    const StatusOr<std::string> bytes = co_await objects_.Get(name);
    if (!bytes.ok() && !absl::IsNotFound(bytes.status())) co_return bytes.status();
    // A key that is listed but cannot be read keeps its number, so that nothing overwrites it.
    StatusOr<StoredKey> key = DataLoss("the key cannot be read");
    if (bytes.ok()) key = DecodeStoredKey(*bytes, number);
    if (!key.ok()) key = Annotate(key.status(), name);
    if (absl::IsUnimplemented(key.status())) co_return key.status();
    found.emplace(number, std::move(key));
  }
  co_return found;
}

Task<Status> PlaceKeys::CheckPlaceWithoutKeys(const ObjectSizes& names) {
  for (const auto& [name, size] : names) {
    // Other files, such as a lock or an operator's note, say nothing about the place.
    if (!name.ends_with(".piece") && !name.ends_with(".json") && !name.ends_with(".list")) continue;
    QR_CO_ASSIGN_OR_RETURN(const std::string head,
                           co_await objects_.GetHead(name, kSealedHeadBytes));
    if (const std::optional<uint64_t> number = SealingKeyNumber(head)) {
      co_return DataLoss(name, " is sealed under ", StoredKeyName(*number),
                         ", which is missing; put it back from a copy, or take a backup in a new "
                         "place");
    }
    co_return InvalidArgument("the place is not sealed, as ", name,
                              " shows; leave out --backup-key to use it, or name an empty place "
                              "for sealed backups");
  }
  co_return OkStatus();
}

Task<StatusOr<crypto::Key>> PlaceKeys::Unwrap(StoredKey key) {
  keys::KeyProvider* first = providers_.current.get();
  keys::KeyProvider* second = providers_.old.get();
  if (second != nullptr && second->Name() == key.wrapped.master) std::swap(first, second);
  StatusOr<crypto::Key> plain = co_await keys::UnwrapKey(env_, *first, key.wrapped);
  if (!plain.ok() && second != nullptr) {
    StatusOr<crypto::Key> other = co_await keys::UnwrapKey(env_, *second, key.wrapped);
    // The key is wrong only if both providers say so.
    if (!keys::IsWrongKey(other.status()) && (other.ok() || keys::IsWrongKey(plain.status())))
      plain = std::move(other);
  }
  if (plain.ok()) co_return plain;
  co_return Annotate(AsErrorOfCommand(plain.status()), StoredKeyName(key.number));
}

Task<StatusOr<keys::WrappedKey>> PlaceKeys::Wrap(crypto::Key key) {
  StatusOr<keys::WrappedKey> wrapped = co_await keys::WrapKey(env_, *providers_.current, key);
  if (wrapped.ok()) co_return wrapped;
  co_return AsErrorOfCommand(wrapped.status());
}

Task<StatusOr<std::shared_ptr<const ObjectSealer>>> PlaceKeys::SealerOf(StoredKey key) {
  const auto known = sealers_.find(key.number);
  if (known != sealers_.end() && known->second.first == key.wrapped.check)
    co_return known->second.second;
  QR_CO_ASSIGN_OR_RETURN(const crypto::Key plain, co_await Unwrap(key));
  const auto sealer = std::make_shared<const ObjectSealer>(key.place, key.number, plain);
  sealers_[key.number] = {key.wrapped.check, sealer};
  co_return sealer;
}

Task<StatusOr<bool>> PlaceKeys::IsStillStored(StoredKey key) {
  const StatusOr<std::string> bytes = co_await objects_.Get(StoredKeyName(key.number));
  if (absl::IsNotFound(bytes.status())) co_return false;
  QR_CO_RETURN_IF_ERROR(bytes.status());
  const StatusOr<StoredKey> present = DecodeStoredKey(*bytes, key.number);
  co_return present.ok() && present->wrapped.check == key.wrapped.check;
}

Task<StatusOr<StoredKey>> PlaceKeys::KeyForWriting() {
  for (int lookups = 0; lookups < kKeyLookupsMax; ++lookups) {
    if (!stored_.empty() && stored_.rbegin()->second.ok()) {
      const StoredKey newest = *stored_.rbegin()->second;
      QR_CO_ASSIGN_OR_RETURN(const bool is_stored, co_await IsStillStored(newest));
      if (is_stored) co_return newest;
    }
    QR_CO_RETURN_IF_ERROR(co_await Begin(1));
  }
  co_return FailedPrecondition(
      "the newest key of the place keeps changing, or the store does not list all that it has");
}

Task<Status> PlaceKeys::Begin(uint64_t number) {
  StatusOr<ObjectSizes> names = co_await Refresh();
  QR_CO_RETURN_IF_ERROR(names.status());
  if (!stored_.empty()) {
    const uint64_t highest = stored_.rbegin()->first;
    if (highest >= number && stored_.rbegin()->second.ok()) co_return OkStatus();
    number = std::max(number, highest + 1);
  }
  StoredKey key{.number = number, .place = env_.Secret(kPlaceIdBytes), .wrapped = {}};
  if (const std::optional<StoredKey> newest = NewestSoundKey(stored_)) {
    // The cache does not count here, because `backup rekey` may have changed the master key.
    const StatusOr<crypto::Key> plain = co_await Unwrap(*newest);
    QR_CO_RETURN_IF_ERROR(plain.status());
    key.place = newest->place;
  }
  const crypto::Key plain = crypto::Key::FromSecret(env_.Secret(crypto::kKeyBytes));
  QR_CO_ASSIGN_OR_RETURN(key.wrapped, co_await Wrap(plain));
  const Status stored = co_await objects_.PutNew(StoredKeyName(number), EncodeStoredKey(key));
  // Another writer may have begun this key, which then serves both.
  if (!stored.ok() && !absl::IsAlreadyExists(stored)) co_return stored;
  names = co_await Refresh();
  co_return names.status();
}

Task<StatusOr<uint64_t>> PlaceKeys::Rewrap() {
  const StatusOr<ObjectSizes> names = co_await Refresh();
  QR_CO_RETURN_IF_ERROR(names.status());
  const Stored found = stored_;
  std::vector<StoredKey> rewrapped;
  Status damage;
  for (const auto& [number, key] : found) {
    damage.Update(key.status());
    if (!key.ok()) continue;
    QR_CO_ASSIGN_OR_RETURN(const crypto::Key plain, co_await Unwrap(*key));
    QR_CO_ASSIGN_OR_RETURN(keys::WrappedKey wrapped, co_await Wrap(plain));
    rewrapped.push_back({number, key->place, std::move(wrapped)});
  }
  for (const StoredKey& key : rewrapped)
    QR_CO_RETURN_IF_ERROR(co_await objects_.Put(StoredKeyName(key.number), EncodeStoredKey(key)));
  if (!damage.ok()) co_return Annotate(damage, "all keys were rewrapped but the damaged ones");
  co_return rewrapped.size();
}

}  // namespace quadraft::store
