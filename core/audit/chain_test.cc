#include "core/audit/chain.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/audit/record.h"
#include "core/audit/verify.h"

namespace quadraft::audit {
namespace {

constexpr NodeId kNode{1};

SigningKey Key(char seed = 'k') {
  return *SigningKey::FromSeed(std::string(SigningKey::kSeedBytes, seed));
}

struct File {
  std::string name;
  std::vector<std::string> lines;
  std::string unfinished;
};

// Three files of eight records each, with a head as the fifth.
struct Log {
  Log() {
    for (int day = 1; day <= 3; ++day) {
      File file{.name = FileName{.first = end.n + 1, .day = StrCat("2026-12-0", day)}.text()};
      for (int i = 0; i < 8; ++i) file.lines.push_back(i == 4 ? NextHead() : Next(StrCat("u", i)));
      files.push_back(std::move(file));
    }
  }
  std::string Next(std::string user) {
    Record record{.time = {static_cast<int64_t>(end.n) * 1'000'000}, .node = kNode};
    record.by.name = std::move(user);
    return NextLine(&end, Members(record).text());
  }
  std::string NextHead(const SigningKey& key = Key()) {
    const std::string members = HeadMembers(end, {0}, kNode, key);
    heads.push_back(NextLine(&end, members));
    return heads.back();
  }
  std::string NextEvent(std::string_view event, std::string_view name, uint64_t number) {
    Members members(event, {0}, kNode);
    members.Add(name, number);
    return NextLine(&end, members.text());
  }
  // The line once more, with a hash that fits.
  static std::string Forge(const std::string& line, const std::string& from,
                           const std::string& to) {
    const auto link = ReadLink(line);
    std::string members = line.substr(line.find(',') + 1);
    members.resize(members.find(",\"prev\""));
    members.replace(members.find(from), from.size(), to);
    ChainEnd before{.n = link->n - 1, .hash = std::string(link->prev)};
    return NextLine(&before, members);
  }

  Verifier::Report Verify(Verifier::Options options = {}) const {
    Verifier verifier(std::move(options));
    for (const File& file : files) {
      verifier.BeginFile(file.name);
      std::string bytes;
      for (const std::string& line : file.lines) StrAppend(&bytes, line, "\n");
      bytes += file.unfinished;
      for (size_t at = 0; at < bytes.size(); at += 100) verifier.Feed(bytes.substr(at, 100));
    }
    return verifier.Finish();
  }
  // "2:7: ..." for line 7 of the second file.
  std::string Bad(Verifier::Options options = {}) const {
    const Verifier::Report report = Verify(std::move(options));
    if (!report.bad) return "";
    for (size_t i = 0; i < files.size(); ++i) {
      if (files[i].name == report.bad->file)
        return StrCat(i + 1, ":", report.bad->line, ": ", report.bad->what);
    }
    return report.bad->Text();
  }
  void ExpectBad(std::string_view expected, Verifier::Options options = {}) const {
    const std::string bad = Bad(std::move(options));
    EXPECT_TRUE(bad.starts_with(expected)) << bad;
  }

