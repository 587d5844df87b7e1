// Pure functions that translate requests of the RDF4J server's REST API, which GraphDB also
// implements, into our own.
//
// A repository is a dataset. Its name has left the path before (dataset_routing.h), so these
// functions know only kRepository. As in RDF4J, queries and updates see all
// graphs as one (sparql/dialect). A feature without a counterpart here, such as a second query
// language, returns Unimplemented and says so. Nothing that would change what is answered
// or written is silently ignored.
#ifndef QUADRAFT_NODE_HTTP_RDF4J_H_
#define QUADRAFT_NODE_HTTP_RDF4J_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/rdf/term.h"
#include "sparql/algebra/algebra.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

inline constexpr std::string_view kRepository = "ds";

// Checks a path of the form "/repositories/ID/...". Returns NotFound for any other repository than
// kRepository.
Status CheckRepository(std::string_view path);

// Rewrites Accept and Content-Type to the registered media types. These clients still use older
// names for some formats, such as application/x-trig.
void UseRegisteredTypes(http::Headers* headers);

// Translates a query or an update into a request for /sparql. A parameter that is both in the URL
// and in the body, as graphdb.js sends a query, counts once. The `$name` parameters go to
// `bindings`, and `distinct`, `offset` and `limit` to `window`. They are refused if that is null.
// With `merges_graphs`, a query matches the merge of all graphs unless it asks for something else.
StatusOr<http::Request> SparqlFromRdf4j(http::Request request, sparql::Bindings* bindings = nullptr,
                                        sparql::ResultWindow* window = nullptr,
                                        bool merges_graphs = true);

// A body that goes to several contexts counts once for each, and may have this many bytes in all.
inline constexpr size_t kCopiedBodyBytesMax = size_t{64} << 20;

// A request for /store that adds (POST) or replaces (PUT) RDF, with the Graph Store rules to apply.
struct Rdf4jWrite {
  http::Request request;
  sparql::GraphStoreRules rules;
};
StatusOr<Rdf4jWrite> WriteFromRdf4j(http::Request request);

// Selects statements by their terms. A blank node has the label under which it is stored.
struct StatementPattern {
  std::optional<rdf::Term> subject, predicate, object;
  // A statement may be in any of these graphs, or in any graph at all if the list is empty.
  std::vector<rdf::Term> contexts;
  // The request's `timeout`, which RDF4J gives in seconds.
  std::optional<int64_t> timeout_ms;
  // Neither of its members is set unless the request reads the past.
  sparql::Moment at = {};
};
// Decodes a URL's query string. Returns InvalidArgument for a parameter that /statements does not
// have, or for a malformed term. Only a request that `reads` may have `at`.
StatusOr<StatementPattern> DecodeStatementPattern(std::string_view query, bool reads = false);
// Returns the update that deletes the matching statements. An empty pattern deletes everything.
// SPARQL cannot name a stored blank node, so the text has a variable for each. The update must run
// with the values that this function adds to `blank_nodes`, which is required for such a pattern.
std::string DeleteText(const StatementPattern& pattern, sparql::Bindings* blank_nodes = nullptr);
// Returns the CONSTRUCT query for the matching statements, with their graphs if `quads` is true.
StatusOr<sparql::Query> StatementsQuery(const StatementPattern& pattern, bool quads);
// Returns the text that declares `prefixes` at the start of a Turtle or TriG document.
std::string PrefixDeclarations(const std::map<std::string, std::string>& prefixes);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_RDF4J_H_
