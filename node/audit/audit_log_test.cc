#include "node/audit/audit_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "core/audit/verify.h"
#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr NodeId kNode{1};
constexpr Duration kDay = std::chrono::hours(24);

// What the cluster keeps, without a cluster.
struct Keeper : HeadKeeper {
  Task<StatusOr<Kept>> Read() override {
    if (away) co_return Unavailable("no leader");
    co_return Kept{.seed = std::string(audit::SigningKey::kSeedBytes, 's'), .newest = newest};
  }
  Task<Status> Keep(std::string head) override {
    if (away) co_return Unavailable("no leader");
    newest = std::move(head);
    ++kept;
    co_return OkStatus();
  }
  bool away = false;
  int kept = 0;
  std::string newest;
};

struct AuditLogTest : testing::Test {
  struct Program : sim::Program {
    Program(Env& env, const AuditOptions& options, Keeper* keeper)
        : env(env), log(*AuditLog::Create(env, kNode, options, keeper)) {
      log->Start();
    }
    Env& env;
    std::unique_ptr<AuditLog> log;
    TaskScope tasks;
  };

  AuditLogTest() {
    world.AddProcess(kNode, "n1",
                     [this](Env& env) { return std::make_unique<Program>(env, options, &keeper); });
  }
  sim::Process& process() { return world.process(kNode); }
  sim::SimDisk& disk() { return process().disk(); }
  Program* program() { return static_cast<Program*>(process().program()); }
  AuditLog& log() { return *program()->log; }
  void Start() {
    process().Start();
    world.RunFor(milliseconds(50));
    ASSERT_NE(program(), nullptr);
  }

  // Records by user names that count up: all are asked for, and `acknowledged` has those that were
  // called done.
  void Write() {
    const std::string user = StrCat("u", asked++);
    program()->tasks.Spawn([](AuditLogTest& test, std::string user) -> Task<void> {
      AuditLog& log = test.log();
      const audit::Record record{.time = test.program()->env.clock().WallNow(),
                                 .node = kNode,
                                 .by = {.name = user},
                                 .status = 200};
      const Status done =
          co_await log.Record(record, test.program()->env.clock().Now() + seconds(30));
      if (done.ok()) test.acknowledged.insert(user);
    }(*this, user));
  }
  void WriteMany(int count, Duration every) {
    for (int i = 0; i < count && program() != nullptr; ++i) {
      Write();
      world.RunFor(every);
    }
  }

  std::vector<std::string> Files() {
    std::vector<std::string> files = *disk().List("audit");
    std::erase_if(files, [](const std::string& name) { return !name.ends_with(".jsonl"); });
    return files;
  }
  std::string Text() {
    std::string text;
    for (const std::string& name : Files()) text += disk().Peek("audit/" + name);
    return text;
  }
  // Of all records, in their order.
  std::vector<std::string> Users() {
    constexpr std::string_view kBefore = "\"user\":\"";
    const std::string text = Text();
    std::vector<std::string> users;
    for (size_t at = text.find(kBefore); at != std::string::npos; at = text.find(kBefore, at)) {
      at += kBefore.size();
      users.push_back(text.substr(at, text.find('"', at) - at));
    }
    return users;
  }
  bool Has(const std::string& user) {
    const std::vector<std::string> users = Users();
    return std::find(users.begin(), users.end(), user) != users.end();
  }
  void ExpectAllAcknowledged() {
    const std::vector<std::string> users = Users();
    const std::set<std::string> recorded(users.begin(), users.end());
    EXPECT_EQ(recorded.size(), users.size()) << "a request has two records";
    EXPECT_TRUE(
        std::includes(recorded.begin(), recorded.end(), acknowledged.begin(), acknowledged.end()));
  }
  audit::Verifier::Report Verify() {
    std::vector<audit::Head> known;
    if (!keeper.newest.empty()) known.push_back(*audit::Head::Parse(keeper.newest));
    audit::Verifier verifier({.known = std::move(known)});
    for (const std::string& name : Files()) {
      verifier.BeginFile(name);
      verifier.Feed(disk().Peek("audit/" + name));
    }
    return verifier.Finish();
  }
  std::string Bad() {
    const auto report = Verify();
    return report.bad ? report.bad->Text() : "";
  }

