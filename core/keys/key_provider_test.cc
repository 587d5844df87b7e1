#include "core/keys/key_provider.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/keys/memory_key_provider.h"
#include "core/keys/testing.h"

namespace quadraft::keys {
namespace {

// Gives fixed answers, whatever it is asked.
class StubbornProvider : public KeyProvider {
 public:
  std::string Name() const override { return "stubborn"; }
  Task<StatusOr<std::string>> Wrap(Env&, crypto::Key) override { co_return wrapping; }
  Task<StatusOr<crypto::Key>> Unwrap(Env&, std::string) override { co_return key; }

  StatusOr<std::string> wrapping = std::string("wrapped");
  StatusOr<crypto::Key> key = crypto::Key();
};

class KeyProviderTest : public testing::Test {
 protected:
  SecretsOnlyEnv env_;
  const crypto::Key key_ = crypto::Key::FromSecret(env_.Secret(crypto::kKeyBytes));
  MemoryKeyProvider first_{"first"}, second_{"second"};
  const WrappedKey wrapped_ = AtOnce(WrapKey(env_, first_, key_)).value();
};

TEST_F(KeyProviderTest, AKeySurvivesWrappingAndEncoding) {
  const std::string stored = EncodeWrappedKey(wrapped_);
  EXPECT_EQ(stored.find(key_.bytes()), std::string::npos);
  MemoryKeyProvider same("first");
  EXPECT_TRUE(AtOnce(UnwrapKey(env_, same, DecodeWrappedKey(stored).value())).value() == key_);
  EXPECT_NE(AtOnce(WrapKey(env_, first_, key_)).value().bytes, wrapped_.bytes);
  for (size_t size = 0; size < stored.size(); ++size)
    EXPECT_TRUE(absl::IsDataLoss(DecodeWrappedKey(stored.substr(0, size)).status())) << size;
  EXPECT_TRUE(absl::IsDataLoss(DecodeWrappedKey(stored + "x").status()));
}

TEST_F(KeyProviderTest, AWrongKeyNamesBothMasterKeys) {
  const Status status = AtOnce(UnwrapKey(env_, second_, wrapped_)).status();
  EXPECT_TRUE(IsWrongKey(status));
  EXPECT_NE(Message(status).find("wrapped by " + first_.Name()), std::string::npos);
  EXPECT_NE(Message(status).find(second_.Name() + " does not"), std::string::npos);
}

TEST_F(KeyProviderTest, ASilentProviderIsNoWrongKey) {
  first_.set_silent(true);
  EXPECT_TRUE(absl::IsUnavailable(AtOnce(UnwrapKey(env_, first_, wrapped_)).status()));
  EXPECT_TRUE(absl::IsUnavailable(AtOnce(WrapKey(env_, first_, key_)).status()));
}

TEST_F(KeyProviderTest, TheCheckValueExposesAnotherKey) {
  StubbornProvider provider;
  EXPECT_TRUE(IsWrongKey(AtOnce(UnwrapKey(env_, provider, wrapped_)).status()));
}

TEST_F(KeyProviderTest, AWrappingThatCannotBeReadBackIsRefused) {
  StubbornProvider provider;
  EXPECT_TRUE(absl::IsInvalidArgument(AtOnce(WrapKey(env_, provider, key_)).status()));
  provider.key = key_;
  EXPECT_TRUE(AtOnce(WrapKey(env_, provider, key_)).ok());
  for (const StatusOr<std::string>& bad :
       {StatusOr<std::string>(std::string()),
        StatusOr<std::string>(std::string(kWrappedBytesMax + 1, 'x')),
        StatusOr<std::string>(WrongKey("no"))}) {
    provider.wrapping = bad;
    EXPECT_TRUE(absl::IsInvalidArgument(AtOnce(WrapKey(env_, provider, key_)).status()));
  }
}

}  // namespace
}  // namespace quadraft::keys