  ChainEnd end;
  std::vector<std::string> heads;
  std::vector<File> files;
};
struct ChainTest : testing::Test, Log {};

TEST(AuditChainTest, GoldenLines) {
  ChainEnd end;
  EXPECT_EQ(
      NextLine(&end, Members("request", {0}, kNode).text()),
      StrCat(R"({"n":1,"event":"request","time":"1970-01-01T00:00:00.000000Z","node":1,"prev":")",
             std::string(64, '0'),
             R"(","hash":"990db416c79b2c4cbd0d85bc7856c7176083a3b6e4f02abe9507809bcd0ea87f"})"));
  const std::string head = NextLine(&end, HeadMembers(end, {0}, kNode, Key()));
  EXPECT_EQ(head, R"({"n":2,"event":"head","time":"1970-01-01T00:00:00.000000Z","node":1,)"
                  R"("key":"8320a51977d8c38ca8a4927c670df5821e449761945e15e9efb26a1509d230ea",)"
                  R"("signature":"14037d40b4a8545cb112bc6d23dd3d1ef085c2635f2742a9a147a37c6aeb526c)"
                  R"(b5d2a0793d88a15bcca48ad9bd4609b7359dfc879e9656df5d257340a0f0220f",)"
                  R"("prev":"990db416c79b2c4cbd0d85bc7856c7176083a3b6e4f02abe9507809bcd0ea87f",)"
                  R"("hash":"5efc72169a7d80364d291a2918f63ee31a0be3e8803ec534e62381b08fc21c3b"})");
  const auto parsed = Head::Parse(head);
  ASSERT_TRUE(parsed.ok()) << ToString(parsed.status());
  EXPECT_EQ(parsed->n, 2u);
  EXPECT_EQ(parsed->hash, end.hash);
  EXPECT_EQ(parsed->key, Key().public_key());
}

TEST(AuditChainTest, FileNames) {
  const FileName name{.first = 17, .day = "2026-12-22"};
  EXPECT_EQ(name.text(), "000000000017.2026-12-22.jsonl");
  ASSERT_TRUE(FileName::Parse(name.text()));
  EXPECT_EQ(FileName::Parse(name.text())->first, 17u);
  EXPECT_EQ(FileName::Parse(name.text())->day, name.day);
  for (const char* const other :
       {"", "17.2026-12-22.jsonl", "000000000017.2026-12-22.torn", "000000000017.2026-12-22",
        "x00000000017.2026-12-22.jsonl", "000000000017.2026-12-2.jsonl"})
    EXPECT_FALSE(FileName::Parse(other)) << other;
}

TEST_F(ChainTest, AWholeLog) {
  const Verifier::Report report =
      Verify({.keys = {Key().public_key()}, .known = {*Head::Parse(heads.back())}});
  EXPECT_FALSE(report.bad) << report.bad->Text();
  EXPECT_FALSE(report.torn);
  EXPECT_EQ(report.records, 24u);
  EXPECT_EQ(report.heads, 3u);
  EXPECT_EQ(report.since_head, 3u);
  EXPECT_EQ(report.end, end);
  EXPECT_EQ(report.key, Key().public_key());
}

TEST_F(ChainTest, AChangedRecord) {
  std::string& line = files[1].lines[6];
  line.replace(line.find("u6"), 2, "u7");
  ExpectBad("2:7: record 15 was changed: its hash does not match");
}

TEST_F(ChainTest, AChangedRecordWithANewHash) {
  files[1].lines[6] = Forge(files[1].lines[6], "u6", "u7");
  ExpectBad("2:7: record 15 was changed, and its hash recomputed");
  files[1].lines[6] = heads[0];
  ExpectBad("2:7: record 5 comes after record 14");
}

TEST_F(ChainTest, TheLastRecordOfAFile) {
  files[0].lines[7] = Forge(files[0].lines[7], "u7", "u8");
  ExpectBad("1:8: record 8 was changed, and its hash recomputed");
}

TEST_F(ChainTest, AMissingRecord) {
  files[1].lines.erase(files[1].lines.begin() + 6);
  ExpectBad("2:7: record 15 is missing before this one");
  files[1].lines.erase(files[1].lines.begin() + 5, files[1].lines.end());
  ExpectBad("3:1: records 14 to 16 are missing before this one");
}

TEST_F(ChainTest, AMissingFile) {
  files.erase(files.begin() + 1);
  ExpectBad("2:1: records 9 to 16 are missing before this one");
}

TEST_F(ChainTest, RecordsOutOfOrder) {
  std::swap(files[1].lines[5], files[1].lines[6]);
  ExpectBad("2:6: the records are out of order: record 14 comes later, in ");
  std::swap(files[1].lines[5], files[1].lines[6]);
  std::swap(files[0].lines, files[1].lines);
  ExpectBad("2:1: record 1 comes after record 16");
}

