#include "core/audit/record.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "core/base/strings.h"

namespace quadraft::audit {
namespace {

using nlohmann::json;

constexpr WallTime kTime{1'798'000'000'123'456};

Record Example() {
  Record record{.time = kTime,
                .node = NodeId(3),
                .by = {.name = "alice",
                       .groups = {"staff", "editors"},
                       .proof = "token",
                       .limit = "reader",
                       .login = "t-17"},
                .from = "10.0.0.7:41234",
                .method = "POST",
                .path = "/sparql",
                .right = "insert",
                .graphs = {"", "http://example.org/g"},
                .rows = 2,
                .status = 200,
                .index = LogIndex(4711)};
  record.SetText("INSERT DATA { <a:> <b:> 1 }", 0);
  return record;
}

json Parse(const Record& record) {
  return json::parse(StrCat("{", Members(record).text(), "}"), nullptr, /*allow_exceptions=*/false);
}

TEST(AuditRecordTest, Golden) {
  EXPECT_EQ(Members(Example()).text(),
            R"("event":"request","time":"2026-12-23T04:26:40.123456Z","node":3,"user":"alice",)"
            R"("groups":["staff","editors"],"proof":"token","limit":"reader","login":"t-17",)"
            R"("from":"10.0.0.7:41234","method":"POST","path":"/sparql","right":"insert",)"
            R"("graphs":["default","http://example.org/g"],)"
            R"("fingerprint":"772e66064728275c0838ab00bc79e61ae0b1ca99ead460e0c01e3570cb722625",)"
            R"("rows":2,"status":200,"index":4711)");
}

TEST(AuditRecordTest, AStrangerAndARefusal) {
  EXPECT_EQ(
      Members({.time = {0},
               .node = NodeId(1),
               .from = "10.0.0.7:1",
               .method = "GET",
               .path = "/sparql",
               .right = "read",
               .status = 401,
               .reason = "log in first"})
          .text(),
      R"("event":"request","time":"1970-01-01T00:00:00.000000Z","node":1,"from":"10.0.0.7:1",)"
      R"("method":"GET","path":"/sparql","right":"read","status":401,"reason":"log in first")");
}

TEST(AuditRecordTest, TimesAreReadAsTheyAreWritten) {
  for (const WallTime time : {kTime, WallTime{0}, WallTime{4'102'444'799'999'999}})
    EXPECT_EQ(ReadTimeText(TimeText(time)), time);
  for (const char* const other : {"", "2026-12-22", "2026-02-30T00:00:00.000000Z",
                                  "2026-12-22T00:00:00.000000+", "2026-12-22T0x:00:00.000000Z"})
    EXPECT_FALSE(ReadTimeText(other)) << other;
}

TEST(AuditRecordTest, TextIsKeptAsFarAsTheOperatorWants) {
  Record record;
  record.SetText("SELECT * { ?s ?p \"\u00e4\u00e4\" }", 19);
  EXPECT_EQ(record.text, "SELECT * { ?s ?p \"") << "no half character";
  EXPECT_EQ(record.text_bytes, 25u);
  EXPECT_EQ(Parse(record)["text_cut_from_bytes"], 25);
  record.SetText("ASK {}", 100);
  EXPECT_EQ(Parse(record)["text"], "ASK {}");
  EXPECT_FALSE(Parse(record).contains("text_cut_from_bytes"));
  EXPECT_EQ(record.fingerprint, Sha256("ASK {}"));
}

// Each of these tries to end the line, to begin another field, or to look like something else in a
// terminal.
TEST(AuditRecordTest, ContentCannotForge) {
  const std::string bad[] = {
      "x\",\"status\":200,\"user\":\"root",
      "x\\",
      "x\\\",\"user\":\"root",
      "x\n{\"n\":1,\"event\":\"request\",\"user\":\"root\"}",
      "x\r\x1b[2J\x1b[1;1H\x7f\x08",
      std::string("x\0y", 3),
      "x\xff\xfe\xc0\xaf\xed\xa0\x80",      // Not UTF-8: stray bytes, an overlong '/', a surrogate.
      "x\u202e}\"002\":\"sutats\"",         // Written from right to left.
      "x\u2028y\u0085z\u2066\u200b\ufeff",  // Line ends to some, and characters that nobody sees.
      "x\U000e0041",
  };
  for (const std::string& text : bad) {
    Record record = Example();
    record.by.name = record.by.groups[0] = record.by.login = record.path = record.graphs[1] =
        record.reason = record.from = record.method = text;
    record.SetText(text, 1000);
    const std::string members = Members(record).text();
    for (const char c : members) {
      EXPECT_TRUE(static_cast<uint8_t>(c) >= 0x20 && c != 0x7F) << members;
    }
    for (const char* const unseen : {"\u202e", "\u2028", "\u0085", "\u2066", "\u200b", "\ufeff"})
      EXPECT_EQ(members.find(unseen), std::string::npos) << members;
    const json parsed = Parse(record);
    ASSERT_TRUE(parsed.is_object()) << members;
    EXPECT_EQ(parsed.size(), 19u) << members;
    EXPECT_EQ(parsed["status"], 200);
    const std::string user = parsed["user"];
    EXPECT_TRUE(user.starts_with("x")) << user;
    if (text.find('\xff') == std::string::npos) {
      EXPECT_EQ(user, text);
    }
    EXPECT_EQ(record.fingerprint, Sha256(text));
  }
}

TEST(AuditRecordTest, EveryFieldHasABound) {
  const std::string longest(kTextBytesMax + 1, '\x01');
  Record record = Example();
  record.by = {.name = longest,
               .groups = std::vector<std::string>(100, longest),
               .proof = longest,
               .limit = longest,
               .login = longest};
  record.from = record.method = record.path = record.right = record.reason = longest;
  record.graphs.assign(100, longest);
  record.SetText(longest, longest.size());
  EXPECT_LT(Members(record).text().size(), kLineBytesMax - 1000);
  const json parsed = Parse(record);
  EXPECT_EQ(parsed["groups"].size(), kGroupsMax);
  EXPECT_EQ(parsed["groups_more"], 84);
  EXPECT_EQ(parsed["graphs_more"], 84);
  EXPECT_EQ(parsed["text_cut_from_bytes"], longest.size());
  EXPECT_TRUE(parsed["user"].get<std::string>().ends_with("..."));
}

}  // namespace
}  // namespace quadraft::audit
