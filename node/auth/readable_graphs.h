// Says which graphs a user may read, for code that handles quads outside a restricted view. In
// all functions, null rights allow everything.
#ifndef QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_
#define QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/auth/rights.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

// Returns the name by which grants know a graph, which is "_:label" for a blank node.
std::string GrantedNameOf(const rdf::Term& graph);

bool MayReadGraph(const auth::Rights* rights, const rdf::Term& graph);

// Returns the id of the dataset that the rights are about, which is empty for `ds`.
std::string_view DatasetIdIn(const auth::Rights* rights);

// Returns a stored quad as a reader with these rights sees it, or null if it is hidden or belongs
// to another dataset. The result is `&stored` or `renamed`.
const rdf::Quad* ShownQuad(const auth::Rights* rights, const rdf::Quad& stored, rdf::Quad* renamed);

// Returns patterns that cover the stored quads of the dataset that match `own`.
std::vector<txn::ReadPattern> StoredPatterns(std::string_view dataset_id,
                                             std::vector<txn::ReadPattern> own);

// Returns the grants that decide on reading in a canonical form, or "" if all graphs may be read.
// Two users with equal texts may read the same graphs.
std::string ReadGrantsText(const auth::Rights* rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_
