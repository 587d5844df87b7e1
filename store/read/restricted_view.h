// A view without the graphs that somebody may not read: every answer is the one that a store
// without their quads would give.
//
//   const auto view =
//       Restrict(content.view, rights, [limits] { return sparql::CheckInterrupted(limits); });
//   StartQuery(std::move(query), view, ...);
//
// Nothing above the view has to know of rights: paths, counts, EXISTS, DESCRIBE, the union of all
// graphs, entailment, exports, plans and EXPLAIN see the same quads. A term is known only when a
// visible quad has it, so that no query can probe for hidden ones. Two things still depend on
// hidden quads: the ids, which the whole store shares, and how long it takes to pass over hidden
// rows. The ids decide the order of rows, and which visible subjects are drawn for an estimate.
#ifndef QUADRAFT_STORE_READ_RESTRICTED_VIEW_H_
#define QUADRAFT_STORE_READ_RESTRICTED_VIEW_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/auth/grants.h"
#include "store/read/read_view.h"

namespace quadraft::store {

// Returns `view` itself when `rights` allow to read every graph. Grants call a graph that a blank
// node names "_:label". If the rights name a dataset, the result has only that (dataset_view.h).
// `interrupted`: asked once in each batch without a visible row, as there may be many in a row; its
// error ends the scan. May be null.
std::shared_ptr<const ReadView> Restrict(std::shared_ptr<const ReadView> view,
                                         auth::GraphRights rights,
                                         std::function<Status()> interrupted = nullptr);

class DatasetNames;

// Restricts several views with one dictionary, so that the results also agree on their ids.
class Restriction {
 public:
  // `any` is one of those views, or null if there is none. With nullopt nothing is hidden.
  Restriction(std::shared_ptr<const ReadView> any,
              const std::optional<std::vector<auth::Grant>>& grants);

  std::shared_ptr<const ReadView> Of(std::shared_ptr<const ReadView> view,
                                     std::function<Status()> interrupted = nullptr) const;
  // Returns a view that finds and looks up all terms of the results, and must not be scanned.
  const std::shared_ptr<const ReadView>& dictionary() const { return dictionary_; }

 private:
  std::optional<auth::GraphRights> rights_;
  std::shared_ptr<DatasetNames> names_;
  std::shared_ptr<const ReadView> dictionary_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_RESTRICTED_VIEW_H_
