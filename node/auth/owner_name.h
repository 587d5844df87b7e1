// Says who owns a transaction, a named feed, a saga or a trigger.
#ifndef QUADRAFT_NODE_AUTH_OWNER_NAME_H_
#define QUADRAFT_NODE_AUTH_OWNER_NAME_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/principal.h"
#include "core/txn/records.h"

namespace quadraft::node {

inline constexpr std::string_view kUserOwnerPrefix = "user/";

// Returns the same name for all logins of a user, and an empty one if no login was required. It
// begins with "user/" or "token/", because a token without a user may have a user's name.
inline std::string OwnerNameOf(const auth::Principal* by) {
  if (by == nullptr || by->proof == auth::kOpenAccessProof) return {};
  const bool is_own_token = by->proof == "token" && by->limit.empty();
  return std::string(is_own_token ? "token/" : kUserOwnerPrefix) + by->name;
}

// An owner's name is also that of its account's record, so this returns the owners that end.
inline std::set<std::string> OwnersRemovedBy(const std::vector<txn::RecordChange>& changes) {
  std::set<std::string> owners;
  for (const txn::RecordChange& change : changes) {
    if (!change.value &&
        (change.name.starts_with(kUserOwnerPrefix) || change.name.starts_with("token/")))
      owners.insert(change.name);
  }
  return owners;
}

// Returns a result of OwnerNameOf as lists show it.
inline std::string ShownOwner(std::string_view owner) {
  if (owner.starts_with(kUserOwnerPrefix)) owner.remove_prefix(kUserOwnerPrefix.size());
  return std::string(owner);
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_OWNER_NAME_H_
