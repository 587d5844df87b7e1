#include "node/http/other_stores_handler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/fuseki.h"
#include "node/http/paths.h"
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

// Returns what all reads at RDF4J's paths take from their request. The caller adds the text.
sparql::ProtocolRequest Rdf4jRead(const http::Request& request) {
  sparql::ProtocolRequest read;
  read.accept = AcceptOf(request);
  read.by = request.by;
  read.dialect.vendor = sparql::Vendor::kRdf4j;
  read.options.coding = http::NegotiateCoding(request.headers);
  return read;
}

void FailRdf4jRead(http::ResponseWriter& writer, const Status& status,
                   const http::Request& request) {
  RespondError(writer, sparql::AsReadError(sparql::Vendor::kRdf4j, status), AcceptOf(request));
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

}  // namespace

void OtherStoresHandler::Fuseki(http::Request request, http::ResponseWriter writer) {
  request = FromFuseki(std::move(request));
  constexpr sparql::Vendor kFuseki = sparql::Vendor::kFuseki;
  if (request.path == "/sparql")
    return parts_.sparql_handler.SparqlAs(std::move(request), {.vendor = kFuseki, .bindings = {}},
                                          std::move(writer));
  parts_.store_handler.StoreAs(
      std::move(request), {.any_syntax = true, .base = {}, .vendor = kFuseki}, std::move(writer));
}

void OtherStoresHandler::Rdf4jProtocol(http::Request, http::ResponseWriter writer) {
  SendResponse(writer, TextResponse(200, std::string(kRdf4jProtocol)));
}

// Lists are answers to queries, so that they come in whatever form a client asks for.
void OtherStoresHandler::Rdf4jList(http::Request request, http::ResponseWriter writer) {
  sparql::ProtocolRequest query = Rdf4jRead(request);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, query.accept);
  for (const auto& [name, value] : http::ParseForm(request.query).value_or(http::FormFields())) {
    if (name != "at" && name != "after") continue;
    const Status refusal =
        InvalidArgument("the list of contexts does not take ", name, "; ask /sparql");
    return RespondError(writer, refusal, query.accept);
  }
  query.text = "SELECT ?contextID { GRAPH ?contextID {} }";
  parts_.query_handler.Query(std::move(query), {}, request.method == "HEAD", std::move(writer));
}

void OtherStoresHandler::Rdf4jNamespaces(http::Request request, http::ResponseWriter writer) {
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, AcceptOf(request));
  const bool writes = request.method == "PUT" || request.method == "DELETE";
  if (writes && !http::Find(request.headers, "quadraft-session").empty()) {
    const Status refused = InvalidArgument(
        "nothing was done: a change of prefixes takes no session; leave out Quadraft-Session");
    return RespondError(writer, refused, AcceptOf(request));
  }
  std::optional<std::string> prefix;
  if (FindPath(request.path).path->pattern != "/repositories/ID/namespaces") {
    auto decoded = http::PercentDecode(request.path.substr(request.path.rfind('/') + 1));
    if (!decoded.ok()) return RespondError(writer, decoded.status(), AcceptOf(request));
    prefix = *std::move(decoded);
  }
  parts_.tasks.Spawn(ServeNamespaces(std::move(prefix), std::move(request), std::move(writer)));
}

Task<void> OtherStoresHandler::ServeNamespaces(std::optional<std::string> prefix,
                                               http::Request request, http::ResponseWriter writer) {
  StoredPrefixes& prefixes = parts_.prefixes;
  const MonotonicTime deadline = parts_.env.clock().Now() + parts_.leader_timeout;
  const std::string name = prefix.value_or("");
  if (request.method == "PUT" || request.method == "DELETE") {
    writer.notes().changes = true;
    Status done;
    if (request.method == "PUT") {
      const std::string iri(absl::StripAsciiWhitespace(request.body));
      done = co_await prefixes.Set(name, iri, request.by, deadline);
    } else {
      done = co_await prefixes.Remove(prefix, request.by, deadline);
    }
    if (done.ok()) {
      writer.Respond({.status = 204}).IgnoreError();
    } else {
      writer.notes().reason = Message(done);
      RespondError(writer, done, AcceptOf(request));
    }
    co_return;
  }
  const auto table = co_await prefixes.Read(deadline, request.by);
  if (!table.ok()) {
    FailRdf4jRead(writer, table.status(), request);
  } else if (!prefix) {
    sparql::ProtocolRequest query = Rdf4jRead(request);
    query.text = PrefixesQuery(*table);
    parts_.query_handler.Query(std::move(query), {}, request.method == "HEAD", std::move(writer));
  } else if (const auto found = table->find(name); found != table->end()) {
    SendResponse(writer, TextResponse(200, found->second));
  } else {
    RespondError(writer, NotFound("the prefix ", http::PercentEncode(name), ": is not stored"),
                 AcceptOf(request));
  }
}

void OtherStoresHandler::Rdf4jRepository(http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, accept);
  sparql::Dialect dialect{
      .vendor = sparql::Vendor::kRdf4j, .union_default_graph = true, .bindings = {}};
  auto translated = SparqlFromRdf4j(std::move(request), &dialect.bindings, &dialect.window);
  if (!translated.ok()) return RespondError(writer, translated.status(), accept);
  parts_.sparql_handler.SparqlAs(*std::move(translated), std::move(dialect), std::move(writer));
}

