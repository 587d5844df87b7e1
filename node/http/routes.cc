#include "node/http/routes.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "core/base/build_info.h"
#include "net/http/percent.h"
#include "node/auth/rights_check.h"
#include "node/base/errors.h"
#include "node/base/json.h"
#include "node/cluster/settings_comparison.h"
#include "node/http/console.h"
#include "node/http/cors.h"
#include "node/http/readiness.h"
#include "node/http/settings_page.h"
#include "node/http/shards_page.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/gauges.h"
#include "node/shard/content_tag.h"
#include "node/shard/session_http.h"
#include "node/update/dry_run.h"
#include "node/update/update_counts.h"
#include "node/update/update_dialect.h"
#include "node/update/update_text.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/description.h"
#include "sparql/protocol/form.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {
namespace {

constexpr size_t kNonceBytes = 16;
constexpr std::string_view kUnionWarning =
    "The WHERE of this update matches only the default graph, while the same pattern in a query matches all graphs "
    "(union-default-graph). Name the graphs with GRAPH or USING, or turn on the setting union-in-updates.";
constexpr std::string_view kSessionPrefix = "/sessions/", kQueryPrefix = "/queries/", kSettingPrefix = "/settings/";

http::Response Text(int status, std::string body, std::string_view content_type = "text/plain; charset=utf-8") {
  return {.status = status, .headers = {{"content-type", std::string(content_type)}}, .body = std::move(body)};
}

void Respond(http::ResponseWriter& writer, http::Response response) {
  writer.Respond(std::move(response)).IgnoreError();  // A client that has gone needs no answer.
}

// Of what an update asks for: a sequence of a session stands for one such only.
uint64_t RequestFingerprint(const sparql::ProtocolRequest& request, std::string_view base) {
  std::string bytes = StrCat(request.text.size(), " ", request.text, request.dataset.set);
  if (!base.empty()) StrAppend(&bytes, " base ", base);
  for (const rdf::Term& graph : request.dataset.default_graphs) StrAppend(&bytes, " default ", graph.value);
  for (const rdf::Term& graph : request.dataset.named_graphs) StrAppend(&bytes, " named ", graph.value);
  if (!request.conditions.empty()) StrAppend(&bytes, " if ", FingerprintOf(request.conditions));
  for (const auto& [name, value] : request.dialect.bindings) StrAppend(&bytes, " $", name, "=", rdf::TermFingerprint(value).ToHex());
  return Fingerprint64(bytes);
}

std::string PathsInShort() {
  std::string names;
  for (const Path& path : Paths()) {
    const bool below = path.pattern.find('/', 1) != std::string_view::npos;
    if (!below && path.pattern != "/") StrAppend(&names, names.empty() ? "try " : ", ", path.pattern);
  }
  return names;
}

}  // namespace