  sim::World world{1};
  AuditOptions options;
  Keeper keeper;
  int asked = 0;
  std::set<std::string> acknowledged;
};

TEST_F(AuditLogTest, RecordsGoToTheFileOfTheDayOffTheRequestsWay) {
  Start();
  Write();
  EXPECT_EQ(acknowledged.size(), 1u) << "nobody waits for the disk";
  WriteMany(99, milliseconds(1));
  world.RunFor(milliseconds(50));
  const auto report = Verify();
  EXPECT_FALSE(report.bad) << report.bad->Text();
  EXPECT_EQ(report.records, 100u);
  EXPECT_EQ(log().stats().records, 100u);
  EXPECT_EQ(log().stats().waiting_bytes, 0u);
  EXPECT_EQ(Files(), std::vector<std::string>{"000000000001.2025-06-15.jsonl"});
}

TEST_F(AuditLogTest, WithMustARecordIsDurableBeforeTheAnswer) {
  options.must = true;
  Start();
  Write();
  EXPECT_TRUE(acknowledged.empty());
  world.RunFor(milliseconds(20));
  EXPECT_EQ(acknowledged.size(), 1u);
  disk().set_next_crash(sim::CrashStyle::kLoseAll);
  process().Crash();
  EXPECT_TRUE(Has("u0"));
}

TEST_F(AuditLogTest, TheClusterHasAHeadOfEachMinuteWithRecords) {
  Start();
  world.RunFor(seconds(200));
  EXPECT_EQ(keeper.kept, 0) << "there is nothing to sign";
  Write();
  world.RunFor(seconds(300));
  EXPECT_EQ(keeper.kept, 1);
  keeper.away = true;
  Write();
  world.RunFor(seconds(300));
  EXPECT_EQ(keeper.kept, 1);
  keeper.away = false;
  world.RunFor(seconds(61));
  EXPECT_EQ(keeper.kept, 2);
  const auto report = Verify();
  EXPECT_FALSE(report.bad) << report.bad->Text();
  EXPECT_EQ(report.heads, 2u);
  EXPECT_EQ(report.since_head, 0u);
}

// Power goes at each write, sync and change of a name in turn.
struct CrashTest : AuditLogTest {
  void CrashAt(uint64_t n) {
    SCOPED_TRACE(n);
    process().Start();
    disk().DieAtNth(sim::kDiskAppend | sim::kDiskSync | sim::kDiskName, n, [this] {
      ++crashes;
      process().Crash();
    });
    world.RunFor(milliseconds(1));
    WriteMany(20, microseconds(400));
    world.RunFor(seconds(70));  // There is a head.
    WriteMany(5, microseconds(400));
    disk().DieAtNth(0, 0, nullptr);
    process().Crash();
    Start();
    Write();
    world.RunFor(milliseconds(100));
    ExpectAllAcknowledged();
    EXPECT_EQ(Bad(), "");
    EXPECT_FALSE(Verify().torn);
    EXPECT_FALSE(log().stats().broken);
    mended += Verify().mended;
    process().Crash(sim::CrashKind::kKill);
  }
  int crashes = 0;
  uint64_t mended = 0;
};

TEST_F(CrashTest, OfANewLog) {
  options.must = true;
  for (uint64_t n = 1; n < 60 && !HasFailure(); ++n) {
    disk().Wipe();
    keeper = {};
    acknowledged.clear();
    CrashAt(n);
  }
  EXPECT_GT(crashes, 30);
  EXPECT_GT(mended, 0u);
}

TEST_F(CrashTest, OfOneThatGoesOn) {
  options.must = true;
  for (uint64_t n = 1; n < 60 && !HasFailure(); ++n) CrashAt(n);
  EXPECT_GT(crashes, 30);
  EXPECT_GT(mended, 0u);
  EXPECT_GT(keeper.kept, 0);
}

