// Changes the accounts in the cluster metadata (core/auth/account.h).
//
//   AccountRecords::Edit edit = [](std::optional<auth::Account>* account) {
//     (*account)->role = "reader";
//     return OkStatus();
//   };
//   QR_CO_RETURN_IF_ERROR(co_await records.Change("user/alice", std::move(edit)));
//
// An account is read, changed, and written back only if no other request has changed it meanwhile.
// So two changes never undo each other, and a removed account never comes back. The last admin
// cannot be removed.
#ifndef QUADRAFT_NODE_AUTH_ACCOUNT_RECORDS_H_
#define QUADRAFT_NODE_AUTH_ACCOUNT_RECORDS_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/account.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/auth/logins.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// This record says when an account last became an admin, in seconds since 1970. The first admin
// does not count.
inline constexpr std::string_view kAdminAddedRecord = "auth/admin-added";

class AccountRecords {
 public:
  // The timeout of one change.
  static constexpr Duration kTimeout = seconds(10);

  // Edits an account in place. An empty optional on entry means that the account does not exist
  // yet, and on return that it is to be removed. The function is called again if a concurrent
  // change won.
  using Edit = std::function<Status(std::optional<auth::Account>*)>;

  // `system` is the shard that keeps the accounts.
  AccountRecords(Env& env, Shard& system, Logins& logins, ClusterMetadata& records)
      : env_(env), system_(system), logins_(logins), records_(records) {}

  Task<Status> Change(std::string record, Edit edit);
  // Waits until this node has applied every change that was acknowledged before the call.
  Task<Status> Freshen(Duration timeout) { return system_.Freshen(env_.clock().Now() + timeout); }
  const txn::RecordTable& all() const { return system_.state().records(); }
  uint32_t formats() const { return system_.formats(); }
  ClusterMetadata& metadata() { return records_; }

 private:
  // Returns true if the account has the role admin, or belongs to a group that has it.
  bool GivesAdmin(const std::optional<auth::Account>& account) const;
  // Returns the changes that write the account back, or an error if they would remove the last
  // admin.
  StatusOr<std::vector<txn::RecordChange>> WriteBack(const std::string& record,
                                                     const std::optional<auth::Account>& before,
                                                     const std::optional<auth::Account>& after);

  Env& env_;
  Shard& system_;
  Logins& logins_;
  ClusterMetadata& records_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ACCOUNT_RECORDS_H_
