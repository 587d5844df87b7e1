// What a change of the peer secrets does to the open connections between two nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <memory>
#include <string>

#include "net/env/epoll_env.h"
#include "net/tls/testing/handshake.h"

namespace quadraft::net {
namespace {

const std::string kOld = "8d1f4c0a9be27735d6c1e05a44b9f3728e60ad19c7523fb8016e9d4a7c35b2e1\n";
const std::string kNew = "3b7a90e4c25d18f6a0473e9bd8165c2f74e9a1038bd65f27c4901e7ab35d68f2\n";

// Node 1 sends numbered messages to node 2.
class PeerSecretChangeTest : public testing::Test {
 protected:
  PeerSecretChangeTest() {
    for (uint64_t id : {1, 2}) {
      EpollOptions options{.node = NodeId{id}, .peer_listen = "127.0.0.1:0"};
      options.tls.peers.secret = folder_.Write(StrCat(id), kOld);
      options.log_sink = [this](LogLevel, std::string_view line) { StrAppend(&log_, line, "\n"); };
      nodes_[id] = EpollEnv::Create(std::move(options)).value();
    }
    nodes_[1]->network().SetAddress(NodeId{2}, nodes_[2]->peer_address());
    nodes_[2]->network().OnMessage(Channel::kRpc, [this](NodeId, std::string_view bytes) {
      EXPECT_TRUE(bytes.starts_with(StrCat(received_, " "))) << received_;
      ++received_;
    });
    Send();
    EXPECT_TRUE(RunUntil([this] { return received_ == 1; }));
  }

  // Every third message has several fragments.
  void Send() {
    const std::string padding(sent_ % 3 == 2 ? 300'000 : 10, 'x');
    nodes_[1]->network().Send(NodeId{2}, Channel::kRpc, StrCat(sent_++, " ", padding));
  }
  void Reload(uint64_t id, const std::string& secrets) {
    folder_.Write(StrCat(id), secrets);
    nodes_[id]->ReadCertificates();
    EXPECT_TRUE(nodes_[id]->certificates().last_read().ok());
  }
  bool RunUntil(const std::function<bool()>& done) {
    const MonotonicTime end = nodes_[1]->clock().Now() + seconds(20);
    while (!done() && nodes_[1]->clock().Now() < end) {
      nodes_[1]->RunOnce(Duration(0));
      nodes_[2]->RunOnce(milliseconds(1));
    }
    return done();
  }

  ScratchFolder folder_;
  std::string log_;
  uint64_t sent_ = 0, received_ = 0;
  std::array<std::unique_ptr<EpollEnv>, 3> nodes_;
};

TEST_F(PeerSecretChangeTest, ThreeStepsLoseNoMessage) {
  for (const std::string& secrets : {kOld + kNew, kNew + kOld, kNew}) {
    for (uint64_t id : {1, 2}) {
      for (int i = 0; i < 3; ++i) Send();
      Reload(id, secrets);
      for (int i = 0; i < 6; ++i) {
        Send();
        nodes_[1]->RunOnce(Duration(0));
      }
      ASSERT_TRUE(RunUntil([this] { return received_ == sent_; })) << log_;
      // This message needs the new connection, if there is one.
      Send();
      ASSERT_TRUE(RunUntil([this] { return received_ == sent_; })) << log_;
    }
  }
  // Node 1 reconnected when it began to use the new secret, and when it dropped the old one, by
  // which node 2 had proved itself on that connection.
  EXPECT_EQ(nodes_[1]->mesh_stats().connects, 3u);
  EXPECT_EQ(nodes_[1]->tls_handshakes().post_quantum, 3u);
  EXPECT_EQ(nodes_[1]->mesh_stats().messages_dropped, 0u);
  EXPECT_TRUE(nodes_[1]->certificates().Ends().empty());
  EXPECT_THAT(log_, testing::Not(testing::HasSubstr(kNew.substr(0, 8))));
}

TEST_F(PeerSecretChangeTest, ReceiverEndsTheConnectionOfARemovedSecret) {
  Reload(2, kNew);
  EXPECT_TRUE(RunUntil([this] {
    Send();
    return nodes_[1]->mesh_stats().connect_failures > 0;
  }));
  EXPECT_EQ(received_, 1u);
}

TEST_F(PeerSecretChangeTest, SenderStopsUsingTheConnectionOfARemovedSecret) {
  Reload(1, kNew);
  EXPECT_TRUE(RunUntil([this] {
    Send();
    return nodes_[1]->mesh_stats().connect_failures > 0;
  }));
  EXPECT_EQ(received_, 1u);
  EXPECT_THAT(log_, testing::HasSubstr("which is not in this node's peer-secret"));
}

}  // namespace
}  // namespace quadraft::net
