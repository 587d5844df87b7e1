// Writes the body of GET /keys from the reports of all members. These functions are pure.
#ifndef QUADRAFT_NODE_KEYS_KEYS_PAGE_H_
#define QUADRAFT_NODE_KEYS_KEYS_PAGE_H_

#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/proto/keys.pb.h"

namespace quadraft::node {

using KeysReports = std::map<NodeId, StatusOr<proto::KeysReport>>;

// Returns "plain", "encrypting", "encrypted", "rotating" or "decrypting".
std::string EncryptionStateName(proto::KeysReport::State state);

// `confirmed` says whether `policy` is known to be current. Without that, nothing counts as done.
std::string KeysJson(const proto::KeysPolicy& policy, bool confirmed, const KeysReports& reports);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_KEYS_PAGE_H_
