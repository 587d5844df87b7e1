// Remembers when a node recorded which requests, so that a report can name the periods that its log
// does not cover. The file `audit/modes` has one line for each change of the setting `audit`:
//
//   2027-01-05T10:00:00.000000Z all
//
// The mode `unknown` stands for the time before the file existed, if the node had a log then. A
// node that has never had an audit log has no such file.
#ifndef QUADRAFT_NODE_COMPLIANCE_AUDIT_MODES_H_
#define QUADRAFT_NODE_COMPLIANCE_AUDIT_MODES_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/env.h"

namespace quadraft::node {

// Beyond this many periods, the oldest ones become one whose mode is unknown.
inline constexpr size_t kAuditPeriodsMax = 1'000;

// A period lasts until the next one begins.
struct AuditPeriod {
  // This is a text of audit::TimeText.
  std::string since;
  // This is "off", "changes", "all" or "unknown".
  std::string mode;
};

// Notes that the node starts with `mode`, and returns all periods. `is_new` says that the node has
// served no request before. Call it before the node serves. A failure of the disk is logged.
std::vector<AuditPeriod> NoteAuditMode(Env& env, std::string_view mode, bool is_new);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_AUDIT_MODES_H_
