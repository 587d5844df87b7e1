// The shortcut for requests that an I/O thread has parsed must never change what a handler gets.
#include "net/http/whole_request.h"

#include <string>

#include "gtest/gtest.h"
#include "net/http/server_testing.h"

namespace quadraft::http {
namespace {

constexpr ParserLimits kWholeLimits = {
    .target_bytes_max = 64, .head_bytes_max = 256, .header_count_max = 4, .body_bytes_max = 8};
constexpr std::string_view kInner = "GET /inner HTTP/1.1\r\nhost: h\r\n\r\n";

std::string PostOf(std::string_view body, std::string_view more_headers = "") {
  return StrCat("POST /outer?a=1 HTTP/1.1\r\nhost: h\r\n", more_headers,
                "content-length: ", body.size(), "\r\n\r\n", body);
}

TEST(WholeRequestTest, ParsesExactlyOneRequest) {
  const auto whole = ParseWholeRequest(PostOf("body", "connection: close\r\n"), kWholeLimits);
  ASSERT_NE(whole, nullptr);
  EXPECT_EQ(whole->request.path, "/outer");
  EXPECT_EQ(whole->request.query, "a=1");
  EXPECT_EQ(whole->request.body, "body");
  EXPECT_FALSE(whole->keep_alive);
  EXPECT_FALSE(whole->http_1_0);
}

TEST(WholeRequestTest, LeavesAllElseToTheConnection) {
  const std::string post = PostOf("body");
  for (size_t size = 0; size < post.size(); ++size)
    EXPECT_EQ(ParseWholeRequest(post.substr(0, size), kWholeLimits), nullptr) << size;
  for (const std::string& bytes : {post + "G", PostOf("too long a body"), std::string("nonsense"),
                                   PostOf("body", "expect: 100-continue\r\n")}) {
    EXPECT_EQ(ParseWholeRequest(bytes, kWholeLimits), nullptr) << bytes;
  }
}

class PreparedServerTest : public ServerTest {
 protected:
  // The first request takes the connection to an I/O thread.
  std::unique_ptr<RawClient> ClientOnThread() {
    auto client = NewClient();
    client->stream->Write("GET /first HTTP/1.1\r\nhost: h\r\n\r\n");
    client->Await("GET /first");
    return client;
  }
  void SendAlone(RawClient& client, std::string_view bytes) {
    const uint64_t expected = server->stats().received_bytes + bytes.size();
    client.stream->Write(std::string(bytes));
    ASSERT_TRUE(pair->RunUntil([&] { return server->stats().received_bytes == expected; }));
  }
};

TEST_P(PreparedServerTest, ABodyThatLooksLikeARequestStaysABody) {
  StartServer();
  const auto client = ClientOnThread();
  const std::string post = PostOf(kInner);
  SendAlone(*client, post.substr(0, post.size() - kInner.size()));
  SendAlone(*client, kInner);
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[1].path, "/outer");
  EXPECT_EQ(requests[1].body, kInner);
}

TEST_P(PreparedServerTest, ARequestWaitsForTheAnswerBeforeIt) {
  StartServer();
  const auto client = ClientOnThread();
  hold = true;
  SendAlone(*client, PostOf("body"));
  SendAlone(*client, kInner);
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[1].body, "body");
  EXPECT_TRUE(requests[1].secure);
  hold = false;
  EXPECT_TRUE(held[0].Respond({}).ok());
  client->Await("GET /inner");
}

TEST_P(PreparedServerTest, TheLimitOnAllBodiesHolds) {
  StartServer({.bodies_bytes_max = 4});
  const auto client = ClientOnThread();
  for (int i = 0; i < 2; ++i) SendAlone(*client, PostOf("four"));
  SendAlone(*client, PostOf("five!"));
  client->Await("503 Service Unavailable");
  EXPECT_EQ(requests.size(), 3U);
}

INSTANTIATE_TEST_SUITE_P(Threads, PreparedServerTest, testing::Values(World::kThreads));

}  // namespace
}  // namespace quadraft::http
