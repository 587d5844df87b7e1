// What is particular to the I/O threads. That their streams behave like all others is for the
// conformance tests, which also run on them (net/testing/env_pair.h).
#include "net/env/io_threads.h"

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/env/epoll_env.h"
#include "net/tls/certificate_folder.h"
#include "net/tls/issued.h"

namespace quadraft::net {
namespace {

// One end of a connection, with all that it has heard.
struct Party {
  void Attach(std::unique_ptr<Stream> opened) {
    stream = std::move(opened);
    stream->SetHandlers({.on_data =
                             [this](std::string_view bytes) {
                               got.append(bytes);
                               if (on_data) on_data(bytes);
                             },
                         .on_close = [this](Status status) { closed = std::move(status); },
                         .on_drain = [this] { ++drains; }});
  }

  std::unique_ptr<Stream> stream;
  std::string got;
  absl::AnyInvocable<void(std::string_view)> on_data;
  std::optional<Status> closed;
  int drains = 0;
};

// Returns `size` bytes in which a misplaced piece shows.
std::string Numbered(size_t size) {
  std::string bytes;
  for (size_t i = 0; bytes.size() < size; ++i) StrAppend(&bytes, i, ",");
  bytes.resize(size);
  return bytes;
}

class IoThreadsTest : public testing::Test {
 protected:
  void SetUp() override {
    TlsFiles files = *IssueCertificate(folder_, "server", {"127.0.0.1"}, 1);
    files.revoked = folder_ + "/crl.pem";
    const TlsFiles client = *IssueCertificate(folder_, "alice", {}, 1);
    node_ = *EpollEnv::Create({.tls = {.server = files},
                               .log_sink = [](LogLevel, std::string_view) {},
                               .io_threads = 2,
                               .loaded_for_testing = [this] { return loaded_(); }});
    outside_ = *EpollEnv::Create(
        {.tls = {.client = client}, .log_sink = [](LogLevel, std::string_view) {}});
    listener_ = *node_->network().Listen(
        "tls://127.0.0.1:0", [this](auto stream) { server_.Attach(std::move(stream)); });
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  bool RunUntil(absl::AnyInvocable<bool()> condition, Duration limit = seconds(30)) {
    const MonotonicTime end = node_->clock().Now() + limit;
    while (!condition() && node_->clock().Now() < end) {
      outside_->RunOnce(Duration(0));
      node_->RunOnce(milliseconds(1));
    }
    return condition();
  }

  void Connect() {
    server_ = {};
    client_ = {};
    outside_->network().Connect(listener_->address(), [this](auto stream) {
      if (stream.ok()) return client_.Attach(*std::move(stream));
      client_.closed = stream.status();
    });
    ASSERT_TRUE(RunUntil([this] { return client_.closed || (client_.stream && server_.stream); }));
  }

  // Sends a byte, which is the server's occasion to move the connection.
  void Poke() {
    const size_t before = server_.got.size();
    client_.stream->Write("!");
    ASSERT_TRUE(RunUntil([&] { return server_.got.size() > before; }));
  }
  void SetLoaded(bool loaded) {
    loaded_ = [loaded] { return loaded; };
  }
  void ConnectToThread() {
    SetLoaded(true);
    Connect();
    Poke();
    ASSERT_EQ(node_->connections_on_io_threads(), 1U);
  }

  const std::string folder_ = StrCat(testing::TempDir(), "/io-threads-", getpid());
  absl::AnyInvocable<bool()> loaded_ = [] { return false; };
  std::unique_ptr<EpollEnv> node_, outside_;
  std::unique_ptr<Listener> listener_;
  Party server_, client_;
};

TEST_F(IoThreadsTest, AConnectionFollowsTheLoad) {
  Connect();
  Poke();
  EXPECT_EQ(node_->connections_on_io_threads(), 0U);
  SetLoaded(true);
  Poke();
  EXPECT_EQ(node_->connections_on_io_threads(), 1U);
  EXPECT_THAT(server_.stream->certificate_names(), testing::Contains("alice"));
  SetLoaded(false);
  Poke();
  EXPECT_TRUE(RunUntil([this] { return node_->connections_on_io_threads() == 0; }));
  Poke();
  EXPECT_EQ(server_.got, "!!!!");
}

TEST_F(IoThreadsTest, MovesAndPausesLoseAndReorderNothing) {
  Random random(1, "moves");
  loaded_ = [&random] { return random.Next() % 2 == 0; };
  Connect();
  server_.on_data = [&](std::string_view bytes) {
    server_.stream->Write(std::string(bytes));
    if (random.Next() % 4 != 0) return;
    server_.stream->PauseReading(true);
    node_->executor().RunAfter(Duration(0), [this] { server_.stream->PauseReading(false); });
  };
  const std::string all = Numbered(3'000'000);
  size_t moves = 0;
  size_t place = 0;
  for (size_t sent = 0; sent < all.size();) {
    const std::string piece = all.substr(sent, 1 + random.Next() % (1U << random.Next() % 18));
    client_.stream->Write(piece);
    sent += piece.size();
    if (random.Next() % 3 == 0) continue;
    ASSERT_TRUE(RunUntil([&] { return client_.got.size() == sent; }));
    const size_t before = std::exchange(place, node_->connections_on_io_threads());
    if (before != place) ++moves;
  }
  ASSERT_TRUE(RunUntil([&] { return client_.got.size() == all.size(); }));
  EXPECT_TRUE(client_.got == all);
  EXPECT_GE(moves, 10U);
}

TEST_F(IoThreadsTest, APausedReaderHoldsTheClientBack) {
  ConnectToThread();
  server_.stream->PauseReading(true);
  const std::string all = Numbered(16U << 20);
  client_.stream->Write(all);
  EXPECT_FALSE(RunUntil([this] { return client_.drains > 0; }, milliseconds(300)));
  EXPECT_EQ(server_.got, "!");
  server_.stream->PauseReading(false);
  EXPECT_EQ(server_.got, "!") << "no callback inside PauseReading";
  ASSERT_TRUE(RunUntil([&] { return server_.got.size() > all.size(); }));
  EXPECT_TRUE(server_.got == "!" + all);
}

TEST_F(IoThreadsTest, ASlowClientHoldsTheWriterBackAlsoDuringAReturn) {
  for (const bool stays : {true, false}) {
    ConnectToThread();
    client_.stream->PauseReading(true);
    const std::string all = Numbered(16U << 20);
    server_.on_data = [&](std::string_view) { server_.stream->Write(all); };
    SetLoaded(stays);
    Poke();
    EXPECT_FALSE(RunUntil([this] { return server_.drains > 0; }, milliseconds(100)));
    EXPECT_GT(server_.stream->unsent_bytes(), kStreamBufferBytes);
    client_.stream->PauseReading(false);
    ASSERT_TRUE(RunUntil([&] {
      return client_.got.size() == all.size() && server_.stream->unsent_bytes() == 0 &&
             server_.drains > 0;
    }));
    EXPECT_EQ(server_.drains, 1);
    EXPECT_TRUE(client_.got == all);
  }
}

TEST_F(IoThreadsTest, AStreamThatIsDestroyedDuringItsReturnEndsAsAnyOther) {
  for (const bool closes : {true, false}) {
    ConnectToThread();
    server_.on_data = [&](std::string_view) {
      server_.stream->BreakUnlessClosed();
      server_.stream->Write("last words");
      if (closes) server_.stream->CloseWhenSent();
      server_.stream = nullptr;
    };
    SetLoaded(false);
    Poke();
    ASSERT_TRUE(RunUntil([this] { return client_.closed.has_value(); }));
    EXPECT_EQ(client_.closed->ok(), closes) << *client_.closed;
    EXPECT_EQ(client_.got, closes ? "last words" : "");
    EXPECT_EQ(node_->connections_on_io_threads(), 0U);
  }
}

TEST_F(IoThreadsTest, ARevocationReachesConnectionsAndHandshakesOnTheThreads) {
  ConnectToThread();
  EXPECT_EQ(node_->tls_handshakes().done, 1U);
  ASSERT_EQ(*RevokeIssued(folder_, "alice", RevokeWhich::kAll), 1U);
  node_->ReadCertificates();
  ASSERT_TRUE(RunUntil([this] { return server_.closed && client_.closed; }));
  EXPECT_THAT(std::string(Message(*server_.closed)), testing::HasSubstr("has been revoked"));
  Connect();
  EXPECT_THAT(std::string(Message(*client_.closed)), testing::HasSubstr("CERTIFICATE_REVOKED"));
  EXPECT_TRUE(RunUntil([this] { return node_->tls_handshakes().failed == 1; }));
}

TEST_F(IoThreadsTest, ShutdownSendsWhatWasWrittenAndLeavesStreamsUsable) {
  ConnectToThread();
  server_.stream->Write("last words");
  node_->loop().Shutdown();
  server_.stream->CloseWhenSent();
  server_.stream = nullptr;
  EXPECT_TRUE(RunUntil([this] { return client_.got == "last words"; }));
}

TEST_F(IoThreadsTest, SpreadWorkRunsOnTheThreadsAndEndsOnTheLoop) {
  auto* const spreading = dynamic_cast<SpreadingExecutor*>(&node_->executor());
  ASSERT_NE(spreading, nullptr);
  EXPECT_EQ(dynamic_cast<SpreadingExecutor*>(&outside_->executor()), nullptr);
  std::vector<std::thread::id> places(100);
  size_t ended = 0;
  for (std::thread::id& place : places) {
    spreading->Spread([&place] { place = std::this_thread::get_id(); },
                      [&place, &ended, loop = std::this_thread::get_id()] {
                        EXPECT_EQ(std::this_thread::get_id(), loop);
                        EXPECT_THAT(place, testing::Not(testing::AnyOf(loop, std::thread::id())));
                        ++ended;
                      });
  }
  ASSERT_TRUE(RunUntil([&] { return ended == places.size(); }));
  EXPECT_NE(places[0], places[1]);
}

TEST(IoThreadTest, TheClosuresOfARoundTravelInFewBatchesAndInOrder) {
  EventLoop loop(EventLoop::WithoutWorkers{});
  EventLoop other(EventLoop::WithoutWorkers{});
  Mailbox mailbox(loop, other);
  std::vector<size_t> ran;
  std::vector<size_t> expected;
  for (size_t i = 0; i < Mailbox::kBatchMax + 3; ++i) {
    mailbox.Send([&ran, i] { ran.push_back(i); });
    expected.push_back(i);
  }
  other.RunOnce(Duration(0));
  EXPECT_EQ(ran.size(), Mailbox::kBatchMax) << "the rest waits for the end of the sender's round";
  loop.RunOnce(Duration(0));
  other.RunOnce(Duration(0));
  EXPECT_EQ(ran, expected);
}

}  // namespace
}  // namespace quadraft::net