TEST_F(ChainTest, ARepeatedRecord) {
  files[1].lines.insert(files[1].lines.begin() + 6, files[1].lines[5]);
  ExpectBad("2:7: record 14 comes after record 14");
}

TEST_F(ChainTest, ATailThatWasCut) {
  const Head newest = *Head::Parse(heads.back());
  files[2].lines.resize(3);
  EXPECT_EQ(Bad(), "") << "the log alone cannot know";
  ExpectBad(
      "3:3: the end was cut off: the log ends with record 19, and the cluster knows record 21",
      {.known = {*Head::Parse(heads[0]), newest}});
  files.pop_back();
  ExpectBad("2:8: the end was cut off", {.known = {newest}});
  files.clear();
  ExpectBad("the end was cut off", {.known = {newest}});
}

TEST_F(ChainTest, ALogThatWasWrittenAnew) {
  const Head newest = *Head::Parse(heads.back());
  Log other;
  other.end = {};
  for (File& file : other.files) {
    for (std::string& line : file.lines)
      line = ReadLink(line)->event == kHeadEvent ? other.NextHead(Key('x')) : other.Next("mallory");
  }
  EXPECT_EQ(other.Bad(), "") << "it fits itself";
  other.ExpectBad("1:5: this head is signed with the key ", {.keys = {Key().public_key()}});
  other.ExpectBad("3:5: the log was rewritten: the cluster knows record 21", {.known = {newest}});
  Head of_another = newest;
  of_another.node = NodeId(2);
  EXPECT_EQ(other.Bad({.known = {of_another}}), "");
}

TEST_F(ChainTest, AHeadWhoseSignatureIsNone) {
  ChainEnd before{.n = 4, .hash = std::string(ReadLink(files[0].lines[4])->prev)};
  std::string members = HeadMembers(before, {0}, kNode, Key('x'));
  members.replace(members.find(Key('x').public_key()), 64, Key().public_key());
  files = {{.name = files[0].name, .lines = {files[0].lines.begin(), files[0].lines.begin() + 4}}};
  files[0].lines.push_back(NextLine(&before, members));
  ExpectBad("1:5: the signature of this head is not that of the key that it names");
}

TEST_F(ChainTest, AnUnfinishedEndIsACrashNotTampering) {
  files[2].unfinished = files[2].lines.back().substr(0, 100);
  files[2].lines.pop_back();
  const Verifier::Report report = Verify();
  EXPECT_FALSE(report.bad) << report.bad->Text();
  ASSERT_TRUE(report.torn);
  EXPECT_EQ(report.torn->line, 8u);
  EXPECT_EQ(report.torn->what, "record 24 was not written to its end");
  EXPECT_EQ(report.records, 23u);
}

TEST_F(ChainTest, SectorsThatWereNotWrittenAreACrashNotTampering) {
  std::string& line = files[2].lines[6];
  line.replace(50, 20, std::string(20, '\0'));
  const Verifier::Report report = Verify();
  EXPECT_FALSE(report.bad) << report.bad->Text();
  ASSERT_TRUE(report.torn);
  EXPECT_EQ(report.torn->line, 7u);
}

TEST_F(ChainTest, DamageWhereNoCrashCanBeIsBad) {
  files[1].lines[6][50] = '\0';
  ExpectBad("2:7: this was damaged: a crash harms only the end");
  files[1].lines[6] = "";
  ExpectBad("2:7: record 15 was changed");
  Log other;
  other.files[2].lines[2][50] = '\0';
  other.ExpectBad("3:3: this was damaged: records that were written later are whole");
}

