#include "tools/cli/security/audit.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/audit/chain.h"
#include "core/audit/record.h"

namespace quadraft::cli {
namespace {

namespace fs = std::filesystem;

constexpr NodeId kNode{1};

// A log of two days: alice reads, bob is refused, and somebody tries formulas.
struct AuditCommandTest : testing::Test {
  AuditCommandTest() {
    fs::remove_all(data);
    fs::create_directories(data / "audit");
    options.data = data.string();
    Begin("2026-12-21");
    Add({.time = At(21), .by = {.name = "alice"}, .right = "read", .rows = 7, .status = 200});
    Add({.time = At(21),
         .by = {.name = "bob"},
         .right = "insert",
         .status = 403,
         .reason = "bob may only read"});
    AddHead();
    Begin("2026-12-22");
    Add({.time = At(22),
         .by = {.name = "=cmd|' /C calc'!A0"},
         .right = "read",
         .status = 500,
         .reason = "a\nb,\"c\"\u202e"});
    Add({.time = At(22),
         .by = {.name = "alice"},
         .right = "insert",
         .graphs = {"http://e/g", ""},
         .rows = 1,
         .status = 200,
         .index = LogIndex(9)});
  }
  static WallTime At(int day) {
    return *audit::ReadTimeText(StrCat("2026-12-", day, "T10:47:56.123456Z"));
  }
  static audit::SigningKey Key() {
    return *audit::SigningKey::FromSeed(std::string(audit::SigningKey::kSeedBytes, 'k'));
  }
  void Begin(const std::string& day) {
    file = data / "audit" / audit::FileName{.first = end.n + 1, .day = day}.text();
  }
  void Append(const std::string& bytes) const { std::ofstream(file, std::ios::app) << bytes; }
  void Add(audit::Record record) {
    record.node = kNode;
    record.from = "10.0.0.7:41234";
    record.method = "POST";
    record.path = "/sparql";
    Append(audit::NextLine(&end, audit::Members(record).text()) + "\n");
  }
  void AddHead() {
    head = audit::NextLine(&end, audit::HeadMembers(end, At(21), kNode, Key()));
    Append(head + "\n");
  }

  // What was printed, when the exit code is as expected.
  std::string Run(int expected = 0, const std::function<bool()>& more = [] { return false; }) {
    std::ostringstream out, errors;
    EXPECT_EQ(Audit(options, out, errors, more), expected) << errors.str();
    return expected == 0 ? out.str() : errors.str();
  }
  static int Count(const std::string& text, const std::string& what) {
    int count = 0;
    for (size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + 1))
      ++count;
    return count;
  }

