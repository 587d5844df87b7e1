// quadraft audit: reads the audit log in a node's folder, whether the node runs or not.
//
//   return RunAudit(options);                                    // On standard output.
//   EXPECT_EQ(Audit(options, out, errors, [] { return false; }), 0);
#ifndef QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_H_
#define QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_H_

#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "tools/cli/security/audit_folder.h"

namespace quadraft::cli {

struct AuditOptions {
  std::string verb = "show";  // show verify export
  std::string data;           // The node's folder.

  // Of show and export: which records.
  std::string user;
  // In UTC, to the day, minute or second: "2026-12-22T10:47". Both ends are included.
  std::string since, until;
  std::string outcome;  // ok refused failed, or a status of HTTP.

  // Of verify.
  std::vector<std::string> keys;  // The public keys that may sign heads. None: any.
  std::string heads;              // A file with heads from elsewhere, one a line.

  bool follow = false;  // Of show: waits for further records, for ever.
  std::string output;   // show: table json; export: json csv. Empty: the first of them.

  // This is null unless a master key was given (audit_keys.h).
  KeyringReader read_keys = nullptr;
};

// Returns the exit code. 0: done; for verify, the log is whole. 1: verify names a bad record. 2:
// used wrongly, or not readable.
int RunAudit(const AuditOptions& options);

// `more` is called when `follow` has shown all records that there are. It waits a little, or
// returns false to end the command.
int Audit(const AuditOptions& options, std::ostream& out, std::ostream& errors,
          const std::function<bool()>& more);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_H_
