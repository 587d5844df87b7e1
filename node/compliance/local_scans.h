// Runs the scans of this node's audit log (log_scan.h) for the nodes that make a report.
//
// A scan may take minutes, and its caller must notice soon when this node fails. So the caller
// polls, and a scan that is not polled any more ends. Workers read the files in slices.
#ifndef QUADRAFT_NODE_COMPLIANCE_LOCAL_SCANS_H_
#define QUADRAFT_NODE_COMPLIANCE_LOCAL_SCANS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/compliance/audit_modes.h"
#include "node/compliance/context.h"

namespace quadraft::node {

class LocalScans {
 public:
  static constexpr size_t kRunningMax = 8;
  // One poll waits at most this long for the end of its scan.
  static constexpr Duration kPollWait = seconds(2);
  // A scan is dropped when it has not been polled for this long.
  static constexpr Duration kAbandonedAfter = seconds(15);
  // A scan waits at most this long for the records that are not on the disk yet.
  static constexpr Duration kFlushWait = seconds(5);
  static constexpr uint64_t kSliceBytes = 1u << 20;

  // Create this before the node's replicas start.
  explicit LocalScans(const ComplianceContext& context);

  // Begins the scan `id` unless it runs already. The answer has no report while the scan goes on.
  // Returns ResourceExhausted if too many scans run.
  Task<StatusOr<proto::ScanAnswer>> Poll(uint64_t id, proto::ScanQuestion question);

  // Returns true if the last scan, or the check when the node started, found the chain broken.
  bool chain_is_broken() const;

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  Task<void> Run(uint64_t id, JobPtr job);
  Task<Status> Flush();
  Task<Status> ReadLog(JobPtr job);
  Task<Status> ReadLogFile(JobPtr job, std::string name);
  void AddUncoveredPeriods(Job& job) const;
  proto::AuditReport::Node Describe() const;

  const ComplianceContext& context_;
  const std::vector<AuditPeriod> periods_;
  std::map<uint64_t, JobPtr> jobs_;
  // The number of flushes that wait for the disk.
  size_t flushes_ = 0;
  bool found_broken_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_LOCAL_SCANS_H_
