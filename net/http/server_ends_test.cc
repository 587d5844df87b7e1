// How connections end: by the client, by the server, too soon or too late.
#include "net/http/server_testing.h"

namespace quadraft::http {
namespace {

// Where the end of the connection is the end of the answer, only an answer that is whole may end
// so.
TEST_P(ServerTest, ToHttp10ABrokenOffAnswerBreaks) {
  hold = true;
  StartServer();
  for (const bool by_server : {false, true}) {
    auto client = NewClient();
    client->stream->Write("GET / HTTP/1.0\r\n\r\n");
    ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 1; }));
    EXPECT_TRUE(held[0].StartStream(200, {}).ok());
    EXPECT_TRUE(held[0].Write("half").ok());
    client->Await("half");
    if (by_server) {
      server = nullptr;
    } else {
      held[0].Abort("out of luck");
    }
    EXPECT_TRUE(client->AwaitClose());
    EXPECT_EQ(client->close_status.code(), absl::StatusCode::kUnavailable) << client->close_status;
    held.clear();
  }
}

// As `nc -N` does, and probes.
TEST_P(ServerTest, AClientThatHasSaidAllIsAnswered) {
  hold = true;
  StartServer();
  auto client = NewClient();
  client->stream->Write("GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n");
  client->stream->CloseWhenSent();
  client->Await("HTTP/1.1 ");
  ASSERT_EQ(held.size(), 1u);
  EXPECT_TRUE(held[0].Respond({.body = "first"}).ok());
  client->Await("first");
  ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 2; }));
  EXPECT_TRUE(held[1].StartStream(200, {}).ok());
  EXPECT_TRUE(held[1].Write("second").ok());
  EXPECT_TRUE(held[1].Finish().ok());
  EXPECT_TRUE(client->AwaitClose());
  EXPECT_TRUE(client->close_status.ok()) << client->close_status;
  EXPECT_EQ(client->Count("HTTP/1.1 200 OK\r\n"), 2);
  EXPECT_TRUE(client->got.ends_with("\r\n\r\n6\r\nsecond\r\n0\r\n\r\n")) << client->got;
  EXPECT_EQ(server->stats().clients_gone, 0u);
}

TEST_P(ServerTest, HalfARequestIsAnsweredWhenNoMoreComes) {
  StartServer();
  auto client = NewClient();
  client->stream->Write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nhalf");
  client->stream->CloseWhenSent();
  EXPECT_TRUE(client->AwaitClose());
  EXPECT_EQ(client->got.substr(9, 3), "400");
  EXPECT_TRUE(requests.empty());
}

TEST_P(ServerTest, WorkEndsWhenItsClientHasGone) {
  hold = true;
  StartServer();
  for (const bool streaming : {false, true}) {
    auto client = NewClient();
    client->stream->Write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 1; }));
    bool gone = false;
    held[0].OnClientGone([&] { gone = true; });
    if (streaming) {
      EXPECT_TRUE(held[0].StartStream(200, {}).ok());
      EXPECT_TRUE(held[0].Write("row").ok());
      client->Await("row");
    }
    client = nullptr;
    EXPECT_TRUE(pair->RunUntil([&] { return gone; }, seconds(5))) << streaming;
    held.clear();
  }
}

TEST_P(ServerTest, AClientThatGoesOnWritingStillReadsWhyItWasRefused) {
  StartServer({.body_bytes_max = 1000});
  auto client = NewClient();
  client->stream->Write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3000000\r\n\r\n");
  client->stream->Write(std::string(3'000'000, 'x'));
  client->Await("413 Content Too Large");
  EXPECT_TRUE(client->AwaitClose());
}

TEST_P(ServerTest, TooManyConnections) {
  hold = true;
  StartServer({.connections_max = 2});
  const std::string get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  auto first = NewClient(), second = NewClient();
  first->stream->Write(get);
  second->stream->Write(get);
  ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 2; }));
  auto third = NewClient();
  third->Await("503 Service Unavailable");
  EXPECT_TRUE(third->AwaitClose());
  EXPECT_TRUE(held[0].Respond({}).ok());
  first->Await("200 OK");
  hold = false;
  held.clear();
  second = nullptr;
  ASSERT_TRUE(pair->RunUntil([&] { return server->stats().connections_open < 2; }));
  auto fourth = NewClient();
  fourth->stream->Write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  fourth->Await("200 OK");
  EXPECT_EQ(server->stats().connections_refused, 1u);
  EXPECT_EQ(server->stats().connections_displaced, 0u);
}

TEST_P(ServerTest, IdleConnectionsGiveWayToNewOnes) {
  StartServer({.connections_max = 3});
  const std::string get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  auto first = NewClient(), second = NewClient(), third = NewClient();
  for (const auto* client : {&third, &first}) {
    (*client)->stream->Write(get);
    (*client)->Await("200 OK");
  }
  auto fourth = NewClient();  // The second has been idle for longest.
  EXPECT_TRUE(second->AwaitClose());
  EXPECT_TRUE(second->close_status.ok()) << second->close_status;
  auto fifth = NewClient();
  EXPECT_TRUE(third->AwaitClose());
  for (const auto* client : {&first, &fourth, &fifth}) {
    (*client)->got.clear();
    (*client)->stream->Write(get);
    (*client)->Await("200 OK");
  }
  EXPECT_EQ(server->stats().connections_displaced, 2u);
  EXPECT_EQ(server->stats().connections_refused, 0u);
}

