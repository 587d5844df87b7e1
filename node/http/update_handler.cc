#include "node/http/update_handler.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "core/audit/graph_set.h"
#include "node/api/call.h"
#include "node/base/errors.h"
#include "node/base/json.h"
#include "node/base/traces.h"
#include "node/batched/batched_updates.h"
#include "node/http/blazegraph.h"
#include "node/http/older_programs.h"
#include "node/http/prefixes.h"
#include "node/query/transaction_scope.h"
#include "node/shard/content_tag.h"
#include "node/shard/session_http.h"
#include "node/shard/session_place.h"
#include "node/update/dry_run.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_counts.h"
#include "node/update/update_dialect.h"
#include "node/update/update_text.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kUnionWarning =
    "The WHERE of this update matches only the default graph, while the same pattern in a query "
    "matches all graphs "
    "(union-default-graph). Name the graphs with GRAPH or USING, or turn on the setting "
    "union-in-updates.";
// An update that knows at its deadline that it did nothing gets this long to say so.
constexpr Duration kOpenCommitGrace = milliseconds(100);

// A session refuses a sequence number that comes again with another fingerprint.
uint64_t RequestFingerprint(const sparql::ProtocolRequest& request, std::string_view base) {
  std::string bytes = StrCat(request.text.size(), " ", request.text, request.dataset.set);
  if (!base.empty()) StrAppend(&bytes, " base ", base);
  for (const rdf::Term& graph : request.dataset.default_graphs)
    StrAppend(&bytes, " default ", graph.value);
  for (const rdf::Term& graph : request.dataset.named_graphs)
    StrAppend(&bytes, " named ", graph.value);
  if (!request.conditions.empty()) StrAppend(&bytes, " if ", FingerprintOf(request.conditions));
  if (request.options.entailment && sparql::IsOnDemand(*request.options.entailment))
    StrAppend(&bytes, " under ", static_cast<int>(*request.options.entailment));
  for (const auto& [name, value] : request.dialect.bindings)
    StrAppend(&bytes, " $", name, "=", rdf::TermFingerprint(value).ToHex());
  return Fingerprint64(bytes);
}

// Moves the write set into `mutation`, or the text if the leader has to evaluate it.
void MoveInto(UpdateText& text, proto::MutationRequest* mutation) {
  if (!text.base.empty()) mutation->set_base(text.base);
  mutation->set_strict_shapes(text.request.options.strict);
  const sparql::Dataset& dataset = text.request.dataset;
  mutation->set_has_using(dataset.set);
  for (const rdf::Term& graph : dataset.default_graphs) mutation->add_using_graphs(graph.value);
  for (const rdf::Term& graph : dataset.named_graphs) mutation->add_using_named_graphs(graph.value);
  if (const auto& conditions = text.request.conditions; !conditions.empty())
    *mutation->mutable_condition() = ConditionOf(conditions, std::nullopt);
  if (!text.write_set.empty()) return mutation->set_write_set(std::move(text.write_set));
  if (text.needs_dialect) *mutation->mutable_dialect() = EncodeDialect(text.request.dialect);
  mutation->set_defaults(text.defaults);
  mutation->set_update(text.TakeText());
}

http::Response SuccessResponse(const proto::MutationResponse& response, const Success& success,
                               bool counted, std::string_view outcome, std::string_view accept) {
  const int status = success.StatusFor(response);
  http::Response done{.status = status};
  done.headers.reserve(4);
  if (success.page) {
    const uint64_t changed = response.inserted() + response.deleted();
    done = success.page(counted ? std::optional(changed) : std::nullopt);
  } else if (status == 200) {
    JsonObject body;
    if (counted) {
      body.Add("inserted", uint64_t{response.inserted()});
      body.Add("deleted", uint64_t{response.deleted()});
    }
    body.Add("log_index", uint64_t{response.log_index()});
    done.body = body.Text() + "\n";
    done.headers.emplace_back("content-type", "application/json");
  }
  if (status == 404) done = ErrorResponse(NotFound("the graph does not exist"), accept);
  // A copy of a request has other blank nodes than the one that was done.
  const bool known = status < 300 && outcome == "done";
  if (!success.etag.empty() && known) done.headers.emplace_back("etag", success.etag);
  if (!success.location.empty()) done.headers.emplace_back("location", success.location);
  if (counted) done.headers.emplace_back("quadraft-inserted", StrCat(response.inserted()));
  if (response.log_index() != 0)
    done.headers.emplace_back("quadraft-timestamp", StrCat(response.log_index()));
  return done;
}

