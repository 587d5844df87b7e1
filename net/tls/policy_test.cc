#include "net/tls/policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "net/tls/certificate_folder.h"
#include "net/tls/testing/handshake.h"
#include "openssl/ssl.h"

namespace quadraft::net {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class TlsPolicyTest : public testing::Test {
 protected:
  TlsFiles Issue(std::string_view name) {
    return IssueCertificate(folder_.path(), name, {"127.0.0.1"}, 9).value();
  }

  // Connects a client with `offer` to a server with `policy`.
  Negotiated Serve(const TlsPolicy& policy, const TlsPolicy& offer, uint16_t version_max = 0) {
    const TlsFiles files = Issue("server");
    const auto server = TlsContext::Load(
        TlsUse::kServer, {.certificate = files.certificate, .key = files.key}, policy);
    const auto client =
        TlsContext::Load(TlsUse::kClient, {.authorities = files.authorities}, offer);
    return Negotiate(*client.value(), *server.value(), version_max);
  }

  Negotiated BetweenNodes(const TlsPolicy& from, const TlsPolicy& to) {
    return Negotiate(*TlsContext::Load(TlsUse::kPeers, Issue("one"), from).value(),
                     *TlsContext::Load(TlsUse::kPeers, Issue("two"), to).value());
  }

  ScratchFolder folder_;
};

TEST_F(TlsPolicyTest, DefaultSuitesAreEcdheWithAnAead) {
  for (const std::string suite : {"ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384",
                                  "ECDHE-ECDSA-CHACHA20-POLY1305"})
    EXPECT_EQ(Serve({}, {.ciphers = {suite}}, TLS1_2_VERSION).suite, suite);
  const TlsPolicy weak = {.ciphers = {"ECDHE-ECDSA-AES128-SHA"}};
  EXPECT_THAT(Serve({}, weak, TLS1_2_VERSION).error, HasSubstr("none of the offered"));
  // The node does not offer a weak suite to other servers either.
  EXPECT_THAT(Serve(weak, {}, TLS1_2_VERSION).error, HasSubstr("none of the offered"));
  EXPECT_EQ(Serve(weak, weak, TLS1_2_VERSION).suite, "ECDHE-ECDSA-AES128-SHA");
}

TEST_F(TlsPolicyTest, MinimumVersionRefusesTls12) {
  EXPECT_EQ(Serve({}, {}, TLS1_2_VERSION).version, "TLSv1.2");
  EXPECT_THAT(Serve({.tls13_only = true}, {}, TLS1_2_VERSION).error, HasSubstr("PROTOCOL_VERSION"));
  EXPECT_EQ(Serve({.tls13_only = true}, {}).version, "TLSv1.3");
}

TEST_F(TlsPolicyTest, GroupsOfClientsCanBeChosen) {
  EXPECT_EQ(Serve({}, {}).group, "X25519");
  EXPECT_EQ(Serve({.groups = {"P-384"}}, {}).group, "P-384");
  EXPECT_NE(Serve({.groups = {"P-384"}}, {.groups = {"X25519"}}).error, "");
}

TEST_F(TlsPolicyTest, NodesPreferThePostQuantumGroupAndFallBackWithoutARetry) {
  const Negotiated both_new = BetweenNodes({}, {});
  EXPECT_THAT(both_new.group, testing::ContainsRegex("CECPQ2|X25519K"));
  // Only the library with CECPQ2 chooses a longer key for that group.
  EXPECT_TRUE(both_new.group != "CECPQ2" || both_new.suite != "TLS_AES_128_GCM_SHA256");
  const TlsPolicy old = {.peer_groups = {"X25519", "P-256", "P-384"}};
  for (const Negotiated& mixed : {BetweenNodes({}, old), BetweenNodes(old, {})}) {
    EXPECT_EQ(mixed.group, "X25519");
    EXPECT_FALSE(mixed.retried);
  }
  const TlsPolicy strict = {.peer_groups = {"CECPQ2", "X25519Kyber768"}};
  EXPECT_EQ(BetweenNodes({}, strict).group, both_new.group);
  EXPECT_NE(BetweenNodes(old, strict).error, "");
  EXPECT_NE(BetweenNodes(strict, old).error, "");
}

TEST_F(TlsPolicyTest, ServerWithoutASuiteForItsKeyIsRefused) {
  TlsPolicy policy = {.ciphers = {"ECDHE-RSA-AES128-GCM-SHA256"}};
  EXPECT_THAT(Message(TlsContext::Load(TlsUse::kServer, Issue("server"), policy).status()),
              HasSubstr("server.crt: no suite of tls-ciphers fits its key"));
  policy.tls13_only = true;
  EXPECT_TRUE(TlsContext::Load(TlsUse::kServer, Issue("server"), policy).ok());
}

TEST(TlsNamesTest, SuitesHaveEitherSpelling) {
  const auto suites =
      ParseTlsCiphers("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, AES128-SHA:AES128-GCM-SHA256");
  ASSERT_TRUE(suites.ok()) << ToString(suites.status());
  EXPECT_THAT(*suites,
              ElementsAre("ECDHE-RSA-AES256-GCM-SHA384", "AES128-SHA", "AES128-GCM-SHA256"));
  EXPECT_THAT(WeakCiphersOf({.ciphers = *suites}), ElementsAre("AES128-GCM-SHA256", "AES128-SHA"));
  EXPECT_THAT(Message(ParseTlsCiphers("TLS_AES_128_GCM_SHA256").status()),
              HasSubstr("cannot be chosen"));
  for (const char* bad : {"ALL", "HIGH:!aNULL", "NULL-SHA", "PSK-AES128-CBC-SHA", "RC4-MD5"})
    EXPECT_THAT(Message(ParseTlsCiphers(bad).status()), HasSubstr("no known suite")) << bad;
}

TEST(TlsNamesTest, GroupsThatTheLibraryLacksAreLeftOut) {
  const std::string present = TlsGroupsInUse({}, TlsParty::kNodes).front();
  const std::string absent = present == "CECPQ2" ? "X25519Kyber768" : "CECPQ2";
  const auto groups = ParseTlsGroups(absent + "," + present + ",X25519", TlsParty::kNodes);
  ASSERT_TRUE(groups.ok()) << ToString(groups.status());
  EXPECT_THAT(TlsGroupsInUse({.peer_groups = *groups}, TlsParty::kNodes),
              ElementsAre(present, "X25519"));
  EXPECT_THAT(TlsGroupsInUse({}, TlsParty::kOthers), ElementsAre("X25519", "P-256", "P-384"));
  EXPECT_THAT(Message(ParseTlsGroups(absent, TlsParty::kNodes).status()),
              HasSubstr("lacks " + absent + ", and has " + present));
}

TEST(TlsNamesTest, GroupsAreCheckedForTheirParty) {
  EXPECT_THAT(ParseTlsGroups("x25519:prime256v1,secp384r1,P-256", TlsParty::kOthers).value(),
              ElementsAre("X25519", "P-256", "P-384"));
  const auto error = [](const char* text) {
    return Message(ParseTlsGroups(text, TlsParty::kOthers).status());
  };
  EXPECT_THAT(error("CECPQ2"), HasSubstr("peer-groups"));
  EXPECT_THAT(error("X25519MLKEM768"), HasSubstr("proxy"));
  EXPECT_THAT(error("P-224"), HasSubstr("no known group"));
}

}  // namespace
}  // namespace quadraft::net
