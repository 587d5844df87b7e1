#include "node/auth/write_rights.h"

#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "node/auth/readable_graphs.h"

namespace quadraft::node {
namespace {

Status CheckEach(const std::vector<rdf::Quad>& quads, auth::Action action,
                 const auth::GraphRights& rights) {
  if (rights.Everywhere(action)) return OkStatus();
  const rdf::Term* allowed = nullptr;  // Neighbours are mostly of one graph.
  for (const rdf::Quad& quad : quads) {
    if (allowed != nullptr && quad.graph == *allowed) continue;
    const std::string name = GrantedNameOf(quad.graph);
    if (!rights.Judge(action, name).allowed) return GraphRefusal(rights, action, name);
    allowed = &quad.graph;
  }
  return OkStatus();
}

}  // namespace

Status CheckWrites(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear,
                   const auth::GraphRights& rights) {
  if (clear && !rights.Everywhere(auth::kDelete)) {
    const std::string name = GrantedNameOf(clear->graph);
    const bool one = clear->target == txn::GraphClear::Target::kGraph;
    if (!one || !rights.Judge(auth::kDelete, name).allowed)
      return GraphRefusal(rights, auth::kDelete, name);
  }
  QR_RETURN_IF_ERROR(CheckEach(writes.deletes, auth::kDelete, rights));
  if (QR_MUTANT("inserts-without-a-right")) return OkStatus();
  return CheckEach(writes.inserts, auth::kInsert, rights);
}

bool MayClear(const Access::RightsPtr& rights) {
  return rights == nullptr ||
         (rights->graphs.Everywhere(auth::kDelete) && rights->graphs.Everywhere(auth::kRead));
}

bool StaysInDataset(const Access::RightsPtr& rights, const txn::GraphClear& clear) {
  return rights == nullptr || !rights->graphs.dataset() || clear.in_one_dataset ||
         clear.target == txn::GraphClear::Target::kGraph || QR_MUTANT("drop-all-crosses-datasets");
}

}  // namespace quadraft::node