// What the update will change is not known before the commit, so the answer has no counts.
Task<void> AddToTransaction(std::shared_ptr<TransactionScope> transaction,
                            proto::MutationRequest request, MonotonicTime deadline,
                            const Success& success, std::string_view accept,
                            http::ResponseWriter& writer) {
  const Status added = co_await transaction->Write(std::move(request), deadline);
  http::Response answer{.status = transaction->written_status()};
  if (!added.ok()) {
    writer.notes().reason = Message(added);
    answer = ErrorResponse(added, accept);
  } else if (!success.location.empty()) {
    answer = {.status = 201, .headers = {{"location", success.location}}};
  }
  answer.headers.emplace_back("quadraft-outcome", added.ok() ? "pending" : "none");
  SendResponse(writer, std::move(answer));
}

}  // namespace

UpdateTime UpdateHandler::TimeOf(const sparql::RequestOptions& options, size_t bytes,
                                 bool evaluated) const {
  const Duration timeout = node_.leader_timeout;
  const Duration work =
      evaluated ? std::max(node_.settings.Now().update_timeout, timeout) : timeout;
  return {DeadlineOf(node_.env.clock(), options, work + microseconds(bytes)),
          options.timeout_ms ? Duration(milliseconds(*options.timeout_ms)) : timeout,
          options.timeout_ms.has_value()};
}

Task<void> UpdateHandler::Update(sparql::ProtocolRequest decoded, http::Request request,
                                 http::ResponseWriter writer) {
  if (const Status allowed = co_await node_.authorizer.MayDo(auth::kWriteData, request.by);
      !allowed.ok()) {
    RespondError(writer, allowed, AcceptOf(request));
    co_return;
  }
  TraceText(writer, "update", decoded.text);
  // Only Blazegraph's answer says how long the update took.
  std::optional<MonotonicTime> began;
  if (IsBlazegraphPath(request.path)) began = node_.env.clock().Now();
  const auto text = std::make_shared<UpdateText>();
  decoded.dialect.entailment = decoded.options.entailment.value_or(sparql::Entailment::kSimple);
  const uint32_t left_open = (decoded.options.entailment ? 0 : kDefaultRegime) |
                             (decoded.dialect.union_default_graph ? 0 : kDefaultUnion);
  text->defaults =
      ApplyDefaults(left_open, node_.settings, node_.access, request.by, &decoded.dialect);
  text->request = std::move(decoded);
  text->url = sparql::RequestUrl(request);
  text->blank_prefix = node_.mutations.FreshBlankPrefix();
  text->view = node_.system.state().LatestView();
  text->now = node_.env.clock().WallNow();
  text->wants_graphs = node_.audit != nullptr;
  const bool is_short = text->request.text.size() <= UpdateText::kLongBytes;
  if (is_short) text->Read();
  if (!is_short || !text->implied.empty()) {
    const Status read = co_await FinishReading(text, /*is_read=*/is_short);
    if (!read.ok()) co_return RespondError(writer, read, AcceptOf(request));
  }
  Success success;
  if (began && text->status.ok()) success = co_await AsBlazegraphAnswers(text, *began);
  Submit(*text, request, std::move(success), std::move(writer));
}

