// The service for limited grants, browser logins and audit reports. It owns the parts of this room,
// answers the calls of other nodes, and exports the series that the alerts on security watch.
#ifndef QUADRAFT_NODE_COMPLIANCE_COMPLIANCE_H_
#define QUADRAFT_NODE_COMPLIANCE_COMPLIANCE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "node/base/service.h"
#include "node/cluster/record_cache.h"
#include "node/compliance/context.h"
#include "node/compliance/grant_ends.h"
#include "node/compliance/local_scans.h"
#include "node/compliance/logouts.h"
#include "node/compliance/reports.h"
#include "node/feature/feature.h"

namespace quadraft::node {

extern const Feature kComplianceFeature;

class Compliance : public Service {
 public:
  explicit Compliance(const FeatureContext& context);

  Logouts& logouts() { return logouts_; }
  AuditReports& reports() { return reports_; }

  void Start() override { OnRecordsChanged(); }
  void OnRecordsChanged() override;
  void AddGauges(std::vector<Gauge>* out) const override;

 private:
  Task<StatusOr<std::string>> Answer(std::string bytes);
  StatusOr<uint64_t> DecodeTokenEnd(std::string_view name, std::string_view text) const;

  const ComplianceContext context_;
  GrantEnds ends_;
  Logouts logouts_;
  LocalScans scans_;
  AuditReports reports_;
  // The digest of the accounts when they were last reviewed.
  Hash128 accounts_;
  // When the tokens expire, in Unix seconds, or zero for one that never does.
  const RecordCache<uint64_t> token_ends_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_COMPLIANCE_H_
