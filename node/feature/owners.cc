#include "node/feature/owners.h"

#include "core/rdf/text.h"
#include "node/auth/owner_name.h"
#include "node/base/fields.h"

namespace quadraft::node {
StatusOr<auth::Principal> OwnerFor(const PrincipalPtr& by) {
  if (!HasLogin(by)) return auth::Principal();
  FieldWriter stored;
  stored.User(*by);
  if (!rdf::CheckUtf8(stored.encoded()).ok())
    return InvalidArgument(
        "the name or a group of this login is not UTF-8, so it can own no background work");
  // The work keeps its purpose, but outlives the browser login that has started it.
  auth::Principal owner = *by;
  owner.session.clear();
  owner.dataset.clear();
  return owner;
}

bool IsOwner(const PrincipalPtr& by, const auth::Principal& owner) {
  return !HasLogin(by) || (!owner.name.empty() && OwnerNameOf(by.get()) == OwnerNameOf(&owner));
}

bool IsOperator(Access& access, const PrincipalPtr& by) {
  return access.Check(by, auth::kOperate).ok();
}

Status CheckMayChange(Access& access, const PrincipalPtr& by, const auth::Principal& owner) {
  if (IsOperator(access, by)) return OkStatus();
  return access.Check(by, IsOwner(by, owner) ? auth::kWriteData : auth::kOperate);
}

// The record outlives the account, so it does not spell out its name.
std::string GenerationRecordOf(std::string_view owner) {
  return StrCat("saga/generation/", Fingerprint(owner).ToHex());
}

uint64_t GenerationIn(const txn::RecordTable& records, std::string_view owner) {
  const std::string* const stored = records.Find(GenerationRecordOf(owner));
  return stored == nullptr ? 0 : FieldReader(*stored).Number();
}

auth::Principal PresentOwner(const txn::RecordTable& records, const auth::Principal& owner,
                             uint64_t generation) {
  if (generation >= GenerationIn(records, OwnerNameOf(&owner))) return owner;
  return {.name = StrCat(owner.name, kRemovedOwnerSuffix), .proof = "password"};
}

StatusOr<RequestScope> ScopeOfOwner(Access& access, const auth::Principal& owner,
                                    std::string_view dataset) {
  return RequestScope::OfOwner(access, std::make_shared<const auth::Principal>(owner), dataset);
}

Status CheckOwnerRight(Access& access, const auth::Principal& owner, auth::Right right,
                       std::string_view dataset) {
  QR_ASSIGN_OR_RETURN(const RequestScope scope, ScopeOfOwner(access, owner, dataset));
  if (owner.name.empty()) {
    if (!access.required()) return OkStatus();
    return absl::PermissionDeniedError("it has no owner, and the cluster now requires a login");
  }
  // The usual refusal would say that there is no such dataset.
  if (scope.rights()->lacks_dataset)
    return absl::PermissionDeniedError(StrCat(owner.name, " has no right in this dataset"));
  return access.Check(scope.by(), right);
}

std::string FurtherDatasetName(Access& access, std::string_view dataset) {
  return dataset.empty() ? std::string() : access.DatasetNameOf(dataset).value_or("(dropped)");
}

}  // namespace quadraft::node
