// The user who started background work, such as a saga, and what that user and others may do.
// An owner without a name stands for a request that needed no login.
#ifndef QUADRAFT_NODE_FEATURE_OWNERS_H_
#define QUADRAFT_NODE_FEATURE_OWNERS_H_

#include "core/auth/principal.h"
#include "core/auth/roles.h"
#include "core/base/status.h"
#include "node/auth/request_scope.h"

namespace quadraft::node {

inline bool HasLogin(const PrincipalPtr& by) {
  return by != nullptr && by->proof != auth::kOpenAccessProof;
}
// Returns InvalidArgument if the user's name or groups cannot be stored in a literal.
StatusOr<auth::Principal> OwnerFor(const PrincipalPtr& by);
// Returns true if `by` is the owner, by whichever login, or if no login was required.
bool IsOwner(const PrincipalPtr& by, const auth::Principal& owner);
bool IsOperator(Access& access, const PrincipalPtr& by);
// Returns PermissionDenied unless `by` is an operator, or is the owner and may write.
Status CheckMayChange(Access& access, const PrincipalPtr& by, const auth::Principal& owner);

// A record counts the removed accounts of a name (OwnerNameOf), so that a later user of that name
// inherits no work. A removal counts if the cluster has sagas, or if the record exists already.
std::string GenerationRecordOf(std::string_view owner);
uint64_t GenerationIn(const txn::RecordTable& records, std::string_view owner);
// Returns `owner`, or a user without rights if its account of that generation has been removed.
auth::Principal PresentOwner(const txn::RecordTable& records, const auth::Principal& owner,
                             uint64_t generation);
inline constexpr std::string_view kRemovedOwnerSuffix = " (removed)";

// Both have the rights that the owner has now, and return NotFound if the dataset has been dropped.
StatusOr<RequestScope> ScopeOfOwner(Access& access, const auth::Principal& owner,
                                    std::string_view dataset);
Status CheckOwnerRight(Access& access, const auth::Principal& owner, auth::Right right,
                       std::string_view dataset = {});

// Judges a graph of `ds` by the rights that the owner has now.
inline bool OwnerMayRead(Access& access, const auth::Principal& owner, const rdf::Term& graph) {
  if (!rdf::DatasetOfGraph(graph).empty()) return false;
  if (owner.name.empty()) return !access.required();
  return MayReadGraph(access.RightsOf(owner).get(), graph);
}

// Returns the name of a further dataset, and an empty one for `ds`.
std::string FurtherDatasetName(Access& access, std::string_view dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_OWNERS_H_
