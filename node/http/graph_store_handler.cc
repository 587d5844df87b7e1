#include "node/http/graph_store_handler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/cord.h"
#include "core/txn/client_write_set.h"
#include "node/api/responses.h"
#include "node/auth/graph_use.h"
#include "node/base/errors.h"
#include "node/http/cors.h"
#include "node/http/dataset_routing.h"
#include "node/query/transaction_scope.h"
#include "node/shard/content_tag.h"
#include "node/shard/session_http.h"
#include "node/shard/session_place.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/vendor_errors.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {
namespace {

using Method = sparql::GraphStoreRequest::Method;

// How long a POST waits to learn whether its graph is new. After that it writes and answers 204.
constexpr Duration kGraphLookMax = seconds(2);

// Of what a write asks for: a sequence of a session stands for one such only.
uint64_t RequestFingerprint(const sparql::GraphStoreRequest& request, std::string_view scope,
                            std::string_view body) {
  std::string head =
      StrCat("store ", static_cast<int>(request.method), " ", static_cast<int>(request.syntax), " ",
             request.whole_dataset, " ", scope, " ", request.graph.value);
  if (request.write_set) head += " write set";
  for (const rdf::Term& context : request.rules.contexts)
    StrAppend(&head, " context ", rdf::TermFingerprint(context).ToHex());
  if (!request.conditions.empty()) StrAppend(&head, " if ", FingerprintOf(request.conditions));
  return Fingerprint64(body, Fingerprint64(head));
}

StatusOr<ParsedBody> AcceptWriteSet(std::string body, std::string_view blank_prefix) {
  StatusOr<std::string> accepted = txn::AcceptClientWriteSet(std::move(body), blank_prefix);
  if (accepted.ok()) return ParsedBody{.write_set = *std::move(accepted)};
  Status refusal = accepted.status();
  if (absl::IsResourceExhausted(refusal))
    refusal.SetPayload(Absl(sparql::kHttpStatusPayload), absl::Cord("413"));
  return refusal;
}

// Where a graph that a client posted without a name is found from now on. In a session a copy of
// the request gets the same (sent to another host it is another request: the name has the host in
// it).
std::string NewGraphName(const std::string& store,
                         const std::optional<proto::SessionRequest>& session,
                         const std::string& fresh) {
  if (!session) return StrCat(store, "/", fresh);
  const std::string request =
      StrCat(session->number(), " ", session->key(), " ", session->sequence());
  return StrCat(store, "/", Fingerprint(request).ToHex());
}

// What the conditions and the ETag of a request speak of; nullopt: the whole dataset.
std::optional<rdf::Term> Subject(const sparql::GraphStoreRequest& request) {
  if (request.whole_dataset || request.new_graph) return std::nullopt;
  return request.graph;
}

// "text/turtle; charset=utf-8" -> "turtle".
std::string FormatOf(sparql::ResultFormat format) {
  const std::string type = sparql::MediaTypeOf(sparql::ContentType(format));
  return type.substr(type.find('/') + 1);
}

// Each content coding is a representation with its own ETag (RFC 9110, section 8.8.3.3). The tag is
// chosen before the answer's size is known, so a short answer has it without being compressed.
std::string EntityTagOf(const ContentTag& tag, sparql::ResultFormat format,
                        http::ContentCoding coding) {
  std::string representation = FormatOf(format);
  if (coding != http::ContentCoding::kIdentity)
    StrAppend(&representation, ".", http::ContentCodingName(coding));
  return EntityTag(tag.text, representation);
}

struct TaggedContent {
  DatasetView content;
  ContentTag tag;
};

Task<StatusOr<TaggedContent>> WithTag(Queries& queries, DatasetView content,
                                      std::optional<rdf::Term> graph, MonotonicTime deadline) {
  StatusOr<ContentTag> tag;
  if (graph) {
    DatasetWork<ContentTag> work = [graph](const DatasetView& read, const sparql::QueryLimits&) {
      return TagOf(read, graph);
    };
    tag = co_await queries.RunOver<ContentTag>(content, deadline, std::move(work));
  } else {
    tag = TagOf(content, graph);  // The state knows it.
  }
  QR_CO_RETURN_IF_ERROR(tag.status());
  co_return TaggedContent{std::move(content), *std::move(tag)};
}

// Returns false when that cannot be told, or when the user may not read the graph.
bool IsMissingGraph(const DatasetView& content, const rdf::Term& graph) {
  if (content.rights != nullptr && !content.rights->graphs.Judge(auth::kRead, graph.value).allowed)
    return false;
  const auto id = content.view->Find(graph);
  if (!id.ok() || !id->has_value()) return id.ok();
  store::ColumnBatch batch;
  const store::ScanSpec first{store::Permutation::kGspo, {**id}, 1, store::ScanNeed::kAnyRows};
  const auto rows = content.view->Scan(first)->Next(&batch);
  return rows.ok() && *rows == 0;
}

Task<bool> LookForMissingGraph(Queries& queries, rdf::Term graph, PrincipalPtr by,
                               MonotonicTime deadline) {
  const auto content = co_await queries.Read(Freshness(), deadline, std::move(by));
  if (!content.ok()) co_return false;
  if (content->shards == nullptr) co_return IsMissingGraph(*content, graph);
  DatasetWork<bool> look = [graph](const DatasetView& read, const sparql::QueryLimits&) {
    return IsMissingGraph(read, graph);
  };
  const StatusOr<bool> missing =
      co_await queries.RunOver<bool>(*content, deadline, std::move(look));
  co_return missing.value_or(false);
}

// The answer of a read whose conditions do not let it go on: 304, 412, or the graph is not there.
std::optional<http::Response> AnswerByTag(const sparql::GraphStoreRequest& request,
                                          const ContentTag& tag, sparql::ResultFormat format,
                                          const std::string& etag) {
  if (!tag.exists && request.graph.is_iri())
    return ErrorResponse(NotFound("the graph does not exist"), request.accept);
  const sparql::Preconditions& conditions = request.conditions;
  if (!conditions.match.empty() && !sparql::AnyMatches(conditions.match, tag.text, tag.exists)) {
    return ErrorResponse(FailedPrecondition("If-Match does not hold: the ETag is ", etag, " now"),
                         request.accept);
  }
  for (const std::string& known : conditions.none_match) {
    const std::string held =
        known == sparql::kAnyTag && tag.exists ? etag : StrCat("\"", known, "\"");
    // An uncompressed copy is also current for a client that accepts compression.
    if (held != etag && held != EntityTagOf(tag, format, http::ContentCoding::kIdentity)) continue;
    return http::Response{.status = 304, .headers = {{"etag", held}, {"vary", "accept-encoding"}}};
  }
  return std::nullopt;
}

}  // namespace

