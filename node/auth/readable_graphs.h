// Says which graphs a user may read, for code that handles quads outside a restricted view. In
// all functions, null rights allow everything.
#ifndef QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_
#define QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_

#include <string>

#include "core/auth/rights.h"
#include "core/rdf/term.h"

namespace quadraft::node {

// Returns the name by which grants know a graph, which is "_:label" for a blank node.
std::string GrantedNameOf(const rdf::Term& graph);

bool MayReadGraph(const auth::Rights* rights, const rdf::Term& graph);

// Returns the grants that decide on reading in a canonical form, or "" if all graphs may be read.
// Two users with equal texts may read the same graphs.
std::string ReadGrantsText(const auth::Rights* rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_READABLE_GRAPHS_H_
