// For whom, with which rights and in which dataset a request or a piece of background work acts
// (docs/adr/0055-datasets.md). It translates between the store and what that user sees.
//
//   QR_ASSIGN_OR_RETURN(const RequestScope scope, RequestScope::Of(access, request.by));
//   changes.Read({.patterns = scope.Stored(patterns)});
//   if (const rdf::Quad* shown = scope.Shown(toggle.quad, &renamed)) ...
//
// A scope is immutable, so workers may share it. It has the rights of the moment at which it was
// resolved, so long work resolves it again for each step, as a leader does for each attempt.
#ifndef QUADRAFT_NODE_AUTH_REQUEST_SCOPE_H_
#define QUADRAFT_NODE_AUTH_REQUEST_SCOPE_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/rdf/dataset_state.h"
#include "node/auth/access.h"
#include "node/auth/readable_graphs.h"

namespace quadraft::node {

class RequestScope {
 public:
  // Returns the scope of a request, or NotFound if `by` must not know of its dataset.
  static StatusOr<RequestScope> Of(Access& access, PrincipalPtr by);
  // Returns the scope of background work for `owner`, which is null or has no name if no login was
  // required. NotFound means that the dataset was dropped. An owner who has lost all rights still
  // gets a scope, which allows nothing.
  static StatusOr<RequestScope> OfOwner(Access& access, const PrincipalPtr& owner,
                                        std::string_view dataset_id);
  // Returns the scope of the cluster's own work, which has no user and sees the whole dataset.
  static RequestScope OfCluster(std::string_view dataset_id) {
    return RequestScope(AllRightsIn(std::string(dataset_id)));
  }
  // Takes rights that are resolved already, such as those of a DatasetView.
  explicit RequestScope(Access::RightsPtr rights = nullptr, PrincipalPtr by = nullptr)
      : by_(std::move(by)), rights_(std::move(rights)) {}

  // The principal has the user, the purpose and the name of the dataset. It is null for the
  // cluster's own work, and in `ds` if no login is required.
  const PrincipalPtr& by() const { return by_; }
  // The rights are null only if everything is allowed and the cluster has one dataset.
  const Access::RightsPtr& rights() const { return rights_; }
  // The id of `ds` is empty.
  std::string_view dataset_id() const { return DatasetIdIn(rights_.get()); }

  // Returns the readable graphs of the dataset in `store`, under their own names. A `store` without
  // data only gets the rights.
  DatasetView View(DatasetView store) const;

  // These two translate to stored names. Internal graphs keep theirs. A pattern without a graph
  // also matches the quads of other datasets, which Shown then hides.
  rdf::Term Stored(const rdf::Term& graph) const { return rdf::StoredGraph(dataset_id(), graph); }
  std::vector<txn::ReadPattern> Stored(std::vector<txn::ReadPattern> own) const {
    return StoredPatterns(dataset_id(), std::move(own));
  }
  // Returns `&stored` or `renamed`, or null if the quad is hidden or belongs to another dataset.
  const rdf::Quad* Shown(const rdf::Quad& stored, rdf::Quad* renamed) const {
    return ShownQuad(rights_.get(), stored, renamed);
  }

  // Returns the key of `name` in a catalog that all datasets share.
  std::string Key(std::string_view name) const { return rdf::KeyInDataset(dataset_id(), name); }

 private:
  PrincipalPtr by_;
  Access::RightsPtr rights_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_REQUEST_SCOPE_H_