void GraphStoreHandler::Store(http::Request request, http::ResponseWriter writer) {
  StoreAs(std::move(request), {}, std::move(writer));
}

void GraphStoreHandler::StoreAs(http::Request request, const sparql::GraphStoreRules& rules,
                                http::ResponseWriter writer, Success::Page page) {
  const std::string accept = AcceptOf(request);
  auto decoded = sparql::DecodeGraphStoreRequest(request, rules);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), accept);
  // A graph that is named after its URL must be found there again, so the URL has its dataset.
  if (request.by != nullptr && !request.by->dataset.empty()) {
    const bool is_named_by_url = request.path.starts_with("/store/");
    request.path = PathInDataset(request);
    if (is_named_by_url) decoded->graph = rdf::Term::Iri(sparql::RequestUrl(request));
  }
  if (decoded->method == Method::kGet || decoded->method == Method::kHead) {
    http::Headers common = CommonHeaders(request, node_.settings.Now().cors_origins);
    return node_.tasks.Spawn(StoreRead(*std::move(decoded), std::move(common), std::move(writer)));
  }
  auto scope = BlankScope(request);
  if (!scope.ok()) return RespondError(writer, scope.status(), accept);
  auto session = DecodeSessionHeaders(request.headers);
  if (!session.ok()) return RespondError(writer, session.status(), accept);
  if (decoded->new_graph) {
    const std::string store = sparql::RequestUrl(request);
    if (store.empty())
      return RespondError(
          writer,
          InvalidArgument("a new graph is named after the request's Host, which is missing"),
          accept);
    decoded->graph =
        rdf::Term::Iri(NewGraphName(store, *session, node_.mutations.FreshBlankPrefix()));
  }
  if (*session) {
    (*session)->set_fingerprint(RequestFingerprint(*decoded, *scope, request.body));
    SetPlaceFromText(request.body, &**session);
  }
  node_.tasks.Spawn(StoreWrite(*std::move(decoded), *std::move(scope), std::move(request.body),
                               *std::move(session), std::move(writer), std::move(page)));
}

