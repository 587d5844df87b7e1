// Adds up an audit report (docs/audit.md) from records or from the reports of several nodes, and
// writes it as JSON.
//
//   ReportSum sum;
//   sum.Add(report_of_node_1);
//   sum.AddGap(NodeId{2}, "it did not answer");
//   const proto::AuditReport report = sum.Take();
//
// Invariant: whatever does not fit into a report is named by a gap, so a report without gaps is
// complete.
#ifndef QUADRAFT_NODE_COMPLIANCE_REPORT_H_
#define QUADRAFT_NODE_COMPLIANCE_REPORT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/ids.h"
#include "core/proto/compliance.pb.h"
#include "node/base/json_text.h"

namespace quadraft::node {

// The values of Use::action.
inline constexpr std::string_view kReadAction = "read", kChangedAction = "changed",
                                  kRefusedAction = "refused";
// The values of Event::section.
inline constexpr std::string_view kGrantsSection = "grants", kErasuresSection = "erasures",
                                  kKeysSection = "keys", kTlsSection = "tls";

// A period without an end has this as ScanQuestion::until_us. It is the end of the year 9998.
inline constexpr int64_t kOpenReportEndUs = int64_t{253'370'764'800} * 1'000'000;

class ReportSum {
 public:
  static constexpr size_t kUsesMax = 10'000, kEventsMax = 5'000, kGapsMax = 2'000;

  void Add(const proto::AuditReport& part);
  // Uses with the same user, purpose, action and certainty become one.
  void AddUse(const proto::AuditReport::Use& use);
  void AddEvent(proto::AuditReport::Event event);
  // A gap without times concerns the whole period. Node zero stands for the whole cluster.
  void AddGap(NodeId node, std::string_view why, std::string since = {}, std::string until = {});
  void AddNode(proto::AuditReport::Node node);

  // Returns the report with all lists in order. Call it once.
  proto::AuditReport Take();

 private:
  using UseKey = std::tuple<std::string, std::string, std::string, bool>;

  std::map<UseKey, proto::AuditReport::Use> uses_;
  proto::AuditReport rest_;
  bool overflows_ = false;
};

// What an account is allowed or denied on the report's graph now.
struct HeldRight {
  // These are texts such as "user/alice", and "role reader" or the text of a grant.
  std::string account, right;
};

std::string ReportJson(const proto::ScanQuestion& question, const proto::AuditReport& report,
                       const std::vector<HeldRight>& rights);

// Both are for a text that a user has chosen, which may hold any bytes.
Json EscapedJson(std::string_view text);
inline void AddEscaped(JsonObject* object, std::string_view key, std::string_view text) {
  AddMembers(object, {{key, EscapedJson(text)}});
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_REPORT_H_
