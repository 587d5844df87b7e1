#include "core/auth/jwt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "core/auth/encoding.h"
#include "core/auth/testing/signing_key.h"

namespace quadraft::auth {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kNowS = 1'900'000'000;
constexpr WallTime At(int64_t unix_s) { return {.unix_us = unix_s * 1'000'000}; }

constexpr std::string_view kHeader = R"({"alg":"EdDSA","kid":"ed"})";
constexpr std::string_view kClaims =
    R"({"iss":"https://login.example.org","aud":"quadraft","sub":"alice","exp":1900000600})";

// `json` with another value for the member `name`, or without it when `value` is empty.
std::string With(std::string_view json, const std::string& name, std::string_view value) {
  auto object = nlohmann::json::parse(json);
  object.erase(name);
  if (!value.empty()) object[name] = nlohmann::json::parse(value);
  return object.dump();
}

class JwtTest : public testing::Test {
 protected:
  // RSA keys take long to make.
  static void SetUpTestSuite() { rsa_ = new SigningKey(KeyType::kRsa, "rsa"); }
  static void TearDownTestSuite() { delete rsa_; }

  StatusOr<Claims> VerifyAt(int64_t unix_s, std::string_view token) const {
    return Verify(token, keys_, expected_, At(unix_s));
  }
  std::string Token(std::string_view claims = kClaims) const {
    return ed25519_.Sign("EdDSA", kHeader, claims);
  }
  // Why a token is refused.
  std::string Refusal(std::string_view token) const {
    const Status status = VerifyAt(kNowS, token).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << token;
    return Message(status);
  }
  std::string RefusalOf(const std::string& claim, std::string_view value) const {
    return Refusal(Token(With(kClaims, claim, value)));
  }

