#include "core/keys/memory_key_provider.h"

#include <optional>
#include <utility>

namespace quadraft::keys {
namespace {

// A name shows this much of the master key's check value.
constexpr size_t kShownCheckBytes = 4;

}  // namespace

MemoryKeyProvider::MemoryKeyProvider(std::string_view source, const crypto::Key& master)
    : name_(StrCat(source, " (key ", HexEncode(KeyCheckValue(master).substr(0, kShownCheckBytes)),
                   ")")),
      aead_(crypto::DeriveKey(master, "", "quadraft key wrapping 1")) {}

MemoryKeyProvider::MemoryKeyProvider(std::string_view name)
    : MemoryKeyProvider(StrCat("memory:", name),
                        crypto::DeriveKey(crypto::Key(), name, "quadraft test key")) {}

Task<StatusOr<std::string>> MemoryKeyProvider::Wrap(Env& env, crypto::Key key) {
  ++calls_;
  if (silent_) co_return Unavailable("the provider does not answer");
  co_return aead_.SealBox(env.Secret(crypto::kNonceBytes), key.bytes(), "");
}

Task<StatusOr<crypto::Key>> MemoryKeyProvider::Unwrap(Env&, std::string wrapped) {
  ++calls_;
  if (silent_) co_return Unavailable("the provider does not answer");
  std::optional<std::string> bytes = aead_.OpenBox(wrapped, "");
  if (!bytes || bytes->size() != crypto::kKeyBytes) co_return WrongKey("it is another key");
  co_return crypto::Key::FromSecret(*std::move(bytes));
}

}  // namespace quadraft::keys