std::span<const Path> Routes::Table() {
  using enum auth::Right;
  static constexpr Path kTable[] = {
      {"/sparql", "GET, POST", kReadData, kReadOrWrite, &Routes::Sparql, "SPARQL 1.1 Protocol: queries, updates and data of 1.2, too; a GET without a query says what the service is", true},
      {"/query", "GET, POST", kReadData, kReadOrWrite, &Routes::Sparql, "the same", true},
      {"/update", "GET, POST", kReadData, kReadOrWrite, &Routes::Sparql, "the same", true},
      {"/store", "GET, PUT, POST, DELETE", kReadData, kWriteData, &Routes::Store, "Graph Store Protocol: `?graph=IRI`, `?default`, or `?all` graphs", true},
      {"/store/...", "GET, PUT, POST, DELETE", kReadData, kWriteData, &Routes::Store, "the graph whose name is this URL", true},
      {"/sessions", "POST", kWriteData, kWriteData, &Routes::SessionsPage, "begins a session, in which updates are done exactly once: [sessions.md](sessions.md)"},
      {"/sessions/ID", "DELETE", kWriteData, kWriteData, &Routes::SessionsPage, "ends it"},
      {"/queries", "GET", kOperate, kOperate, &Routes::QueriesPage, "what runs on this node"},
      {"/queries/slow", "GET", kOperate, kOperate, &Routes::QueriesPage, "the slowest of the last hour, with their plans: [operations.md](operations.md)"},
      {"/queries/ID", "DELETE", kOperate, kOperate, &Routes::QueriesPage, "cancels one"},
      {"/livez", "GET", kOpen, kOpen, &Routes::Live, "200 while the node's loop turns"},
      {"/readyz", "GET", kOpen, kOpen, &Routes::Ready, "200 when clients should be sent here: [operations.md](operations.md)"},
      {"/shards", "GET", kSee, kSee, &Routes::ShardsPage, "the shards of the dataset; with `?subject=IRI` the one that has this subject's quads"},
      {"/status", "GET", kSee, kSee, &Routes::StatusJson, "this node's view of itself"},
      {"/cluster", "GET", kSee, kSee, &Routes::ClusterPage, "what every node says of itself, also without a quorum: [operations.md](operations.md)"},
      {"/tasks", "GET", kSee, kSee, &Routes::ClusterPage, "what all nodes are busy with for long: backups, snapshots and the like"},
      {"/metrics", "GET", kSee, kSee, &Routes::MetricsText, "for Prometheus: [metrics.md](metrics.md)"},
      {"/metrics/history", "GET", kSee, kSee, &Routes::MetricsHistoryPage, "what it said in the last day, for charts: `?seconds=3600&names=...`"},
      {"/log", "GET", kOperate, kOperate, &Routes::LogPage, "the last megabyte of this node's log"},
      {"/alerts", "GET", kOperate, kOperate, &Routes::AlertsPage, "alerts, silences, receivers and rules: [alerts.md](alerts.md)"},
      {"/alerts/silences", "POST", kOperate, kOperate, &Routes::AlertsPage, "makes a silence"},
      {"/alerts/silences/ID", "DELETE", kOperate, kOperate, &Routes::AlertsPage, "ends it"},
      {"/alerts/test/NAME", "POST", kOperate, kOperate, &Routes::AlertsPage, "sends a test to that receiver"},
      {"/members", "GET, POST", kSee, kOperate, &Routes::MembersPage, "who belongs to the cluster, and changes of that: [operations.md](operations.md)"},
      {"/settings", "GET", kOperate, kOperate, &Routes::SettingsPage, "every setting, its value, and where that comes from: [settings.md](settings.md)"},
      {"/settings/reload", "POST", kOperate, kOperate, &Routes::ReloadSettings, "reads this node's settings file anew"},
      {"/settings/NAME", "PUT, DELETE", kAdmin, kAdmin, &Routes::SettingsPage, "gives the cluster a value for it, or takes that back"},
      {"/upgrade", "GET, POST", kSee, kOperate, &Routes::UpgradePage, "which formats the cluster writes; a POST allows the newest: [operations.md](operations.md)"},
      {"/drain", "GET, POST, DELETE", kSee, kOperate, &Routes::DrainPage, "takes this node out of service, or back"},
      {"/backup", "GET", kAdmin, kAdmin, &Routes::BackupPage, "the state, for `quadraft backup`: [backups.md](backups.md)"},
      {"/backup/log", "GET", kAdmin, kAdmin, &Routes::BackupPage, "the log from `?from=INDEX` on, as it grows"},
      {"/backup/done", "POST", kAdmin, kAdmin, &Routes::BackupDone, "says that a backup was stored just now"},
      {"/audit/heads", "GET", kOperate, kOperate, &Routes::AuditHeads, "the newest signed head of each node's audit log, one a line: [audit.md](audit.md)"},
      {"/ds", "GET, PUT, POST, DELETE", kReadData, kReadOrWrite, &Routes::Fuseki, "as Fuseki has a dataset: queries, updates, graphs and all graphs", true},
      {"/ds/sparql", "GET, POST", kReadData, kReadOrWrite, &Routes::Fuseki, "its queries", true},
      {"/ds/query", "GET, POST", kReadData, kReadOrWrite, &Routes::Fuseki, "its queries", true},
      {"/ds/update", "POST", kReadOrWrite, kReadOrWrite, &Routes::Fuseki, "its updates", true},
      {"/ds/data", "GET, PUT, POST, DELETE", kReadData, kWriteData, &Routes::Fuseki, "its graphs", true},
      {"/protocol", "GET", kSee, kSee, &Routes::Rdf4jProtocol, "as RDF4J and GraphDB have it: the version of their protocol"},
      {"/repositories", "GET", kReadData, kReadData, &Routes::Rdf4jRepositories, "the one repository, `ds`"},
      {"/repositories/ID", "GET, POST", kReadData, kReadOrWrite, &Routes::Rdf4jRepository, "its queries and updates", true},
      {"/repositories/ID/statements", "GET, PUT, POST, DELETE", kReadData, kReadOrWrite, &Routes::Rdf4jStatements, "its statements, by `subj`, `pred`, `obj`, `context`", true},
      {"/repositories/ID/size", "GET", kReadData, kReadData, &Routes::Rdf4jSize, "how many they are"},
      {"/repositories/ID/contexts", "GET", kReadData, kReadData, &Routes::Rdf4jList, "the names of its graphs"},
      {"/repositories/ID/namespaces", "GET, DELETE", kReadData, kWriteData, &Routes::Rdf4jNamespaces, "its stored prefixes"},
      {"/repositories/ID/namespaces/", "GET, PUT, DELETE", kReadData, kWriteData, &Routes::Rdf4jNamespaces, "the namespace of the empty prefix"},
      {"/repositories/ID/namespaces/PREFIX", "GET, PUT, DELETE", kReadData, kWriteData, &Routes::Rdf4jNamespaces, "the namespace of one prefix, as plain text"},
      {"/repositories/ID/rdf-graphs/service", "GET, PUT, POST, DELETE", kReadData, kWriteData, &Routes::Rdf4jGraphs, "its Graph Store", true},
      {"/repositories/ID/transactions", "POST", kWriteData, kWriteData, &Routes::Rdf4jRefuse, "501: one update is one transaction"},
      {"/whoami", "GET, PUT", kSee, kSee, &Routes::AccountsPage, "who has logged in, and what he may do; a PUT changes his password: [security.md](security.md)"},
      {"/whoami/code", "POST, DELETE", kSee, kSee, &Routes::AccountsPage, "one-time codes beside his password: [security.md](security.md)"},
      {"/login", "GET, POST", kOpen, kOpen, &Routes::LoginPage, "logs a browser in: a GET through the identity provider, to `?return_to=PATH`; a POST with a password: [logins.md](logins.md)"},
      {"/login/done", "GET", kOpen, kOpen, &Routes::LoginPage, "where the provider sends the browser back"},
      {"/login/provider", "GET", kOpen, kOpen, &Routes::LoginPage, "which provider that is, for `quadraft login`"},
      {"/logout", "POST", kOpen, kOpen, &Routes::LoginPage, "ends the browser's session"},
      {"/roles", "GET", kSee, kSee, &Routes::RolesPage, "what each role gives, and how much its queries may take"},
      {"/roles/NAME", "PUT, DELETE", kAdmin, kAdmin, &Routes::RolesPage, "sets those limits, or lifts them"},
      {"/users", "GET", kAdmin, kAdmin, &Routes::AccountsPage, "who may log in"},
      {"/users/NAME", "PUT, DELETE", kAdmin, kAdmin, &Routes::AccountsPage, "makes, changes or removes one"},
      {"/users/NAME/check", "GET", kAdmin, kAdmin, &Routes::RightsPage, "which rights `?text=`, a query or an update, needs, and whether he has them"},
      {"/users/NAME/grants", "POST, DELETE", kSee, kSee, &Routes::AccountsPage, "gives him a right on a graph, or takes it back: for admins, and for those who manage that graph"},
      {"/groups", "GET", kAdmin, kAdmin, &Routes::AccountsPage, "what members of groups may do"},
      {"/groups/NAME", "PUT, DELETE", kAdmin, kAdmin, &Routes::AccountsPage, "the same for a group"},
      {"/groups/NAME/grants", "POST, DELETE", kSee, kSee, &Routes::AccountsPage, "the same for a group"},
      {"/tokens", "GET", kAdmin, kAdmin, &Routes::AccountsPage, "tokens of programs"},
      {"/tokens/NAME", "PUT, DELETE", kAdmin, kAdmin, &Routes::AccountsPage, "makes one, which is shown this once, or takes it back"},
      {"/tokens/NAME/grants", "POST, DELETE", kSee, kSee, &Routes::AccountsPage, "the same for a token"},
      {"/console", "GET", kOpen, kOpen, &Routes::Console, "leads to the next"},
      {"/console/", "GET", kOpen, kOpen, &Routes::Console, "the console, for browsers"},
      {"/console/...", "GET", kOpen, kOpen, &Routes::Console, "its parts"},
      {"/", "GET", kOpen, kOpen, &Routes::Greeting, "a greeting; browsers are led to the console"},
  };
  return kTable;
}
std::span<const Path> Paths() { return Routes::Table(); }