TEST_F(ChainTest, RemovedFilesAreMissedUnlessTheLogSaysSo) {
  files.erase(files.begin());
  ExpectBad("1:1: records 1 to 8 are missing, and the log does not say that it removed them");
  files[1].lines.push_back(NextEvent(kRemovedEvent, "through", 7));
  ExpectBad("1:1: records 1 to 8 are missing");
  files[1].lines.push_back(NextEvent(kRemovedEvent, "through", 8));
  EXPECT_EQ(Bad(), "");
  EXPECT_EQ(Bad({.known = {*Head::Parse(heads[0])}}), "") << "what is removed is not compared";
}

TEST_F(ChainTest, WhatTheLogSaysOfItself) {
  files[2].lines.push_back(NextEvent(kMissingEvent, "requests", 12));
  files[2].lines.push_back(NextEvent(kMendedEvent, "bytes", 99));
  const Verifier::Report report = Verify();
  EXPECT_FALSE(report.bad);
  EXPECT_EQ(report.unrecorded, 12u);
  EXPECT_EQ(report.mended, 1u);
  files[2].lines.push_back(NextEvent(kBrokenEvent, "known", 99));
  ExpectBad("3:11: when the node started: ");
}

TEST_F(ChainTest, RecordsWithoutAHeadAreDoubtedWhenThatIsWanted) {
  EXPECT_EQ(Bad({.unsigned_max = seconds(2)}), "") << "the last three are within two seconds";
  ExpectBad("3:6: no head follows from here on", {.unsigned_max = seconds(1)});
}

TEST_F(ChainTest, FromARecordOn) {
  files[0].lines[1] = "what is before does not count";
  files[0].lines[2][50] = '\0';
  EXPECT_EQ(Bad({.first = 5}), "");
  files[1].lines[1] = "what is behind does";
  ExpectBad("2:2: record 10 was changed", {.first = 5});
}

// ---- Where a torn file ends

struct TailTest : ChainTest {
  TailTest() {
    for (const std::string& line : files[0].lines) StrAppend(&bytes, line, "\n");
  }
  size_t EndOfLine(size_t line) const {
    size_t at = 0;
    for (size_t i = 0; i < line; ++i) at = bytes.find('\n', at) + 1;
    return at;
  }
  std::string bytes;
};

TEST_F(TailTest, EveryCutIsMended) {
  size_t whole = 0;
  for (size_t size = 0; size <= bytes.size(); ++size) {
    if (size > 0 && bytes[size - 1] == '\n') whole = size;
    const auto tail = FindTail(std::string_view(bytes).substr(0, size), /*whole=*/true);
    ASSERT_EQ(tail.has_value(), whole > 0) << size;
    if (tail) {
      ASSERT_EQ(tail->bytes, whole) << size;
    }
  }
}

TEST_F(TailTest, AHoleBehindTheNewestHeadEndsTheFile) {
  bytes.replace(EndOfLine(6) + 9, 30, std::string(30, '\0'));
  const auto tail = FindTail(bytes, /*whole=*/true);
  ASSERT_TRUE(tail);
  EXPECT_EQ(tail->end.n, 6u);
  EXPECT_EQ(tail->bytes, EndOfLine(6));
}

TEST_F(TailTest, DamageBeforeAHeadCutsNothing) {
  bytes[EndOfLine(2) + 9] = '\0';
  const auto tail = FindTail(bytes, /*whole=*/true);
  ASSERT_TRUE(tail);
  EXPECT_EQ(tail->end.n, 8u);
  EXPECT_EQ(tail->bytes, bytes.size());
}

TEST_F(TailTest, FromTheMidstOfALine) {
  const auto tail = FindTail(std::string_view(bytes).substr(10), /*whole=*/false);
  ASSERT_TRUE(tail);
  EXPECT_EQ(tail->end.n, 8u);
  EXPECT_EQ(tail->bytes, bytes.size() - 10);
  EXPECT_FALSE(FindTail(bytes.substr(10, 50), /*whole=*/false));
}

}  // namespace
}  // namespace quadraft::audit