TEST_F(AuditLogTest, EachCallOfTheDiskMayFail) {
  options.must = true;
  for (uint64_t n = 1; !HasFailure(); ++n) {
    SCOPED_TRACE(n);
    disk().Wipe();
    keeper = {};
    acknowledged.clear();
    process().Start();
    disk().FailNth(sim::kDiskAny, n);
    world.RunFor(milliseconds(1));
    WriteMany(20, microseconds(400));
    world.RunFor(seconds(70));
    EXPECT_EQ(acknowledged.size(), 20u);
    if (disk().nth_pending()) {  // There are no more calls than that.
      EXPECT_GT(n, 20u);
      break;
    }
    process().Crash();
    ExpectAllAcknowledged();
    EXPECT_EQ(Bad(), "");
  }
}

TEST_F(AuditLogTest, ADiskThatFailsNowAndThenEndsNothing) {
  options.must = true;
  Start();
  disk().FailWithChance(sim::kDiskAny, 200'000);
  WriteMany(300, milliseconds(20));
  disk().FailWithChance(sim::kDiskAny, 0);
  world.RunFor(seconds(40));
  EXPECT_GT(disk().injected_errors(), 3u);
  EXPECT_EQ(acknowledged.size(), 300u);
  ExpectAllAcknowledged();
  EXPECT_EQ(Bad(), "");
  EXPECT_EQ(Verify().unrecorded, 0u);
}

TEST_F(AuditLogTest, AFileADayForAsLongAsTheOperatorSays) {
  options.keep_days = 3;
  Start();
  for (int day = 0; day < 8; ++day) {
    Write();
    world.RunFor(kDay);
    EXPECT_EQ(Bad(), "");
  }
  // 2025-06-15 and seven days more; since then the eighth has gone by.
  const std::vector<std::string> files = Files();
  ASSERT_GE(files.size(), 2u);
  EXPECT_LE(files.size(), 3u);
  EXPECT_GE(audit::FileName::Parse(files.front())->day, "2025-06-21");
  EXPECT_NE(Text().find("\"event\":\"removed\""), std::string::npos);
  EXPECT_FALSE(Has("u0"));
  EXPECT_TRUE(Has("u7"));
  // Somebody else removes a file.
  ASSERT_TRUE(disk().Remove("audit/" + files.front()).ok());
  EXPECT_NE(Bad().find("missing, and the log does not say that it removed them"), std::string::npos)
      << Bad();
}

TEST_F(AuditLogTest, AClockThatJumpedRemovesNothing) {
  options.keep_days = 3;
  Start();
  Write();
  world.RunFor(seconds(60));
  process().SetWallOffset(1000 * kDay);
  WriteMany(3, seconds(600));
  process().SetWallOffset(Duration(0));
  WriteMany(3, seconds(3600));
  EXPECT_EQ(Files().size(), 3u);
  EXPECT_EQ(Bad(), "");
  for (int day = 0; day < 6; ++day) {
    world.RunFor(kDay);
    Write();
  }
  world.RunFor(seconds(7200));
  EXPECT_LE(Files().size(), 4u) << "the file of a day to come is as old as the one after it";
  EXPECT_EQ(Bad(), "");
}

TEST_F(AuditLogTest, AFullDiskLeavesOutRecordsAndSaysHowMany) {
  Start();
  WriteMany(5, milliseconds(10));
  disk().set_capacity_bytes(disk().used_bytes());
  constexpr int kCount = 2 * kAuditQueueBytesMax / audit::kTextBytesMax;
  for (int i = 0; i < kCount; ++i)
    log().Write({.node = kNode, .text = std::string(audit::kTextBytesMax, 'x'), .status = 200});
  EXPECT_TRUE(log().CheckRoom().ok());
  world.RunFor(seconds(10));
  EXPECT_FALSE(log().stats().trouble.ok());
  const uint64_t missing = log().stats().missing;
  EXPECT_GT(missing, 0u);
  disk().set_capacity_bytes(uint64_t{1} << 40);
  world.RunFor(seconds(10));
  EXPECT_TRUE(log().stats().trouble.ok()) << log().stats().trouble;
  const auto report = Verify();
  EXPECT_FALSE(report.bad) << report.bad->Text();
  EXPECT_EQ(report.unrecorded, missing);
  EXPECT_EQ(log().stats().records + missing, uint64_t{5 + kCount});
}

TEST_F(AuditLogTest, WithMustAFullDiskRefusesRequests) {
  options.must = true;
  Start();
  EXPECT_TRUE(log().CheckRoom().ok());
  disk().set_capacity_bytes(disk().used_bytes());
  const Status refused = log().CheckRoom();
  EXPECT_TRUE(absl::IsResourceExhausted(refused)) << refused;
  EXPECT_NE(Message(refused).find("node 1 cannot write its audit log"), std::string::npos)
      << refused;
  Write();  // It was let in before.
  world.RunFor(seconds(10));
  EXPECT_TRUE(acknowledged.empty());
  disk().set_capacity_bytes(uint64_t{1} << 40);
  world.RunFor(seconds(10));
  EXPECT_EQ(acknowledged.size(), 1u);
  EXPECT_TRUE(log().CheckRoom().ok());
  EXPECT_EQ(Verify().unrecorded, 0u);
}

// ---- Changes while the node is stopped

struct TamperTest : AuditLogTest {
  TamperTest() {
    Start();
    WriteMany(20, seconds(1));
    world.RunFor(seconds(100));
    WriteMany(5, seconds(1));
    process().Crash(sim::CrashKind::kKill);
    EXPECT_FALSE(keeper.newest.empty());
    path = "audit/" + Files().front();
  }
  void Replace(const std::string& text) {
    auto file = disk().Open(path, OpenMode::kCreate);
    ASSERT_TRUE((*file)->Append(text).ok());
    ASSERT_TRUE((*file)->SyncNow().ok());
  }
  void ExpectBroken(const std::string& why) {
    Start();
    world.RunFor(seconds(100));
    EXPECT_TRUE(log().stats().broken);
    EXPECT_NE(Bad().find("when the node started: "), std::string::npos) << Bad();
    EXPECT_NE(Bad().find(why), std::string::npos) << Bad();
    // It is said once, and the log goes on.
    process().Crash(sim::CrashKind::kKill);
    Start();
    Write();
    world.RunFor(seconds(100));
    EXPECT_FALSE(log().stats().broken);
  }
  std::string path;
};

TEST_F(TamperTest, AWholeLogGoesOn) {
  Start();
  world.RunFor(seconds(100));
  EXPECT_FALSE(log().stats().broken);
  EXPECT_EQ(Bad(), "");
}

TEST_F(TamperTest, ATailThatWasCutIsNotForgotten) {
  const std::string text = Text();
  size_t end = 0;
  for (int i = 0; i < 10; ++i) end = text.find('\n', end) + 1;
  Replace(text.substr(0, end));
  ExpectBroken("the end was cut off");
}

TEST_F(TamperTest, ALogThatWasWrittenAnewIsNotForgotten) {
  audit::ChainEnd end;
  std::string text;
  for (int i = 0; i < 40; ++i) {
    const audit::Record record{.node = kNode, .by = {.name = "mallory"}};
    StrAppend(&text, audit::NextLine(&end, audit::Members(record).text()), "\n");
  }
  Replace(text);
  ExpectBroken("the log was rewritten");
}

TEST_F(TamperTest, ALogThatWasRemovedIsNotForgotten) {
  ASSERT_TRUE(disk().Remove(path).ok());
  ExpectBroken("the end was cut off");
}

// The process could end between the write of such a head and the sending of its copy.
TEST_F(AuditLogTest, SignsNoHeadAfterFlush) {
  Start();
  WriteMany(3, milliseconds(10));
  program()->tasks.Spawn(log().Flush(program()->env.clock().Now() + seconds(1)));
  world.RunFor(seconds(1));
  const std::string flushed = Text();
  world.RunFor(3 * kAuditHeadInterval);
  EXPECT_EQ(Users().size(), 3u);
  EXPECT_EQ(Text(), flushed);
}

}  // namespace
}  // namespace quadraft::node