void Routes::Handle(http::Request request, http::ResponseWriter writer) {
  writer.AlsoSend(CommonHeaders(request, CurrentRules().cors_origins));
  const std::string accept(http::Find(request.headers, "accept"));
  if (!IsKnownMethod(request.method)) {
    return RespondError(writer, Unimplemented("no path takes the method ", request.method), accept);
  }
  if (request.method == "OPTIONS") return Respond(writer, OptionsResponse(request));
  FoundPath found = FindPath(request.path);
  if (found.path == nullptr) return RespondError(writer, NotFound("nothing is at ", request.path, "; ", PathsInShort()), accept);
  if (!Takes(*found.path, request.method)) {
    return RespondError(writer, sparql::MethodNotAllowed(request.method, AllowOf(*found.path)), accept);
  }
  if (const std::string_view header = sparql::FirstPrecondition(request); !header.empty() && !found.path->has_conditions) {
    return RespondError(writer, FailedPrecondition("nothing was done: ", header, " means nothing at ", request.path, "; leave it out"), accept);
  }
  request.path = std::move(found.plain);
  const auth::Right right = RightFor(*found.path, request.method);
  if (node_.tracer_ != nullptr && IsOnData(right)) TraceRequest(*node_.tracer_, found.path->pattern, request, writer);
  AuditTrail::RecordPtr record;
  if (node_.audit_ != nullptr) record = node_.audit_->Begin(*found.path, request, writer);
  if (record != nullptr || IsJudged(right)) {
    return node_.tasks_.Spawn(Admit(*found.path, std::move(request), std::move(record), std::move(writer)));
  }
  Dispatch(*found.path, std::move(request), std::move(writer));
}

