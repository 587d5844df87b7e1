// The SPARQL 1.1 Protocol and the Graph Store HTTP Protocol (W3C Recommendations, 21 March 2013)
// without sockets: what a request asks for.
//
//   QR_ASSIGN_OR_RETURN(ProtocolRequest r, DecodeRequest(request));
//   if (r.kind == ProtocolRequest::Kind::kUpdate) ... ParseUpdate(r.text, {.base = b, .dataset =
//   r.dataset}) ...
//
// Errors carry their HTTP status (sparql/protocol/errors.h: HttpStatusFor, ErrorBody). Parameters
// of our own: `timeout` in milliseconds, `consistency` = linearizable (default), bounded or local,
// `max-staleness` in milliseconds: how far behind a bounded read may be (it implies bounded); `explain`
// = text, json, svg or html: a query's plan with true rows and times in place of its answer;
// `estimate` = true: the plan with the planner's estimates, without running the query;
// `at` = a timestamp or a time (moment.h): the dataset of that moment; `after` = a timestamp that a stale read must cover.
// What becomes of parameters that nobody knows: sparql/protocol/parameters.h. What the client says nothing about (`timeout=0`,
// `default-graph-uri=`, as the forms of other stores send it) is as if it were not there.
#ifndef QUADRAFT_SPARQL_PROTOCOL_PROTOCOL_H_
#define QUADRAFT_SPARQL_PROTOCOL_PROTOCOL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/http/content_encoder.h"
#include "core/http/message.h"
#include "core/rdf/syntax.h"
#include "core/rdf/term.h"
#include "sparql/algebra/algebra.h"
#include "sparql/dialect/dialect.h"
#include "sparql/engine.h"
#include "sparql/protocol/preconditions.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::sparql {

enum class Consistency : uint8_t { kLinearizable, kBounded, kLocal };
inline constexpr int64_t kTimeoutMsMax = 24 * 60 * 60 * 1000;

// What our own parameters say, of any kind of request.
struct RequestOptions {
  std::optional<int64_t> timeout_ms;  // 1 to kTimeoutMsMax.
  Consistency consistency = Consistency::kLinearizable;
  int64_t max_staleness_ms = 0;  // Of kBounded: 1 to kTimeoutMsMax.
  std::optional<ExplainForm> explain;  // The plan and what it did, in place of a query's answer.
  bool dry_run = false;                // Of an update: what it would change, in place of its doing so.
  std::optional<bool> union_default_graph;  // Of a query: Dataset::union_default_graph. Not said: as the node has it.
  // If this is true, `explain` is set, and the query is planned but not run.
  bool estimate = false;
  // The header Accept-Encoding decides this for a query or a read of the Graph Store.
  http::CodingChoice coding;
  // The parameter `at` sets one of these two.
  std::optional<Timestamp> at;
  std::optional<WallTime> at_time;
  // This is zero without the parameter `after`.
  Timestamp after;
  // The parameter `entailment` sets this, and `infer=false` sets it to kSimple.
  std::optional<Entailment> entailment;
  // The parameter `strict` sets this, which becomes ParseOptions::strict.
  bool strict = false;
  // The parameter `in-batches` sets this to the name of a batched update.
  std::optional<std::string> in_batches = std::nullopt;
};

// Reads the value of the parameter `timeout`. It returns nullopt for an empty one and for zero.
StatusOr<std::optional<int64_t>> DecodeTimeout(const std::string& value);

// Returns the options of PATCH /store, which names no graph: the rows of a patch name their own.
StatusOr<RequestOptions> DecodePatchOptions(const http::Request& request);

// "http://HOST/path", over TLS "https://HOST/path", as the client wrote them: relative IRIs of its text are resolved against it. Empty
// when the request names no host.
std::string RequestUrl(const http::Request& request);

// A GET or HEAD of the endpoint without query or update: it asks what the service is
// (sparql/protocol/description.h).
bool AsksForDescription(const http::Request& request);

struct ProtocolRequest {
  enum class Kind : uint8_t { kQuery, kUpdate };
  Kind kind = Kind::kQuery;
  std::string text;
  Dataset dataset;  // default-graph-uri and named-graph-uri, or using-graph-uri and
                    // using-named-graph-uri.
  RequestOptions options;
  Dialect dialect;  // The standard one, unless the caller of DecodeRequest sets another.
  Preconditions conditions;  // Of an update: on the whole dataset.
  std::string accept;
  std::shared_ptr<const auth::Principal> by;  // As http::Request has it.
  // The media types that the parameter `format` or `output` asks for (TypesOfOutput), or empty.
  std::string output = {};
};

// GET and HEAD with ?query=; POST with a form (query= or update=); POST of application/sparql-query
// or application/sparql-update with parameters in the URL. 405 for other methods, 415 for other
// bodies, 400 for the rest.
StatusOr<ProtocolRequest> DecodeRequest(const http::Request& request);

// How other stores read the bodies of writes.
struct GraphStoreRules {
  // Any syntax goes anywhere: triples without a graph to go to are the default graph's, and where a graph is named all that the
  // body holds goes there, whatever graphs it names itself.
  bool any_syntax = false;
  std::string base;  // Of relative IRIs; empty: the graph's name.
  Vendor vendor = Vendor::kNone;  // Decides which graph names are special.
  bool keep_blank_labels = false;  // A label in the body names the store's own blank node, not a new one.
  // If this is not empty, a POST to the whole dataset adds each triple of the body to all of these graphs.
  std::vector<rdf::Term> contexts;
};

struct GraphStoreRequest {
  enum class Method : uint8_t { kGet, kHead, kPut, kPost, kDelete };
  Method method = Method::kGet;
  rdf::Term graph;  // kDefaultGraph for ?default.
  // All graphs. Reads and POST mean it when no graph is named; who replaces or deletes everything says ?all.
  bool whole_dataset = false;
  bool new_graph = false;  // POST of triples to the store itself: into a graph that the server names.
  rdf::Syntax syntax = rdf::Syntax::kTurtle;  // Of the body, for kPut and kPost.
  bool write_set = false;  // The body is of kWriteSetMediaType, and `syntax` means nothing.
  GraphStoreRules rules;
  std::string boundary;  // Set: the body is multipart/form-data, each part in a syntax of its own.
  RequestOptions options;
  Preconditions conditions;  // On what the request names; with `new_graph` on the whole dataset.
  std::string accept;
  std::shared_ptr<const auth::Principal> by;  // As http::Request has it,
  std::string client;                         // and this.
};

inline constexpr std::string_view kGraphStorePath = "/store";
// An encoded write set (core/txn/client_write_set.h), which a POST adds to the whole dataset.
inline constexpr std::string_view kWriteSetMediaType = "application/vnd.quadraft.write-set";

// ?default, ?graph=IRI or ?all, one of them; several or a relative IRI: 400. Or a path below kGraphStorePath,
// whose whole URL is the graph's name (section 4.1). A body of quads may name graphs of its own only
// where the whole dataset is meant; else 400.
StatusOr<GraphStoreRequest> DecodeGraphStoreRequest(const http::Request& request, const GraphStoreRules& rules = {});

// The documents of a body that was decoded so, each with its syntax: one, or the parts of a form.
struct Document {
  rdf::Syntax syntax;
  std::string_view text;  // Points into the body.
};
StatusOr<std::vector<Document>> DocumentsOf(const GraphStoreRequest& request, std::string_view body);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_PROTOCOL_H_
