// A provider holds a master key, and wraps other keys with it. Nodes use it for their keyrings, and
// `quadraft backup` for the keys of backups. tools/cli/keys makes the providers that users name.
//
//   QR_CO_ASSIGN_OR_RETURN(const WrappedKey wrapped, co_await WrapKey(env, provider, key));
//   Store(EncodeWrappedKey(wrapped));
//   const StatusOr<crypto::Key> again = co_await UnwrapKey(env, provider, wrapped);
//   if (IsWrongKey(again.status())) ...
//
// Every failure is of one of three kinds, and none of them says that stored data is damaged:
//
//   IsWrongKey()      The provider works, but another master key wrapped these bytes.
//   Unavailable       The provider is silent. A later call may succeed.
//   InvalidArgument   The provider is configured wrongly, so a later call will fail too.
//
// No message and no name contains a key.
#ifndef QUADRAFT_CORE_KEYS_KEY_PROVIDER_H_
#define QUADRAFT_CORE_KEYS_KEY_PROVIDER_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/crypto/aead.h"
#include "core/env/env.h"

namespace quadraft::keys {

// A provider's wrapping of one key has at most this size.
inline constexpr size_t kWrappedBytesMax = 8192;

// Callers use WrapKey and UnwrapKey, which check the answers. A provider keeps no Env, so it can
// serve several. Its methods are called on the loop of `env`, which they never block, and it must
// outlive the tasks that they return. Each call ends within a bounded time.
class KeyProvider {
 public:
  virtual ~KeyProvider() = default;

  // Tells an operator which master key this is, such as "file:/run/keys/master (key 5c1e09a7)".
  virtual std::string Name() const = 0;
  virtual Task<StatusOr<std::string>> Wrap(Env& env, crypto::Key key) = 0;
  virtual Task<StatusOr<crypto::Key>> Unwrap(Env& env, std::string wrapped) = 0;
};

Status WrongKey(std::string_view message);
bool IsWrongKey(const Status& status);

// A key as it is stored. The file that holds it needs a checksum, because a provider cannot tell
// damaged bytes from those of another master key.
struct WrappedKey {
  // The name of the provider that wrapped the key. It only serves messages.
  std::string master;
  // The check value of the key, which exposes a provider that answers with other bytes.
  std::string check;
  // The provider's wrapping.
  std::string bytes;
  friend bool operator==(const WrappedKey&, const WrappedKey&) = default;
};

// Returns the three fields in order, each after its length as a varint.
std::string EncodeWrappedKey(const WrappedKey& wrapped);
// Returns DataLoss if `bytes` are malformed.
StatusOr<WrappedKey> DecodeWrappedKey(std::string_view bytes);

// Returns 16 bytes that identify the key, and reveal nothing else about it.
std::string KeyCheckValue(const crypto::Key& key);

// Wraps the key and unwraps the result once, so that no key is stored that cannot be read again.
// Returns InvalidArgument if the provider does not give the same key back.
Task<StatusOr<WrappedKey>> WrapKey(Env& env, KeyProvider& provider, crypto::Key key);

// The message of a wrong key names both the master key that is needed and the one that was given.
Task<StatusOr<crypto::Key>> UnwrapKey(Env& env, KeyProvider& provider, WrappedKey wrapped);

}  // namespace quadraft::keys

#endif  // QUADRAFT_CORE_KEYS_KEY_PROVIDER_H_
