#include "node/auth/request_scope.h"

namespace quadraft::node {

StatusOr<RequestScope> RequestScope::Of(Access& access, PrincipalPtr by) {
  Access::RightsPtr rights = access.RightsOfCaller(by);
  if (by != nullptr && rights->lacks_dataset) return NoSuchDataset(by->dataset);
  return RequestScope(std::move(rights), std::move(by));
}

StatusOr<RequestScope> RequestScope::OfOwner(Access& access, const PrincipalPtr& owner,
                                             std::string_view dataset_id) {
  QR_ASSIGN_OR_RETURN(const std::string name, access.DatasetNameOf(dataset_id));
  PrincipalPtr by = InDataset(owner == nullptr || owner->name.empty() ? nullptr : owner, name);
  Access::RightsPtr rights = access.RightsOfCaller(by);
  return RequestScope(std::move(rights), std::move(by));
}

DatasetView RequestScope::View(DatasetView store) const {
  if (rights_ == nullptr) return store;
  if (store.view != nullptr || store.shards != nullptr)
    return RestrictTo(std::move(store), rights_);
  store.rights = rights_;
  return store;
}

}  // namespace quadraft::node