void Routes::Dispatch(const Path& path, http::Request request, http::ResponseWriter writer) {
  if (!RequestDecoder::IsCoded(request)) return (this->*path.handle)(std::move(request), std::move(writer));
  const auto handle = [this, &path](http::Request plain, http::ResponseWriter to) { (this->*path.handle)(std::move(plain), std::move(to)); };
  node_.tasks_.Spawn(decoder_.Decode(node_.env_.executor(), std::move(request), std::move(writer), handle));
}

void Routes::Greeting(http::Request request, http::ResponseWriter writer) {
  if (WantsPage(request) && !node_.options_.console.empty()) return Respond(writer, {.status = 303, .headers = {{"location", "/console/"}}});
  Respond(writer, Text(200, StrCat("QuadRaft node ", node_.options_.id, "; ", PathsInShort(), "\n")));
}

void Routes::Console(http::Request request, http::ResponseWriter writer) {
  Respond(writer, ConsolePage(node_.options_.console, request, HexEncode(node_.logins_->Secret(kNonceBytes))));
}

void Routes::Live(http::Request, http::ResponseWriter writer) { Respond(writer, Text(200, "ok\n")); }

void Routes::Ready(http::Request, http::ResponseWriter writer) {
  std::string_view leaving;
  if (node_.draining_->on()) leaving = "an operator drains this node: `quadraft node undrain` ends that";
  if (node_.leaving_) leaving = "this node is ending";
  Respond(writer, Readiness(*node_.replicas_, !node_.failed_, leaving));
}

MonotonicTime Routes::Deadline(const sparql::RequestOptions& options, Duration otherwise) const {
  return node_.env_.clock().Now() + (options.timeout_ms ? Duration(milliseconds(*options.timeout_ms)) : otherwise);
}

Routes::UpdateTime Routes::TimeOf(const sparql::RequestOptions& options, size_t bytes, bool evaluated) const {
  const Duration patience = node_.options_.leader_timeout;
  const Duration work = evaluated ? std::max(CurrentRules().update_timeout, patience) : patience;
  return {Deadline(options, work + microseconds(bytes)), options.timeout_ms ? Duration(milliseconds(*options.timeout_ms)) : patience};
}

QueryRequest Routes::NewQuery(sparql::ResultFormat format, const sparql::RequestOptions& options) const {
  return {.format = format,
          .deadline = Deadline(options, CurrentRules().query_timeout),
          .freshness = Freshness::Of(options)};
}

void Routes::Sparql(http::Request request, http::ResponseWriter writer) { SparqlAs(std::move(request), {}, std::move(writer)); }

void Routes::SparqlAs(http::Request request, sparql::Dialect dialect, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  if (sparql::AsksForDescription(request)) return Describe(request, std::move(writer));
  auto decoded = sparql::DecodeRequest(request);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), accept);
  decoded->dialect = std::move(dialect);
  if (decoded->kind == sparql::ProtocolRequest::Kind::kQuery) {
    return Query(*std::move(decoded), sparql::RequestUrl(request), request.method == "HEAD", std::move(writer));
  }
  node_.tasks_.Spawn(Update(*std::move(decoded), std::move(request), std::move(writer)));
}