Task<Success> UpdateHandler::AsBlazegraphAnswers(std::shared_ptr<UpdateText> text,
                                                 MonotonicTime began) {
  const auto operations = std::make_shared<size_t>(0);
  Closure count = [text, operations] { *operations = CountOperations(text->request.text); };
  co_await RunOffloaded(node_.env.executor(), std::move(count));
  Success success;
  success.page = [&clock = node_.env.clock(), operations, began](std::optional<uint64_t> changed) {
    return CommitPage({*operations, clock.Now() - began, clock.WallNow(), changed});
  };
  co_return success;
}

Task<Status> UpdateHandler::FinishReading(std::shared_ptr<UpdateText> text, bool is_read) {
  const Clock& clock = node_.env.clock();
  const MonotonicTime began = clock.Now();
  const UpdateTime time =
      TimeOf(text->request.options, text->request.text.size(), /*evaluated=*/true);
  text->limits = BodyLimits(clock, node_.settings, time.deadline);
  const auto read = [text] { text->Read(); };
  if (!is_read) co_await RunOffloaded(node_.env.executor(), read);
  if (!text->implied.empty()) {
    const MonotonicTime deadline = std::min(time.deadline, clock.Now() + time.leader_timeout);
    QR_CO_ASSIGN_OR_RETURN(text->prefixes,
                           co_await node_.prefixes.ReadIfTheyMatter(
                               text->implied, /*linearizable=*/true, deadline, text->request.by));
    if (text->prefixes != nullptr) co_await RunOffloaded(node_.env.executor(), read);
  }
  DeductFromTimeout(clock.Now() - began, &text->request.options);
  co_return OkStatus();
}

// The update goes on as a task of its own. The request, its text and the view are then freed at
// once, while they are still in the processor's cache, and not after the commit.
void UpdateHandler::Submit(UpdateText& text, const http::Request& request, Success success,
                           http::ResponseWriter writer) {
  std::string accept = AcceptOf(request);
  if (!text.status.ok())
    return RespondError(writer, sparql::AsMalformedQuery(text.request.dialect.vendor, text.status),
                        accept);
  // Until the outcome says more, an update that names no graph may write any.
  if (node_.audit != nullptr && text.graphs.empty())
    writer.notes().written = audit::GraphSet::kUnknown;
  writer.notes().graphs = std::move(text.graphs);
  auto session = DecodeSessionHeaders(request.headers);
  if (!session.ok()) return RespondError(writer, session.status(), accept);
  const UpdateTime time =
      TimeOf(text.request.options, text.request.text.size(), text.write_set.empty());
  proto::MutationRequest mutation;
  if (*session) {
    (*session)->set_fingerprint(RequestFingerprint(text.request, text.base));
    SetPlaceFromText(text.request.text, &**session);
    *mutation.mutable_session() = **std::move(session);
  }
  if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
  if (text.request.options.in_batches) {
    const uint64_t fingerprint = RequestFingerprint(text.request, text.base);
    MoveInto(text, &mutation);
    return node_.tasks.Spawn(StartInBatches(std::move(mutation), text.request.options, fingerprint,
                                            request.by, std::move(accept), std::move(writer)));
  }
  MoveInto(text, &mutation);
  if (!text.request.options.dry_run) {
    return node_.tasks.Spawn(Mutate(std::move(mutation), time, std::move(accept),
                                    std::move(success), std::move(writer)));
  }
  const bool warns = node_.settings.Now().union_default_graph && text.matches_only_default_graph;
  node_.tasks.Spawn(Preview(std::move(mutation), request.by, time.deadline, std::move(accept),
                            warns ? kUnionWarning : std::string_view(), std::move(writer)));
}

