// Turns an RDF Patch into the write set of one update. This is pure, and may run on a worker.
#ifndef QUADRAFT_NODE_HISTORY_PATCH_WRITES_H_
#define QUADRAFT_NODE_HISTORY_PATCH_WRITES_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/read_budget.h"
#include "core/txn/write_set.h"
#include "sparql/dialect/graph_names.h"

namespace quadraft::node {

// Returns the effect of the rows in their order, so the last row about a quad decides. The rows of
// a transaction that ends with TA have no effect, and neither have headers and prefixes. The errors
// are those of rdf::PatchReader and rdf::ReadBudget. The special graph names are `vendor`'s.
StatusOr<std::string> EncodedWritesOfPatch(std::string_view patch, const rdf::ReadLimits& limits,
                                           sparql::Vendor vendor = sparql::Vendor::kNone);
// Returns the same as whole quads, which take much more memory.
StatusOr<txn::WriteSet> WritesOfPatch(std::string_view patch);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HISTORY_PATCH_WRITES_H_
