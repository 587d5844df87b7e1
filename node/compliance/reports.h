// Makes an audit report over all nodes. Each member scans its own log (local_scans.h), and this
// node adds up their answers.
//
// Invariant: every member, and every former member that wrote records in the period, has either its
// answer or a gap in the report.
#ifndef QUADRAFT_NODE_COMPLIANCE_REPORTS_H_
#define QUADRAFT_NODE_COMPLIANCE_REPORTS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/compliance/context.h"
#include "node/compliance/local_scans.h"
#include "node/compliance/report.h"

namespace quadraft::node {

class AuditReports {
 public:
  static constexpr size_t kRunningMax = 2;
  // A member counts as silent after this many polls in a row that it has not answered in time.
  static constexpr int kLostPollsMax = 2;
  static constexpr Duration kPollTimeout = LocalScans::kPollWait + seconds(2);
  // A node may have written records for this long after its newest head.
  static constexpr Duration kUnsignedTail = std::chrono::minutes(10);

  AuditReports(const ComplianceContext& context, LocalScans& scans)
      : context_(context), scans_(scans) {}

  // Returns the report as JSON. The members that have not finished at `deadline` are gaps in it.
  // `client_gone` must stay valid until the task ends. Returns ResourceExhausted if this node makes
  // too many reports at once.
  Task<StatusOr<std::string>> Make(proto::ScanQuestion question, MonotonicTime deadline,
                                   std::function<bool()> client_gone);
  // Answers another node's call of the kind SCAN.
  Task<StatusOr<std::string>> Serve(proto::ComplianceCall call);

 private:
  struct Survey;
  using SurveyPtr = std::shared_ptr<Survey>;

  Task<Status> Collect(SurveyPtr survey, NodeId member);
  Task<StatusOr<proto::AuditReport>> Ask(SurveyPtr survey, NodeId member);
  Task<StatusOr<proto::ScanAnswer>> PollRemote(NodeId member, proto::ComplianceCall call);
  void AddFormerMembers(const std::vector<NodeId>& members, Survey& survey) const;
  std::vector<HeldRight> RightsOn(const std::string& graph) const;

  const ComplianceContext& context_;
  LocalScans& scans_;
  size_t running_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_REPORTS_H_
