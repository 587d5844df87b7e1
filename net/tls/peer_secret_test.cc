#include "net/tls/peer_secret.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "net/tls/certificate_folder.h"
#include "net/tls/testing/handshake.h"

namespace quadraft::net {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

const std::string kOld = "8d1f4c0a9be27735d6c1e05a44b9f3728e60ad19c7523fb8016e9d4a7c35b2e1\n";
const std::string kNew = "3b7a90e4c25d18f6a0473e9bd8165c2f74e9a1038bd65f27c4901e7ab35d68f2\n";

class PeerSecretTest : public testing::Test {
 protected:
  std::unique_ptr<TlsContext> Node(uint64_t id, const std::string& secrets, TlsFiles files = {}) {
    files.secret = folder_.Write(StrCat("secret", id), secrets);
    return TlsContext::Load(TlsUse::kPeers, std::move(files), {}, NodeId{id}).value();
  }
  static bool Connect(const TlsContext& a, const TlsContext& b) {
    const bool forth = Negotiate(a, b).error.empty();
    EXPECT_EQ(Negotiate(b, a).error.empty(), forth);
    return forth;
  }
  std::string ErrorOf(const std::string& text) {
    return Message(ReadPeerSecrets(folder_.Write("bad", text)).status());
  }

  ScratchFolder folder_;
};

// Nodes of different releases must derive the same authority. Python's hmac gave these values.
TEST_F(PeerSecretTest, DerivationNeverChanges) {
  const PeerSecret secret = ReadPeerSecrets(folder_.Write("secret", kOld)).value().front();
  EXPECT_EQ(secret.id, "dcffe148");
  EXPECT_EQ(absl::BytesToHexString(Absl(secret.authority_seed.bytes())),
            "bb517241c89fd301dafbd907c1c4cfeb0ef0785d2c826b3a68ab6b5007c6a0df");
}

TEST_F(PeerSecretTest, OnlyNodesWithTheSecretConnect) {
  const auto one = Node(1, kOld), two = Node(2, kOld), stranger = Node(3, kNew);
  EXPECT_THAT(Negotiate(*one, *two).group, testing::ContainsRegex("CECPQ2|X25519K"));
  EXPECT_FALSE(Connect(*one, *stranger));
  EXPECT_THAT(Negotiate(*one, *stranger).error,
              HasSubstr(StrCat("uses the peer secret ", stranger->own_secret_id())));
  // This client accepts the server, so only the server's check can refuse it.
  EXPECT_THAT(Negotiate(*Node(4, kNew + kOld), *one).error, HasSubstr("uses the peer secret"));
}

TEST_F(PeerSecretTest, CertificateNamesItsNodeAndNeverEnds) {
  const auto node = Node(7, kOld);
  EXPECT_TRUE(node->BindToNode(NodeId{7}, "10.0.0.7").ok());
  EXPECT_THAT(Message(node->BindToNode(NodeId{8}, "")), HasSubstr("is for node:7"));
  EXPECT_EQ(node->own_end(), 0);
  EXPECT_EQ(node->authorities_end(), 0);
}

TEST_F(PeerSecretTest, NeighbouringStepsOfAChangeConnect) {
  const std::string steps[] = {kOld, kOld + kNew, kNew + kOld, kNew};
  for (size_t i = 0; i + 1 < std::size(steps); ++i)
    EXPECT_TRUE(Connect(*Node(1, steps[i]), *Node(2, steps[i + 1]))) << i;
  EXPECT_FALSE(Connect(*Node(1, steps[0]), *Node(2, steps[2])));
}

TEST_F(PeerSecretTest, NeighbouringStepsOfAMoveFromAnAuthorityConnect) {
  const TlsFiles files = IssueCertificate(folder_.path(), "n", {"127.0.0.1"}, 9).value();
  const std::unique_ptr<TlsContext> steps[] = {
      TlsContext::Load(TlsUse::kPeers, files).value(), Node(2, kOld, files),
      Node(3, kOld, {.authorities = files.authorities}), Node(4, kOld)};
  for (size_t i = 0; i + 1 < std::size(steps); ++i)
    EXPECT_TRUE(Connect(*steps[i], *steps[i + 1])) << i;
  EXPECT_FALSE(Connect(*steps[0], *steps[3]));
}

TEST_F(PeerSecretTest, ReloadTakesNewSecretsAndKeepsThemAfterADamagedFile) {
  const auto node = Node(1, kOld), other = Node(2, kNew);
  folder_.Write("secret1", kNew);
  ASSERT_TRUE(node->Reload().ok());
  EXPECT_TRUE(Connect(*node, *other));
  folder_.Write("secret1", kOld + "cut off");
  EXPECT_THAT(Message(node->Reload()), HasSubstr("secret1, line 2"));
  EXPECT_THAT(node->secret_ids(), ElementsAre(other->own_secret_id()));
  EXPECT_TRUE(Connect(*node, *other));
}

TEST_F(PeerSecretTest, UnusableFilesAreRefusedWithoutQuotingThem) {
  EXPECT_EQ(ErrorOf(StrCat("# since May\r\n\n  ", kOld, kOld, kNew)), "");
  EXPECT_THAT(ErrorOf(""), HasSubstr("holds no secret"));
  EXPECT_THAT(ErrorOf(kOld.substr(2)), HasSubstr("line 1: a secret is a line of 64"));
  EXPECT_THAT(ErrorOf(kOld.substr(2)), Not(HasSubstr(kOld.substr(2, 8))));
  EXPECT_THAT(ErrorOf(std::string(64, '0')), HasSubstr("not random"));
  EXPECT_THAT(ErrorOf(StrCat(kOld, kNew, "ff", kNew.substr(2))), HasSubstr("holds 3 secrets"));
  EXPECT_THAT(ErrorOf(kOld + std::string(5000, '#')), HasSubstr("more than 4096 bytes"));
  EXPECT_THAT(Message(ReadPeerSecrets(folder_.path()).status()), HasSubstr("not a regular file"));
  const std::string open = folder_.Write("open", kOld);
  ASSERT_EQ(chmod(open.c_str(), 0644), 0);
  EXPECT_THAT(Message(ReadPeerSecrets(open).status()), HasSubstr("chmod 600"));
  ASSERT_EQ(chmod(open.c_str(), 0640), 0);
  EXPECT_TRUE(ReadPeerSecrets(open).ok());
}

}  // namespace
}  // namespace quadraft::net
