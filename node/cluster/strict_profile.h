// The rules of `profile strict`, under which a node runs only with TLS 1.3, a post-quantum group
// between nodes, logins, an audit log and encryption at rest, and sends nothing to other servers in
// plain text.
//
//   QR_RETURN_IF_ERROR(StrictRefusal(FindStrictGaps(settings)));
//
// The profile changes no default. It only refuses settings: at the start, at a reload and in
// `quadraft config set`. A strict node also disregards a value of the cluster that breaks a rule.
// It is a checklist, and no certification.
#ifndef QUADRAFT_NODE_CLUSTER_STRICT_PROFILE_H_
#define QUADRAFT_NODE_CLUSTER_STRICT_PROFILE_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/settings/setting.h"
#include "core/txn/records.h"

namespace quadraft::node {

class LiveSettings;

bool HasStrictProfile(const SettingsInForce& settings);

// Returns what the profile demands of this setting, or "" if it allows `value`. The text names the
// setting, and quotes no URL, since a URL may hold a key.
std::string StrictGapOf(std::string_view name, const SettingValue& value);

// Returns every demand that `settings` do not meet, or none if their profile is not strict.
std::vector<std::string> FindStrictGaps(const SettingsInForce& settings);

// Returns InvalidArgument with one line for each gap, or OK if there is none.
Status StrictRefusal(const std::vector<std::string>& gaps);

// Returns FailedPrecondition if this node is strict, and `change` would give the cluster a value
// that the profile forbids.
Task<Status> CheckProfileAllows(LiveSettings& settings, txn::RecordChange change);

// Returns true if `address`, which is HOST:PORT with or without "tls://", is reached without TLS
// and is not on the loopback interface.
bool IsPlainRemoteAddress(std::string_view address);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_STRICT_PROFILE_H_
