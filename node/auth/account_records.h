// Changes of the accounts that the cluster's records keep (core/auth/account.h).
//
//   AccountRecords::Edit rename = [](std::optional<auth::Account>* account) { (*account)->role = "reader"; return OkStatus(); };
//   QR_CO_RETURN_IF_ERROR(co_await records.Change("user/alice", std::move(rename)));
//
// An account is read, changed and written back only if nobody else has changed it meanwhile; so no two changes undo each other, and nobody
// who was removed comes back. The last admin cannot be removed.
#ifndef QUADRAFT_NODE_AUTH_ACCOUNT_RECORDS_H_
#define QUADRAFT_NODE_AUTH_ACCOUNT_RECORDS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/auth/account.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/auth/logins.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class AccountRecords {
 public:
  static constexpr Duration kTimeout = seconds(10);  // Of one change.

  // Changes what there is, or with nothing makes it anew; leaves nothing to remove it. Called again after another one was faster.
  using Edit = std::function<Status(std::optional<auth::Account>*)>;

  // `system`: the shard that keeps them.
  AccountRecords(Env& env, Shard& system, Logins& logins, ClusterMetadata& records)
      : env_(env), system_(system), logins_(logins), records_(records) {}

  Task<Status> Change(std::string record, Edit edit);
  // Waits until this node knows of every change that was answered before.
  Task<Status> Freshen(Duration patience) { return system_.Freshen(env_.clock().Now() + patience); }
  const txn::RecordTable& all() const { return system_.state().records(); }

 private:
  // The changes that write it back: for a last admin none.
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