Task<void> GraphStoreHandler::StoreRead(sparql::GraphStoreRequest request, http::Headers common,
                                        http::ResponseWriter writer) {
  auto query = GraphQuery(request);
  const auto format = sparql::NegotiateGraphFormat(request.whole_dataset, request.accept);
  if (!query.ok() || !format.ok()) {
    RespondError(writer, query.ok() ? format.status() : query.status(), request.accept);
    co_return;
  }
  QueryRequest run = queries_.NewQuery(format->format, request.options);
  run.vendor = request.rules.vendor;
  // The tag and the answer are of one moment.
  run.by = std::move(request.by);
  Queries::DatasetUse<TaggedContent> with_tag = [&](DatasetView content) {
    return WithTag(node_.queries, std::move(content), Subject(request), run.deadline);
  };
  std::vector<txn::ReadPattern> graphs(1);
  graphs.front().graph = Subject(request);
  auto read = co_await ReadAndUseIn<TaggedContent>(TransactionOf(writer), node_.queries,
                                                   std::move(graphs), run.freshness, run.deadline,
                                                   run.by, /*opens_all=*/true, std::move(with_tag));
  if (!read.ok()) {
    RespondError(writer, sparql::AsReadError(run.vendor, read.status()), request.accept);
    co_return;
  }
  if (writer.notes().audited)
    writer.notes().read = GraphsReadBy(*query, read->content.rights.get());
  run.at = read->content.at;
  if (const auto& moment = read->content.moment; moment != nullptr && moment->mark)
    common.emplace_back("quadraft-mark", sparql::FormatMomentTime(*moment->mark));
  run.view = std::move(read->content.view);
  if (run.view == nullptr) run.gathered = std::move(read->content);
  // An export takes as long as its reader does.
  if (!request.options.timeout_ms) run.deadline = MonotonicTime::max();
  const std::string etag = EntityTagOf(read->tag, format->format, run.coding.coding);
  if (auto answer = AnswerByTag(request, read->tag, format->format, etag)) {
    writer.Respond(*std::move(answer)).IgnoreError();
    co_return;
  }
  common.emplace_back("etag", etag);
  writer.AlsoSend(std::move(common));
  run.not_found_when_empty = request.graph.is_iri();
  run.head_only = request.method == Method::kHead;
  run.accept = std::move(request.accept);
  run.text =
      request.whole_dataset ? "GET /store" : StrCat("GET /store of <", request.graph.value, ">");
  co_await node_.queries.Serve(*std::move(query), std::move(run), std::move(writer));
}

// An update deletes only what its user may read, so a PUT to a hidden graph would add to it.
Task<Status> GraphStoreHandler::CheckMayReplace(rdf::Term graph, PrincipalPtr by,
                                                MonotonicTime deadline) {
  const auto check = [&] {
    const Access::RightsPtr rights = node_.access.RightsOf(*by);
    return rights->graphs.Judge(auth::kRead, graph.value).allowed
               ? OkStatus()
               : GraphRefusal(rights->graphs, auth::kRead, graph.value);
  };
  if (check().ok()) co_return OkStatus();
  // This node may not have applied the latest grants. A witness has none, and cannot judge.
  const Status fresh = co_await node_.system.Freshen(deadline);
  if (!fresh.ok())
    co_return node_.system.is_witness() ? OkStatus() : Annotate(fresh, "nothing was done");
  co_return check();
}