  static inline const SigningKey* rsa_ = nullptr;
  const SigningKey p256_ = SigningKey(KeyType::kP256, "p256");
  const SigningKey p384_ = SigningKey(KeyType::kP384, "p384");
  const SigningKey p521_ = SigningKey(KeyType::kP521, "p521");
  const SigningKey ed25519_ = SigningKey(KeyType::kEd25519, "ed");
  const KeySet keys_ = KeySet::Parse(KeySetOf({rsa_, &p256_, &p384_, &p521_, &ed25519_})).value();
  Expected expected_ = {.issuer = "https://login.example.org", .audiences = {"other", "quadraft"}};
};

// The key and the token of a published example, which have neither audience nor, some, claims.
StatusOr<std::string> Published(std::string_view key, std::string_view token) {
  const auto keys = KeySet::Parse(StrCat("{\"keys\":[", key, "]}"));
  return VerifySignature(token, keys.value(), SignatureAlgorithms());
}

TEST(JwtExamplesTest, Rfc7515AppendixA2) {
  constexpr std::string_view kKey =
      R"({"kty":"RSA","e":"AQAB","n":")"
      "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4"
      "d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5re"
      "xMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxX"
      "FvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ\"}";
  const auto payload = Published(
      kKey,
      "eyJhbGciOiJSUzI1NiJ9."
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVl"
      "fQ."
      "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5"
      "jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb"
      "1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QO"
      "YEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw");
  ASSERT_TRUE(payload.ok()) << payload.status();
  EXPECT_THAT(*payload, HasSubstr(R"("http://example.com/is_root":true)"));
}

TEST(JwtExamplesTest, Rfc7515AppendixA3) {
  const auto payload = Published(
      R"({"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
          "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})",
      "eyJhbGciOiJFUzI1NiJ9."
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVl"
      "fQ."
      "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q");
  ASSERT_TRUE(payload.ok()) << payload.status();
  EXPECT_THAT(*payload, HasSubstr(R"("iss":"joe")"));
}

TEST(JwtExamplesTest, Rfc8037AppendixA4) {
  const auto payload = Published(
      R"({"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"})",
      "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc."
      "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg");
  EXPECT_EQ(payload.value(), "Example of Ed25519 signing");
}

TEST_F(JwtTest, EveryAlgorithmIsVerified) {
  for (const std::string& name : SignatureAlgorithms()) {
    const SigningKey* const key = name == "ES256"   ? &p256_
                                  : name == "ES384" ? &p384_
                                  : name == "ES512" ? &p521_
                                  : name == "EdDSA" ? &ed25519_
                                                    : rsa_;
    const std::string id = key->jwk().substr(0, key->jwk().find(','));
    const std::string token = key->Sign(name, StrCat(R"({"alg":")", name, "\",", id, "}"), kClaims);
    const auto claims = VerifyAt(kNowS, token);
    EXPECT_TRUE(claims.ok()) << name << ": " << claims.status();
    // The same signature for other claims.
    const size_t first = token.find('.'), last = token.rfind('.');
    const std::string other = With(kClaims, "sub", "\"bob\"");
    EXPECT_THAT(
        Refusal(StrCat(token.substr(0, first + 1), EncodeBase64Url(other), token.substr(last))),
        HasSubstr("signature"));
  }
}

TEST_F(JwtTest, ClaimsAreReadByTheirPaths) {
  expected_.name_claim = "preferred_username";
  const auto claims = VerifyAt(kNowS, Token(R"({
      "iss":"https://login.example.org", "aud":["quadraft","x"], "exp":1900000600.5, "iat":1900000000,
      "sub":"f81d4fae", "preferred_username":"alice", "level":3,
      "realm_access":{"roles":["reader",7,"editor"], "note":"n"},
      "resource_access":{"my.client":{"roles":["admin"]}, "my":{"client":{"roles":["wrong"]}}},
      "https://example.org/groups":["staff"]})"));
  ASSERT_TRUE(claims.ok()) << claims.status();
  EXPECT_EQ(claims->name, "alice");
  EXPECT_EQ(claims->subject, "f81d4fae");
  EXPECT_EQ(claims->issuer, "https://login.example.org");
  EXPECT_EQ(claims->expires.unix_us, 1'900'000'600'500'000);
  EXPECT_THAT(claims->Texts("realm_access.roles"), ElementsAre("reader", "editor"));
  EXPECT_THAT(claims->Texts("resource_access.my.client.roles"), ElementsAre("admin"));
  EXPECT_THAT(claims->Texts("https://example.org/groups"), ElementsAre("staff"));
  EXPECT_THAT(claims->Texts("realm_access.note"), ElementsAre("n"));
  EXPECT_EQ(claims->Text("realm_access.note"), "n");
  for (const std::string_view path : {"", ".", "level", "realm_access", "realm_access.", "nothing",
                                      "realm_access.roles.reader", "sub.sub"}) {
    EXPECT_EQ(claims->Text(path), std::nullopt) << path;
    EXPECT_THAT(claims->Texts(path), IsEmpty()) << path;
  }
  EXPECT_EQ(claims->Text("realm_access.roles"), std::nullopt);
}

TEST_F(JwtTest, ATokenHasThreePartsInStrictBase64Url) {
  const std::string token = Token();
  EXPECT_TRUE(VerifyAt(kNowS, token).ok());
  const size_t first = token.find('.'), last = token.rfind('.');
  for (const std::string& other :
       {std::string(), std::string("token"), token.substr(0, last), token + ".", "." + token})
    EXPECT_THAT(Refusal(other), HasSubstr("three parts"));
  EXPECT_THAT(Refusal(token + "="), HasSubstr("signature is not base64url"));
  EXPECT_THAT(Refusal(token + "\n"), HasSubstr("signature is not base64url"));
  // An Ed25519 signature has 64 bytes: four bits of its last character mean nothing.
  std::string last_bit = token;
  ++last_bit.back();
  EXPECT_THAT(Refusal(last_bit), HasSubstr("signature is not base64url"));
  EXPECT_THAT(Refusal(" " + token), HasSubstr("header is not base64url"));
  EXPECT_THAT(Refusal(token.substr(0, last + 1)), HasSubstr("signature is not that of"));
  EXPECT_THAT(Refusal(token.substr(0, first + 1) + token.substr(last)), HasSubstr("signature"));
}

TEST_F(JwtTest, ATokenHasALimit) {
  const auto padded = [this](size_t bytes) {
    return Token(With(kClaims, "pad", StrCat("\"", std::string(bytes, 'x'), "\"")));
  };
  EXPECT_TRUE(VerifyAt(kNowS, padded(kTokenBytesMax * 3 / 4 - 300)).ok());
  EXPECT_THAT(Refusal(padded(kTokenBytesMax * 3 / 4)), HasSubstr("longer than 32768 bytes"));
}

TEST_F(JwtTest, HeaderAndClaimsAreObjectsWithDistinctNames) {
  for (const std::string_view header :
       {"", "[]", "{", R"({"alg":"none","alg":"EdDSA","kid":"ed"})"})
    EXPECT_THAT(Refusal(ed25519_.Sign("EdDSA", header, kClaims)), HasSubstr("header is not a JSON"))
        << header;
  const std::string doubled = StrCat(R"({"sub":"root",)", kClaims.substr(1));
  for (const std::string_view claims : {std::string_view(""), std::string_view("\"text\""),
                                        std::string_view("[]"), std::string_view(doubled)})
    EXPECT_EQ(Refusal(Token(claims)),
              "the token's payload is not a JSON object with distinct names");
}

TEST_F(JwtTest, TheTokenDoesNotChooseItsAlgorithm) {
  const auto refusal = [this](std::string_view algorithm) {
    return Refusal(ed25519_.Sign("EdDSA", With(kHeader, "alg", algorithm), kClaims));
  };
  // Not even an operator can allow these.
  expected_.algorithms = {"none", "HS256", "", "EdDSA"};
  for (const std::string_view algorithm : {"\"none\"", "\"None\"", "\"HS256\"", "\"\"", ""})
    EXPECT_THAT(refusal(algorithm), HasSubstr("algorithm (`alg`) is not accepted")) << algorithm;
  EXPECT_THAT(refusal("[\"EdDSA\"]"), HasSubstr("`alg` is not a text"));
  EXPECT_TRUE(VerifyAt(kNowS, Token()).ok());
  expected_.algorithms = {"ES256", "RS256"};
  EXPECT_THAT(Refusal(Token()), HasSubstr("only ES256, RS256"));
  expected_.algorithms = {};
  EXPECT_THAT(Refusal(Token()), HasSubstr("is not accepted"));
}

TEST_F(JwtTest, TheAlgorithmFitsTheKey) {
  EXPECT_THAT(Refusal(p256_.Sign("ES256", R"({"alg":"ES384","kid":"p256"})", kClaims)),
              HasSubstr("not one for its algorithm, ES384"));
  EXPECT_THAT(Refusal(p256_.Sign("ES256", R"({"alg":"RS256","kid":"p256"})", kClaims)),
              HasSubstr("not one for its algorithm, RS256"));
  // The key's own `alg`.
  const KeySet keys =
      KeySet::Parse(StrCat("{\"keys\":[{\"alg\":\"RS256\",", rsa_->jwk(), "}]}")).value();
  const auto verify = [&](std::string_view algorithm) {
    const std::string header = StrCat(R"({"alg":")", algorithm, R"(","kid":"rsa"})");
    return Verify(rsa_->Sign(algorithm, header, kClaims), keys, expected_, At(kNowS)).status();
  };
  EXPECT_TRUE(verify("RS256").ok());
  EXPECT_THAT(Message(verify("PS256")), HasSubstr("not one for its algorithm, PS256"));
}

TEST_F(JwtTest, AnUnknownKeyHasAStatusOfItsOwn) {
  const SigningKey rotated(KeyType::kEd25519, "new");
  const std::string token = rotated.Sign("EdDSA", R"({"alg":"EdDSA","kid":"new"})", kClaims);
  EXPECT_EQ(VerifyAt(kNowS, token).status().code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(Verify(token, KeySet(), expected_, At(kNowS)).status().code(),
            absl::StatusCode::kNotFound);
  const KeySet fetched = KeySet::Parse(KeySetOf({&rotated})).value();
  EXPECT_TRUE(Verify(token, fetched, expected_, At(kNowS)).ok());
}

TEST_F(JwtTest, WithoutAKeyIdExactlyOneKeyFits) {
  const std::string token = ed25519_.Sign("EdDSA", R"({"alg":"EdDSA"})", kClaims);
  EXPECT_TRUE(VerifyAt(kNowS, token).ok());
  const SigningKey second(KeyType::kEd25519, "second");
  const KeySet keys = KeySet::Parse(KeySetOf({&ed25519_, &second})).value();
  EXPECT_THAT(Message(Verify(token, keys, expected_, At(kNowS)).status()),
              HasSubstr("has to name one key (`kid`): 2 fit"));
  EXPECT_THAT(Refusal(ed25519_.Sign("EdDSA", R"({"alg":"EdDSA","kid":5})", kClaims)),
              HasSubstr("`kid` is not a text"));
}

TEST_F(JwtTest, OnlyTheIssuersKeysCount) {
  const SigningKey stranger(KeyType::kEd25519, "stranger");
  EXPECT_THAT(Refusal(stranger.Sign("EdDSA", kHeader, kClaims)),
              HasSubstr("signature is not that of its issuer's key"));
  const std::string header = StrCat(R"({"alg":"EdDSA","kid":"ed","jwk":{)", stranger.jwk(), "}}");
  EXPECT_THAT(Refusal(stranger.Sign("EdDSA", header, kClaims)), HasSubstr("signature"));
}

TEST_F(JwtTest, SignaturesOfWrongShapeAreRefused) {
  const std::string token = StrCat(EncodeBase64Url(R"({"alg":"ES256","kid":"p256"})"), ".",
                                   EncodeBase64Url(kClaims), ".");
  for (const size_t size : {0, 1, 63, 64, 65, 96, 256}) {
    EXPECT_THAT(Refusal(token + EncodeBase64Url(std::string(size, '\0'))), HasSubstr("signature"));
    EXPECT_THAT(Refusal(token + EncodeBase64Url(std::string(size, '\1'))), HasSubstr("signature"));
  }
  // More bytes behind a good one.
  const std::string good = p256_.Sign("ES256", R"({"alg":"ES256","kid":"p256"})", kClaims);
  const std::string bytes = DecodeBase64Url(good.substr(good.rfind('.') + 1)).value();
  EXPECT_TRUE(VerifyAt(kNowS, token + EncodeBase64Url(bytes)).ok());
  EXPECT_THAT(Refusal(token + EncodeBase64Url(bytes + '\0')), HasSubstr("signature"));
}

TEST_F(JwtTest, DemandedExtensionsAreRefused) {
  for (const std::string_view crit : {R"(["exp"])", "[]", "null"})
    EXPECT_THAT(Refusal(ed25519_.Sign("EdDSA", With(kHeader, "crit", crit), kClaims)),
                HasSubstr("`crit`"));
}

TEST_F(JwtTest, TheIssuerIsTheExpectedOne) {
  for (const std::string_view issuer :
       {"", "\"\"", "\"https://login.example.org/\"", "\"https://login.example.or\""})
    EXPECT_THAT(RefusalOf("iss", issuer), HasSubstr("(`iss`) is not https://login.example.org"));
  EXPECT_THAT(RefusalOf("iss", R"(["https://login.example.org"])"), HasSubstr("`iss`"));
  expected_.issuer = "";
  EXPECT_THAT(RefusalOf("iss", ""), HasSubstr("`iss`")) << "settings without an issuer";
}

TEST_F(JwtTest, TheAudienceHasOneOfTheExpected) {
  for (const std::string_view audience :
       {"", "\"\"", "\"quadraft2\"", R"(["a","b"])", "[]", R"({"quadraft":"quadraft"})", "[1]"})
    EXPECT_THAT(RefusalOf("aud", audience), HasSubstr("(`aud`) has none of other, quadraft"));
  EXPECT_TRUE(VerifyAt(kNowS, Token(With(kClaims, "aud", R"(["a","quadraft"])"))).ok());
  expected_.audiences = {};
  EXPECT_THAT(Refusal(Token()), HasSubstr("`aud`"));
}

TEST_F(JwtTest, ATokenExpires) {
  constexpr int64_t kEnd = 1'900'000'600;
  EXPECT_TRUE(VerifyAt(kEnd - 1, Token()).ok());
  EXPECT_THAT(Message(VerifyAt(kEnd, Token()).status()), HasSubstr("expired 0 seconds ago"));
  EXPECT_THAT(Message(VerifyAt(kEnd + 90, Token()).status()), HasSubstr("expired 90 seconds ago"));
  EXPECT_THAT(RefusalOf("exp", ""), HasSubstr("never expires"));
  // Text, milliseconds, and what no integer holds.
  for (const std::string_view exp : {"\"1900000600\"", "null", "-1", "1900000600000", "1e300"})
    EXPECT_THAT(RefusalOf("exp", exp), HasSubstr("`exp` has to be a time")) << exp;
}

TEST_F(JwtTest, ATokenBeginsWithSomeLeeway) {
  const int64_t leeway_s = std::chrono::duration_cast<seconds>(kIssuerClockLeeway).count();
  for (const std::string name : {"nbf", "iat"}) {
    const std::string token = Token(With(kClaims, name, StrCat(kNowS)));
    EXPECT_TRUE(VerifyAt(kNowS - leeway_s, token).ok()) << name;
    EXPECT_THAT(Message(VerifyAt(kNowS - leeway_s - 1, token).status()),
                HasSubstr(StrCat("not valid yet, but only in 61 seconds (`", name, "`)")));
    EXPECT_THAT(RefusalOf(name, "\"now\""), HasSubstr("has to be a time"));
  }
}

TEST_F(JwtTest, TheUserHasAName) {
  EXPECT_THAT(RefusalOf("sub", ""), HasSubstr("it has no text `sub`"));
  EXPECT_THAT(RefusalOf("sub", "\"\""), HasSubstr("it has no text `sub`"));
  EXPECT_THAT(RefusalOf("sub", "7"), HasSubstr("`sub` is not a text"));
  expected_.name_claim = "email";
  EXPECT_THAT(Refusal(Token()), HasSubstr("it has no text `email`"));
  EXPECT_EQ(VerifyAt(kNowS, Token(With(kClaims, "email", "\"a@b\"")))->name, "a@b");
}

}  // namespace
}  // namespace quadraft::auth
