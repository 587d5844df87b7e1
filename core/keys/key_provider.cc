#include "core/keys/key_provider.h"

#include <utility>

#include "core/base/bytes.h"

namespace quadraft::keys {
namespace {

constexpr size_t kCheckValueBytes = 16;

}  // namespace

Status WrongKey(std::string_view message) { return absl::PermissionDeniedError(Absl(message)); }

bool IsWrongKey(const Status& status) { return absl::IsPermissionDenied(status); }

std::string EncodeWrappedKey(const WrappedKey& wrapped) {
  std::string bytes;
  PutLengthPrefixed(&bytes, wrapped.master);
  PutLengthPrefixed(&bytes, wrapped.check);
  PutLengthPrefixed(&bytes, wrapped.bytes);
  return bytes;
}

StatusOr<WrappedKey> DecodeWrappedKey(std::string_view bytes) {
  std::string_view master, check, wrapping;
  if (!GetLengthPrefixed(&bytes, &master) || !GetLengthPrefixed(&bytes, &check) ||
      !GetLengthPrefixed(&bytes, &wrapping) || !bytes.empty() || check.size() != kCheckValueBytes ||
      wrapping.size() > kWrappedBytesMax)
    return DataLoss("a wrapped key is malformed");
  return WrappedKey{std::string(master), std::string(check), std::string(wrapping)};
}

std::string KeyCheckValue(const crypto::Key& key) {
  return crypto::Hkdf(key.bytes(), "", "quadraft key check 1", kCheckValueBytes);
}

Task<StatusOr<WrappedKey>> WrapKey(Env& env, KeyProvider& provider, crypto::Key key) {
  WrappedKey wrapped{.master = provider.Name(), .check = KeyCheckValue(key), .bytes = {}};
  StatusOr<std::string> bytes = co_await provider.Wrap(env, key);
  // Nothing was wrapped yet, so no other master key can be the right one.
  if (IsWrongKey(bytes.status()))
    co_return InvalidArgument(wrapped.master, " refuses to wrap a key: ", Message(bytes.status()));
  if (!bytes.ok()) co_return Annotate(bytes.status(), wrapped.master);
  if (bytes->empty() || bytes->size() > kWrappedBytesMax) {
    co_return InvalidArgument(wrapped.master, " wraps a key into ", bytes->size(),
                              " bytes, and 1 to ", kWrappedBytesMax, " are allowed");
  }
  wrapped.bytes = *std::move(bytes);
  const StatusOr<crypto::Key> again = co_await UnwrapKey(env, provider, wrapped);
  if (IsWrongKey(again.status()))
    co_return InvalidArgument(wrapped.master, " cannot unwrap a key that it has just wrapped");
  if (!again.ok()) co_return again.status();
  co_return wrapped;
}

Task<StatusOr<crypto::Key>> UnwrapKey(Env& env, KeyProvider& provider, WrappedKey wrapped) {
  StatusOr<crypto::Key> key = co_await provider.Unwrap(env, wrapped.bytes);
  if (key.ok() && !crypto::EqualSecrets(KeyCheckValue(*key), wrapped.check))
    key = WrongKey("its answer is not the key that was wrapped");
  if (key.ok()) co_return key;
  if (!IsWrongKey(key.status())) co_return Annotate(key.status(), provider.Name());
  co_return WrongKey(StrCat("wrong key: it was wrapped by ", wrapped.master, ", and ",
                            provider.Name(), " does not unwrap it (", Message(key.status()), ")"));
}

}  // namespace quadraft::keys