  const fs::path data = fs::path(testing::TempDir()) / "audit_command_test";
  AuditOptions options;
  fs::path file;
  audit::ChainEnd end;
  std::string head;
};

TEST_F(AuditCommandTest, ShowsATable) {
  EXPECT_EQ(
      Run(),
      "TIME                      USER          FROM                   REQUEST                   "
      "RIGHT          STATUS  ROWS    DETAILS\n"
      "2026-12-21T10:47:56.123Z  alice         10.0.0.7:41234         POST /sparql              "
      "read           200     7\n"
      "2026-12-21T10:47:56.123Z  bob           10.0.0.7:41234         POST /sparql              "
      "insert         403     -       bob may only read\n"
      "2026-12-22T10:47:56.123Z  =cmd|' /C calc'!A0  10.0.0.7:41234         POST /sparql         "
      "     read           500     -       a\\nb,\\\"c\\\"\\u202e\n"
      "2026-12-22T10:47:56.123Z  alice         10.0.0.7:41234         POST /sparql              "
      "insert         200     1       http://e/g default\n");
}

TEST_F(AuditCommandTest, ShowsWhatIsAskedFor) {
  options.output = "json";
  EXPECT_EQ(Count(Run(), "\n"), 4);
  options.user = "alice";
  EXPECT_EQ(Count(Run(), "\n"), 2);
  options.since = "2026-12-22";
  EXPECT_EQ(Count(Run(), "\n"), 1);
  options = {.data = options.data, .until = "2026-12-21T10:47", .output = "json"};
  EXPECT_EQ(Count(Run(), "\n"), 2);
  options.until = "2026-12-21 10:46:00Z";
  EXPECT_EQ(Run(), "");
  const std::pair<const char*, int> outcomes[] = {
      {"ok", 2}, {"refused", 1}, {"failed", 1}, {"403", 1}, {"404", 0}};
  for (const auto& [outcome, count] : outcomes) {
    options = {.data = options.data, .outcome = outcome, .output = "json"};
    EXPECT_EQ(Count(Run(), "\n"), count) << outcome;
  }
}

TEST_F(AuditCommandTest, FollowsWhatIsWritten) {
  options.output = "json";
  options.follow = true;
  int looks = 0;
  const std::string shown = Run(0, [&] {
    switch (++looks) {
      case 1:
        Append("{\"n\":");  // A record that is being written.
        return true;
      case 2:
        fs::resize_file(file, fs::file_size(file) - 5);
        Add({.time = At(22), .by = {.name = "carol"}});
        return true;
      case 3:
        Begin("2026-12-23");
        Add({.time = At(23), .by = {.name = "dave"}});
        return true;
      default:
        return false;
    }
  });
  EXPECT_EQ(Count(shown, "\n"), 6);
  EXPECT_EQ(Count(shown, "carol"), 1);
  EXPECT_EQ(Count(shown, "dave"), 1);
}

TEST_F(AuditCommandTest, ExportsAllLinesAsTheyAre) {
  options.verb = "export";
  std::string all;
  for (const char* const name :
       {"000000000001.2026-12-21.jsonl", "000000000004.2026-12-22.jsonl"}) {
    std::ostringstream text;
    text << std::ifstream(data / "audit" / name).rdbuf();
    all += text.str();
  }
  EXPECT_EQ(Run(), all);
}

TEST_F(AuditCommandTest, ExportsCellsThatNoSpreadsheetCalculates) {
  options.verb = "export";
  options.output = "csv";
  options.since = "2026-12-22";
  const std::string csv = Run();
  EXPECT_TRUE(csv.starts_with("n,time,node,event,user,groups,")) << csv;
  EXPECT_NE(csv.find("\r\n4,2026-12-22T10:47:56.123456Z,1,request,'=cmd|' /C calc'!A0,"),
            std::string::npos)
      << csv;
  EXPECT_NE(csv.find(R"(,500,"a\nb,\""c\""\u202e",)"), std::string::npos) << csv;
  EXPECT_EQ(Count(csv, "\n"), 3);
}

TEST_F(AuditCommandTest, VerifiesAWholeLog) {
  options.verb = "verify";
  const std::string said = Run();
  EXPECT_TRUE(
      said.starts_with("whole: 5 records in 2 files, to record 5\nsigned: 1 head, with the key " +
                       Key().public_key()))
      << said;
  Append("{\"n\":6,\"ev");
  EXPECT_NE(Run().find("000000000004.2026-12-22.jsonl:3: record 6 was not written to its end"),
            std::string::npos);
}

TEST_F(AuditCommandTest, VerifyNamesTheFirstBadRecord) {
  options.verb = "verify";
  const fs::path first = data / "audit" / "000000000001.2026-12-21.jsonl";
  std::fstream(first, std::ios::in | std::ios::out).seekp(100).put('x');
  const std::string said = Run(1);
  EXPECT_TRUE(said.starts_with("quadraft: 000000000001.2026-12-21.jsonl:1: record 1 was changed"))
      << said;
}

TEST_F(AuditCommandTest, VerifyTakesAKeyAndHeadsFromElsewhere) {
  options.verb = "verify";
  options.keys = {Key().public_key()};
  options.heads = (data / "heads").string();
  std::ofstream(options.heads) << head << "\n";
  EXPECT_EQ(Count(Run(), "--key"), 0);
  options.keys = {std::string(64, 'a')};
  EXPECT_NE(Run(1).find("this head is signed with the key"), std::string::npos);
  options.keys = {"abc"};
  Run(2);
  options.keys.clear();
  fs::resize_file(data / "audit" / "000000000001.2026-12-21.jsonl", 0);
  fs::remove(file);
  EXPECT_NE(Run(1).find("the end was cut off"), std::string::npos);
  std::ofstream(options.heads) << "no head\n";
  EXPECT_NE(Run(2).find("heads:1: this is not a head"), std::string::npos);
}

TEST_F(AuditCommandTest, WrongUse) {
  const auto fails = [&](const AuditOptions& wrong, const char* why) {
    options = wrong;
    const std::string said = Run(2);
    EXPECT_NE(said.find(why), std::string::npos) << said;
  };
  const std::string folder = options.data;
  fails({.data = folder + "/none"}, "there is no audit log in ");
  fails({.data = folder, .since = "yesterday"}, "--since: \"yesterday\" is not a time");
  fails({.data = folder, .until = "2026-02-30"}, "--until: ");
  fails({.data = folder, .until = "2026-02-20T1"}, "--until: ");
  fails({.data = folder, .outcome = "bad"}, "--outcome: ");
  fails({.verb = "verify", .data = folder, .heads = folder + "/none"}, "is not readable");
  fails({.verb = "verify", .data = folder, .follow = true}, "--follow is for audit show");
  fails({.data = folder, .output = "csv"}, "audit show has no output csv");
  fails({.verb = "export", .data = folder, .output = "table"}, "audit export has no output table");
}

// Whatever stands in the files, a line is skipped or shown.
TEST_F(AuditCommandTest, OddLines) {
  Append(
      "\n[]\n{}\n{\"time\":5,\"user\":[1,{}],\"status\":\"x\",\"event\":7}\n{\"n\":1e999}\n\xff\n");
  Run();
  options.verb = "export";
  options.output = "csv";
  Run();
  options.verb = "verify";
  options.output = "";
  Run(1);
}

}  // namespace
}  // namespace quadraft::cli