Task<void> Routes::Update(sparql::ProtocolRequest decoded, http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  if (const Status allowed = co_await MayDo(auth::kWriteData, request.by); !allowed.ok()) {
    RespondError(writer, allowed, accept);
    co_return;
  }
  TraceText(writer, "update", decoded.text);
  const auto text = std::make_shared<UpdateText>();
  decoded.dialect.union_default_graph |= CurrentRules().union_default_graph && CurrentRules().union_in_updates;
  text->request = std::move(decoded);
  text->url = sparql::RequestUrl(request);
  text->blank_prefix = node_.mutations_->FreshBlankPrefix();
  text->view = node_.shards_->first().state().LatestView();
  text->now = node_.env_.clock().WallNow();
  text->wants_graphs = node_.audit_ != nullptr;
  const size_t bytes = text->request.text.size();
  if (bytes <= UpdateText::kLongBytes) {
    text->Read();
  } else {
    Closure read = [text] { text->Read(); };
    co_await RunOffloaded(node_.env_.executor(), std::move(read));
  }
  if (!text->status.ok()) {
    RespondError(writer, text->status, accept);
    co_return;
  }
  writer.notes().graphs = std::move(text->graphs);
  auto session = DecodeSessionHeaders(request.headers);
  if (!session.ok()) {
    RespondError(writer, session.status(), accept);
    co_return;
  }
  if (*session) (*session)->set_fingerprint(RequestFingerprint(text->request, text->base));
  const sparql::Dataset& dataset = text->request.dataset;
  proto::MutationRequest mutation;
  if (*session) *mutation.mutable_session() = **std::move(session);
  if (!text->base.empty()) mutation.set_base(text->base);
  if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
  mutation.set_write_set(std::move(text->write_set));
  mutation.set_has_using(dataset.set);
  for (const rdf::Term& graph : dataset.default_graphs) mutation.add_using_graphs(graph.value);
  for (const rdf::Term& graph : dataset.named_graphs) mutation.add_using_named_graphs(graph.value);
  if (const auto& conditions = text->request.conditions; !conditions.empty()) {
    *mutation.mutable_condition() = ConditionOf(conditions, std::nullopt);
  }
  const UpdateTime time = TimeOf(text->request.options, bytes, mutation.write_set().empty());
  if (mutation.write_set().empty() && text->needs_dialect) *mutation.mutable_dialect() = EncodeDialect(text->request.dialect);
  if (mutation.write_set().empty()) mutation.set_update(std::move(text->request.text));
  if (text->request.options.dry_run) {
    const std::string_view warning = CurrentRules().union_default_graph && text->matches_only_default_graph ? kUnionWarning : std::string_view();
    co_await Try(std::move(mutation), request.by, time.deadline, accept, warning, std::move(writer));
    co_return;
  }
  co_await Mutate(std::move(mutation), time, accept, Success(), std::move(writer));
}

Task<void> Routes::Try(proto::MutationRequest request, PrincipalPtr by, MonotonicTime deadline, std::string accept, std::string_view warning,
                       http::ResponseWriter writer) {
  sparql::QueryLimits limits = node_.resources_.Limits(node_.env_, deadline);
  std::string blank_prefix = node_.mutations_->FreshBlankPrefix();
  const bool counted = co_await MayLearnCounts(node_.env_.executor(), *node_.access_, &request);
  const auto tried = co_await DryRun(node_.env_, *node_.queries_, *node_.remote_, std::move(request), std::move(blank_prefix), std::move(by),
                                        std::move(limits));
  if (!tried.ok()) {
    RespondError(writer, tried.status(), accept);
    co_return;
  }
  JsonObject body;
  if (counted) {
    body.Add("inserted", tried->inserted);
    body.Add("deleted", tried->deleted);
  }
  if (!warning.empty()) body.Add("warning", warning);
  http::Response done = Text(200, body.Text() + "\n", "application/json");
  done.headers.emplace_back("quadraft-outcome", "none");
  Respond(writer, std::move(done));
}

void Routes::Describe(const http::Request& request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  const auto format = sparql::NegotiateFormat(sparql::QueryForm::kConstruct, accept);
  if (!format.ok()) return RespondError(writer, format.status(), accept);
  const std::string url = sparql::RequestUrl(request);
  http::Response response{.headers = {{"content-type", std::string(sparql::ContentType(format->format))}}};
  auto out = sparql::ResultWriter::New(format->format, sparql::QueryForm::kConstruct, &response.body);
  if (!out.ok()) return RespondError(writer, out.status(), accept);
  (*out)->Begin({});
  for (const rdf::Quad& quad : sparql::DescribeService({.endpoint = url.empty() ? StrCat(http::UrlOf(node_.http_->address()), "/sparql") : url,
                                                        .federates = node_.remote_->federates(),
                                                        .loads = node_.remote_->loads(),
                                                        .union_default_graph = CurrentRules().union_default_graph})) {
    (*out)->Triple(quad).IgnoreError();  // Every syntax has these.
  }
  (*out)->End();
  Respond(writer, std::move(response));
}

