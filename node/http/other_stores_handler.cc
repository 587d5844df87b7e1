// The paths of Fuseki and RDF4J. Each request is translated (fuseki.h, rdf4j.h) and passed to the
// handler of the standard protocol.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/rdf/patch.h"
#include "net/http/percent.h"
#include "node/base/errors.h"
#include "node/http/fuseki.h"
#include "node/http/graph_store_handler.h"
#include "node/http/handlers.h"
#include "node/http/prefixes.h"
#include "node/http/rdf4j.h"
#include "node/http/sparql_handler.h"
#include "node/query/transaction_scope.h"
#include "node/shard/content_tag.h"
#include "sparql/gather/id_patterns.h"
#include "sparql/gather/shard_counts.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/vendor_errors.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

// Every version from 12 on is spoken alike here: later ones changed transactions only.
constexpr std::string_view kRdf4jProtocol = "12";

Status AsRdf4jError(const Status& status) {
  return sparql::AsReadError(sparql::Vendor::kRdf4j, status);
}

std::string PrefixesQuery(const StoredPrefixes::Table& prefixes) {
  std::string text = "SELECT ?prefix ?namespace { VALUES (?prefix ?namespace) {";
  for (const auto& [prefix, iri] : prefixes) {
    text += " (";
    rdf::AppendNTerm(&text, rdf::Term::Literal(prefix));
    text += " ";
    rdf::AppendNTerm(&text, rdf::Term::Literal(iri));
    text += ")";
  }
  return text + " } }";
}

// Of a graph, or of all, read row by row: estimates are exact for small ones only.
StatusOr<uint64_t> CountOf(const store::ReadView& view, const std::optional<rdf::Term>& graph,
                           const Clock& clock, MonotonicTime deadline) {
  std::vector<TermId> prefix;
  if (graph) {
    std::optional<TermId> id = store::InlineId(*graph);
    if (!id) {
      QR_ASSIGN_OR_RETURN(id, view.Find(*graph));
    }
    if (!id) return uint64_t{0};
    prefix.push_back(*id);
  }
  const auto scan = view.Scan({store::Permutation::kGspo, std::move(prefix)});
  store::ColumnBatch batch;
  uint64_t count = 0;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    count += rows;
    if (rows == 0) return count;
    if (clock.Now() >= deadline)
      return DeadlineExceeded("there are more than ", count, " quads, which take longer to count");
  }
}

// Returns the number of quads in `graphs`, or in all graphs if it is empty.
Task<StatusOr<uint64_t>> SizeOf(Queries& queries, DatasetView content,
                                std::vector<rdf::Term> graphs, MonotonicTime deadline) {
  if (graphs.empty() && content.exact) co_return content.quads;
  if (HasPlainRemoteShards(content)) {
    std::vector<sparql::QuadSelection> selections(std::max<size_t>(graphs.size(), 1));
    for (size_t i = 0; i < graphs.size(); ++i) selections[i].terms[sparql::kGraphAt] = graphs[i];
    sparql::GatherOptions options = queries.GatherOptionsFor(content, deadline);
    co_return co_await sparql::CountSelected(std::move(options), std::move(selections));
  }
  DatasetWork<uint64_t> count = [graphs = std::move(graphs)](
                                    const DatasetView& read,
                                    const sparql::QueryLimits& limits) -> StatusOr<uint64_t> {
    if (graphs.empty()) return CountOf(*read.view, std::nullopt, *limits.clock, limits.deadline);
    uint64_t sum = 0;
    for (const rdf::Term& graph : graphs) {
      QR_ASSIGN_OR_RETURN(const uint64_t more,
                          CountOf(*read.view, graph, *limits.clock, limits.deadline));
      sum += more;
    }
    return sum;
  };
  co_return co_await queries.RunOver<uint64_t>(content, deadline, std::move(count));
}

// Returns nullopt for the path of all prefixes.
StatusOr<std::optional<std::string>> PrefixNamedBy(const Call& call) {
  const std::string& path = call.request.path;
  QR_RETURN_IF_ERROR(CheckRepository(path));
  if (std::ranges::count(path, '/') == 3) return std::optional<std::string>();
  QR_ASSIGN_OR_RETURN(std::string prefix, http::PercentDecode(path.substr(path.rfind('/') + 1)));
  return std::optional(std::move(prefix));
}

StatusOr<StatementPattern> StatementsNamedBy(http::Request& request) {
  UseRegisteredTypes(&request.headers);
  QR_RETURN_IF_ERROR(CheckRepository(request.path));
  return DecodeStatementPattern(request.query, /*reads=*/request.method != "DELETE");
}

}  // namespace

