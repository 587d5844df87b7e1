#include "tools/cli/discovery/mdns_message.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <gtest/gtest.h>

namespace quadraft::cli {
namespace {

MdnsInstance NodeThree(std::vector<std::string> texts) {
  return {.label = "n3", .port = 7001, .ipv4 = inet_addr("10.0.0.3"), .texts = std::move(texts)};
}

TEST(MdnsMessageTest, AnAnswerNamesThePeerAndItsCluster) {
  const auto query = MdnsMessage::Parse(MdnsQuery());
  ASSERT_TRUE(query && query->AsksForService());
  const auto answer =
      MdnsMessage::Parse(MdnsAnswer(*query, NodeThree({"cluster=c", "peer=[::3]:7"}), false));
  ASSERT_EQ(answer->peers.size(), 1);
  EXPECT_EQ(answer->peers[0].instance, "n3._quadraft._tcp.local");
  EXPECT_EQ(answer->peers[0].cluster, "c");
  EXPECT_EQ(answer->peers[0].address, "[::3]:7");
  EXPECT_EQ(answer->peers[0].ttl_s, kMdnsTtlSeconds);
}

TEST(MdnsMessageTest, AnInstanceWithoutTextsIsFoundByItsServiceRecord) {
  const auto message = MdnsMessage::Parse(MdnsAnnouncement(NodeThree({""}), 60));
  ASSERT_EQ(message->peers.size(), 1);
  EXPECT_EQ(message->peers[0].address, "10.0.0.3:7001");
}

TEST(MdnsMessageTest, AGoodbyeHasNoAddress) {
  const auto message = MdnsMessage::Parse(MdnsAnnouncement(NodeThree({"peer=a:1"}), 0));
  ASSERT_EQ(message->peers.size(), 1);
  EXPECT_EQ(message->peers[0].ttl_s, 0);
  EXPECT_EQ(message->peers[0].address, "");
}

TEST(MdnsMessageTest, ANodeIsSilentIfItIsKnownOrNotAsked) {
  MdnsMessage query = *MdnsMessage::Parse(MdnsQuery());
  query.known = {"n3._quadraft._tcp.local"};
  EXPECT_EQ(MdnsAnswer(query, NodeThree({}), false), "");
  query.questions = {{"_http._tcp.local", ns_t_ptr}, {"n4.local", ns_t_a}};
  EXPECT_EQ(MdnsAnswer(query, NodeThree({}), false), "");
  query.questions = {{"n3.local", ns_t_any}};
  EXPECT_NE(MdnsAnswer(query, NodeThree({}), false), "");
}

TEST(MdnsMessageTest, AnOrdinaryResolverGetsItsIdAndAShortTimeToLive) {
  MdnsMessage query = *MdnsMessage::Parse(MdnsQuery());
  query.id = 77;
  const auto answer = MdnsMessage::Parse(MdnsAnswer(query, NodeThree({}), true));
  EXPECT_EQ(answer->id, 77);
  EXPECT_EQ(answer->peers.at(0).ttl_s, 10);
}

TEST(MdnsMessageTest, EveryTruncatedMessageIsRefused) {
  const std::string whole = MdnsAnnouncement(NodeThree({"cluster=c"}), 60);
  for (size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(MdnsMessage::Parse(whole.substr(0, size))) << size;
}

}  // namespace
}  // namespace quadraft::cli
