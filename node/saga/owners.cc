#include "node/saga/owners.h"

#include "core/rdf/dataset_graph.h"
#include "core/rdf/text.h"
#include "node/auth/access.h"
#include "node/auth/owner_name.h"
#include "node/auth/readable_graphs.h"
#include "node/base/fields.h"

namespace quadraft::node::saga {
StatusOr<auth::Principal> OwnerFor(const User& by) {
  if (by == nullptr) return auth::Principal();
  FieldWriter stored;
  stored.User(*by);
  if (!rdf::CheckUtf8(stored.encoded()).ok())
    return InvalidArgument("the name or a group of this login is not UTF-8, so it can own no saga");
  // A saga keeps its purpose, but outlives the browser login that has started it.
  auth::Principal owner = *by;
  owner.session.clear();
  return owner;
}

bool IsOwner(const User& by, const auth::Principal& owner) {
  return by == nullptr || (!owner.name.empty() && OwnerNameOf(by.get()) == OwnerNameOf(&owner));
}

bool IsOperator(Access& access, const User& by) { return access.Check(by, auth::kOperate).ok(); }

Status CheckMayChange(Access& access, const User& by, const auth::Principal& owner) {
  if (IsOperator(access, by)) return OkStatus();
  return access.Check(by, IsOwner(by, owner) ? auth::kWriteData : auth::kOperate);
}

Status CheckOwnerRight(Access& access, const auth::Principal& owner, auth::Right right) {
  if (owner.name.empty()) {
    if (!access.required()) return OkStatus();
    return absl::PermissionDeniedError("it has no owner, and the cluster now requires a login");
  }
  const Access::RightsPtr rights = access.RightsOf(owner);
  return rights->May(right) ? OkStatus() : Refusal(owner, *rights, right);
}

bool OwnerMayRead(Access& access, const auth::Principal& owner, const rdf::Term& graph) {
  if (!rdf::DatasetOfGraph(graph).empty()) return false;
  if (owner.name.empty()) return !access.required();
  return MayReadGraph(access.RightsOf(owner).get(), graph);
}

}  // namespace quadraft::node::saga
