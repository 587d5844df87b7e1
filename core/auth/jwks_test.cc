#include "core/auth/jwks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/auth/testing/signing_key.h"

namespace quadraft::auth {
namespace {

using testing::HasSubstr;

// The modulus of RFC 7517, appendix A.1.
constexpr std::string_view kModulus =
    "0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPeb"
    "WKRXjBZCiFV4n3oknjhMstn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368Q"
    "QMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2"
    "NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw";

TEST(KeySetTest, TheExampleOfTheRfc) {
  const auto set = KeySet::Parse(StrCat(
      R"({"keys":[{"kty":"EC","crv":"P-256","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",
                   "y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM","use":"enc","kid":"1"},
                  {"kty":"RSA","n":")",
      kModulus, R"(","e":"AQAB","alg":"RS256","kid":"2011-04-29"}]})"));
  ASSERT_TRUE(set.ok()) << set.status();
  ASSERT_EQ(set->keys().size(), 1);
  EXPECT_EQ(set->keys()[0].id, "2011-04-29");
  EXPECT_EQ(set->keys()[0].algorithm, "RS256");
  EXPECT_EQ(set->keys()[0].type, KeyType::kRsa);
  EXPECT_THAT(set->skipped(), testing::ElementsAre("keys[0]: its `use` is not sig"));
}

TEST(KeySetTest, EveryTypeOfKeyIsRead) {
  const SigningKey rsa(KeyType::kRsa, "a"), p256(KeyType::kP256, "b"), p384(KeyType::kP384, "c"),
      ed25519(KeyType::kEd25519, "d");
  const auto set = KeySet::Parse(KeySetOf({&rsa, &p256, &p384, &ed25519}));
  ASSERT_TRUE(set.ok()) << set.status();
  EXPECT_THAT(set->skipped(), testing::IsEmpty());
  ASSERT_EQ(set->keys().size(), 4);
  EXPECT_EQ(set->keys()[0].type, KeyType::kRsa);
  EXPECT_EQ(set->keys()[1].type, KeyType::kP256);
  EXPECT_EQ(set->keys()[2].type, KeyType::kP384);
  EXPECT_EQ(set->keys()[3].type, KeyType::kEd25519);
  EXPECT_EQ(set->keys()[3].id, "d");
}

TEST(KeySetTest, AKeyThatCannotBeUsedIsSkippedAndTheOthersServe) {
  const SigningKey good(KeyType::kEd25519, "good"), p256(KeyType::kP256, "p256");
  const std::string& curve = p256.jwk();
  const std::string rsa = StrCat(R"("kty":"RSA","n":")", kModulus, "\"");
  const std::string moved = StrCat(curve.substr(0, curve.size() - 3), "AA\"");
  const std::pair<std::string, std::string_view> cases[] = {
      {"", "`kty`"},
      {R"("kty":"oct","k":"c2VjcmV0")", "`kty`"},
      {R"("kty":"EC","crv":"secp256k1")", "`crv`"},
      {R"("kty":"OKP","crv":"X25519")", "`crv`"},
      {R"("kty":"OKP","crv":"Ed25519","x":"AAAA")", "`x` has 3 bytes instead of 32"},
      {StrCat(curve, R"(,"alg":[])"), "`alg` is not a text"},
      {StrCat(curve, R"(,"use":"enc")"), "`use` is not sig"},
      {StrCat(curve, R"(,"use":true)"), "`use` is not a text"},
      {StrCat(curve, R"(,"key_ops":["sign"])"), "`key_ops`"},
      {StrCat(curve, R"(,"key_ops":{})"), "`key_ops`"},
      {moved, "not a point on the curve"},
      {StrCat(rsa, R"(,"e":"AQAB=")"), "`e` has to be base64url"},
      {StrCat(rsa, R"(,"e":"AQ")"), "not an RSA key"},
      {rsa, "`e` has to be base64url"},
      {R"("kty":"RSA","n":"AQAB","e":"AQAB")", "2048 to 8192 bits, not 17"},
      {StrCat(R"("kty":"RSA","e":"AQAB","n":")", std::string(1400, 'w'), "\""), "not 8400"}};
  for (const auto& [members, why] : cases) {
    const auto set =
        KeySet::Parse(StrCat("{\"keys\":[{", members, "},{", good.jwk(), "}],\"more\":1}"));
    ASSERT_TRUE(set.ok()) << set.status();
    EXPECT_EQ(set->keys().size(), 1) << members;
    ASSERT_EQ(set->skipped().size(), 1) << members;
    EXPECT_THAT(set->skipped()[0], HasSubstr("keys[0]: "));
    EXPECT_THAT(set->skipped()[0], HasSubstr(why));
  }
}

TEST(KeySetTest, AKeyForVerifyingIsRead) {
  const SigningKey key(KeyType::kP256, "k");
  const auto set = KeySet::Parse(
      StrCat("{\"keys\":[{", key.jwk(), R"(,"use":"sig","key_ops":["verify"],"alg":"ES256"}]})"));
  ASSERT_TRUE(set.ok()) << set.status();
  EXPECT_THAT(set->skipped(), testing::IsEmpty());
}

TEST(KeySetTest, WhatIsNoKeySetIsRefusedWithThePlace) {
  const auto error = [](std::string_view json) {
    const Status status = KeySet::Parse(json).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << json;
    return Message(status);
  };
  EXPECT_THAT(error("{\"keys\":\n [}"), HasSubstr("line 2, column 3"));
  EXPECT_THAT(error(""), HasSubstr("line 1"));
  EXPECT_THAT(error(R"({"keys":[],"keys":[]})"), HasSubstr("twice"));
  EXPECT_THAT(error("{}"), HasSubstr("a list `keys`"));
  EXPECT_THAT(error("[]"), HasSubstr("a list `keys`"));
  EXPECT_THAT(error(R"({"keys":{}})"), HasSubstr("a list `keys`"));
  EXPECT_THAT(error(R"({"keys":[{},"k"]})"), HasSubstr("keys[1] is not a JSON object"));
}

TEST(KeySetTest, ASetHasLimits) {
  const auto code = [](size_t keys, size_t spaces) {
    std::string list;
    for (size_t i = 0; i < keys; ++i) list += i == 0 ? "{}" : ",{}";
    const std::string text = StrCat("{\"keys\":[", list, "]}");
    return KeySet::Parse(text + std::string(spaces - text.size(), ' ')).status().code();
  };
  EXPECT_EQ(code(kKeySetKeysMax, kKeySetBytesMax), absl::StatusCode::kOk);
  EXPECT_EQ(code(kKeySetKeysMax + 1, kKeySetBytesMax), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(code(1, kKeySetBytesMax + 1), absl::StatusCode::kResourceExhausted);
}

}  // namespace
}  // namespace quadraft::auth