void Routes::Query(sparql::ProtocolRequest request, std::string base, bool head_only, http::ResponseWriter writer) {
  TraceText(writer, "query", request.text);
  sparql::ParseOptions options;
  options.base = std::move(base);
  options.dataset = std::move(request.dataset);
  auto query = sparql::ParseQuery(request.text, options);
  if (!query.ok()) return RespondError(writer, query.status(), request.accept);
  request.dialect.union_default_graph = request.options.union_default_graph.value_or(CurrentRules().union_default_graph);
  if (const Status applied = sparql::ApplyDialect(request.dialect, &*query); !applied.ok()) return RespondError(writer, applied, request.accept);
  Answer(*std::move(query), std::move(request), head_only, std::move(writer));
}

void Routes::Answer(sparql::Query query, sparql::ProtocolRequest request, bool head_only, http::ResponseWriter writer) {
  if (node_.audit_ != nullptr) writer.notes().graphs = GraphsIn(query);
  const auto format = sparql::NegotiateFormat(query.form, request.accept);
  if (!format.ok()) return RespondError(writer, format.status(), request.accept);
  QueryRequest run = NewQuery(format->format, request.options);
  run.head_only = head_only;
  run.by = std::move(request.by);
  run.accept = std::move(request.accept);
  run.text = std::move(request.text);
  run.explain = request.options.explain;
  if (sparql::MediaTypeOf(sparql::ContentType(format->format)) != format->media_type) run.content_type = format->media_type;
  node_.tasks_.Spawn(node_.queries_->Serve(std::move(query), std::move(run), std::move(writer)));
}

Task<void> Routes::Mutate(proto::MutationRequest request, UpdateTime time, std::string accept,
                          Success success, http::ResponseWriter writer) {
  Metrics& metrics = node_.metrics_;
  writer.notes().changes = true;
  PassOn(TraceOf(writer), &request);
  const MonotonicTime start = node_.env_.clock().Now();
  metrics.updates_total.Add();
  const bool counted = co_await MayLearnCounts(node_.env_.executor(), *node_.access_, &request);
  if (!counted) success.put_quads.reset();  // 201 would say that none of the quads was there.
  std::string text = request.update().substr(0, SlowQueries::kTextReadMax);  // Empty: it reads nothing.
  const std::function<bool()> gone = [&writer] { return writer.client_gone(); };
  const auto response = co_await node_.mutations_->Run(std::move(request), time.deadline, time.patience, gone);
  const Duration took = node_.env_.clock().Now() - start;
  metrics.update_seconds.Observe(took);
  const Status failed = response.ok() ? SessionError(*response) : response.status();
  if (!text.empty() && took >= CurrentRules().slow_query) {
    const uint64_t rows = response.ok() ? response->inserted() + response->deleted() : 0;
    node_.queries_->slow().Note({.took = took, .rows = rows, .outcome = SlowQueries::OutcomeOf(failed), .text = std::move(text)});
  }
  const std::pair<std::string, std::string> outcome = {"quadraft-outcome", std::string(OutcomeOf(response))};
  metrics.OutcomesOf(outcome.second).Add();
  if (!failed.ok()) {
    metrics.update_errors_total.Add();
    writer.notes().reason = Message(failed);
    http::Response error = ErrorResponse(failed, accept);
    error.headers.push_back(outcome);
    Respond(writer, std::move(error));
    co_return;
  }
  metrics.quads_inserted_total.Add(response->inserted());
  metrics.quads_deleted_total.Add(response->deleted());
  writer.notes().rows = response->inserted() + response->deleted();
  writer.notes().log_index = response->log_index();
  JsonObject body;
  if (counted) {
    body.Add("inserted", uint64_t{response->inserted()});
    body.Add("deleted", uint64_t{response->deleted()});
  }
  body.Add("log_index", uint64_t{response->log_index()});
  const int status = success.StatusFor(*response);
  http::Response done{.status = status};
  if (status == 200) done = Text(status, body.Text() + "\n", "application/json");
  if (status == 404) done = ErrorResponse(NotFound("the graph does not exist"), accept);
  // A copy of a request has other blank nodes than the one that was done.
  const bool known = status < 300 && outcome.second == "done";
  if (!success.etag.empty() && known) done.headers.emplace_back("etag", success.etag);
  if (!success.location.empty()) done.headers.emplace_back("location", success.location);
  if (counted) done.headers.emplace_back("quadraft-inserted", StrCat(response->inserted()));
  done.headers.push_back(outcome);
  Respond(writer, std::move(done));
}

