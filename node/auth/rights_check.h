// Explains which rights a query or an update needs, graph by graph, and whether a user has them. It
// helps users find out why a request was refused or why data is missing.
//
//   StatusOr<std::string> json = CheckText("SELECT * { GRAPH <urn:g> { ?s ?p ?o } }", rights);
#ifndef QUADRAFT_NODE_AUTH_RIGHTS_CHECK_H_
#define QUADRAFT_NODE_AUTH_RIGHTS_CHECK_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/auth/rights.h"
#include "core/base/status.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::node {

// Returns JSON of this form, or InvalidArgument if the text is neither a query nor an update:
//
//   [{"right": "read", "graph": "urn:g", "allowed": "yes",
//     "because": "allow read dataset (role reader of user alice)"}, ...]
//
// A graph of "" is the default graph. An element without "graph" is about any graph, and its
// "allowed" is "yes", "no" or "in some graphs".
StatusOr<std::string> CheckText(std::string_view text, const auth::Rights& rights);

// Returns the graphs that a query or update reads or writes, for its audit record. The default
// graph is "". An empty list means that it may touch any graph.
std::vector<std::string> GraphsIn(const sparql::Query& query);
std::vector<std::string> GraphsIn(const sparql::Update& update);

// Returns whether `rights` allow reading each graph that `update` inserts into or deletes from.
// It is false if the text does not name all of those graphs.
bool TargetsAreReadable(const sparql::Update& update, const auth::GraphRights& rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_RIGHTS_CHECK_H_