void OtherStoresHandler::Rdf4jStatements(http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, accept);
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  if (request.method == "POST" &&
      (type == "application/x-www-form-urlencoded" || type == "application/sparql-update")) {
    return Rdf4jRepository(std::move(request), std::move(writer));
  }
  if (request.method == "POST" || request.method == "PUT") {
    auto write = WriteFromRdf4j(std::move(request));
    if (!write.ok()) return RespondError(writer, write.status(), accept);
    return parts_.store_handler.StoreAs(std::move(write->request), write->rules, std::move(writer));
  }
  auto pattern = DecodeStatementPattern(request.query);
  if (!pattern.ok()) return RespondError(writer, pattern.status(), accept);
  if (request.method == "DELETE")
    return DeleteStatements(*pattern, std::move(request), std::move(writer));
  parts_.tasks.Spawn(ExportStatements(*std::move(pattern), std::move(request), std::move(writer)));
}

void OtherStoresHandler::DeleteStatements(const StatementPattern& pattern, http::Request request,
                                          http::ResponseWriter writer) {
  request.method = "POST";
  request.path = "/sparql";
  request.query = StrCat("timeout=", pattern.timeout_ms.value_or(0), "&infer=false");
  std::erase_if(request.headers, [](const auto& header) { return header.first == "content-type"; });
  request.headers.emplace_back("content-type", "application/sparql-update");
  sparql::Dialect dialect;
  request.body = DeleteText(pattern, &dialect.bindings);
  parts_.sparql_handler.SparqlAs(std::move(request), std::move(dialect), std::move(writer));
}

Task<void> OtherStoresHandler::ExportStatements(StatementPattern pattern, http::Request request,
                                                http::ResponseWriter writer) {
  using sparql::ResultFormat;
  sparql::ProtocolRequest read = Rdf4jRead(request);
  read.options.timeout_ms = pattern.timeout_ms;
  read.text = StrCat("GET ", request.path, "?", request.query);
  const auto agreed = sparql::NegotiateFormat(sparql::QueryForm::kConstruct, read.accept);
  const ResultFormat format = agreed.value_or(sparql::Agreed()).format;
  const bool quads = format == ResultFormat::kNQuads || format == ResultFormat::kTriG ||
                     format == ResultFormat::kJsonLd;
  auto query = StatementsQuery(pattern, quads);
  if (!query.ok()) co_return FailRdf4jRead(writer, query.status(), request);
  std::string preamble;
  if (format == ResultFormat::kTurtle || format == ResultFormat::kTriG) {
    const Clock& clock = parts_.env.clock();
    const MonotonicTime start = clock.Now();
    const auto prefixes = co_await parts_.prefixes.Read(
        DeadlineOf(clock, read.options, parts_.leader_timeout), request.by);
    if (!prefixes.ok()) co_return FailRdf4jRead(writer, prefixes.status(), request);
    preamble = PrefixDeclarations(*prefixes);
    if (read.options.timeout_ms) {
      const int64_t spent_ms = (clock.Now() - start) / milliseconds(1);
      read.options.timeout_ms = std::max<int64_t>(*read.options.timeout_ms - spent_ms, 1);
    }
  }
  parts_.query_handler.Answer(*std::move(query), std::move(read), request.method == "HEAD",
                              std::move(writer), std::move(preamble));
}

void OtherStoresHandler::Rdf4jGraphs(http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  if (const Status known = CheckRepository(request.path); !known.ok())
    return RespondError(writer, known, AcceptOf(request));
  request.path = sparql::kGraphStorePath;
  parts_.store_handler.StoreAs(std::move(request), {.base = {}, .vendor = sparql::Vendor::kRdf4j},
                               std::move(writer));
}

void OtherStoresHandler::Rdf4jSize(http::Request request, http::ResponseWriter writer) {
  const Status known = CheckRepository(request.path);
  auto pattern = DecodeStatementPattern(request.query);
  if (!known.ok() || !pattern.ok())
    return RespondError(writer, known.ok() ? pattern.status() : known, AcceptOf(request));
  const MonotonicTime deadline = DeadlineOf(parts_.env.clock(), {.timeout_ms = pattern->timeout_ms},
                                            parts_.settings.Now().query_timeout);
  parts_.tasks.Spawn(
      CountQuads(std::move(pattern->contexts), deadline, std::move(request), std::move(writer)));
}

Task<void> OtherStoresHandler::CountQuads(std::vector<rdf::Term> graphs, MonotonicTime deadline,
                                          http::Request request, http::ResponseWriter writer) {
  Queries::DatasetUse<uint64_t> size = [&](DatasetView content) {
    return SizeOf(parts_.queries, std::move(content), graphs, deadline);
  };
  const StatusOr<uint64_t> count = co_await ReadAndUseIn<uint64_t>(
      TransactionOf(writer), parts_.queries, WholeDataset(), Freshness(), deadline, request.by,
      /*opens_all=*/graphs.empty(), std::move(size));
  if (count.ok()) {
    SendResponse(writer, TextResponse(200, StrCat(*count)));
  } else {
    FailRdf4jRead(writer, count.status(), request);
  }
}

void OtherStoresHandler::Rdf4jRefuse(http::Request request, http::ResponseWriter writer) {
  RespondError(writer, Unimplemented("this part of RDF4J's protocol is not supported"),
               AcceptOf(request));
}

}  // namespace quadraft::node
