// Decides what each principal may do now, from the accounts in the cluster metadata
// (core/auth/account.h) as this node has applied them.
//
//   const Access::RightsPtr rights = access.RightsOf(*request.by);
//   if (!rights->May(auth::kOperate)) ...
//   QR_ASSIGN_OR_RETURN(content, access.Restrict(std::move(content), by));
//
// The metadata and the quads of the system shard are applied together. So if a right is revoked
// before some data is written, it is gone on every replica that can read that data. Use this on the
// event loop only.
#ifndef QUADRAFT_NODE_AUTH_ACCESS_H_
#define QUADRAFT_NODE_AUTH_ACCESS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/auth/rights.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "core/proto/rpc.pb.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/live_settings.h"
#include "node/shard/content_tag.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

// The pointer is null if no login was required.
using PrincipalPtr = std::shared_ptr<const auth::Principal>;

// The proof of a login with the token that creates the first admin (logins.h). That principal may
// also operate the cluster, but sees no data.
inline constexpr std::string_view kFirstAdminProof = "admin-token";

// The refusal of a setting that would require logins while no admin exists.
inline constexpr std::string_view kNoAdmin =
    "nobody could log in: make an admin first (`quadraft user add NAME --role admin`)";

class Access {
 public:
  using RightsPtr = std::shared_ptr<const auth::Rights>;
  // The most accounts and logins whose rights are cached. Beyond this, the rights are computed
  // again.
  static constexpr size_t kKnownMax = 10'000;

  // `state` is the state of the system shard.
  Access(const store::GraphState& state, LiveSettings& rules) : state_(state), settings_(rules) {}

  // From now on, a grant that allows something stops counting when `clock` reaches its end, even
  // before the leader has removed it (node/compliance/grant_ends.h).
  void UseClock(const Clock* clock) { clock_ = clock; }

  // A witness has no records. It takes every dataset for granted, and leaves the judgement to the
  // leader to which it forwards an update.
  void AssumeDatasetsExist() { assumes_datasets_ = true; }

  bool required() { return settings_.Now().auth_required; }
  // Returns null if the account does not exist or cannot be decoded. The pointer is valid until the
  // next call.
  const auth::Account* Find(std::string_view record);
  // Returns true if some user has the admin role.
  bool HasAdmin();
  RightsPtr RightsOf(const auth::Principal& by);
  // The same for a principal that may be null. The result is null only if everything is allowed
  // and the cluster has one dataset.
  RightsPtr RightsOfCaller(const PrincipalPtr& by);

  bool has_datasets();
  // Returns the id of the dataset of `by`, or NotFound if `by` must not know of that dataset.
  StatusOr<std::string> DatasetIdOf(const PrincipalPtr& by);
  // Returns the name of the dataset with that id, or NotFound if it was dropped.
  StatusOr<std::string> DatasetNameOf(std::string_view id);
  // Returns the record of the dataset of `by`, or nullopt for `ds` and for a missing dataset.
  std::optional<DatasetRecord> DatasetOf(const PrincipalPtr& by) const;
  // Returns the rights that `by` would have at `unix_s` if the accounts stayed as they are.
  auth::Rights RightsAt(const auth::Principal& by, uint64_t unix_s);
  // Returns true if `by` belongs to a browser login whose record is gone (login_records.h).
  bool IsLoggedOut(const auth::Principal& by) const;
  // Returns PermissionDenied if `by` lacks the right. A null principal may do everything.
  Status Check(const PrincipalPtr& by, auth::Right right);
  // Checks that `by` may read every graph of every dataset.
  Status CheckReadsAll(const PrincipalPtr& by);
  // Returns the limits on the queries of `by`. A null principal has none.
  auth::Limits LimitsOf(const PrincipalPtr& by);

  // Returns the rights with which the leader does an update, or null if everything is allowed.
  // Returns PermissionDenied if a login was required and the request has none.
  StatusOr<RightsPtr> RightsFor(const proto::MutationRequest& request);

  // Returns `content` with the rights of `by`, and without the graphs that `by` may not read.
  // Returns PermissionDenied if `by` may read nothing.
  StatusOr<DatasetView> Restrict(DatasetView content, const PrincipalPtr& by);

 private:
  // Brings the caches up to date after the cluster metadata has changed.
  void Refresh();
  // Returns the rights of `by` in its dataset, without asking whether that exists.
  auth::Rights GrantedAt(const auth::Principal& by, uint64_t unix_s);
  uint64_t NowSeconds() const;

  const store::GraphState& state_;
  LiveSettings& settings_;
  const Clock* clock_ = nullptr;
  bool assumes_datasets_ = false;
  txn::RecordSummary seen_;
  // The accounts, by the name of their record.
  std::map<std::string, std::unique_ptr<auth::Account>, std::less<>> accounts_;
  // The rights, by login.
  std::map<std::string, RightsPtr, std::less<>> rights_;
  // The names of the datasets by their ids. It is empty until it is needed.
  std::map<std::string, std::string> dataset_names_;
  std::optional<bool> has_admin_, has_datasets_;
};

// Returns true if some user in `records` has the admin role.
bool HasAdminUser(const txn::RecordTable& records);

// Returns `by` with another dataset. Without a login, `by` is null for the dataset `ds` and has
// kOpenAccessProof for any other.
PrincipalPtr InDataset(const PrincipalPtr& by, std::string_view dataset);

// Returns the rights to do everything in the dataset with that id.
Access::RightsPtr AllRightsIn(std::string dataset_id);

Status NoSuchDataset(std::string_view name);
Status DatasetWasDropped();

// These two convert a principal to and from the form in which nodes send it.
void EncodeBy(const auth::Principal& by, std::string_view client, proto::Principal* to);
auth::Principal DecodeBy(const proto::Principal& by);

// Returns `content` with only the graphs that `rights` allow reading.
DatasetView RestrictTo(DatasetView content, Access::RightsPtr rights);

// Returns a PermissionDenied that names the missing right and the principal that lacks it.
Status Refusal(const auth::Principal& by, const auth::Rights& rights, auth::Right missing);
Status GraphRefusal(const auth::GraphRights& rights, auth::Action action, std::string_view graph);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ACCESS_H_
