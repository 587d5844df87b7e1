// Requests of the RDF4J server's REST API, which GraphDB speaks, too, as requests of our own. Pure.
//
// There is one repository, kRepository: any other name would be the same data again, and who
// replaces the one would lose the other. Queries and updates see all graphs as one, as they do
// there (sparql/dialect). What has no counterpart here (transactions over several requests) is
// Unimplemented and says so: nothing is left out that would change what is answered or written.
#ifndef QUADRAFT_NODE_HTTP_RDF4J_H_
#define QUADRAFT_NODE_HTTP_RDF4J_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/rdf/term.h"
#include "sparql/algebra/algebra.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

inline constexpr std::string_view kRepository = "ds";

// Of "/repositories/ID/...". NotFound: another repository.
Status CheckRepository(std::string_view path);

// These clients still call some formats by what they were called before they were registered
// (application/x-trig): Accept and Content-Type with the names of today.
void UseRegisteredTypes(http::Headers* headers);

// A query or an update, for /sparql. What stands both in the URL and in the body, as graphdb.js
// sends a query, counts once. The `$name` parameters go to `bindings`; without it they are refused.
StatusOr<http::Request> SparqlFromRdf4j(http::Request request,
                                        sparql::Bindings* bindings = nullptr);

// RDF that is added (POST) or replaces (PUT), for /store under the rules.
struct Rdf4jWrite {
  http::Request request;
  sparql::GraphStoreRules rules;
};
StatusOr<Rdf4jWrite> WriteFromRdf4j(http::Request request);

// Statements by their parts.
struct StatementPattern {
  std::optional<rdf::Term> subject, predicate, object;
  std::vector<rdf::Term> contexts;  // Any of these; empty: any at all.
};
// Of a URL's query. InvalidArgument: a parameter that /statements does not have, or a term that is
// none.
StatusOr<StatementPattern> DecodeStatementPattern(std::string_view query);
// The update that deletes them; of a pattern that names nothing: everything.
std::string DeleteText(const StatementPattern& pattern);
// CONSTRUCT of them, with their graphs if `quads`.
StatusOr<sparql::Query> StatementsQuery(const StatementPattern& pattern, bool quads);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_RDF4J_H_
