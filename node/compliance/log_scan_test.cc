#include "node/compliance/log_scan.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/audit/chain.h"

namespace quadraft::node {
namespace {

constexpr int64_t kScanDayUs = int64_t{24} * 3600 * 1'000'000;

// The period is the second day of 1970, and the graph is urn:a.
class LogScanTest : public testing::Test {
 protected:
  static audit::Record RequestOf(std::string user, std::string right, int status) {
    audit::Record record;
    record.time = WallTime{kScanDayUs + 1};
    record.by.name = record.from = std::move(user);
    record.method = "POST";
    record.path = "/sparql";
    record.right = std::move(right);
    record.status = status;
    return record;
  }
  void Add(const audit::Record& record) { Add(audit::Members(record)); }
  void Add(const audit::Members& members) {
    StrAppend(&log_, audit::NextLine(&end_, members.text()), "\n");
  }

  // Returns the uses, the events and the gaps, one in each line.
  std::string Scan(const std::string& file = "000000000001.1970-01-01.jsonl") {
    proto::ScanQuestion question;
    question.set_graph("urn:a");
    question.set_since_us(kScanDayUs);
    question.set_until_us(2 * kScanDayUs);
    LogScan scan(question, NodeId{1});
    scan.BeginFile(file);
    for (size_t at = 0; at < log_.size(); at += 7) scan.Feed(log_.substr(at, 7));
    const proto::AuditReport report = scan.Finish({});
    std::string text;
    for (const auto& use : report.uses())
      StrAppend(&text, use.user(), " ", use.action(), use.certain() ? "\n" : "?\n");
    for (const auto& event : report.events())
      StrAppend(&text, event.section(), ": ", event.what(), "\n");
    for (const auto& gap : report.gaps()) StrAppend(&text, "gap: ", gap.why(), "\n");
    return text;
  }

  std::string log_;
  audit::ChainEnd end_;
};

TEST_F(LogScanTest, RecordsOfOlderProgramsVerifyAndAreUncertain) {
  Add(RequestOf("any", "read", 200));
  audit::Record record = RequestOf("elsewhere", "read or write", 200);
  record.graphs = {"urn:b"};
  Add(record);
  record = RequestOf("writer", "read or write", 200);
  record.graphs = {"urn:a"};
  record.rows = 1;
  record.index = LogIndex(7);
  Add(record);
  Add(RequestOf("unserved", "read or write", 503));
  EXPECT_EQ(Scan(), "any read?\nwriter changed?\nwriter read?\n");
}

TEST_F(LogScanTest, AnUnknownOutcomeIsUncertainAndAFinishedRequestCountsOnce) {
  for (const auto& [user, status] : {std::pair("done", 200), std::pair("late", 504)}) {
    Add(RequestOf(user, "write", 0));
    audit::Record record = RequestOf(user, "write", status);
    record.read = "";
    record.written = "urn:a";
    Add(record);
  }
  Add(RequestOf("crashed", "write", 0));
  EXPECT_EQ(Scan(), "crashed changed?\ncrashed read?\ndone changed\nlate changed?\n");
}

TEST_F(LogScanTest, OnlyRequestsThatOverlapThePeriodCount) {
  const auto add = [this](std::string user, int64_t begin_us, int64_t end_us) {
    audit::Record record = RequestOf(std::move(user), "read", 200);
    record.read = "dataset";
    record.time = WallTime{begin_us};
    if (end_us != 0) record.ended = WallTime{end_us};
    Add(record);
  };
  add("before", 1, kScanDayUs - 1);
  add("stream", 1, kScanDayUs);
  add("first", kScanDayUs, 0);
  add("after", 2 * kScanDayUs, 0);
  EXPECT_EQ(Scan(), "first read\nstream read\n");
}

TEST_F(LogScanTest, ListsTheEventsThatConcernTheGraph) {
  const auto add = [this](std::string right, std::string path, std::string text, int status) {
    audit::Record record = RequestOf("root", std::move(right), status);
    record.path = std::move(path);
    record.text = std::move(text);
    Add(record);
  };
  add("see", "/users/u/grants", "grant=allow%20read%20prefix%20urn:", 200);
  add("see", "/users/u/grants", "allow read graph urn:b", 200);
  add("see", "/users/u/grants", "allow read graph urn:a", 403);
  add("admin", "/erasures", "5f0c", 504);
  add("keys", "/keys", "key 1 is deleted", 200);
  add("tls", "/tls", "a new certificate", 200);
  EXPECT_EQ(Scan(),
            "grants: POST /users/u/grants: allow read prefix urn:\n"
            "erasures: POST /erasures: 5f0c (the outcome is unknown)\n"
            "keys: POST /keys: key 1 is deleted\ntls: POST /tls: a new certificate\n");
}

TEST_F(LogScanTest, RemovedFilesAndMissingRecordsAreGaps) {
  end_.n = 9;
  audit::Members removed(audit::kRemovedEvent, WallTime{3 * kScanDayUs}, NodeId{1});
  removed.Add("through", uint64_t{9});
  Add(removed);
  EXPECT_EQ(Scan("000000000010.1970-01-02.jsonl"), "");
  EXPECT_EQ(Scan("000000000010.1970-01-03.jsonl"),
            "gap: its older files have been removed (audit-days)\n");
  for (const int64_t since_us : {kScanDayUs + 5, 2 * kScanDayUs}) {
    audit::Members missing(audit::kMissingEvent, WallTime{3 * kScanDayUs}, NodeId{1});
    missing.Add("requests", uint64_t{4});
    missing.Add("since", audit::TimeText(WallTime{since_us}));
    missing.Add("until", audit::TimeText(WallTime{since_us + 5}));
    Add(missing);
  }
  EXPECT_EQ(Scan("000000000010.1970-01-02.jsonl"),
            "gap: 4 requests have no record, because the disk took none\n");
}

TEST(ReportSumTest, WhatDoesNotFitIsAGap) {
  ReportSum sum;
  proto::AuditReport::Use use;
  for (size_t i = 0; i <= ReportSum::kUsesMax; ++i) {
    use.set_user(StrCat(i));
    sum.AddUse(use);
  }
  const proto::AuditReport report = sum.Take();
  EXPECT_EQ(static_cast<size_t>(report.uses_size()), ReportSum::kUsesMax);
  EXPECT_EQ(report.gaps_size(), 1);
}

}  // namespace
}  // namespace quadraft::node
