#include "node/audit/audit_sinks.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "net/http/server.h"
#include "node/audit/audit_log.h"
#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1}, kServer{2};
constexpr char kSyslog[] = "siem:6514", kWebhook[] = "siem:8080";

// Takes syslog messages and posts, as the test wants it.
struct Server : sim::Program {
  struct Received {
    std::vector<std::string> frames;
    std::vector<http::Request> posts;
    int status = 200;
  };

  Server(Env& env, Received& received) : received(received), web(env, {}) {
    listener = *env.network().Listen(kSyslog, [this](std::unique_ptr<Stream> stream) {
      streams.push_back(std::move(stream));
      auto bytes = std::make_shared<std::string>();
      streams.back()->SetHandlers(
          {.on_data = [this, bytes](std::string_view piece) { OnBytes(bytes.get(), piece); },
           .on_close = [](Status) {},
           .on_drain = [] {}});
    });
    EXPECT_TRUE(web.Start(kWebhook,
                          [this](http::Request request, http::ResponseWriter writer) {
                            this->received.posts.push_back(std::move(request));
                            EXPECT_TRUE(writer.Respond({.status = this->received.status}).ok());
                          })
                    .ok());
  }
  void OnBytes(std::string* bytes, std::string_view piece) {
    *bytes += piece;
    while (true) {
      const size_t space = bytes->find(' ');
      if (space == std::string::npos) return;
      const size_t length = std::stoul(bytes->substr(0, space));
      if (bytes->size() < space + 1 + length) return;
      received.frames.push_back(bytes->substr(space + 1, length));
      bytes->erase(0, space + 1 + length);
    }
  }

  Received& received;
  http::HttpServer web;
  std::unique_ptr<Listener> listener;
  std::vector<std::unique_ptr<Stream>> streams;
};

struct AuditSinkTest : testing::Test {
  struct Node : sim::Program {
    std::unique_ptr<AuditSink> sink;
    TaskScope tasks;
  };

  using Make = std::function<std::unique_ptr<AuditSink>(Env&)>;
  void Start(Make make) {
    world
        .AddProcess(kServer, "siem",
                    [this](Env& env) { return std::make_unique<Server>(env, received); })
        .Start();
    world
        .AddProcess(kNode, "n1",
                    [this, make](Env& env) {
                      auto node = std::make_unique<Node>();
                      node->sink = make(env);
                      node->tasks.Spawn(node->sink->Run());
                      sink = node->sink.get();
                      this->env = &env;
                      return node;
                    })
        .Start();
    world.RunFor(milliseconds(10));
  }
  void StartSyslog() {
    Start([](Env& env) { return MakeSyslogSink(env, kSyslog, "n1", audit::kLineBytesMax); });
  }
  void StartWebhook() {
    Start([](Env& env) {
      return *MakeWebhookSink(env, StrCat("http://", kWebhook, "/audit?key=secret"));
    });
  }
  void Offer(int count, const std::string& text = "") {
    for (int i = 0; i < count; ++i) {
      const audit::Record record{
          .node = kNode, .by = {.name = "alice"}, .text = text, .status = 200};
      lines.push_back(audit::NextLine(&end, audit::Members(record).text()));
      sink->Offer(lines.back());
    }
  }
  // The numbers of the lines that have arrived, which must be as they were sent.
  std::set<uint64_t> Arrived() {
    std::set<uint64_t> numbers;
    for (const std::string& frame : received.frames)
      numbers.insert(NumberOf(frame.substr(frame.find("{\"n\":"))));
    for (const http::Request& post : received.posts) {
      std::string_view body = post.body;
      EXPECT_TRUE(body.starts_with("[") && body.ends_with("]"));
      body = body.substr(1, body.size() - 2);
      while (!body.empty()) {
        const size_t newline = std::min(body.find(",\n"), body.size());
        numbers.insert(NumberOf(body.substr(0, newline)));
        body.remove_prefix(std::min(newline + 2, body.size()));
      }
    }
    return numbers;
  }
  uint64_t NumberOf(std::string_view line) {
    const auto link = audit::ReadLink(line);
    EXPECT_TRUE(link) << line;
    return link ? link->n : 0;
  }

  sim::World world{1};
  Server::Received received;
  AuditSink* sink = nullptr;
  Env* env = nullptr;
  audit::ChainEnd end;
  std::vector<std::string> lines;
};

TEST_F(AuditSinkTest, SyslogGetsEachRecordInAFrame) {
  StartSyslog();
  Offer(1000);
  world.RunFor(seconds(5));
  ASSERT_EQ(received.frames.size(), 1000u);
  EXPECT_TRUE(received.frames[0].starts_with(
      "<110>1 1970-01-01T00:00:00.000000Z n1 quadraft - request [audit@32473 n=\"1\""))
      << received.frames[0];
  EXPECT_TRUE(received.frames[0].ends_with(lines[0]));
  EXPECT_EQ(Arrived().size(), 1000u);
  EXPECT_EQ(sink->stats().delivered, 1000u);
  EXPECT_EQ(sink->waiting(), 0u);
}

TEST_F(AuditSinkTest, SyslogWaitsForAServerThatIsAway) {
  StartSyslog();
  Offer(10);
  world.RunFor(seconds(5));
  world.process(kServer).Crash();
  Offer(100);
  world.RunFor(seconds(100));
  Offer(100);
  EXPECT_EQ(sink->waiting(), 200u);
  world.process(kServer).Start();
  world.RunFor(seconds(100));
  EXPECT_EQ(Arrived().size(), 210u);
  EXPECT_EQ(sink->stats().delivered, 210u);
  EXPECT_EQ(sink->stats().lost, 0u);
}

