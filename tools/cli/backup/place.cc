#include "tools/cli/backup/place.h"

#include <iostream>
#include <utility>

#include "absl/strings/str_join.h"
#include "tools/cli/common/world.h"
#include "tools/cli/keys/providers.h"

namespace quadraft::cli {
namespace {

StatusOr<std::shared_ptr<keys::KeyProvider>> ProviderOfFlag(std::string_view flag,
                                                            const std::string& text,
                                                            const std::string& place) {
  if (text.empty()) return std::shared_ptr<keys::KeyProvider>();
  auto provider = MakeKeyProvider(text, place);
  if (!provider.ok()) return Annotate(provider.status(), flag);
  return std::shared_ptr<keys::KeyProvider>(*std::move(provider));
}

}  // namespace

StatusOr<store::BackupKeys> BackupKeysOf(const BackupOptions& options) {
  store::BackupKeys keys;
  QR_ASSIGN_OR_RETURN(keys.current,
                      ProviderOfFlag("--backup-key", options.backup_key, options.place));
  QR_ASSIGN_OR_RETURN(keys.old,
                      ProviderOfFlag("--old-backup-key", options.old_backup_key, options.place));
  keys.allows_plain = options.plain;
  return keys;
}

StatusOr<std::unique_ptr<store::SealedPlace>> OpenPlace(Env& env, const std::string& place,
                                                        const store::BackupKeys& keys, bool make) {
  QR_ASSIGN_OR_RETURN(std::unique_ptr<BackupStore> objects, OpenBackupStore(env, place, make));
  return std::make_unique<store::SealedPlace>(env, std::move(objects), keys);
}

StatusOr<std::unique_ptr<store::SealedPlace>> OpenPlace(Env& env, const BackupOptions& options,
                                                        bool make) {
  QR_ASSIGN_OR_RETURN(const store::BackupKeys keys, BackupKeysOf(options));
  return OpenPlace(env, options.place, keys, make);
}

Task<int> RekeyPlace(Env& env, const BackupOptions& options) {
  if (options.backup_key.empty()) {
    Complain(InvalidArgument(
        "backup rekey: --backup-key names the new master key, and --old-backup-key the old one"));
    co_return 2;
  }
  const auto place = OpenPlace(env, options, /*make=*/false);
  if (!place.ok()) co_return Complain(place.status()), 2;
  // A backup that is under way could add a key under the old master key.
  const StatusOr<std::shared_ptr<void>> lock = (*place)->Lock();
  if (!lock.ok()) co_return Complain(lock.status());
  const StatusOr<uint64_t> count = co_await (*place)->Rekey();
  if (!count.ok()) co_return ComplainOfRead(count.status());
  if (*count == 0) co_return Complain(NotFound(options.place, " has no sealed backup"));
  const StatusOr<store::ObjectSizes> listed = co_await (*place)->List();
  if (!listed.ok()) co_return ComplainOfRead(listed.status());
  std::cout << "Rewrapped " << *count << (*count == 1 ? " key" : " keys") << ". The place needs "
            << absl::StrJoin((*place)->MasterKeyNames(), " and ") << " now.\n";
  if (!options.old_backup_key.empty()) {
    std::cout << "Restart a running `backup schedule` with the new key. Earlier copies of the "
                 "place still need the old one.\n";
  }
  co_return 0;
}

}  // namespace quadraft::cli
