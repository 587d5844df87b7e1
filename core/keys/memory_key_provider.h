// A provider whose master key is in this process's memory. It serves `file:`, tests and the
// simulator. Its tasks end without waiting.
//
//   MemoryKeyProvider provider("first");   // The same name gives the same key, for tests only.
//   provider.set_silent(true);             // Calls now return Unavailable.
#ifndef QUADRAFT_CORE_KEYS_MEMORY_KEY_PROVIDER_H_
#define QUADRAFT_CORE_KEYS_MEMORY_KEY_PROVIDER_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/keys/key_provider.h"

namespace quadraft::keys {

class MemoryKeyProvider : public KeyProvider {
 public:
  // `source` says where the key came from. Name() adds the beginning of the key's check value.
  MemoryKeyProvider(std::string_view source, const crypto::Key& master);
  // Derives the master key from its name, so this key is no secret.
  explicit MemoryKeyProvider(std::string_view name);

  std::string Name() const override { return name_; }
  Task<StatusOr<std::string>> Wrap(Env& env, crypto::Key key) override;
  Task<StatusOr<crypto::Key>> Unwrap(Env& env, std::string wrapped) override;

  void set_silent(bool silent) { silent_ = silent; }
  // Counts the calls of Wrap and Unwrap, including those that failed.
  uint64_t calls() const { return calls_; }

 private:
  const std::string name_;
  const crypto::Aead aead_;
  bool silent_ = false;
  uint64_t calls_ = 0;
};

}  // namespace quadraft::keys

#endif  // QUADRAFT_CORE_KEYS_MEMORY_KEY_PROVIDER_H_