class AuditSinkFlushTest : public AuditSinkTest {
 protected:
  // Returns how long the flush took.
  Duration Flush() {
    std::optional<Duration> took;
    auto flush = [&]() -> Task<void> {
      const MonotonicTime start = env->clock().Now();
      co_await sink->Flush(start + seconds(10));
      took = env->clock().Now() - start;
    };
    static_cast<Node*>(world.process(kNode).program())->tasks.Spawn(flush());
    while (!took) world.RunFor(milliseconds(1));
    return *took;
  }
};

TEST_F(AuditSinkFlushTest, WaitsUntilWebhookHasAllRecords) {
  StartWebhook();
  Offer(1200);
  EXPECT_LT(Flush(), seconds(1));
  EXPECT_EQ(Arrived().size(), 1200u);
}

TEST_F(AuditSinkFlushTest, WaitsUntilSyslogRecordsHaveLeft) {
  StartSyslog();
  Offer(10);
  EXPECT_LT(Flush(), seconds(1));
  static_cast<Node*>(world.process(kNode).program())->tasks.DestroyAll();
  world.RunFor(seconds(1));
  EXPECT_EQ(Arrived().size(), 10u);
}

TEST_F(AuditSinkFlushTest, DoesNotWaitForUnreachableServer) {
  StartSyslog();
  world.process(kServer).Crash();
  Offer(10);
  world.RunFor(seconds(30));
  EXPECT_EQ(Flush(), Duration(0));
}

TEST_F(AuditSinkTest, WhatWaitsHasABound) {
  StartSyslog();
  world.process(kServer).Crash();
  constexpr int kCount = 2 * kAuditSinkBytesMax / audit::kTextBytesMax;
  Offer(kCount, std::string(audit::kTextBytesMax, 'x'));
  EXPECT_GT(sink->stats().lost, 0u);
  world.process(kServer).Start();
  world.RunFor(seconds(100));
  EXPECT_EQ(sink->stats().delivered + sink->stats().lost, static_cast<uint64_t>(kCount));
  EXPECT_EQ(Arrived().size(), sink->stats().delivered);
}

TEST_F(AuditSinkTest, AWebhookGetsArrays) {
  StartWebhook();
  EXPECT_EQ(sink->name(), "http://siem:8080") << "the rest of the URL may be a secret";
  Offer(1200);
  world.RunFor(seconds(5));
  ASSERT_FALSE(received.posts.empty());
  EXPECT_LE(received.posts.size(), 4u);
  EXPECT_EQ(received.posts[0].path, "/audit");
  EXPECT_EQ(received.posts[0].query, "key=secret");
  EXPECT_EQ(http::Find(received.posts[0].headers, "content-type"), "application/json");
  EXPECT_EQ(Arrived().size(), 1200u);
  EXPECT_EQ(sink->stats().delivered, 1200u);
}

TEST_F(AuditSinkTest, AWebhookIsTriedAgainLaterAndLater) {
  StartWebhook();
  received.status = 503;
  Offer(10);
  world.RunFor(seconds(100));
  EXPECT_GT(received.posts.size(), 5u);
  EXPECT_LT(received.posts.size(), 9u);
  EXPECT_EQ(sink->stats().delivered, 0u);
  received.status = 204;
  world.RunFor(seconds(100));
  EXPECT_EQ(sink->stats().delivered, 10u);
  EXPECT_EQ(sink->stats().lost, 0u);
}

TEST_F(AuditSinkTest, AWebhookThatRefusesIsNotAskedForEver) {
  StartWebhook();
  received.status = 503;
  Offer(10);
  world.RunFor(std::chrono::hours(2));
  EXPECT_EQ(received.posts.size(), static_cast<size_t>(kWebhookAttemptsMax));
  EXPECT_EQ(sink->stats().lost, 10u);
  received.status = 400;
  Offer(5);
  world.RunFor(std::chrono::hours(1));
  EXPECT_EQ(received.posts.size(), static_cast<size_t>(kWebhookAttemptsMax) + 1);
  EXPECT_EQ(sink->stats().lost, 15u);
  EXPECT_EQ(sink->waiting(), 0u);
}

TEST_F(AuditSinkTest, TheAuditLogSendsCopiesOfWhatIsDurable) {
  struct LogNode : sim::Program {
    std::unique_ptr<AuditLog> log;
  };
  AuditLog* log = nullptr;
  StartSyslog();
  world
      .AddProcess(NodeId(3), "n3",
                  [&log](Env& env) {
                    auto node = std::make_unique<LogNode>();
                    const AuditOptions options{
                        .syslog = kSyslog, .webhook = StrCat("http://", kWebhook), .host = "n3"};
                    node->log = *AuditLog::Create(env, NodeId(3), options, nullptr);
                    node->log->Start();
                    log = node->log.get();
                    return node;
                  })
      .Start();
  world.RunFor(milliseconds(10));
  for (int i = 0; i < 100; ++i) log->Write({.node = NodeId(3), .status = 200});
  world.RunFor(seconds(5));
  EXPECT_EQ(received.frames.size(), 100u);
  EXPECT_FALSE(received.posts.empty());
  EXPECT_EQ(Arrived().size(), 100u);
  for (const auto& copy : log->sinks()) EXPECT_EQ(copy->stats().delivered, 100u) << copy->name();
}

TEST_F(AuditSinkTest, AWebhookNeedsAUrl) {
  StartSyslog();
  sim::Process& process = world.process(kNode);
  EXPECT_TRUE(absl::IsInvalidArgument(MakeWebhookSink(*process.env(), "ftp://x").status()));
}

}  // namespace
}  // namespace quadraft::node
