#include "tools/cli/security/audit_keys.h"

#include <memory>
#include <utility>

#include "store/seal/sealed_folder.h"
#include "tools/cli/common/world.h"
#include "tools/cli/keys/providers.h"

namespace quadraft::cli {
namespace {

class EnvWithDisk : public Env {
 public:
  EnvWithDisk(Env& env, Disk& disk) : env_(env), disk_(disk) {}
  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Network& network() override { return env_.network(); }
  Disk& disk() override { return disk_; }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

 private:
  Env& env_;
  Disk& disk_;
};

Task<int> UnlockKeyringOn(Env& world, Disk& disk, std::shared_ptr<keys::KeyProvider> master,
                          StatusOr<seal::FileKeys>* keys) {
  EnvWithDisk env(world, disk);
  seal::SealedFolder folder(env, std::move(master), nullptr);
  const Status unlocked = co_await folder.Unlock(seal::Access::kRead, seal::kCommandPatience);
  if (!unlocked.ok()) {
    *keys = unlocked;
  } else {
    *keys = folder.keyring() ? folder.keyring()->ForFiles() : seal::FileKeys();
  }
  co_return 0;
}

}  // namespace

KeyringReader KeyringReaderOf(const std::string& master_key, const std::string& data) {
  if (master_key.empty()) return nullptr;
  return [master_key, data](Disk& disk, seal::FileKeys* keys) -> Status {
    QR_ASSIGN_OR_RETURN(const std::shared_ptr<keys::KeyProvider> master,
                        MakeKeyProvider(master_key, data));
    StatusOr<seal::FileKeys> found = Unavailable("the provider of the master key was not asked");
    RunFlow(ClientCommon(), [&](Env& env) { return UnlockKeyringOn(env, disk, master, &found); });
    QR_ASSIGN_OR_RETURN(*keys, std::move(found));
    return OkStatus();
  };
}

}  // namespace quadraft::cli