void ServeFuseki(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  if (request.path == "/ds" && request.method == "POST" &&
      sparql::MediaTypeOf(http::Find(request.headers, "content-type")) == rdf::kPatchMediaType) {
    const Dispatcher& dispatcher = services.Get<Dispatcher>();
    const Path& row = *dispatcher.api.Find(request.path).path;
    request.method = "PATCH";
    return dispatcher.Serve(row, std::move(request), std::move(writer));
  }
  request = FromFuseki(std::move(request));
  constexpr sparql::Vendor kFuseki = sparql::Vendor::kFuseki;
  if (request.path == "/sparql")
    return services.Get<SparqlHandler>().SparqlAs(
        std::move(request), {.vendor = kFuseki, .bindings = {}}, std::move(writer));
  services.Get<GraphStoreHandler>().StoreAs(
      std::move(request), {.any_syntax = true, .base = {}, .vendor = kFuseki}, std::move(writer));
}

sparql::ProtocolRequest Rdf4jRead(const http::Request& request) {
  sparql::ProtocolRequest read;
  read.accept = AcceptOf(request);
  read.by = request.by;
  read.dialect.vendor = sparql::Vendor::kRdf4j;
  read.options.coding = http::NegotiateCoding(request.headers);
  return read;
}

http::Response StreamRdf4jList(const Call& call, sparql::ProtocolRequest query) {
  call.Get<QueryHandler>().Query(std::move(query), {}, call.request.method == "HEAD",
                                 call.TakeWriter());
  return Streamed();
}

HttpAnswer ShowRdf4jProtocol(const Call&) {
  co_return TextResponse(200, std::string(kRdf4jProtocol));
}

HttpAnswer ListContexts(const Call& call) {
  QR_CO_RETURN_IF_ERROR(CheckRepository(call.request.path));
  sparql::ProtocolRequest query = Rdf4jRead(call.request);
  if (call.Has("after"))
    co_return InvalidArgument("the list of contexts does not take after; ask /sparql");
  if (call.Has("at")) {
    QR_CO_ASSIGN_OR_RETURN(const sparql::Moment at, sparql::DecodeMoment("at", call.Text("at")));
    query.options.at = at.timestamp;
    query.options.at_time = at.time;
  }
  query.text = "SELECT ?contextID { GRAPH ?contextID {} }";
  co_return StreamRdf4jList(call, std::move(query));
}

HttpAnswer ReadNamespaces(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::optional<std::string> prefix, PrefixNamedBy(call));
  const auto table = co_await call.Get<Front>().prefixes.Read(call.Deadline(), call.by());
  if (!table.ok()) co_return AsRdf4jError(table.status());
  if (prefix && table->contains(*prefix)) co_return TextResponse(200, table->at(*prefix));
  if (prefix) co_return NotFound("the prefix ", http::PercentEncode(*prefix), ": is not stored");
  sparql::ProtocolRequest query = Rdf4jRead(call.request);
  query.text = PrefixesQuery(*table);
  co_return StreamRdf4jList(call, std::move(query));
}

HttpAnswer ChangeNamespaces(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::optional<std::string> prefix, PrefixNamedBy(call));
  if (!http::Find(call.request.headers, "quadraft-session").empty()) {
    co_return InvalidArgument(
        "nothing was done: a change of prefixes takes no session; leave out Quadraft-Session");
  }
  call.notes().changes = true;
  StoredPrefixes& prefixes = call.Get<Front>().prefixes;
  if (call.request.method == "DELETE")
    co_return NoContent(co_await prefixes.Remove(prefix, call.by(), call.Deadline()));
  const std::string iri(absl::StripAsciiWhitespace(call.request.body));
  const bool overwrites = !call.Flag("if-absent");
  co_return NoContent(co_await prefixes.Set(*prefix, iri, call.by(), call.Deadline(), overwrites));
}

void ServeRdf4jSparql(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, accept);
  sparql::Dialect dialect{
      .vendor = sparql::Vendor::kRdf4j, .union_default_graph = true, .bindings = {}};
  auto translated = SparqlFromRdf4j(std::move(request), &dialect.bindings, &dialect.window);
  if (!translated.ok()) return RespondError(writer, translated.status(), accept);
  services.Get<SparqlHandler>().SparqlAs(*std::move(translated), std::move(dialect),
                                         std::move(writer));
}

