#include "core/crypto/aead.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"

namespace quadraft::crypto {
namespace {

std::string FromHex(const std::string& hex) { return absl::HexStringToBytes(hex); }

// The values are those of RFC 8452, appendix C.2.
TEST(AeadTest, SealsAsTheSpecificationSays) {
  const Aead aead(Key::FromSecret(FromHex("01" + std::string(62, '0'))));
  const std::string nonce = FromHex("030000000000000000000000");
  EXPECT_EQ(aead.SealBox(nonce, "", ""), nonce + FromHex("07f5f4169bbf55a8400cd47ea6fd400f"));
  EXPECT_EQ(aead.SealBox(nonce, FromHex("0100000000000000"), ""),
            nonce + FromHex("c2ef328e5c71c83b843122130f7364b761e0b97427e3df28"));
}

// The values are those of RFC 5869, appendix A.1.
TEST(AeadTest, DerivesAsTheSpecificationSays) {
  EXPECT_EQ(Hkdf(std::string(22, '\x0b'), FromHex("000102030405060708090a0b0c"),
                 FromHex("f0f1f2f3f4f5f6f7f8f9"), 32),
            FromHex("3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf"));
}

TEST(AeadTest, OpensOnlyWhatIsUnchanged) {
  const Key key = Key::FromSecret(std::string(kKeyBytes, 'k'));
  const Aead aead(key);
  const std::string box = aead.SealBox(std::string(kNonceBytes, 'n'), "the text", "here");
  EXPECT_EQ(aead.OpenBox(box, "here"), "the text");
  EXPECT_FALSE(aead.OpenBox(box, "there"));
  EXPECT_FALSE(Aead(DeriveKey(key, "", "other")).OpenBox(box, "here"));
  for (size_t i = 0; i < box.size(); ++i) {
    std::string changed = box;
    changed[i] ^= 1;
    EXPECT_FALSE(aead.OpenBox(changed, "here")) << i;
    EXPECT_FALSE(aead.OpenBox(box.substr(0, i), "here")) << i;
  }
}

TEST(AeadTest, FailedOpenLeavesTheOutput) {
  const Aead aead{Key()};
  std::string out = "before";
  EXPECT_FALSE(aead.Open(std::string(kNonceBytes, 'n'), std::string(40, 'x'), "", &out));
  EXPECT_EQ(out, "before");
}

TEST(AeadTest, KeysHaveOneLengthAndSeparateHashes) {
  EXPECT_TRUE(absl::IsInvalidArgument(Key::FromBytes("short").status()));
  const Key key = Key::FromSecret(std::string(kKeyBytes, 'k'));
  EXPECT_TRUE(key == *Key::FromBytes(key.bytes()));
  EXPECT_FALSE(key == Key());
  EXPECT_NE(KeyedHash(key, "a"), KeyedHash(Key(), "a"));
  EXPECT_NE(KeyedHash(key, "a"), KeyedHash(key, "b"));
}

}  // namespace
}  // namespace quadraft::crypto