// PUT replaces, POST adds, DELETE empties; each is one transaction.
Task<void> GraphStoreHandler::StoreWrite(sparql::GraphStoreRequest request, std::string blank_scope,
                                         std::string body,
                                         std::optional<proto::SessionRequest> session,
                                         http::ResponseWriter writer, Success::Page page) {
  const UpdateTime time =
      updates_.TimeOf(request.options, body.size(), request.method != Method::kPost);
  proto::MutationRequest mutation;
  mutation.set_strict_shapes(request.options.strict);
  if (session) *mutation.mutable_session() = *session;
  if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
  if (!request.conditions.empty())
    *mutation.mutable_condition() = ConditionOf(request.conditions, Subject(request));
  Success success{.status = request.new_graph ? 201 : 204, .page = std::move(page)};
  if (request.new_graph) success.location = request.graph.value;
  success.missing_when_unchanged = request.method == Method::kDelete && request.graph.is_iri();
  if (request.method == Method::kPut || request.method == Method::kDelete)
    mutation.set_update(ClearText(request));
  if (request.method != Method::kDelete) {
    struct Work {
      sparql::GraphStoreRequest request;
      std::string blank_prefix, body;
      StatusOr<ParsedBody> parsed = ParsedBody();
    };
    auto work = std::make_shared<Work>();
    work->request = request;
    work->blank_prefix =
        blank_scope.empty() ? node_.mutations.FreshBlankPrefix() : StrCat("s", blank_scope, "x");
    work->body = std::move(body);
    Closure parse = [work, limits = BodyLimits(node_.env.clock(), node_.settings, time.deadline)] {
      work->parsed = work->request.write_set
                         ? AcceptWriteSet(std::move(work->body), work->blank_prefix)
                         : ParseBody(work->request, work->blank_prefix, work->body, limits);
    };
    co_await RunOffloaded(node_.env.executor(), std::move(parse));
    if (!work->parsed.ok()) {
      RespondError(writer, sparql::AsMalformedData(request.rules.vendor, work->parsed.status()),
                   request.accept);
      co_return;
    }
    // No graph came to be (Graph Store Protocol, section 5.5).
    if (request.new_graph && work->parsed->empty) success = {.status = 204};
    if (request.method == Method::kPut) success.put_quads = work->parsed->quads;
    // Beside other datasets, the tag of a whole dataset does not follow from its own quads.
    const bool knows_tag = !request.whole_dataset || !node_.access.has_datasets();
    if (knows_tag && !work->parsed->tag.empty()) success.etag = EntityTag(work->parsed->tag, "");
    mutation.set_write_set(std::move(work->parsed->write_set));
  }
  // RDF4J answers every POST with 204. The look comes before the write, so two requests that create
  // a graph at the same time may both get 201; If-None-Match lets only one of them through.
  if (request.method == Method::kPost && request.graph.is_iri() && !request.new_graph &&
      request.rules.vendor != sparql::Vendor::kRdf4j && TransactionOf(writer) == nullptr) {
    const MonotonicTime until = std::min(time.deadline, node_.env.clock().Now() + kGraphLookMax);
    success.graph_was_missing =
        co_await LookForMissingGraph(node_.queries, request.graph, request.by, until);
  }
  if (request.method == Method::kPut && !request.whole_dataset && request.by != nullptr) {
    const Status replaces = co_await CheckMayReplace(request.graph, request.by, time.deadline);
    if (!replaces.ok()) {
      writer.notes().reason = Message(replaces);
      RespondError(writer, replaces, request.accept);
      co_return;
    }
  }
  co_await updates_.Mutate(std::move(mutation), time, request.accept, std::move(success),
                           std::move(writer));
}

}  // namespace quadraft::node