void Routes::SessionsPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  proto::SessionRequest session;
  if (request.path == "/sessions") {
    session.set_kind(proto::SessionRequest::REGISTER);
  } else {
    const auto id = DecodeSessionId(std::string_view(request.path).substr(kSessionPrefix.size()));
    if (!id.ok()) return RespondError(writer, id.status(), accept);
    session.set_kind(proto::SessionRequest::CLOSE);
    session.set_number(id->index.value());
    session.set_key(id->key);
  }
  node_.tasks_.Spawn(ChangeSession(std::move(session), std::move(request), std::move(writer)));
}

Task<void> Routes::ChangeSession(proto::SessionRequest session, http::Request from, http::ResponseWriter writer) {
  const std::string accept(http::Find(from.headers, "accept"));
  const bool registers = session.kind() == proto::SessionRequest::REGISTER;
  const Duration patience = std::min(CurrentRules().update_timeout, node_.options_.leader_timeout);
  proto::MutationRequest request;
  *request.mutable_session() = std::move(session);
  if (from.by != nullptr) EncodeBy(*from.by, from.client, request.mutable_by());
  const auto response =
      co_await node_.mutations_->Run(std::move(request), node_.env_.clock().Now() + patience, patience);
  const Status failed = response.ok() ? SessionError(*response) : response.status();
  if (!failed.ok()) {
    RespondError(writer, failed, accept);
  } else if (registers) {
    Respond(writer, Text(201, SessionJson(*response) + "\n", "application/json"));
  } else {
    Respond(writer, http::Response{.status = 204});
  }
}

void Routes::QueriesPage(http::Request request, http::ResponseWriter writer) {
  const bool with_counts = node_.access_->CheckReadsAll(request.by).ok();
  if (request.path == "/queries/slow") return Respond(writer, Text(200, node_.queries_->slow().Json(with_counts) + "\n", "application/json"));
  if (request.path == "/queries") return Respond(writer, Text(200, node_.queries_->Json(with_counts) + "\n", "application/json"));
  const std::string accept(http::Find(request.headers, "accept"));
  const std::string_view text = std::string_view(request.path).substr(kQueryPrefix.size());
  uint64_t id = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), id);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size() || !node_.queries_->Cancel(id)) {
    return RespondError(writer, NotFound("no query ", text, " is running on this node; GET /queries lists them"), accept);
  }
  Respond(writer, http::Response{.status = 204});
}

void Routes::ClusterPage(http::Request request, http::ResponseWriter writer) {
  node_.tasks_.Spawn(node_.cluster_view_->Serve(std::move(request), std::move(writer)));
}

void Routes::MembersPage(http::Request request, http::ResponseWriter writer) {
  if (request.method == "GET" || request.method == "HEAD") {
    return Respond(writer, Text(200, node_.members_->Json() + "\n", "application/json"));
  }
  const std::string accept(http::Find(request.headers, "accept"));
  auto decoded = DecodeMembersRequest(request.query);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), accept);
  node_.tasks_.Spawn(ChangeMembers(*std::move(decoded), accept, std::move(writer)));
}

Task<void> Routes::ChangeMembers(MembersRequest request, std::string accept, http::ResponseWriter writer) {
  const MonotonicTime deadline = node_.env_.clock().Now() + node_.options_.leader_timeout;
  const Status done = co_await node_.members_->Run(std::move(request), deadline);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  Respond(writer, Text(200, node_.members_->Json() + "\n", "application/json"));
}

void Routes::ShardsPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  const auto fields = sparql::DecodeForm(request.query);
  if (!fields.ok()) return RespondError(writer, fields.status(), accept);
  StatusOr<std::string> body = std::string();
  if (fields->empty()) {
    body = ShardsJson(*node_.shards_, *node_.replicas_, node_.storage_->kv().stats().size_bytes);
  } else if (fields->size() == 1 && fields->front().first == "subject") {
    body = ShardOfJson(*node_.shards_, fields->front().second);
  } else {
    body = InvalidArgument("/shards takes one parameter: subject=IRI");
  }
  if (!body.ok()) return RespondError(writer, body.status(), accept);
  Respond(writer, Text(200, *body + "\n", "application/json"));
}

