// An Env that differs from the given one only in that its disk can encrypt (store/seal).
//
//   SealedEnv env(plain_env, {.master = provider});
//   QR_CO_RETURN_IF_ERROR(co_await env.Unlock(SealedEnv::Start::kAsItIs, seconds(30)));
//   QR_CO_ASSIGN_OR_RETURN(auto storage, Storage::Open(env, options));
#ifndef QUADRAFT_NODE_KEYS_SEALED_ENV_H_
#define QUADRAFT_NODE_KEYS_SEALED_ENV_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/keys/key_provider.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::node {

struct MasterKeys {
  std::shared_ptr<keys::KeyProvider> master;
  // This is tried if `master` is the wrong key. It may be null.
  std::shared_ptr<keys::KeyProvider> old_master;
};

class SealedEnv : public Env {
 public:
  enum class Start : uint8_t {
    // The caller only reads, so nothing is repaired.
    kReadOnly,
    // A plain folder stays plain.
    kAsItIs,
    // The folder has no data yet, and is encrypted from its first byte.
    kSealNewFolder,
  };

  // `env` outlives this object, and `keys.master` is not null.
  SealedEnv(Env& env, const MasterKeys& keys)
      : env_(env), folder_(env, keys.master, keys.old_master) {}

  // Returns an Env for a scratch folder, which needs no Unlock. Its files are sealed under a key
  // that is never stored.
  static std::unique_ptr<SealedEnv> Scratch(Env& env) {
    auto scratch = std::make_unique<SealedEnv>(env, MasterKeys());
    scratch->disk().UseOnlyTemporaryKey();
    return scratch;
  }

  // This must succeed before the disk is used. It waits up to `patience` for a silent provider.
  // FailedPrecondition says which key is needed, and means that nothing was changed.
  Task<Status> Unlock(Start start, Duration patience);

  seal::SealedFolder& folder() { return folder_; }

  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Network& network() override { return env_.network(); }
  seal::SealedDisk& disk() override { return folder_.disk(); }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

 private:
  Env& env_;
  seal::SealedFolder folder_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_SEALED_ENV_H_
