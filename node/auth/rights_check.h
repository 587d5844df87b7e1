// What a query or an update asks for, graph by graph, and whether somebody may do it: for people who wonder why something was refused, or is
// missing.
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

// [{"right": "read", "graph": "urn:g", "allowed": "yes", "because": "allow read dataset (role reader of user alice)"}, ...]
// A graph of "" is the default one. Without "graph" it may be any: "allowed" is then yes, no, or "in some graphs".
// InvalidArgument: the text is neither a query nor an update.
StatusOr<std::string> CheckText(std::string_view text, const auth::Rights& rights);

// The graphs that a text reads or writes, "" being the default one, for records of it. Empty: it may be any.
std::vector<std::string> GraphsIn(const sparql::Query& query);
std::vector<std::string> GraphsIn(const sparql::Update& update);

// Returns whether `rights` allow reading each graph that `update` inserts into or deletes from.
// It is false if the text does not name all of those graphs.
bool TargetsAreReadable(const sparql::Update& update, const auth::GraphRights& rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_RIGHTS_CHECK_H_