void Routes::SettingsPage(http::Request request, http::ResponseWriter writer) {
  if (request.path == "/settings") return Respond(writer, Text(200, SettingsJson(node_.rules_->InForce()) + "\n", "application/json"));
  const std::string accept(http::Find(request.headers, "accept"));
  const std::string_view name = std::string_view(request.path).substr(kSettingPrefix.size());
  if (name == "auth" && request.method == "PUT" && request.body.starts_with("required") && !node_.access_->HasAdmin()) {
    return RespondError(writer, FailedPrecondition(kNoAdmin), accept);
  }
  auto change = SettingChange(name, request.method == "PUT" ? std::optional<std::string_view>(request.body) : std::nullopt);
  if (!change.ok()) return RespondError(writer, change.status(), accept);
  node_.tasks_.Spawn(ChangeSetting(*std::move(change), accept, std::move(writer)));
}

Task<void> Routes::ChangeSetting(txn::RecordChange change, std::string accept, http::ResponseWriter writer) {
  std::vector<txn::RecordChange> changes;
  changes.push_back(std::move(change));
  const Status done = co_await node_.records_->Change(std::move(changes), node_.env_.clock().Now() + node_.options_.leader_timeout);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  Respond(writer, Text(200, SettingsJson(node_.rules_->InForce()) + "\n", "application/json"));
}

void Routes::ReloadSettings(http::Request request, http::ResponseWriter writer) {
  StatusOr<std::string> report = FailedPrecondition("this node was not started by `quadraft start`");
  if (node_.options_.reload) report = node_.options_.reload();
  if (!report.ok()) return RespondError(writer, report.status(), http::Find(request.headers, "accept"));
  Respond(writer, Text(200, *report + "\n", "application/json"));
}

void Routes::UpgradePage(http::Request request, http::ResponseWriter writer) {
  if (request.method != "POST") return Respond(writer, Text(200, node_.upgrade_->Json() + "\n", "application/json"));
  node_.tasks_.Spawn(FinalizeUpgrade(std::string(http::Find(request.headers, "accept")), std::move(writer)));
}

Task<void> Routes::FinalizeUpgrade(std::string accept, http::ResponseWriter writer) {
  const Status done = co_await node_.upgrade_->Finalize(node_.env_.clock().Now() + node_.options_.leader_timeout);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  Respond(writer, Text(200, node_.upgrade_->Json() + "\n", "application/json"));
}

void Routes::BackupPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  auto asked = DecodeBackupRequest(request.query);
  if (!asked.ok()) return RespondError(writer, asked.status(), accept);
  if (const Status allowed = node_.access_->CheckReadsAll(request.by); !allowed.ok()) return RespondError(writer, allowed, accept);
  if (request.path == "/backup/log") return node_.tasks_.Spawn(node_.backups_->SendLog(asked->from, accept, std::move(writer)));
  node_.tasks_.Spawn(node_.backups_->SendState(std::move(asked->base), std::move(asked->cluster), accept, std::move(writer)));
}

void Routes::DrainPage(http::Request request, http::ResponseWriter writer) {
  if (request.method == "POST") node_.draining_->Begin();
  if (request.method == "DELETE") node_.draining_->End();
  Respond(writer, Text(200, node_.draining_->Json() + "\n", "application/json"));
}

void Routes::StatusJson(http::Request request, http::ResponseWriter writer) {
  const auto status = node_.replicas_->status(kDataGroup);
  const auto leader = node_.replicas_->leader(kDataGroup);
  JsonObject body;
  body.Add("node", node_.options_.id.value());
  body.Add("role", raft::RoleName(status.role));
  if (status.witness) body.AddRaw("witness", "true");
  body.Add("lease", status.lease ? "valid" : "none");
  if (leader) body.Add("leader", leader->value());
  body.Add("term", status.term.value());
  body.Add("commit_index", status.commit.value());
  body.Add("applied_index", status.applied.value());
  body.Add("last_index", status.last.value());
  body.Add("shards", uint64_t{node_.shards_->size()});
  if (node_.access_->CheckReadsAll(request.by).ok()) {  // They tell of every quad.
    body.Add("quads", node_.shards_->quad_count());
    body.Add("digest", node_.shards_->content_digest().ToHex());
  }
  body.AddRaw("groups", GroupsJson(*node_.replicas_));
  body.Add("version", ThisBuild().version);
  if (!ThisBuild().commit.empty()) body.Add("commit", ThisBuild().commit);
  if (const std::string id = node_.backups_->ClusterId(); !id.empty()) body.Add("cluster", id);
  body.AddRaw("different_settings", node_.settings_->Json());  // Of other nodes.
  JsonObject sessions;
  const txn::SessionTable& kept = node_.shards_->first().state().sessions();
  sessions.Add("open", kept.summary().count);
  sessions.Add("outcomes", uint64_t{kept.outcomes()});
  body.AddRaw("sessions", sessions.Text());
  Respond(writer, Text(200, body.Text() + "\n", "application/json"));
}

}  // namespace quadraft::node