void WriteRdf4jStatements(ServiceSet& services, http::Request request,
                          http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, accept);
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  if (request.method == "POST" &&
      (type == "application/x-www-form-urlencoded" || type == "application/sparql-update")) {
    return ServeRdf4jSparql(services, std::move(request), std::move(writer));
  }
  auto write = WriteFromRdf4j(std::move(request));
  if (!write.ok()) return RespondError(writer, write.status(), accept);
  services.Get<GraphStoreHandler>().StoreAs(std::move(write->request), write->rules,
                                            std::move(writer));
}

HttpAnswer DeleteStatements(const Call& call) {
  http::Request& request = call.request;
  QR_CO_ASSIGN_OR_RETURN(const StatementPattern pattern, StatementsNamedBy(request));
  request.method = "POST";
  request.path = "/sparql";
  request.query = StrCat("timeout=", pattern.timeout_ms.value_or(0), "&infer=false");
  std::erase_if(request.headers, [](const auto& header) { return header.first == "content-type"; });
  request.headers.emplace_back("content-type", "application/sparql-update");
  sparql::Dialect dialect;
  request.body = DeleteText(pattern, &dialect.bindings);
  call.Get<SparqlHandler>().SparqlAs(std::move(request), std::move(dialect), call.TakeWriter());
  co_return Streamed();
}

HttpAnswer ExportStatements(const Call& call) {
  http::Request& request = call.request;
  QR_CO_ASSIGN_OR_RETURN(const StatementPattern pattern, StatementsNamedBy(request));
  using sparql::ResultFormat;
  sparql::ProtocolRequest read = Rdf4jRead(request);
  read.options.timeout_ms = pattern.timeout_ms;
  read.options.at = pattern.at.timestamp;
  read.options.at_time = pattern.at.time;
  read.text = StrCat("GET ", request.path, "?", request.query);
  const auto agreed = sparql::NegotiateFormat(sparql::QueryForm::kConstruct, read.accept);
  const ResultFormat format = agreed.value_or(sparql::Agreed()).format;
  const bool quads = format == ResultFormat::kNQuads || format == ResultFormat::kTriG ||
                     format == ResultFormat::kJsonLd;
  auto query = StatementsQuery(pattern, quads);
  if (!query.ok()) co_return AsRdf4jError(query.status());
  std::string preamble;
  if (format == ResultFormat::kTurtle || format == ResultFormat::kTriG) {
    const Clock& clock = call.node.env.clock();
    const MonotonicTime start = clock.Now();
    const auto prefixes = co_await call.Get<Front>().prefixes.Read(
        DeadlineOf(clock, read.options, call.node.leader_timeout), request.by);
    if (!prefixes.ok()) co_return AsRdf4jError(prefixes.status());
    preamble = PrefixDeclarations(*prefixes);
    DeductFromTimeout(clock.Now() - start, &read.options);
  }
  call.Get<QueryHandler>().Answer(*std::move(query), std::move(read), request.method == "HEAD",
                                  call.TakeWriter(), std::move(preamble));
  co_return Streamed();
}

void ServeRdf4jGraphs(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, AcceptOf(request));
  request.path = sparql::kGraphStorePath;
  services.Get<GraphStoreHandler>().StoreAs(
      std::move(request), {.base = {}, .vendor = sparql::Vendor::kRdf4j}, std::move(writer));
}

HttpAnswer CountStatements(const Call& call) {
  const Front& node = call.Get<Front>();
  QR_CO_ASSIGN_OR_RETURN(const StatementPattern pattern, StatementsNamedBy(call.request));
  const sparql::RequestOptions options{
      .timeout_ms = pattern.timeout_ms, .at = pattern.at.timestamp, .at_time = pattern.at.time};
  const MonotonicTime deadline =
      DeadlineOf(node.env.clock(), options, node.settings.Now().query_timeout);
  Queries::DatasetUse<uint64_t> size = [&](DatasetView content) {
    return SizeOf(node.queries, std::move(content), pattern.contexts, deadline);
  };
  const StatusOr<uint64_t> count =
      co_await ReadAndUseIn<uint64_t>(TransactionOf(call.writer()), node.queries, WholeDataset(),
                                      Freshness::Of(options), deadline, call.by(),
                                      /*opens_all=*/pattern.contexts.empty(), std::move(size));
  if (!count.ok()) co_return AsRdf4jError(count.status());
  co_return TextResponse(200, StrCat(*count));
}

}  // namespace quadraft::node
