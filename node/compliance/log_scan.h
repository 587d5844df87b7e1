// Reads the whole audit log of one node, verifies its chain, and collects what it says about one
// graph in one period.
//
//   LogScan scan(question, self);
//   scan.BeginFile("000000000001.2027-01-05.jsonl");  // All files, in the order of their names.
//   scan.Feed(bytes);                                 // In pieces of any size.
//   proto::AuditReport report = scan.Finish(summary);
//
// A record that does not say which graphs it concerns counts as a use that is not certain. Older
// programs wrote only such records. The scan goes on after a break in the chain, which is a gap. It
// uses no Env, so a worker may run it.
#ifndef QUADRAFT_NODE_COMPLIANCE_LOG_SCAN_H_
#define QUADRAFT_NODE_COMPLIANCE_LOG_SCAN_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audit/record.h"
#include "core/audit/verify.h"
#include "core/auth/grants.h"
#include "core/proto/compliance.pb.h"
#include "node/compliance/report.h"

namespace quadraft::node {

// Returns true if `grant` says something about `graph`.
bool GrantConcerns(auth::Grant grant, std::string_view graph);

class LogScan {
 public:
  // The scan remembers this many requests whose first record has no second one yet.
  static constexpr size_t kBegunMax = 10'000;
  // The text of an event is cut to this length, and then ends with "...".
  static constexpr size_t kEventBytesMax = 2'000;

  LogScan(const proto::ScanQuestion& question, NodeId node);

  void BeginFile(const std::string& name);
  void Feed(std::string_view bytes);
  // Adds a request that has not ended, and so has no record yet. Call it before the first Feed.
  void AddUnderWay(const audit::Record& record);
  // Adds a gap, as far as it lies in the period. An empty time leaves that side open.
  void AddGap(std::string_view why, std::string since = {}, std::string until = {});
  // Completes `node` and returns the report. Call it once.
  proto::AuditReport Finish(proto::AuditReport::Node node);

 private:
  struct Fields;
  using Uses = std::vector<proto::AuditReport::Use>;

  void OnLine(std::string_view line);
  void OnRequest(const Fields& record);
  Uses UsesOf(const Fields& record) const;
  void AddEventOf(const Fields& record);

  const proto::ScanQuestion question_;
  const NodeId node_;
  const std::string since_, until_;
  audit::Verifier verifier_;
  ReportSum sum_;
  bool has_file_ = false;
  // The beginning of a line whose end has not been fed yet.
  std::string partial_;
  // With `--audit-must` a request has a record before it begins. These are the uses of the requests
  // that have no record of their outcome so far, by their time, client and path.
  std::map<std::string, Uses> begun_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_LOG_SCAN_H_
