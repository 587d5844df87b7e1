// A place in memory for the tests of sealed backups. Several commands can open it at once.
//
//   PlaceBed bed;
//   const auto place = bed.Open("first");   // The name of a master key, or "" for none.
//   bed.AddBackup(*place, 1, /*full=*/true);
//   bed.objects["000001/00000000.piece"][50] ^= 1;
#ifndef QUADRAFT_STORE_BACKUP_PLACE_TESTING_H_
#define QUADRAFT_STORE_BACKUP_PLACE_TESTING_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/keys/memory_key_provider.h"
#include "core/keys/testing.h"
#include "store/backup/sealed_place.h"

namespace quadraft::store {

class PlaceBed {
 public:
  // Every object of AddBackup and Add has this text, followed by its name.
  static constexpr std::string_view kSecret = "the secret of ";

  std::unique_ptr<SealedPlace> Open(std::string_view master, std::string_view old_master = "") {
    BackupKeys keys;
    if (!master.empty()) keys.current = Provider(master);
    if (!old_master.empty()) keys.old = Provider(old_master);
    return std::make_unique<SealedPlace>(env, std::make_unique<Objects>(this), keys);
  }

  std::shared_ptr<keys::MemoryKeyProvider> Provider(std::string_view name) {
    std::shared_ptr<keys::MemoryKeyProvider>& provider = providers_[std::string(name)];
    if (provider == nullptr) provider = std::make_shared<keys::MemoryKeyProvider>(name);
    return provider;
  }

  static Status Add(ObjectStore& place, const std::string& name) {
    return keys::AtOnce(place.PutNew(name, StrCat(kSecret, name)));
  }

  // `number` has one digit.
  static Status AddBackup(ObjectStore& place, uint64_t number, bool full) {
    if (full) QR_RETURN_IF_ERROR(keys::AtOnce(place.BeginFullBackup(number)));
    for (const char* const name : {"begin.json", "00000000.piece", "00000001.piece", "end.json"})
      QR_RETURN_IF_ERROR(Add(place, StrCat("00000", number, "/", name)));
    return OkStatus();
  }

  // Returns the first error in reading all objects. Wrong content is Internal.
  static Status ReadAll(ObjectStore& place) {
    QR_ASSIGN_OR_RETURN(const ObjectSizes names, keys::AtOnce(place.List()));
    for (const auto& [name, size] : names) {
      QR_ASSIGN_OR_RETURN(const std::string content, keys::AtOnce(place.Get(name)));
      if (content != StrCat(kSecret, name)) return Internal(name, " holds ", content);
    }
    return OkStatus();
  }

  // Returns the names of the stored objects that show the secret, each followed by a blank.
  std::string Exposed() const {
    std::string names;
    for (const auto& [name, bytes] : objects) {
      if (bytes.find(kSecret) != bytes.npos || bytes.find(HexEncode(kSecret)) != bytes.npos)
        StrAppend(&names, name, " ");
    }
    return names;
  }

  keys::SecretsOnlyEnv env;
  std::map<std::string, std::string> objects;
  // If this is set, it runs before each call on the objects. An error fails that call.
  std::function<Status()> before_call;

 private:
  class Objects : public ObjectStore {
   public:
    explicit Objects(PlaceBed* bed) : bed_(*bed) {}

    Task<StatusOr<ObjectSizes>> List() override {
      QR_CO_RETURN_IF_ERROR(BeforeCall());
      ObjectSizes sizes;
      for (const auto& [name, bytes] : bed_.objects) sizes[name] = bytes.size();
      co_return sizes;
    }
    Task<StatusOr<std::string>> Get(std::string name) override {
      return GetHead(std::move(name), std::string::npos);
    }
    Task<StatusOr<std::string>> GetHead(std::string name, size_t bytes) override {
      QR_CO_RETURN_IF_ERROR(BeforeCall());
      if (!bed_.objects.contains(name)) co_return NotFound(name);
      co_return bed_.objects[name].substr(0, bytes);
    }
    Task<Status> Put(std::string name, std::string bytes) override {
      QR_CO_RETURN_IF_ERROR(BeforeCall());
      bed_.objects[name] = std::move(bytes);
      co_return OkStatus();
    }
    Task<Status> Remove(std::string name) override {
      QR_CO_RETURN_IF_ERROR(BeforeCall());
      bed_.objects.erase(name);
      co_return OkStatus();
    }

   private:
    Status BeforeCall() const { return bed_.before_call ? bed_.before_call() : OkStatus(); }

    PlaceBed& bed_;
  };

  std::map<std::string, std::shared_ptr<keys::MemoryKeyProvider>> providers_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_PLACE_TESTING_H_
