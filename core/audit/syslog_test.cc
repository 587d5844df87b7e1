#include "core/audit/syslog.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "core/audit/chain.h"
#include "core/audit/record.h"

namespace quadraft::audit {
namespace {

std::string LineOf(const Record& record) {
  ChainEnd end;
  return NextLine(&end, Members(record).text());
}

// What is behind the count of bytes, which has to be right.
std::string MessageOf(const std::string& frame) {
  const size_t space = frame.find(' ');
  EXPECT_EQ(frame.substr(0, space), StrCat(frame.size() - space - 1));
  return frame.substr(space + 1);
}

TEST(AuditSyslogTest, Golden) {
  const std::string line = LineOf({.time = {0},
                                   .node = NodeId(1),
                                   .by = {.name = "alice"},
                                   .from = "10.0.0.7:41234",
                                   .method = "POST",
                                   .path = "/sparql",
                                   .right = "insert",
                                   .rows = 3,
                                   .status = 200,
                                   .index = LogIndex(7)});
  EXPECT_EQ(
      MessageOf(SyslogFrame(line, "n1.example.org")),
      StrCat("<110>1 1970-01-01T00:00:00.000000Z n1.example.org quadraft - request "
             R"([audit@32473 n="1" node="1" user="alice" from="10.0.0.7:41234" )"
             R"(method="POST" path="/sparql" right="insert" status="200" rows="3" index="7"] )",
             line));
}

TEST(AuditSyslogTest, WhatUsersSendStaysInItsParameter) {
  const std::string line = LineOf({.time = {0},
                                   .node = NodeId(1),
                                   .by = {.name = "a\"] <110>1 forged\n\\"},
                                   .path = "/x]",
                                   .status = 403});
  EXPECT_EQ(MessageOf(SyslogFrame(line, "")),
            StrCat("<108>1 1970-01-01T00:00:00.000000Z - quadraft - request "
                   R"([audit@32473 n="1" node="1" user="a\\\"\] <110>1 forged\\n\\\\" )"
                   R"(path="/x\]" status="403"] )",
                   line));
}

TEST(AuditSyslogTest, AnOddHostNameAddsNoField) {
  const std::string frame = SyslogFrame(LineOf({.node = NodeId(1)}), "a b\nc\u00e4");
  EXPECT_NE(frame.find("Z abc quadraft - request ["), std::string::npos) << frame;
}

TEST(AuditSyslogTest, LongRecordIsShortenedToOneMessageWithItsHashes) {
  for (const std::string piece : {"a", "\x01", "\u00e4\"]"}) {
    std::string text;
    while (text.size() < kTextBytesMax) text += piece;
    const std::vector<std::string> many(kGroupsMax + 1, text);
    Record record{.node = NodeId(1),
                  .by = {.name = text, .groups = many, .proof = text, .limit = text, .login = text},
                  .from = text,
                  .method = text,
                  .path = text,
                  .right = text,
                  .graphs = many,
                  .status = 400,
                  .reason = text};
    record.SetText(text, kTextBytesMax);
    const std::string line = LineOf(record);
    for (const size_t bytes_max : {kSyslogBytesMin, kSyslogBytesDefault}) {
      const std::string message = MessageOf(SyslogFrame(line, std::string(300, 'h'), bytes_max));
      EXPECT_LE(message.size(), bytes_max);
      const auto copy = nlohmann::json::parse(message.substr(message.find("] {\"n\":") + 2));
      EXPECT_EQ(copy["hash"], ReadLink(line).value().hash);
      EXPECT_EQ(copy["line_cut_from_bytes"], line.size());
      EXPECT_EQ(copy["status"], 400);
      EXPECT_TRUE(copy["text"].get<std::string>().ends_with("..."));
    }
    EXPECT_TRUE(SyslogFrame(line, "", 2 * kLineBytesMax).ends_with(line));
  }
}

}  // namespace
}  // namespace quadraft::audit
