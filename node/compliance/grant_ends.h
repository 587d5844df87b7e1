// Logs the ends of grants. When the clock of the system group's leader reaches a grant's end, the
// leader removes the grant from its account. That is an ordinary revocation, so it reaches open
// feeds, transactions and sagas, and a clock that is set back cannot undo it.
#ifndef QUADRAFT_NODE_COMPLIANCE_GRANT_ENDS_H_
#define QUADRAFT_NODE_COMPLIANCE_GRANT_ENDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "node/cluster/leader_job.h"
#include "node/compliance/context.h"

namespace quadraft::node {

class GrantEnds {
 public:
  // The node reads its clock this often, because the clock may jump.
  static constexpr Duration kClockInterval = seconds(1);
  // The node looks again after this long while an end is due.
  static constexpr Duration kRetryInterval = milliseconds(200);
  // One entry of the log changes at most this many accounts.
  static constexpr size_t kAccountsAtOnceMax = 16;

  explicit GrantEnds(const ComplianceContext& context);

  // Call this when the node starts, and after each change of the accounts. It only takes note.
  void Review();

 private:
  Task<StatusOr<Duration>> Step();
  Task<Status> RemoveEnded();

  const ComplianceContext& context_;
  // The earliest end of any grant, in seconds since 1970.
  std::optional<uint64_t> next_end_;
  LeaderJob& job_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_GRANT_ENDS_H_