class SimulatedServerTest : public ServerTest {};
INSTANTIATE_TEST_SUITE_P(Simulated, SimulatedServerTest, testing::Values(World::kSimulated));

// Else its machine throws away what it was told when the connection is reset. By the simulator's
// clock alone.
TEST_P(SimulatedServerTest, AnUploadThatWasRefusedMayGoOnForAWhile) {
  StartServer({.body_bytes_max = 1000, .linger_timeout = seconds(2), .linger_max = seconds(30)});
  std::unique_ptr<Stream> client;
  std::string got;
  a().network().Connect(server->address(), [&](StatusOr<std::unique_ptr<Stream>> opened) {
    client = *std::move(opened);
    client->SetHandlers({.on_data = [&](std::string_view bytes) { got.append(bytes); },
                         .on_close = [](Status) {},
                         .on_drain = [] {},
                         .on_end = [] {}});
    client->Write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3000000\r\n\r\n");
  });
  ASSERT_TRUE(pair->RunUntil([&] { return got.find("413 Content Too Large") != got.npos; }));
  int pieces = 0;
  while (server->stats().connections_open == 1 && pieces < 100) {
    client->Write("x");
    pair->RunFor(seconds(1));
    ++pieces;
  }
  EXPECT_GE(pieces, 29);
  EXPECT_LE(pieces, 32);
}

TEST_P(ServerTest, SlowRequestsTimeOut) {
  StartServer({.head_timeout = milliseconds(200),
               .body_timeout = milliseconds(300),
               .idle_timeout = milliseconds(400),
               .linger_timeout = milliseconds(100)});
  auto head = NewClient(), body = NewClient(), idle = NewClient(), steady = NewClient();
  head->stream->Write("GET / HT");
  body->stream->Write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\na");
  steady->stream->Write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n");
  for (int i = 0; i < 5; ++i) {
    pair->RunFor(milliseconds(150));
    steady->stream->Write("s");
    if (i == 0) head->stream->Write("T");  // Dripping does not help a head.
  }
  EXPECT_TRUE(head->AwaitClose());
  EXPECT_EQ(head->got.substr(9, 3), "408");
  EXPECT_TRUE(body->AwaitClose());
  EXPECT_EQ(body->got.substr(9, 3), "408");
  EXPECT_TRUE(idle->AwaitClose());
  EXPECT_EQ(idle->got, "");
  steady->Await("POST / sssss");
}

TEST_P(ServerTest, AClientThatDoesNotReadIsDroppedInTheEnd) {
  hold = true;
  StartServer({.write_timeout = milliseconds(200), .linger_timeout = milliseconds(100)});
  auto client = NewClient();
  client->stream->Write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 1; }));
  client->stream->PauseReading(true);
  EXPECT_TRUE(held[0].StartStream(200, {}).ok());
  EXPECT_TRUE(held[0].Write(std::string(64u << 20, 'x')).ok());
  bool gone = false;
  held[0].OnClientGone([&] { gone = true; });
  EXPECT_TRUE(pair->RunUntil([&] { return gone; }, seconds(5)));
}

TEST_P(ServerTest, StopIsGraceful) {
  hold = true;
  StartServer({.linger_timeout = milliseconds(100)});
  auto idle = NewClient(), busy = NewClient();
  busy->stream->Write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 1; }));
  bool stopped = false;
  server->Stop(seconds(10), [&] { stopped = true; });
  EXPECT_TRUE(idle->AwaitClose());
  idle = nullptr;
  pair->RunFor(milliseconds(300));
  EXPECT_FALSE(stopped) << "one request is under way";
  EXPECT_TRUE(held[0].Respond({.body = "last"}).ok());
  busy->Await("last");
  EXPECT_NE(busy->got.find("connection: close"), std::string::npos);
  EXPECT_TRUE(busy->AwaitClose());
  busy = nullptr;
  EXPECT_TRUE(pair->RunUntil([&] { return stopped; }));
}

TEST_P(ServerTest, StopBreaksWhatOutlastsTheGrace) {
  hold = true;
  StartServer();
  auto busy = NewClient();
  busy->stream->Write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  ASSERT_TRUE(pair->RunUntil([&] { return held.size() == 1; }));
  bool stopped = false;
  server->Stop(milliseconds(100), [&] { stopped = true; });
  EXPECT_TRUE(pair->RunUntil([&] { return stopped; }));
  EXPECT_TRUE(held[0].client_gone());
}

INSTANTIATE_ENV_PAIR_TEST(ServerTest);

}  // namespace
}  // namespace quadraft::http
