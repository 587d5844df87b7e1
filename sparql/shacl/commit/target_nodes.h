// Says which nodes a shape targets, either for all nodes or for a few.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_TARGET_NODES_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_TARGET_NODES_H_

#include <map>
#include <optional>

#include "sparql/shacl/commit/schema.h"

namespace quadraft::sparql::shacl {

class TargetNodes {
 public:
  // All arguments must outlive the object.
  TargetNodes(const Scope& scope, const Shape& shape, DataGraph* data)
      : scope_(scope), targets_(shape.targets), data_(*data), charge_(&data->context()) {}

  // The result lives as long as this object.
  StatusOr<const IdSet*> All();
  // Returns those of `nodes` that are targets.
  StatusOr<IdSet> Among(const IdSet& nodes);

 private:
  StatusOr<bool> Has(TermId node);
  // Returns the nodes that are named or that queries select.
  StatusOr<const IdSet*> Listed();
  Status Select(const Query& query, IdSet* nodes);

  const Scope& scope_;
  const Targets& targets_;
  DataGraph& data_;
  MemoryCharge charge_;
  std::optional<IdSet> all_, listed_;
  std::map<TermId, bool> known_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_TARGET_NODES_H_