Task<void> UpdateHandler::StartInBatches(proto::MutationRequest update,
                                         sparql::RequestOptions options, uint64_t fingerprint,
                                         PrincipalPtr by, std::string accept,
                                         http::ResponseWriter writer) {
  writer.notes().changes = true;
  // The evaluation and each batch have audit records of their own.
  writer.notes().read = writer.notes().written = "";
  StatusOr<batched::Head> started = InvalidArgument(
      "nothing was done: an update in batches is not atomic, so it takes no dry run, condition, "
      "session or transaction; its name makes it safe to repeat");
  if (!options.dry_run && !update.has_condition() && !update.has_session() &&
      TransactionOf(writer) == nullptr) {
    started = co_await node_.services.Get<BatchedUpdates>().Submit(
        by, options.in_batches.value_or(""), std::move(update), fingerprint);
  }
  if (!started.ok())
    co_return Respond(started.status(), Success(), /*counted=*/false, accept, writer);
  http::Response answer = StartedInBatches(*started, by == nullptr ? "" : by->dataset);
  answer.headers.emplace_back("quadraft-outcome", "pending");
  SendResponse(writer, std::move(answer));
}

Task<void> UpdateHandler::Preview(proto::MutationRequest request, PrincipalPtr by,
                                  MonotonicTime deadline, std::string accept,
                                  std::string_view warning, http::ResponseWriter writer) {
  node_.metrics.dry_runs_total.Add();
  const bool counted = co_await MayLearnCounts(node_.env.executor(), node_.access, &request);
  const auto tried =
      co_await DryRun(node_.env.executor(), node_.mutations.evaluation(), node_.queries,
                      std::move(request), std::move(by), deadline, TransactionOf(writer));
  if (!tried.ok()) {
    http::Response refusal = ErrorResponse(tried.status(), accept);
    refusal.headers.emplace_back("quadraft-outcome", "none");
    writer.notes().reason = Message(tried.status());
    SendResponse(writer, std::move(refusal));
    co_return;
  }
  JsonObject body;
  if (counted) {
    body.Add("inserted", tried->inserted);
    body.Add("deleted", tried->deleted);
  }
  if (!warning.empty()) body.Add("warning", warning);
  http::Response done = TextResponse(200, body.Text() + "\n", "application/json");
  done.headers.emplace_back("quadraft-outcome", "none");
  SendResponse(writer, std::move(done));
}

Task<void> UpdateHandler::Mutate(proto::MutationRequest request, UpdateTime time,
                                 std::string accept, Success success, http::ResponseWriter writer) {
  writer.notes().changes = true;
  if (request.update().empty() && request.optimistic().empty() && !request.has_condition())
    writer.notes().read = "";
  if (MayHaveOlderPrograms(node_)) {
    const Status known = co_await CheckOlderProgramsUnderstand(node_.env.executor(), &request);
    if (!known.ok() && success.on_outcome) success.on_outcome(known, /*counted=*/false);
    if (!known.ok()) co_return Respond(known, success, /*counted=*/false, accept, writer);
  }
  if (auto transaction = TransactionOf(writer)) {
    co_return co_await AddToTransaction(std::move(transaction), std::move(request), time.deadline,
                                        success, accept, writer);
  }
  PassOn(TraceOf(writer), &request);
  request.set_wants_graphs(node_.audit != nullptr || writer.notes().audited);
  const MonotonicTime start = node_.env.clock().Now();
  node_.metrics.updates_total.Add();
  const bool counted = co_await MayLearnCounts(node_.env.executor(), node_.access, &request);
  if (!counted) success.put_quads.reset();  // 201 would say that none of the quads was there.
  // The text is empty for plain data, which is not listed among the slow queries.
  std::string text = request.update().substr(0, SlowQueries::kTextReadMax);
  const std::function<bool()> gone = [&writer] { return writer.client_gone(); };
  bool answered = false;
  TimerId timer;
  const absl::Cleanup cancel = [this, &timer] {
    if (timer != TimerId()) node_.env.executor().Cancel(timer);
  };
  if (time.set_by_client) {
    timer = node_.env.executor().RunAfter(time.deadline + kOpenCommitGrace - start, [&] {
      answered = true;
      const Status open = DeadlineExceeded(
          "the outcome is unknown: the update was not committed within `timeout`, and may still "
          "be; allow more time, or check that a majority of the nodes runs");
      Respond(open, success, counted, accept, writer);
    });
  }
  const auto response =
      co_await node_.mutations.Run(std::move(request), time.deadline, time.leader_timeout, gone);
  NoteDuration(node_.env.clock().Now() - start, response, text);
  if (success.on_outcome) success.on_outcome(response, counted);
  if (!answered) Respond(response, success, counted, accept, writer);
}

