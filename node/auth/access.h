// What each login may do now: the accounts in the cluster's records (core/auth/account.h) as this node has applied them.
//
//   const Access::RightsPtr rights = access.RightsOf(*request.by);
//   if (!rights->May(auth::kOperate)) ...
//   QR_ASSIGN_OR_RETURN(content, access.Restrict(std::move(content), by));      // Only the graphs that `by` may read.
//
// Records and quads of the first shard are applied together, so a right that was taken before something was written is gone wherever
// that can be read. Loop only.
#ifndef QUADRAFT_NODE_AUTH_ACCESS_H_
#define QUADRAFT_NODE_AUTH_ACCESS_H_

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/auth/rights.h"
#include "core/http/message.h"
#include "core/proto/rpc.pb.h"
#include "node/cluster/live_settings.h"
#include "node/shard/content_tag.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

using PrincipalPtr = std::shared_ptr<const auth::Principal>;  // Null: nobody had to log in.

// How whoever makes the first admin has logged in (logins.h): he may run the cluster, too, and sees no data.
inline constexpr std::string_view kFirstAdminProof = "admin-token";

// The refusal of a setting that would require logins while no admin exists.
inline constexpr std::string_view kNoAdmin =
    "nobody could log in: make an admin first (`quadraft user add NAME --role admin`)";

class Access {
 public:
  using RightsPtr = std::shared_ptr<const auth::Rights>;
  static constexpr size_t kKnownMax =
      10'000;  // Accounts and logins whose rights are kept; then they are worked out anew.

  // `state`: of the first shard.
  Access(const store::GraphState& state, LiveSettings& rules) : state_(state), rules_(rules) {}

  bool required() { return rules_.Now().auth_required; }
  // Null: there is none, or it cannot be read. Good until the next call.
  const auth::Account* Find(std::string_view record);
  bool HasAdmin();  // Some user has that role.
  RightsPtr RightsOf(const auth::Principal& by);
  // PermissionDenied: `by` lacks the right. Null may do everything.
  Status Check(const PrincipalPtr& by, auth::Right right);
  Status CheckReadsAll(const PrincipalPtr& by);   // Every graph there is.
  auth::Limits LimitsOf(const PrincipalPtr& by);  // Of his queries. Null has none.

  // For whom the leader does an update. Null: everything is allowed. PermissionDenied: somebody should have logged in.
  StatusOr<RightsPtr> RightsFor(const proto::MutationRequest& request);

  // `content` without what `by` may not read, and with his rights. PermissionDenied: he may read nothing.
  StatusOr<DatasetView> Restrict(DatasetView content, const PrincipalPtr& by);

 private:
  void Refresh();  // After a change of the records.

  const store::GraphState& state_;
  LiveSettings& rules_;
  txn::RecordSummary seen_;
  std::map<std::string, std::unique_ptr<auth::Account>, std::less<>> accounts_;  // By record.
  std::map<std::string, RightsPtr, std::less<>> rights_;                         // By login.
  std::optional<bool> has_admin_;
};

// Between nodes.
void EncodeBy(const auth::Principal& by, std::string_view client, proto::Principal* to);
auth::Principal DecodeBy(const proto::Principal& by);

// Only the graphs that they may read.
DatasetView RestrictTo(DatasetView content, Access::RightsPtr rights);

// PermissionDenied names the right that is missing, and who lacks it.
Status Refusal(const auth::Principal& by, const auth::Rights& rights, auth::Right missing);
Status GraphRefusal(const auth::GraphRights& rights, auth::Action action, std::string_view graph);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ACCESS_H_