void UpdateHandler::NoteDuration(Duration took, const StatusOr<proto::MutationResponse>& response,
                                 const std::string& text) {
  node_.metrics.update_seconds.Observe(took);
  if (text.empty() || took < node_.settings.Now().slow_query) return;
  const Status failed = response.ok() ? SessionError(*response) : response.status();
  const uint64_t rows = response.ok() ? response->inserted() + response->deleted() : 0;
  node_.queries.slow().Note(
      {.took = took, .rows = rows, .outcome = SlowQueries::OutcomeOf(failed), .text = text});
}

void UpdateHandler::Respond(const StatusOr<proto::MutationResponse>& response,
                            const Success& success, bool counted, std::string_view accept,
                            http::ResponseWriter& writer) {
  Metrics& metrics = node_.metrics;
  const std::string_view outcome = OutcomeOf(response);
  metrics.OutcomesOf(outcome).Add();
  http::Response answer;
  if (Status failed = response.ok() ? SessionError(*response) : response.status(); !failed.ok()) {
    // A session keeps no advice, and sending the commit of a transaction again would not help.
    if (IsChangedRead(failed) || (absl::IsAborted(failed) && success.on_outcome))
      failed =
          sparql::WithAdvice(failed, "Begin a new transaction, and repeat all of its requests.");
    metrics.update_errors_total.Add();
    writer.notes().reason = Message(failed);
    answer = ErrorResponse(failed, accept);
  } else {
    metrics.quads_inserted_total.Add(response->inserted());
    metrics.quads_deleted_total.Add(response->deleted());
    writer.notes().rows = response->inserted() + response->deleted();
    writer.notes().log_index = response->log_index();
    if (response->has_graphs_read()) writer.notes().read = response->graphs_read();
    if (response->has_graphs_written()) writer.notes().written = response->graphs_written();
    answer = SuccessResponse(*response, success, counted, outcome, accept);
    AddWarnings(std::vector<std::string>(response->warnings().begin(), response->warnings().end()),
                &answer.headers);
  }
  answer.headers.emplace_back("quadraft-outcome", outcome);
  SendResponse(writer, std::move(answer));
}

HttpAnswer UpdateHandler::ChangeSession(const Call& call, proto::SessionRequest session) {
  const bool registers = session.kind() == proto::SessionRequest::REGISTER;
  const bool names_kind = session.enrolled();
  const Duration timeout = std::min(node_.settings.Now().update_timeout, node_.leader_timeout);
  proto::MutationRequest request;
  *request.mutable_session() = std::move(session);
  if (call.by() != nullptr) EncodeBy(*call.by(), call.request.client, request.mutable_by());
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MutationResponse response,
      co_await node_.mutations.Run(std::move(request), call.Now() + timeout, timeout));
  QR_CO_RETURN_IF_ERROR(SessionError(response));
  co_return registers ? JsonTextResponse(SessionJson(response, names_kind), 201) : NoContent();
}

HttpAnswer OpenUpdateSession(const Call& call) {
  proto::SessionRequest session;
  session.set_kind(proto::SessionRequest::REGISTER);
  session.set_enrolled(call.Flag("enrolled"));
  return call.Get<UpdateHandler>().ChangeSession(call, std::move(session));
}

HttpAnswer CloseUpdateSession(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto id, DecodeSessionId(call.segment()));
  proto::SessionRequest session;
  session.set_kind(proto::SessionRequest::CLOSE);
  session.set_number(id.index.value());
  session.set_key(id.key);
  co_return co_await call.Get<UpdateHandler>().ChangeSession(call, std::move(session));
}

}  // namespace quadraft::node
